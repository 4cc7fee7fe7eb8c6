/* mesh_publish.c - PUBLISH over the overlay (rules 29 and 30).
 *
 * Every node forwards in the order in which it delivers, and links keep that order. So the first
 * copy of a message never arrives before the first copy of an earlier one.
 */
#include "core_int.h"

/* A process numbers its messages from its record's version, shifted by this much, and keeps the
 * version ahead of the numbers. A later process outbids that version, and so all these numbers. */
enum { NUMBER_SHIFT = 19 };

static void send_to_neighbours(struct hs_core *c, uint32_t len, uint32_t messages_n,
                               uint16_t publisher, uint16_t sender)
{
    uint32_t off = core_msg_end(c, len);

    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        const struct neighbour *n = &c->mesh.neighbours[i];
        if (n->node == SELF || n->node == publisher || n->node == sender)
            continue;
        core_send(c, n->link, off, len, HS_MSG_PUBLISH)->number = messages_n;
        c->sent[HS_MSG_PUBLISH] += messages_n - 1;
    }
}

void core_mesh_publish(struct hs_core *c, const struct hs_cmd *cmd)
{
    struct entry *self = &c->mesh.entries[SELF];
    uint8_t *dst = c->out->bytes + c->out->bytes_n;
    uint32_t len = 0;

    if (self->published == 0)
        self->published = self->version << NUMBER_SHIFT;
    for (uint32_t i = 0; i < cmd->publish_n; i++)
        len +=
            hs_wire_build_relay(dst + len, &c->hot[SELF].id, ++self->published, &cmd->publish[i]);
    if (self->published >> NUMBER_SHIFT > self->version)
        c->mesh.must_refute = true; /* half of this version's numbers are used */
    send_to_neighbours(c, len, cmd->publish_n, SELF, SELF);
}

static bool is_settled(const struct hs_core *c, const struct neighbour *n)
{
    return n != NULL && n->node != SELF && c->now.mono.ms - n->opened_at >= core_mesh_beat_ms(c);
}

static bool may_skip(const struct hs_core *c, uint16_t sender)
{
    if (is_settled(c, core_neighbour_of(c, sender)))
        return true;
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++)
        if (is_settled(c, &c->mesh.neighbours[i]))
            return false;
    return true;
}

void core_recv_relay(struct hs_core *c, uint16_t sender, const struct hs_view *v)
{
    uint16_t ix = core_index_find(c, v->frame + HS_OFF_RELAY_ID);
    uint64_t number = hs_get64(v->frame + HS_OFF_RELAY_NUMBER);

    if (ix == NIL16 || ix == SELF || c->mesh.entries[ix].key == 0)
        return;
    struct entry *e = &c->mesh.entries[ix];
    bool is_next = number == e->published + 1 || number == (e->version << NUMBER_SHIFT) + 1;

    if (number <= e->published || (!is_next && !may_skip(c, sender)))
        return;
    e->published = number;
    c->received[HS_MSG_PUBLISH]++;
    core_act(c, HS_ACT_DELIVER)->node = ix;
    if (core_bytes_left(c) < v->len) {
        COUNT(c, mesh_relays_dropped);
        return;
    }
    memcpy(c->out->bytes + c->out->bytes_n, v->frame, v->len);
    send_to_neighbours(c, v->len, 1, ix, sender);
}

/* `frames` are the n messages that were just relayed, with ordinary headers, for direct members. */
void core_mesh_number(const struct hs_core *c, uint8_t *frames, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++, frames += hs_get32(frames + HS_OFF_TOTLEN))
        hs_put64(frames + HS_OFF_PUBLISH_NUMBER, c->mesh.entries[SELF].published - n + 1 + i);
}

/* A publisher may still take us for a direct member while our neighbours already relay to us. */
bool core_mesh_is_duplicate(struct hs_core *c, uint16_t sender, const struct hs_view *v)
{
    if (!c->mesh.is_sparse || (v->marks & HS_VIEW_LIGHT) != 0 ||
        v->frame[HS_OFF_MESH] != HS_MESH_SPARSE)
        return false;
    struct entry *e = &c->mesh.entries[sender];
    uint64_t number = hs_get64(v->frame + HS_OFF_PUBLISH_NUMBER);

    if (number > e->published) {
        e->published = number;
        return false;
    }
    return number != 0;
}
