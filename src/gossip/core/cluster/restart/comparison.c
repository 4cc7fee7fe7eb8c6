/* comparison.c - a master whose store may have lost data compares offsets before it takes writes.
 *
 * The doubt begins when this node starts, or when its store's offset falls. Offsets are comparable
 * only while nobody writes, so the master holds its cluster state at "fail". It flags its headers,
 * and each replica answers with an offset that its store has reported since (withholding.c). If a
 * replica is ahead, the master sends it MFSTART, and that replica runs a forced election.
 *
 * A replica that does not answer delays a master with data for a limited time. The doubt itself
 * lasts until the master's first write, because a later handover still loses nothing. An empty
 * master waits without a limit, because its first write would replace the only copy of the shard.
 * Nodes without stores report no offsets, and so never hold.
 */
#include "cluster/calls.h"

enum {
    ANSWER_MS = 2000,   /* two reports of a store; a starting master waits this long anyway */
    OVERTAKEN_MS = 250, /* reports on several connections can arrive out of order */
    YIELD_MS = 1000,    /* between two requests to take over */
};

static int64_t own_offset(const struct hs_core *c)
{
    return cold_of(c, SELF)->repl_offset;
}

static bool is_own_replica(const struct hs_core *c, uint16_t ix)
{
    return is_used(c, ix) && cold_of(c, ix)->master == SELF;
}

static void ping_replicas(struct hs_core *c)
{
    c->comparison.polled_at = c->now.mono.ms;
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_own_replica(c, i) && cold_of(c, i)->link_state == LINK_UP && core_can_ping(c))
            core_ping_short(c, i);
}

static void set_hold(struct hs_core *c, enum hs_topo_hold hold)
{
    if (hold == c->comparison.hold)
        return;
    c->comparison.hold = hold;
    c->state.is_due = true;
    core_changed(c);
    if (hold == HS_HOLD_BEHIND)
        core_note(c, HS_NOTE_STORE_BEHIND, SELF, HS_NIL, own_offset(c));
}

/* A replica that joins later may have an offset from another shard, and so does not count. */
void core_comparison_begin(struct hs_core *c)
{
    if (!is_voter(c, SELF) || cold_of(c, SELF)->replicas_n == 0)
        return;
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_own_replica(c, i) || (is_used(c, i) && cold_of(c, i)->compared != COMPARED_NEVER))
            edit_cold(c, i)->compared = is_own_replica(c, i) ? COMPARED_SOON : COMPARED_NEVER;
    c->comparison.began_at = c->now.mono.ms;
    c->comparison.is_offset_final = true;
    ping_replicas(c);
}

void core_comparison_end(struct hs_core *c)
{
    if (c->comparison.began_at == 0)
        return;
    c->comparison.began_at = 0;
    set_hold(c, HS_HOLD_NONE);
    ping_replicas(c);
}

struct answers {
    bool is_incomplete; /* a replica has not answered */
    bool may_be_behind; /* a replica's last known offset is higher than this node's */
    bool is_behind;     /* so is a replica's answer */
    uint16_t heir;      /* the most advanced such replica that can take over, or NIL16 */
};

static struct answers collect(const struct hs_core *c)
{
    struct answers a = {.heir = NIL16};

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        const struct cold *n = cold_of(c, i);
        if (!is_own_replica(c, i) || n->compared == COMPARED_NEVER || n->is_stock)
            continue;
        a.is_incomplete |= n->compared == COMPARED_SOON;
        a.may_be_behind |= n->repl_offset > own_offset(c);
        if (n->compared == COMPARED_SOON || n->repl_offset <= own_offset(c))
            continue;
        a.is_behind = true;
        if (n->link_state == LINK_UP && !has_flag(c, i, HS_NODE_NOFAILOVER | HS_NODE_PFAIL) &&
            (a.heir == NIL16 || n->repl_offset > cold_of(c, a.heir)->repl_offset))
            a.heir = i;
    }
    return a;
}

static int64_t age_ms(const struct hs_core *c)
{
    return c->now.mono.ms - c->comparison.began_at;
}

static enum hs_topo_hold hold_for(const struct hs_core *c, const struct answers *a)
{
    int64_t wait_ms = later(ANSWER_MS, a->may_be_behind ? c->conf.node_timeout_ms : 0);

    if (c->offset_at == 0)
        return a->may_be_behind ? HS_HOLD_UNREPORTED : HS_HOLD_NONE;
    if (a->is_behind)
        return HS_HOLD_BEHIND;
    if (a->is_incomplete && own_offset(c) == 0)
        return HS_HOLD_EMPTY;
    return a->is_incomplete && age_ms(c) < wait_ms ? HS_HOLD_COMPARING : HS_HOLD_NONE;
}

static void yield(struct hs_core *c, const struct answers *a)
{
    struct comparison *k = &c->comparison;

    if (a->heir == NIL16 || !k->is_offset_final || (a->is_incomplete && age_ms(c) < ANSWER_MS) ||
        (k->yielded_at != 0 && c->now.mono.ms - k->yielded_at < YIELD_MS) || !core_can_ping(c))
        return;
    k->yielded_at = c->now.mono.ms;
    core_send_mfstart(c, a->heir);
}

static void review(struct hs_core *c)
{
    if (c->comparison.began_at == 0)
        return;
    struct answers a = collect(c);

    if (!is_voter(c, SELF) || (c->offset_at != 0 && !a.is_incomplete && !a.is_behind)) {
        core_comparison_end(c);
        return;
    }
    set_hold(c, hold_for(c, &a));
    if (c->comparison.hold == HS_HOLD_NONE)
        c->comparison.is_offset_final = false;
    else if (c->comparison.hold == HS_HOLD_BEHIND)
        yield(c, &a);
}

/* The store has reported its offset. Its first report shows no write. */
void core_comparison_report(struct hs_core *c, bool is_first)
{
    struct comparison *k = &c->comparison;
    int64_t offset = own_offset(c);
    bool has_fallen = offset < k->peak;
    bool has_written = offset > k->peak && !is_first;

    if (has_fallen && offset != 0 && c->now.mono.ms - k->peak_at < OVERTAKEN_MS && i_am_master(c))
        return;
    if (offset != k->peak)
        k->peak_at = c->now.mono.ms;
    k->peak = offset;
    k->is_offset_final = !c->state.ok;
    if (has_fallen)
        core_comparison_begin(c);
    else if (has_written && c->state.ok)
        core_comparison_end(c);
    review(c);
}

/* Only a PONG on the outbound link shows that the replica has seen this node's flag. */
void core_comparison_header(struct hs_core *c, uint16_t ix, bool is_reply, bool is_flagged)
{
    if (c->comparison.began_at == 0 || !is_own_replica(c, ix) ||
        cold_of(c, ix)->compared == COMPARED_NEVER)
        return;
    if (is_flagged || is_reply)
        edit_cold(c, ix)->compared = is_flagged ? COMPARED_SOON : COMPARED_NOW;
    review(c);
}

void core_comparison_tick(struct hs_core *c)
{
    if (c->comparison.hold == HS_HOLD_NONE)
        return;
    review(c);
    if (c->now.mono.ms - c->comparison.polled_at >= TICK_MS)
        ping_replicas(c);
}

/* HEARSAY RESTORE: the store's data is intended, whatever the replicas have. So is the offset of
 * its next report, because a handover would be faster than a command that follows the report. */
enum hs_cmd_err core_restore(struct hs_core *c)
{
    if (!i_am_master(c))
        return HS_CMD_ERR_NOT_MASTER;
    c->comparison.peak = 0;
    core_comparison_end(c);
    return HS_CMD_OK;
}
