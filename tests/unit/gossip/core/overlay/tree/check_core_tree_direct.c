/* An ordinary PUBLISH that also carries its position in the publisher's stream. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { PEER = 1, INCARNATION = 100 };

static struct solo s;
static struct hs_link peer;

static void start(bool is_sparse)
{
    solo_init(&s);
    s.opts.mesh_nodes = is_sparse ? 2 : 64;
    solo_start(&s, solo_topo(2));
    peer = solo_accept(&s);
    ck_assert_int_eq(s.core->mesh.is_sparse, is_sparse);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* `end` is the number of the message plus one. */
static bool is_delivered(uint64_t incarnation, uint64_t end)
{
    static const struct hs_publish message = {(const uint8_t *)"c", (const uint8_t *)"m", 1, 1};
    struct hs_hdr h = solo_hdr(PEER);

    hs_wire_build_hdr(s.frame, &h);
    uint32_t len = hs_wire_build_publish(s.frame, HS_MSG_PUBLISH, &message, false);
    s.frame[HS_OFF_MESH] = HS_MESH_SPARSE;
    hs_put64(s.frame + HS_OFF_PUBLISH_INCARNATION, incarnation);
    hs_put64(s.frame + HS_OFF_PUBLISH_END, end);
    solo_frame(&s, peer, len);
    return solo_count(&s, HS_ACT_DELIVER) == 1;
}

START_TEST(each_position_is_delivered_once)
{
    start(_i == 1);
    ck_assert(is_delivered(INCARNATION, 5));
    ck_assert(!is_delivered(INCARNATION, 5));
    ck_assert(is_delivered(INCARNATION, 6));
    ck_assert(is_delivered(INCARNATION, 9)); /* no parent could fill the gap */
    ck_assert(!is_delivered(INCARNATION, 8));
    ck_assert(is_delivered(INCARNATION + 1, 1));
    ck_assert(!is_delivered(INCARNATION + 1, 1));
}
END_TEST

START_TEST(an_unusable_position_hides_no_message)
{
    start(true);
    ck_assert(is_delivered(INCARNATION, 5));
    ck_assert(is_delivered(INCARNATION, 0));
    ck_assert(is_delivered(INCARNATION, HS_TREE_NUMBER_MAX));
    ck_assert(is_delivered(HS_TREE_NUMBER_MAX, 1));
    ck_assert(is_delivered(INCARNATION - 1, 1));
    ck_assert(!is_delivered(INCARNATION, 5));
    ck_assert(is_delivered(INCARNATION, 6));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("core/tree_direct");
    TCase *tc = tcase_create("direct");

    tcase_add_checked_fixture(tc, NULL, teardown);
    tcase_add_loop_test(tc, each_position_is_delivered_once, 0, 2);
    tcase_add_test(tc, an_unusable_position_hides_no_message);
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}
