/* check_definitions_offer.c - the plain lists and summaries with which a member offers its
 * instances. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/offer.h"
#include "written_fields.h"

#include <stdio.h>

#define PLAIN(name, port) "service=" name "|id=" name "|port=" port "|check=service:" name "|"
#define HASH "#0123456789abcdef"

static bool is_valid(const char *text)
{
    return hs_services_valid(text, strlen(text) + 1);
}

TEST(a_list_has_labels_ports_and_results_within_their_ranges)
{
    static const char *const good[] = {"", "a 1 0\n", "a-z09 65535 999\n0 9 0\n", HASH,
                                       "#0123456789abcdef00OO"};
    static const char *const bad[] = {"a",
                                      "a 1 0",
                                      " 1 0\n",
                                      "-a 1 0\n",
                                      "a- 1 0\n",
                                      "A 1 0\n",
                                      "a_b 1 0\n",
                                      "a 0 0\n",
                                      "a 65536 0\n",
                                      "a 1 1000\n",
                                      "a 1 \n",
                                      "a 1\n0\n",
                                      "a 655350 0\n",
                                      "a 1 0\nb",
                                      "#0123456789abcde",
                                      "#0123456789abcdef0",
                                      "#0123456789abcdefP0",
                                      "#0123456789abcdef0P"};
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++)
        ck_assert_msg(is_valid(good[i]), "%s", good[i]);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        ck_assert_msg(!is_valid(bad[i]), "%s", bad[i]);
    ck_assert(!hs_services_valid("a 1 0\n", 6));
    ck_assert(hs_services_is_label(letters(63), 63) && !hs_services_is_label(letters(64), 64));
}

TEST(a_list_has_at_most_16_services)
{
    char list[HS_SERVICES_SIZE] = "";
    struct hs_service s = {"web", 0, 503};
    for (s.port = 1; s.port <= 17; s.port++) {
        ck_assert(is_valid(list));
        hs_services_append(list, &s);
    }
    ck_assert(!is_valid(list));
    memset(&s, 'x', sizeof(s));
    ck_assert(hs_services_at(list, 16, &s) && s.port == 17 && s.result == 503);
    ck_assert_str_eq(s.name, "web");
    ck_assert(!hs_services_at(list, 17, &s));
}

TEST(a_summary_has_a_hash_and_two_characters_for_each_of_128_results)
{
    struct hs_services_summary s = {.hash = 0x0123456789abcdef, .n = 3, .results = {0, 33, 999}};
    char text[HS_SERVICES_SIZE];
    hs_services_put_summary(text, &s);
    ck_assert_str_eq(text, HASH "0011O7");
    memset(&s, 0xff, sizeof(s));
    ck_assert(hs_services_read_summary(text, &s) && s.hash == 0x0123456789abcdef && s.n == 3);
    ck_assert(s.results[0] == 0 && s.results[1] == 33 && s.results[2] == 999);
    ck_assert(!hs_services_read_summary("a0123456789abcdef", &s));
    snprintf(text, sizeof(text), HASH "%0256d", 0);
    ck_assert(hs_services_read_summary(text, &s) && s.n == 128);
    snprintf(text, sizeof(text), HASH "%0258d", 0);
    ck_assert(!hs_services_read_summary(text, &s));
}

TEST(a_packed_summary_keeps_eight_kinds_of_failure_and_every_other_result,
     .from = HS_NARROW_CHECKS_MAX + 1, .loops = HS_NARROW_CHECKS_MAX + 5)
{
    static const uint16_t mild[] = {
        HS_CHECK_PASSED, HS_CHECK_PENDING, HS_CHECK_NO_RESOURCES,     HS_CHECK_FLAPS,
        HS_CHECK_WARNED, HS_CHECK_WORSENS, HS_CHECK_TOO_MANY_REQUESTS};
    struct hs_services_summary s = {.n = _i == HS_NARROW_CHECKS_MAX + 4 ? HS_CHECKS_MAX
                                                                        : (uint32_t)_i},
                               read;
    char text[HS_SERVICES_SIZE];
    for (uint32_t i = 0; i < s.n; i++)
        s.results[i] = i < 100 ? (uint16_t)(500 + i % 20) : mild[i % ROWS(mild)];
    hs_services_put_summary(text, &s);
    ck_assert(is_valid(text) && hs_services_read_summary(text, &read) && read.n == s.n);
    for (uint32_t i = 0; i < s.n; i++)
        ck_assert_uint_eq(read.results[i], s.results[i] < 508 ? s.results[i] : HS_CHECK_UNNAMED);
    ck_assert(hs_services_is_critical(HS_CHECK_UNNAMED));
    for (size_t n = strlen(text); n-- > sizeof(HASH);) {
        text[n] = '\0';
        ck_assert(!is_valid(text));
    }
}

TEST(on_the_bus_a_summary_follows_the_plain_list)
{
    static const char both[] = "a 1 0\n\0" HASH, other[] = "a 1 0\n\0b", bad[] = "a\0" HASH;
    ck_assert_ptr_eq(hs_services_from_wire(both, sizeof(both)), both + 7);
    ck_assert_ptr_null(hs_services_from_wire(both, sizeof(both) - 1));
    ck_assert_ptr_eq(hs_services_from_wire(both, 7), both);
    ck_assert_ptr_eq(hs_services_from_wire(other, sizeof(other)), other);
    ck_assert_ptr_null(hs_services_from_wire(bad, sizeof(bad)));
}

TEST(every_result_has_a_phrase)
{
    char buf[HS_CHECK_ERROR_SIZE];
    ck_assert_str_eq(hs_services_error(0, buf), "");
    ck_assert_str_eq(hs_services_error(18, buf), "the reply is not a gRPC health status");
    ck_assert_str_eq(hs_services_error(19, buf),
                     "HTTP status 429 in place of a gRPC health status");
    ck_assert_str_eq(hs_services_error(21, buf), "check error 21");
    ck_assert_str_eq(hs_services_error(99, buf), "check error 99");
    ck_assert_str_eq(hs_services_error(100, buf), "HTTP status 100");
}

static struct hs_offer offer;

/* Returns whether the offer has a summary, which must name the definitions and all results. */
static bool write_offer(const char *text, const uint16_t *results)
{
    struct hs_definitions *d = definitions_of(text);
    struct hs_services_summary s;
    memset(&offer, 'x', sizeof(offer));
    hs_offer_write(&offer, d, results);
    bool has_summary = hs_services_read_summary(offer.services, &s);
    ck_assert_ptr_eq(offer.definitions, has_summary ? d : NULL);
    if (has_summary) {
        ck_assert(s.hash == d->hash && s.n == d->checks_n);
        ck_assert_mem_eq(s.results, results, s.n * sizeof(results[0]));
    }
    hs_definitions_drop(d);
    return has_summary;
}

static const struct {
    const char *definitions, *list; /* NULL: a summary */
} offers[] = {
    {"", ""},
    {PLAIN("long", "1") PLAIN("db", "2"), "long 1 2\ndb 2 3\n"},
    {PLAIN("web", "80") "tag=a|", NULL},
    {PLAIN("db", "1") PLAIN("Web", "80"), NULL},
    {PLAIN("web", "80") "address=host|", NULL},
    {PLAIN("web", "0") PLAIN("db", "1"), NULL},
    {PLAIN("db", "1") PLAIN("a_b", "80"), NULL},
};

TEST(a_summary_is_offered_only_if_a_plain_list_does_not_say_everything)
{
    for (size_t i = 0; i < sizeof(offers) / sizeof(offers[0]); i++) {
        bool has_summary = write_offer(offers[i].definitions, (const uint16_t[]){2, 3});
        ck_assert_pstr_eq(has_summary ? NULL : offer.services, offers[i].list);
    }
}

/* All names have name_n characters, except for the last. */
static const struct {
    uint32_t n;
    int name_n, last_n;
    bool has_summary;
} crowds[] = {{16, 20, 20, false}, {17, 2, 2, true}, {6, 60, 20, false}, {6, 60, 21, true}};

TEST(a_plain_list_is_offered_up_to_its_limits)
{
    static const uint16_t results[17];
    for (size_t i = 0; i < sizeof(crowds) / sizeof(crowds[0]); i++) {
        char text[4096];
        struct hs_service s;
        size_t used = 0;
        for (uint32_t k = 0; k < crowds[i].n; k++) {
            int n = k + 1 < crowds[i].n ? crowds[i].name_n : crowds[i].last_n;
            used += (size_t)snprintf(text + used, sizeof(text) - used, PLAIN("%0*u", "80"), n, k, n,
                                     k, n, k);
        }
        ck_assert_int_eq(write_offer(text, results), crowds[i].has_summary);
        ck_assert(crowds[i].has_summary || hs_services_at(offer.services, crowds[i].n - 1, &s));
    }
}

FIXTURE(.timeout_s = 60);
