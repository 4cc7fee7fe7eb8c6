/* check_core_fleet_leave.c - how a member leaves its fleet, and what brings it back. */
/* test: group=compute jobs=quick,asan-nightly */
#include "overlay/tree/tree.h"
#include "scripted_fleet.h"

enum { DRAIN_MS = 2000, LEAVE_MS = 2 * TIMEOUT_MS, LINGER_MS = 100 };

static void leave(bool is_stopping)
{
    command((struct hs_cmd){.type = HS_CMD_LEAVE, .is_stopping = is_stopping});
}

static void leave_and_be_released(bool is_stopping)
{
    leave(is_stopping);
    run(FLUSH_MS);
    status_arrives(SELF, HS_MESH_FAIL);
    ASSERT_AFTER(LINGER_MS, view()->life == HS_LIFE_LEFT);
}

TEST(a_released_member_drops_its_members_unless_its_process_is_stopping, .loops = 2)
{
    bool is_stopping = _i == 1;

    start_with(2);
    ck_assert(!hs_core_is_leaving(s.core));
    leave_and_be_released(is_stopping);
    ck_assert(peers[SELF].life.has_left);
    ck_assert_uint_eq(view()->nodes_n, is_stopping ? 3 : 1);
    ck_assert_int_eq(view()->has_list, is_stopping);
    ck_assert_int_eq(hs_core_is_leaving(s.core), is_stopping);
}

TEST(a_second_leave_neither_extends_the_wait_nor_cancels_a_stop)
{
    start_with(1);
    leave(true);
    run(LEAVE_MS - BEAT_MS);
    leave(false);
    ck_assert(hs_core_is_leaving(s.core));
    ck_assert_int_eq(view()->life, HS_LIFE_LEAVING);
    run(BEAT_MS);
    ck_assert_int_eq(view()->life, HS_LIFE_LEFT);
    ck_assert(is_listed(1));
}

TEST(a_member_waits_two_seconds_for_a_neighbour_to_take_its_messages)
{
    struct hs_publish p = {(const uint8_t *)"c", (const uint8_t *)"m", 1, 1};

    peers[1].abilities |= HS_ABLE_STREAMS;
    start_with(1);
    command((struct hs_cmd){.type = HS_CMD_PUBLISH, .publish.v = &p, .publish.n = 1});
    leave(false);
    run(FLUSH_MS);
    ck_assert(hs_core_is_leaving(s.core));
    ck_assert_int_eq(view()->life, HS_LIFE_DRAINING);
    ck_assert(!peers[SELF].life.has_left);
    ASSERT_AFTER(DRAIN_MS - FLUSH_MS, peers[SELF].life.has_left);
}

TEST(a_member_without_living_peers_leaves_at_once_and_saves_no_placeholder)
{
    silence(2, 2);
    start_with(0);
    set_seed(2);
    ck_assert_uint_eq(view()->nodes_n, 2);
    leave(false);
    ck_assert_int_eq(view()->life, HS_LIFE_LEFT);
    ck_assert_uint_eq(saved()->nodes_n, 1);
}

TEST(a_member_that_has_left_awaits_only_the_contacts_that_were_alive)
{
    start_with(1);
    failed_record_arrives(2, 0);
    leave_and_be_released(false);
    const struct hs_topo *t = saved();

    ck_assert_uint_eq(t->nodes_n, 3);
    ck_assert_uint_eq(t->nodes[hs_topo_find(t, &peers[1].id)].flags & HS_NODE_FAIL, 0);
    ck_assert_uint_ne(t->nodes[hs_topo_find(t, &peers[2].id)].flags & HS_NODE_FAIL, 0);
}

enum { MERE_SUSPICION, EARLIER_RECORD, RECORD_NOT_WRITTEN, SENDER_HAS_LEFT, NON_RELEASES };

TEST(only_a_verdict_on_the_final_record_from_a_staying_member_releases, .loops = NON_RELEASES)
{
    start_with(2);
    leave(false);
    if (_i != RECORD_NOT_WRITTEN)
        run(FLUSH_MS);
    if (_i == EARLIER_RECORD)
        peers[SELF].version -= 2;
    if (_i == SENDER_HAS_LEFT) {
        peers[1].life.has_left = true;
        peers[1].version += 2;
        record_arrives(1);
    }
    status_arrives(SELF, _i == MERE_SUSPICION ? HS_MESH_SUSPECT : HS_MESH_FAIL);
    run(BEAT_MS);
    ck_assert_int_eq(view()->life, HS_LIFE_LEAVING);
}

TEST(a_leaving_member_admits_no_joiner)
{
    start_with(1);
    leave(false);
    joins(2);
    ck_assert_uint_ne(peers[2].got_abilities & HS_NAMED_LEFT, 0);
    ck_assert(!is_listed(2));
}

static const struct {
    bool is_stopping, is_automatic, returns;
} meets[] = {{.returns = true}, {.is_automatic = true}, {.is_stopping = true}};

TEST(only_an_operator_brings_back_a_member_whose_process_is_not_stopping, .loops = ROWS(meets))
{
    start_with(1);
    leave_and_be_released(meets[_i].is_stopping);
    meet(2, meets[_i].is_automatic);
    run(BEAT_MS);
    ck_assert_int_eq(view()->life, meets[_i].returns ? HS_LIFE_MEMBER : HS_LIFE_LEFT);
    ck_assert_int_eq(peers[2].dials_n > 0, meets[_i].returns);
    ck_assert_int_eq(peers[SELF].life.has_left, !meets[_i].returns);
}

TEST(a_stopping_process_answers_a_meet_without_returning)
{
    start_with(1);
    leave_and_be_released(true);
    hello(connects(2), HS_MSG_MEET);
    ck_assert_uint_ne(peers[2].got_abilities & HS_NAMED_LEFT, 0);
    ck_assert_int_eq(view()->life, HS_LIFE_LEFT);
}

TEST(a_reset_member_has_no_list_and_no_contacts_and_ignores_its_fleet)
{
    start_with(2);
    command((struct hs_cmd){.type = HS_CMD_RESET});
    RUN_UNTIL(script.replies[HS_CMD_OK] == 1);
    joins(3);
    run(KEEP_MS + BEAT_MS);
    ck_assert_uint_eq(peers[3].got[HS_MSG_PONG], 0);
    ck_assert(!view()->has_list);
    ck_assert_uint_eq(saved()->nodes_n, 1);
}

enum sequel { IS_RELEASED, IS_IGNORED, LOSES_ITS_LINKS, IS_RESET_AGAIN, SEQUELS };

TEST(a_reset_announces_a_leave_and_replies_once_whatever_follows, .loops = 2 * SEQUELS)
{
    enum sequel sequel = (enum sequel)(_i % SEQUELS);
    bool stops = _i >= SEQUELS;

    start_with(1);
    command((struct hs_cmd){.type = HS_CMD_RESET});
    run(FLUSH_MS);
    ck_assert(peers[SELF].life.has_left);
    ck_assert_uint_eq(script.replies[HS_CMD_OK], 0);
    if (stops)
        leave(true);
    if (sequel == IS_RELEASED)
        status_arrives(SELF, HS_MESH_FAIL);
    if (sequel == IS_RESET_AGAIN)
        command((struct hs_cmd){.type = HS_CMD_RESET});
    peers[1].host = sequel == LOSES_ITS_LINKS ? HOST_SILENT : HOST_ANSWERS;
    if (sequel == LOSES_ITS_LINKS && is_up(peers[1].in))
        closes(peers[1].in);
    if (sequel == LOSES_ITS_LINKS && is_up(peers[1].out))
        closes(peers[1].out);
    RUN_UNTIL(view()->nodes_n == 1);
    ck_assert_int_le(script.waited_ms, sequel == IS_RELEASED ? LINGER_MS : LEAVE_MS);
    ck_assert(sequel != LOSES_ITS_LINKS || stops || script.waited_ms == 0);
    run(LEAVE_MS);
    ck_assert_uint_eq(script.replies[HS_CMD_OK], 1U + stops + (sequel == IS_RESET_AGAIN));
    ck_assert_int_eq(view()->life, HS_LIFE_LEFT);
}

TEST(a_leave_without_a_release_ends_after_two_timeouts_and_at_most_10_s, .loops = 2)
{
    s.conf.node_timeout_ms = _i == 0 ? 3000 : 6000;
    start_with(1);
    leave(true);
    ck_assert_int_eq(published()->life, HS_LIFE_LEAVING);
    ASSERT_AFTER(_i == 0 ? 6000 : 10000, published()->life == HS_LIFE_LEFT);
}

TEST(a_member_that_has_left_keeps_no_published_message)
{
    struct hs_publish p = {(const uint8_t *)"c", (const uint8_t *)"m", 1, 1};

    peers[1].abilities |= HS_ABLE_STREAMS;
    start_with(1);
    command((struct hs_cmd){.type = HS_CMD_PUBLISH, .publish.v = &p, .publish.n = 1});
    ck_assert_uint_eq(s.core->mesh.tree->streams_n, 1);
    leave(false);
    RUN_UNTIL(view()->life == HS_LIFE_LEFT);
    ck_assert_uint_eq(s.core->mesh.tree->streams_n, 0);
}

TEST(a_member_whose_only_neighbour_is_down_joins_again_with_the_same_record)
{
    start_calm(1);
    uint64_t version = peers[SELF].version;

    suspect(1, 1);
    ASSERT_AFTER(2500, view()->life == HS_LIFE_JOINING);
    run(FLUSH_MS);
    ck_assert_uint_eq(peers[SELF].version, version);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
