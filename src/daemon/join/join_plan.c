/* join_plan.c - which seeds are safe to meet. Pure.
 *
 * A node that meets two clusters merges them. Where both have assigned the same slots, the masters
 * with the lower epochs become replicas and lose their keys. So seeds are grouped into clusters
 * first: two views that share a node id describe one cluster. Fresh nodes have no slots, and merge
 * freely.
 */
#include "join_int.h"

void join_view_add(struct join_view *v, const void *id)
{
    uint64_t hash = hs_hash(id, HS_ID_LEN);
    for (uint32_t i = 0; i < v->ids_n; i++)
        if (v->ids[i] == hash)
            return;
    if (v->ids_n < JOIN_IDS_MAX)
        v->ids[v->ids_n++] = hash;
}

static bool share_a_node(const struct join_view *a, const struct join_view *b)
{
    for (uint32_t i = 0; i < a->ids_n; i++)
        for (uint32_t k = 0; k < b->ids_n; k++)
            if (a->ids[i] == b->ids[k])
                return true;
    return false;
}

static bool share_a_slot(const struct join_view *a, const struct join_view *b)
{
    for (size_t i = 0; i < HS_SLOTS_BYTES; i++)
        if ((a->slots[i] & b->slots[i]) != 0)
            return true;
    return false;
}

bool join_view_has_slots(const struct join_view *v)
{
    return share_a_slot(v, v);
}

static bool has_all_slots(const struct join_view *v)
{
    for (size_t i = 0; i < HS_SLOTS_BYTES; i++)
        if (v->slots[i] != UINT8_MAX)
            return false;
    return true;
}

/* A watch-only node must not connect any two groups of servers, with slots or without. Other
 * nodes may still assemble a cluster from parts whose slots do not overlap. */
bool join_is_binding(const struct joiner *self, const struct seed *s)
{
    if (self->is_watch_only)
        return join_view_has_slots(&s->view) || (!s->is_hearsay && s->view.ids_n > 1);
    return has_all_slots(&s->view);
}

/* Entry n stands for this node. */
struct groups {
    const struct joiner *self;
    const struct seed *seeds;
    uint32_t n;
    uint32_t of[JOIN_SEEDS_MAX + 1]; /* equal numbers: one cluster */
};

static const struct join_view *view_of(const struct groups *g, uint32_t i)
{
    return i == g->n ? &g->self->view : &g->seeds[i].view;
}

static bool takes_part(const struct groups *g, uint32_t i)
{
    return i == g->n || g->seeds[i].verdict == JOIN_ASKED;
}

static bool binds(const struct groups *g, uint32_t i)
{
    const struct joiner *self = g->self;
    if (i < g->n)
        return join_is_binding(self, &g->seeds[i]);
    return self->is_settled ||
           (self->is_watch_only ? join_view_has_slots(&self->view) : has_all_slots(&self->view));
}

static void form_groups(struct groups *g)
{
    for (uint32_t i = 0; i <= g->n; i++) {
        g->of[i] = i;
        for (uint32_t k = 0; k < i && takes_part(g, i); k++) {
            uint32_t merged = g->of[k];
            if (merged == i || !takes_part(g, k) || !share_a_node(view_of(g, i), view_of(g, k)))
                continue;
            for (uint32_t m = 0; m < i; m++)
                g->of[m] = g->of[m] == merged ? i : g->of[m];
        }
    }
}

/* Whether i and k are of two clusters that must not be merged. */
static bool clash(const struct groups *g, uint32_t i, uint32_t k)
{
    const struct join_view *a = view_of(g, i), *b = view_of(g, k);
    if (!takes_part(g, i) || !takes_part(g, k) || g->of[i] == g->of[k])
        return false;
    return share_a_slot(a, b) || (binds(g, i) && (binds(g, k) || join_view_has_slots(b))) ||
           (binds(g, k) && join_view_has_slots(a));
}

/* An entry that clashes with any member of i's group, this node's group first; or HS_NIL. */
static uint32_t rival_of(const struct groups *g, uint32_t i)
{
    uint32_t rival = HS_NIL;
    for (uint32_t m = 0; m < g->n; m++)
        for (uint32_t k = 0; k <= g->n && g->of[m] == g->of[i]; k++)
            if ((rival == HS_NIL || g->of[k] == g->of[g->n]) && clash(g, m, k))
                rival = k;
    return rival;
}

static enum join_verdict decide(const struct groups *g, uint32_t i, uint32_t *other)
{
    bool group_binds = false, any_binds = false, own_binds = false;
    if (g->of[i] == g->of[g->n])
        return JOIN_MEET;
    *other = rival_of(g, i);
    if (*other != HS_NIL)
        return g->of[*other] == g->of[g->n] ? JOIN_FOREIGN : JOIN_CONFLICT;
    for (uint32_t k = 0; k <= g->n; k++) {
        bool is_binding = takes_part(g, k) && binds(g, k);
        any_binds = any_binds || is_binding;
        group_binds = group_binds || (is_binding && g->of[k] == g->of[i]);
        own_binds = own_binds || (is_binding && g->of[k] == g->of[g->n]);
    }
    if (group_binds)
        return JOIN_MEET;
    if (g->self->is_named && (own_binds || !any_binds))
        return JOIN_MEET; /* the seed has our name and no slots, as after the loss of its disk */
    if (own_binds && g->seeds[i].view.ids_n > 1)
        return JOIN_FOREIGN;
    /* redis-cli --cluster create refuses a server that already knows another node. */
    if (any_binds || (g->self->is_watch_only && !g->seeds[i].is_hearsay))
        return JOIN_EMPTY;
    return JOIN_MEET;
}

void join_plan(const struct joiner *self, struct seed *seeds, uint32_t n)
{
    struct groups g = {.self = self, .seeds = seeds, .n = n};
    enum join_verdict verdicts[JOIN_SEEDS_MAX];
    HS_ASSERT(n <= JOIN_SEEDS_MAX);
    for (uint32_t i = 0; i < n; i++)
        if (seeds[i].verdict == JOIN_ASKED && seeds[i].is_monitor != self->is_monitor)
            seeds[i].verdict = JOIN_OTHER_MODE;
    form_groups(&g);
    for (uint32_t i = 0; i < n; i++)
        verdicts[i] = takes_part(&g, i) ? decide(&g, i, &seeds[i].other) : seeds[i].verdict;
    for (uint32_t i = 0; i < n; i++)
        seeds[i].verdict = verdicts[i];
}
