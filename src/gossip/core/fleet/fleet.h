/* fleet.h - the state of named clusters and fleets. docs/internals/fleet.md has the rules. */
#ifndef HEARSAY_CORE_FLEET_H
#define HEARSAY_CORE_FLEET_H

#include "hearsay/core.h"

/* The address of a former member. A contact is dialled, but never listed or relayed. */
struct contact {
    struct hs_node_id id;
    char ip[HS_IP_LEN];
    uint16_t port, cport;
    bool is_urgent;   /* dial this contact without the usual pause */
    int64_t added_at; /* mono ms */
};

/* All times are mono ms. */
struct fleet {
    enum hs_life life;
    uint32_t process; /* random ID of this process; see HS_OFF_PROCESS */
    uint32_t rival;   /* the last other process seen using this node's ID */
    uint32_t clones_n;
    bool was_removed;            /* the fleet removed this node, which has not rejoined yet */
    bool is_rejected;            /* a TLS handshake has failed since this node last joined */
    bool is_stopping;            /* the process exits once it has left the fleet */
    bool is_unlisted, is_cloned; /* removed by the fleet; duplicate ID. Handled at step end. */
    int64_t released_at;         /* deadline of the DRAINING or LEAVING state */
    int64_t joined_at, sweep_at;
    int64_t stalled_at, backlog_until; /* start of the last stall; end of its input backlog */
    int64_t dial_at, dial_pause_ms;    /* next dial of a contact; the current backoff */
    int64_t invited_until, accepts_at, deferred_until; /* see invitations.c */
    struct hs_node_id inviter;
    uint32_t contacts_n, contact_ix;
    struct contact contacts[HS_CONTACTS_MAX]; /* the oldest first */
};

#endif
