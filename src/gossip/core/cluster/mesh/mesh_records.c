/* mesh_records.c - writing our own record, and applying the records of others (rules 7 to 9).
 */
#include "cluster/calls.h"

/* Publishes this node's record with its current request for votes. Returns whether it changed. */
bool core_record_write(struct hs_core *c)
{
    uint64_t ask_epoch = core_election_asks(c);

    c->mesh.own_ask = ask_epoch;
    core_mesh_request(c, SELF, ask_epoch);
    return core_record_publish(c, ask_epoch, ask_epoch != 0 && c->election.is_forced);
}

/* Sends our record directly to our replicas, because a promoted replica claims the slots it
 * knows. */
void core_mesh_tell_replicas(struct hs_core *c)
{
    for (uint16_t i = 1; i < c->nodes_hi && cold_of(c, SELF)->replicas_n > 0; i++) {
        const struct cold *n = cold_of(c, i);
        uint8_t *frame = is_overlay(c, i) && n->master == SELF ? core_mesh_frame(c) : NULL;
        if (frame != NULL && n->link_state == LINK_UP && c->links[n->outbound.ix].is_meshed)
            core_mesh_send(c, n->outbound, 0,
                           HS_MESH_HDR_LEN +
                               core_mesh_put_member(c, SELF, frame + HS_MESH_HDR_LEN));
    }
}

/* A stored record, expanded into the equivalent PONG. */
struct expanded {
    uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX];
    struct hs_view view;
    struct hs_record record;
    struct message message;
};

static void expand(const struct hs_core *c, uint16_t ix, struct expanded *x)
{
    uint32_t len = hs_wire_record_unpack(x->pong, &c->hot[ix].id, core_entry_record(c, ix),
                                         c->mesh.entries[ix].record_len, &x->record);
    enum hs_wire_err err = hs_wire_check(x->pong, len, &x->view);

    HS_ASSERT(err == HS_WIRE_OK);
    x->message = core_read_header(&x->view);
    x->message.is_relayed = true;
}

static uint32_t slots_claimed(const struct message *m)
{
    uint32_t n = 0;

    for (uint32_t s = 0; s < HS_SLOTS; s += 64) {
        uint64_t word = core_slots_word(m->slots, s);
        n += word != 0 ? (uint32_t)__builtin_popcountll(word) : 0;
    }
    return n;
}

/* False if something is left to do: the master is unknown, another node holds a claimed slot, or an
 * epoch collision waits. */
static bool apply_role(struct hs_core *c, uint16_t ix, const struct expanded *x)
{
    const struct message *m = &x->message;
    const struct cold *n = cold_of(c, ix);
    bool was_replica = has_flag(c, ix, HS_NODE_SLAVE);

    if (x->record.own_epoch < n->config_epoch && n->slots_n > 0)
        return true; /* an UPDATE or nodes.conf is ahead of this record */
    core_recv_role(c, ix, m);
    if (!has_flag(c, ix, HS_NODE_MASTER))
        return n->master != NIL16 && memcmp(c->hot[n->master].id.hex, m->slaveof, HS_ID_LEN) == 0;
    if (m->config_epoch > n->config_epoch)
        core_node_epoch(c, ix, m->config_epoch);
    uint32_t claimed_n = slots_claimed(m);
    if (claimed_n > 0 || n->slots_n > 0 || was_replica)
        core_claim_check(c, ix, was_replica, m);
    if (i_am_master(c) && !core_epoch_collision(c, ix, m->config_epoch))
        return false;
    return n->slots_n >= claimed_n;
}

/* Handles a record's vote request. A request that overtakes its master's FAIL waits for it. */
static void consider_request(struct hs_core *c, uint16_t ix, const struct expanded *x)
{
    struct entry *e = &c->mesh.entries[ix];
    uint16_t master = cold_of(c, ix)->master;

    if (!e->asks || master == NIL16 || (!x->record.is_forced && !has_flag(c, master, HS_NODE_FAIL)))
        return;
    e->asks = false;
    core_recv_auth_request(c, ix, &x->message);
}

/* Applies a newly stored record. `is_stale` means that nodes.conf lists the member as failed, so
 * its slots may have been reassigned and released since. */
void core_record_apply(struct hs_core *c, uint16_t ix, bool is_stale)
{
    const uint16_t copied = HS_NODE_NOFAILOVER | HS_NODE_LIGHT;
    struct entry *e = &c->mesh.entries[ix];
    struct expanded x;

    expand(c, ix, &x);
    const struct message *m = &x.message;
    e->asks = e->is_unsettled = false;
    core_mesh_request(c, ix, x.record.ask_epoch);
    if (m->epochs_refused) {
        COUNT(c, epochs_refused);
        return;
    }
    if (m->current_epoch > c->current_epoch) {
        c->current_epoch = m->current_epoch;
        core_changed(c);
    }
    core_node_flags(c, ix, m->flags & copied, (uint16_t)(copied & ~m->flags));
    edit_cold(c, ix)->ext_level = EXT_FULL;
    if (cold_of(c, ix)->link_state != LINK_UP) /* heartbeats carry a newer offset */
        core_node_offset(c, ix, m->repl_offset);
    else if (ix != cold_of(c, SELF)->master) /* a stale 0 would let an empty replica take over */
        core_offset_from_record(c, ix);
    uint16_t old_master = cold_of(c, ix)->master;
    e->is_unsettled = is_stale || !apply_role(c, ix, &x);
    if (x.record.ask_epoch != 0 ||
        (old_master != NIL16 && (is_voter(c, ix) || cold_of(c, old_master)->slots_n == 0 ||
                                 has_flag(c, old_master, HS_NODE_FAIL))))
        core_hurry_all(c); /* records about a failover are relayed urgently */
    core_ext_read(c, ix, m);
    core_tags_read_record(c, ix, m);
    core_read_life(c, ix, m);
    if (x.record.ask_epoch != 0) {
        core_election_rival(c, ix, m->current_epoch);
        e->asks = is_voter(c, SELF);
        consider_request(c, ix, &x);
    }
}

/* Applies a stored record again, as every heartbeat does with a header. A replica also applies
 * its failed master's record, because the replica inherits that claim. */
void core_record_reapply(struct hs_core *c, uint16_t ix)
{
    struct entry *e = &c->mesh.entries[ix];
    bool inherits = ix == cold_of(c, SELF)->master && is_voter(c, ix);
    struct expanded x;

    if (e->record_len == 0 || !(inherits || core_mesh_is_alive(c, ix)))
        return;
    expand(c, ix, &x);
    if (x.message.epochs_refused)
        return;
    e->is_unsettled = !apply_role(c, ix, &x);
    consider_request(c, ix, &x);
}
