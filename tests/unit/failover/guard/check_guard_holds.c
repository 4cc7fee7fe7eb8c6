/* check_guard_holds.c - the manual's table of reasons is the code's table.
 *
 * `check_guard_holds --print` prints docs/reference/reasons.md.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "hs_test.h"

#include "hearsay/guard.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static const char *table(void)
{
    static const char *const severities[] = {"notice", "warning", "error"};
    static char text[HS_GUARD_HOLDS * 512];
    char *end = stpcpy(
        text,
        "# Failover reasons\n\n"
        "`build/check_guard_holds --print` generates this page.\n\n"
        "`+guard-held`, `+guard-switchover` and `HEARSAY GUARD` use these names. Each reason has\n"
        "a [proof](failover.md#proofs) and an\n"
        "[outcome](../guides/failover-guards.md#three-outcomes). `GUARD CHECK` fails if any shard\n"
        "has an `error`, or if every shard has a `warning`.\n\n"
        "| Reason | Proof | Outcome | Severity | Meaning | Remedy |\n|---|---|---|---|---|---|\n");
    for (enum hs_guard_hold h = 0; h < HS_GUARD_HOLDS; h++) {
        const struct hs_guard_reason *r = hs_guard_reason(h);
        end += snprintf(end, (size_t)(text + sizeof(text) - end),
                        "| `%s` | `%s` | %s | %s | %c%s | %s |\n", r->name, r->proof,
                        hs_guard_outcome_name(r->outcome), severities[r->severity],
                        toupper(r->text[0]), r->text + 1, r->remedy);
    }
    return text;
}

START_TEST(the_manual_has_the_generated_table)
{
    static char page[1 << 16];
    FILE *f = fopen(HS_SOURCE_DIR "/docs/reference/reasons.md", "r");
    ck_assert_ptr_nonnull(f);
    ck_assert_uint_gt(fread(page, 1, sizeof(page) - 1, f), 0);
    fclose(f);
    ck_assert_msg(strcmp(page, table()) == 0, "replace docs/reference/reasons.md "
                                              "with the output of check_guard_holds --print");
}
END_TEST

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "--print") == 0)
        return fputs(table(), stdout) == EOF;
    Suite *suite = suite_create("guard/holds");
    TCase *tc = tcase_create("holds");
    tcase_add_test(tc, the_manual_has_the_generated_table);
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}
