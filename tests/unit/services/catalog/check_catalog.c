/* check_catalog.c - an updated catalog equals a new one, and look-ups find what it has. */
/* test: group=compute jobs=quick,asan */
#include "catalog_int.h"
#include "sample_catalog.h"

enum { ROUNDS = 1500 };

static struct hs_prng prng;

static void change_randomly(struct hs_topo *t, uint32_t ix)
{
    static const char *const lists[] = {"",
                                        "web 80 0\n",
                                        "web 80 2\n",
                                        "web 80 0\nweb 81 0\n",
                                        "db 1 0\nweb 80 0\n",
                                        "we 1 0\nweb-2 1 3\n",
                                        "a 1 0\nz 1 0\n",
                                        "web 80 0\nweb 80 2\n"};
    static const char *const names[] = {"", "a", "A", "b.a", "ba", "c.b.a"};
    struct hs_topo_node *n = &t->nodes[ix];
    uint32_t what = hs_prng_below(&prng, 6), draw = hs_prng_below(&prng, 1 << 30);
    if (what == 0)
        *n = member(draw, lists[draw % 8]);
    n->services = what == 1 ? lists[draw % 8] : n->services;
    n->nodename = what == 2 ? names[draw % 6] : n->nodename;
    n->tags = what == 3 ? (draw % 2 == 0 ? "a=1\n" : "") : n->tags;
    if (what == 4) {
        n->is_doubted = draw % 2 == 0;
        n->is_unstable = draw % 4 == 0;
        n->is_drained = draw % 5 == 0;
        n->has_left = draw % 7 == 0;
    }
    if (what == 5)
        snprintf(n->ip, sizeof(n->ip), "fd00::%u", draw % 4);
}

TEST(any_sequence_of_changes_gives_the_catalog_of_the_result, .from = 1, .loops = 3)
{
    struct hs_topo *t = publish(NULL, successor(NULL));
    hs_prng_seed(&prng, (uint64_t)_i);
    for (uint32_t round = 0; round < ROUNDS; round++) {
        struct hs_topo *next = successor(t);
        uint32_t rarity = round % 10 == 0 ? 2 : 20;
        next->nodes_n = round % 7 == 0 ? hs_prng_below(&prng, NODES + 1) : t->nodes_n;
        next->is_patch = round % 3 != 0;
        for (uint32_t ix = 0; ix < NODES; ix++) {
            bool is_new = ix >= t->nodes_n, is_gone = ix >= next->nodes_n;
            if (is_new)
                next->nodes[ix] = member(round * NODES + ix, "web 80 0\n");
            if (is_new == is_gone && (is_gone || hs_prng_below(&prng, rarity) != 0))
                continue;
            change_randomly(next, ix);
            next->changed[next->changed_n++] = (uint16_t)ix;
        }
        t = publish(t, next);
        ck_equals_a_new_catalog(t);
    }
    hs_topo_destroy(t);
}

static struct hs_topo *two_members(void)
{
    struct hs_topo *t = successor(NULL);
    t->nodes[t->nodes_n++] = member(1, "db 1 0\nweb 80 0\n");
    t->nodes[t->nodes_n++] = member(2, "web 80 0\n");
    return publish(NULL, t);
}

TEST(a_version_changes_only_with_its_service)
{
    struct hs_topo *t = two_members(), *next = successor(t);
    next->nodes[0] = t->nodes[1];
    next->nodes[1] = t->nodes[0];
    t = publish(t, next);
    ck_assert(t->catalog->version == 1 && hs_catalog_find(t, "web")->version == 1);
    next = successor(t);
    next->nodes[1].services = "db 1 0\nweb 80 2\n";
    t = publish(t, next);
    ck_assert(t->catalog->version == 3 && hs_catalog_find(t, "web")->version == 3);
    ck_assert_uint_eq(hs_catalog_find(t, "db")->version, 1);
    hs_topo_destroy(t);
}

static const struct {
    const char *own, *other; /* the services of the unstable member, and of a steady one */
    bool is_drained;
    uint16_t flags;
    enum hs_instance_state state;
} holds[] = {
    {"web 80 0\n", "web 80 0\n", false, 0, HS_INSTANCE_DOWN},
    {"web 80 0\n", "web 80 2\n", false, 0, HS_INSTANCE_PASSING},
    {"web 80 0\n", "", false, 0, HS_INSTANCE_PASSING},
    {"web 80 2\n", "", false, 0, HS_INSTANCE_DOWN},
    {"web 80 0\n", "", true, 0, HS_INSTANCE_DOWN},
    {"web 80 0\n", "", false, HS_NODE_FAIL, HS_INSTANCE_DOWN},
};

TEST(a_hold_never_empties_a_service, .loops = ROWS(holds))
{
    struct hs_topo *t = two_members(), *next = successor(t);
    struct hs_topo_node *held = &next->nodes[0];
    const char *list = held->services = holds[_i].own;
    struct hs_service s;
    held->is_doubted = held->is_unstable = true;
    held->is_drained = holds[_i].is_drained;
    held->flags = holds[_i].flags;
    next->nodes[1].services = holds[_i].other;
    t = publish(t, next);
    const struct hs_catalog_service *web = hs_catalog_find(t, "web");
    ck_assert(hs_services_next(&list, &s));
    ck_assert_int_eq(hs_instance_state(web, &web->instances.v[0]), holds[_i].state);
    ck_assert_int_eq(hs_catalog_state(t, held, &s), holds[_i].state);
    ck_assert_uint_eq(hs_catalog_passing(web), _i < 3);
    hs_topo_destroy(t);
}

static const struct {
    uint32_t number;
    const char *ip, *services;
} hosts[] = {
    {9, "9.0.0.200", "web 90 0\n"}, {8, "10.0.0.9", "web 81 0\nweb 79 0\n"},
    {7, "10.0.0.9", "web 80 0\n"},  {1, "10.0.0.10", "web 70 0\nweb 70 2\n"},
    {2, "10.0.0.10", "web 70 0\n"}, {6, "fd00::9", "web 60 0\n"},
    {5, "fd00::10", "web 50 0\n"},
};

TEST(instances_are_sorted_by_address_port_and_id, .from = 1, .loops = 7)
{
    struct hs_topo *t = successor(NULL);
    char order[64] = "";
    for (t->nodes_n = 0; t->nodes_n < 7; t->nodes_n++) {
        uint32_t k = t->nodes_n * (uint32_t)_i % 7; /* one of six permutations */
        t->nodes[t->nodes_n] = member(hosts[k].number, hosts[k].services);
        snprintf(t->nodes[t->nodes_n].ip, HS_IP_LEN, "%s", hosts[k].ip);
    }
    t = publish(NULL, t);
    const struct hs_instances *all = &hs_catalog_find(t, "web")->instances;
    for (const struct hs_instance *in = all->v; in < all->v + all->n; in++)
        snprintf(order + strlen(order), 8, "%c.%d ", t->nodes[in->node].id.hex[7], in->index);
    ck_assert_str_eq(order, "9.0 8.1 7.0 8.0 1.0 1.1 2.0 6.0 5.0 ");
    hs_topo_destroy(t);
}

TEST(a_service_is_found_by_its_whole_name_in_any_case)
{
    static const char *const unknown[] = {"", "a", "w", "web-", "web-22", "zz"};
    struct hs_topo *t = successor(NULL);
    char longest[128];
    uint32_t n = 7;
    ck_assert(hs_catalog_select(t, NULL, &n) == NULL && n == 0);
    snprintf(longest, sizeof(longest), "%s 1 0\n", letters(63));
    t->nodes[t->nodes_n++] = member(1, "web-2 1 0\nwe 1 0\nweb 1 0\ndb 1 0\n");
    t->nodes[t->nodes_n++] = member(2, longest);
    t = publish(NULL, t);
    const struct hs_catalog_service *const *all = hs_catalog_select(t, NULL, &n);
    ck_assert_uint_eq(n, 5);
    ck_assert_ptr_eq(hs_catalog_find(t, "DB"), all[0]);
    ck_assert_ptr_eq(hs_catalog_find(t, "we"), all[1]);
    ck_assert_ptr_eq(hs_catalog_find(t, "wEb"), all[2]);
    ck_assert_ptr_eq(hs_catalog_find(t, "web-2"), all[3]);
    ck_assert_ptr_eq(hs_catalog_find(t, letters(63)), all[4]);
    ck_assert_ptr_null(hs_catalog_find(t, letters(64)));
    for (size_t i = 0; i < sizeof(unknown) / sizeof(unknown[0]); i++)
        ck_assert_ptr_null(hs_catalog_find(t, unknown[i]));
    hs_topo_destroy(t);
}

/* A letter for each result: Ready, Held down, damPed, Kept, Warning, Failing, draiNed, Down. */
static const struct {
    struct hs_topo_node node;
    const char *standings; /* when passed, damped, refused, in maintenance and warned */
} standings[] = {
    {{.flags = 0}, "RPFNW"},
    {{.is_drained = true}, "NNNNN"},
    {{.is_doubted = true}, "DDDDD"},
    {{.is_doubted = true, .is_kept = true}, "KFFNF"},
    {{.is_doubted = true, .is_unstable = true}, "HHDDD"},
    {{.is_doubted = true, .is_unstable = true, .is_drained = true}, "DDDDD"},
    {{.flags = HS_NODE_FAIL, .is_unstable = true}, "DDDDD"},
};

TEST(a_standing_follows_from_the_member_and_the_result, .loops = ROWS(standings))
{
    static const uint16_t results[] = {HS_CHECK_PASSED, HS_CHECK_FLAPS, HS_CHECK_REFUSED,
                                       HS_CHECK_MAINTENANCE, HS_CHECK_WARNED};
    char got[6] = "";
    for (size_t k = 0; k < 5; k++)
        got[k] = "RHPKWFND"[catalog_standing(&standings[_i].node, results[k])];
    ck_assert_str_eq(got, standings[_i].standings);
}

TEST(an_instance_is_described_from_a_plain_list_or_from_definitions)
{
    struct hs_topo *t = two_members();
    struct hs_description d;
    t->nodes[0].services = "db 1 0\nweb 80 3\n";
    ck_assert(hs_catalog_describe(t, 0, 1, &d));
    ck_assert_str_eq(text_of(d.definition.fields), "service=web|id=web|port=80|check=service:web|");
    ck_assert(d.definition.port == 80 && d.results[0] == 3);
    ck_assert(!hs_catalog_describe(t, 0, 2, &d));
    define(t, 1, "service=longer|id=a|port=1|check=a|service=Web|id=b|port=81|check=b|check=c|",
           (const uint16_t[]){2, 0, 4});
    ck_assert(hs_catalog_describe(t, 1, 0, &d) && hs_catalog_describe(t, 1, 1, &d));
    ck_assert_str_eq(d.service.name, "web");
    ck_assert_str_eq(d.definition.name, "Web");
    ck_assert(d.service.port == 81 && d.service.result == 4);
    ck_assert(d.results[0] == 0 && d.results[1] == 4);
    ck_assert(!hs_catalog_describe(t, 1, 2, &d));
    hs_topo_destroy(t);
}

static size_t work_for(const struct hs_topo *t, const char *tag, size_t enough)
{
    struct hs_tag_keys keys = {0};
    uint32_t n;
    const struct hs_catalog_service *const *all = hs_catalog_select(t, NULL, &n);
    if (tag != NULL)
        hs_tag_keys_add(&keys, tag, strlen(tag));
    return hs_catalog_work(all, n, &keys, enough);
}

TEST(the_work_of_a_listing_follows_the_instances_with_its_tag)
{
    struct hs_topo *t = successor(NULL);
    struct hs_tag_keys rare = {0};
    for (uint32_t i = 0; i < NODES; i++)
        t->nodes[t->nodes_n++] = member(i, "");
    for (uint32_t i = 0; i < NODES; i++)
        define(t, i,
               i == 7 ? "service=db|id=a|port=1|check=a|service=web|id=b|port=2|tag=rare|check=b|"
                      : "service=db|id=a|port=1|check=a|service=web|id=b|port=2|tag=usual|check=b|",
               (const uint16_t[]){0, 0});
    t = publish(NULL, t);
    hs_tag_keys_add(&rare, "RARE", 4);
    ck_assert(hs_service_may_have_tags(hs_catalog_find(t, "web"), &rare));
    ck_assert(!hs_service_may_have_tags(hs_catalog_find(t, "db"), &rare));
    ck_assert_uint_eq(work_for(t, NULL, 1000), 2 * (size_t)NODES);
    ck_assert_uint_eq(work_for(t, NULL, 10), NODES);
    ck_assert_uint_ge(work_for(t, "usual", 1000), NODES - 1);
    ck_assert(work_for(t, "rare", 1000) >= 1 && work_for(t, "rare", 1000) <= 4);
    ck_assert_uint_eq(work_for(t, "none", 1000), 0);
    hs_topo_destroy(t);
}

static const struct {
    const char *name, *nodes;
    bool exists;
} lookups[] = {
    {"a", "3 0 1 ", true},        {"b.a", "2 ", true},   {"x-eu", "4 ", true},
    {"h.rack.eu", "5 ", true},    {"rack.eu", "", true}, {"eu", "", true},
    {"00000007baaa", "7 ", true}, {"u", "", false},      {"ack.eu", "", false},
    {"00000007baa", "", false},   {"c.a", "", false},    {"zz", "", false},
    {"rack.et", "", false},       {"us", "", true},      {"ur", "", false},
    {"x.h.rack.eu", "", false},
};

TEST(members_are_found_by_name_or_id_and_a_parent_domain_exists, .loops = ROWS(lookups))
{
    static const char *const nodenames[] = {"a", "A", "b.a", "a", "x-eu", "H.Rack.eu", "y.us", ""};
    const char *name = lookups[_i].name;
    struct hs_topo *t = successor(NULL);
    char got[32] = "";
    uint32_t n = 7;
    bool exists = true;
    ck_assert(hs_catalog_members(t, name, strlen(name), &n, &exists) == NULL && n == 0 && !exists);
    for (; t->nodes_n < 8; t->nodes_n++) {
        t->nodes[t->nodes_n] = member(t->nodes_n, "");
        t->nodes[t->nodes_n].nodename = nodenames[t->nodes_n];
    }
    snprintf(t->nodes[0].ip, HS_IP_LEN, "%s", t->nodes[1].ip);
    snprintf(t->nodes[3].ip, HS_IP_LEN, "10.0.0.0");
    t = publish(NULL, t);
    ck_assert_uint_eq(t->catalog->names.n, 15);
    const struct hs_instance *v = hs_catalog_members(t, name, strlen(name), &n, &exists);
    for (uint32_t i = 0; i < n; i++)
        snprintf(got + strlen(got), 8, "%u ", v[i].node);
    ck_assert_str_eq(got, lookups[_i].nodes);
    ck_assert_int_eq(exists, lookups[_i].exists);
    hs_topo_destroy(t);
}

/* Members 0 and 2 have one name, and member 1 has another. */
static const struct {
    uint16_t own_flags, other_flags, other_cport;
    bool shares_ip, has_namesake, is_namesake, is_replaced;
} twins[] = {
    {0, 0, 0, true, true, true, false},
    {0, HS_NODE_FAIL, 0, true, false, true, false},
    {HS_NODE_FAIL, HS_NODE_FAIL, 0, true, false, false, false},
    {HS_NODE_FAIL, 0, 0, true, true, false, true},
    {HS_NODE_FAIL, 0, 1, true, true, false, false},
    {HS_NODE_FAIL, 0, 0, false, true, false, false},
};

TEST(a_namesake_is_in_service_and_replaces_a_member_at_its_own_address, .loops = ROWS(twins))
{
    struct hs_topo *t = successor(NULL);
    for (; t->nodes_n < 3; t->nodes_n++) {
        t->nodes[t->nodes_n] = member(twins[_i].shares_ip ? 16 * t->nodes_n : t->nodes_n, "");
        t->nodes[t->nodes_n].nodename = t->nodes_n == 1 ? "other" : "twin";
    }
    t->nodes[2].nodename = "TWIN";
    t->nodes[0].flags = twins[_i].own_flags;
    t->nodes[2].flags = twins[_i].other_flags;
    t->nodes[2].cport = twins[_i].other_cport;
    t = publish(NULL, t);
    ck_assert_int_eq(hs_catalog_has_namesake(t, 0), twins[_i].has_namesake);
    ck_assert_int_eq(hs_catalog_has_namesake(t, 2), twins[_i].is_namesake);
    ck_assert(!hs_catalog_has_namesake(t, 1));
    ck_assert_int_eq(hs_catalog_is_replaced(t, 0), twins[_i].is_replaced);
    uint64_t own = hs_wire_id_hash(0, t->nodes[0].id.hex);
    uint64_t other = hs_wire_id_hash(0, t->nodes[2].id.hex);
    ck_assert_uint_eq(hs_catalog_namesakes(t),
                      twins[_i].has_namesake * own + twins[_i].is_namesake * other +
                          twins[_i].is_replaced * hs_wire_mix(own, 1) +
                          hs_catalog_is_replaced(t, 2) * hs_wire_mix(other, 1));
    hs_topo_destroy(t);
}

FIXTURE(.teardown = ck_heap_is_empty, .timeout_s = 60);
