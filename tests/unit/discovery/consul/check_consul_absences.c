/* How long a refused registration stays a problem. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "absences.h"
#include "hs_test.h"

#include <string.h>

static struct absences all;

TEST(an_absence_ends_with_its_own_registration_or_after_a_time)
{
    ck_assert_str_eq(absences_latest(&all, (hs_mono){0}), "");
    absences_note(&all, "instance", "a", "full", (hs_mono){1});
    absences_note(&all, "instance", "b\033", "large", (hs_mono){2});
    ck_assert_str_eq(absences_latest(&all, (hs_mono){3}), "the instance 'b?': large");
    absences_note(&all, "instance", "b\033", NULL, (hs_mono){3});
    absences_note(&all, "check", "a", NULL, (hs_mono){3});
    ck_assert_str_eq(absences_latest(&all, (hs_mono){ABSENCE_MS}), "the instance 'a': full");
    ck_assert_str_eq(absences_latest(&all, (hs_mono){ABSENCE_MS + 1}), "");
}

TEST(a_full_table_forgets_its_oldest_absence_and_a_repeat_takes_no_room)
{
    for (int i = 0; i <= ABSENCES_MAX; i++)
        for (int repeat = 0; repeat < 2; repeat++)
            absences_note(&all, "check", (char[]){(char)('a' + i), '\0'}, "no", (hs_mono){i});
    for (int i = ABSENCES_MAX; i > 0; i--) {
        ck_assert_int_eq(absences_latest(&all, (hs_mono){0})[strlen("the check '")], 'a' + i);
        absences_note(&all, "check", (char[]){(char)('a' + i), '\0'}, NULL, (hs_mono){0});
    }
    ck_assert_str_eq(absences_latest(&all, (hs_mono){0}), "");
}
