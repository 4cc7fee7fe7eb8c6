/* neighbours.c - what the hollow members that are linked to the target do.
 *
 * The target's three predecessors on the rings are the relays. Each change reaches the target once,
 * through the first, at its planned time. Any member that the target dials answers for itself.
 */
#include "fleet.h"

#include <string.h>

enum { SUMMARY_GAP_MS = 4000 }; /* as between a real member's summaries while changes keep coming */

void neighbours_tell(struct fleet *f, const struct change *c)
{
    struct link *relay = first_relay(f);
    bool is_status = c->kind == CHANGE_CRASH || c->kind == CHANGE_LOSS;

    if (relay == NULL)
        f->counts[N_UNSENT]++;
    else if (c->kind == CHANGE_VERDICT)
        send_verdict(f, relay, c->place);
    else
        send_entry(f, relay, c->place, !is_status);
    if (c->kind != CHANGE_LEAVE && c->kind != CHANGE_CRASH)
        return;
    for (struct link *l = LIST_FIRST(&f->links); l != NULL; l = LIST_NEXT(l, all))
        if (l->place == c->place)
            link_close(f, l);
}

void neighbours_tick(struct fleet *f)
{
    atomic_store(&f->pulse.hash, f->roster.hash);
    atomic_store(&f->pulse.members_hash, f->roster.members_hash);
    if (f->relays_n == 0 || f->now_ns < f->beat_ns)
        return;
    for (uint32_t k = 0; k < f->relays_n; k++) {
        if (f->relays[k] != NULL)
            continue;
        fleet_check_target(f);
        f->relays[k] = link_dial(f, f->relay_places[k], LINK_RELAY);
        if (f->relays[k] != NULL)
            send_header(f, f->relays[k], HS_MSG_PING);
    }
    struct link *l = f->relays[f->beats_n++ % f->relays_n];
    if (l != NULL && l->is_neighbour && !l->is_asking) {
        l->is_asking = true;
        send_heartbeat(f, l, HS_MESH_WANTS_REPLY);
    }
    /* Beats that the tool has slept through are skipped, or its lag would add up. */
    while (f->beat_ns <= f->now_ns)
        f->beat_ns += f->beat_gap_ns;
}

static void read_summary(struct fleet *f, struct link *l, const uint8_t *buckets)
{
    for (uint32_t i = 0; i < HS_MESH_BUCKETS; i++)
        if (hs_get32(buckets + 4 * (size_t)i) != f->roster.buckets[i])
            hs_slot_set(l->owed, i);
    l->owed_place = 0;
    f->flush_ns = f->flush_ns == INT64_MAX ? f->now_ns : f->flush_ns;
}

/* A living member refutes a suspicion. For any other member, the worse status wins. */
static void read_status(struct fleet *f, struct link *l, uint32_t place, const struct hs_item *item)
{
    const struct member *m = &f->roster.members[place];

    if (item->number != m->entry.version || item->small == HS_MESH_ALIVE)
        return;
    if (m->fate != FATE_ALIVE) {
        roster_raise(&f->roster, place, (enum hs_mesh_status)item->small, f->now_ns);
        return;
    }
    f->counts[N_ACCUSED]++;
    roster_renew(&f->roster, place);
    send_entry(f, first_relay(f) != NULL ? first_relay(f) : l, place, true);
}

static void read_item(struct fleet *f, struct link *l, const struct hs_item *item)
{
    struct roster *r = &f->roster;

    if (item->type == HS_ITEM_SUMMARY && l->owed_place == HS_NIL) {
        memset(l->owed, 0, sizeof(l->owed));
        read_summary(f, l, item->data);
    }
    if (item->type == HS_ITEM_PLACE)
        send_place(f, l);
    if (item->type == HS_ITEM_DEFINITIONS_WANTED)
        send_definitions(f, l, item);
    if (item->type != HS_ITEM_MEMBER && item->type != HS_ITEM_STATUS)
        return;
    uint32_t place = roster_find(r, item->id);
    if (item->type == HS_ITEM_STATUS) {
        if (place != HS_NIL)
            read_status(f, l, place, item);
        return;
    }
    f->counts[N_RX_ENTRIES]++;
    if (memcmp(item->id, r->target_id.hex, HS_ID_LEN) == 0)
        roster_hear_target(r, item->number);
    else if (place == HS_NIL && stalls_n(f) > 0) /* the target has missed the departure */
        send_late_verdict(f, l, item);
    else if (place != HS_NIL && item->number > r->members[place].entry.version)
        fleet_fault(f, "the target relayed a record that the member %.12s has not written",
                    r->members[place].id.hex);
}

static void read_heartbeat(struct fleet *f, struct link *l, uint64_t flags)
{
    if ((flags & HS_MESH_REPLY) != 0)
        l->is_asking = false;
    if ((flags & HS_MESH_WANTS_REPLY) != 0) {
        f->counts[N_PINGED]++;
        send_heartbeat(f, l, HS_MESH_REPLY);
    }
    if (f->joiners == NULL && l->is_neighbour && f->target_hash != f->roster.hash &&
        f->now_ns >= f->summary_ns) {
        f->summary_ns = f->now_ns + SUMMARY_GAP_MS * NS_PER_MS;
        send_summary(f, l, f->roster.buckets);
    }
}

static void read_mesh(struct fleet *f, struct link *l, const struct hs_view *v)
{
    uint64_t flags = hs_get64(v->frame + HS_OFF_MESH_FLAGS);
    bool is_greeting = !l->is_neighbour && (flags & HS_MESH_NEIGHBOUR) != 0;
    struct hs_item item;

    f->target_hash = hs_get64(v->frame + HS_OFF_MESH_HASH);
    l->is_neighbour = l->is_neighbour || is_greeting;
    if (is_greeting && f->joiners != NULL && f->joiners[l->place].state != JOINER_JOINED)
        joiner_greeted(f, l);
    else if (is_greeting)
        send_entry(f, l, l->place, true);
    if ((flags & (HS_MESH_WANTS_REPLY | HS_MESH_REPLY)) != 0)
        read_heartbeat(f, l, flags);
    for (uint32_t off = HS_MESH_HDR_LEN; !l->is_closed && hs_wire_item_next(v, &off, &item);)
        read_item(f, l, &item);
    if (f->joiners != NULL && (flags & HS_MESH_TABLE_END) != 0)
        joiner_heard_table_end(f, l->place);
    if ((flags & HS_MESH_CLOSING) != 0)
        link_close(f, l);
}

static void read_header(struct fleet *f, struct link *l, const struct hs_view *v)
{
    if (memcmp(v->frame + HS_OFF_SENDER, f->roster.target_id.hex, HS_ID_LEN) != 0) {
        /* A real node must never hear from an emulated member. */
        if (!f->is_aborted)
            (void)refuse("the node %.40s is a real member, and has joined the target. Its fleet "
                         "lists the emulated members until they have failed and are reaped.",
                         (const char *)v->frame + HS_OFF_SENDER);
        f->is_aborted = true;
        link_close(f, l);
        return;
    }
    if (v->type != HS_MSG_PONG) {
        f->counts[N_PINGED]++;
        send_header(f, l, HS_MSG_PONG);
    } else if (l->role == LINK_JOIN) {
        joiner_heard_pong(f, l, v);
    } else if (l->role == LINK_RELAY && !l->is_neighbour) {
        l->is_neighbour = true;
        send_heartbeat(f, l, HS_MESH_WANTS_REPLY);
    }
}

void neighbours_receive(struct fleet *f, struct link *l)
{
    const struct member *m = &f->roster.members[l->place];

    for (struct hs_view v; link_next_frame(f, l, &v);) {
        if (m->fate != FATE_ALIVE || m->process != l->process)
            continue; /* a lost host answers nothing */
        if (v.type == HS_MSG_MESH)
            read_mesh(f, l, &v);
        else if (v.type <= HS_MSG_MEET)
            read_header(f, l, &v);
        else if (v.type == HS_MSG_ASK && hs_wire_ask_header(&v).is_reminder)
            send_confirmations(f, l, hs_wire_ask_header(&v));
        else if (f->tree != NULL && (v.type == HS_MSG_TREE || v.type == HS_MSG_RUN))
            tree_receive(f, l, &v);
    }
}
