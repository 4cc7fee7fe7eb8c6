/* join_self.c - what `join` knows about this node and its members. */
#include "join_int.h"

#include <string.h>

/* A seed that is a member but marked down has moved, or another node has its address. A guard that
 * has forgotten this node still answers its pings, but opens no link of its own. */
static void mark_members(struct join *j, const struct hs_topo_node *n)
{
    bool is_up = n->link_to_ms != 0 || (n->flags & HS_NODE_MYSELF) != 0;
    bool is_one_way = j->self.is_monitor && n->mesh == HS_TOPO_FULL_MESH && n->link_to_ms != 0 &&
                      n->link_from_ms == 0;
    if ((n->flags & (HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOADDR)) != 0 || is_one_way)
        return;
    for (struct seed *s = j->seeds; s < j->seeds + j->seeds_n; s++) {
        bool is_there =
            is_up && strcmp(n->ip, s->ip) == 0 && (n->port == s->port || n->tls_port == s->port);
        /* A sparse node probes few members, so it may take long to mark a moved seed down. */
        if (n->mesh != HS_TOPO_FULL_MESH && !j->is_in_touch && strcmp(n->ip, s->ip) != 0)
            continue;
        if (is_there || (s->verdict == JOIN_ASKED && memcmp(&n->id, &s->id, HS_ID_LEN) == 0))
            s->verdict = JOIN_MEMBER;
    }
}

/* A named node that its members do not list meets its seeds again. */
static void mark_named_members(struct join *j, const struct hs_topo *t,
                               const struct hs_topo_node *n)
{
    bool is_self = n == t->nodes;
    if (!is_self && (!j->is_in_touch || hs_topo_member_state(n) != HS_MEMBER_OK))
        return;
    for (struct seed *s = j->seeds; s < j->seeds + j->seeds_n; s++) {
        bool is_there = j->is_in_touch && n->cport == s->cport && strcmp(n->ip, s->ip) == 0;
        bool has_id = s->verdict == JOIN_ASKED && memcmp(&n->id, &s->id, HS_ID_LEN) == 0;
        if (s->verdict == JOIN_ASKED ? has_id : is_there)
            s->verdict = JOIN_MEMBER;
    }
}

/* A member that lists this node connects to it. */
static bool is_listed(const struct hs_topo *t)
{
    if (t->is_fleet)
        return t->life == HS_LIFE_MEMBER;
    for (uint32_t i = 1; i < t->nodes_n; i++)
        if (t->nodes[i].link_from_ms != 0 && hs_topo_member_state(&t->nodes[i]) == HS_MEMBER_OK)
            return true;
    return false;
}

static void read_topo(struct join *j, const struct hs_topo *t)
{
    bool has_link = false, has_link_to_slots = false;
    memset(&j->self.view, 0, sizeof(j->self.view));
    j->others = 0;
    j->has_handshake = j->is_meeting = false;
    j->is_departing = t->life == HS_LIFE_LEAVING || t->life == HS_LIFE_LEFT;
    if (j->self.is_named) {
        j->is_in_touch = is_listed(t);
        j->self.is_settled = false; /* CLUSTER RESET may have ended that */
    }
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        j->is_meeting = j->is_meeting || n->link_to_ms != 0 || (n->flags & HS_NODE_HANDSHAKE) != 0;
        if ((n->flags & HS_NODE_HANDSHAKE) != 0) {
            j->has_handshake = true;
            continue;
        }
        j->others += i > 0;
        has_link = has_link || n->link_to_ms != 0;
        bool leads_to_slots = n->slots_n > 0 || n->mesh != HS_TOPO_FULL_MESH;
        has_link_to_slots = has_link_to_slots || (n->link_to_ms != 0 && leads_to_slots);
        if ((n->flags & HS_NODE_SLAVE) != 0 || memcmp(&n->id, &j->chosen, HS_ID_LEN) == 0)
            j->self.is_settled = true;
        if (!t->is_fleet) /* IDs distinguish only clusters with slots */
            join_view_add(&j->self.view, n->id.hex);
        if (j->self.is_named)
            mark_named_members(j, t, n);
        else
            mark_members(j, n);
    }
    for (uint32_t slot = 0; slot < HS_SLOTS && t->slots_assigned > 0; slot++)
        if (t->owner[slot] != HS_TOPO_NONE)
            hs_slot_set(j->self.view.slots, slot);
    /* Guards reach each other even when they have lost every server. */
    if (!j->self.is_named)
        j->is_in_touch = t->slots_assigned > t->nodes[0].slots_n ? has_link_to_slots : has_link;
    join_asker_build_ping(&j->asker, t);
}

void join_read_view(struct join *j)
{
    const struct hs_published *view = hs_snapshot_begin(j->d->snapshot, j->d->join_reader);
    j->asker.admits_unnamed = view->conf.admit_unnamed;
    j->asker.bus_allow = view->conf.bus_allow;
    read_topo(j, view->topo);
    hs_snapshot_end(j->d->snapshot, j->d->join_reader);
}
