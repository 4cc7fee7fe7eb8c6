/* owner_world.h - what the owner is tested between: a scripted core, one
 * reactor's rings of which the test holds the other ends, and a store that only
 * counts. For one test program; the owner runs on a thread of its own, as it does.
 * Length: all that an owner meets is one world.
 */
#ifndef OWNER_WORLD_H
#define OWNER_WORLD_H

#include "hs_test.h"

#include "owner_int.h"
#include "played_members.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    SLOTS = 16,
    BACK_SLOTS = 32768,
    LINKS = 64,
    CACHE_BYTES = 1000,
    STEP_BYTES = 4096,
    ACTIONS = 64,
    WAIT_MS = 30000
};

/* ---- the core: does what the test's script says ---- */

struct hs_core {
    int unused;
};

static void (*script)(const struct hs_event *ev, struct hs_actions *out);
static atomic_uint_fast64_t version, steps[HS_EV_SAVED + 1];
static atomic_uint_fast64_t saved_seq_seen;
static atomic_uint_fast64_t caches_due, caches_frozen; /* a gossip cache is due so many times */
static atomic_uint_fast64_t renewals; /* of a view in which only times have moved */
static atomic_uint copy_stalls_ms;    /* the owner stands still so long in each copy */
static atomic_uint open_slots, known_nodes = 1;
static atomic_int_least64_t next_tick_ms = INT64_MAX / 2; /* as the core says never */

uint32_t hs_core_actions_max(const struct hs_core_opts *opts)
{
    (void)opts;
    return ACTIONS;
}

uint32_t hs_core_bytes_need(const struct hs_core *c)
{
    (void)c;
    return STEP_BYTES;
}

uint32_t hs_core_bytes_max(const struct hs_core_opts *opts)
{
    (void)opts;
    return STEP_BYTES;
}

uint32_t hs_core_publish_need(const struct hs_core *c, const struct hs_publish *p)
{
    (void)c;
    return hs_wire_publish_len(p, false) + hs_wire_publish_len(p, true);
}

static atomic_bool cluster_is_behind;
static uint8_t runs[HS_FRAME_FLOOR + 1];

uint32_t hs_core_publish_window(const struct hs_core *c)
{
    (void)c;
    return HS_FRAME_FLOOR;
}

bool hs_core_is_leaving(const struct hs_core *c)
{
    (void)c;
    return false;
}

struct hs_topo_stream hs_core_last_stream(const struct hs_core *c)
{
    (void)c;
    return (struct hs_topo_stream){0};
}

bool hs_core_is_flushed(const struct hs_core *c)
{
    (void)c;
    return true;
}

/* The tests play the reactors themselves, so the owner must not run one. */
void hs_inline_work(struct hs_net *n)
{
    (void)n;
    ck_abort_msg("the owner ran an inline reactor");
}

void hs_inline_wait(struct hs_net *n, int64_t max_ms)
{
    (void)max_ms;
    hs_inline_work(n);
}

void hs_net_set_tree_stalls(struct hs_net *n, uint64_t total)
{
    (void)n, (void)total;
}

uint64_t hs_core_publish_stalls(const struct hs_core *c)
{
    (void)c;
    return 0;
}

bool hs_core_may_publish(const struct hs_core *c, uint32_t len)
{
    (void)len;
    (void)c;
    return !atomic_load(&cluster_is_behind);
}

uint8_t *hs_core_runs(const struct hs_core *c)
{
    (void)c;
    return runs;
}

size_t hs_core_size(const struct hs_core_opts *opts)
{
    (void)opts;
    return sizeof(struct hs_core);
}

struct hs_core *hs_core_init(void *mem, const struct hs_core_opts *opts,
                             const struct hs_core_conf *conf, const struct hs_topo *boot,
                             struct hs_now now)
{
    (void)opts, (void)conf, (void)boot, (void)now;
    return mem;
}

void hs_core_step(struct hs_core *c, const struct hs_event *ev, struct hs_now now,
                  struct hs_actions *out)
{
    (void)c, (void)now;
    out->n = 0;
    out->bytes_n = 0;
    if (ev->type == HS_EV_COMMAND && ev->cmd != NULL &&
        (ev->cmd->type == HS_CMD_BACKLOG || ev->cmd->type == HS_CMD_PUBLISH_WAITS))
        return; /* their number depends on timing */
    atomic_fetch_add(&steps[ev->type], 1);
    if (ev->type == HS_EV_SAVED)
        atomic_store(&saved_seq_seen, ev->saved_seq);
    if (script != NULL)
        script(ev, out);
}

hs_mono hs_core_next_tick(const struct hs_core *c)
{
    (void)c;
    return (hs_mono){atomic_load(&next_tick_ms)};
}

/* No member of this world has definitions. */
uint32_t hs_core_links_lost(const struct hs_core *c)
{
    (void)c;
    return 0;
}

bool hs_core_has_member(struct hs_core *c, const struct hs_node_id *id)
{
    (void)c;
    (void)id;
    return false;
}

uint64_t hs_core_version(const struct hs_core *c)
{
    (void)c;
    return atomic_load(&version);
}

static atomic_int_least64_t news_at_ms;

hs_mono hs_core_news_at(const struct hs_core *c)
{
    (void)c;
    return (hs_mono){atomic_load(&news_at_ms)};
}

static atomic_bool is_overloaded;

bool hs_core_is_overloaded(const struct hs_core *c)
{
    (void)c;
    return atomic_load(&is_overloaded);
}

void hs_core_epochs(const struct hs_core *c, uint64_t *current, uint64_t *last_vote)
{
    (void)c;
    *current = *last_vote = 0;
}

void hs_core_topo_need(const struct hs_core *c, uint32_t *nodes, uint32_t *open, uint32_t *strings)
{
    (void)c;
    *nodes = atomic_load(&known_nodes);
    *open = atomic_load(&open_slots);
    *strings = 0;
}

void hs_core_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    (void)c, (void)now;
    usleep(1000 * atomic_load(&copy_stalls_ms));
    t->nodes_n = atomic_load(&known_nodes);
    t->version = atomic_load(&version);
}

void hs_core_saved_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    hs_core_topology(c, now, t);
}

void hs_core_topology_again(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    atomic_fetch_add(&renewals, 1);
    hs_core_topology(c, now, t);
}

/* The simulator tests a fleet's snapshots with the real core. */
static atomic_bool has_places;

bool hs_core_has_places(const struct hs_core *c)
{
    (void)c;
    return has_places;
}

void hs_core_topology_placed(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                             struct hs_topo *t)
{
    (void)c, (void)now, (void)v, (void)t;
    ck_abort_msg("this core has no places");
}

bool hs_core_topology_patch(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                            struct hs_topo *t)
{
    hs_core_topology_placed(c, now, v, t);
    return false;
}

const struct hs_node_id *hs_core_node_id(const struct hs_core *c, hs_ix node)
{
    (void)c, (void)node;
    static const struct hs_node_id id;
    return &id;
}

uint32_t hs_core_accusers(const struct hs_core *c, const struct hs_node_id *suspect,
                          struct hs_now now, struct hs_accuser *out, uint32_t max)
{
    (void)c, (void)suspect, (void)now;
    if (max > 0)
        out[0] = (struct hs_accuser){.since_ms = 5, .last_ms = 6};
    return 1;
}

uint32_t hs_core_counters(const struct hs_core *c, const uint64_t **values)
{
    static const uint64_t none[1];
    (void)c;
    *values = none;
    return 0;
}

uint32_t hs_core_cache_max(const struct hs_core_opts *opts)
{
    (void)opts;
    return CACHE_BYTES;
}

bool hs_core_cache_due(const struct hs_core *c)
{
    (void)c;
    return atomic_load(&caches_due) > 0;
}

uint32_t hs_core_cache_freeze(struct hs_core *c, uint8_t *to)
{
    (void)c;
    atomic_fetch_sub(&caches_due, 1);
    memset(to, (int)atomic_load(&caches_frozen) + 1, CACHE_BYTES);
    atomic_fetch_add(&caches_frozen, 1);
    return CACHE_BYTES;
}

void hs_core_expect(const struct hs_core *c, struct hs_link link, const uint8_t *frame,
                    uint32_t len, uint32_t ahead)
{
    (void)c, (void)link, (void)frame, (void)len, (void)ahead;
}

static atomic_uint_fast64_t tables_due, tables_published;

bool hs_core_table_due(const struct hs_core *c)
{
    (void)c;
    return atomic_load(&tables_due) > 0;
}

size_t hs_core_table_size(const struct hs_core *c)
{
    (void)c;
    return hs_prefilter_table_size(1);
}

void hs_core_table_write(struct hs_core *c, struct hs_prefilter_table *t)
{
    (void)c;
    atomic_fetch_sub(&tables_due, 1);
    hs_prefilter_table_init(t, &(struct hs_prefilter_table_opts){.nodes_max = 1, .generation = 1});
}

bool hs_net_publish_table(struct hs_net *n, struct hs_prefilter_table *t)
{
    (void)n;
    hs_free(t);
    atomic_fetch_add(&tables_published, 1);
    return true;
}

const struct hs_histogram *hs_core_histogram(const struct hs_core *c, enum hs_core_histogram which)
{
    static const struct hs_histogram none;
    (void)c, (void)which;
    return &none;
}

/* ---- the net: one reactor's rings, of which the test holds the other ends ---- */

static struct hs_in in_slots[SLOTS];
static struct hs_out out_slots[SLOTS];
static struct hs_frame_ref frame_slots[BACK_SLOTS];
static struct hs_chunk_ref chunk_slots[BACK_SLOTS];
static struct hs_in_ring in_ring;
static struct hs_out_ring out_ring;
static struct hs_frame_ring frame_ring;
static struct hs_chunk_ring chunk_ring;
static struct hs_wake reactor_wake, owner_wake;
static atomic_bool reactor_waits, has_subscribers;
static struct hs_pubsub_flow flow;
static atomic_int_least64_t reactor_turned_ms;
static struct hs_net_tune net_tune;

void hs_net_tune(struct hs_net *n, const struct hs_net_tune *tune)
{
    (void)n;
    net_tune = *tune;
}

struct hs_port hs_net_port(struct hs_net *n, uint32_t reactor)
{
    (void)n, (void)reactor;
    return (struct hs_port){
        .in = &in_ring,
        .out = &out_ring,
        .frames = &frame_ring,
        .chunks = &chunk_ring,
        .wake = &reactor_wake,
        .waits = &reactor_waits,
        .flow = &flow,
        .turned_ms = &reactor_turned_ms,
        .lent_max = BACK_SLOTS - 1,
    };
}

uint32_t hs_net_reactor_of(const struct hs_net *n, struct hs_conn_id conn)
{
    (void)n, (void)conn;
    return 0;
}

uint32_t hs_net_reactor_for(const struct hs_net *n, const char *ip)
{
    (void)n, (void)ip;
    return 0;
}

bool hs_net_has_subscribers(const struct hs_net *n, uint32_t reactor)
{
    (void)n, (void)reactor;
    return atomic_load(&has_subscribers);
}

/* ---- the store ---- */

static atomic_uint_fast64_t submitted, submitted_seq, saved, failures;
static atomic_bool submitted_sync;

void hs_store_submit(struct hs_store *s, struct hs_topo *t, uint64_t seq, bool sync)
{
    (void)s;
    hs_topo_destroy(t);
    atomic_store(&submitted_sync, sync); /* who waits for the number reads this next */
    atomic_store(&submitted_seq, seq);
    atomic_fetch_add(&submitted, 1);
}

static atomic_uint_fast64_t epochs_seq;

void hs_store_submit_epochs(struct hs_store *s, uint64_t current, uint64_t last_vote, uint64_t seq)
{
    (void)s, (void)current, (void)last_vote;
    atomic_store(&epochs_seq, seq);
}

uint64_t hs_store_saved(const struct hs_store *s)
{
    (void)s;
    return atomic_load(&saved);
}

uint64_t hs_store_failures(const struct hs_store *s)
{
    (void)s;
    return atomic_load(&failures);
}

bool hs_store_hangs(struct hs_store *s)
{
    (void)s;
    return 0;
}

void hs_store_error(struct hs_store *s, char *text, size_t n)
{
    (void)s;
    snprintf(text, n, "write: no room");
}

static void (*asked_run)(void *ctx); /* of the last one asked for */
static void *asked_ctx;
static atomic_uint_fast64_t asked_n, asks_n; /* done, asked for */

void hs_store_ask(struct hs_store *s, void (*run)(void *ctx), void *ctx)
{
    (void)s;
    ck_assert_uint_eq(atomic_load(&asks_n), atomic_load(&asked_n)); /* one at a time */
    asked_ctx = ctx;
    asked_run = run;
    atomic_fetch_add(&asks_n, 1);
}

uint64_t hs_store_asked(const struct hs_store *s)
{
    (void)s;
    return atomic_load(&asked_n);
}

void hs_store_notify(struct hs_store *s, struct hs_wake *owner)
{
    (void)s, (void)owner;
}

/* ---- the test's tools ---- */

static struct hs_owner *owner;
static struct hs_snapshot *snapshot;
static pthread_t thread;
static atomic_uint shutdowns;

static void on_shutdown(void *ctx)
{
    (void)ctx;
    atomic_fetch_add(&shutdowns, 1);
}

static void *run(void *p)
{
    hs_owner_run(p);
    return NULL;
}

static void setup(void)
{
    hs_in_ring_init(&in_ring, in_slots, SLOTS);
    hs_out_ring_init(&out_ring, out_slots, SLOTS);
    hs_frame_ring_init(&frame_ring, frame_slots, BACK_SLOTS);
    hs_chunk_ring_init(&chunk_ring, chunk_slots, BACK_SLOTS);
    ck_assert_int_eq(hs_wake_init(&reactor_wake), 0);
    ck_assert_int_eq(hs_wake_init(&owner_wake), 0);
    snapshot = hs_snapshot_create(1, hs_published_destroy);
    static struct hs_owner_conf conf;
    conf = (struct hs_owner_conf){.conf = {.bus_allow = {.automatic = true}},
                                  .core = {.nodes_max = 2, .links_max = LINKS},
                                  .reactors = 1,
                                  .snapshot = snapshot,
                                  .wake = &owner_wake,
                                  .shutdown = on_shutdown};
    owner = hs_owner_create(&conf);
    ck_assert_ptr_nonnull(owner);
}

static inline void begin(void (*with)(const struct hs_event *ev, struct hs_actions *out))
{
    script = with;
    ck_assert_int_eq(pthread_create(&thread, NULL, run, owner), 0);
}

static inline void end(void)
{
    hs_owner_stop(owner);
    pthread_join(thread, NULL);
}

static void teardown(void)
{
    hs_owner_destroy(owner);
    hs_snapshot_destroy(snapshot);
    hs_wake_fini(&owner_wake);
    hs_wake_fini(&reactor_wake);
}

#define WAIT_UNTIL(cond) \
    for (int64_t end_ms = hs_clock().mono.ms + WAIT_MS; !(cond); usleep(1000)) \
    ck_assert_int_lt(hs_clock().mono.ms, end_ms)

static inline void give(const struct hs_in *in)
{
    WAIT_UNTIL(hs_in_ring_push(&in_ring, in));
    hs_wake_post(&owner_wake);
}

static inline void give_back(const struct hs_out *out)
{
    if (out->kind != HS_OUT_SEND && out->kind != HS_OUT_DIAL && out->kind != HS_OUT_DELIVER)
        return;
    struct hs_chunk_ref ref = {.chunk = out->chunk};
    if (out->kind == HS_OUT_DELIVER) {
        ref.tag = out->tag;
        ref.number = 3; /* as if three clients had it */
    }
    ck_assert(hs_chunk_ring_push(&chunk_ring, &ref));
    hs_wake_post(&owner_wake);
}

static inline struct hs_out get(void)
{
    struct hs_out out;
    WAIT_UNTIL(hs_out_ring_pop(&out_ring, &out));
    return out;
}

/* A frame goes back after what its step had to send. */
static inline struct hs_frame *get_frame(void)
{
    struct hs_frame_ref ref;
    WAIT_UNTIL(hs_frame_ring_pop(&frame_ring, &ref));
    return ref.frame;
}

static inline void wait_for(atomic_uint_fast64_t *value, uint64_t at_least)
{
    WAIT_UNTIL(atomic_load(value) >= at_least);
}

/* A frame on link 7, generation 3; its bytes are nobody's business here. */
static inline struct hs_in frame_in(void)
{
    static char memory;
    return (struct hs_in){
        .kind = HS_IN_FRAME, .conn = {7, 3}, .frame = (struct hs_frame *)(void *)&memory};
}

static struct hs_action *add(struct hs_actions *out, enum hs_action_type type)
{
    struct hs_action *a = &out->v[out->n++];
    *a = (struct hs_action){.type = (uint8_t)type, .node = HS_NIL, .other = HS_NIL};
    return a;
}

static inline void add_send(struct hs_actions *out, uint32_t link, uint32_t len)
{
    struct hs_action *a = add(out, HS_ACT_SEND);
    a->link = (struct hs_link){link, 1};
    a->off = out->bytes_n;
    a->len = len;
    a->control = true;
    memset(out->bytes + out->bytes_n, (int)('a' + link), len);
    out->bytes_n += len;
}

#endif
