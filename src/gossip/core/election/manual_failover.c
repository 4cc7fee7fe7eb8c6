/* manual_failover.c - a failover somebody asked for, while the master still works.
 *
 * The replica asks its master to pause (MFSTART), learns from its paused
 * messages the position to reach, reaches it, and is elected with votes that
 * the flag FORCEACK makes possible. Both sides give up after the same time.
 * We hold no writes to pause; a fronted store does that on its own.
 */
#include "core_int.h"

#define MANUAL_MS 5000 /* reference behaviour, on both sides */

void core_manual_start(struct hs_core *c, hs_ix by)
{
    c->manual.end_at = c->now.mono.ms + MANUAL_MS;
    c->manual.offset = -1;
    c->manual.can_start = false;
    c->manual.replica = NIL16;
    core_note(c, HS_NOTE_MF_STARTED, SELF, by, MANUAL_MS);
}

/* An attempt without votes ends with it: it would bind the next election for four node
 * timeouts. One with votes goes on: who gave them is bound, and the others may be slow. */
static void abandon(struct hs_core *c)
{
    if (c->election.votes_n == 0)
        c->election.phase = ELECTION_NONE;
    c->manual.end_at = 0;
    c->manual.replica = NIL16;
    core_note(c, HS_NOTE_MF_ABORTED, SELF, HS_NIL, 0);
}

enum hs_cmd_err core_failover(struct hs_core *c, enum hs_failover how)
{
    uint16_t master = c->cold[SELF].master;

    if (i_am_master(c))
        return HS_CMD_ERR_FAILOVER_ON_MASTER;
    if (master == NIL16)
        return HS_CMD_ERR_MASTER_UNKNOWN;
    if (how == HS_FAILOVER_DEFAULT &&
        (has_flag(c, master, HS_NODE_FAIL) || c->cold[master].link_state != LINK_UP))
        return HS_CMD_ERR_MASTER_DOWN;
    if (how != HS_FAILOVER_TAKEOVER && c->voters_n == 0)
        return HS_CMD_ERR_NO_VOTERS;
    /* An operator does not wait for the end of an election that is lost. */
    if (c->manual.end_at == 0 && (c->election.phase != ELECTION_ASKED || c->election.votes_n == 0))
        c->election.phase = ELECTION_NONE;
    core_manual_start(c, HS_NIL);
    if (how == HS_FAILOVER_TAKEOVER) { /* no votes: an operator's own word */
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

/* Replica: the position our paused master stopped at. */
void core_manual_offset(struct hs_core *c, uint16_t sender, const struct message *m)
{
    bool paused = (m->mflags & HS_MFLAG_PAUSED) != 0;

    if (c->manual.end_at == 0 || i_am_master(c) || sender != c->cold[SELF].master || !paused ||
        c->manual.offset >= 0)
        return;
    c->manual.offset = m->repl_offset;
    core_manual(c);
}

/* Every tick: ready, still wanted, over? */
void core_manual(struct hs_core *c)
{
    if (c->manual.end_at == 0)
        return;
    if (c->now.mono.ms > c->manual.end_at) {
        abandon(c);
        return;
    }
    if (i_am_master(c)) {
        if (c->manual.replica != NIL16 && c->cold[c->manual.replica].link_state == LINK_UP &&
            core_can_ping(c))
            core_ping(c, c->manual.replica, HS_MSG_PING);
        return;
    }
    /* A store that has reported nothing since the start may be empty. Where no store reports,
     * the master's position is 0. */
    if (!c->manual.can_start && c->manual.offset >= 0 &&
        c->manual.offset == (c->offset_at != 0 ? c->cold[SELF].repl_offset : 0))
        c->manual.can_start = true;
    core_election(c);
}

/* The fronted store's position. */
void core_offset(struct hs_core *c, int64_t offset)
{
    c->cold[SELF].repl_offset = offset;
    c->offset_at = c->now.mono.ms;
    core_changed(c);
    core_manual(c);
}
