/* check_bench_streams.c - the plan of the emulated publishers, and the check of each arrival. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "fleet/streams.h"
#include "hs_test.h"

#define SECOND_NS INT64_C(1000000000)

static const struct {
    const char *arrivals; /* of the messages 0 to 3 */
    bool may_repeat;
    uint64_t lost_n, out_of_order_n;
} cases[] = {{"0123", false, 0, 0},  {"013", false, 1, 0},   {"01", false, 2, 0},
             {"", false, 4, 0},      {"0213", false, 0, 1},  {"3210", false, 0, 3},
             {"01123", false, 0, 1}, {"010123", true, 0, 0}, {"0213", true, 0, 1},
             {"0103", true, 1, 0}};

TEST(losses_and_reordering_are_told_apart, .loops = ROWS(cases))
{
    struct receipt r = {.may_repeat = cases[_i].may_repeat};
    uint64_t out_of_order_n = 0;

    for (const char *p = cases[_i].arrivals; *p != '\0'; p++)
        out_of_order_n += receipt_take(&r, (uint64_t)(*p - '0')) == ARRIVAL_OUT_OF_ORDER;
    receipt_give_up(&r, 4);
    ck_assert_uint_eq(r.missing_n, cases[_i].lost_n);
    ck_assert_uint_eq(out_of_order_n, cases[_i].out_of_order_n);
}

TEST(publishers_take_the_planned_messages_in_turn)
{
    struct roster roster = {0};
    struct streams s;

    hs_prng_seed(&roster.prng, 1);
    ck_assert(streams_init(&s, &roster, 0, 3, 1000));
    for (uint32_t ix = 0; ix < s.n; ix++)
        ck_assert_uint_eq(streams_find(&s, s.all[ix].key), ix);
    ck_assert_uint_eq(streams_find(&s, 0), HS_NIL);
    s.all[1].next = 7;
    streams_plan(&s, 10, 1, SECOND_NS);
    uint64_t planned_n = streams_planned_n(&s, 2 * SECOND_NS);

    ck_assert_uint_eq(planned_n, 11);
    ck_assert_uint_eq(streams_due_n(&s, 0, planned_n), 4);
    ck_assert_uint_eq(streams_due_n(&s, 1, planned_n), 4);
    ck_assert_uint_eq(streams_due_n(&s, 2, planned_n), 3);
    ck_assert_int_eq(streams_message_ns(&s, 1, 7 + 3), 2 * SECOND_NS);
    streams_fini(&s);
}
