/* view.c - a topology with an index by node ID, and the questions asked of one view. */
#include "view.h"

#include <string.h>

struct view *view_create(uint32_t nodes_max, uint32_t open_max, uint32_t strings_max)
{
    uint32_t index_n = 16;
    while (index_n < 2 * nodes_max)
        index_n *= 2;
    struct view *v = hs_alloc(sizeof(*v) + index_n * sizeof(v->index[0]));
    if (v == NULL)
        return NULL;
    v->topo = hs_topo_create(nodes_max, open_max, strings_max);
    if (v->topo == NULL) {
        hs_free(v);
        return NULL;
    }
    v->topo->is_monitored = true;
    v->self = HS_TOPO_NONE;
    v->index_mask = index_n - 1;
    return v;
}

void view_destroy(struct view *v)
{
    if (v != NULL)
        hs_topo_destroy(v->topo);
    hs_free(v);
}

static uint64_t mix(uint64_t h, uint64_t word)
{
    h = (h ^ word) * 0x9e3779b97f4a7c15U;
    return h ^ (h >> 32);
}

static uint64_t mix_bytes(uint64_t h, const void *p, size_t n)
{
    uint64_t word = 0;
    const char *at = p;
    for (; n >= sizeof(word); n -= sizeof(word), at += sizeof(word)) {
        memcpy(&word, at, sizeof(word));
        h = mix(h, word);
    }
    word = 0;
    memcpy(&word, at, n);
    return mix(h, word);
}

static uint64_t mix_text(uint64_t h, const char *text)
{
    return mix_bytes(h, text, strlen(text));
}

/* The entry of that ID, or the free entry where it belongs. */
static uint32_t place_of(const struct view *v, const struct hs_node_id *id)
{
    uint32_t at = (uint32_t)mix_bytes(0, id, sizeof(*id)) & v->index_mask;
    while (v->index[at] != 0 && memcmp(&v->topo->nodes[v->index[at] - 1].id, id, sizeof(*id)) != 0)
        at = (at + 1) & v->index_mask;
    return at;
}

uint16_t view_find(const struct view *v, const struct hs_node_id *id)
{
    uint16_t entry = v->index[place_of(v, id)];
    return entry == 0 ? HS_TOPO_NONE : (uint16_t)(entry - 1);
}

struct hs_topo_node *view_add(struct view *v, const struct hs_node_id *id)
{
    struct hs_topo *t = v->topo;
    uint32_t at = place_of(v, id);
    HS_ASSERT(t->nodes_n < t->nodes_max);
    HS_ASSERT(v->index[at] == 0);
    struct hs_topo_node *n = &t->nodes[t->nodes_n++];
    v->index[at] = (uint16_t)t->nodes_n;
    n->id = *id;
    n->master = HS_TOPO_NONE;
    n->hostname = n->nodename = n->client_ipv4 = n->client_ipv6 = n->zone = "";
    return n;
}

uint64_t view_digest(const struct hs_topo *t)
{
    uint64_t h = mix_bytes(t->ok, t->owner, sizeof(t->owner));
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        const uint16_t small[] = {n->flags, n->master,     n->port,           n->tls_port,
                                  n->cport, n->is_foreign, n->link_to_ms != 0};
        h = mix(mix_bytes(h, &n->id, sizeof(n->id)), n->config_epoch);
        h = mix_bytes(h, small, sizeof(small));
        h = mix_text(mix_text(mix_text(h, n->ip), n->hostname), n->zone);
    }
    h = mix_bytes(h, t->migrating, t->migrating_n * sizeof(t->migrating[0]));
    return mix_bytes(h, t->importing, t->importing_n * sizeof(t->importing[0]));
}

static bool has_majority(const struct hs_topo *t)
{
    uint32_t reachable = 0;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        reachable += t->nodes[i].slots_n > 0 && (t->nodes[i].flags & VIEW_DOWN) == 0;
    return reachable > t->size / 2;
}

bool view_is_ok(const struct hs_topo *t, bool needs_full_coverage)
{
    bool is_covered = t->slots_assigned == HS_SLOTS && t->slots_fail == 0;
    return has_majority(t) && (is_covered || !needs_full_coverage);
}

bool view_is_isolated(const struct view *v)
{
    return !has_majority(v->topo);
}

void view_finish(struct view *v)
{
    struct hs_topo *t = v->topo;
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        if (n->config_epoch > t->current_epoch)
            t->current_epoch = n->config_epoch;
        t->size += n->slots_n > 0;
        t->slots_assigned += n->slots_n;
        if ((n->flags & HS_NODE_FAIL) != 0)
            t->slots_fail += n->slots_n;
        else if ((n->flags & HS_NODE_PFAIL) != 0)
            t->slots_pfail += n->slots_n;
        else
            t->slots_ok += n->slots_n;
    }
    t->ok = view_is_ok(t, true);
    v->digest = view_digest(t);
}

bool view_is_in_shard(const struct hs_topo *t, const struct hs_topo_node *n)
{
    return n->slots_n > 0 || (n->master != HS_TOPO_NONE && t->nodes[n->master].slots_n > 0);
}

/* One shared ID proves nothing: CLUSTER RESET SOFT keeps the ID, and the node may then join
 * another cluster. */
enum relation view_relation(const struct view *known, const struct view *v)
{
    const struct hs_topo *t = v->topo;
    uint32_t shared = 0;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        shared += view_find(known, &t->nodes[i].id) != HS_TOPO_NONE;
    if (shared == 1 && t->nodes_n == 1 && t->slots_assigned == 0)
        return RELATION_RESET;
    bool is_member =
        v->self != HS_TOPO_NONE && view_find(known, &t->nodes[v->self].id) != HS_TOPO_NONE;
    if (2 * shared > hs_min(known->topo->nodes_n, t->nodes_n) || (is_member && shared >= 2))
        return RELATION_SAME;
    return RELATION_FOREIGN;
}

static bool has_address(const struct hs_topo *t, const struct hs_topo_node *n)
{
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if (t->nodes[i].port == n->port && strcmp(t->nodes[i].ip, n->ip) == 0)
            return true;
    return false;
}

bool view_has_same_addresses(const struct view *known, const struct view *v)
{
    uint32_t shared = 0;
    for (uint32_t i = 0; i < v->topo->nodes_n; i++)
        shared += v->topo->nodes[i].ip[0] != '\0' && has_address(known->topo, &v->topo->nodes[i]);
    return 2 * shared > hs_min(known->topo->nodes_n, v->topo->nodes_n) &&
           (shared >= 2 || known->topo->nodes_n == 1);
}
