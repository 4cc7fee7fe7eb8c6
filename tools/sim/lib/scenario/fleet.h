/* fleet.h - simulated fleets. A node stands for a host, whose member and ID change over time. */
#ifndef HEARSAY_SIM_FLEET_H
#define HEARSAY_SIM_FLEET_H

#include "hearsay/core.h"

struct hs_sim;
struct words;

enum { FLEET_SEEDS = 3 }; /* the first addresses are in every member's `join` */

#define FLEET_STEP_US INT64_C(100000) /* between two calls of fleet_next() */

#define GRACE_US INT64_C(10000000) /* fleet-restart-grace */

/* A host's last planned restart. Each time is 0 until it has come. */
struct planned_restart {
    int64_t announced_at, exited_at, started_at;
    int64_t listed_at;   /* the next process had its member list */
    int64_t woke_at;     /* the end of the last pause of any earlier process */
    int64_t troubled_at; /* the first other fault since the announcement */
    int64_t pause_us;    /* between the two processes */
    /* What the old process has left. The pointers are NULL until it has exited. */
    uint8_t *checkpoint;
    size_t checkpoint_len;
    struct hs_topo *last_view;
    int64_t ran_since;   /* its start, or the end of its last pause */
    int64_t knows_since; /* as in the old process's struct fleet_host */
    bool is_admitted;    /* likewise */
};

/* Everything but the backup and the planned restart ends with the process. */
struct fleet_host {
    int64_t started_at;
    int64_t knows_since;   /* the last start without a checkpoint */
    int64_t changed_at;    /* of the process or its address */
    uint32_t remembered_n; /* members that were alive according to nodes.conf */
    bool is_configured, is_leaving, has_left;
    /* For checks/admission.c: */
    bool is_admitted, has_met;
    bool may_found;      /* it is a seed, and remembers no member */
    bool owes_instances; /* they have changed during a pause */
    /* For checks/answers.c: */
    uint64_t checked;       /* a hash of the inputs of the last check */
    int64_t check_at;       /* when a time passes that the last check has looked at */
    int64_t waits_since;    /* for its list; NEVER while it has one */
    int64_t due_since;      /* when it began to reach enough members for a list, or NEVER */
    struct hs_topo *backup; /* of nodes.conf, or NULL */
    struct planned_restart restart;
    bool is_restarting; /* the leave is a planned restart */
};

/* When a process with this ID last ran, and where. */
struct fleet_id {
    uint64_t key; /* 0 if the place is free */
    int64_t seen_at;
    uint32_t node;
    uint32_t last_news; /* an index into spread.news + 1, or 0 */
    uint32_t member;    /* its index in answers.members + 1, or 0 */
};

/* admission.c. Call in each fleet step of a running node. */
void admission_turn(struct hs_sim *s, uint32_t i);

/* fleet.c */
void fleet_next(struct hs_sim *s);
bool fleet_is_statement(const char *verb);
bool fleet_apply(struct hs_sim *s, const struct words *w, uint8_t *set);

/* upgrades.c */
bool upgrades_apply(struct hs_sim *s, const struct words *w, uint8_t *set);
/* Call in each fleet step. */
void upgrades_turn(struct hs_sim *s, uint32_t i);
/* Ends a process that has finished its leave. */
void upgrades_exit(struct hs_sim *s, uint32_t i);
void upgrades_forget(struct planned_restart *r);
void upgrades_troubled(struct hs_sim *s);

/* fleet_checks.c */
struct fleet_id *fleet_id_of(struct hs_sim *s, const struct hs_node_id *id);
void fleet_seen(struct hs_sim *s, uint32_t i);
/* The host on which a process with this ID runs, or HS_NIL. */
uint32_t fleet_host_of(struct hs_sim *s, const struct hs_node_id *id);
void fleet_note(struct hs_sim *s, uint32_t i, const struct hs_action *a);
bool fleet_serves(struct hs_sim *s, const uint8_t *set, const uint8_t *asked, char *why, size_t n);
/* Whether each running node lists exactly the running nodes as ok; with is_reaped, nothing else. */
bool fleet_lists_hold(struct hs_sim *s, bool is_reaped, char *why, size_t n);

#endif
