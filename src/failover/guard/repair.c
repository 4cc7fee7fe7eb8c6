/* repair.c - keeps the damage of a replica on record until a full sync has replaced its data.
 *
 * A restart from a snapshot and CONFIG RESETSTAT clear the server's counters, and repair nothing.
 * A full sync may pass between two polls, or while the guard is down. The record therefore names
 * the link over which the damaged copy was last fed, and the master's counts of syncs at that time.
 */
#include "guard_int.h"

static void store(struct hs_guard *g, struct node *n, const struct hs_guard_damage *d)
{
    struct hs_guard_damage *old = &n->replica.damage;
    g->memory_version += d->kind != old->kind || d->is_linked != old->is_linked ||
                         memcmp(&d->link, &old->link, sizeof(d->link)) != 0;
    *old = *d;
}

static void forget(struct hs_guard *g, struct node *n)
{
    n->replica.was_repaired |= n->replica.damage.kind != HS_GUARD_INTACT;
    store(g, n, &(struct hs_guard_damage){0});
    n->replica.gap = (struct gap){0};
}

/* Only a later full sync counts as a repair. */
void guard_record_damage(struct hs_guard *g, struct node *n, enum hs_guard_damage_kind kind)
{
    const struct hs_guard_info *i = &n->report.info;
    struct hs_guard_damage d = {.kind =
                                    kind > n->replica.damage.kind ? kind : n->replica.damage.kind,
                                .is_linked = i->link_up,
                                .link = {.run = i->run, .history = i->history}};
    if (n->is.master != HS_NIL) {
        const struct hs_guard_info *m = &g->nodes[n->is.master].report.info;
        d.link.master_run = m->run;
        d.link.full_n = m->health.full_syncs_n;
        d.link.partial_n = m->health.partial_syncs_n;
    }
    store(g, n, &d);
}

static bool has_new_link(const struct node *n)
{
    const struct hs_guard_damage *d = &n->replica.damage;
    return !d->is_linked || d->link.run != n->report.info.run ||
           d->link.history != n->report.info.history;
}

/* A partial sync to another stream keeps the old ID in master_replid2, until the next restart. */
static bool has_left_its_stream(const struct node *n)
{
    const struct hs_guard_info *i = &n->report.info;
    const struct hs_guard_link *old = &n->replica.damage.link;
    return i->run == old->run && i->history != old->history && i->former_offset < 0;
}

/* If the master has granted no partial sync since the record, the link began with a full sync. */
static void judge_new_link(struct hs_guard *g, const struct hs_guard_info *m, struct node *n)
{
    const struct hs_guard_link *old = &n->replica.damage.link;
    bool is_same = m->run == old->master_run;
    if (m->health.full_syncs_n > (is_same ? old->full_n : 0) &&
        m->health.partial_syncs_n == (is_same ? old->partial_n : 0))
        forget(g, n);
    else
        guard_record_damage(g, n, HS_GUARD_INTACT);
}

/* A replica's report shows that its link has outlasted the master's last counts. */
static void review_replica(struct hs_guard *g, struct node *n, bool was_syncing)
{
    struct hs_guard_damage d = n->replica.damage;
    if (was_syncing)
        n->replica.gap = (struct gap){0};
    if (d.kind == HS_GUARD_INTACT)
        return;
    if (!n->report.info.link_up) {
        d.is_linked = false;
        store(g, n, &d);
    } else if (was_syncing || has_left_its_stream(n)) {
        forget(g, n);
    } else if (!has_new_link(n) && n->is.master != HS_NIL &&
               g->nodes[n->is.master].report.data_at != NEVER) {
        guard_record_damage(g, n, HS_GUARD_INTACT);
    }
}

/* A replica calls itself a master while it loads its snapshot, so the view must agree. */
void guard_review_repair(struct hs_guard *g, struct node *n, bool has_synced)
{
    const struct hs_guard_info *i = &n->report.info;
    if (i->is_replica) {
        review_replica(g, n, has_synced);
        return;
    }
    if (has_synced) /* its copy is the shard's data now */
        forget(g, n);
    if (n->is.kind != HS_GUARD_MASTER || n->report.data_at != g->now)
        return;
    n->replica.gap = (struct gap){0};
    for (hs_ix ix = n->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        struct node *r = &g->nodes[ix];
        if (r->replica.damage.kind != HS_GUARD_INTACT && r->contact == CONTACT_UP &&
            r->report.info.link_up && r->report.info.history == i->history && has_new_link(r))
            judge_new_link(g, i, r);
    }
}

/* ---- across the guard's restarts and replacements ---- */

/* Each round of MEET names the next damaged replica, so a proof outlasts the guards that saw it. */
hs_ix guard_next_damaged(struct hs_guard *g)
{
    for (uint32_t i = 0; i < g->nodes_n; i++)
        if (g->nodes[++g->damage_cursor % g->nodes_n].replica.damage.kind > HS_GUARD_DOUBTED)
            return g->damage_cursor % g->nodes_n;
    return HS_NIL;
}

/* The other guard may not have seen the repair yet. */
void guard_adopt_damage(struct hs_guard *g, struct node *n)
{
    if (n != NULL && !n->replica.was_repaired && n->report.data_at != NEVER &&
        n->replica.damage.kind < HS_GUARD_REPORTED)
        guard_record_damage(g, n, HS_GUARD_REPORTED);
}

void hs_guard_recall_damage(struct hs_guard *g, const struct hs_guard_damaged *d)
{
    HS_ASSERT(d->n <= HS_GUARD_DAMAGED_MAX);
    g->recalled_damage = *d;
}

void guard_restore_damage(struct hs_guard *g, struct node *n)
{
    struct hs_guard_damaged *d = &g->recalled_damage;
    for (uint32_t i = 0; i < d->n; i++)
        if (memcmp(&d->v[i].id, &n->is.id, sizeof(n->is.id)) == 0) {
            n->replica.damage = d->v[i].damage;
            d->v[i] = d->v[--d->n];
            return;
        }
}

void hs_guard_damaged(const struct hs_guard *g, struct hs_guard_damaged *out)
{
    out->n = 0;
    if (!g->has_masters) /* the view may still lack these nodes */
        *out = g->recalled_damage;
    for (int kind = HS_GUARD_DAMAGE_KINDS - 1; kind > HS_GUARD_INTACT; kind--)
        for (const struct node *n = g->nodes; n < g->nodes + g->nodes_n; n++)
            if ((int)n->replica.damage.kind == kind && out->n < HS_GUARD_DAMAGED_MAX)
                out->v[out->n++] = (struct hs_guard_damaged_node){n->is.id, n->replica.damage};
}
