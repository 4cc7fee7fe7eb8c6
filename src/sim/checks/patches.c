/* patches.c - the checker of a fleet's snapshots: a patch misses no change.
 *
 * One node publishes as the owner does, with two topologies that take turns. After each of its
 * steps, the result must show what a complete snapshot shows. Any change that lacks a call of
 * core_node_changed() fails here.
 */
#include "sim_int.h"

enum { NODES_MAX = 300, TEXT_BYTES = 16 * HS_TOPO_NODE_TEXTS_MAX };

struct patches {
    struct hs_core_places places;
    struct hs_topo *seen, *spare;
    uint32_t node, life; /* of the process that the places belong to */
    bool is_placed;
};

void patches_destroy(struct hs_sim *s)
{
    if (s->patches == NULL)
        return;
    hs_topo_destroy(s->patches->seen);
    hs_topo_destroy(s->patches->spare);
    hs_free(s->patches);
}

static struct patches *create(const struct hs_sim *s)
{
    struct patches *p = hs_reserve(sizeof(*p));

    HS_ASSERT(p != NULL);
    p->seen = hs_topo_create(s->scratch->nodes_max, 0, s->scratch->strings_max + TEXT_BYTES);
    p->spare = hs_topo_create(s->scratch->nodes_max, 0, s->scratch->strings_max + TEXT_BYTES);
    HS_ASSERT(p->seen != NULL && p->spare != NULL);
    return p;
}

static void publish(struct hs_sim *s, struct patches *p)
{
    struct hs_core *core = s->nodes[p->node].core;
    struct hs_topo *t = p->spare;

    hs_topo_follow(t, p->seen);
    if (!p->is_placed || !hs_core_topology_patch(core, clocks_now(s, p->node), &p->places, t))
        hs_core_topology_placed(core, clocks_now(s, p->node), &p->places, t);
    t->base_serial = p->seen->serial;
    t->serial = t->base_serial + 1;
    p->spare = p->seen;
    p->seen = t;
    p->is_placed = true;
}

static bool is_same(const struct hs_topo_node *a, const struct hs_topo_node *b)
{
    return a->flags == b->flags && hs_topo_member_state(a) == hs_topo_member_state(b) &&
           a->is_kept == b->is_kept && a->is_unstable == b->is_unstable &&
           a->is_drained == b->is_drained && a->port == b->port && a->cport == b->cport &&
           a->config_epoch == b->config_epoch && a->fail_ms == b->fail_ms &&
           a->pfail_ms == b->pfail_ms && memcmp(&a->keys, &b->keys, sizeof(a->keys)) == 0 &&
           strcmp(a->ip, b->ip) == 0 && strcmp(a->nodename, b->nodename) == 0 &&
           strcmp(a->hostname, b->hostname) == 0 && strcmp(a->zone, b->zone) == 0 &&
           strcmp(hs_topo_tags(a), hs_topo_tags(b)) == 0 &&
           strcmp(hs_topo_services(a), hs_topo_services(b)) == 0;
}

static bool has_node(const struct hs_topo *t, const struct hs_topo_node *wanted)
{
    uint16_t ix = hs_topo_find(t, &wanted->id);

    for (uint32_t k = 0; ix != HS_TOPO_NONE && k < t->nodes[ix].accusers_n; k++)
        HS_ASSERT(t->nodes[ix].accusers[k].node < t->nodes_n);
    return ix != HS_TOPO_NONE && is_same(&t->nodes[ix], wanted);
}

void patches_check(struct hs_sim *s, uint32_t i)
{
    if (s->opts.reap_after_ms == 0 || s->opts.nodes > NODES_MAX)
        return;
    struct patches *p = s->patches = s->patches != NULL ? s->patches : create(s);

    if (!s->nodes[p->node].running || s->nodes[p->node].life != p->life) {
        p->node = i;
        p->life = s->nodes[i].life;
        p->places.n = 0;
        p->is_placed = false;
    }
    if (i != p->node)
        return;
    if (!hs_core_has_places(s->nodes[i].core)) {
        p->is_placed = false;
        return;
    }
    if (p->is_placed && p->seen->version == hs_core_version(s->nodes[i].core))
        return;
    publish(s, p);
    const struct hs_topo *whole = view_of(s, i);

    for (uint32_t k = 0; k < whole->nodes_n; k++) {
        if (p->seen->nodes_n != whole->nodes_n || !has_node(p->seen, &whole->nodes[k])) {
            violation(s, i, "its snapshot misses a change of %.12s", whole->nodes[k].id.hex);
            return;
        }
    }
}
