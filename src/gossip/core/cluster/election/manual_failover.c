/* manual_failover.c - CLUSTER FAILOVER.
 *
 * The replica asks its master to pause (MFSTART), catches up with the master's paused offset, and
 * requests votes with FORCEACK. The core holds no data, so the data store must pause the writes.
 */
#include "cluster/calls.h"

#define MANUAL_MS 5000 /* the timeout on both master and replica, as in Redis */

void core_manual_start(struct hs_core *c, hs_ix by)
{
    c->manual.end_at = c->now.mono.ms + MANUAL_MS;
    c->manual.offset = -1;
    c->manual.can_start = false;
    c->manual.replica = NIL16;
    core_changed(c);
    core_note(c, HS_NOTE_MF_STARTED, SELF, by, MANUAL_MS);
}

/* Also cancels an election without votes, which would delay the next by four node timeouts. An
 * election with votes continues, because its voters are committed and the others may be slow. */
static void abandon(struct hs_core *c)
{
    if (c->election.votes_n == 0)
        c->election.phase = ELECTION_NONE;
    c->manual.end_at = 0;
    c->manual.replica = NIL16;
    core_changed(c);
    core_note(c, HS_NOTE_MF_ABORTED, SELF, HS_NIL, 0);
}

enum hs_cmd_err core_failover(struct hs_core *c, enum hs_failover how)
{
    uint16_t master = cold_of(c, SELF)->master;

    if (i_am_master(c))
        return HS_CMD_ERR_FAILOVER_ON_MASTER;
    if (master == NIL16)
        return HS_CMD_ERR_MASTER_UNKNOWN;
    if (how == HS_FAILOVER_DEFAULT &&
        (has_flag(c, master, HS_NODE_FAIL) || cold_of(c, master)->link_state != LINK_UP))
        return HS_CMD_ERR_MASTER_DOWN;
    if (how != HS_FAILOVER_TAKEOVER && c->voters_n == 0)
        return HS_CMD_ERR_NO_VOTERS;
    /* A manual failover does not wait for a lost election to time out. */
    if (c->manual.end_at == 0 && (c->election.phase != ELECTION_ASKED || c->election.votes_n == 0))
        c->election.phase = ELECTION_NONE;
    core_manual_start(c, HS_NIL);
    if (how == HS_FAILOVER_TAKEOVER) {
        core_epoch_bump(c);
        core_promote(c);
    } else if (how == HS_FAILOVER_FORCE) {
        c->manual.can_start = true;
        core_election(c);
    } else {
        core_send_mfstart(c, master);
    }
    return HS_CMD_OK;
}

/* On a replica, records the replication offset at which the master has paused. A store learns of
 * the pause after its hearsayd, so that offset can still grow. */
void core_manual_offset(struct hs_core *c, uint16_t sender, const struct message *m)
{
    bool paused = (m->mflags & HS_MFLAG_PAUSED) != 0;

    if (c->manual.end_at == 0 || i_am_master(c) || sender != cold_of(c, SELF)->master || !paused ||
        c->manual.offset >= m->repl_offset)
        return;
    c->manual.offset = m->repl_offset;
    core_manual(c);
}

/* Advances a manual failover or times it out. Runs on every tick. */
void core_manual(struct hs_core *c)
{
    if (c->manual.end_at == 0)
        return;
    if (c->now.mono.ms > c->manual.end_at) {
        abandon(c);
        return;
    }
    if (i_am_master(c)) {
        if (c->manual.replica != NIL16 && cold_of(c, c->manual.replica)->link_state == LINK_UP &&
            core_can_ping(c))
            core_ping(c, c->manual.replica, HS_MSG_PING);
        return;
    }
    /* A data store that has not reported yet may be empty, so its offset counts as 0. */
    if (!c->manual.can_start && c->manual.offset >= 0 &&
        c->manual.offset == (c->offset_at != 0 ? cold_of(c, SELF)->repl_offset : 0))
        c->manual.can_start = true;
    core_election(c);
}
