/* frames.c - the frames that hollow members send. */
#include "fleet.h"

#include <string.h>

enum { /* the limits of a real neighbour's flush */
       FLUSH_MS = 20,
       FLUSH_FRAMES = 4,
       FRAME_ENTRIES = 160,
       FRAME_FILL = 48 << 10,
};

/* All changes take one link, as they do from a parent in the tree of changes. While the target
 * joins, its seed stands in for the relays. */
struct link *first_relay(const struct fleet *f)
{
    for (uint32_t k = 0; k < RELAYS; k++) {
        struct link *l = f->relays[k];
        if (l != NULL && l->is_neighbour)
            return l;
    }
    struct link *oldest = NULL;
    for (struct link *l = LIST_FIRST(&f->links); l != NULL; l = LIST_NEXT(l, all))
        if (l->is_neighbour && !l->is_closed && f->roster.members[l->place].fate == FATE_ALIVE)
            oldest = l;
    return oldest;
}

void send_header(struct fleet *f, struct link *l, uint16_t type)
{
    uint8_t *p = link_room(f, l, HS_HDR_LEN);

    if (p == NULL)
        return;
    roster_put_header(&f->roster, l->place, type, p);
    if (l->role == LINK_JOIN && type == HS_MSG_PING)
        p[HS_OFF_FLEET] |= HS_FLEET_REFERRAL;
    link_send(f, l, HS_HDR_LEN);
}

static void finish_mesh(struct fleet *f, struct link *l, uint8_t *frame, uint64_t flags,
                        uint32_t len)
{
    const struct roster *r = &f->roster;

    flags |=
        (r->members_hash & ~(uint64_t)HS_MESH_FLAGS) | (l->is_neighbour ? HS_MESH_NEIGHBOUR : 0);
    hs_wire_finish_mesh(
        frame, &(struct hs_mesh_hdr){.flags = flags, .hash = r->hash, .wall_s = peer_wall_s()},
        len);
    link_send(f, l, len);
}

void send_heartbeat(struct fleet *f, struct link *l, uint64_t flags)
{
    uint8_t *p = link_room(f, l, HS_MESH_HDR_LEN);

    if (p != NULL)
        finish_mesh(f, l, p, flags, HS_MESH_HDR_LEN);
}

/* The target has two branches, as the average member has: it gets changes on one, and relays them
 * on the other. It is the root, because that fits any ID. All other links are spare. */
void send_place(struct fleet *f, struct link *l)
{
    uint8_t *p = link_room(f, l, HS_MESH_HDR_LEN + HS_ITEM_MAX);
    bool is_child = l == f->relays[0] || l == f->relays[1];
    struct hs_item item = {.type = HS_ITEM_PLACE,
                           .id = (const uint8_t *)f->roster.target_id.hex,
                           .number = is_child ? 2 : 3,
                           .small = is_child};

    if (p != NULL)
        finish_mesh(f, l, p, 0, HS_MESH_HDR_LEN + hs_wire_put_item(p + HS_MESH_HDR_LEN, &item));
}

void send_entry(struct fleet *f, struct link *l, uint32_t place, bool has_record)
{
    uint8_t *p = link_room(f, l, HS_MESH_HDR_LEN + ROSTER_ITEMS_MAX);

    if (p == NULL)
        return;
    uint32_t len = roster_put_items(&f->roster, place, has_record, f->now_ns, p + HS_MESH_HDR_LEN);
    f->counts[N_TX_ENTRIES]++;
    finish_mesh(f, l, p, 0, HS_MESH_HDR_LEN + len);
}

void send_verdict(struct fleet *f, struct link *l, uint32_t place)
{
    uint8_t *p = link_room(f, l, HS_MESH_HDR_LEN + ROSTER_ITEMS_MAX);

    if (p == NULL)
        return;
    uint32_t len = HS_MESH_HDR_LEN + roster_put_reports(&f->roster, place, p + HS_MESH_HDR_LEN);
    len += roster_put_items(&f->roster, place, false, f->now_ns, p + len);
    f->counts[N_TX_ENTRIES]++;
    finish_mesh(f, l, p, 0, len);
}

void send_late_verdict(struct fleet *f, struct link *l, const struct hs_item *record)
{
    uint8_t *p = link_room(f, l, HS_MESH_HDR_LEN + HS_ITEM_MAX);
    struct hs_item item = {.type = HS_ITEM_STATUS,
                           .id = record->id,
                           .number = record->number,
                           .small = HS_MESH_FAIL,
                           .age_ms = UINT16_MAX,
                           .down_ms = f->roster.reap_after_ms};

    if (p != NULL)
        finish_mesh(f, l, p, 0, HS_MESH_HDR_LEN + hs_wire_put_item(p + HS_MESH_HDR_LEN, &item));
}

void send_definitions(struct fleet *f, struct link *l, const struct hs_item *request)
{
    uint32_t place = roster_find(&f->roster, request->id);
    const struct hs_definitions *d =
        place == HS_NIL ? NULL : roster_definitions(&f->roster, place, request->number);

    if (d == NULL)
        return;
    struct hs_item item = {.type = HS_ITEM_DEFINITIONS,
                           .id = request->id,
                           .number = d->hash,
                           .data = (const uint8_t *)d->fields.p,
                           .data_len = (uint32_t)(d->fields.end - d->fields.p)};
    uint8_t *p = link_room(f, l, HS_MESH_HDR_LEN + HS_ITEM_MAX + item.data_len);

    if (p == NULL)
        return;
    f->counts[N_DEFINITIONS]++;
    finish_mesh(f, l, p, 0, HS_MESH_HDR_LEN + hs_wire_put_item(p + HS_MESH_HDR_LEN, &item));
}

void send_summary(struct fleet *f, struct link *l, const uint32_t buckets[HS_MESH_BUCKETS])
{
    uint8_t data[HS_MESH_BUCKETS * 4], *p = link_room(f, l, HS_MESH_HDR_LEN + HS_ITEM_MAX);

    if (p == NULL)
        return;
    for (size_t i = 0; i < HS_MESH_BUCKETS; i++)
        hs_put32(data + 4 * i, buckets[i]);
    uint32_t len = hs_wire_put_item(p + HS_MESH_HDR_LEN,
                                    &(struct hs_item){.type = HS_ITEM_SUMMARY, .data = data});
    finish_mesh(f, l, p, 0, HS_MESH_HDR_LEN + len);
}

void send_confirmations(struct fleet *f, struct link *l, struct hs_ask_header reminder)
{
    const struct roster *r = &f->roster;
    uint32_t place = l == first_relay(f) ? 0 : r->places_n;
    struct hs_ask_header h = {.id = reminder.id, .round = reminder.round};

    for (uint8_t *p; !h.is_last && (p = link_room(f, l, FRAME_FILL + HS_ASK_ITEM_LEN)) != NULL;) {
        uint32_t len = HS_ASK_HDR_LEN;
        for (; place < r->places_n && len < FRAME_FILL; place++) {
            const struct member *m = &r->members[place];
            if (m->fate != FATE_ALIVE)
                continue;
            hs_wire_put_ask_item(p + len, &(struct hs_ask_item){.key = m->entry.key,
                                                                .process = m->process,
                                                                .value = HS_ASK_CONFIRMED});
            len += HS_ASK_ITEM_LEN;
        }
        h.is_last = place == r->places_n;
        hs_wire_finish_ask(p, &h, len);
        link_send(f, l, len);
    }
}

static void send_owed_frame(struct fleet *f, struct link *l)
{
    const struct roster *r = &f->roster;
    uint8_t *p = link_room(f, l, FRAME_FILL + ROSTER_ITEMS_MAX);
    uint32_t len = HS_MESH_HDR_LEN, n = 0;

    if (p == NULL)
        return;
    for (; l->owed_place < r->places_n && n < FRAME_ENTRIES && len < FRAME_FILL; l->owed_place++) {
        uint64_t key = r->members[l->owed_place].entry.key;
        if (key == 0 || !hs_slot_test(l->owed, key % HS_MESH_BUCKETS))
            continue;
        len += roster_put_items(r, l->owed_place, true, f->now_ns, p + len);
        n++;
    }
    if (l->owed_place == r->places_n)
        l->owed_place = HS_NIL;
    f->counts[N_TX_ENTRIES] += n;
    finish_mesh(f, l, p, l->owed_place == HS_NIL ? HS_MESH_TABLE_END : 0, len);
}

void send_owed(struct fleet *f)
{
    bool is_owed = false;

    if (f->now_ns < f->flush_ns)
        return;
    for (struct link *l = LIST_FIRST(&f->links); l != NULL; l = LIST_NEXT(l, all)) {
        for (int i = 0; i < FLUSH_FRAMES && l->owed_place != HS_NIL && !l->is_blocked; i++)
            send_owed_frame(f, l);
        is_owed = is_owed || l->owed_place != HS_NIL;
    }
    f->flush_ns = is_owed ? f->now_ns + FLUSH_MS * NS_PER_MS : INT64_MAX;
}
