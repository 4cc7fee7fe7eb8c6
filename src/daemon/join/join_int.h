/* join_int.h - what the files of `join` share. */
#ifndef HEARSAY_JOIN_INT_H
#define HEARSAY_JOIN_INT_H

#include "daemon_int.h"

#include "hearsay/client.h"
#include "hearsay/host.h"
#include "hearsay/lookup.h"

enum {
    JOIN_SEEDS_MAX = HS_SEEDS_MAX, /* addresses asked in one round; further ones take turns */
    JOIN_WHY_LEN = 400,
    /* Ids are kept as hashes. Only the first so many of one seed count, which two views of one
     * cluster of any supported size still share with near certainty. */
    JOIN_IDS_MAX = 1024,
};

/* What one node says about its cluster. */
struct join_view {
    uint64_t ids[JOIN_IDS_MAX];
    uint32_t ids_n;
    uint8_t slots[HS_SLOTS_BYTES]; /* assigned to any member, as far as is known */
};

enum join_verdict {
    JOIN_SILENT,     /* it did not answer: see why */
    JOIN_MEMBER,     /* this node, or a healthy member of its cluster */
    JOIN_ASKED,      /* it answered, and join_plan() has yet to decide */
    JOIN_MEET,       /* safe to meet */
    JOIN_EMPTY,      /* it has no cluster with slots; it may get one, or join by itself */
    JOIN_FOREIGN,    /* of another cluster than this node's */
    JOIN_CONFLICT,   /* of another cluster than seeds[other], and this node has none yet */
    JOIN_OTHER_MODE, /* a monitor while this node is none, or the reverse */
    JOIN_OTHER_NAME, /* its cluster-name differs */
};

/* One address that `join` leads to. */
struct seed {
    const char *name;
    char ip[HS_IP_LEN];
    uint16_t port, cport; /* cport: as it reports, or 10000 above the client port */
    uint8_t group;        /* as in struct hs_seed */
    struct hs_node_id id;
    bool is_hearsay, is_monitor;
    bool is_named, has_other_name, has_left;
    bool is_silent;          /* the bus port accepts a connection, and then does not answer */
    bool is_dialled_by_core; /* this thread only finds out why the core has failed to join */
    struct join_view view;
    enum join_verdict verdict;
    uint32_t other;
    char why[JOIN_WHY_LEN];
};

/* This node, as far as it matters for the choice of seeds. */
struct joiner {
    bool is_monitor, is_watch_only, is_named;
    bool is_settled; /* it has chosen a cluster, whether or not its view shows slots */
    struct join_view view;
};

/* join_plan.c, pure. */
void join_view_add(struct join_view *v, const void *id);
bool join_view_has_slots(const struct join_view *v);
/* Whether meeting this seed settles the node. */
bool join_is_binding(const struct joiner *self, const struct seed *s);
/* Replaces every JOIN_ASKED by a decision. */
void join_plan(const struct joiner *self, struct seed *seeds, uint32_t n);

/* join_ask.c */
struct join_asker {
    const struct hs_conf *conf;
    const atomic_bool *stop;
    struct ssl_ctx_st *tls;   /* NULL: the bus is plain */
    struct ssl_ctx_st *probe; /* of the keyring, or NULL; only for the bus */
    const char *source_ip;
    struct hs_ranges bus_allow; /* today's value, because `conf` has that of the start */
    bool admits_unnamed;
    int patience_ms;          /* for a handshake or a reply; 0 for the defaults */
    uint8_t ping[HS_HDR_LEN]; /* the frame that asks */
};

/* join_asker.c. The caller destroys a->tls. */
void join_asker_build_ping(struct join_asker *a, const struct hs_topo *t);
bool join_asker_load_tls(struct join_asker *a, char why[JOIN_WHY_LEN]);

/* Fills in what the seed says of itself, and returns true; or false with s->why. A true result may
 * have a why too. Takes a few seconds at most, and ends early when *stop is set. */
bool join_ask(const struct join_asker *a, struct seed *s);
/* The same through the bus port alone. `note` says why the client port gave no list, or is "". */
bool join_ask_bus(const struct join_asker *a, struct seed *s, const char *note);

/* ---- join_forget.c ---- */

enum { JOIN_GONE_MAX = 64 }; /* per round */

/* On a guard: the members to forget. Returns how many. */
uint32_t join_find_gone(const struct daemon *d, struct hs_node_id out[JOIN_GONE_MAX]);

/* ---- join_report.c ---- */

enum { JOIN_REPORTS_MAX = 2 * JOIN_SEEDS_MAX }; /* remembered log lines; the oldest is forgotten */

struct join_reports {
    uint64_t hashes[JOIN_REPORTS_MAX];
    uint32_t n;
    char warning[HS_STATUS_TEXT_LEN]; /* the last one of this round, or "" */
};

/* Logs a finding at this level once, and later only verbosely. Returns whether it is new. */
bool join_report(struct join_reports *r, enum hs_log_level level, const char *subject,
                 const char *text);
/* Explains why `s`, which is one of `seeds`, is not met. */
void join_refuse(struct join_reports *r, struct hs_events *watch, const struct seed *seeds,
                 const struct seed *s);

/* The thread's state. */
struct join_name {
    struct hs_lookup *lookup;   /* running, or NULL */
    struct hs_addresses latest; /* sorted, IPv4 first */
    uint32_t ipv4_n;
    bool has_answer;
    uint64_t first_ix[2]; /* where the share of each family starts */
};

struct join {
    struct daemon *d;
    struct join_asker asker;
    struct joiner self;
    uint32_t others; /* members besides this node */
    bool is_in_touch, has_handshake, is_departing;
    bool is_meeting;          /* a handshake is under way, or a link is up */
    struct hs_node_id chosen; /* the last seed met that settles this node; zeros for none */
    struct hs_prng prng;
    struct join_reports reports;
    struct join_name names[HS_JOIN_MAX]; /* join_names.c, like the next field */
    int64_t shares_move_at;
    uint32_t seeds_n;
    struct seed seeds[JOIN_SEEDS_MAX];
    struct hs_host_memory addresses; /* join_address.c, like the next fields */
    struct hs_host_addresses host;
    uint32_t candidate_list_ix; /* the list that the core has got last */
};

/* join_self.c: reads the snapshot, and marks the seeds that are members. */
void join_read_view(struct join *j);

static inline bool join_is_stopped(const struct join *j)
{
    return atomic_load(&j->d->join_stop);
}

/* ---- join_names.c ---- */

/* Starts to resolve every name in `join` whose previous look-up has ended. */
void join_names_look_up(struct join *j);
/* Fills j->seeds with the latest addresses, and starts a new j->reports.warning. Returns false
 * while a look-up is under way. */
bool join_names_collect(struct join *j);
void join_names_release(struct join *j);

/* ---- join_round.c ---- */

/* Passes a command to the owner thread. */
void join_order(const struct join *j, const struct hs_cmd *cmd);
/* Asks j->seeds. Returns how many are still to become members, or HS_NIL if it is time to stop. */
uint32_t join_round(struct join *j);

/* ---- join_address.c ---- */

enum { JOIN_PEERS_MAX = 4 }; /* members whose routes are tried if no seed has a route */

/* What the choice of a fleet member's address needs from the view. */
struct join_address {
    char ip[HS_IP_LEN];
    enum hs_address_source source;
    struct hs_seed seeds[JOIN_SEEDS_MAX], peers[JOIN_PEERS_MAX];
    uint32_t peers_n;
    bool has_new_seeds;
};

/* Orders another address if the host calls for one. Returns the time until the next call. */
int64_t join_address_review(struct join *j, const struct join_address *a);

/* join_fleet.c: returns when it is time to stop. */
void join_fleet_run(struct join *j);

#endif
