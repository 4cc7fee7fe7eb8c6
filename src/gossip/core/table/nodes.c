/* nodes.c - adds and updates entries of the node table. removal.c removes them.
 *
 * Totals, such as the number of voters, are maintained incrementally: every change of a node is
 * bracketed by calls to core_node_account().
 */
#include "table/table.h"

/* Adds the node's contribution to the totals (sign 1), or subtracts it (sign -1). */
void core_node_account(struct hs_core *c, uint16_t ix, int sign)
{
    uint16_t flags = c->hot[ix].flags;
    uint32_t one = (uint32_t)sign;

    if (is_voter(c, ix)) {
        c->voters_n += one;
        if ((flags & (HS_NODE_PFAIL | HS_NODE_FAIL)) != 0)
            c->voters_down_n += one;
        if (c->state.size == 0 && c->voters_n <= 1)
            core_sync_withheld(c);
    }
    if ((flags & HS_NODE_FAIL) != 0)
        c->slots.failed_n += one * cold_of(c, ix)->slots_n;
    if ((flags & HS_NODE_HANDSHAKE) != 0)
        c->handshakes_n += one;
    if (cold_of(c, ix)->replicas_n > 0) {
        c->with_replicas_n += one;
        if ((flags & (HS_NODE_SLAVE | HS_NODE_FAIL)) != 0 && cold_of(c, ix)->slots_n == 0) {
            c->replaced_masters_n += one;
            c->tick.pass_at = 0; /* ping its replicas to learn their new master */
        }
    }
}

/* All changes of cold.peer must go through here, to keep stock_n correct. */
void core_node_peer(struct hs_core *c, uint16_t ix, enum peer peer)
{
    c->stock_n -= cold_of(c, ix)->peer == PEER_STOCK;
    c->stock_n += peer == PEER_STOCK;
    edit_cold(c, ix)->peer = (uint8_t)peer;
}

/* All flag changes must go through here, to update the totals, gossip cache and header. */
void core_node_flags(struct hs_core *c, uint16_t ix, uint16_t set, uint16_t clear)
{
    uint16_t old = c->hot[ix].flags;
    uint16_t new = (uint16_t)((old & ~clear) | set);

    if (new == old)
        return;
    core_node_account(c, ix, -1);
    c->hot[ix].flags = new;
    core_node_account(c, ix, 1);
    core_cache_sync(c, ix);
    core_cache_move(c, ix);
    core_node_changed(c, ix);
    if (((new ^ old) & (HS_NODE_MASTER | HS_NODE_FAIL)) != 0)
        c->survey_at = 0; /* a master may have lost its last working replica */
    if ((old & ~new &HS_NODE_HANDSHAKE) != 0)
        core_member_add(c, ix);
    if (((new ^ old) & (HS_NODE_PFAIL | HS_NODE_FAIL)) != 0)
        c->tick.pass_at = 0; /* voters may now be due for a PING */
    if (((new ^ old) & ~HS_NODE_MIGRATE_TO) != 0)
        c->mesh.is_review_due = true;
    if (ix == SELF)
        c->hdr_due = true;
}

/* Call when a member that another node lists finds no room. That node offers the member again
 * within a few heartbeats, so the list stays cut for as long as the member is missing. */
void core_node_refuse(struct hs_core *c, const struct hs_node_id *id, uint16_t sender)
{
    enum { CUT_TIMEOUTS = 4 };

    core_note_id(c, HS_NOTE_TABLE_FULL, id->hex, sender, 0);
    if (c->list.cut_until == 0)
        core_changed(c);
    c->list.cut_until = c->now.mono.ms + CUT_TIMEOUTS * (int64_t)c->conf.node_timeout_ms;
}

void core_review_refusals(struct hs_core *c)
{
    if (c->list.cut_until == 0 || c->now.mono.ms < c->list.cut_until)
        return;
    c->list.cut_until = 0;
    core_changed(c);
}

/* Adds a node without links, slots or address. Returns NIL16 if the table is full. */
uint16_t core_node_add(struct hs_core *c, const struct hs_node_id *id, uint16_t flags)
{
    uint16_t ix;

    if (c->nodes_n == c->opts.nodes_max || !core_grow_for_nodes(c, c->nodes_n + 1U)) {
        COUNT(c, table_full);
        return NIL16;
    }
    ix = c->free_n > 0 ? c->free_nodes[--c->free_n] : c->nodes_hi++;
    HS_ASSERT(!is_used(c, ix));
    HS_ASSERT(core_index_find(c, id->hex) == NIL16);

    uint16_t gen = (uint16_t)(c->hot[ix].gen + 1);
    c->hot[ix] = (struct hot){.id = *id, .row = NIL16, .gen = gen};
    core_details_remove(c, ix);
    struct cold *cold = edit_cold(c, ix);
    cold->peer = PEER_UNKNOWN;
    cold->ext_level = EXT_NONE;
    cold->created_at = (flags & HS_NODE_HANDSHAKE) != 0 ? c->now.mono.ms : 0;
    c->addresses[ix] = (struct short_address){0};
    c->wheel.places[ix].slot = NIL16;
    c->hot[ix].flags = flags;
    c->nodes_n++;
    core_node_account(c, ix, 1);
    core_cache_add(c, ix);
    if ((flags & HS_NODE_HANDSHAKE) == 0)
        core_member_add(c, ix);
    COUNT(c, nodes_added);
    core_node_changed(c, ix);
    return ix;
}

void core_node_rename(struct hs_core *c, uint16_t ix, const uint8_t *id)
{
    bool member = !has_flag(c, ix, HS_NODE_HANDSHAKE);

    if (member)
        core_member_remove(c, ix);
    memcpy(c->hot[ix].id.hex, id, HS_ID_LEN);
    core_cache_rename(c, ix);
    if (member)
        core_member_add(c, ix);
    core_node_changed(c, ix);
}

static void count_replica(struct hs_core *c, uint16_t master, int sign)
{
    core_node_account(c, master, -1);
    edit_cold(c, master)->replicas_n = (uint16_t)(cold_of(c, master)->replicas_n + sign);
    core_node_account(c, master, 1);
    core_node_flags(c, master, cold_of(c, master)->replicas_n > 0 ? HS_NODE_MIGRATE_TO : 0,
                    cold_of(c, master)->replicas_n > 0 ? 0 : HS_NODE_MIGRATE_TO);
}

/* Attaches a replica to its master, or detaches it with NIL16. A master that
 * has replicas is marked as a target for replica migration. */
void core_node_set_master(struct hs_core *c, uint16_t ix, uint16_t master)
{
    uint16_t old = cold_of(c, ix)->master;

    if (old == master)
        return;
    edit_cold(c, ix)->master = master;
    c->mesh.is_review_due = true;
    c->survey_at = 0;
    if (old != NIL16)
        count_replica(c, old, -1);
    if (master != NIL16)
        count_replica(c, master, 1);
    core_cache_sync(c, ix); /* this node's shard is pinged directly: see core_last_pong_at() */
    for (uint16_t i = 1; ix == SELF && i < c->nodes_hi; i++)
        if (is_used(c, i))
            core_cache_sync(c, i);
    if (ix == SELF)
        c->hdr_due = true;
    core_node_changed(c, ix);
    core_want_save(c);
}

/* Updates only the node table. See core_become_master() for this node's own promotion. */
void core_node_become_master(struct hs_core *c, uint16_t ix)
{
    uint16_t target = cold_of(c, ix)->master == NIL16 ? 0 : HS_NODE_MIGRATE_TO;

    core_node_set_master(c, ix, NIL16);
    core_node_flags(c, ix, (uint16_t)(HS_NODE_MASTER | target), HS_NODE_SLAVE);
    c->state.is_due = true;
    core_want_save(c);
}

void core_node_become_replica(struct hs_core *c, uint16_t ix)
{
    core_node_flags(c, ix, HS_NODE_SLAVE, HS_NODE_MASTER | HS_NODE_MIGRATE_TO);
    c->state.is_due = true;
    core_want_save(c);
}

/* Sets a config epoch, and keeps the current epoch at least as high. */
void core_node_epoch(struct hs_core *c, uint16_t ix, uint64_t epoch)
{
    if (cold_of(c, ix)->config_epoch != epoch) {
        edit_cold(c, ix)->config_epoch = epoch;
        c->current_epoch = epoch > c->current_epoch ? epoch : c->current_epoch;
        c->hdr_due = c->hdr_due || ix == SELF || ix == cold_of(c, SELF)->master;
        core_node_changed(c, ix);
        core_want_save(c);
    }
}

uint64_t core_epoch_of_master(const struct hs_core *c, uint16_t ix)
{
    uint16_t master = cold_of(c, ix)->master;

    return master == NIL16 ? cold_of(c, ix)->config_epoch : cold_of(c, master)->config_epoch;
}

void core_random_id(struct hs_core *c, struct hs_node_id *id)
{
    static const char digits[] = "0123456789abcdef";

    for (uint32_t i = 0; i < HS_ID_LEN; i++)
        id->hex[i] = digits[hs_prng_below(&c->prng, 16)];
}

/* HS_ID_LEN bytes, or NULL if the shard ID is unknown, as with Redis before 7.2. */
const char *core_shard_of(const struct hs_core *c, uint32_t ix)
{
    if (core_texts_are_in_record(c, ix))
        return (const char *)core_record_fields(c, ix).shard_id;
    return (cold_of(c, ix)->name_bits & NAME_SHARD) != 0 ? c->shards[ix].hex : NULL;
}

/* False if either shard ID is unknown. */
bool core_same_shard(const struct hs_core *c, uint16_t a, uint16_t b)
{
    const char *of_a = core_shard_of(c, a), *of_b = core_shard_of(c, b);

    return of_a != NULL && of_b != NULL && memcmp(of_a, of_b, HS_ID_LEN) == 0;
}

/* A `shard_id` of NULL changes nothing. */
void core_set_shard(struct hs_core *c, uint16_t ix, const void *shard_id)
{
    if (shard_id == NULL || core_texts_are_in_record(c, ix) ||
        memcmp(c->shards[ix].hex, shard_id, HS_ID_LEN) == 0)
        return;
    memcpy(c->shards[ix].hex, shard_id, HS_ID_LEN);
    edit_cold(c, ix)->name_bits |= NAME_SHARD;
    core_node_changed(c, ix);
    core_want_save(c);
    if (ix == SELF)
        core_ext_build(c);
}

/* Records a reply, and updates the round-trip times. They are smoothed with a gain of 1/8, as in
 * TCP. Returns the round-trip time, or -1 if no request was pending. */
int64_t core_node_answered(struct hs_core *c, uint16_t ix)
{
    struct cold *n = edit_cold(c, ix);
    int64_t ms = c->hot[ix].ping_sent == 0 ? -1 : c->now.mono.ms - c->hot[ix].ping_sent;

    c->hot[ix].pong_received = c->now.mono.ms;
    c->hot[ix].ping_sent = 0;
    core_cache_sync(c, ix);
    if (ms < 0 || ms > INT32_MAX / 8)
        return -1;
    hs_histogram_add(&c->histograms[HS_CORE_PONG_MS], (uint64_t)ms);
    n->rtt_ms = (uint32_t)ms;
    n->rtt_min_ms = n->has_rtt && n->rtt_min_ms < n->rtt_ms ? n->rtt_min_ms : n->rtt_ms;
    n->rtt_smooth = n->has_rtt ? n->rtt_smooth - n->rtt_smooth / 8 + n->rtt_ms : n->rtt_ms * 8;
    n->has_rtt = true;
    return ms;
}

/* Stores the IDs of the shared keys that a member has loaded. */
void core_node_keys(struct hs_core *c, uint16_t ix, const struct hs_key_ids *keys)
{
    if (core_texts_are_in_record(c, ix) || memcmp(&past_of(c, ix)->keys, keys, sizeof(*keys)) == 0)
        return;
    edit_past(c, ix)->keys = *keys;
    core_node_changed(c, ix);
}
