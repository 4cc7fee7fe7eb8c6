/* mesh_records.c - writing our own record, and applying the records of others (rules 7 to 9).
 */
#include "core_int.h"

_Static_assert(sizeof(((struct ext *)0)->bytes) + HS_EXT_TAGS_MAX + HS_EXT_LIFE_MAX <=
                   HS_RECORD_EXT_MAX,
               "our extensions fit");

/* Builds this node's record from c->hdr, which holds only saved state. */
static uint32_t pack_own(const struct hs_core *c, uint8_t *dst, uint64_t ask_epoch)
{
    uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX];
    uint32_t ext_len = c->ext.common_len + c->ext.client_len + c->ext.shard_len;
    uint16_t ext_n = (uint16_t)(c->ext.common_n + c->ext.client_n + 1);

    memcpy(pong, c->hdr, HS_HDR_LEN);
    memcpy(pong + HS_HDR_LEN, c->ext.bytes, ext_len);
    if (core_tags_of(c, SELF)[0] != '\0' || c->past[SELF].has_services) {
        ext_len += core_tags_put(c, pong + HS_HDR_LEN + ext_len);
        ext_n++;
    }
    if (c->conf.cluster_name != 0 || c->conf.has_key) {
        ext_len += core_life_put(c, pong + HS_HDR_LEN + ext_len);
        ext_n++;
    }
    hs_put64(pong + HS_OFF_OFFSET, (uint64_t)c->cold[SELF].repl_offset);
    hs_put16(pong + HS_OFF_FLAGS, hs_get16(pong + HS_OFF_FLAGS) & ~HS_NODE_MIGRATE_TO & 0xffff);
    hs_wire_finish(pong, HS_MSG_PONG, 0, ext_n, HS_HDR_LEN + ext_len);
    return hs_wire_record_pack(
        dst, pong,
        &(struct hs_record){.own_epoch = c->mesh.own_epoch,
                            .ask_epoch = ask_epoch,
                            .is_forced = ask_epoch != 0 && c->election.is_forced});
}

/* Publishes a new version if this node's record changed, or has to refute a suspicion. A new
 * replication offset alone is no change. Returns whether the record changed. */
bool core_record_write(struct hs_core *c)
{
    struct mesh *m = &c->mesh;
    uint8_t record[HS_RECORD_MAX];
    uint64_t ask_epoch = core_election_asks(c), version = m->entries[SELF].version;
    uint32_t len = pack_own(c, record, ask_epoch), skip = HS_RECORD_OFFSET_LEN;
    bool is_same = len == m->own_len && memcmp(record + skip, m->own + skip, len - skip) == 0;
    uint64_t by_clock = 2 * (uint64_t)later(c->now.wall.ms, 0);

    m->is_own_due = false;
    m->own_ask = ask_epoch;
    core_mesh_request(c, SELF, ask_epoch);
    if (is_same && !m->must_refute)
        return false;
    /* Two processes with one ID would supersede each other's record forever, so limit the rate. */
    bool is_outbid = m->heard_version > version;
    m->own_at = c->now.mono.ms + (is_outbid ? core_mesh_beat_ms(c) : 2 * core_mesh_batch_ms(c));
    m->must_refute = false;
    memcpy(m->own, record, len);
    m->own_len = (uint16_t)len;
    version = ((is_outbid ? m->heard_version : version) | 1) + 1;
    core_entry_set(c, SELF, version > by_clock ? version : by_clock, HS_MESH_ALIVE);
    core_hurry_all(c);
    m->urgent.at = sooner(m->urgent.at, c->now.mono.ms); /* own_at already limits the rate */
    COUNT(c, mesh_records_written);
    return !is_same;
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
    const struct cold *n = &c->cold[ix];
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
    uint16_t master = c->cold[ix].master;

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
    c->cold[ix].ext_level = EXT_FULL;
    if (c->cold[ix].link_state != LINK_UP) /* heartbeats carry a newer offset */
        c->cold[ix].repl_offset = m->repl_offset;
    uint16_t old_master = c->cold[ix].master;
    e->is_unsettled = is_stale || !apply_role(c, ix, &x);
    if (x.record.ask_epoch != 0 ||
        (old_master != NIL16 && (is_voter(c, ix) || c->cold[old_master].slots_n == 0 ||
                                 has_flag(c, old_master, HS_NODE_FAIL))))
        core_hurry_all(c); /* records about a failover are relayed urgently */
    core_ext_read(c, ix, m);
    core_tags_read_record(c, ix, m);
    core_fleet_read_life(c, ix, m);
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
    bool inherits = ix == c->cold[SELF].master && is_voter(c, ix);
    struct expanded x;

    if (e->record_len == 0 || !(inherits || core_mesh_is_alive(c, ix)))
        return;
    expand(c, ix, &x);
    if (x.message.epochs_refused)
        return;
    e->is_unsettled = !apply_role(c, ix, &x);
    consider_request(c, ix, &x);
}
