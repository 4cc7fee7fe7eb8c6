/* records.c - applies the newer record of another member, in a cluster or in a fleet. */
#include "records.h"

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
    if (is_slotless(c))
        core_set_standing(c, ix, STANDING_UNHEARD);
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
        memcpy(item->ip,
               from.link->outbound && !is_fleet(c) ? core_known_address(c, ix).ip
                                                   : from.link->peer_ip,
               HS_IP_LEN);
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

/* Stores what every node needs to know about a member that leaves, restarts or expires. */
static void store_life(struct hs_core *c, uint16_t ix, const struct hs_life_ext *life)
{
    struct entry *e = &c->mesh.entries[ix];

    if (past_of(c, ix)->has_left != life->has_left) {
        edit_past(c, ix)->has_left = life->has_left;
        core_node_changed(c, ix);
    }
    e->has_listed_us &= life->process == e->process;
    e->process = life->process;
}

/* The life cycle in a record, as far as it applies in this cluster. */
static struct hs_life_ext take_life(struct hs_core *c, uint16_t ix, struct hs_life_ext life)
{
    life.has_left =
        life.has_left && life.reap_after_ms != 0 && c->conf.cluster_name != 0 && !is_voter(c, ix);
    /* A final record starts the reap timer, which needs the reap time also for a new member. */
    c->mesh.entries[ix].reap_after_ms = life.reap_after_ms;
    return life;
}

/* A fleet reads a member's texts from its record. Only a member's first record may be paced. */
static void note_fleet_record(struct hs_core *c, uint16_t ix, uint64_t version,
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

static void mark_alive(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item)
{
    struct entry *e = &c->mesh.entries[ix];

    e->sender = from.ix;
    e->second_sender = SELF;
    core_entry_set(c, ix, item->number, HS_MESH_ALIVE);
    core_entry_set_overlay(c, ix, true);
    take_address(c, from, ix, item);
    e->has_moved = false; /* the record arrived, so the member already has a neighbour */
}

static bool has_stale_verdict(const struct hs_core *c, uint16_t ix)
{
    return c->mesh.entries[ix].version == 0 && has_flag(c, ix, HS_NODE_FAIL);
}

static void take_cluster_record(struct hs_core *c, struct source from, uint16_t ix,
                                struct hs_item *item, const struct hs_record_fields *fields)
{
    enum hs_mesh_status was = (enum hs_mesh_status)c->mesh.entries[ix].status;
    bool is_stale = has_stale_verdict(c, ix), is_heard = from.status == NULL;

    c->mesh.entries[ix].has_texts = false;
    mark_alive(c, from, ix, item);
    if (is_heard || cold_of(c, ix)->standing == STANDING_SAVED)
        core_set_standing(c, ix, is_heard ? STANDING_HEARD : STANDING_UNHEARD);
    core_mesh_refuted(c, ix, was);
    core_record_apply(c, ix, is_stale);
    struct hs_life_ext life = take_life(c, ix, fields->life);

    if (c->conf.cluster_name == 0)
        return;
    core_mesh_read_life(c, ix, &life);
    store_life(c, ix, &life);
}

static void take_fleet_record(struct hs_core *c, struct source from, uint16_t ix,
                              struct hs_item *item, const struct hs_record_fields *fields)
{
    c->mesh.entries[ix].has_texts = true;
    note_fleet_record(c, ix, item->number, fields);
    mark_alive(c, from, ix, item);
    core_set_standing(c, ix, STANDING_HEARD);
    edit_cold(c, ix)->ext_level = EXT_FULL; /* as in the shared details */
    struct hs_life_ext life = take_life(c, ix, fields->life);

    core_fleet_record(c, ix, &life, from.status);
    store_life(c, ix, &life);
    if (c->fleet.members[ix].watch == 0)
        core_details_share(c, ix);
}

void core_take_record(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item)
{
    struct hs_record_fields fields;

    hs_wire_record_read(item->data, item->data_len, &fields);
    if (!core_entry_store(c, ix, item->data, item->data_len))
        return;
    (is_fleet(c) ? take_fleet_record : take_cluster_record)(c, from, ix, item, &fields);
    COUNT(c, mesh_records);
}
