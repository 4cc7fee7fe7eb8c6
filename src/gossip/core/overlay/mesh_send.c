/* mesh_send.c - mesh frames that we send: heartbeats, and the batches of news (rules 15 to 17).
 *
 * A flush sends each neighbour its pending updates, up to a limit. A step with a full output leaves
 * the remaining neighbours to the next step.
 */
#include "overlay/overlay.h"

enum {
    FLUSH_FRAMES_MAX = 4,     /* per neighbour, to bound the link's send queue */
    STEP_RESERVE = 32 * 1024, /* output bytes kept free for the rest of the step */
    STATUS_ITEM_MAX = 128,
    OWED_PER_WORD = 8 * OWED_PER_BYTE,
    FRAME_NOTES_MAX = 160, /* entries per frame; each may cause a log note at the receiver */
};

_Static_assert(HS_MESH_HDR_LEN + HS_ITEM_MAX + STATUS_ITEM_MAX + HS_TALLY_MAX <= MESH_FRAME_MAX,
               "all items of one member fit into a frame");

/* Where the next frame goes; NULL if this step has no room for MESH_FRAME_MAX more bytes. */
uint8_t *core_mesh_frame(struct hs_core *c)
{
    bool has_room = core_bytes_left(c) >= MESH_FRAME_MAX + STEP_RESERVE && core_can_broadcast(c);

    return has_room ? c->out->bytes + c->out->bytes_n : NULL;
}

/* Sends the frame of `len` bytes that starts at the end of this step's bytes. */
void core_mesh_send(struct hs_core *c, struct hs_link l, uint32_t flags, uint32_t len)
{
    if (core_bytes_left(c) < len + HS_HDR_LEN)
        return; /* the output buffer is full; the next heartbeat makes up for this one */
    struct hs_mesh_hdr h = {
        .flags = flags | core_mesh_members(c) | core_list_flags(c) | c->mesh.own_flags |
                 (c->links[l.ix].joins_neighbours ? HS_MESH_NEIGHBOUR : 0U),
        .hash = c->mesh.hash,
        .current_epoch = core_epoch_to_send(c),
        .offset = (uint64_t)cold_of(c, SELF)->repl_offset,
        .wall_s = (uint32_t)(c->now.wall.ms / 1000),
    };

    hs_wire_finish_mesh(c->out->bytes + c->out->bytes_n, &h, len);
    core_send(c, l, core_msg_end(c, len), len,
              flags & HS_MESH_WANTS_REPLY ? HS_MSG_PING : HS_MSG_PONG);
    COUNT(c, mesh_frames_sent);
}

/* Writes a member item. If this node announces no IP, the receiver uses the connection's. */
uint32_t core_mesh_put_member(const struct hs_core *c, uint16_t ix, uint8_t *dst)
{
    const struct entry *e = &c->mesh.entries[ix];
    struct address address = core_known_address(c, ix);
    struct hs_item item = {
        .type = HS_ITEM_MEMBER,
        .id = (const uint8_t *)c->hot[ix].id.hex,
        .number = e->version,
        .port = address.port,
        .pport = address.pport,
        .cport = address.cport,
        .data = core_entry_record(c, ix),
        .data_len = ix == SELF ? c->mesh.own_len : e->record_len,
    };

    hs_wire_ip((const uint8_t *)(ix == SELF ? c->conf.announce_ip : address.ip), item.ip);
    return hs_wire_put_item(dst, &item);
}

static uint32_t put_status(const struct hs_core *c, uint16_t ix, uint8_t *dst)
{
    const struct entry *e = &c->mesh.entries[ix];
    uint16_t judge = e->status == HS_MESH_FAIL ? past_of(c, ix)->failed_by : 0;
    int64_t age_ms = e->is_old_fail ? UINT16_MAX : later(c->now.mono.ms - e->since, 0);
    struct hs_item item = {
        .type = HS_ITEM_STATUS,
        .id = (const uint8_t *)c->hot[ix].id.hex,
        .number = e->version,
        .small = e->status,
        .age_ms = (uint16_t)sooner(age_ms, UINT16_MAX),
        .other = judge == 0 ? NULL : (const uint8_t *)c->hot[judge - 1].id.hex,
    };

    if (core_expires(c, ix))
        item.down_ms = (uint32_t)sooner(c->now.mono.ms - past_of(c, ix)->absent_at, UINT32_MAX);
    return hs_wire_put_item(dst, &item);
}

/* Writes a neighbour's pending updates. Votes follow the record that requests them, or they would
 * be ignored. They take a separate pass, because two long tallies would not fit one frame. */
static uint32_t put_entries(struct hs_core *c, struct neighbour *n, uint8_t *dst, uint32_t room)
{
    const uint32_t owes_votes = owes_tally(TALLY_VOTES);
    const uint8_t *owed = core_owed_of(c, n);
    uint32_t len = 0, put_n = 0, what;

    for (uint16_t ix = 0; n->owed_n > 0 && put_n < FRAME_NOTES_MAX;) {
        while ((what = owed[ix / OWED_PER_BYTE] >> 4 * (ix % OWED_PER_BYTE) & OWES_ANY) == 0) {
            bool skips = ix % OWED_PER_WORD == 0 && hs_get64(owed + ix / OWED_PER_BYTE) == 0;
            ix = (uint16_t)(ix + (skips ? OWED_PER_WORD : 1));
        }
        enum tally_kind kind = what == owes_votes ? TALLY_VOTES : TALLY_REPORTS;
        what &= kind == TALLY_VOTES ? owes_votes : ~owes_votes;
        uint32_t tally_max = what < OWES_TALLY ? 0 : n->lists_ids ? HS_TALLY_MAX : HS_ITEM_MAX;
        const struct entry *e = &c->mesh.entries[ix];
        if (len + HS_ITEM_MAX + STATUS_ITEM_MAX + tally_max > room)
            break;
        core_owe_no_more(c, n, ix, what);
        if (e->key == 0)
            continue; /* the member was removed after the update was queued */
        if ((what & OWES_RECORD) != 0 && !core_is_withheld(c, ix))
            len += core_mesh_put_member(c, ix, dst + len);
        if ((what & OWES_RECORD) != 0 && e->tally[TALLY_VOTES] != 0)
            core_owe(c, n, ix, owes_votes);
        if ((what & (OWES_RECORD | OWES_STATUS)) != 0 && e->status != HS_MESH_ALIVE)
            len += put_status(c, ix, dst + len);
        if (tally_max > 0)
            len += c->above->put_tally(c, ix, kind, n->lists_ids, dst + len);
        put_n += kind == TALLY_REPORTS;
    }
    return len;
}

uint32_t core_mesh_put_summary(struct hs_core *c, uint8_t *dst)
{
    uint8_t buckets[HS_MESH_BUCKETS * 4];

    for (size_t i = 0; i < HS_MESH_BUCKETS; i++)
        hs_put32(buckets + 4 * i, c->mesh.buckets[i]);
    COUNT(c, mesh_summaries);
    return hs_wire_put_item(dst, &(struct hs_item){.type = HS_ITEM_SUMMARY, .data = buckets});
}

/* A fleet member tells its place on a new link, and later with the next frame after a change. */
static uint32_t put_place(struct hs_core *c, struct neighbour *n, uint8_t *dst)
{
    struct tree_place place = core_place_for(c, n);
    bool is_known =
        place.depth == n->told.depth && place.is_child == n->told.is_child &&
        (place.depth == PLACE_NONE || memcmp(place.root.hex, n->told.root.hex, HS_ID_LEN) == 0);

    n->owes_place = false;
    if (c->conf.reap_after_ms == 0 || (n->has_told && (is_known || !n->knows_places)))
        return 0;
    n->told = place;
    n->has_told = true;
    return hs_wire_put_item(
        dst,
        &(struct hs_item){
            .type = HS_ITEM_PLACE,
            .id = (const uint8_t *)(place.depth != PLACE_NONE ? place.root : c->hot[SELF].id).hex,
            .number = place.depth,
            .small = place.is_child});
}

static uint32_t put_items(struct hs_core *c, struct neighbour *n, uint8_t *frame)
{
    uint32_t len = HS_MESH_HDR_LEN;

    len += put_place(c, n, frame + len);
    len += core_mesh_put_bans(c, n, frame + len);
    len += n->owes_summary ? core_mesh_put_summary(c, frame + len) : 0;
    n->owes_summary = false;
    return len + put_entries(c, n, frame + len, MESH_FRAME_MAX - len);
}

/* Sends a neighbour's pending updates. Returns false if this step's output buffer is full. */
static bool flush_to(struct hs_core *c, struct neighbour *n)
{
    for (int k = 0; k < FLUSH_FRAMES_MAX; k++) {
        uint8_t *frame = core_mesh_frame(c);
        if (frame == NULL)
            return k > 0;
        uint32_t len = put_items(c, n, frame);
        n->is_urgent = n->is_urgent && (n->owed_n > 0 || n->owes_bans);
        bool ends_table = n->owes_end && n->owed_n == 0;

        if (len == HS_MESH_HDR_LEN && !ends_table)
            break;
        n->owes_end = n->owes_end && !ends_table;
        core_mesh_send(c, n->link, ends_table ? HS_MESH_TABLE_END : 0, len);
    }
    return true;
}

/* A heartbeat or its reply takes along what a spare link has held back. */
void core_mesh_send_heartbeat(struct hs_core *c, struct hs_link l, uint32_t flags)
{
    struct neighbour *n = core_neighbour_of(c, c->links[l.ix].node);
    uint8_t *frame = core_mesh_frame(c);
    uint32_t len = HS_MESH_HDR_LEN;

    if (n != NULL && n->link.ix == l.ix && n->knows_places && frame != NULL) {
        len += put_place(c, n, frame + len);
        if (n->pending_route == ROUTE_SPARE) {
            len += put_entries(c, n, frame + len, MESH_FRAME_MAX - len);
            n->pending_route = ROUTE_BRANCH; /* for any rest that did not fit */
            if (n->owed_n > 0)
                core_schedule_branch(c, n);
        }
    }
    core_mesh_send(c, l, flags, len);
}

static bool awaits(const struct neighbour *n, enum route route)
{
    return n->owed_n > 0 && n->pending_route == route;
}

static bool awaits_flood(const struct neighbour *n)
{
    return awaits(n, ROUTE_FLOOD) || n->owes_summary || n->owes_bans;
}

static bool awaits_branch(const struct neighbour *n)
{
    return awaits(n, ROUTE_BRANCH) || n->owes_place;
}

/* Returns false if this step's output buffer is full. */
static bool flush_if_due(struct hs_core *c, struct neighbour *n, bool is_urgent, bool is_routine)
{
    bool is_branch = awaits_branch(n) && c->now.mono.ms >= n->branch_at;

    if (!is_branch && !(n->is_urgent && is_urgent) &&
        !(is_routine && (awaits_flood(n) || n->owes_end)))
        return true;
    if (!flush_to(c, n))
        return false;
    if (is_branch)
        core_pause_branch(c, n);
    return true;
}

void core_mesh_flush(struct hs_core *c)
{
    struct mesh *m = &c->mesh;
    bool is_routine = m->routine.is_due && c->now.mono.ms >= m->routine.at;
    bool is_urgent = is_routine || (m->urgent.is_due && c->now.mono.ms >= m->urgent.at);

    for (; m->flush_ix < m->neighbours_hi; m->flush_ix++) {
        struct neighbour *n = &m->neighbours[m->flush_ix];
        if (n->node != SELF && !flush_if_due(c, n, is_urgent, is_routine))
            return;
    }
    m->flush_ix = 0;
    m->branch_at = 0;
    if (is_urgent)
        core_mesh_flushed(c, is_routine);
    for (uint32_t i = 0; i < m->neighbours_hi; i++) {
        const struct neighbour *n = &m->neighbours[i];
        if (n->node != SELF && n->is_urgent)
            m->urgent.is_due = true;
        if (n->node != SELF && awaits_flood(n))
            m->routine.is_due = true;
        if (n->node != SELF && awaits_branch(n))
            core_schedule_branch(c, n);
    }
}
