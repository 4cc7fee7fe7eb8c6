/* check_topo_withdrawals.c - which part of a change of instances a throttled member announces. */
/* test: group=compute jobs=quick,asan */
#include "counted_heap.h"
#include "hearsay/offer.h"

#include <string.h>

enum { PASS = HS_CHECK_PASSED, FAIL = HS_CHECK_REFUSED, DAMP = HS_CHECK_FLAPS };

#define WEB "service=web id=a port=80 check=a "
#define API "service=api id=b port=81 check=b "
#define DB(tags) "service=db id=c port=82 " tags

struct instances {
    const char *fields; /* each ends with a blank; NULL for the unchanged listing */
    uint16_t results[2];
};

static const struct {
    struct instances was, now, rest;
    bool only_adds;
} changes[] = {
    {{"", {0}}, {WEB API, {PASS, PASS}}, {NULL, {0}}, true},
    {{WEB, {FAIL}}, {API WEB, {FAIL, PASS}}, {NULL, {0}}, true},
    {{WEB, {HS_CHECK_PENDING}}, {WEB, {FAIL}}, {NULL, {0}}, true},
    {{WEB, {PASS}}, {WEB "check=z ", {PASS, PASS}}, {NULL, {0}}, true},
    /* Changes that take nothing from an answer. */
    {{WEB, {FAIL}}, {WEB, {HS_CHECK_TIMED_OUT}}, {NULL, {0}}, false},
    {{WEB API, {FAIL, PASS}}, {API, {PASS}}, {NULL, {0}}, false},
    {{DB("meta.v=1 "), {0}}, {DB("meta.v=2 "), {0}}, {NULL, {0}}, false},
    {{DB("tag=x "), {0}}, {DB("tag=y tag=x "), {0}}, {NULL, {0}}, false},
    {{DB("tag=x "), {0}}, {DB("tag=x tag=y "), {0}}, {NULL, {0}}, false},
    {{DB("meta.v=1 "), {0}}, {DB("meta.v=2 check=c "), {PASS}}, {NULL, {0}}, false},
    {{DB("tag=x check=c "), {FAIL}}, {DB("check=c "), {FAIL}}, {NULL, {0}}, false},
    /* Withdrawals. */
    {{DB("tagged.wan=1 "), {0}}, {DB("tagged.wan=2 "), {0}}, {DB(""), {0}}, false},
    {{WEB, {PASS}}, {WEB, {HS_CHECK_WARNED}}, {WEB, {HS_CHECK_WARNED}}, false},
    {{WEB, {HS_CHECK_WARNED}}, {WEB, {FAIL}}, {WEB, {FAIL}}, false},
    {{WEB, {HS_CHECK_WARNED}}, {"", {0}}, {"", {0}}, false},
    {{WEB, {PASS}}, {API, {PASS}}, {"", {0}}, false},
    {{WEB, {DAMP}}, {"", {0}}, {"", {0}}, false},
    {{WEB API, {PASS, FAIL}}, {WEB API, {FAIL, PASS}}, {WEB API, {FAIL, FAIL}}, false},
    {{WEB, {PASS}}, {WEB, {DAMP}}, {WEB, {DAMP}}, false},
    {{DB("tag=x tag=primary "), {0}}, {DB("tag=x tag=replica "), {0}}, {DB("tag=x "), {0}}, false},
    {{DB(""), {0}}, {DB("maintenance=m "), {0}}, {DB("maintenance=m "), {0}}, false},
    {{DB(""), {0}}, {DB("check=c ") WEB, {FAIL, PASS}}, {DB("check=c "), {FAIL}}, true},
    {{DB(""), {0}}, {DB("address=10.0.0.2 "), {0}}, {"", {0}}, false},
    {{DB(""), {0}}, {"service=db id=c port=83 ", {0}}, {"", {0}}, false},
    {{DB(""), {0}}, {"service=kv id=c port=82 ", {0}}, {"", {0}}, false},
};

static struct hs_listing *listing_of(struct instances in)
{
    char fields[256];
    size_t n = strlen(in.fields);
    memcpy(fields, in.fields, n);
    for (size_t i = 0; i < n; i++)
        if (fields[i] == ' ')
            fields[i] = '\0';
    struct hs_definitions *d = hs_definitions_create((struct hs_fields){fields, fields + n});
    ck_assert_ptr_nonnull(d);
    struct hs_listing *l = hs_listing_create(d, in.results);
    ck_assert_ptr_nonnull(l);
    hs_definitions_drop(d);
    return l;
}

START_TEST(only_withdrawals_remain_of_a_change)
{
    struct hs_listing *was = listing_of(changes[_i].was), *now = listing_of(changes[_i].now);
    struct hs_listing *rest = hs_listing_withdraw(was, now);
    ck_assert(hs_listing_only_adds(was, now) == changes[_i].only_adds);
    ck_assert((rest == was) == (changes[_i].rest.fields == NULL));
    if (rest != was) {
        struct hs_listing *expected = listing_of(changes[_i].rest);
        ck_assert_uint_eq(rest->definitions->hash, expected->definitions->hash);
        for (uint32_t i = 0; i < rest->definitions->checks_n; i++)
            ck_assert_uint_eq(rest->results[i], expected->results[i]);
        hs_listing_drop(expected);
    }
    hs_listing_drop(rest);
    hs_listing_drop(was);
    hs_listing_drop(now);
}
END_TEST

START_TEST(a_remainder_with_a_repeated_check_is_refused)
{
    struct hs_listing *was = listing_of((struct instances){WEB DB(""), {PASS}});
    struct hs_listing *now =
        listing_of((struct instances){"service=web id=a port=80 " DB("check=a "), {FAIL}});
    ck_assert_ptr_null(hs_listing_withdraw(was, now));
    hs_listing_drop(was);
    hs_listing_drop(now);
}
END_TEST

START_TEST(a_listing_without_some_instances_keeps_the_results_of_the_others)
{
    struct hs_listing *all = listing_of((struct instances){WEB DB("") API, {DAMP, FAIL}});
    struct hs_listing *last = hs_listing_without(all, 3), *first = hs_listing_without(all, 6);
    ck_assert(last->definitions->n == 1 && last->definitions->v[0].port == 81);
    ck_assert(first->definitions->n == 1 && first->definitions->v[0].port == 80);
    ck_assert(last->results[0] == FAIL && first->results[0] == DAMP);
    hs_listing_drop(all);
    hs_listing_drop(last);
    hs_listing_drop(first);
}
END_TEST

static const struct {
    struct instances was, now;
    const char *fields;
} metadata[] = {
    {{DB("meta.v=1 ") API, {PASS}}, {WEB DB("meta.v=2 meta.w=3 "), {FAIL}}, WEB DB("meta.v=1 ")},
    {{DB("check=c "), {PASS}}, {DB("meta.v=2 check=c "), {FAIL}}, DB("check=c ")},
    {{DB("check=c "), {FAIL}}, {DB("meta.v=2 check=c "), {PASS}}, DB("meta.v=2 check=c ")},
    {{DB("tag=x "), {0}}, {DB("tag=y meta.v=2 "), {0}}, DB("tag=y meta.v=2 ")},
    {{DB("tag=x "), {0}}, {DB("meta.v=2 "), {0}}, DB("meta.v=2 ")},
    {{DB("meta.v=1 "), {0}}, {DB("tag=x "), {0}}, DB("tag=x ")},
};

START_TEST(only_a_change_of_metadata_alone_is_left_out)
{
    struct hs_listing *was = listing_of(metadata[_i].was), *now = listing_of(metadata[_i].now);
    struct hs_listing *expected = listing_of((struct instances){.fields = metadata[_i].fields});
    struct hs_listing *got = hs_listing_with_old_meta(was, now);
    ck_assert_uint_eq(got->definitions->hash, expected->definitions->hash);
    ck_assert_mem_eq(got->results, now->results, now->definitions->checks_n * sizeof(uint16_t));
    hs_listing_drop(got);
    hs_listing_drop(expected);
    hs_listing_drop(now);
    hs_listing_drop(was);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("topo_withdrawals");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, NULL, ck_heap_is_empty);
    tcase_add_loop_test(t, only_withdrawals_remain_of_a_change, 0,
                        sizeof(changes) / sizeof(changes[0]));
    tcase_add_test(t, a_remainder_with_a_repeated_check_is_refused);
    tcase_add_test(t, a_listing_without_some_instances_keeps_the_results_of_the_others);
    tcase_add_loop_test(t, only_a_change_of_metadata_alone_is_left_out, 0,
                        sizeof(metadata) / sizeof(metadata[0]));
    suite_add_tcase(suite, t);
    return hs_test_main(suite);
}
