/* Which losses close a member's subscribers, for all combinations of the facts. */
/* test: group=compute jobs=quick */
#include "hs_test.h"

#include "overlay/tree/own_gap.h"

static const struct {
    bool was_absent, is_witnessed, publisher_was_absent;
    bool closes;
} rows[] = {
    {false, false, false, false}, /* the publisher has crashed, or has overflowed its buffer */
    {false, false, true, false},  /* the publisher was isolated */
    {false, true, false, true},   /* this member was left behind */
    {false, true, true, false},   /* the publisher was isolated together with the witness */
    {true, false, false, true},   /* this member stalled, and so did its neighbours */
    {true, false, true, true},    /* this member was cut off, and so were its neighbours */
    {true, true, false, true},    /* this member stalled */
    {true, true, true, true},     /* this member was cut off, so it missed the publisher too */
};

TEST(only_a_counted_loss_of_the_member_itself_closes, .loops = ROWS(rows))
{
    struct gap_facts f = {.was_absent = rows[_i].was_absent,
                          .is_witnessed = rows[_i].is_witnessed,
                          .publisher_was_absent = rows[_i].publisher_was_absent};

    ck_assert(!gap_is_own(f));
    f.is_counted = true;
    ck_assert_int_eq(gap_is_own(f), rows[_i].closes);
}
