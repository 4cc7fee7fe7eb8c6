/* check_catalog_edits.c - what a change of a member does to the catalog and its memory. */
/* test: group=compute jobs=quick,asan */
#include "sample_catalog.h"

#define WEB "service=web|id=web|port=80|"
#define CHECK "check=service:web|"

static struct hs_topo *t;

static void set_up(void)
{
    t = successor(NULL);
    t->nodes[t->nodes_n++] = member(1, "web 80 0\n");
    t = publish(NULL, t);
}

static void tear_down(void)
{
    hs_topo_destroy(t);
    ck_heap_is_empty();
}

static const struct hs_catalog_service *web(void)
{
    return hs_catalog_find(t, "web");
}

/* No two of these members list the same instances. */
static const struct {
    struct hs_topo_node node; /* only what differs from member(1) */
    const char *definitions;
    uint16_t results[3];
} states[] = {
    {.node = {.services = "web 80 0\n"}},
    {.node = {.services = "web 81 0\n"}},
    {.node = {.services = "web 80 2\n"}},
    {.node = {.services = "web 80 3\n"}},
    {.node = {.services = "web 80 2\n", .is_drained = true}},
    {.node = {.services = "web 80 0\n", .is_drained = true}},
    {.node = {.services = "web 80 0\n", .is_doubted = true}},
    {.node = {.services = "web 80 0\n", .is_doubted = true, .is_drained = true}},
    {.node = {.services = "web 80 0\n", .nodename = "a"}},
    {.node = {.services = "web 80 0\n", .tags = "a=1\n"}},
    {.node = {.services = "web 80 0\n", .zone = "a"}},
    {.node = {.services = "web 80 0\n", .ip = "10.0.0.2"}},
    {.node = {.services = "web 80 0\n", .id = {"f"}}},
    {.definitions = "service=Web|id=Web|port=80|check=service:Web|"},
    {.definitions = "service=web|id=a|port=80|check=service:a|"},
    {.definitions = WEB "check=service:a|"},
    {.definitions = WEB CHECK "tag=a|"},
    {.definitions = WEB CHECK "tag=b|"},
    {.definitions = WEB "tag=a|" CHECK},
    {.definitions = WEB "tag=b|" CHECK},
    {.definitions = WEB "address=10.0.0.7|"},
    {.definitions = WEB "check=a|check=b|", .results = {2, 0}},
    {.definitions = WEB "check=a|check=b|", .results = {0, 2}},
    {.definitions = WEB "check=a|check=b|", .results = {2, 2}},
    {.definitions = WEB CHECK "service=web|id=b|port=81|check=a|check=b|", .results = {0, 0, 0}},
    {.definitions = WEB CHECK "service=web|id=b|port=81|check=a|check=b|", .results = {2, 0, 0}},
    {.definitions = WEB CHECK "service=web|id=b|port=81|check=a|check=b|", .results = {0, 2, 0}},
    {.definitions = WEB CHECK "service=web|id=b|port=81|check=a|check=b|", .results = {0, 2, 2}},
    {.definitions = WEB "service=web|id=b|port=81|check=a|check=b|", .results = {0, 0, 2}},
};

enum { STATES = sizeof(states) / sizeof(states[0]) };

static void become(size_t state)
{
    struct hs_topo *next = successor(t);
    struct hs_topo_node *n = &next->nodes[0], usual = member(1, "");
    *n = states[state].node;
    n->nodename = n->nodename != NULL ? n->nodename : "";
    n->id = n->id.hex[0] != '\0' ? n->id : usual.id;
    if (n->ip[0] == '\0')
        memcpy(n->ip, usual.ip, HS_IP_LEN);
    if (states[state].definitions != NULL)
        define(next, 0, states[state].definitions, states[state].results);
    t = publish(t, next);
}

TEST(a_digest_changes_with_anything_that_is_listed_and_only_then)
{
    for (size_t from = 0; from < STATES; from++) {
        for (size_t to = 0; to < STATES; to++) {
            become(from);
            uint64_t digest = web()->digest;
            become(to);
            ck_assert_msg((web()->digest == digest) == (from == to), "%zu to %zu", from, to);
            ck_assert_int_eq(web()->version == t->serial, from != to);
            ck_equals_a_new_catalog(t);
        }
    }
}

TEST(a_plain_instance_keeps_its_version_when_its_member_gets_definitions)
{
    struct hs_topo *next = successor(t);
    define(next, 0, "service=db|id=a|port=1|tag=x|" WEB CHECK, (const uint16_t[]){0});
    t = publish(t, next);
    ck_assert(web()->version == 1 && hs_catalog_find(t, "db")->version == 2);
    ck_assert_int_eq(web()->instances.v[0].index, 1);
}

TEST(an_instance_has_its_own_address_and_the_bits_of_its_tags)
{
    struct hs_topo *next = successor(t);
    define(next, 0,
           "service=web|id=a|port=1|tag=x|tag=y|service=web|id=b|port=2|address=10.0.0.7|"
           "service=web|id=c|port=3|address=fd00::1|service=web|id=d|port=4|address=host|",
           (const uint16_t[]){0});
    t = publish(t, next);
    const struct hs_instance *v = web()->instances.v;
    ck_assert(!v[0].has_address && v[1].has_address && v[2].has_address && v[3].has_address);
    ck_assert(!v[0].is_ipv6 && !v[1].is_ipv6 && v[2].is_ipv6 && !v[3].is_ipv6);
    ck_assert_mem_eq(&v[0].ipv4, "\x0a\0\0\x01", 4);
    ck_assert_mem_eq(&v[1].ipv4, "\x0a\0\0\x07", 4);
    ck_assert(v[2].ipv4 == 0 && v[3].ipv4 == 0);
    ck_assert_str_eq(hs_instance_address(t, &v[3]), "host");
    ck_assert_uint_eq(v[0].tag_bits,
                      hs_tag_bits(hs_tag_key("x", 1), 0) | hs_tag_bits(hs_tag_key("y", 1), 0));
    ck_assert_uint_eq(v[1].tag_bits, 0);
}

/* One step after another. The result 9 puts an instance into the reserve. */
static const struct {
    const char *services;
    bool doubts_reach, needs_reserve, is_changed;
    uint32_t ready_n, reserve_n, flips_n;
} steps[] = {
    {"web 80 0\n", true, false, false, 1, 0, 0},
    {"web 80 0\nweb 81 9\n", false, false, true, 1, 1, 0},
    {"web 80 0\nweb 81 9\n", true, true, true, 1, 1, 1},
    {"web 80 0\nweb 81 9\n", true, true, false, 1, 1, 1},
    {"web 80 0\nweb 81 9\n", false, false, true, 1, 1, 2},
    {"web 80 2\nweb 81 9\n", false, false, true, 0, 1, 3},
    {"web 80 9\nweb 81 9\n", false, false, true, 0, 2, 3},
    {"web 80 0\nweb 81 0\n", false, false, true, 2, 0, 3}, /* no reserve is left to flip */
    {"web 80 9\nweb 81 9\n", false, false, true, 0, 2, 3},
};

TEST(a_flip_is_counted_when_a_lasting_reserve_begins_or_ceases_to_be_listed)
{
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        struct hs_topo *next = successor(t);
        next->nodes[0].services = steps[i].services;
        next->doubts_reach = steps[i].doubts_reach;
        t = publish(t, next);
        ck_assert_uint_eq(web()->ready_n, steps[i].ready_n);
        ck_assert_uint_eq(web()->reserve_n, steps[i].reserve_n);
        ck_assert_uint_eq(web()->kept_n, 0);
        ck_assert_int_eq(web()->needs_reserve, steps[i].needs_reserve);
        ck_assert_int_eq(web()->version == t->serial, steps[i].is_changed);
        ck_assert_uint_eq(t->catalog->flips_n, steps[i].flips_n);
        ck_equals_a_new_catalog(t);
    }
}

TEST(the_passing_instances_of_a_kept_member_are_counted)
{
    struct hs_topo *next = successor(t);
    next->nodes[0].services = "web 80 0\nweb 81 0\nweb 82 2\n";
    next->nodes[0].is_doubted = next->nodes[0].is_kept = true;
    t = publish(t, next);
    ck_assert(web()->kept_n == 2 && web()->ready_n == 0 && web()->reserve_n == 0);
}

TEST(a_catalog_exists_only_for_services_or_names)
{
    struct hs_catalog *c = NULL;
    t->has_services = false;
    ck_assert(hs_catalog_update(&c, NULL, t, false) && c == NULL);
    ck_assert(hs_catalog_update(&c, NULL, t, true) && c != NULL && c->names.n == 1);
    hs_catalog_destroy(c);
    c = NULL;
    t->has_services = true;
    ck_assert(hs_catalog_update(&c, t, t, false) && c != NULL);
    ck_assert(c->services_n == 1 && c->names.n == 0);
    struct hs_catalog *copy = hs_catalog_clone(c);
    struct hs_topo *empty = successor(NULL);
    empty->has_services = false;
    ck_assert(copy != NULL && copy->names.v == NULL);
    ck_assert(hs_catalog_update(&copy, t, empty, false) && copy->services_n == 0);
    hs_topo_destroy(empty);
    hs_catalog_destroy(copy);
    hs_catalog_destroy(c);
}

static struct hs_topo *with_members(uint32_t n)
{
    struct hs_topo *next = successor(t);
    for (next->nodes_n = 0; next->nodes_n < n; next->nodes_n++)
        next->nodes[next->nodes_n] = member(next->nodes_n + 1, "web 80 0\n");
    return next;
}

TEST(a_list_has_a_quarter_of_headroom_and_shrinks_below_a_quarter)
{
    static const uint32_t sizes[][2] = {{40, 51}, {51, 51}, {52, 66}, {16, 66}, {15, 19}};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        t = publish(t, with_members(sizes[i][0]));
        ck_assert_uint_eq(web()->instances.n, sizes[i][0]);
        ck_assert_uint_eq(web()->instances.max, sizes[i][1]);
    }
}

/* The lists of the first member before and after. Each change fails at every allocation in turn. */
static const char *const lists[][2] = {
    {NULL, "db 1 0\n"}, {"web 80 0\n", "db 1 0\n"}, {"db 1 0\nweb 80 0\n", "web 80 0\n"}};

TEST(an_update_without_memory_leaves_no_catalog, .loops = ROWS(lists))
{
    struct hs_topo *next = successor(t);
    bool has_failed = true;
    next->nodes[0].services = lists[_i][0];
    t = publish(t, next);
    next = with_members(40);
    next->nodes[0].services = lists[_i][1];
    for (uint32_t k = 1; has_failed; k++) {
        next->catalog = lists[_i][0] != NULL ? hs_catalog_clone(t->catalog) : NULL;
        heap.fails_in = k;
        bool ok = hs_catalog_update(&next->catalog, t, next, true);
        has_failed = heap_has_failed();
        ck_assert(ok == !has_failed && ok == (next->catalog != NULL));
    }
    ck_equals_a_new_catalog(next);
    hs_topo_destroy(next);
}

TEST(a_clone_is_whole_or_missing_and_outlives_its_original)
{
    struct hs_topo *next = with_members(2), *copy = NULL;
    define(next, 0, "service=db|id=a|port=1|address=host|", (const uint16_t[]){0});
    t = publish(t, next);
    for (uint32_t k = 1; copy == NULL; k++) {
        heap.fails_in = k;
        copy = hs_catalog_clone_topo(t, true);
        ck_assert(heap_has_failed() == (copy == NULL));
    }
    ck_assert_ptr_eq(hs_topo_listing(copy, 0), hs_topo_listing(t, 0));
    hs_topo_destroy(t);
    t = copy;
    ck_equals_a_new_catalog(t);
    ck_assert_str_eq(hs_instance_address(t, hs_catalog_find(t, "db")->instances.v), "host");
}

FIXTURE(.setup = set_up, .teardown = tear_down, .timeout_s = 60);
