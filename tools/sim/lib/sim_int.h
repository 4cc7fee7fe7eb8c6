/* sim_int.h - what the files of this module share. Nobody else may include it.
 *
 * Time is in microseconds from the start of the run. A node is an index that
 * never changes; its id, address and role may.
 *
 * Length: the state of the simulated world, which every file of the module reads.
 */
#ifndef HEARSAY_SIM_INT_H
#define HEARSAY_SIM_INT_H

#include "checks/answers.h"
#include "checks/broadcasts.h"
#include "checks/checks.h"
#include "checks/gaps.h"
#include "checks/pubsub.h"
#include "checks/questions.h"
#include "checks/recovery.h"
#include "checks/replies.h"
#include "checks/spread.h"
#include "checks/steadiness.h"
#include "checks/waits.h"
#include "hearsay/core.h"
#include "hearsay/sim.h"
#include "hearsay/tags.h"
#include "scenario/fleet.h"
#include "scenario/moves.h"
#include "scenario/stores.h"
#include "world/askers.h"
#include "world/bottleneck.h"
#include "world/cpu.h"
#include "world/handshakes.h"
#include "world/memories.h"

#include <stdio.h>
#include <string.h>

enum {
    RULES_MAX = 64,   /* of the network at one time; a story with more is refused */
    WORDS_MAX = 16,   /* of a phrase */
    PPM_MAX = 500000, /* by which a clock may run wrong, and one more */
    BUS_PORT = 17000, /* every node has a host, so an address of its own */
    CLIENT_PORT = 7000,
    STALLED_MAX = 4096, /* frames held on one blocked direction; more break the connection */
};

#define MS INT64_C(1000)
#define SECOND INT64_C(1000000)
#define NEVER INT64_MAX
#define WALL_MS INT64_C(1700000000000) /* when the story begins, to its nodes */

/* ---- events ---- */

enum event_type {
    EV_TICK,
    EV_FRAME,
    EV_UP,
    EV_DOWN,
    EV_DIAL_FAILED,
    EV_SAVED,
    EV_SYN,               /* a connection attempt reaches its address */
    EV_FLUSH,             /* deferred saves are due */
    EV_STORY,             /* number: the step */
    EV_SAMPLE,            /* look at the cluster as a whole */
    EV_JOIN,              /* the set-up's next move */
    EV_MOVE,              /* the next order of who moves slots; number: its token */
    EV_SECURING,          /* a connection is open, and its TLS handshake starts */
    EV_WAKE,              /* the node's own processor may be free */
    EV_HANDSHAKE_MESSAGE, /* of the peer's handshake */
    EV_HANDSHAKE_TURN,    /* the node chooses a handshake step, */
    EV_HANDSHAKE_STEP,    /* and has computed that step */
    EV_HANDSHAKE_LIMIT,   /* a wait for the peer may have timed out */
    EV_CARRY,             /* the queue between two zones has room; number: the link */
    EV_RECEIVING,         /* more bytes of a long frame have crossed that link */
};

enum { LANES = 4 };

/* Bytes on their way. Several receivers may share them: what the first one found out when it
 * checked them holds for all. */
struct frame {
    uint32_t refs, len;
    uint32_t class_ix;
    bool checked;
    struct hs_view view;  /* once it is checked, */
    uint64_t sums[LANES]; /* and what goes into the trace's hash */
    struct frame *next;   /* among the free ones */
    uint8_t bytes[];
};

struct event {
    uint32_t node, life; /* for whom; dropped if it started again meanwhile */
    uint8_t type;
    bool outbound;
    uint8_t outcome;  /* EV_DIAL_FAILED: enum hs_dial_outcome */
    bool is_charged;  /* to the shared processor (cpu.c) */
    bool has_crossed; /* the link between two zones (bottleneck.c) */
    struct hs_link link;
    struct hs_dial dial;
    uint32_t peer_addr, local_addr;
    struct frame *frame;
    uint64_t number;
    uint32_t next; /* free, or stalled behind this one */
};

struct heap_entry {
    int64_t at;
    uint64_t seq;
    uint32_t ev;
};

enum { SOON = 6 }; /* events that are prepared: see event_expect() */

struct heap {
    struct heap_entry soon[SOON]; /* the soonest last */
    uint32_t soon_n;
    struct heap_entry *v; /* all others */
    uint32_t n, max;
    struct event *events;
    uint32_t events_max, events_hi, free_event;
    uint64_t seq;
};

/* ---- the network ---- */

struct end {         /* of a connection */
    int64_t free_at; /* nothing sent arrives before: connections keep order */
    int64_t up_at;   /* when its own side hears that it is up */
    struct hs_link far;
    uint32_t gen;
    bool far_gone;         /* nobody at the other end knows this connection any more */
    bool has_runs;         /* so that a busy node reads this end only once per period */
    uint32_t stalled_last; /* of the events held by a blocked path, in a circle */
    uint32_t peer : 16, stalled_n : 14;
    uint32_t used : 1;
    uint32_t reset : 1; /* the far end is gone and we will hear of it */
};
_Static_assert(sizeof(struct end) == 40, "a node has two for every other");

enum rule_kind {
    RULE_BLOCK,
    RULE_SLOW,
    RULE_CLOG,
    RULE_FLAKY,
    RULE_LOSSY,
    RULE_FIREWALL, /* this rule and the following ones concern only new connections */
    RULE_REJECT,
    RULE_KEY,
    RULE_SHED
};

struct rule {  /* for frames from a node in `from` to one in `to` */
    bool both; /* and back */
    enum rule_kind kind;
    int64_t amount; /* delay us; bytes per ms; parts per million */
    uint8_t *from, *to;
};

/* ---- disks ---- */

/* A save: what the node is after a restart that finds it. */
struct snap {
    uint32_t refs;
    bool sync;
    uint64_t seq;
    uint64_t config_epoch, current_epoch, vote_epoch;
    struct packed *packed; /* disk_image.c */
    struct snap *base;     /* owns `packed` if only the epochs are new; otherwise NULL */
};

/* What views on disks say of nodes, each text once: disk_image.c. */
struct identities {
    struct identity *v;
    uint32_t *index; /* open addressing: place in v + 1 */
    uint32_t n, max, index_mask;
};

struct disk {
    struct snap *writing, *waiting; /* under way; the newest after it */
    struct snap *written, *synced;  /* what a restart finds; what power loss leaves */
    uint64_t seq;                   /* of the newest save */
    struct snap *whole;             /* the newest save with a topology */
    bool is_flush_due;              /* an EV_FLUSH is on its way */
    int64_t committed_at;
    int64_t delay_us;
    bool stuck;
    bool was_cleaned; /* `written` may be NULL although the node has saved */
};

/* ---- nodes ---- */

enum software { SOFTWARE_AUTO, SOFTWARE_FULL, SOFTWARE_REDIS };

enum { NEWS_HELD_MAX = 15 }; /* the next frame wakes the daemon's owner thread */

struct held_news {
    int64_t since;
    uint32_t ev;
};

struct node {
    struct hs_core *core;
    void *mem;
    uint8_t *cache;                   /* the core's, frozen: its messages have parts of it */
    struct hs_prefilter_table *table; /* as its reactors would have it, or NULL */
    enum software software;
    bool running, unplugged;
    bool has_asks;   /* its last process */
    bool is_usurped; /* by a second fleet, which has the same seeds */
    uint32_t life;
    int64_t paused_until, stopped_at;
    int64_t event_cost_us;  /* 0 unless the node is starved */
    int64_t uplink_free_at; /* the host has sent its earlier frames by then */
    uint32_t addr;
    int64_t clock_at, clock_mono_us; /* mono then; ppm since */
    int64_t clock_ppm, skew_ms;
    int64_t tick_at; /* when its next EV_TICK is due; NEVER if none */
    uint64_t tick_seq;
    int64_t ticked_at; /* the last one, */
    uint32_t ticks_n;  /* and how many there were at that moment */
    struct end *ends;
    uint32_t ends_hi, free_end, ends_n;
    struct held_news news[NEWS_HELD_MAX];
    uint32_t news_n;
    int64_t reads_at; /* the end of the pause of the ends with runs */
    int64_t held_at;  /* when the node last held itself down, or 0 */
    struct processor cpu;
    struct handshakes handshakes;
    struct publisher publisher;
    struct asker asker;
    struct disk disk;
    struct store store;
    struct fleet_host fleet;
    struct memory *memory; /* the last snapshot of the host, or NULL */
    struct listener listener;
    struct snapshots snapshots;
    struct hs_node_id id;
    char shard_id[HS_ID_LEN]; /* it was born with */
    uint64_t sick;            /* faults in force on it */
    int64_t sick_until;
    int64_t well_at;     /* when its last fault ended */
    int64_t replaced_at; /* of the first election in the shard that it founded; 0 for none */
    bool moved;          /* files of others may hold an older address */
    bool ok;             /* as it said last */
    uint64_t hash_version, hash; /* of its view */
    uint16_t last_err;
    struct answer answer; /* the mover's last one */
};

/* ---- scenario.c ---- */

struct step {
    int64_t at;
    bool expect;
    int64_t within; /* of an expectation */
    int64_t every;  /* happens again after so long; 0: once */
    int64_t until;  /* the latest time of a repetition */
    char text[HS_SIM_LINE_MAX];
};

struct words {
    char buf[HS_SIM_LINE_MAX];
    const char *w[WORDS_MAX];
    uint32_t n;
};

enum join_phase { JOIN_MEET, JOIN_WAIT, JOIN_REPLICATE, JOIN_DONE };

struct hs_sim {
    struct hs_sim_opts opts;
    struct hs_prng prng;
    int64_t now;
    struct heap heap;
    struct node *nodes;
    uint32_t n;
    struct end *ends;               /* all nodes' */
    struct bottleneck *bottlenecks; /* for each ordered pair of zones, or NULL */
    struct frame *free_frames[24];
    struct hs_actions acts;
    uint8_t message[BURST_LEN];
    struct hs_core_opts core_opts;
    struct hs_core_conf conf;
    uint32_t *addr_node; /* who has an address; HS_NIL for nobody */
    uint32_t addrs_n, addrs_max;
    uint32_t *ids; /* open addressing: node + 1 */
    struct hs_node_id *id_keys;
    uint32_t ids_mask;
    struct identities known;
    uint32_t patched_node; /* whose snapshots patches.c checks */
    struct answers answers;
    void (*step)(struct hs_sim *s, uint32_t i,
                 const struct hs_event *ev); /* for the topology builders */
    struct fleet_id *fleet_ids;
    struct rule rules[RULES_MAX];
    uint32_t rules_n, rule_changes_n;
    int64_t healed_at; /* the last `heal` of the network */
    struct step steps[HS_SIM_STEPS_MAX];
    uint32_t steps_n;
    int64_t end_at;
    bool stop, failed;
    enum join_phase join;
    uint32_t join_next;
    struct mover mover;
    struct given given[HS_SLOTS];
    struct hs_topo *scratch;
    uint32_t fail_cursor, agree_cursor;
    struct checks checks;
    struct replies *replies; /* those of the last `expect alike`, or NULL */
    struct steadiness steadiness;
    struct recovery recovery;
    struct spread spread;
    struct broadcasts broadcasts;
    struct waits waits;
    struct question *questions; /* the newest first */
    bool has_clones;            /* two hosts have used one ID */
    int64_t sample_us;
    struct hs_sim_sample *samples;
    uint32_t samples_max;
    uint64_t in_flight;
    int64_t cpu_free_at;          /* when the shared processor has drained its backlog */
    int64_t postponed_us;         /* of all statements, by the backlogs at the end of starvation */
    bool had_faults;              /* that can keep news from a node */
    uint8_t *killed;              /* by the story and not back */
    uint8_t *accused;             /* somebody's verdict named it, ever */
    int64_t verdict_at;           /* the last one */
    struct hs_sim_result r, seen; /* seen: at the last sample */
    char error[HS_SIM_ERROR_MAX];
    char line[2048];
};

/* Passes on new memory. A run cannot go on without it. */
static inline void *must(void *memory)
{
    HS_ASSERT(memory != NULL);
    return memory;
}

/* heap.c */
bool heap_init(struct heap *h, uint32_t max);
void heap_fini(struct heap *h);
uint32_t event_take(struct hs_sim *s, enum event_type type, uint32_t node);
void event_drop(struct hs_sim *s, uint32_t ev);
void event_push(struct hs_sim *s, uint32_t ev, int64_t at);
void event_push_again(struct hs_sim *s, struct heap_entry e, int64_t at);
bool event_pop(struct hs_sim *s, struct heap_entry *e);
void event_expect(struct hs_sim *s);
struct frame *frame_take(struct hs_sim *s, uint32_t len);
void frame_drop(struct hs_sim *s, struct frame *f);
void frames_fini(struct hs_sim *s);

static inline struct event *event_at(struct hs_sim *s, uint32_t ev)
{
    return &s->heap.events[ev];
}

/* net.c, network_rules.c */
bool net_init(struct hs_sim *s);
void net_connect(struct hs_sim *s, uint32_t i, const struct hs_action *a);
void net_syn(struct hs_sim *s, const struct event *syn_in);
void net_post(struct hs_sim *s, uint32_t i, struct end *e, uint32_t ev);
void net_send(struct hs_sim *s, uint32_t i, struct hs_link l, struct frame *f);
void net_close(struct hs_sim *s, uint32_t i, struct hs_link l, bool silently);
struct end *net_end(struct hs_sim *s, uint32_t i, struct hs_link l);
void net_free_end(struct hs_sim *s, uint32_t i, struct hs_link l);
void net_drop_all(struct hs_sim *s, uint32_t i, bool silently);
void net_break_all(struct hs_sim *s, uint32_t i);
bool net_blocked(const struct hs_sim *s, uint32_t from, uint32_t to);
bool net_rule(struct hs_sim *s, const struct rule *r);
void net_heal(struct hs_sim *s);
int64_t net_delay(struct hs_sim *s, uint32_t from, uint32_t to);
int64_t net_again(struct hs_sim *s, uint32_t from, uint32_t to, int64_t first_us);
int64_t net_amount(const struct hs_sim *s, enum rule_kind kind, uint32_t from, uint32_t to);
int64_t net_uplink(struct hs_sim *s, uint32_t from, uint32_t len);
uint32_t zone_of_host(const struct hs_sim *s, uint32_t i);
uint32_t addr_of_text(const char *ip);
void addr_text(uint32_t addr, char ip[HS_IP_LEN]);
uint32_t addr_new(struct hs_sim *s, uint32_t node);

/* clocks.c */
struct hs_now clocks_now(const struct hs_sim *s, uint32_t i);
void clocks_rate(struct hs_sim *s, uint32_t i, int64_t ppm);
int64_t clocks_when(const struct hs_sim *s, uint32_t i, hs_mono at);

/* records.c. Free the store with hs_free(). NULL if out of memory. */
struct hs_record_store *records_create(void);

/* software.c */
bool software_read(const char *word, enum software *software);
enum software software_draw(struct hs_sim *s);
void software_configure(enum software software, struct hs_core_opts *opts,
                        struct hs_core_conf *conf);

/* life.c, world.c, deliver.c */
void deliver_held_news(struct hs_sim *s, uint32_t i);
void world_start(struct hs_sim *s, uint32_t i, const struct hs_topo *boot);
struct hs_topo *world_fresh_topo(struct hs_sim *s);
void world_fresh(struct hs_sim *s, uint32_t i);
void world_stop(struct hs_sim *s, uint32_t i, bool power);
void world_restart(struct hs_sim *s, uint32_t i);
void world_step(struct hs_sim *s, uint32_t i, const struct hs_event *ev);
bool world_check_frame(struct hs_sim *s, uint32_t from, struct frame *f);
void world_deliver(struct hs_sim *s, struct heap_entry e);
enum hs_cmd_err world_command(struct hs_sim *s, uint32_t i, struct hs_cmd *cmd);
void world_schedule_tick(struct hs_sim *s, uint32_t i);
void world_tick(struct hs_sim *s, uint32_t i);

/* disk.c */
void disk_save(struct hs_sim *s, uint32_t i, uint64_t seq, bool sync);
void disk_save_deferrable(struct hs_sim *s, uint32_t i, uint64_t seq, bool sync);
void disk_save_first(struct hs_sim *s, uint32_t i);
void disk_save_last(struct hs_sim *s, uint32_t i);
void disk_flush(struct hs_sim *s, uint32_t i);
void disk_done(struct hs_sim *s, uint32_t i);
void disk_crash(struct hs_sim *s, uint32_t i, bool power);
void disk_clean(struct hs_sim *s, uint32_t i);
void disk_fix(struct hs_sim *s, uint32_t i);
void disk_fini(struct disk *d);

/* disk_image.c */
struct packed *disk_pack(struct identities *known, const struct hs_topo *t);
struct hs_topo *disk_unpack(const struct identities *known, const struct packed *p);
void identities_fini(struct identities *k);

/* view.c */
void ids_add(struct hs_sim *s, const struct hs_node_id *id, uint32_t node);
uint32_t ids_find(const struct hs_sim *s, const void *id);
struct hs_topo *view_of(struct hs_sim *s, uint32_t i);
uint32_t view_run_end(const struct hs_topo *t, uint32_t slot);
bool view_agree(struct hs_sim *s);
void view_difference(struct hs_sim *s, char *why, size_t n);
bool view_all_fail(struct hs_sim *s, const uint8_t *suspects);
bool view_covered(struct hs_sim *s);
bool view_replaced(struct hs_sim *s, char *why, size_t n);
uint32_t view_master_of(struct hs_sim *s, uint32_t i);
bool view_is_master(struct hs_sim *s, uint32_t i);
uint32_t view_flags(const struct hs_sim *s, const struct hs_topo *t, uint32_t about);
bool view_is_member(const struct hs_sim *s, uint32_t i);
uint32_t view_known(const struct hs_sim *s, uint32_t i);

/* patches.c */
void patches_check(struct hs_sim *s, uint32_t i);

/* tags.c */
bool tags_command(const struct words *w, uint32_t at, struct hs_cmd *cmd, char text[HS_TAGS_SIZE]);
bool tags_agree(struct hs_sim *s, char *why, size_t n);
bool tags_known(struct hs_sim *s, const uint8_t *set, const char *key, const char *value);

/* trace.c */
void trace_sums(const struct hs_view *v, uint64_t sums[LANES]);
void trace_event(struct hs_sim *s, const struct event *e, const struct frame *f);
void trace_note(struct hs_sim *s, uint32_t i, const struct hs_action *a);
void trace_step(struct hs_sim *s, const char *text);

/* words.c, sets.c */
void words_split(const char *text, struct words *w);
bool words_number(const char *word, int64_t *n);
/* Removes N or FIRST-LAST from the start of the word. */
bool words_range(const char **word, int64_t max, int64_t *first, int64_t *last);
bool words_time(const char *word, int64_t *us);
bool sets_read(struct hs_sim *s, const char *const *w, uint32_t n, uint8_t *set);

static inline bool is(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

/* faults.c, moves.c, scenario.c, phrases.c, expect.c, join.c, stats.c */
void story_step(struct hs_sim *s, uint32_t step_ix);
bool phrase_means(struct hs_sim *s, struct words *w, char *why, size_t n);
bool faults_apply(struct hs_sim *s, struct words *w);
bool paths_amount(const char *verb, const char *word, enum rule_kind *kind, int64_t *amount);
bool command_slots(const char *word, struct hs_slot_range *r);
bool command_apply(struct hs_sim *s, struct words *w);
bool paths_apply(struct hs_sim *s, const struct words *w, uint8_t *a, uint8_t *b);
bool expect_holds(struct hs_sim *s, const char *text, char *why, size_t n);
void join_start(struct hs_sim *s);
void join_next(struct hs_sim *s);
void stats_sample(struct hs_sim *s);
void stats_note(struct hs_sim *s, uint32_t i, const struct hs_action *a);

#endif
