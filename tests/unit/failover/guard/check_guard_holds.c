/* check_guard_holds.c - the manual's table of reasons is the code's table.
 *
 * `HS_UPDATE_DOCS=1 check_guard_holds` writes docs/reference/reasons.md.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "hs_test.h"

#include "hearsay/guard.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define PAGE HS_SOURCE_DIR "/docs/reference/reasons.md"

static const char *table(void)
{
    static const char *const severities[] = {"notice", "warning", "error"};
    static char text[HS_GUARD_HOLDS * 512];
    char *end = stpcpy(
        text,
        "# Failover reasons\n\n"
        "`HS_UPDATE_DOCS=1 build/check_guard_holds` generates this page.\n\n"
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

static void write_page(void)
{
    FILE *f = fopen(PAGE, "w");
    ck_assert_ptr_nonnull(f);
    fputs(table(), f);
    ck_assert_int_eq(fclose(f), 0);
}

TEST(the_manual_has_the_generated_table)
{
    static char page[1 << 16];
    if (getenv("HS_UPDATE_DOCS") != NULL)
        write_page();
    FILE *f = fopen(PAGE, "r");
    ck_assert_ptr_nonnull(f);
    ck_assert_uint_gt(fread(page, 1, sizeof(page) - 1, f), 0);
    fclose(f);
    ck_assert_msg(strcmp(page, table()) == 0,
                  PAGE " differs from the table; write it with HS_UPDATE_DOCS=1");
}
