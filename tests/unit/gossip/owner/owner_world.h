/* owner_world.h - what the owner is tested between: a scripted core, one
 * reactor's rings of which the test holds the other ends, and a store that only
 * counts. For one test program; the owner runs on a thread of its own, as it does.
 */
#ifndef OWNER_WORLD_H
#define OWNER_WORLD_H

#include "owner_core.h"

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
static _Atomic uint32_t log_end;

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
        .log_end = &log_end,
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

uint32_t hs_net_reactor_for(struct hs_net *n, const char *ip)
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

int hs_store_error(struct hs_store *s, char *text, size_t n)
{
    (void)s;
    snprintf(text, n, "write: no room");
    return 0;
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

static inline bool refuse_rewrite(void *ctx, char why[HS_WHY_MAX])
{
    (void)ctx;
    strcpy(why, "no room");
    return false;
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
    static struct hs_conf directives = {.bus_allow = {.automatic = true}};
    conf = (struct hs_owner_conf){.conf = &directives,
                                  .core = {.nodes_max = 2, .links_max = LINKS},
                                  .reactors = 1,
                                  .snapshot = snapshot,
                                  .wake = &owner_wake,
                                  .shutdown = on_shutdown,
                                  .rewrite.run = refuse_rewrite};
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

static inline struct hs_delivery *entry_of(const struct hs_out *out, uint32_t i)
{
    ck_assert_uint_lt(i, out->deliver.n);
    return (struct hs_delivery *)out->deliver.log + out->deliver.first + i;
}

static inline void deliver_entry(const struct hs_out *out, uint32_t i, uint32_t clients_n)
{
    entry_of(out, i)->receivers_n += clients_n;
    flow.delivered_n++;
    hs_wake_post(&owner_wake);
}

static inline void give_back(const struct hs_out *out)
{
    for (uint32_t i = 0; out->kind == HS_OUT_DELIVER && i < out->deliver.n; i++)
        deliver_entry(out, i, 3);
    if (out->kind != HS_OUT_SEND && out->kind != HS_OUT_DIAL)
        return;
    struct hs_chunk_ref ref = {.chunk =
                                   out->kind == HS_OUT_SEND ? out->send.chunk : out->dial.chunk};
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
    return (struct hs_in){.kind = HS_IN_FRAME,
                          .frame.conn = {7, 3},
                          .frame.memory = (struct hs_frame *)(void *)&memory};
}

static struct hs_action *add(struct hs_actions *out, enum hs_action_type type)
{
    struct hs_action *a = &out->v[out->n++];
    *a = (struct hs_action){.type = (uint8_t)type};
    if (type == HS_ACT_NOTE)
        a->note = (struct hs_act_note){.node = HS_NIL, .other = HS_NIL};
    return a;
}

static inline void add_send(struct hs_actions *out, uint32_t link, uint32_t len)
{
    struct hs_action *a = add(out, HS_ACT_SEND);
    a->send.link = (struct hs_link){link, 1};
    a->send.off = out->bytes_n;
    a->send.len = len;
    a->send.control = true;
    memset(out->bytes + out->bytes_n, (int)('a' + link), len);
    out->bytes_n += len;
}

#endif
