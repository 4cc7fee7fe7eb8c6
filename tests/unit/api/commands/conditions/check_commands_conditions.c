/* Each condition is a problem of the same name, and its wording uses only fields of its event. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "conditions/conditions.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

static void check_fields(const char *evidence, const char *fields)
{
    for (const char *p = evidence; (p = strchr(p, '{')) != NULL; p++) {
        char key[32];
        snprintf(key, sizeof(key), "%.*s", (int)strcspn(p + 1, "}"), p + 1);
        ck_assert_msg(strcmp(key, "link") == 0 || strstr(fields, key) != NULL, "no field %s", key);
    }
}

START_TEST(each_condition_is_a_problem_and_no_outage)
{
    enum hs_events_kind kind = (enum hs_events_kind)(HS_EVENTS_SPLIT + 2 * _i);
    const struct hs_events_row *event = hs_events_row(kind);
    const struct condition_problem *p = conditions_problem(kind);

    ck_assert_str_eq(hs_health_code_name(p->code),
                     kind == HS_EVENTS_DISK ? "save-fails" : event->name + 1);
    ck_assert_int_gt(hs_health_severity(p->code), HS_HEALTH_OUTAGE);
    ck_assert_int_eq(p->wordings[0].when == NULL,
                     kind >= HS_EVENTS_DISK && kind <= HS_EVENTS_CERTIFICATE_EXPIRED);
    for (uint32_t i = 0; i < CONDITION_WORDINGS_MAX && p->wordings[i].when != NULL; i++) {
        check_fields(p->wordings[i].evidence, event->fields);
        ck_assert_str_ne(p->wordings[i].remedy, "");
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("commands_conditions");
    TCase *tc = tcase_create("table");
    tcase_add_loop_test(tc, each_condition_is_a_problem_and_no_outage, 0,
                        HS_CONDITION_IX(HS_EVENTS_KINDS));
    suite_add_tcase(s, tc);
    return hs_test_main(s);
}
