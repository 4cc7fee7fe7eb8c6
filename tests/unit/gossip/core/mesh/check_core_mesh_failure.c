/* When a voter among hundreds suspects and probes a member. */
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
    {HS_MESH_SUSPECT, 500, BEAT + 2000 + 3 * 2000},
    {HS_MESH_SUSPECT, T, BEAT + T + 3 * T},
    {HS_MESH_GONE, 500, 1000},
};

START_TEST(a_slow_voter_waits_longer_before_it_probes_a_silent_member)
{
    struct review r = {.next_at = NEVER, .probes_max = 1};

    core_mesh_delayed(s.core, probes[_i].delay_ms, true);
    core_mesh_raise(s.core, MEMBER, probes[_i].status);
    s.core->now.mono.ms += probes[_i].wait_ms - 1;
    ck_assert(!core_mesh_judge(s.core, MEMBER, &r));
    s.core->now.mono.ms++;
    ck_assert(core_mesh_judge(s.core, MEMBER, &r));
}
END_TEST

START_TEST(only_a_new_link_delays_a_suspicion)
{
    struct hs_core *c = s.core;
    int64_t now = c->now.mono.ms + 2 * (int64_t)T;

    core_mesh_delayed(c, 500, true);
    c->mesh.entries[MEMBER].wants = WANT_RING;
    c->hot[MEMBER].ping_sent = now;
    ck_assert_int_eq(core_mesh_suspect_at(c, MEMBER), now + BEAT + 2000);
    c->cold[MEMBER].link_state = LINK_UP;
    c->cold[MEMBER].link_up_at = now - T;
    ck_assert_int_eq(core_mesh_suspect_at(c, MEMBER), now + BEAT + 2000);
    c->cold[MEMBER].link_up_at = now;
    ck_assert_int_eq(core_mesh_suspect_at(c, MEMBER), now + 6000);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("core/mesh_failure");
    TCase *tc = tcase_create("caution");

    tcase_add_checked_fixture(tc, setup, teardown);
    tcase_add_loop_test(tc, a_slow_voter_waits_longer_before_it_probes_a_silent_member, 0,
                        sizeof(probes) / sizeof(probes[0]));
    tcase_add_test(tc, only_a_new_link_delays_a_suspicion);
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}
