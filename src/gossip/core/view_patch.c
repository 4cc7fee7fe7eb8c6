/* view_patch.c - a fleet's snapshots, at a cost that depends on what has changed.
 *
 * Each node keeps its place in the topology from one snapshot to the next. The last node fills the
 * gap that a removed node leaves. A patch shows only the nodes in the ring of changes again. The
 * unversioned fields change without a mark, so each patch also compares them for a share of all
 * nodes, which covers the fleet once a second.
 */
#include "view.h"

enum { REFRESH_MS = 1000, UNVERSIONED_LEN = offsetof(struct hs_topo_node, flags) };
enum { MARK_LISTED = 1, MARK_ACCUSER = 2 }; /* in the topology's `changed`; named by another node */

bool hs_core_has_places(const struct hs_core *c)
{
    return c->protocol->has_places;
}

/* Returns the place whose node has changed. After a removal, the place v->n is vacant too. */
static uint32_t settle(const struct hs_core *c, struct hs_core_places *v, uint16_t ix)
{
    uint16_t place = v->place[ix];
    bool is_placed = place < v->n && v->node[place] == ix;

    if (!is_placed && !is_used(c, ix))
        return HS_TOPO_NONE;
    if (!is_placed) {
        place = v->place[ix] = (uint16_t)v->n++;
        v->node[place] = ix;
    } else if (!is_used(c, ix)) {
        v->node[place] = v->node[--v->n];
        v->place[v->node[place]] = place;
    }
    return place;
}

static void show_accusers(const struct hs_core *c, struct hs_core_places *v, uint32_t place,
                          struct hs_topo_node *n)
{
    uint32_t looks = c->nodes_n;

    core_show_reports(c, v->node[place], v->place, n, &looks);
    for (uint32_t k = 0; k < n->accusers_n; k++)
        v->marks[n->accusers[k].node] |= MARK_ACCUSER;
}

static void show_place(const struct hs_core *c, struct hs_core_places *v, uint32_t place,
                       struct hs_topo *t)
{
    core_show_node(c, v->node[place], v->place, t);
    core_show_moving(c, v->node[place], &t->nodes[place]);
    show_accusers(c, v, place, &t->nodes[place]);
}

void hs_core_topology_placed(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                             struct hs_topo *t)
{
    HS_ASSERT(hs_core_has_places(c));
    HS_ASSERT(t->nodes_max >= c->nodes_n);
    for (uint16_t ix = 0; ix < c->nodes_hi; ix++)
        settle(c, v, ix);
    HS_ASSERT(v->n == c->nodes_n);
    c->changes.read_n = c->changes.n;
    v->refreshed_at = now.mono;
    memset(v->marks, 0, c->nodes_hi);
    memset(t->owner, 0xff, sizeof(t->owner));
    t->strings_n = t->migrating_n = t->importing_n = t->changed_n = 0;
    t->client_ips = t->has_services = t->is_patch = false;
    for (uint32_t place = 0; place < v->n; place++)
        show_place(c, v, place, t);
    core_show_totals(c, now, v->place, t);
}

static void list_place(struct hs_core_places *v, uint32_t place, struct hs_topo *t)
{
    if (place >= t->nodes_max || (v->marks[place] & MARK_LISTED) != 0)
        return;
    v->marks[place] |= MARK_LISTED;
    t->changed[t->changed_n++] = (uint16_t)place;
}

/* Compares the unversioned fields of the next n nodes. Only a link or a suspicion changes them. */
static void refresh(const struct hs_core *c, struct hs_core_places *v, uint32_t n,
                    struct hs_topo *t)
{
    for (uint32_t i = 0; i < n; i++) {
        uint32_t place = v->refresh_ix = v->refresh_ix + 1 < v->n ? v->refresh_ix + 1 : 0;
        if (!core_has_own_details(c, v->node[place]))
            continue;
        struct hs_topo_node *node = &t->nodes[place];
        uint8_t was[UNVERSIONED_LEN];
        memcpy(was, node, sizeof(was));
        core_show_moving(c, v->node[place], node);
        show_accusers(c, v, place, node);
        if (memcmp(was, node, sizeof(was)) != 0)
            list_place(v, place, t);
    }
}

/* Shows the listed places again, and sets *refresh_n to all nodes if an accuser has lost its place.
 * False if a text does not fit. */
static bool show_listed(const struct hs_core *c, struct hs_core_places *v, struct hs_topo *t,
                        uint32_t *refresh_n)
{
    for (uint32_t i = 0; i < t->changed_n; i++) {
        uint32_t place = t->changed[i], strings_n = t->strings_n;
        struct hs_topo_node old = place < t->nodes_n ? t->nodes[place] : (struct hs_topo_node){0};
        bool stays = place < v->n && memcmp(&old.id, &c->hot[v->node[place]].id, HS_ID_LEN) == 0;
        if (!stays && (v->marks[place] & MARK_ACCUSER) != 0)
            *refresh_n = v->n;
        if (place >= v->n)
            continue;
        if (t->strings_max - strings_n < HS_TOPO_NODE_TEXTS_MAX)
            return false;
        show_place(c, v, place, t);
        hs_topo_reuse_texts(t, &t->nodes[place], old, strings_n);
    }
    return true;
}

bool hs_core_topology_patch(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                            struct hs_topo *t)
{
    struct changes *j = &c->changes;

    HS_ASSERT(hs_core_has_places(c));
    HS_ASSERT(t->nodes_n == v->n);
    if (j->n - j->read_n > CHANGES_MAX || c->nodes_n > t->nodes_max)
        return false;
    t->changed_n = 0;
    list_place(v, 0, t); /* the local node also changes with the configuration */
    for (; j->read_n < j->n; j->read_n++) {
        uint32_t before_n = v->n;
        list_place(v, settle(c, v, j->nodes[j->read_n % CHANGES_MAX]), t);
        if (v->n < before_n)
            list_place(v, v->n, t);
    }
    HS_ASSERT(v->n == c->nodes_n);
    int64_t passed_ms = sooner(hs_mono_since(now.mono, v->refreshed_at), REFRESH_MS);
    uint32_t refresh_n = (uint32_t)((passed_ms * v->n + REFRESH_MS - 1) / REFRESH_MS);
    if (!show_listed(c, v, t, &refresh_n))
        return false;
    for (uint32_t place = 0; refresh_n == v->n && place < c->nodes_hi; place++)
        v->marks[place] &= MARK_LISTED; /* the refresh marks the remaining accusers again */
    refresh(c, v, refresh_n, t);
    v->refreshed_at = now.mono;
    for (uint32_t i = 0; i < t->changed_n; i++)
        v->marks[t->changed[i]] &= MARK_ACCUSER;
    core_show_totals(c, now, v->place, t);
    t->is_patch = true;
    return true;
}
