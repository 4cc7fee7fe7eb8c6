/* view.c - what nodes believe, asked through the core's interface only, and whether
 * they believe the same.
 */
#include "sim_int.h"

/* ---- who is who ---- */

static uint32_t id_slot(const struct hs_sim *s, const void *id)
{
    return (uint32_t)(hs_get64(id) * 0x9e3779b97f4a7c15U >> 40) & s->ids_mask;
}

void ids_add(struct hs_sim *s, const struct hs_node_id *id, uint32_t node)
{
    uint32_t k = id_slot(s, id);

    while (s->ids[k] != 0 && memcmp(&s->id_keys[k], id, HS_ID_LEN) != 0)
        k = (k + 1) & s->ids_mask;
    s->ids[k] = node + 1;
    s->id_keys[k] = *id;
}

/* HS_NIL for an id of nobody, such as a handshake's. */
uint32_t ids_find(const struct hs_sim *s, const void *id)
{
    uint32_t k = id_slot(s, id);

    while (s->ids[k] != 0) {
        if (memcmp(&s->id_keys[k], id, HS_ID_LEN) == 0)
            return s->ids[k] - 1;
        k = (k + 1) & s->ids_mask;
    }
    return HS_NIL;
}

/* ---- one view ---- */

/* Valid until the next call, and the caller's until then. */
struct hs_topo *view_of(struct hs_sim *s, uint32_t i)
{
    struct hs_topo *t = s->scratch;
    uint32_t nodes, open, strings;

    hs_core_topo_need(s->nodes[i].core, &nodes, &open, &strings);
    HS_ASSERT(nodes <= t->nodes_max && open <= t->open_max && strings <= t->strings_max);
    t->strings_n = t->migrating_n = t->importing_n = 0;
    hs_core_topology(s->nodes[i].core, clocks_now(s, i), t);
    return t;
}

const struct hs_topo *hs_sim_view(struct hs_sim *s, uint32_t *node)
{
    for (uint32_t i = 0; i < s->opts.nodes; i++) {
        uint32_t at = (*node + i) % s->opts.nodes;
        if (s->nodes[at].running) {
            *node = at;
            return view_of(s, at);
        }
    }
    return NULL;
}

static struct hs_topo *view_copy(struct hs_sim *s, uint32_t i)
{
    uint32_t nodes, open, strings;
    struct hs_topo *t;

    hs_core_topo_need(s->nodes[i].core, &nodes, &open, &strings);
    t = hs_topo_create(nodes, open, strings);
    HS_ASSERT(t != NULL);
    hs_core_topology(s->nodes[i].core, clocks_now(s, i), t);
    return t;
}

uint32_t view_known(const struct hs_sim *s, uint32_t i)
{
    uint32_t nodes, open, strings;

    hs_core_topo_need(s->nodes[i].core, &nodes, &open, &strings);
    return nodes;
}

bool view_is_member(const struct hs_sim *s, uint32_t i)
{
    return s->nodes[i].running && view_known(s, i) > 1;
}

uint32_t view_master_of(struct hs_sim *s, uint32_t i)
{
    const struct hs_topo *t = view_of(s, i);
    uint16_t m = t->nodes[0].master;

    return m == HS_TOPO_NONE ? HS_NIL : ids_find(s, &t->nodes[m].id);
}

bool view_is_master(struct hs_sim *s, uint32_t i)
{
    return (view_of(s, i)->nodes[0].flags & HS_NODE_MASTER) != 0;
}

/* The flags of a node in a view, or 0 if the view lacks that node. */
uint32_t view_flags(const struct hs_sim *s, const struct hs_topo *t, uint32_t about)
{
    uint16_t k = hs_topo_find(t, &s->nodes[about].id);

    return k == HS_TOPO_NONE ? 0 : t->nodes[k].flags;
}

/* ---- all views ---- */

static uint64_t mix(uint64_t h)
{
    h = (h ^ h >> 32) * 0xd6e8feb86659fd93U;
    return (h ^ h >> 32) * 0xd6e8feb86659fd93U;
}

static uint64_t id_hash(const struct hs_node_id *id)
{
    uint64_t h = 0;

    for (int k = 0; k < HS_ID_LEN; k += 8)
        h = mix(h ^ hs_get64((const uint8_t *)id->hex + k));
    return h;
}

enum { AT_ONCE = 32, LONG_RUN = 512 }; /* slots that are compared together */

/* Without a branch, so that it becomes a few wide instructions. */
static bool all_are(const uint16_t *owners, uint16_t owner)
{
    uint16_t differs = 0;

    for (uint32_t k = 0; k < AT_ONCE; k++)
        differs |= (uint16_t)(owners[k] ^ owner);
    return differs == 0;
}

/* The first slot after this one that has another owner; HS_SLOTS if none. */
uint32_t view_run_end(const struct hs_topo *t, uint32_t slot)
{
    const uint16_t owner = t->owner[slot];

    for (slot++; slot % AT_ONCE != 0; slot++)
        if (t->owner[slot] != owner)
            return slot;
    /* Small clusters have long runs, and memcmp() is the fastest way through them. */
    while (slot + LONG_RUN <= HS_SLOTS &&
           memcmp(&t->owner[slot - 1], &t->owner[slot], LONG_RUN * sizeof(owner)) == 0)
        slot += LONG_RUN;
    while (slot < HS_SLOTS && all_are(&t->owner[slot], owner))
        slot += AT_ONCE;
    while (slot < HS_SLOTS && t->owner[slot] == owner)
        slot++;
    return slot;
}

/* Of everything two nodes should say alike, whatever the order of their tables. */
static uint64_t view_hash(const struct hs_topo *t)
{
    const uint16_t compared = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_FAIL | HS_NODE_PFAIL |
                              HS_NODE_HANDSHAKE | HS_NODE_NOADDR;
    uint64_t sum = t->ok;

    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        uint64_t h = id_hash(&n->id) ^ mix(n->flags & compared) ^ mix(hs_topo_epoch(t, i) << 16);
        if (n->master != HS_TOPO_NONE)
            h ^= id_hash(&t->nodes[n->master].id) * 3;
        for (const char *c = n->ip; *c != '\0'; c++)
            h = mix(h ^ (uint8_t)*c);
        sum += mix(h);
    }
    for (uint32_t slot = 0, end; slot < HS_SLOTS; slot = end) {
        end = view_run_end(t, slot);
        if (t->owner[slot] != HS_TOPO_NONE)
            sum += mix(id_hash(&t->nodes[t->owner[slot]].id) ^ ((uint64_t)slot << 32 | (end - 1)));
    }
    return sum;
}

static uint64_t cached_hash(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];
    uint64_t version = hs_core_version(n->core) << 16 | (n->life & 0xffff);

    if (n->hash_version != version) {
        n->hash = view_hash(view_of(s, i));
        n->hash_version = version;
    }
    return n->hash;
}

/* Starts with the node that differed last time: while views differ, looking
 * costs two of them. */
bool view_agree(struct hs_sim *s)
{
    uint64_t first = 0;
    bool have = false;

    for (uint32_t k = 0; k < s->n; k++) {
        uint32_t i = (k == 0 ? 0 : k - 1 + s->agree_cursor) % s->n;
        if (!s->nodes[i].running)
            continue;
        uint64_t h = cached_hash(s, i);
        if (!have) {
            first = h;
            have = true;
        } else if (h != first) {
            s->agree_cursor = i;
            return false;
        }
    }
    return true;
}

static bool node_differs(const struct hs_topo *a, uint32_t i, const struct hs_topo *b, uint32_t k)
{
    const struct hs_topo_node *x = &a->nodes[i], *y = &b->nodes[k];
    const uint16_t compared = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_FAIL | HS_NODE_PFAIL |
                              HS_NODE_HANDSHAKE | HS_NODE_NOADDR;

    return ((x->flags ^ y->flags) & compared) != 0 || hs_topo_epoch(a, i) != hs_topo_epoch(b, k) ||
           x->slots_n != y->slots_n || strcmp(x->ip, y->ip) != 0;
}

/* Where two views differ first, for a person. */
static void tell(struct hs_sim *s, uint32_t by, const struct hs_topo *a, uint32_t than,
                 const struct hs_topo *b, char *why, size_t n)
{
    snprintf(why, n, "node %u says %s, knows %u; node %u says %s, knows %u", by,
             a->ok ? "ok" : "down", a->nodes_n, than, b->ok ? "ok" : "down", b->nodes_n);
    for (uint32_t i = 0; i < a->nodes_n; i++) {
        uint16_t k = hs_topo_find(b, &a->nodes[i].id);
        if (k == HS_TOPO_NONE) {
            snprintf(why, n, "node %u knows %u (flags %u), node %u does not", by,
                     ids_find(s, &a->nodes[i].id), a->nodes[i].flags, than);
            return;
        }
        if (node_differs(a, i, b, k)) {
            const struct hs_topo_node *x = &a->nodes[i], *y = &b->nodes[k];
            snprintf(why, n,
                     "of node %u, node %u says flags %u, epoch %llu, %u slots, %s; "
                     "node %u says flags %u, epoch %llu, %u slots, %s",
                     ids_find(s, &x->id), by, x->flags, (unsigned long long)hs_topo_epoch(a, i),
                     x->slots_n, x->ip, than, y->flags, (unsigned long long)hs_topo_epoch(b, k),
                     y->slots_n, y->ip);
            return;
        }
    }
}

/* Why view_agree() has just said no. */
void view_difference(struct hs_sim *s, char *why, size_t n)
{
    uint32_t by = 0, than = s->agree_cursor;

    while (by < s->n && (!s->nodes[by].running || by == than))
        by++;
    if (by < s->n && s->nodes[than].running) {
        struct hs_topo *a = view_copy(s, by);
        tell(s, by, a, than, view_of(s, than), why, n);
        hs_topo_destroy(a);
    }
}

bool hs_sim_differs(struct hs_sim *s, char why[HS_SIM_ERROR_MAX])
{
    if (view_agree(s))
        return false;
    why[0] = '\0';
    view_difference(s, why, HS_SIM_ERROR_MAX);
    return true;
}

/* Does every running node hold all of these for failed? */
bool view_all_fail(struct hs_sim *s, const uint8_t *suspects)
{
    for (uint32_t k = 0; k < s->n; k++) {
        uint32_t i = (k + s->fail_cursor) % s->n;
        if (!s->nodes[i].running || suspects[i] != 0)
            continue;
        const struct hs_topo *t = view_of(s, i);
        for (uint32_t j = 0; j < t->nodes_n; j++) {
            uint32_t who = ids_find(s, &t->nodes[j].id);
            if (who != HS_NIL && suspects[who] != 0 && (t->nodes[j].flags & HS_NODE_FAIL) == 0) {
                s->fail_cursor = i;
                return false;
            }
        }
    }
    return true;
}

/* Does every running node hold every slot for owned by a running master? */
bool view_covered(struct hs_sim *s)
{
    for (uint32_t i = 0; i < s->n; i++) {
        if (!s->nodes[i].running)
            continue;
        const struct hs_topo *t = view_of(s, i);
        for (uint32_t slot = 0; slot < HS_SLOTS; slot = view_run_end(t, slot)) {
            if (t->owner[slot] == HS_TOPO_NONE)
                return false;
            const struct hs_topo_node *n = &t->nodes[t->owner[slot]];
            uint32_t who = (n->flags & HS_NODE_FAIL) != 0 ? HS_NIL : ids_find(s, &n->id);
            if (who == HS_NIL || !s->nodes[who].running)
                return false;
        }
    }
    return true;
}

enum { LEADS = 1, FOLLOWED = 2 };

/* Who runs and is a master, and whom a running replica follows, by their own account. */
static void find_roles(struct hs_sim *s, uint8_t *roles)
{
    for (uint32_t i = 0; i < s->n; i++) {
        uint32_t master = s->nodes[i].running ? view_master_of(s, i) : HS_NIL;
        if (master != HS_NIL)
            roles[master] |= FOLLOWED;
        else if (s->nodes[i].running)
            roles[i] |= LEADS;
    }
}

/* Do most of the voters that this view has run? */
static bool can_elect(const struct hs_sim *s, const struct hs_topo *t, const uint8_t *roles)
{
    uint32_t voters = 0, running = 0;

    for (uint32_t k = 0; k < t->nodes_n; k++) {
        uint32_t who = t->nodes[k].slots_n > 0 ? ids_find(s, &t->nodes[k].id) : HS_NIL;
        voters += who != HS_NIL;
        running += who != HS_NIL && (roles[who] & LEADS) != 0;
    }
    return running > voters / 2;
}

/* Does whose view this is follow a master that is gone? */
static bool is_candidate(const struct hs_sim *s, const struct hs_topo *t, const uint8_t *roles)
{
    uint16_t master = t->nodes[0].master;
    uint32_t who = master == HS_TOPO_NONE ? HS_NIL : ids_find(s, &t->nodes[master].id);

    return who != HS_NIL && (roles[who] & LEADS) == 0;
}

/* Is that owner of a slot what it should be: a master that runs and is not held for
 * failed, or dead with all its replicas? */
static bool is_settled(const struct hs_topo_node *owner, uint8_t roles)
{
    return (roles & LEADS) != 0 ? (owner->flags & HS_NODE_FAIL) == 0 : (roles & FOLLOWED) == 0;
}

/* Has every dead master that a running replica follows a successor, and do all name the
 * same? Slots of a master that died with its replicas are nobody's. True also where most
 * masters are dead: nobody can be elected then. A candidate counts them by its own view; who
 * was away may never have heard of masters that died meanwhile, and thinks better of it. */
bool view_replaced(struct hs_sim *s, char *why, size_t n)
{
    uint8_t *roles = must(hs_alloc(s->n));
    uint32_t owners[HS_SLOTS], first = HS_NIL;
    bool possible = false, hopeless = false, replaced = true;

    find_roles(s, roles);
    for (uint32_t i = 0; i < s->n; i++) {
        if (!s->nodes[i].running)
            continue;
        const struct hs_topo *t = view_of(s, i);
        first = first == HS_NIL ? i : first;
        bool has_majority = can_elect(s, t, roles);
        possible = possible || has_majority;
        hopeless = hopeless || (!has_majority && is_candidate(s, t, roles));
        for (uint32_t slot = 0; slot < HS_SLOTS; slot++) {
            uint16_t k = t->owner[slot];
            uint32_t who = k == HS_TOPO_NONE ? HS_NIL : ids_find(s, &t->nodes[k].id);
            uint32_t owner = who != HS_NIL && (roles[who] & LEADS) != 0 ? who : HS_NIL;
            owners[slot] = i == first ? owner : owners[slot];
            if (replaced && (owner != owners[slot] ||
                             (who != HS_NIL && !is_settled(&t->nodes[k], roles[who])))) {
                snprintf(why, n, "node %u says that slot %u is node %d's", i, slot, (int)who);
                replaced = false;
            }
        }
    }
    hs_free(roles);
    return replaced || !possible || hopeless;
}
