/* When a voter among hundreds suspects and probes a member. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { VOTERS = 200, MEMBER = 7, T = 15000, BEAT = 1500 };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
    s.opts.nodes_max = 2 * VOTERS;
    s.opts.mesh_nodes = 64;
    s.conf.node_timeout_ms = T;
    s.conf.restart_timeout_ms = 1000;
    solo_start(&s, solo_voters(VOTERS));
}

static void teardown(void)
{
    solo_fini(&s);
}

static const struct {
    enum hs_mesh_status status;
    int64_t delay_ms, wait_ms;
} probes[] = {
    {HS_MESH_SUSPECT, 0, BEAT},
    {HS_MESH_SUSPECT, 500, 2 * (BEAT + 2000 + 3 * 4 * 400)},
    {HS_MESH_SUSPECT, T, 2 * (BEAT + 2 * T)},
    {HS_MESH_GONE, 500, 1000},
};

TEST(a_slow_voter_waits_longer_before_it_probes_a_silent_member, .loops = ROWS(probes))
{
    struct review r = {.next_at = NEVER, .probes_max = 1};

    core_lag_observe(s.core, probes[_i].delay_ms);
    core_mesh_raise(s.core, MEMBER, probes[_i].status);
    s.core->now.mono.ms += probes[_i].wait_ms - 1;
    ck_assert(!core_mesh_judge(s.core, MEMBER, &r));
    s.core->now.mono.ms++;
    ck_assert(core_mesh_judge(s.core, MEMBER, &r));
}

TEST(an_overload_delays_suspicions_until_it_is_forgotten)
{
    struct hs_core *c = s.core;
    int64_t now = c->now.mono.ms + 2 * (int64_t)T;

    core_lag_observe(c, 500);
    c->mesh.entries[MEMBER].wants = WANT_RING;
    c->hot[MEMBER].ping_sent = now;
    ck_assert_int_eq(core_mesh_suspect_at(c, MEMBER), now + BEAT + 2000 + 4800);
    for (int beat = 0; beat < 20; beat++)
        core_lag_decay(c);
    ck_assert_int_gt(core_mesh_suspect_at(c, MEMBER), now + BEAT + 1500);
    for (int beat = 0; beat < 80; beat++)
        core_lag_decay(c);
    ck_assert_int_eq(core_mesh_suspect_at(c, MEMBER), now + BEAT);
}

static const struct {
    enum hs_mesh_status status;
    uint32_t delay_ms, waiting_n, begun_n;
} bursts[] = {
    {HS_MESH_SUSPECT, 0, 8, 20},
    {HS_MESH_SUSPECT, 500, 0, 8},
    {HS_MESH_SUSPECT, 500, 8, 0},
    {HS_MESH_GONE, 500, 8, 20},
};

TEST(an_overloaded_voter_waits_for_few_silent_members_at_a_time, .loops = ROWS(bursts))
{
    struct review r = {.next_at = NEVER, .probes_max = 128, .waiting_n = bursts[_i].waiting_n};
    uint32_t begun_n = 0;

    core_lag_observe(s.core, bursts[_i].delay_ms);
    for (uint16_t ix = 1; ix <= 20; ix++)
        core_mesh_raise(s.core, ix, bursts[_i].status);
    s.core->now.mono.ms += 2 * (int64_t)T;
    for (uint16_t ix = 1; ix <= 20; ix++)
        begun_n += core_mesh_judge(s.core, ix, &r);
    ck_assert_uint_eq(begun_n, bursts[_i].begun_n);
    ck_assert_uint_eq(s.core->counters[COUNT_pings_delayed], 20 - begun_n);
    ck_assert(begun_n == 20 || r.next_at != NEVER);
}

TEST(news_waits_only_on_a_node_with_late_timers, .loops = 2)
{
    struct hs_core *c = s.core;

    core_lag_observe(c, _i == 0 ? 2 : 100);
    c->mesh.urgent.is_due = true;
    core_mesh_flushed(c, false);
    ck_assert_int_eq(hs_core_news_at(c).ms, _i == 0 ? 0 : c->now.mono.ms + 120);
    c->mesh.must_refute = true;
    core_record_write(c);
    ck_assert_int_le(c->mesh.urgent.at, c->now.mono.ms); /* its own record does not wait */
}

FIXTURE(.setup = setup, .teardown = teardown);
