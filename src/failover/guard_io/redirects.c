/* redirects.c - follows each master's MOVED and ASK redirects, as a client would.
 *
 * A server routes clients by its own CLUSTER NODES, which can differ from the combined view. A
 * redirect is a dead end if its target does not accept the slot. Listings are read at different
 * times, so any slot that moves looks like a dead end once. A dead end therefore counts only when
 * later listings of both servers repeat it. The result is only shown, and is no evidence.
 */
#include "guard_io_int.h"

enum { CONFIRM_MS = 2000 }; /* for a tool to send CLUSTER SETSLOT to both servers */

struct search {
    const struct hs_guard_io_dead_end *previous;
    struct hs_guard_io_dead_end found; /* the previous slot if it is repeated, or else the first */
    bool is_repeated;
};

static bool has(const struct slot_set *set, uint32_t slot)
{
    return (set->words[slot / 64] >> slot % 64 & 1) != 0;
}

static void take_own_slots(struct redirects *own, struct hs_nodes_line self)
{
    own->owned = own->imported = (struct slot_set){0};
    for (struct hs_nodes_slots item; hs_nodes_next_slots(&self, &item);) {
        if (item.kind == HS_SLOTS_MIGRATING)
            continue;
        struct slot_set *set = item.kind == HS_SLOTS_OWNED ? &own->owned : &own->imported;
        for (uint32_t slot = item.first; slot <= item.last; slot++)
            set->words[slot / 64] |= UINT64_C(1) << slot % 64;
    }
}

/* NULL unless that server gives this guard its listing. */
static const struct redirects *redirects_of(const struct hs_guard_io *p,
                                            const struct hs_node_id *id)
{
    hs_ix ix = hs_guard_find(p->guard, id);
    bool is_listed = ix != HS_NIL && p->lanes[ix].listing.state == HS_GUARD_IO_GRANTED;
    return is_listed ? &p->lanes[ix].redirects : NULL;
}

static bool has_owner(const struct hs_guard_io *p, uint32_t slot)
{
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard); ix++)
        if (hs_guard_node(p->guard, ix)->kind == HS_GUARD_MASTER &&
            has(&p->lanes[ix].redirects.owned, slot))
            return true;
    return false;
}

static void add(struct search *s, uint32_t slot, const struct hs_node_id *target, bool is_migrating)
{
    bool is_repeated = s->previous->slots_n > 0 && s->previous->slot == slot &&
                       s->previous->is_migrating == is_migrating &&
                       memcmp(&s->previous->target, target, sizeof(*target)) == 0;
    if (s->found.slots_n++ > 0 && !is_repeated)
        return;
    s->is_repeated = is_repeated;
    s->found.slot = (uint16_t)slot;
    s->found.target = *target;
    s->found.is_migrating = is_migrating;
}

static void follow_ask(const struct hs_guard_io *p, const struct redirects *own,
                       struct hs_nodes_line self, struct search *s)
{
    for (struct hs_nodes_slots item; hs_nodes_next_slots(&self, &item);) {
        if (item.kind != HS_SLOTS_MIGRATING || !has(&own->owned, item.first))
            continue;
        const struct redirects *target = redirects_of(p, &item.peer);
        if (target != NULL && !has(&target->owned, item.first) &&
            !has(&target->imported, item.first))
            add(s, item.first, &item.peer, true);
    }
}

/* An outdated redirect only costs the client another hop, provided that some master owns the slot.
 */
static void follow_moved(const struct hs_guard_io *p, const struct hs_reply *r, struct search *s)
{
    struct hs_nodes_reader nodes = {.rest = hs_text_lines(r)};
    uint32_t slots_n = 0;
    for (struct hs_nodes_line line; slots_n < HS_SLOTS && hs_nodes_next(&nodes, &line);) {
        const struct redirects *target = redirects_of(p, &line.id);
        slots_n += line.slots_n;
        for (struct hs_nodes_slots item; target != NULL && hs_nodes_next_slots(&line, &item);)
            for (uint32_t slot = item.first; item.kind == HS_SLOTS_OWNED && slot <= item.last;
                 slot++)
                if (!has(&target->owned, slot) && !has_owner(p, slot))
                    add(s, slot, &line.id, false);
    }
}

void guard_io_redirects_listing(struct hs_guard_io *p, hs_ix source, const struct hs_reply *r,
                                const struct hs_nodes_line *self)
{
    struct lane *l = &p->lanes[source];
    struct redirects *own = &l->redirects;
    struct search s = {.previous = &own->suspected};
    take_own_slots(own, *self);
    own->listed_at = p->now;
    if (self->slots_n > 0) {
        follow_ask(p, own, *self, &s);
        follow_moved(p, r, &s);
    }
    own->suspected = s.found;
    if (!s.is_repeated)
        own->suspected_at = p->now;
    const struct redirects *target = s.is_repeated ? redirects_of(p, &s.found.target) : NULL;
    bool is_confirmed = target != NULL && target->listed_at - own->suspected_at >= CONFIRM_MS;
    l->status.dead_end = is_confirmed ? s.found : (struct hs_guard_io_dead_end){0};
}
