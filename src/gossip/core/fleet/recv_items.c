/* recv_items.c - a member's mesh frame: a heartbeat, and items (common/items.c). */
#include "fleet/fleet_calls.h"

/* A fleet reads a member's texts from its record. Only a member's first record may be paced. */
static void note_record(struct hs_core *c, uint16_t ix, uint64_t version,
                        const struct hs_record_fields *fields)
{
    struct entry *e = &c->mesh.entries[ix];

    e->texts_fault = (uint8_t)core_texts_check(fields);
    c->counters[COUNT_tags_refused] += e->texts_fault != TEXTS_ARE_VALID;
    core_node_changed(c, ix);
    if (!is_record_version(e->version))
        return;
    if (core_change_uses_tree(c, ix, HS_MESH_ALIVE))
        core_fleet_tree_carried(c);
    else
        core_hurry_all(c);
    /* A record's version is twice the Unix time at which its member wrote the record. */
    hs_histogram_add(&c->histograms[HS_CORE_CHANGE_AGE_MS],
                     (uint64_t)later(c->now.wall.ms - (int64_t)(version / 2), 0));
}

static void read_record(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item,
                        const struct hs_record_fields *fields)
{
    const struct hs_life_ext *life = &fields->life;

    c->mesh.entries[ix].has_texts = true;
    note_record(c, ix, item->number, fields);
    core_mark_alive(c, from, ix, item);
    edit_cold(c, ix)->ext_level = EXT_FULL; /* as in the shared details */
    /* A final record starts the reap timer, which needs the reap time also for a new member. */
    c->mesh.entries[ix].reap_after_ms = life->reap_after_ms;
    core_fleet_record(c, ix, life, from.status);
    if (past_of(c, ix)->has_left != life->has_left) {
        edit_past(c, ix)->has_left = life->has_left;
        core_node_changed(c, ix);
    }
    core_take_process(c, ix, life->process);
    if (c->fleet.members[ix].watch == 0)
        core_details_share(c, ix);
}

/* Whether an unknown member may be added. One that is down may be about to be reaped. */
static bool admits(struct hs_core *c, uint32_t reap_after_ms, const struct hs_item *status)
{
    return status == NULL ||
           (life_admits_down(status->down_ms, reap_after_ms, c->conf.node_timeout_ms) &&
            !core_table_is_nearly_full(c, c->members.n + 1));
}

static void read_member(struct hs_core *c, struct source from, struct hs_item *item)
{
    uint16_t ix = core_index_find(c, item->id);

    if (ix == SELF) {
        core_fleet_own_record(c, item, from.status);
        core_heard_of_us(c, from, item->number, false);
        return;
    }
    if (ix != NIL16 && item->number <= c->mesh.entries[ix].version) {
        core_merge_member(c, from, ix, item, read_record);
        return;
    }
    struct hs_life_ext life = fleet_life_of(item);

    if (life.cluster_name != c->conf.cluster_name || life.reap_after_ms == 0) {
        c->counters[COUNT_other_cluster] += item->number != 0;
        if (ix != NIL16 && core_fleet_covers(c, ix)) /* it has become a node of another kind */
            core_mesh_raise(c, ix, HS_MESH_FAIL);
        return;
    }
    if (ix == NIL16 && !core_is_forgotten(c, from.neighbour, item, from.status) &&
        admits(c, life.reap_after_ms, from.status))
        ix = core_add_recorded_member(c, from, item);
    core_merge_member(c, from, ix, item, read_record);
}

static void read_own_status(struct hs_core *c, struct source from, const struct hs_item *item)
{
    if (core_is_departing(c)) {
        core_fleet_own_status(c, from.ix, item);
        return;
    }
    if (item->small != HS_MESH_ALIVE)
        core_fleet_accused(c, item);
    core_heard_of_us(c, from, item->number, item->small != HS_MESH_ALIVE);
}

static void read_status(struct hs_core *c, struct source from, const struct hs_item *item)
{
    uint16_t ix = core_index_find(c, item->id);

    if (ix == SELF)
        read_own_status(c, from, item);
    if (ix == SELF || !core_status_is_current(c, from, ix, item) || !core_fleet_covers(c, ix))
        return;
    const struct entry *e = &c->mesh.entries[ix];

    if (item->small > e->status) {
        core_entry_set(c, ix, e->version, (enum hs_mesh_status)item->small);
        core_backdate_status(c, ix, item);
    }
    if (e->status != HS_MESH_ALIVE && !core_fleet_awaits_restart(c, ix))
        core_fleet_reported_down(c, ix, core_fleet_sent_at(c) - item->down_ms);
    if (item->small == e->status)
        core_owe_no_more(c, from.neighbour, ix, OWES_STATUS);
}

static void read_reports(struct hs_core *c, struct source from, const struct hs_item *item)
{
    uint16_t ix = core_index_find(c, item->id);

    if (ix != NIL16 && core_fleet_covers(c, ix))
        core_fleet_read_reports(c, ix, from.neighbour, item, from.members);
}

static void read_summary(struct hs_core *c, struct source from, const struct hs_item *item)
{
    if (from.neighbour != NULL)
        from.neighbour->owes_end = true;
    core_read_summary(c, from, item->data);
}

static void read_item(struct hs_core *c, struct source from, struct hs_item *item)
{
    if (item->type == HS_ITEM_MEMBER)
        read_member(c, from, item);
    else if (item->type == HS_ITEM_STATUS)
        read_status(c, from, item);
    else if (item->type == HS_ITEM_FORGET)
        core_forget_heard(c, from.ix, item->id, item->number);
    else if (item->type == HS_ITEM_TALLY)
        read_reports(c, from, item);
    else if (item->type == HS_ITEM_SUMMARY)
        read_summary(c, from, item);
    else if (item->type == HS_ITEM_PLACE)
        core_fleet_read_place(c, from.neighbour, item);
}

void fleet_read_saved_record(struct hs_core *c, struct hs_item *item)
{
    if (core_has_valid_version(item))
        read_item(c, (struct source){.link = &(struct link){0}, .ix = SELF}, item);
}

void fleet_recv_mesh(struct hs_core *c, uint16_t sender, const struct hs_event *ev)
{
    const uint8_t *frame = ev->recv.msg->frame;

    edit_cold(c, sender)->data_received[core_link(c, ev->recv.link)->outbound] = c->now.mono.ms;
    core_read_items(c, sender, ev, read_item);
    if ((hs_get64(frame + HS_OFF_MESH_FLAGS) & HS_MESH_REPLY) != 0 && core_fleet_covers(c, sender))
        core_fleet_answered(c, sender);
    core_compare_hash(c, core_neighbour_of(c, sender), frame, core_fleet_contended_pause_ms(c));
    core_fleet_read_frame(c, ev->recv.link, sender, frame);
}

/* Admits a stranger whose frame has its own record. A stranger that only asks for a reply
 * gets one, and then sends its record. Returns the member that the link now belongs to, or NIL16.
 */
uint16_t fleet_recv_introduction(struct hs_core *c, const struct hs_event *ev)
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
            core_index_find(c, id.hex) != NIL16 || !core_has_valid_version(&item))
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
