/* Which evidence about a node takes precedence. */
#include "hs_test.h"

#include "hearsay/commands.h"

#include <string.h>

static const struct {
    uint16_t flags;
    bool has_crashed, is_monitored, is_stale, is_linked;
    const char *state;
} rows[] = {
    {HS_NODE_FAIL, true, true, true, false, "fail"},
    {HS_NODE_PFAIL, true, true, true, false, "pfail"},
    {0, true, true, true, true, "crashed"},
    {0, true, false, false, true, "crashed"},
    {0, false, true, true, true, "unknown"},
    {0, false, true, false, false, "disconnected"},
    {0, false, true, false, true, "ok"},
    {0, false, false, true, false, "ok"}, /* another guard: the monitor says nothing about it */
};

START_TEST(a_node_is_ok_only_without_any_evidence_against_it)
{
    static struct hs_topo topo;
    struct hs_topo_node node = {.flags = rows[_i].flags, .link_to_ms = rows[_i].is_linked};
    struct hs_commands_evidence e = {
        .is_stale = rows[_i].is_stale, .crashes = {{.at_ms = 5}, {.at_ms = 7}}, .crashes_n = 2};
    memset(node.id.hex, 'b', HS_ID_LEN);
    if (rows[_i].has_crashed)
        e.crashes[1].id = node.id;
    topo.is_monitored = rows[_i].is_monitored;
    ck_assert_str_eq(hs_commands_liveness_name(hs_commands_liveness(&e, &topo, &node)),
                     rows[_i].state);
    ck_assert_int_eq(hs_commands_crashed_at(&e, &node.id), rows[_i].has_crashed ? 7 : 0);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("admin_liveness");
    TCase *t = tcase_create("liveness");
    tcase_add_loop_test(t, a_node_is_ok_only_without_any_evidence_against_it, 0,
                        (int)(sizeof(rows) / sizeof(rows[0])));
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
