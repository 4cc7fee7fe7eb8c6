/* moves.c - slots that changed hands, as one event for each pair of owners, and
 * what that was if a replica took them from its master.
 */
#include "events_int.h"

#include <stdio.h>
#include <string.h>

enum { RANGES_TOLD = 16 }; /* of one move; "+" follows if there are more */

struct move {
    const struct hs_topo_node *from, *to; /* as of the old view and the new; NULL: nobody */
    uint32_t n, ranges_n;
    uint16_t first, last; /* of the range being read */
    char text[RANGES_TOLD * 12 + 2];
    size_t text_n;
};

struct moves {
    struct move v[EVENTS_MOVES_MAX];
    uint32_t n, beyond_n; /* beyond: slots of moves that found no room */
};

static void flush(struct move *m)
{
    if (m->n == 0 || m->ranges_n > RANGES_TOLD)
        return;
    const char *comma = m->ranges_n > 0 ? "," : "";
    char *at = m->text + m->text_n;
    size_t room = sizeof(m->text) - m->text_n;
    int n = 0;
    if (m->ranges_n == RANGES_TOLD)
        n = snprintf(at, room, ",+");
    else if (m->first == m->last)
        n = snprintf(at, room, "%s%u", comma, m->first);
    else
        n = snprintf(at, room, "%s%u-%u", comma, m->first, m->last);
    HS_ASSERT(n > 0 && (size_t)n < room);
    m->text_n += (size_t)n;
    m->ranges_n++;
}

static struct move *find(struct moves *all, const struct hs_topo_node *from,
                         const struct hs_topo_node *to)
{
    for (uint32_t i = all->n; i > 0; i--)
        if (all->v[i - 1].from == from && all->v[i - 1].to == to)
            return &all->v[i - 1];
    if (all->n == EVENTS_MOVES_MAX)
        return NULL;
    struct move *m = &all->v[all->n++];
    *m = (struct move){.from = from, .to = to};
    return m;
}

static void add(struct moves *all, const struct hs_topo_node *from, const struct hs_topo_node *to,
                uint16_t slot)
{
    struct move *m = find(all, from, to);
    if (m == NULL) {
        all->beyond_n++;
        return;
    }
    if (m->n == 0 || slot != m->last + 1) {
        flush(m);
        m->first = slot;
    }
    m->last = slot;
    m->n++;
}

static void tell_move(struct hs_events *w, struct move *m)
{
    struct line l;
    flush(m);
    line_begin(&l, HS_EVENTS_SLOTS);
    line_id(&l, "old", m->from != NULL ? &m->from->id : NULL);
    line_text(&l, "old_name", m->from != NULL ? m->from->nodename : "");
    line_id(&l, "new", m->to != NULL ? &m->to->id : NULL);
    line_text(&l, "new_name", m->to != NULL ? m->to->nodename : "");
    line_text(&l, "slots", m->text);
    line_int(&l, "n", m->n);
    events_tell(w, &l);
}

/* A failover: who took them was the replica of who had them, or who had them is the replica
 * now of who took them. If that one had slots before, it was given more: servers have a master
 * follow the one that got its last slot. */
static bool is_switch(const struct hs_events *w, const struct look *k, const struct move *m)
{
    if (m->from == NULL || m->to == NULL)
        return false;
    uint16_t from = (uint16_t)(m->from - k->old->nodes), to = (uint16_t)(m->to - k->new->nodes);
    uint16_t to_before = w->was[to], from_after = w->is[from];
    bool followed = to_before != HS_TOPO_NONE && k->old->nodes[to_before].master == from;
    bool had_slots = to_before != HS_TOPO_NONE && k->old->nodes[to_before].slots_n > 0;
    bool follows =
        !had_slots && from_after != HS_TOPO_NONE && k->new->nodes[from_after].master == to;
    return (followed || follows) && (m->to->flags & HS_NODE_SLAVE) == 0;
}

/* What the slots had before: as of the new view, if it is still a member. */
static const struct hs_topo_node *old_master(const struct hs_events *w, const struct look *k,
                                             const struct move *m)
{
    uint16_t ix = w->is[m->from - k->old->nodes];
    return ix != HS_TOPO_NONE ? &k->new->nodes[ix] : m->from;
}

/* When its process ended, as its kernel said; a child that saves may put that off. What ended in
 * this very look may have done so long before. 0: it is not known. */
static int64_t ended_ms(const struct hs_events *w, const struct look *k,
                        const struct hs_topo_node *old)
{
    int64_t at_ms = 0;
    for (uint32_t i = 0; i < EVENTS_ENDED_MAX && i < w->ended_n; i++)
        if (w->ended[i].at_ms < k->new->taken_ms &&
            memcmp(&w->ended[i].id, &old->id, sizeof(old->id)) == 0)
            at_ms = hs_max(at_ms, w->ended[i].at_ms);
    return at_ms;
}

/* When the old master was last known to work. A monitor has only the servers' word: their first
 * unanswered ping, or else their last pong. In a sparse mesh, most nodes exchange no messages with
 * the master, and rely on the node that found it down. 0 if unknown. */
static int64_t last_sign_ms(const struct hs_events *w, const struct look *k,
                            const struct hs_topo_node *old)
{
    if (k->new->is_monitored)
        return old->ping_sent_ms != 0 ? old->ping_sent_ms : old->pong_received_ms;
    if (old->mesh != HS_TOPO_FULL_MESH)
        return hs_topo_last_alive_ms(old);
    return hs_max(hs_max(old->heard_to_ms, old->heard_from_ms), ended_ms(w, k, old));
}

static bool is_running(const struct look *k, const struct hs_topo_node *n)
{
    bool is_linked = k->new->is_monitored || n->mesh != HS_TOPO_FULL_MESH ? hs_topo_is_connected(n)
                                                                          : n->link_from_ms != 0;
    return (n->flags & HS_NODE_MYSELF) != 0 || ((n->flags & EVENTS_DOWN) == 0 && is_linked);
}

/* For how long the slots had no working master; -1 if unknown. A guard's evidence comes first: it
 * is exact, and it holds even if the old master was restarted before anyone suspected it. */
static int64_t outage_ms(struct hs_events *w, const struct look *k, const struct hs_topo_node *old)
{
    struct crash crash = events_last_crash(w, &old->id);
    int64_t now = k->new->taken_ms;
    if (crash.first_sign_ms != 0 &&
        (!is_running(k, old) || now - crash.first_sign_ms < k->timeout_ms))
        return crash.replaced_after_ms >= 0 ? crash.replaced_after_ms
                                            : hs_max(0, now - crash.first_sign_ms);
    if (is_running(k, old))
        return 0;
    int64_t last = last_sign_ms(w, k, old);
    return last != 0 ? hs_max(0, now - last) : -1;
}

static void tell_gap(struct hs_events *w, struct line *l, const struct look *k,
                     const struct hs_topo_node *old, int64_t gap)
{
    int64_t heard =
        k->new->is_monitored ? old->pong_received_ms : hs_max(old->heard_to_ms, old->heard_from_ms);
    if (old->mesh != HS_TOPO_FULL_MESH)
        heard = gap == 0 ? k->new->taken_ms : last_sign_ms(w, k, old);
    if (gap >= 0)
        line_int(l, "no_master_ms", gap);
    else
        line_text(l, "no_master_ms", "");
    if (heard != 0)
        line_int(l, "silent_ms", hs_max(0, k->new->taken_ms - heard));
    else
        line_text(l, "silent_ms", "");
    EVENTS_COUNT(w, switches);
    atomic_fetch_add_explicit(&w->counters[EVENTS_no_master_ms], (uint64_t)hs_max(0, gap),
                              memory_order_relaxed);
}

static void tell_switch(struct hs_events *w, const struct look *k, const struct move *m)
{
    struct line l;
    line_begin(&l, HS_EVENTS_SWITCH_MASTER);
    line_node(&l, m->to);
    line_id(&l, "old", &m->from->id);
    line_address(&l, "old_address", m->from);
    line_id(&l, "new", &m->to->id);
    line_address(&l, "new_address", m->to);
    line_int(&l, "slots", m->n);
    line_int(&l, "epoch", (int64_t)m->to->config_epoch);
    const struct hs_topo_node *old = old_master(w, k, m);
    int64_t gap = outage_ms(w, k, old);
    tell_gap(w, &l, k, old, gap);
    hs_events_note_switch(w, &m->from->id, &m->to->id, gap);
    events_tell(w, &l);
}

/* The end of the slots that have the same owner as this one in both views. Most runs are long. */
static uint32_t run_end(const struct look *k, uint32_t slot)
{
    enum { STRIDE = 4 };
    const uint16_t *old = k->old->owner, *new = k->new->owner;
    while (slot + STRIDE < HS_SLOTS &&
           memcmp(old + slot, old + slot + 1, STRIDE * sizeof(*old)) == 0 &&
           memcmp(new + slot, new + slot + 1, STRIDE * sizeof(*new)) == 0)
        slot += STRIDE;
    return slot + 1;
}

void events_moves(struct hs_events *w, const struct look *k)
{
    struct moves all;
    all.n = all.beyond_n = 0;
    for (uint32_t s = 0, end; s < HS_SLOTS; s = end) {
        uint16_t old = k->old->owner[s], new = k->new->owner[s];
        uint16_t kept = old == HS_TOPO_NONE ? HS_TOPO_NONE : w->is[old];
        bool same = old == HS_TOPO_NONE ? new == HS_TOPO_NONE : kept != HS_TOPO_NONE &&kept == new;
        end = run_end(k, s);
        for (uint32_t moved = s; !same && moved < end; moved++)
            add(&all, old == HS_TOPO_NONE ? NULL : &k->old->nodes[old],
                new == HS_TOPO_NONE ? NULL : &k->new->nodes[new], (uint16_t)moved);
    }
    for (uint32_t i = 0; i < all.n; i++) {
        tell_move(w, &all.v[i]);
        if (is_switch(w, k, &all.v[i]))
            tell_switch(w, k, &all.v[i]);
    }
    if (all.beyond_n > 0) {
        struct line l;
        line_begin(&l, HS_EVENTS_SLOTS);
        line_int(&l, "n", all.beyond_n);
        events_tell(w, &l);
    }
}
