/* The proof that +guard-held names for each reason is the proof under which the manual lists it. */
#include "hs_test.h"

#include "hearsay/guard.h"

#include <stdio.h>
#include <string.h>

/* A row of the manual's table has the proof, or a blank for the proof above, and then reasons. */
static void find_proof(const char *reason, char proof[32])
{
    FILE *page = fopen(HS_SOURCE_DIR "/docs/guides/troubleshooting.md", "r");
    char line[1024], first[256], second[256], quoted[64];
    bool is_found = false;

    ck_assert_ptr_nonnull(page);
    snprintf(quoted, sizeof(quoted), "`%s`", reason);
    while (!is_found && fgets(line, sizeof(line), page) != NULL) {
        if (sscanf(line, "|%255[^|]|%255[^|]", first, second) != 2)
            continue;
        if (strcmp(first, " ") != 0 && sscanf(first, " `%31[^`]", proof) != 1)
            snprintf(proof, 32, "-");
        is_found = strstr(second, quoted) != NULL;
    }
    fclose(page);
    if (!is_found)
        snprintf(proof, 32, "-");
}

START_TEST(a_reason_has_its_documented_proof)
{
    enum hs_guard_hold hold = (enum hs_guard_hold)_i;
    char proof[32] = "";

    find_proof(hs_guard_hold_name(hold), proof);
    ck_assert_msg(strcmp(hs_guard_hold_proof(hold), proof) == 0, "%s has '%s', the manual '%s'",
                  hs_guard_hold_name(hold), hs_guard_hold_proof(hold), proof);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("guard/holds");
    TCase *tc = tcase_create("holds");

    tcase_add_loop_test(tc, a_reason_has_its_documented_proof, 0, HS_GUARD_HOLDS);
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}
