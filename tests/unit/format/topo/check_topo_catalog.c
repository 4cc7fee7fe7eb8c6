/* check_topo_catalog.c - an updated catalog equals a new one, and a hold never empties a service.
 */
/* test: group=compute jobs=quick,asan */
#include "hearsay/catalog.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

enum { NODES = 60, ROUNDS = 1500 };

static struct hs_prng prng;

static struct hs_topo_node member(uint32_t number, const char *services)
{
    struct hs_topo_node n = {.nodename = "", .services = services};
    memset(n.id.hex, 'a', HS_ID_LEN);
    snprintf(n.id.hex, HS_CATALOG_ID_LEN, "%08x", number);
    n.id.hex[8] = 'b';
    snprintf(n.ip, sizeof(n.ip), "10.0.0.%u", number % 16);
    return n;
}

/* A copy of t, or an empty topology, as the next patch. */
static struct hs_topo *successor(const struct hs_topo *t)
{
    struct hs_topo *next = hs_topo_create(NODES, 0, 0);
    ck_assert_ptr_nonnull(next);
    if (t != NULL)
        hs_topo_follow(next, t);
    next->base_serial = t != NULL ? t->serial : 0;
    next->serial = next->base_serial + 1;
    next->has_services = true;
    return next;
}

/* Moves the catalog on to `next`, and returns `next`. */
static struct hs_topo *publish(struct hs_topo *t, struct hs_topo *next)
{
    if (t != NULL && t->catalog != NULL)
        ck_assert_ptr_nonnull(next->catalog = hs_catalog_clone(t->catalog));
    ck_assert(hs_catalog_update(&next->catalog, t, next, true));
    hs_topo_destroy(t);
    return next;
}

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

static void ck_same_list(const struct hs_instances *a, const struct hs_instances *b)
{
    ck_assert_uint_eq(a->n, b->n);
    ck_assert(a->n == 0 || memcmp(a->v, b->v, a->n * sizeof(a->v[0])) == 0);
}

static void ck_equals_a_new_catalog(const struct hs_topo *t)
{
    struct hs_catalog *fresh = NULL;
    ck_assert(hs_catalog_update(&fresh, NULL, t, true));
    ck_same_list(&fresh->names, &t->catalog->names);
    ck_assert_uint_eq(fresh->services_n, t->catalog->services_n);
    for (uint32_t i = 0; i < fresh->services_n; i++) {
        const struct hs_catalog_service *a = fresh->services[i], *b = t->catalog->services[i];
        ck_assert(b == hs_catalog_find(t, a->name) && a->digest == b->digest &&
                  a->ready_n == b->ready_n && a->kept_n == b->kept_n &&
                  a->reserve_n == b->reserve_n);
        ck_same_list(&a->instances, &b->instances);
    }
    hs_catalog_destroy(fresh);
}

START_TEST(any_sequence_of_changes_gives_the_catalog_of_the_result)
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
END_TEST

static struct hs_topo *two_members(void)
{
    struct hs_topo *t = successor(NULL);
    t->nodes[t->nodes_n++] = member(1, "db 1 0\nweb 80 0\n");
    t->nodes[t->nodes_n++] = member(2, "web 80 0\n");
    return publish(NULL, t);
}

START_TEST(a_version_changes_only_with_its_service)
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
END_TEST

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

START_TEST(a_hold_never_empties_a_service)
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
END_TEST

int main(void)
{
    Suite *s = suite_create("topo catalog");
    TCase *tc = tcase_create("catalog");
    tcase_set_timeout(tc, 60);
    tcase_add_loop_test(tc, any_sequence_of_changes_gives_the_catalog_of_the_result, 1, 3);
    tcase_add_test(tc, a_version_changes_only_with_its_service);
    tcase_add_loop_test(tc, a_hold_never_empties_a_service, 0, sizeof(holds) / sizeof(holds[0]));
    suite_add_tcase(s, tc);
    return hs_test_main(s);
}
