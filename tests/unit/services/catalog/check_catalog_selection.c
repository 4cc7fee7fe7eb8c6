/* check_catalog_selection.c - the rule that chooses an answer: filter, reserve, kept members, zone.
 *
 * Each letter of a text describes one member with one instance:
 *
 *     r ready   h held down   d damped   k kept   f failing   x failed   s suspected
 *     n not checked   w warning   m in maintenance   e drained
 *
 * A blank starts the next zone, and the first member asks. An answer has '+' for a reachable
 * instance, 'k' for a kept instance and '-' for an omitted instance.
 */
/* test: group=compute jobs=quick,asan */
#include "hearsay/selection.h"
#include "hs_test.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

enum { MEMBERS_MAX = 32 };

static struct hs_zone_memory memory;
static int64_t now_ms;
static bool is_upper[MEMBERS_MAX];
static enum hs_reason reasons[MEMBERS_MAX]; /* of the last answer */

static void set_up(void)
{
    memory = (struct hs_zone_memory){0};
    now_ms = 1000;
}

static struct hs_topo *fleet_of(const char *text)
{
    static const char *const zones[] = {"a", "b", "c"};
    struct hs_topo *t = hs_topo_create(MEMBERS_MAX, 0, 0);
    ck_assert_ptr_nonnull(t);
    hs_catalog_attach(t);
    for (const char *const *zone = zones; *text != '\0'; text++) {
        int kind = tolower(*text);
        if (kind == ' ') {
            zone++;
            continue;
        }
        struct hs_topo_node *n = &t->nodes[t->nodes_n];
        is_upper[t->nodes_n] = kind != *text;
        *n = (struct hs_topo_node){.nodename = "twin",
                                   .zone = *zone,
                                   .services = kind == 'd'   ? "web 80 9\n"
                                               : kind == 'f' ? "web 80 2\n"
                                               : kind == 'n' ? "web 80 1\n"
                                               : kind == 'w' ? "web 80 429\n"
                                               : kind == 'm' ? "web 80 15\n"
                                                             : "web 80 0\n",
                                   .is_drained = kind == 'e',
                                   .flags = kind == 'k' || kind == 's' ? HS_NODE_PFAIL
                                            : kind == 'x'              ? HS_NODE_FAIL
                                                                       : 0,
                                   .is_kept = kind == 'k',
                                   .is_unstable = kind == 'h',
                                   .is_doubted = kind == 'h'};
        memset(n->id.hex, 'A' + (int)t->nodes_n, HS_ID_LEN);
        snprintf(n->ip, sizeof(n->ip), "10.0.0.%u", 100 + t->nodes_n++);
    }
    ck_assert(hs_catalog_update(&t->catalog, NULL, t, true));
    return t;
}

static bool accepts_upper_case(const void *ctx, const struct hs_instance *in)
{
    (void)ctx;
    return is_upper[in->node];
}

enum asked { ALL, UPPER_CASE, OWN_ZONE, BY_NAME };

static const char *answer(const char *text, enum asked asked)
{
    static char out[MEMBERS_MAX];
    struct hs_topo *t = fleet_of(text);
    struct hs_query q = {.topo = t,
                         .filter = asked == UPPER_CASE ? accepts_upper_case : NULL,
                         .zone_memory = asked == OWN_ZONE ? &memory : NULL,
                         .now = {now_ms}};
    bool exists;
    if (asked == BY_NAME)
        q.members = hs_catalog_members(t, "twin", strlen("twin"), &q.members_n, &exists);
    else
        q.service = hs_catalog_find(t, "web");
    struct hs_selection s = hs_select(&q);
    uint32_t passing_n = 0;
    snprintf(out, sizeof(out), "%s", text);
    for (uint32_t i = 0, at = 0; i < s.n; i++) {
        at += text[at] == ' ';
        out[at++] = "+k-"[hs_selection_rank(&s, &s.v[i])];
        passing_n += out[at - 1] != '-' && s.v[i].standing != HS_STANDING_WARNING;
        reasons[i] = hs_selection_reason(&s, &s.v[i]);
        ck_assert(hs_reason_is_listed(reasons[i]) == (out[at - 1] != '-'));
    }
    if (asked == ALL)
        ck_assert_uint_eq(hs_catalog_passing(q.service), passing_n);
    hs_topo_destroy(t);
    return out;
}

static const struct {
    const char *fleet;
    enum asked asked;
    const char *answer;
} cases[] = {
    {"rfx", ALL, "+--"},
    {"rh", ALL, "+-"},
    {"rhd", ALL, "+++"},
    {"rrhd", ALL, "++--"},
    {"fd", ALL, "-+"},
    {"hkkk", ALL, "+kkk"},
    {"rhk", ALL, "+-k"},
    {"rH", UPPER_CASE, "-+"},
    {"RHhh", UPPER_CASE, "+---"},
    {"rrrRDH", UPPER_CASE, "---+++"},
    {"wwfx", ALL, "++--"},
    {"wr", ALL, "-+"},
    {"wd", ALL, "-+"},
    {"wh", ALL, "-+"},
    {"wk", ALL, "+k"},
    {"Wr", UPPER_CASE, "+-"},
    {"WR", UPPER_CASE, "-+"},
    {"w r", OWN_ZONE, "- +"},
    {"w w", OWN_ZONE, "+ -"},
    {"h", BY_NAME, "+"},
    {"hfkx", BY_NAME, "-+k-"},
    /* Half of the even share is 1 of 6 in three zones, and 1 of 4 in two. */
    {"rf rrr rr", OWN_ZONE, "+- --- --"},
    {"rf rrr rrr", OWN_ZONE, "+- +++ +++"},
    {"r rrr fx", OWN_ZONE, "+ --- --"},
    {"r rrrr fx", OWN_ZONE, "+ ++++ --"},
    {"fk r", OWN_ZONE, "-k +"},
    {"rk kkkk", OWN_ZONE, "+k ----"},
    {"h rr", OWN_ZONE, "- ++"},
    {"h hh", OWN_ZONE, "+ --"},
    {"rhh rrr", OWN_ZONE, "+++ ---"},
};

TEST(an_answer_follows_the_rule, .loops = ROWS(cases))
{
    ck_assert_str_eq(answer(cases[_i].fleet, cases[_i].asked), cases[_i].answer);
}

static const struct {
    const char *fleet; /* the reason is that of the first member */
    enum asked asked;
    const char *reason;
} causes[] = {
    {"r", ALL, "ready"},
    {"h", ALL, "reserve"},
    {"d", ALL, "reserve"},
    {"k", ALL, "kept"},
    {"rR", UPPER_CASE, "filtered"},
    {"fR", UPPER_CASE, "check-fails"},
    {"m", ALL, "maintenance"},
    {"e", ALL, "member-drained"},
    {"n", ALL, "not-checked"},
    {"dr", ALL, "damped"},
    {"w", ALL, "reserve"},
    {"wr", ALL, "check-warns"},
    {"hr", ALL, "member-unstable"},
    {"s", ALL, "member-suspected"},
    {"x", ALL, "member-failed"},
    {"x", BY_NAME, "member-failed"},
};

TEST(the_reason_names_the_cause, .loops = ROWS(causes))
{
    answer(causes[_i].fleet, causes[_i].asked);
    ck_assert_str_eq(hs_reason_name(reasons[0]), causes[_i].reason);
    ck_assert_str_ne(hs_reason_text(reasons[0]), "");
}

TEST(a_preferred_zone_is_the_reason_only_for_a_healthy_instance)
{
    ck_assert_str_eq(answer("rr rf", OWN_ZONE), "++ --");
    ck_assert_str_eq(hs_reason_name(reasons[2]), "other-zone");
    ck_assert_str_eq(hs_reason_name(reasons[3]), "check-fails");
}

TEST(an_answer_widens_at_once_and_narrows_after_ten_steady_seconds)
{
    ck_assert_str_eq(answer("rr rrrr", OWN_ZONE), "++ ----");
    for (int flap = 0; flap < 3; flap++) {
        ck_assert_str_eq(answer("rf rrrr", OWN_ZONE), "+- ++++");
        now_ms += HS_ZONE_RETURN_MS - 1;
        ck_assert_str_eq(answer("rr rrrr", OWN_ZONE), "++ ++++");
    }
    now_ms++;
    ck_assert_str_eq(answer("rr rrrr", OWN_ZONE), "++ ----");
}

TEST(a_node_that_doubts_its_reach_lists_the_reserve_and_changes_the_digest)
{
    struct hs_topo *t = fleet_of("hrr"), *next = fleet_of("hrr");
    const struct hs_catalog_service *web = hs_catalog_find(next, "web");
    for (int doubts = 1; doubts >= 0; doubts--) {
        next->doubts_reach = doubts;
        ck_assert(hs_catalog_update(&next->catalog, t, next, true));
        ck_assert_uint_eq(hs_catalog_passing(web), doubts ? 3 : 2);
        ck_assert_int_eq(web->digest != hs_catalog_find(t, "web")->digest, doubts);
    }
    ck_assert_uint_eq(next->catalog->flips_n, 2);
    hs_topo_destroy(t);
    hs_topo_destroy(next);
}

TEST(a_node_without_a_zone_prefers_none)
{
    struct hs_topo *t = fleet_of("r r");
    t->nodes[0].zone = "";
    struct hs_query q = {.topo = t, .service = hs_catalog_find(t, "web"), .zone_memory = &memory};
    ck_assert_ptr_null(hs_select(&q).zone);
    hs_topo_destroy(t);
}

/* One of 600 instances is half of an even share among 300 zones, but not among 299. */
TEST(a_zones_share_counts_any_number_of_zones, .loops = 2)
{
    static char zones[300][8];
    uint32_t zones_n = _i == 0 ? 300 : 299;
    struct hs_topo *t = hs_topo_create(600, 0, 0);
    ck_assert_ptr_nonnull(t);
    hs_catalog_attach(t);
    for (uint32_t i = 0; i < zones_n; i++)
        snprintf(zones[i], sizeof(zones[i]), "z%u", i % 1000);
    for (uint32_t i = 0; i < 600; i++) {
        struct hs_topo_node *n = &t->nodes[t->nodes_n++];
        *n = (struct hs_topo_node){.nodename = "",
                                   .zone = zones[i == 0 ? 0 : 1 + i % (zones_n - 1)],
                                   .services = "web 80 0\n"};
        snprintf(n->id.hex, HS_ID_LEN, "%u", i);
        snprintf(n->ip, sizeof(n->ip), "10.0.%u.%u", i / 256, i % 256);
    }
    t->has_services = true;
    ck_assert(hs_catalog_update(&t->catalog, NULL, t, false));
    struct hs_query q = {.topo = t, .service = hs_catalog_find(t, "web"), .zone_memory = &memory};
    ck_assert_ptr_nonnull(q.service);
    ck_assert_pstr_eq(hs_select(&q).zone, zones_n == 300 ? "z0" : NULL);
    hs_topo_destroy(t);
}

TEST(a_failed_member_is_replaced_by_a_namesake_at_its_address)
{
    struct hs_topo *t = fleet_of("rx");
    ck_assert(!hs_catalog_is_replaced(t, 1));
    memcpy(t->nodes[1].ip, t->nodes[0].ip, HS_IP_LEN);
    ck_assert(hs_catalog_is_replaced(t, 1));
    ck_assert(!hs_catalog_is_replaced(t, 0));
    hs_topo_destroy(t);
}

TEST(a_node_that_doubts_its_reach_lists_the_reserve_of_a_filtered_query_too)
{
    struct hs_topo *t = fleet_of("HRR"), *next = fleet_of("HRR");
    next->doubts_reach = true;
    ck_assert(hs_catalog_update(&next->catalog, t, next, true));
    struct hs_query q = {
        .topo = next, .service = hs_catalog_find(next, "web"), .filter = accepts_upper_case};
    ck_assert(hs_select(&q).has_reserve);
    hs_topo_destroy(t);
    hs_topo_destroy(next);
}

TEST(another_query_does_not_inherit_a_shortage)
{
    struct hs_topo *t = fleet_of("r R");
    struct hs_query q = {.topo = t, .service = hs_catalog_find(t, "web"), .zone_memory = &memory};
    q.filter = accepts_upper_case;
    ck_assert_ptr_null(hs_select(&q).zone);
    q.filter = NULL;
    q.key++;
    ck_assert_pstr_eq(hs_select(&q).zone, "a");
    hs_topo_destroy(t);
}

TEST(a_held_instance_is_shown_as_passing_while_its_service_needs_the_reserve, .loops = 2)
{
    struct hs_topo *t = fleet_of(_i == 0 ? "hf" : "hr");
    ck_assert_int_eq(hs_catalog_state(t, &t->nodes[0], &(struct hs_service){.name = "web"}),
                     _i == 0 ? HS_INSTANCE_PASSING : HS_INSTANCE_DOWN);
    hs_topo_destroy(t);
}

TEST(an_instance_has_each_of_its_whole_tags_in_any_case)
{
    static const char fields[] = "name=web\0tag=Blue\0port=80\0tag=v2";
    struct hs_definitions *d = calloc(1, sizeof(*d) + sizeof(d->v[0]));
    ck_assert_ptr_nonnull(d);
    d->v[0].fields = (struct hs_fields){fields, fields + sizeof(fields)};
    struct hs_listing listing = {.definitions = d}, *listings[] = {&listing, NULL};
    struct hs_topo t = {.listings = listings};
    struct hs_instance tagged = {.node = 0}, plain = {.node = 1};
    ck_assert(hs_instance_has_tag(&t, &tagged, "bLUE.web", 4));
    ck_assert(hs_instance_has_tag(&t, &tagged, "v2", 2));
    ck_assert(!hs_instance_has_tag(&t, &tagged, "blu", 3));
    ck_assert(!hs_instance_has_tag(&t, &tagged, "web", 3));
    ck_assert(!hs_instance_has_tag(&t, &plain, "v2", 2));
    free(d);
}

TEST(a_tags_key_depends_only_on_its_last_label_in_any_case)
{
    ck_assert_uint_eq(hs_tag_key("eu.Blue", 7), hs_tag_key("blue", 4));
    ck_assert_uint_ne(hs_tag_key("blue", 4), hs_tag_key("glue", 4));
}

FIXTURE(.setup = set_up);
