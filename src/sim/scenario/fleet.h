/* fleet.h - simulated fleets. A node stands for a host, whose member and ID change over time. */
#ifndef HEARSAY_SIM_FLEET_H
#define HEARSAY_SIM_FLEET_H

#include "hearsay/core.h"

struct hs_sim;
struct words;

enum { FLEET_SEEDS = 3 }; /* the first addresses are in every member's `join` */

enum fleet_service { SERVICE_NONE, SERVICE_PASSES, SERVICE_FAILS };

struct fleet_host {
    enum fleet_service service; /* outlasts the process */
    uint64_t checked;           /* a hash of the inputs of the last check of its answer */
    int64_t blocked_at;         /* when some host last could not connect to this host */
    int64_t changed_at;         /* of the process, its address or its service */
    bool is_configured, is_leaving, has_left;
    struct hs_topo *backup; /* of nodes.conf, or NULL */
};

/* When a process with this ID last ran, and where. */
struct fleet_id {
    uint64_t key; /* 0 if the place is free */
    int64_t seen_at;
    uint32_t node;
};

/* fleet.c */
void fleet_next(struct hs_sim *s);
bool fleet_is_statement(const char *verb);
bool fleet_apply(struct hs_sim *s, const struct words *w, uint8_t *set);

/* answers.c */
void answers_check(struct hs_sim *s);

/* fleet_checks.c */
void fleet_seen(struct hs_sim *s, uint32_t i);
/* The host on which a process with this ID runs, or HS_NIL. */
uint32_t fleet_host_of(struct hs_sim *s, const struct hs_node_id *id);
void fleet_note(struct hs_sim *s, uint32_t i, const struct hs_action *a);
/* Whether each running node lists exactly the running nodes as ok; with is_reaped, nothing else. */
bool fleet_lists_hold(struct hs_sim *s, bool is_reaped, char *why, size_t n);

#endif
