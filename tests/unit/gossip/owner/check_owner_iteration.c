/* A turn of the owner: a frame becomes a step, and what the step sends leaves in order, from
 * memory that is bounded. */
/* test: group=waiting load=25 jobs=quick,asan,tsan */
#include "owner_world.h"

static void send_two(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type != HS_EV_RECV)
        return;
    ck_assert_uint_eq(ev->recv.link.ix, 7);
    ck_assert_uint_eq(ev->recv.link.gen, 3);
    add_send(out, 1, 100);
    add_send(out, 2, 50);
}

TEST(a_frame_becomes_a_step_and_its_sends_and_goes_back)
{
    begin(send_two);
    struct hs_in in = frame_in();
    give(&in);
    struct hs_out a = get(), b = get();
    ck_assert_int_eq(a.kind, HS_OUT_SEND);
    ck_assert_uint_eq(a.send.conn.ix, 1);
    ck_assert_uint_eq(a.send.len, 100);
    ck_assert_int_eq(a.send.chunk->bytes[a.send.off + 99], 'b');
    ck_assert_uint_eq(b.send.len, 50);
    ck_assert_int_eq(b.send.chunk->bytes[b.send.off], 'c');
    ck_assert_ptr_eq(get_frame(), in.frame.memory);
    give_back(&a);
    give_back(&b);
    end();
    ck_assert_uint_eq(owner_chunks_out(&owner->chunks), 0);
}

enum { OUTLINE_OFF = 16 };

static void send_outline(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type != HS_EV_RECV)
        return;
    add_send(out, 1, 100);
    out->v[0].send.control = true;
    out->v[0].send.outline = (void *)(out->bytes + OUTLINE_OFF);
    out->v[0].send.len = 400;
}

static struct hs_chunk *lender_of(const struct hs_out *out)
{
    return ((const struct hs_outline *)(void *)(out->send.chunk->bytes + out->send.off))->lender;
}

static void give_back_outline(const struct hs_out *out)
{
    struct hs_chunk_ref ref = {.chunk = out->send.chunk, .lender = lender_of(out)};

    ck_assert(hs_chunk_ring_push(&chunk_ring, &ref));
}

/* A gossip cache that messages borrow from is not written again: with all of them out
 * there is no other, and one that comes back is the next. */
TEST(an_outline_keeps_its_cache_as_it_was)
{
    struct hs_out lent[OWNER_CACHES];

    begin(send_outline);
    for (uint32_t i = 0; i < OWNER_CACHES; i++) {
        atomic_store(&caches_due, 1);
        hs_wake_post(&owner_wake);
        wait_for(&caches_frozen, i + 1);
        struct hs_in in = frame_in();
        give(&in);
        lent[i] = get();
        ck_assert_int_eq(lent[i].kind, HS_OUT_SEND);
        ck_assert_uint_eq(lent[i].send.is_outlined, 1);
        ck_assert_uint_eq(lent[i].send.len, 400);
        ck_assert(lender_of(&lent[i])->cache && !lent[i].send.chunk->cache);
    }
    for (uint32_t i = 0; i < OWNER_CACHES; i++)
        ck_assert_uint_eq(lender_of(&lent[i])->bytes[299], i + 1);
    atomic_store(&caches_due, 1);
    hs_wake_post(&owner_wake);
    usleep(10000);
    ck_assert_uint_eq(atomic_load(&caches_frozen), OWNER_CACHES);
    struct hs_chunk *freed = lender_of(&lent[1]);
    give_back_outline(&lent[1]);
    hs_wake_post(&owner_wake);
    wait_for(&caches_frozen, OWNER_CACHES + 1);
    ck_assert_uint_eq(freed->bytes[0], OWNER_CACHES + 1);
    for (uint32_t i = 0; i < OWNER_CACHES; i++)
        if (i != 1)
            give_back_outline(&lent[i]);
    end();
    ck_assert_uint_eq(owner_caches_out(&owner->caches), 0);
}

static void send_full(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type == HS_EV_RECV)
        add_send(out, 1, STEP_BYTES);
}

/* As of the last view, which is at most a second old. */
static uint64_t published(enum hs_owner_counter counter)
{
    const struct hs_published *p = hs_snapshot_begin(snapshot, 0);
    uint64_t value = p->owner_counters[counter];
    hs_snapshot_end(snapshot, 0);
    return value;
}

TEST(without_a_free_chunk_frames_wait_until_one_comes_back)
{
    enum { FRAMES = OWNER_CHUNKS_BYTES / STEP_BYTES + 100 };
    static struct hs_out held[FRAMES];
    begin(send_full);
    struct hs_in in = frame_in();
    struct hs_frame_ref ref;
    uint32_t held_n = 0;
    /* Takes what is sent but gives no chunk back, until the owner waits for one. */
    for (int ms = 0; published(HS_OWNER_CHUNK_WAITS) == 0 || held_n < steps[HS_EV_RECV];) {
        bool moved = hs_in_ring_push(&in_ring, &in);
        hs_wake_post(&owner_wake);
        while (hs_out_ring_pop(&out_ring, &held[held_n])) {
            held_n++;
            moved = true;
            ck_assert_uint_lt(held_n, FRAMES);
        }
        while (hs_frame_ring_pop(&frame_ring, &ref))
            ;
        if (moved)
            continue;
        ck_assert_int_lt(ms++, WAIT_MS);
        usleep(1000);
    }
    hs_in_ring_push(&in_ring, &in); /* so that one waits in any case */
    uint64_t before = atomic_load(&steps[HS_EV_RECV]);
    usleep(50000);
    ck_assert_uint_eq(atomic_load(&steps[HS_EV_RECV]), before);
    ck_assert_uint_eq(before, held_n);
    ck_assert_uint_gt(hs_in_ring_size(&in_ring), 0);
    for (uint32_t i = 0; i < held_n; i++)
        give_back(&held[i]);
    wait_for(&steps[HS_EV_RECV], before + 1);
    while (hs_in_ring_size(&in_ring) > 0 || hs_out_ring_size(&out_ring) > 0) {
        struct hs_out out;
        while (hs_out_ring_pop(&out_ring, &out))
            give_back(&out);
    }
    end();
    ck_assert_uint_ge(owner->counters[HS_OWNER_CHUNK_WAITS], 1);
}

static atomic_uint seen_generation;

static void note_frame(const struct hs_event *ev, struct hs_actions *out)
{
    (void)out;
    if (ev->type != HS_EV_RECV)
        return;
    atomic_store(&seen_generation, ev->recv.parsed->generation);
}

TEST(a_table_is_published_when_it_is_due_and_results_reach_the_core)
{
    struct hs_in in = frame_in();

    begin(note_frame);
    atomic_store(&tables_due, 1);
    in.frame.parsed.generation = 7;
    give(&in);
    wait_for(&steps[HS_EV_RECV], 1);
    wait_for(&tables_published, 1);
    end();
    ck_assert_uint_eq(atomic_load(&seen_generation), 7);
    ck_assert_uint_eq(atomic_load(&tables_published), 1);
}

/* Two links get the first run, and one of them the second. */
static void relay_runs(const struct hs_event *ev, struct hs_actions *out)
{
    for (uint32_t i = 0; ev->type == HS_EV_RECV && i < 3; i++) {
        struct hs_action *a = add(out, HS_ACT_RELAY);
        a->relay.link = (struct hs_link){.ix = 1 + i % 2, .gen = 1};
        a->relay.off = i / 2;
        a->relay.len = HS_FRAME_FLOOR;
    }
}

TEST(links_share_one_copy_of_a_run_of_any_length)
{
    struct hs_in in = frame_in();
    struct hs_out sent[3];

    runs[1] = 'r';
    begin(relay_runs);
    give(&in);
    for (int i = 0; i < 3; i++) {
        sent[i] = get();
        ck_assert_int_eq(sent[i].kind, HS_OUT_SEND);
        ck_assert(!sent[i].send.control);
        ck_assert_mem_eq(sent[i].send.chunk->bytes + sent[i].send.off, runs + i / 2,
                         HS_FRAME_FLOOR);
    }
    ck_assert_ptr_eq(sent[0].send.chunk, sent[1].send.chunk);
    for (int i = 0; i < 3; i++)
        give_back(&sent[i]);
    end();
    ck_assert_uint_eq(owner_chunks_out(&owner->chunks), 0);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
