/* holder.h - the state of a holder, and what its files offer each other. */
#ifndef HEARSAY_LEASE_HOLDER_H
#define HEARSAY_LEASE_HOLDER_H

#include "lease_int.h"

enum { RENEWALS = 5 }; /* per lease: three in a row may be lost */

_Static_assert(RENEWALS < (int)HS_LEASE_TICKETS_MAX, "a ticket expires before its slot is reused");

struct ticket {
    uint64_t number;
    int64_t asked_at;
    uint32_t granted; /* bit per grantor */
};

/* The newest reply of one grantor. */
struct contact {
    uint64_t ticket, stamp;
    int64_t refusing_at; /* since when it has answered REVOKED; NEVER if it grants */
    uint32_t missed_n;   /* renewals that others have granted since its last grant */
};

struct hs_lease_holder {
    struct hs_lease_holder_conf conf;
    enum hs_lease_state state;
    int64_t now;
    struct hs_lease_actions *out; /* of the current step */

    bool has_server, is_stopping;
    struct hs_lease_server server;
    int64_t changed_at, report_at; /* the last change of `server`; the next report */
    struct advice advice;

    struct hs_lease_saved lease; /* in IDLE, `term` is the next term */
    uint64_t digest;             /* of the advice that the term follows */
    struct ticket tickets[HS_LEASE_TICKETS_MAX];
    uint64_t ticket, opened; /* the last that was issued; the last that opened the port */
    struct contact contacts[HS_LEASE_GRANTORS_MAX];
    uint32_t offers_n;
    uint32_t disarmed; /* bit per grantor */
    int64_t ask_at;    /* the next round of requests */
    int64_t offer_at;  /* the earliest next offer */
    int64_t open_until, fenced_until;
    bool is_unenforced;            /* the kernel may have lost the fence */
    uint32_t lost_tag;             /* of a restored term whose terms are lost */
    uint64_t run;                  /* the server's last known process */
    struct hs_lease_saved shelved; /* of a closed master whose port another node has taken */
    int64_t shelved_until;
    int64_t doubted_until; /* the master may have been replaced, although it has no fence */
    bool was_released;     /* the grantors have agreed to the end of the last fence */
};

static inline bool is_armed(const struct hs_lease_holder *h)
{
    return h->state == HS_LEASE_HELD || h->state == HS_LEASE_LAPSED;
}

static inline bool is_fenced(const struct hs_lease_holder *h)
{
    return is_armed(h) || h->state == HS_LEASE_DISARMING;
}

static inline bool has_lost_terms(const struct hs_lease_holder *h)
{
    return h->state == HS_LEASE_DISARMING && h->lease.term == 0;
}

static inline void doubt(struct hs_lease_holder *h)
{
    h->doubted_until = h->now + LEASE_DOUBT_MS;
}

/* holder.c */
uint32_t lease_tag(const struct hs_lease_holder *h, uint64_t term);
struct hs_lease_action *lease_act(struct hs_lease_holder *h, enum hs_lease_action_type type);
void lease_send(struct hs_lease_holder *h, hs_ix grantor);
void lease_enter(struct hs_lease_holder *h, enum hs_lease_state state, enum hs_lease_cause cause);
void lease_end_term(struct hs_lease_holder *h, enum hs_lease_cause cause);
void lease_disarm(struct hs_lease_holder *h, enum hs_lease_cause cause);
void lease_offer(struct hs_lease_holder *h, const struct hs_lease_terms *advised, uint64_t digest);
void lease_open_port(struct hs_lease_holder *h, const struct ticket *t);

/* holder_replies.c */
void lease_on_reply(struct hs_lease_holder *h, const struct hs_lease_reply *r);

/* holder_recovery.c */
void lease_on_process(struct hs_lease_holder *h, int64_t age_ms);
void lease_on_server(struct hs_lease_holder *h, const struct hs_node_id *id,
                     const struct hs_lease_server *s);
void lease_on_restore(struct hs_lease_holder *h, const struct hs_lease_event *e);
void lease_on_doubt(struct hs_lease_holder *h, const struct hs_lease_saved *saved);
void lease_on_rules(struct hs_lease_holder *h);
void lease_enforce_again(struct hs_lease_holder *h);
void lease_outlast_stall(struct hs_lease_holder *h, int64_t stalled_ms);

#endif
