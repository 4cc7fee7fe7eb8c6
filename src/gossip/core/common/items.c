/* items.c - merges the items of a mesh frame into this node's entries.
 *
 * The higher version wins, and then the worse status. A sender that is behind is sent our entry.
 */
#include "common/common.h"

enum { FUTILE_SUMMARY_BEATS = 4 }; /* heartbeat periods between summaries unlikely to help */

/* Higher versions could wrap. The limit equals 270 years of wall-clock time. */
#define VERSION_MAX ((uint64_t)1 << 44)

void core_heard_of_us(struct hs_core *c, struct source from, uint64_t version, bool is_accused)
{
    struct mesh *m = &c->mesh;
    uint64_t ours = m->entries[SELF].version;

    if (version < ours) {
        core_owe(c, from.neighbour, SELF, OWES_RECORD);
    } else if (version > ours || is_accused) {
        m->heard_version = version > m->heard_version ? version : m->heard_version;
        m->must_refute = true;
    }
}

static bool has_address(const struct hs_item *item)
{
    return item->cport != 0 && hs_wire_ip_valid(item->ip);
}

/* A new member is a master without slots until its record or its header says otherwise. */
uint16_t core_add_recorded_member(struct hs_core *c, struct source from, const struct hs_item *item)
{
    struct hs_node_id id;
    bool is_placed = has_address(item);

    memcpy(id.hex, item->id, HS_ID_LEN);
    uint16_t ix = core_node_add(c, &id, HS_NODE_MASTER | (is_placed ? 0 : HS_NODE_NOADDR));
    if (ix == NIL16) {
        core_node_refuse(c, &id, from.ix);
        return NIL16;
    }
    if (is_placed)
        core_node_address(c, ix, item->ip, item->port, item->pport, item->cport);
    core_note(c, HS_NOTE_NODE_ADDED, ix, from.ix == SELF ? HS_NIL : from.ix, 0);
    core_want_save(c);
    core_entry_set_overlay(c, ix, true);
    core_link_bind_waiting(c, ix);
    if (cold_of(c, ix)->has_inbound && c->links[cold_of(c, ix)->inbound.ix].was_greeted)
        core_mesh_accept(c, cold_of(c, ix)->inbound);
    return ix;
}

/* Updates a member's address. If the sender's own item has no IP, the connection supplies it. */
static void take_address(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item)
{
    if (ix == from.ix && item->ip[0] == '\0')
        memcpy(item->ip, from.link->peer_ip, HS_IP_LEN);
    if (core_node_address_is(c, ix, item->ip, item->port, item->pport, item->cport) ||
        !has_address(item))
        return;
    struct address a = {.port = item->port, .pport = item->pport, .cport = item->cport};

    memcpy(a.ip, item->ip, HS_IP_LEN);
    /* Do not close the link whose frame is still being read. */
    if (ix == from.ix && from.link->outbound)
        core_address_set(c, ix, &a);
    else
        core_address_move(c, ix, &a);
}

void core_mark_alive(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item)
{
    struct entry *e = &c->mesh.entries[ix];

    e->sender = from.ix;
    e->second_sender = SELF;
    core_entry_set(c, ix, item->number, HS_MESH_ALIVE);
    core_entry_set_overlay(c, ix, true);
    take_address(c, from, ix, item);
    e->has_moved = false; /* the record arrived, so the member already has a neighbour */
}

/* Whether the member lists this node is unknown again once it has a new process. */
void core_take_process(struct hs_core *c, uint16_t ix, uint32_t process)
{
    struct entry *e = &c->mesh.entries[ix];

    e->has_listed_us &= process == e->process;
    e->process = process;
}

static void store_record(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item,
                         record_reader *read)
{
    struct hs_record_fields fields;

    hs_wire_record_read(item->data, item->data_len, &fields);
    if (!core_entry_store(c, ix, item->data, item->data_len))
        return;
    read(c, from, ix, item, &fields);
    COUNT(c, mesh_records);
}

/* Merges the item of another node, which may be unknown. `read` applies a newer record. */
void core_merge_member(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item,
                       record_reader *read)
{
    if (ix == NIL16 || c->mesh.entries[ix].key == 0)
        return;
    const struct entry *e = &c->mesh.entries[ix];

    if (item->number < e->version) {
        core_owe(c, from.neighbour, ix, OWES_RECORD);
        return;
    }
    if (item->number > e->version && is_record_version(item->number))
        store_record(c, from, ix, item, read);
    else if (item->number > e->version)
        core_entry_set_stub(c, ix, item->number);
    else if (item->data_len != e->record_len ||
             memcmp(item->data, core_entry_record(c, ix), e->record_len) != 0)
        core_entry_doubt(c, ix); /* two processes with one ID wrote the same version */
    else if (e->second_sender == SELF && from.ix != e->sender && from.ix != ix)
        c->mesh.entries[ix].second_sender = from.ix;
    core_owe_no_more(c, from.neighbour, ix, OWES_RECORD);
    if (e->status != HS_MESH_ALIVE)
        core_owe(c, from.neighbour, ix, OWES_STATUS); /* cancelled if the same status follows */
}

/* Whether the status concerns the current record of another member. The next exchange of summaries
 * fetches a missing version. */
bool core_status_is_current(struct hs_core *c, struct source from, uint16_t ix,
                            const struct hs_item *item)
{
    if (ix == NIL16 || c->mesh.entries[ix].key == 0)
        return false;
    if (item->number < c->mesh.entries[ix].version)
        core_owe(c, from.neighbour, ix, OWES_RECORD);
    return item->number == c->mesh.entries[ix].version;
}

/* Call after the entry has taken the item's status. */
void core_backdate_status(struct hs_core *c, uint16_t ix, const struct hs_item *item)
{
    if (item->small != HS_MESH_SUSPECT && item->age_ms <= core_mesh_timeout_ms(c))
        c->mesh.entries[ix].since -= item->age_ms;
}

/* Owes the sender each record of a bucket that differs, and returns their number. */
uint32_t core_read_summary(struct hs_core *c, struct source from, const uint8_t *buckets)
{
    uint32_t differs_n = 0;

    core_hurry(c, from.neighbour);
    for (uint16_t i = 0; i < c->nodes_hi; i++) {
        uint64_t key = c->mesh.entries[i].key, bucket = key % HS_MESH_BUCKETS;
        if (key != 0 && hs_get32(buckets + 4 * bucket) != c->mesh.buckets[bucket]) {
            core_owe(c, from.neighbour, i, OWES_RECORD);
            differs_n++;
        }
    }
    return differs_n;
}

/* Queues a summary if hashes differ (rule 17), once per heartbeat: updates may be in flight, and
 * `pause_ms` longer if senders hold them back. Call after the frame's items. */
void core_compare_hash(struct hs_core *c, struct neighbour *n, const uint8_t *frame,
                       int64_t pause_ms)
{
    uint64_t flags = hs_get64(frame + HS_OFF_MESH_FLAGS);
    bool is_reply = (flags & HS_MESH_REPLY) != 0;
    struct mesh *m = &c->mesh;
    uint64_t diff = hs_get64(frame + HS_OFF_MESH_HASH) - m->hash;
    int64_t beat_ms = core_mesh_beat_ms(c);
    int64_t flight_ms = beat_ms + pause_ms;
    bool is_changing = c->now.mono.ms - m->changed_at < flight_ms;
    bool is_futile = diff == m->summary_diff || is_changing;

    if (n == NULL || (flags & (HS_MESH_WANTS_REPLY | HS_MESH_REPLY)) == 0)
        return;
    /* While changes flow through the tree, only a reply's hash covers the updates of both ends. */
    bool is_in_tree = is_changing && n->route != ROUTE_FLOOD;

    if ((is_in_tree && !is_reply) ||
        !(n->is_suppressed || is_in_tree ? core_suspects_lost_change(c, diff) : diff != 0) ||
        c->now.mono.ms < m->summary_at + (is_futile ? FUTILE_SUMMARY_BEATS * flight_ms : 0))
        return;
    m->summary_at = c->now.mono.ms + beat_ms;
    m->summary_diff = diff;
    n->owes_summary = true;
    core_hurry(c, n);
}

/* Whether the item at `off` is a status of the member, and worse than alive. */
static bool has_status(const struct hs_view *v, uint32_t off, const struct hs_item *member,
                       struct hs_item *status)
{
    return member->type == HS_ITEM_MEMBER && hs_wire_item_next(v, &off, status) &&
           status->type == HS_ITEM_STATUS && status->small != HS_MESH_ALIVE &&
           memcmp(status->id, member->id, HS_ID_LEN) == 0;
}

bool core_has_valid_version(const struct hs_item *item)
{
    bool has_version = item->type == HS_ITEM_MEMBER || item->type == HS_ITEM_STATUS ||
                       item->type == HS_ITEM_TOMBSTONE || item->type == HS_ITEM_TALLY;

    return !has_version || item->number < VERSION_MAX;
}

/* Passes each item of a member's mesh frame to `read`. The reply follows the items, so that it
 * repeats none of them, and its hash includes them. */
void core_read_items(struct hs_core *c, uint16_t sender, const struct hs_event *ev,
                     item_reader *read)
{
    const struct hs_view *v = ev->recv.msg;
    struct hs_link l = ev->recv.link;
    struct link *link = core_link(c, l);
    uint64_t flags = hs_get64(v->frame + HS_OFF_MESH_FLAGS);
    struct hs_item item, status;

    link->is_meshed = link->reads_mesh = true;
    /* Only a reply proves that the sender lists this node; a request may just follow its MEET. */
    c->mesh.entries[sender].has_listed_us |= (flags & HS_MESH_REPLY) != 0;
    /* After a partition, the member may have no other link on which to hear its verdict. */
    if ((flags & HS_MESH_NEIGHBOUR) != 0 || c->mesh.entries[sender].is_fail_due)
        core_mesh_accept(c, l);
    for (uint32_t off = HS_MESH_HDR_LEN; hs_wire_item_next(v, &off, &item);) {
        struct source from = {core_link(c, l), core_neighbour_of(c, sender),
                              flags & ~(uint64_t)HS_MESH_FLAGS, sender,
                              has_status(v, off, &item, &status) ? &status : NULL};
        HS_ASSERT(from.link != NULL);
        item.age_ms = (uint32_t)sooner((int64_t)item.age_ms + ev->recv.waited_ms, UINT32_MAX);
        if (core_has_valid_version(&item))
            read(c, from, &item);
    }
    if ((flags & HS_MESH_WANTS_REPLY) != 0)
        core_mesh_send_heartbeat(c, l, HS_MESH_REPLY);
    if (core_neighbour_of(c, sender) != NULL)
        core_mesh_note_clock(c, core_neighbour_of(c, sender), v->frame);
}
