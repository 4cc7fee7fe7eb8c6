/* answers.h - the truth against which a fleet's answers are checked: the instances that each host
 * runs (scenario/instances.c), and which members each host can reach (reach.c). */
#ifndef HEARSAY_SIM_ANSWERS_H
#define HEARSAY_SIM_ANSWERS_H

#include "hearsay/selection.h"
#include "hearsay/topo_builder.h"

struct hs_sim;
struct words;

/* ---- snapshots.c ---- */

struct snapshots {
    struct hs_sim *sim;
    uint32_t node;
    struct hs_fetcher *fetcher;
    struct hs_topo_builder *builder; /* NULL until the process needs it */
    struct hs_topo *seen, *spare;
    bool is_stale;
};

struct hs_topo_builder *snapshots_builder(struct hs_sim *s, uint32_t i);
struct hs_fetcher *snapshots_fetcher(struct hs_sim *s, uint32_t i);
void snapshots_fini(struct snapshots *p);
bool snapshots_publish(struct hs_sim *s, uint32_t i);
void snapshots_turn(struct hs_sim *s, uint32_t i);
void snapshots_receive(struct hs_sim *s, uint32_t i, const struct hs_event *ev);

/* ---- instances.c ---- */

/* An instance's port is FIRST_PORT plus its slot. Jobs take the remaining slots in turn. */
enum { SLOT_WEB, SLOT_DB, SLOT_JOBS, INSTANCE_SLOTS = 256, FIRST_PORT = 8000, JOBS_MAX = 3 };

enum instance_state { INSTANCE_ABSENT, INSTANCE_FAILS, INSTANCE_DAMPED, INSTANCE_PASSES };

struct instance {
    enum instance_state state;
    const char *tag;    /* or NULL */
    int64_t changed_at; /* of the state or the tag */
    int64_t works_at;   /* the same, without the changes between damped and passing */
};

enum { QUERIES = 5, MASS_LOSSES_MAX = 64, STATES_KEPT = 512 };

/* The instances outlast the process. */
struct answers_host {
    struct instance instances[INSTANCE_SLOTS];
    uint32_t jobs_n;              /* ever started */
    uint64_t states[STATES_KEPT]; /* a ring: the hashes of the last offers */
    uint32_t states_n;
    /* When this host lost most of the members that it had reached: a ring. */
    int64_t mass_losses[MASS_LOSSES_MAX];
    uint32_t mass_losses_n;
    int64_t search_us;       /* the further time to find a living member without a seed */
    bool has_only_witnesses; /* of its last planned restart (restarts.c) */
    bool had_paused_peer;    /* at that restart */
    bool was_awake;          /* at the last update of reach.c */
    struct hs_zone_memory zone_memories[QUERIES];
};

bool instances_is_statement(const char *verb);
bool instances_apply(struct hs_sim *s, const struct words *w, uint8_t *set);
void instances_announce(struct hs_sim *s, uint32_t i);
const char *instances_service(uint32_t slot);
/* Writes the slots that may have an instance now, and returns their number. */
uint32_t instances_slots(const struct answers_host *h, uint32_t slots[SLOT_JOBS + JOBS_MAX]);

/* ---- announced.c ---- */

void announced_offer(struct answers_host *h, const char *services);
void announced_frame(struct hs_sim *s, uint32_t sender, const struct hs_view *frame);

/* ---- reach.c ---- */

/* Hosts that are lost within this time of each other count as lost together. */
#define TOGETHER_US INT64_C(15000000)

enum reach_kind {
    REACH_NEVER,
    REACH_DIRECT,
    REACH_PARTIAL, /* some paths work and others do not, so the promises do not apply */
    REACH_LOST,
};

struct reach {
    int64_t since;
    int64_t
        heard_at; /* when the host, or a host that it has reached since, last heard the member */
    enum reach_kind kind;
    bool has_left; /* and the host has not seen the member return */
};

/* A member is a node ID. A host runs several members in turn. */
struct answers_member {
    struct hs_node_id id;
    uint32_t host;
    uint32_t first_addr;
    bool has_joined;  /* it has listed another member */
    bool knows_fleet; /* it has also had a complete list, and so the other members' addresses */
};

struct answers {
    struct answers_host *hosts; /* NULL until a statement has given some host an instance */
    struct answers_member *members;
    uint32_t members_n, members_max;
    struct reach *reaches; /* [host][member] */
    uint64_t faults_hash;  /* of everything that `reaches` depends on */
    uint64_t version;      /* counts the changes of the truth */
    uint32_t *place;       /* scratch, by member: its index in the topology that is checked */
    uint32_t *member_at;   /* the reverse */
    uint64_t *listed_in;   /* scratch, [host][slot]: the last answer that had the instance */
    bool *is_witness;      /* [host][host that restarts]; see restarts.c */
    uint64_t checked_n;    /* answers */
};

void reach_listed(struct hs_sim *s, uint32_t host, uint32_t member);
void reach_update(struct hs_sim *s);
struct reach reach_of(const struct hs_sim *s, uint32_t host, uint32_t member);
/* HS_NIL if the truth does not know the ID yet. */
uint32_t reach_member(struct hs_sim *s, const struct hs_node_id *id);
bool reach_lost_most(const struct hs_sim *s, uint32_t host, uint32_t member);

/* ---- restarts.c ---- */

/* Call before the host's planned restart begins. */
void restarts_announced(struct hs_sim *s, uint32_t i,
                        bool (*must_list)(struct hs_sim *s, uint32_t host, uint32_t member));
bool restarts_must_keep(const struct hs_sim *s, uint32_t host, uint32_t member);

/* ---- continuity.c ---- */

/* Call with the first topology after a planned restart, before any step. */
void continuity_started(struct hs_sim *s, uint32_t i, bool is_restored);
/* Call in each fleet step. */
void continuity_check(struct hs_sim *s, uint32_t i);

/* ---- answers.c ---- */

#define WORKS_US INT64_C(10000000) /* after which a reachable, passing instance must be listed */

bool answers_must_list(struct hs_sim *s, uint32_t host, uint32_t member);

void answers_start(struct hs_sim *s);
void answers_fini(struct answers *a);
void answers_check(struct hs_sim *s);

#endif
