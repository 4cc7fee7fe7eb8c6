/* The vars line carries the drain, the last stream and the variables of newer servers. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "nodesconf_text.h"

#define EPOCHS "vars currentEpoch 9 lastVoteEpoch 8"

static void assert_written_as(struct hs_topo *t, const char *expected)
{
    size_t n;
    char *text = hs_nodesconf_text(t, &n);

    ck_assert_str_eq(text, expected);
    hs_free(text);
    hs_topo_destroy(t);
}

TEST(a_drain_is_read_and_written_unless_its_value_is_zero)
{
    struct hs_topo *t = must_parse(ME EPOCHS " hearsayDrained 1\n");

    ck_assert(t->nodes[0].is_drained);
    assert_written_as(t, ME EPOCHS " hearsayDrained 1\n");
    t = must_parse(ME EPOCHS " hearsayDrained 0\n");
    ck_assert(!t->nodes[0].is_drained);
    assert_written_as(t, ME VARS);
}

TEST(the_last_stream_is_read_and_written)
{
    static const char text[] = ME EPOCHS " hearsayStream 11,22,33,44\n";
    struct hs_topo *t = must_parse(text);

    ck_assert_uint_eq(t->last_stream.incarnation, 11);
    ck_assert_uint_eq(t->last_stream.messages_n, 22);
    ck_assert_uint_eq(t->last_stream.first_ms, 33);
    ck_assert_uint_eq(t->last_stream.last_ms, 44);
    assert_written_as(t, text);
}

static const char *const damaged_streams[] = {"11,22,33", "11,22,,44", "11,22,33,x", "-1,2,3,4"};

TEST(a_damaged_last_stream_is_dropped, .loops = 4)
{
    char text[256];

    snprintf(text, sizeof(text), ME EPOCHS " hearsayStream %s\n", damaged_streams[_i]);
    assert_written_as(must_parse(text), ME VARS);
}

TEST(an_unknown_variable_that_cannot_be_kept_does_not_displace_the_others)
{
    char text[2048];

    snprintf(text, sizeof(text), ME EPOCHS " a 1 long %01024d delete \x7f b 2\n", 0);
    assert_written_as(must_parse(text), ME EPOCHS " a 1 b 2\n");
}

TEST(an_unterminated_vars_line_must_end_with_the_last_vote)
{
    ck_assert_ptr_null(parse(ME "vars currentEpoch 9 newer 8"));
    ck_assert_ptr_nonnull(strstr(err.text, "middle of a line"));
}

TEST(several_repairs_are_reported_in_one_message)
{
    struct hs_topo *t = must_parse(ID_A " " ADDR " myself,master,new - 0 0 7 connected\n" EPOCHS);

    ck_assert_ptr_nonnull(
        strstr(err.text, "up to epoch 9; 1 flags of a newer server were ignored ('new')"));
    hs_topo_destroy(t);
}
