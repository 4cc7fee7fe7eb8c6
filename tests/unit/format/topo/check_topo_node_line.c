/* Flag words and slot ranges, as CLUSTER NODES has them. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/node_line.h"

TEST(flags_are_written_in_redis_order_and_read_back)
{
    char text[128];
    struct hs_buffer out = hs_buffer_fixed(text, sizeof(text));
    hs_node_flags_put(&out, UINT16_MAX);
    ck_assert_str_eq(text, "myself,master,slave,fail?,fail,handshake,noaddr,nofailover");
    for (uint16_t flag = 1; flag != 0; flag = (uint16_t)(flag << 1)) {
        out = hs_buffer_fixed(text, sizeof(text));
        hs_node_flags_put(&out, flag);
        ck_assert_uint_eq(hs_node_flag_parse(text, out.n), strcmp(text, "noflags") == 0 ? 0 : flag);
    }
    ck_assert_uint_eq(hs_node_flag_parse("primary", 7), HS_NODE_MASTER);
    ck_assert_uint_eq(hs_node_flag_parse("replica", 7), HS_NODE_SLAVE);
    ck_assert_uint_eq(hs_node_flag_parse("fail?", 4), HS_NODE_FAIL);
    ck_assert_uint_eq(hs_node_flag_parse("fai", 3), 0);
}

static void check_slots(const struct hs_topo *t, uint32_t node, const char *wanted)
{
    char text[64];
    struct hs_owned_ranges r;
    struct hs_buffer out = hs_buffer_fixed(text, sizeof(text));
    ck_assert(hs_owned_ranges_init(&r, t));
    hs_owned_ranges_put(&out, &r, node);
    ck_assert_str_eq(text, wanted);
    hs_owned_ranges_fini(&r);
}

TEST(a_node_has_its_ranges_in_ascending_order)
{
    struct hs_topo *t = hs_topo_create(3, 0, 1);
    t->nodes_n = 3;
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        t->owner[slot] = HS_TOPO_NONE;
    check_slots(t, 0, "");
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        t->owner[slot] = 0;
    check_slots(t, 0, " 0-16383");
    t->owner[0] = t->owner[7] = t->owner[HS_SLOTS - 1] = 1;
    t->owner[9] = HS_TOPO_NONE;
    check_slots(t, 0, " 1-6 8 10-16382");
    check_slots(t, 1, " 0 7 16383");
    check_slots(t, 2, "");
    hs_topo_destroy(t);
}

TEST(each_slot_can_be_a_range)
{
    struct hs_owned_ranges r;
    struct hs_topo *t = hs_topo_create(2, 0, 1);
    t->nodes_n = 2;
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        t->owner[slot] = slot % 2;
    ck_assert(hs_owned_ranges_init(&r, t));
    ck_assert_uint_eq(r.n, HS_SLOTS);
    for (uint32_t i = 0; i < r.n; i++)
        if (r.v[i].first != i || r.v[i].last != i || r.v[i].node != i % 2 ||
            r.v[i].next != (i + 2 < r.n ? &r.v[i + 2] : NULL))
            ck_abort_msg("range %u", i);
    hs_owned_ranges_fini(&r);
    hs_topo_destroy(t);
}
