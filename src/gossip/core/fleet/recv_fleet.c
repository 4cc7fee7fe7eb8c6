/* recv_fleet.c - what headers, records and statuses mean for the life cycle. */
#include "core_int.h"

/* A leaving node relays for this long after the acknowledgement, because its neighbours may be
 * leaving too. */
enum { LINGER_MS = 100 };

/* Another process contradicts the member's record. If the member runs, it answers with a new
 * record. */
void core_fleet_doubt(struct hs_core *c, uint16_t ix)
{
    if (is_fleet_member(c, ix))
        core_mesh_raise(c, ix, HS_MESH_SUSPECT);
}

/* A PING, PONG or MEET that has passed the name check. `sender` may be NIL16. */
void core_fleet_read_header(struct hs_core *c, const struct link *link, uint16_t sender,
                            const struct message *m)
{
    const uint8_t *frame = m->view->frame;

    if (!is_fleet(c) || core_is_departing(c) || !link->outbound)
        return;
    if (memcmp(m->sender, c->hot[SELF].id.hex, HS_ID_LEN) == 0) {
        c->fleet.is_cloned = hs_get32(frame + HS_OFF_PROCESS) != c->fleet.process;
        return;
    }
    if ((frame[HS_OFF_ABILITIES] & HS_NAMED_UNLISTED) == 0)
        return;
    /* Peers that forgot this node reject its old record. Write a new one, unless just done. */
    if (c->now.mono.ms - c->mesh.entries[SELF].since > 4 * (int64_t)c->conf.node_timeout_ms)
        c->mesh.must_refute = true;
    if (sender != NIL16 && c->mesh.entries[sender].has_listed_us && core_mesh_is_alive(c, sender) &&
        c->past[sender].process == hs_get32(frame + HS_OFF_PROCESS))
        c->fleet.is_unlisted = true;
}

/* A member that has left gets the status fail without failure reports. */
static void mark_left(struct hs_core *c, uint16_t ix)
{
    c->past[ix].fail_at = c->now.mono.ms;
    c->past[ix].failed_by = 0;
    core_node_flags(c, ix, HS_NODE_FAIL, HS_NODE_PFAIL);
    core_mesh_raise(c, ix, HS_MESH_FAIL);
    core_note(c, HS_NOTE_MEMBER_LEFT, ix, HS_NIL, 0);
}

/* Discards the probes and failure reports that concerned the member's previous process. */
static void restarted(struct hs_core *c, uint16_t ix)
{
    struct entry *e = &c->mesh.entries[ix];

    e->has_listed_us = e->is_unanswered = false;
    core_tally_drop(c, ix, TALLY_REPORTS);
    if (has_flag(c, ix, HS_NODE_PFAIL))
        core_clear_failure(c, ix);
    if (c->hot[ix].ping_sent != 0) {
        c->hot[ix].ping_sent = c->now.mono.ms;
        core_cache_sync(c, ix);
        core_reschedule(c, ix);
    }
}

/* Reads the life-cycle extension from a member's record, or from its header if it has none. */
void core_fleet_read_life(struct hs_core *c, uint16_t ix, const struct message *m)
{
    if (c->conf.cluster_name == 0 && !c->conf.has_key)
        return;
    struct past *p = &c->past[ix];
    struct hs_life_ext life = hs_wire_life(m->view);
    bool had_left = p->has_left;

    if (memcmp(&p->keys, &life.keys, sizeof(life.keys)) != 0)
        core_node_changed(c, ix);
    p->keys = life.keys;
    if (life.is_invited && is_slotless(c))
        core_invitation_heard(c, ix);
    if (!m->is_relayed)
        return;
    if (life.reap_after_ms != 0)
        core_address_forget(c, ix);
    if (life.reap_after_ms != 0 && life.process != p->process)
        restarted(c, ix);
    p->process = life.process;
    p->reap_after_ms = life.reap_after_ms;
    p->has_left = life.has_left && is_fleet_member(c, ix) && !is_voter(c, ix);
    if (p->has_left)
        mark_left(c, ix);
    else if (had_left)
        core_clear_failure(c, ix);
    if (p->has_left != had_left)
        core_node_changed(c, ix);
}

static struct hs_life_ext life_of(const struct hs_item *item)
{
    uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX];
    struct hs_node_id id;
    struct hs_record record;
    struct hs_view view;

    if (!is_record_version(item->number))
        return (struct hs_life_ext){0};
    memcpy(id.hex, item->id, HS_ID_LEN);
    uint32_t len = hs_wire_record_unpack(pong, &id, item->data, item->data_len, &record);
    enum hs_wire_err err = hs_wire_check(pong, len, &view);

    HS_ASSERT(err == HS_WIRE_OK);
    return hs_wire_life(&view);
}

/* Whether the item is of another cluster. A member with no cluster name may relay one (rule 1). */
bool core_fleet_is_foreign(const struct hs_core *c, const struct hs_item *item)
{
    uint32_t name =
        c->conf.cluster_name != 0 && c->conf.admits_unnamed ? life_of(item).cluster_name : 0;

    return name != 0 && name != c->conf.cluster_name;
}

/* Whether a relayed item may add an unknown member (rules 2, 7 and 8). */
bool core_fleet_admits(struct hs_core *c, const struct hs_item *item, const struct hs_item *status)
{
    if (is_fleet(c) && item->number == 0)
        return false;
    if (c->conf.cluster_name == 0 || status == NULL)
        return true;
    uint32_t reap_after_ms = life_of(item).reap_after_ms;

    return reap_after_ms == 0 ||
           (life_admits_down(status->down_ms, reap_after_ms, c->conf.node_timeout_ms) &&
            !core_table_is_crowded(c, c->members.n + 1));
}

/* Handles a received record that carries this node's own ID (rule 10). */
void core_fleet_own_record(struct hs_core *c, const struct hs_item *item,
                           const struct hs_item *status)
{
    struct fleet *f = &c->fleet;

    if (!is_fleet(c) || item->number < c->mesh.entries[SELF].version ||
        item->number <= c->mesh.heard_version)
        return;
    struct hs_life_ext life = life_of(item);
    struct life_rival rival = {.is_down = status != NULL || life.has_left,
                               .was_outbid = life.process == f->rival,
                               .uptime_ms = c->now.mono.ms - c->state.started_at,
                               .timeout_ms = c->conf.node_timeout_ms};

    if (life.reap_after_ms == 0 || life.process == f->process)
        return;
    f->is_cloned = f->is_cloned || (life_yields(&rival) && !core_is_departing(c));
    f->rival = life.process;
    c->mesh.heard_version = item->number;
    c->mesh.must_refute = true;
}

/* Detects that a neighbour has acknowledged this node's leave, which it does by relaying the
 * resulting FAIL status (rule 5). */
void core_fleet_own_status(struct hs_core *c, uint16_t sender, const struct hs_item *status)
{
    HS_ASSERT(core_is_departing(c));
    if (status->small == HS_MESH_FAIL && status->number == c->mesh.entries[SELF].version &&
        !c->mesh.must_refute && !c->past[sender].has_left)
        c->fleet.released_at = sooner(c->fleet.released_at, c->now.mono.ms + LINGER_MS);
}
