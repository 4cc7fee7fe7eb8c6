/* The entries of problems.def fit together. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hearsay/problems.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

/* A cause has no problem, event or keys of its own: it belongs to the condition before it. */
static const struct {
    enum hs_health_code code;
    const char *event, *keys, *evidence;
} entries[] = {
#define CONDITION(problem, event, counter, keys, traits, begin, end, evidence) \
    {HS_HEALTH_##problem, event, " " keys " link ", evidence},
#define CAUSE(constant, name, evidence, remedy) {HS_HEALTH_CODES, NULL, NULL, evidence},
#include "hearsay/problems.def"
};

enum { ENTRIES = sizeof(entries) / sizeof(entries[0]) };

TEST(a_condition_has_the_name_of_its_problem_and_is_no_outage)
{
    for (int i = 0; i < ENTRIES; i++) {
        enum hs_health_code code = entries[i].code;
        if (entries[i].event == NULL)
            continue;
        ck_assert_str_eq(entries[i].event,
                         code == HS_HEALTH_SAVE_FAILS ? "disk" : hs_health_code_name(code));
        ck_assert_int_gt(hs_health_severity(code), HS_HEALTH_OUTAGE);
    }
}

TEST(evidence_uses_only_the_keys_of_its_event, .loops = ENTRIES)
{
    int condition = _i;
    while (entries[condition].keys == NULL)
        condition--;
    for (const char *p = entries[_i].evidence; p != NULL && (p = strchr(p, '{')) != NULL; p++) {
        char key[32];
        snprintf(key, sizeof(key), " %.*s ", (int)strcspn(p + 1, "}"), p + 1);
        ck_assert_msg(strstr(entries[condition].keys, key) != NULL, "no key%s", key);
    }
}

/* A brief report must have the verdict of a whole report. */
TEST(only_advice_needs_a_survey_and_nothing_hides_a_worse_problem)
{
    for (enum hs_health_code code = 0; code < HS_HEALTH_CODES; code++) {
        enum hs_health_code other = hs_health_hidden_by(code);
        ck_assert(!hs_health_needs_survey(code) || hs_health_severity(code) == HS_HEALTH_ADVICE);
        ck_assert(other == HS_HEALTH_CODES ||
                  (hs_health_hidden_by(other) == HS_HEALTH_CODES &&
                   hs_health_severity(other) <= hs_health_severity(code)));
    }
}

TEST(each_problem_has_a_remedy_and_the_most_severe_come_first)
{
    for (enum hs_health_code code = 0; code < HS_HEALTH_CODES; code++) {
        ck_assert_str_ne(hs_health_remedy(code), "");
        ck_assert(code == 0 || hs_health_severity(code - 1) <= hs_health_severity(code));
    }
}
