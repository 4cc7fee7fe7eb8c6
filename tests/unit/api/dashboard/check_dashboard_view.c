/* check_dashboard_view.c - a view has exactly the rows that its query asks for, in their order. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "sample_fleet.h"
#include "view/view.h"

#include <ctype.h>
#include <stdlib.h>

static struct sample_fleet fleet;
static struct hs_buffer out;

static void set_up(void)
{
    sample_fleet_init(&fleet);
}

static void tear_down(void)
{
    sample_fleet_fini(&fleet);
    hs_buffer_free(&out);
}

/* Renders the view for parameters such as "q=a&sort=name". False: the search is not finished. */
static bool render(const char *parameters)
{
    char copy[256];
    struct hs_view_query q = {.filter = NULL};
    snprintf(copy, sizeof(copy), "%s", parameters);
    for (char *rest = copy, *value; (value = strsep(&rest, "&")) != NULL;) {
        const char *key = strsep(&value, "=");
        ck_assert_ptr_null(hs_view_query_set(&q, key, value));
    }
    out.n = 0;
    bool is_done = hs_view_put(&out, &fleet.source, &q);
    ck_assert(!out.failed);
    ck_assert(is_done == (out.n > 0));
    hs_buffer_put(&out, "", 1);
    return is_done;
}

/* The texts of `key` from the object `section` on, separated by blanks. */
static const char *values(const char *section, const char *key)
{
    static char all[1024];
    char pattern[64];
    snprintf(pattern, sizeof(pattern), "\"%s\":{", section);
    const char *p = strstr(out.p, pattern);
    ck_assert_ptr_nonnull(p);
    size_t n = 0, pattern_n = (size_t)snprintf(pattern, sizeof(pattern), "\"%s\":\"", key);
    for (all[0] = '\0'; (p = strstr(p, pattern)) != NULL;) {
        p += pattern_n;
        n += (size_t)snprintf(all + n, sizeof(all) - n, "%s%.*s", n > 0 ? " " : "",
                              (int)strcspn(p, "\""), p);
    }
    return all;
}

static const struct {
    const char *parameters, *members;
} tables[] = {
    {"", "m4 m10 m2 m3 m1 m5"},
    {"sort=name", "m1 m2 m3 m4 m5 m10"},
    {"sort=-address", "m5 m4 m10 m3 m2 m1"},
    {"sort=zone", "m1 m2 m3 m4 m5 m10"},
    {"sort=-services", "m3 m2 m1 m10 m4 m5"},
    {"sort=-tags", "m3 m10 m5 m4 m2 m1"},
    {"q=CANARY", "m1"},
    {"q=shop-7", "m1"},
    {"q=192.0.2.77", "m1"},
    {"q=192.0.2.77:80", "m1"},
    {"q=10.0.0.1:80", ""}, /* that instance has an address of its own */
    {"q=10.0.0.1:5432", "m1"},
    {"q=10.0.0.3:6379", "m3"},
    {"q=shop:81", "m3"},
    {"q=owner=ann", "m2"},
    {"q=rack=r7", "m3"},
    {"q=east shop", "m2 m1"},
    {"q=  primary\tdb ", "m1"},
    {"q=primary canary", ""}, /* the words must be in one instance */
    {"q=tag", ""},
    {"q=disk", ""}, /* a check is not searched */
    {"q=refused", "m2 m3"},
    {"q=failing db", "m2"},
    {"q=unstable", "m10"},
    {"q=pfail", ""},
    {"q=left", "m5"},
    {"q=cccc", "m3"},
    {"q=ccc", ""},
};

TEST(the_table_has_the_matching_members_in_order, .loops = ROWS(tables))
{
    for (int cached = 0; cached < 2; cached++) {
        ck_assert(render(tables[_i].parameters));
        ck_assert_str_eq(values("members", "name"), tables[_i].members);
    }
}

static const struct {
    const char *parameters, *key, *wanted;
} services[] = {
    {"service=SHOP", "reason", "member-failed member-unstable check-fails ready ready ready"},
    {"service=shop", "instance", "shop shop shop:81 shop-8 shop shop-7"},
    {"service=shop&sort=-id", "instance", "shop-8 shop-7 shop shop shop:81 shop"},
    {"service=shop&sort=name", "name", "m1 m2 m3 m3 m4 m10"},
    {"service=shop&reason=check-fails", "error", "connection refused"},
    {"service=shop&q=77", "instance", "shop-7"},
    {"service=shop&tag=Canary", "instance", "shop-7"},
    {"service=shop&tag=can", "instance", ""},
    {"service=db", "reason", "check-fails ready"},
    {"service=none", "instance", ""},
};

TEST(a_service_lists_its_instances_with_their_reasons, .loops = ROWS(services))
{
    ck_assert(render(services[_i].parameters));
    ck_assert_str_eq(values("instances", services[_i].key), services[_i].wanted);
}

TEST(an_instance_has_its_checks_and_a_chosen_member_its_reasons)
{
    ck_assert(render("service=db&node=bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"));
    ck_assert_ptr_nonnull(
        strstr(out.p, "\"checks\":[[\"alive\",\"\"],[\"Disk\",\"connection refused\"]]"));
    ck_assert_str_eq(values("chosen", "reason"), "ready check-fails check-fails ready");
}

TEST(a_preferred_zone_is_a_reason)
{
    fleet.source.prefers_zone = true;
    ck_assert(render("service=shop"));
    ck_assert_str_eq(values("instances", "reason"),
                     "member-failed member-unstable check-fails ready ready other-zone");
}

TEST(a_search_stops_at_its_budget_and_then_reads_only_changed_members)
{
    int calls_n = 1;
    fleet.source.search_max = 1;
    while (!render("q=canary"))
        calls_n++;
    ck_assert_int_eq(calls_n, SAMPLE_MEMBERS); /* each call reads one member */
    fleet.source.search_max = 0;
    ck_assert(render("q=canary"));
    hs_listing_assign(&fleet.topo->listings[1], fleet.topo->listings[0]);
    ck_assert(!render("q=canary"));
    fleet.source.search_max = 1;
    ck_assert(render("q=canary"));
    ck_assert_str_eq(values("members", "name"), "m2 m1");
}

TEST(the_cache_drops_the_word_that_was_used_longest_ago)
{
    char parameters[16];
    for (int i = 0; i <= VIEW_CACHED_WORDS; i++) {
        snprintf(parameters, sizeof(parameters), "q=w%d", i);
        ck_assert(render(parameters));
    }
    fleet.source.search_max = 0;
    ck_assert(render("q=w1"));
    ck_assert(!render("q=w0"));
}

/* Every length of a word at every position covers the ends of the search's blocks. */
TEST(every_part_of_a_tag_is_found_in_any_case)
{
    static const char tag[] = SAMPLE_LONG_TAG;
    for (size_t from = 0; from < strlen(tag); from++) {
        for (size_t n = 1; from + n <= strlen(tag); n++) {
            char word[sizeof(tag)];
            size_t budget = SIZE_MAX;
            for (size_t i = 0; i < n; i++)
                word[i] = (char)toupper(tag[from + i]);
            struct view_word *w = search_word(fleet.source.cache, fleet.topo, word, n);
            ck_assert(search_update(w, fleet.topo, &budget));
            ck_assert(view_set_has(&w->hits[1].instances, 0));
        }
    }
}

TEST(the_pages_together_are_the_sorted_list, .loops = 2)
{
    enum { PAGE = 7, ROWS = 60 };
    struct view_row rows[ROWS];
    for (uint32_t n = 1; n <= ROWS; n++) {
        for (uint32_t from = 0; from < n + 2 * PAGE; from++) {
            for (uint32_t i = 0; i < n; i++)
                rows[i] = (struct view_row){.rank = i * 61 % n / 3, .index = i * 61 % n};
            struct view_page page = order_page(rows, n, from, PAGE, _i == 1);
            ck_assert_uint_eq(page.from, (from < n ? from : n - 1) / PAGE * PAGE);
            ck_assert_uint_eq(page.n, n - page.from < PAGE ? n - page.from : PAGE);
            for (uint32_t i = 0; i < page.n; i++)
                ck_assert(page.v[i].index == (_i == 1 ? n - 1 - page.from - i : page.from + i));
        }
    }
}

TEST(a_parameter_beyond_its_limit_is_refused)
{
    struct hs_view_query q = {.filter = NULL};
    char text[HS_VIEW_FILTER_MAX + 2] = "";
    ck_assert_ptr_null(hs_view_query_set(&q, "q", memset(text, 'x', HS_VIEW_FILTER_MAX)));
    ck_assert(hs_view_put(&out, &fleet.source, &q));
    ck_assert_ptr_nonnull(hs_view_query_set(&q, "q", memset(text, 'x', HS_VIEW_FILTER_MAX + 1)));
    ck_assert(render("q=1 2 3 4 5 6 7 8 &from=999999999"));
    ck_assert_ptr_nonnull(hs_view_query_set(&q, "q", "1 2 3 4 5 6 7 8 9"));
    ck_assert_ptr_nonnull(hs_view_query_set(&q, "from", "1000000000"));
    ck_assert_ptr_nonnull(hs_view_query_set(&q, "services_from", "-1"));
    ck_assert_ptr_nonnull(hs_view_query_set(&q, "sort", "-"));
}

FIXTURE(.setup = set_up, .teardown = tear_down);
