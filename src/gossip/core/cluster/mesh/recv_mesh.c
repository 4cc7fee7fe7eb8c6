/* recv_mesh.c - a member's mesh frame: a heartbeat, and items (common/items.c). */
#include "cluster/calls.h"

static bool has_stale_verdict(const struct hs_core *c, uint16_t ix)
{
    return c->mesh.entries[ix].version == 0 && has_flag(c, ix, HS_NODE_FAIL);
}

static void read_record(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item,
                        const struct hs_record_fields *fields)
{
    enum hs_mesh_status was = (enum hs_mesh_status)c->mesh.entries[ix].status;
    bool is_stale = has_stale_verdict(c, ix), is_heard = from.status == NULL;

    c->mesh.entries[ix].has_texts = false;
    if (ix == from.ix && item->ip[0] == '\0' && from.link->outbound)
        memcpy(item->ip, core_known_address(c, ix).ip, HS_IP_LEN);
    core_mark_alive(c, from, ix, item);
    if (is_heard || cold_of(c, ix)->standing == STANDING_SAVED)
        core_set_standing(c, ix, is_heard ? STANDING_HEARD : STANDING_UNHEARD);
    core_mesh_refuted(c, ix, was);
    core_record_apply(c, ix, is_stale);
    if (c->conf.cluster_name != 0)
        core_take_process(c, ix, fields->life.process);
}

/* Whether the item is of another cluster, which a member with no cluster name may relay. */
static bool is_foreign(const struct hs_core *c, const struct hs_item *item)
{
    struct hs_record_fields fields;

    if (c->conf.cluster_name == 0 || !c->conf.admits_unnamed || !is_record_version(item->number))
        return false;
    hs_wire_record_read(item->data, item->data_len, &fields);
    return fields.life.cluster_name != 0 && fields.life.cluster_name != c->conf.cluster_name;
}

static void read_member(struct hs_core *c, struct source from, struct hs_item *item)
{
    uint16_t ix = core_index_find(c, item->id);

    if (ix == SELF) {
        core_heard_of_us(c, from, item->number, false);
        return;
    }
    if (is_foreign(c, item)) {
        COUNT(c, other_cluster);
        if (ix != NIL16 && item->number > c->mesh.entries[ix].version && ix != from.ix &&
            is_slotless(c) && ix != cold_of(c, SELF)->master)
            core_node_remove(c, ix);
        return;
    }
    if (ix == NIL16 && !core_is_forgotten(c, from.neighbour, item, from.status)) {
        ix = core_add_recorded_member(c, from, item);
        if (ix != NIL16 && is_slotless(c))
            core_set_standing(c, ix, STANDING_UNHEARD);
    }
    core_merge_member(c, from, ix, item, read_record);
}

static void read_own_status(struct hs_core *c, struct source from, const struct hs_item *item)
{
    /* Delay refuting a fresh FAIL by a heartbeat period, so that FAIL reaches every node first. */
    if (item->small == HS_MESH_FAIL && !c->mesh.must_refute &&
        item->number == c->mesh.entries[SELF].version && item->age_ms <= core_mesh_timeout_ms(c))
        c->mesh.own_at = c->now.mono.ms + core_mesh_beat_ms(c);
    core_heard_of_us(c, from, item->number, item->small != HS_MESH_ALIVE);
}

static void read_status(struct hs_core *c, struct source from, const struct hs_item *item)
{
    uint16_t ix = core_index_find(c, item->id);

    if (ix == SELF)
        read_own_status(c, from, item);
    if (ix == SELF || !core_status_is_current(c, from, ix, item))
        return;
    const struct entry *e = &c->mesh.entries[ix];

    if (item->small > e->status) {
        core_entry_set(c, ix, e->version, (enum hs_mesh_status)item->small);
        if (item->small == HS_MESH_FAIL)
            core_mesh_take_fail(c, from.ix, ix, item);
        core_backdate_status(c, ix, item);
    }
    if (item->small == e->status)
        core_owe_no_more(c, from.neighbour, ix, OWES_STATUS);
}

static void read_item(struct hs_core *c, struct source from, struct hs_item *item)
{
    if (item->type == HS_ITEM_MEMBER)
        read_member(c, from, item);
    else if (item->type == HS_ITEM_STATUS)
        read_status(c, from, item);
    else if (item->type == HS_ITEM_FORGET)
        core_forget_heard(c, from.ix, item->id, item->number);
    else if (item->type == HS_ITEM_TOMBSTONE)
        core_mesh_read_tombstone(c, from.ix, item);
    else if (item->type == HS_ITEM_TALLY)
        core_mesh_read_reports(c, from.neighbour, item, from.members);
    else if (item->type == HS_ITEM_VOTES)
        core_mesh_read_votes(c, from.neighbour, item, from.members);
    else if (item->type == HS_ITEM_SUMMARY &&
             2 * core_read_summary(c, from, item->data) > c->members.n)
        core_mesh_share_tombstones(c, from.neighbour);
}

void cluster_recv_mesh(struct hs_core *c, uint16_t sender, const struct hs_event *ev)
{
    const uint8_t *frame = ev->recv.msg->frame;
    uint64_t flags = hs_get64(frame + HS_OFF_MESH_FLAGS);
    uint64_t epoch = core_read_epoch(frame + HS_OFF_MESH_EPOCH);
    bool is_outbound = core_link(c, ev->recv.link)->outbound;

    core_mesh_start(c, false);
    if (!is_outbound || !core_is_deaf(c, sender))
        edit_cold(c, sender)->data_received[is_outbound] = c->now.mono.ms;
    if (epoch > c->current_epoch) {
        c->current_epoch = epoch;
        core_changed(c);
    }
    core_node_offset(c, sender, (int64_t)hs_get64(frame + HS_OFF_MESH_OFFSET));
    core_read_items(c, sender, ev, read_item);
    if ((flags & HS_MESH_REPLY) != 0 && is_outbound)
        core_answered(c, sender);
    struct neighbour *n = core_neighbour_of(c, sender);

    core_compare_hash(c, n, frame, 0);
    if (n != NULL)
        core_tally_compare_members(c, n, flags & ~(uint64_t)HS_MESH_FLAGS);
    core_list_compare(c, frame);
}
