/* A named cluster with slots follows the departures and restarts of members that expire. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

enum { MEMBER = 3, REAP_MS = 3600000, PROCESS = 5 };

static const struct hs_life_ext running = {
    .reap_after_ms = REAP_MS, .process = PROCESS, .cluster_name = 1};
static uint64_t version;

static void life_arrives(struct hs_life_ext life)
{
    extend(hs_wire_put_ext_life(next_extension(), &life));
    relays_record(header_of(MEMBER), version += 2);
}

static void start(void)
{
    prepare_masters();
    s.conf.cluster_name = 1;
    start_sparse(three_voters_among(4));
    version = VERSION;
    life_arrives(running);
}

static void member_leaves(void)
{
    struct hs_life_ext life = running;

    life.has_left = true;
    life_arrives(life);
}

TEST(a_member_that_leaves_is_failed_without_reports_until_it_returns)
{
    member_leaves();
    ck_assert_uint_eq(notes_of(HS_NOTE_MEMBER_LEFT), 1);
    ck_assert(shown(MEMBER)->has_left && has_flag(s.core, MEMBER, HS_NODE_FAIL));
    ck_assert_uint_eq(s.core->mesh.entries[MEMBER].status, HS_MESH_FAIL);
    life_arrives(running);
    ck_assert(!shown(MEMBER)->has_left && !has_flag(s.core, MEMBER, HS_NODE_FAIL));
}

TEST(a_member_that_has_left_is_not_dialled)
{
    member_leaves();
    for (int ms = 0; ms < T; ms += TICK_MS) {
        solo_tick(&s, TICK_MS);
        ck_assert_uint_ne(s.core->mesh.healed, MEMBER);
    }
}

TEST(a_member_that_does_not_expire_cannot_leave)
{
    life_arrives((struct hs_life_ext){.process = PROCESS, .cluster_name = 1, .has_left = true});
    ck_assert(!shown(MEMBER)->has_left && !has_flag(s.core, MEMBER, HS_NODE_FAIL));
}

TEST(only_a_new_process_clears_a_failed_probe, .loops = 2)
{
    struct hs_life_ext life = running;
    bool has_restarted = _i == 1;

    relays_status(MEMBER, HS_MESH_SUSPECT, 0);
    for (int ms = 0; ms < 3 * T && !has_flag(s.core, MEMBER, HS_NODE_PFAIL); ms += TICK_MS)
        solo_tick(&s, TICK_MS);
    ck_assert(has_flag(s.core, MEMBER, HS_NODE_PFAIL));
    life.process += has_restarted;
    life_arrives(life);
    ck_assert_int_eq(has_flag(s.core, MEMBER, HS_NODE_PFAIL), !has_restarted);
}

TEST(only_a_new_process_drops_the_reports_and_restarts_a_running_probe, .loops = 2)
{
    const uint8_t reporters = 1 << PEER;
    struct hs_life_ext life = running;
    bool has_restarted = _i == 1;

    relays_status(MEMBER, HS_MESH_SUSPECT, 0);
    relays_item((struct hs_item){.type = HS_ITEM_TALLY,
                                 .id = id_of(MEMBER),
                                 .number = 1,
                                 .data = &reporters,
                                 .data_len = 1});
    pass_ms(T / 3);
    int64_t probed_at = s.core->hot[MEMBER].ping_sent;
    ck_assert(probed_at != 0 && probed_at < s.now.mono.ms);
    life.process += has_restarted;
    life_arrives(life);
    ck_assert_int_eq(s.core->hot[MEMBER].ping_sent, has_restarted ? s.now.mono.ms : probed_at);
    ck_assert_uint_eq(core_tally_size(s.core, MEMBER), has_restarted ? 0 : 1);
}

TEST(two_records_with_one_version_make_the_member_suspect)
{
    struct hs_life_ext clone = running;

    clone.process++;
    version -= 2;
    life_arrives(clone);
    ck_assert_uint_eq(s.core->mesh.entries[MEMBER].status, HS_MESH_SUSPECT);
}

static struct hs_link process_greets(struct hs_link l, uint16_t type, uint32_t process)
{
    peers[MEMBER].life.process = process;
    hello(l, type);
    mesh_frame(l, HS_MESH_NEIGHBOUR);
    return l;
}

TEST(updates_move_to_a_second_link_only_if_another_process_has_opened_it, .loops = 2)
{
    bool is_clone = _i == 1;

    relays_status(MEMBER, HS_MESH_SUSPECT, 0); /* a voter dials a suspect */
    struct hs_link first = process_greets(is_dialled(MEMBER), HS_MSG_PONG, PROCESS);
    struct hs_link second = process_greets(connects(MEMBER), HS_MSG_PING, PROCESS + is_clone);
    ck_assert_uint_eq(core_neighbour_of(s.core, MEMBER)->link.ix, is_clone ? second.ix : first.ix);
}

FIXTURE(.setup = start, .teardown = stop);
