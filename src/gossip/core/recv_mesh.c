/* recv_mesh.c - a mesh frame: a heartbeat, and items that are merged into our entries.
 *
 * The higher version wins, and then the worse status. A sender that is behind is sent our entry.
 */
#include "records.h"

enum { FUTILE_SUMMARY_BEATS = 4 }; /* heartbeat periods between summaries unlikely to help */

/* Higher versions could wrap. The limit equals 270 years of wall-clock time. */
#define VERSION_MAX ((uint64_t)1 << 44)

static void heard_of_us(struct hs_core *c, struct source from, uint64_t version, bool is_accused)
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

static void read_member(struct hs_core *c, struct source from, struct hs_item *item)
{
    uint16_t ix = core_index_find(c, item->id);

    if (ix == SELF) {
        core_fleet_own_record(c, item, from.status);
        heard_of_us(c, from, item->number, false);
        return;
    }
    if (core_fleet_is_foreign(c, item)) {
        COUNT(c, other_cluster);
        if (ix == NIL16 || item->number <= c->mesh.entries[ix].version)
            return;
        if (core_fleet_covers(c, ix)) /* the member has become a node of another kind */
            core_mesh_raise(c, ix, HS_MESH_FAIL);
        else if (ix != from.ix && is_slotless(c) && ix != cold_of(c, SELF)->master)
            core_node_remove(c, ix);
        return;
    }
    if (ix == NIL16 && !core_is_forgotten(c, from.neighbour, item, from.status) &&
        core_fleet_admits(c, item, from.status))
        ix = core_add_recorded_member(c, from, item);
    if (ix == NIL16 || c->mesh.entries[ix].key == 0)
        return;
    const struct entry *e = &c->mesh.entries[ix];

    if (item->number < e->version) {
        core_owe(c, from.neighbour, ix, OWES_RECORD);
        return;
    }
    if (item->number > e->version && is_record_version(item->number))
        core_take_record(c, from, ix, item);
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

static void read_own_cluster_status(struct hs_core *c, struct source from,
                                    const struct hs_item *item)
{
    /* Delay refuting a fresh FAIL by a heartbeat period, so that FAIL reaches every node first. */
    if (item->small == HS_MESH_FAIL && !c->mesh.must_refute &&
        item->number == c->mesh.entries[SELF].version && item->age_ms <= core_mesh_timeout_ms(c))
        c->mesh.own_at = c->now.mono.ms + core_mesh_beat_ms(c);
    heard_of_us(c, from, item->number, item->small != HS_MESH_ALIVE);
}

static void read_own_fleet_status(struct hs_core *c, struct source from, const struct hs_item *item)
{
    if (core_is_departing(c)) {
        core_fleet_own_status(c, from.ix, item);
        return;
    }
    if (item->small != HS_MESH_ALIVE)
        core_fleet_accused(c, item);
    heard_of_us(c, from, item->number, item->small != HS_MESH_ALIVE);
}

static void read_status(struct hs_core *c, struct source from, const struct hs_item *item)
{
    uint16_t ix = core_index_find(c, item->id);

    if (ix == SELF)
        (is_fleet(c) ? read_own_fleet_status : read_own_cluster_status)(c, from, item);
    if (ix == SELF || ix == NIL16 || c->mesh.entries[ix].key == 0)
        return;
    struct entry *e = &c->mesh.entries[ix];

    if (item->number < e->version)
        core_owe(c, from.neighbour, ix, OWES_RECORD);
    if (item->number != e->version)
        return; /* the next hash summary exchange fetches a missing version */
    if (item->small > e->status) {
        core_entry_set(c, ix, e->version, (enum hs_mesh_status)item->small);
        if (item->small == HS_MESH_FAIL && !core_fleet_covers(c, ix))
            core_mesh_take_fail(c, from.ix, ix, item);
        if (item->small != HS_MESH_SUSPECT && item->age_ms <= core_mesh_timeout_ms(c))
            e->since -= item->age_ms;
    }
    if (e->status != HS_MESH_ALIVE && core_expires(c, ix) && !core_fleet_awaits_restart(c, ix))
        core_fleet_reported_down(c, ix, core_fleet_sent_at(c) - item->down_ms);
    if (item->small == e->status)
        core_owe_no_more(c, from.neighbour, ix, OWES_STATUS);
}

static void read_reports(struct hs_core *c, struct source from, const struct hs_item *item)
{
    uint16_t ix = is_fleet(c) ? core_index_find(c, item->id) : NIL16;

    if (ix != NIL16 && core_fleet_covers(c, ix))
        core_fleet_read_reports(c, ix, from.neighbour, item, from.members);
    else if (!is_fleet(c))
        core_mesh_read_reports(c, from.neighbour, item, from.members);
}

static void read_summary(struct hs_core *c, struct source from, const uint8_t *buckets)
{
    uint32_t differs_n = 0;

    core_hurry(c, from.neighbour);
    if (is_fleet(c) && from.neighbour != NULL)
        from.neighbour->owes_end = true;
    for (uint16_t i = 0; i < c->nodes_hi; i++) {
        uint64_t key = c->mesh.entries[i].key, bucket = key % HS_MESH_BUCKETS;
        if (key != 0 && hs_get32(buckets + 4 * bucket) != c->mesh.buckets[bucket]) {
            core_owe(c, from.neighbour, i, OWES_RECORD);
            differs_n++;
        }
    }
    if (2 * differs_n > c->members.n && !is_fleet(c))
        core_mesh_share_tombstones(c, from.neighbour);
}

static void read_item(struct hs_core *c, struct source from, struct hs_item *item)
{
    if (item->type == HS_ITEM_MEMBER && item->number < VERSION_MAX)
        read_member(c, from, item);
    else if (item->type == HS_ITEM_STATUS && item->number < VERSION_MAX)
        read_status(c, from, item);
    else if (item->type == HS_ITEM_FORGET)
        core_forget_heard(c, from.ix, item->id, item->number);
    else if (item->type == HS_ITEM_TOMBSTONE && item->number < VERSION_MAX && !is_fleet(c))
        core_mesh_read_tombstone(c, from.ix, item);
    else if (item->type == HS_ITEM_TALLY && item->number < VERSION_MAX)
        read_reports(c, from, item);
    else if (item->type == HS_ITEM_VOTES && !is_fleet(c))
        core_mesh_read_votes(c, from.neighbour, item, from.members);
    else if (item->type == HS_ITEM_SUMMARY)
        read_summary(c, from, item->data);
    else if (item->type == HS_ITEM_PLACE)
        core_fleet_read_place(c, from.neighbour, item);
}

void core_recv_saved_record(struct hs_core *c, struct hs_item *item)
{
    read_item(c, (struct source){.link = &(struct link){0}, .ix = SELF}, item);
}

/* Queues a summary if hashes differ (rule 17), once per heartbeat: updates may be in flight. */
static void compare_hash(struct hs_core *c, struct neighbour *n, uint64_t hash, bool is_reply)
{
    struct mesh *m = &c->mesh;
    uint64_t diff = hash - m->hash;
    int64_t beat_ms = core_mesh_beat_ms(c);
    int64_t flight_ms = beat_ms + core_fleet_contended_pause_ms(c);
    bool is_changing = c->now.mono.ms - m->changed_at < flight_ms;
    bool is_futile = diff == m->summary_diff || is_changing;

    if (n == NULL)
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

static void read_heartbeat(struct hs_core *c, struct hs_link l, uint16_t ix, const uint8_t *frame)
{
    struct link *link = core_link(c, l);
    uint64_t flags = hs_get64(frame + HS_OFF_MESH_FLAGS);
    uint64_t epoch = core_read_epoch(frame + HS_OFF_MESH_EPOCH);

    link->is_meshed = link->reads_mesh = true;
    /* Only a reply proves that the sender lists this node; a request may just follow its MEET. */
    c->mesh.entries[ix].has_listed_us |= (flags & HS_MESH_REPLY) != 0;
    if (epoch > c->current_epoch) {
        c->current_epoch = epoch;
        core_changed(c);
    }
    core_node_offset(c, ix, (int64_t)hs_get64(frame + HS_OFF_MESH_OFFSET));
    /* After a partition, the member may have no other link on which to hear its verdict. */
    if ((flags & HS_MESH_NEIGHBOUR) != 0 || c->mesh.entries[ix].is_fail_due)
        core_mesh_accept(c, l);
}

/* Follows the frame's items, so that the reply repeats none of them, and the hashes include them.
 */
static void answer_heartbeat(struct hs_core *c, struct hs_link l, uint16_t ix, const uint8_t *frame)
{
    uint64_t flags = hs_get64(frame + HS_OFF_MESH_FLAGS);

    if ((flags & HS_MESH_WANTS_REPLY) != 0)
        core_mesh_send_heartbeat(c, l, HS_MESH_REPLY);
    if ((flags & HS_MESH_REPLY) != 0 && core_fleet_covers(c, ix))
        core_fleet_answered(c, ix);
    else if ((flags & HS_MESH_REPLY) != 0 && c->links[l.ix].outbound)
        core_answered(c, ix);
    if ((flags & (HS_MESH_WANTS_REPLY | HS_MESH_REPLY)) != 0)
        compare_hash(c, core_neighbour_of(c, ix), hs_get64(frame + HS_OFF_MESH_HASH),
                     (flags & HS_MESH_REPLY) != 0);
}

/* Whether the item at `off` is a status of the member, and worse than alive. */
static bool has_status(const struct hs_view *v, uint32_t off, const struct hs_item *member,
                       struct hs_item *status)
{
    return member->type == HS_ITEM_MEMBER && hs_wire_item_next(v, &off, status) &&
           status->type == HS_ITEM_STATUS && status->small != HS_MESH_ALIVE &&
           memcmp(status->id, member->id, HS_ID_LEN) == 0;
}

void core_recv_mesh(struct hs_core *c, uint16_t sender, const struct hs_event *ev)
{
    const struct hs_view *v = ev->recv.msg;
    struct hs_link l = ev->recv.link;
    struct hs_item item, status;
    uint32_t off = HS_MESH_HDR_LEN;
    uint64_t members = hs_get64(v->frame + HS_OFF_MESH_FLAGS) & ~(uint64_t)HS_MESH_FLAGS;

    read_heartbeat(c, l, sender, v->frame);
    while (hs_wire_item_next(v, &off, &item)) {
        struct source from = {core_link(c, l), core_neighbour_of(c, sender), members, sender,
                              has_status(v, off, &item, &status) ? &status : NULL};
        HS_ASSERT(from.link != NULL);
        item.age_ms = (uint32_t)sooner((int64_t)item.age_ms + ev->recv.waited_ms, UINT32_MAX);
        read_item(c, from, &item);
    }
    answer_heartbeat(c, l, sender, v->frame);
    if (core_neighbour_of(c, sender) != NULL) {
        core_tally_compare_members(c, core_neighbour_of(c, sender), members);
        core_mesh_note_clock(c, core_neighbour_of(c, sender), v->frame);
    }
    if (is_fleet(c))
        core_fleet_read_frame(c, l, sender, v->frame);
    else
        core_list_compare(c, v->frame);
}

/* A fleet admits a stranger whose frame has its own record. A stranger that only asks for a reply
 * gets one, and then sends its record. Returns the member that the link now belongs to, or NIL16.
 */
uint16_t core_recv_introduction(struct hs_core *c, const struct hs_event *ev)
{
    struct link *link = core_link(c, ev->recv.link);
    const uint8_t *sender = core_link_last_sender(c, link);
    uint16_t placeholder = link->node;
    struct hs_node_id id;
    struct hs_item item;

    if (sender == NULL || core_is_departing(c) || core_blacklisted(c, sender) ||
        (link->outbound && !is_join_attempt(c, placeholder)))
        return NIL16;
    memcpy(id.hex, sender, HS_ID_LEN);
    for (uint32_t off = HS_MESH_HDR_LEN; hs_wire_item_next(ev->recv.msg, &off, &item);) {
        if (item.type != HS_ITEM_MEMBER || memcmp(item.id, id.hex, HS_ID_LEN) != 0 ||
            core_index_find(c, id.hex) != NIL16)
            continue;
        if (item.ip[0] == '\0')
            memcpy(item.ip, link->peer_ip, HS_IP_LEN);
        read_item(c, (struct source){.link = link, .ix = SELF}, &item);
    }
    uint16_t ix = core_index_find(c, id.hex);

    if (ix != NIL16 && link->outbound)
        core_fleet_attempt_admitted(c, placeholder, ix);
    else if (ix == NIL16 &&
             (hs_get64(ev->recv.msg->frame + HS_OFF_MESH_FLAGS) & HS_MESH_WANTS_REPLY) != 0)
        core_mesh_send(c, ev->recv.link, HS_MESH_REPLY | HS_MESH_NEIGHBOUR, HS_MESH_HDR_LEN);
    return link->up ? link->node : NIL16;
}
