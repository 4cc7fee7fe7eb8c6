/* A brief report of a patched and indexed fleet equals a whole report of a copy without an index.
 */
/* test: group=compute jobs=quick,asan */
#include "hearsay/health.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

enum { NODES_MAX = 40, STEPS = 1500, CHANGES_MAX = 4 };

static struct hs_prng random_numbers;
static uint32_t trouble_in; /* one in this many traits is set */

static bool one_in(uint32_t n)
{
    return hs_prng_below(&random_numbers, n) == 0;
}

static struct hs_topo_node any_member(void)
{
    static const uint16_t troubles[] = {HS_NODE_PFAIL, HS_NODE_FAIL, HS_NODE_NOADDR,
                                        HS_NODE_HANDSHAKE};
    static uint32_t members_n;
    char id[HS_ID_LEN + 1];
    struct hs_topo_node n = {.master = HS_TOPO_NONE, .nodename = "", .ip = "10.0.0.1"};

    snprintf(id, sizeof(id), "%040x", ++members_n);
    memcpy(n.id.hex, id, HS_ID_LEN);
    n.port = (uint16_t)members_n;
    for (int i = 0; i < ROWS(troubles); i++)
        n.flags |= one_in(trouble_in) ? troubles[i] : 0;
    n.zone = n.flags != 0 || one_in(20) ? "a" : one_in(8) ? "" : "b";
    n.has_left = one_in(trouble_in);
    n.is_doubted = one_in(trouble_in);
    n.is_unstable = one_in(trouble_in);
    n.is_throttled = one_in(trouble_in);
    n.is_restarting = one_in(trouble_in);
    n.is_drained = one_in(trouble_in);
    n.link_to_ms = one_in(trouble_in);
    n.self_report = one_in(trouble_in) ? "2.0.0 3000 disk-full" : "2.1.0 3000";
    return n;
}

/* As the owner does: t takes over the nodes of `seen`, and then gets new changes. */
static void patch(struct hs_topo *t, const struct hs_topo *seen)
{
    hs_topo_follow(t, seen);
    t->base_serial = seen->serial;
    t->serial = seen->serial + 1;
    t->is_patch = !one_in(50);
    t->changed_n = 0;
    for (uint32_t n = hs_prng_below(&random_numbers, CHANGES_MAX); n > 0; n--) {
        uint32_t ix = 1 + hs_prng_below(&random_numbers, t->nodes_n);
        if (ix == NODES_MAX || (ix < t->nodes_n && one_in(t->nodes_n < NODES_MAX / 2 ? 40 : 15))) {
            t->changed[t->changed_n++] = (uint16_t)--t->nodes_n;
            continue;
        }
        t->nodes_n += ix == t->nodes_n;
        t->nodes[ix] = any_member();
        t->changed[t->changed_n++] = (uint16_t)ix;
    }
    hs_topo_update_index(t, seen);
}

static void expect_same_index(const struct hs_topo *t, const struct hs_topo *copy)
{
    ck_assert(hs_topo_has_index(t) && !hs_topo_has_index(copy));
    ck_assert_uint_eq(hs_topo_hash(t), hs_topo_hash(copy));
    for (enum hs_node_kind kind = HS_KIND_HANDSHAKE; kind < HS_KINDS; kind++)
        ck_assert_uint_eq(hs_topo_count(t, kind), hs_topo_count(copy, kind));
    for (uint32_t ix = 0; ix < NODES_MAX; ix++) {
        ck_assert_uint_eq(hs_topo_find(t, &t->nodes[ix].id), hs_topo_find(copy, &t->nodes[ix].id));
        if (ix < t->nodes_n)
            ck_assert_uint_eq(hs_topo_next_notable(t, ix), hs_topo_next_notable(copy, ix));
    }
}

static void expect_same_report(const struct hs_topo *t, const struct hs_topo *copy)
{
    static struct hs_health_report brief, whole;
    struct hs_health_node nodes[NODES_MAX];
    struct hs_health_facts f = {.topo = t, .tolerate_failed = {.n = one_in(2) ? 5 : 0}};
    uint32_t down_n = 0, n = 0;

    hs_health_assess(&f, NULL, &brief);
    f.topo = copy;
    hs_health_assess(&f, nodes, &whole);
    ck_assert_int_eq(brief.verdict, whole.verdict);
    ck_assert_str_eq(brief.summary, whole.summary);
    for (enum hs_health_code code = 0; code < HS_HEALTH_CODES; code++)
        ck_assert_uint_eq(brief.counts[code],
                          hs_health_needs_survey(code) ? 0 : whole.counts[code]);
    for (uint32_t i = 0; i < whole.problems_n; i++)
        if (!hs_health_needs_survey(whole.problems[i].code))
            ck_assert_str_eq(brief.problems[n++].evidence, whole.problems[i].evidence);
    for (uint32_t ix = 0; ix < t->nodes_n; ix++) /* no member that is down is plain */
        down_n += (t->nodes[ix].flags & HS_NODE_HANDSHAKE) == 0 &&
                  nodes[ix].state != HS_HEALTH_NODE_OK && nodes[ix].state != HS_HEALTH_NODE_LEFT;
    ck_assert_uint_eq(brief.counts[HS_HEALTH_NODE_DOWN] + brief.counts[HS_HEALTH_TOLERATED],
                      down_n);
}

TEST(after_any_changes, .loops = 4)
{
    struct hs_topo *views[2];

    hs_prng_seed(&random_numbers, (uint64_t)_i);
    trouble_in = 8U << 2 * _i;
    for (int i = 0; i < 2; i++) {
        views[i] = hs_topo_create(NODES_MAX, 0, 0);
        ck_assert_ptr_nonnull(views[i]);
        views[i]->is_fleet = views[i]->has_list = true;
    }
    views[1]->serial = 1;
    for (; views[1]->nodes_n < NODES_MAX / 2; views[1]->nodes_n++)
        views[1]->nodes[views[1]->nodes_n] = any_member();
    for (int step = 0; step < STEPS; step++) {
        struct hs_topo *t = views[step % 2];
        patch(t, views[1 - step % 2]);
        struct hs_topo *copy = hs_topo_clone(t);
        ck_assert_ptr_nonnull(copy);
        expect_same_index(t, copy);
        expect_same_report(t, copy);
        hs_topo_destroy(copy);
    }
    hs_topo_destroy(views[0]);
    hs_topo_destroy(views[1]);
}
