/* A received batch reaches the repair buffer, whose new pages are made resident in one call. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "owner_world.h"

#include <sys/mman.h>
#include <sys/prctl.h>

enum { SMALL = 1000, LARGE = 256 * 1024 };

static uint8_t frame[LARGE];

static bool store(uint32_t off, uint32_t len)
{
    struct hs_in in = {.frame.memory = (void *)frame, .frame.view = {.frame = frame, .len = len}};

    return owner_runs_store(owner, &in, off);
}

static bool is_resident(uint8_t *p)
{
    uint8_t state = 0;

    ck_assert_int_eq(mincore(p - (uintptr_t)p % (uintptr_t)sysconf(_SC_PAGESIZE), 1, &state), 0);
    return (state & 1) != 0;
}

/* Old kernels refuse the request, and qemu ignores it. */
static bool can_populate(void)
{
    uint8_t *p = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    bool can = madvise(p, 1, MADV_POPULATE_WRITE) == 0 && is_resident(p);

    munmap(p, 1);
    return can;
}

TEST(the_owner_copies_a_small_batch)
{
    memset(frame, 7, SMALL);
    ck_assert(!store(100, SMALL));
    ck_assert_mem_eq(runs + 100, frame, SMALL);
}

TEST(the_reactor_copies_a_large_batch_into_resident_pages)
{
    struct hs_out out;

    ck_assert(!is_resident(runs + LARGE + LARGE / 2));
    ck_assert(store(LARGE, LARGE));
    ck_assert(is_resident(runs + LARGE + LARGE / 2) == can_populate());
    ck_assert(!is_resident(runs + (size_t)2 * LARGE + LARGE / 2));
    ck_assert(hs_out_ring_pop(&out_ring, &out));
    ck_assert_int_eq(out.kind, HS_OUT_COPY);
    ck_assert_ptr_eq(out.copy.chunk->bytes + out.copy.chunk_off, runs + LARGE);
}

/* The lower part was never filled here, so a second call would make it resident. */
TEST(a_batch_below_an_earlier_batch_costs_no_system_call)
{
    ck_assert(store(2 * LARGE, LARGE));
    ck_assert(store(LARGE, LARGE));
    ck_assert(!is_resident(runs + LARGE + LARGE / 2));
}

static void relay_in_every_step(const struct hs_event *ev, struct hs_actions *out)
{
    bool is_request = ev->type == HS_EV_RECV;

    if (is_request)
        add(out, HS_ACT_DEFINITIONS);
    else if (ev->type == HS_EV_COMMAND)
        add_send(out, 3, SMALL);
    else
        return;
    struct hs_action *a = add(out, HS_ACT_RELAY);
    a->relay.link = (struct hs_link){is_request ? 1 : 2, 1};
    a->relay.len = SMALL;
}

/* The reply is a step of its own, which overwrites the actions of the request's step. */
TEST(a_request_for_definitions_during_a_backlog_loses_no_relay)
{
    static const uint32_t links[] = {1, 3, 2};
    static const char none[1];
    struct hs_offer offer = {.definitions = hs_definitions_create((struct hs_fields){none, none})};
    struct hs_item item = {.type = HS_ITEM_DEFINITIONS_WANTED,
                           .id = (const uint8_t *)hs_core_node_id(NULL, 0)->hex,
                           .number = offer.definitions->hash};
    struct hs_in in = frame_in();

    hs_fetcher_announce(owner->fetcher, hs_clock().mono, &offer);
    hs_definitions_drop(offer.definitions);
    in.frame.view = (struct hs_view){
        .frame = frame, .len = HS_MESH_HDR_LEN + hs_wire_put_item(frame + HS_MESH_HDR_LEN, &item)};
    script = relay_in_every_step;
    give(&in);
    owner_turn(owner);
    ck_assert_uint_eq(hs_out_ring_size(&out_ring), 3);
    for (int i = 0; i < 3; i++)
        ck_assert_uint_eq(get().send.conn.ix, links[i]);
    ck_assert_ptr_eq(get_frame(), in.frame.memory);
}

static void prepare(void)
{
    prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0); /* a huge page would make the whole buffer resident */
}

FIXTURE(.prepare = prepare, .setup = setup, .teardown = teardown);
