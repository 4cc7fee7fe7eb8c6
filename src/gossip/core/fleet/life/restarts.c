/* restarts.c - the timers of planned restarts (docs/internals/fleet.md).
 *
 * The announcement is a final record, so it spreads and is acknowledged like a leave. Each node
 * ends the grace by itself, because the member's own record proves that its process has ended.
 *
 * The other members keep a restarting member in service, choose it for no link, and suspect
 * nothing. A member that reads the announcement after a stall takes its age from the wall clocks.
 *
 * Catching up. A checkpoint lacks what has happened during the downtime. T is the node timeout.
 * - The member answers when a neighbour's table has arrived, and only the differences travel.
 *   Without such a neighbour, the member waits as long as it was down, and at most T. It then
 *   answers from the checkpoint.
 * - A suspect may have refuted, or a restarting member may have returned. No deadline therefore
 *   ends before that table has arrived, or before T has passed. Healing also dials the restarting
 *   members of the checkpoint, and a member without any link dials three of them per beat.
 * - A verdict in that table takes effect at once, and a suspicion keeps its age. If this member was
 *   cut off before its restart, the accused member gets time to refute.
 * - The fleet may have reaped a member, so the downtime counts like a stall.
 * - The new settings may not work. A member that had a link is therefore not ready until it reaches
 *   a witness: a process that it took for running before the restart. If no witness is in service,
 *   any link is enough. If no other member is in service, the member is ready. Once a witness has
 *   rejected a handshake, silent witnesses count as in service. A wrong key thus stops a rollout,
 *   also in batches of up to half of the fleet.
 *
 * Unheard announcements. If no peer is running or reachable, a restart looks like a crash.
 * - A member that stops without a working link dials three kept members, and waits 1.5 beats for
 *   them and for suspects. A member that leaves instead waits up to 10 s for a restarting peer.
 * - A member that returns with a checkpoint excuses the members that it knows only from
 *   checkpoints: for one grace, and at most 10 s, their refused connections do not count, and a
 *   verdict waits for the table of a witness. A further restart does not renew that wait.
 * - A member that has excused a refusal, and has reached no witness, offers joining members no
 *   complete list.
 * - A member that returns with an invalid checkpoint may miss a remembered member. It and its
 *   neighbours then found a list only after about 10 s.
 *
 * The price is that a member that crashes while all its peers are down stays listed for about 11 s
 * after their return. Ignoring refusals only while catching up would cut that time to about 4 s,
 * but would drop a healthy member whose announcement was unheard, and that returns more than T
 * after its peers.
 */
#include "fleet/fleet_calls.h"

#include <hearsay/core_checkpoint.h>

/* A crash looks like an unheard restart, and a lost host must leave the answers within 15 s. */
enum { EXCUSE_MS_MAX = 10000 };

/* The member's next record may wait unread while this node lags or has just stalled. */
static int64_t overdue_at(const struct hs_core *c, int64_t returns_by)
{
    return later(returns_by + core_delay_margin_ms(c), core_silence_guard_until(c, returns_by));
}

/* Scans the members when a grace may have ended, and at most once per tick. */
void fleet_review_graces(struct hs_core *c)
{
    struct fleet *f = &c->fleet;
    int64_t next_at = NEVER;

    if (f->counts[MEMBER_RESTARTING] == 0 || !fleet_is_due(c, overdue_at(c, f->graces_end_at)))
        return;
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (f->members[i].state != MEMBER_RESTARTING)
            continue;
        if (c->now.mono.ms >= overdue_at(c, past_of(c, i)->returns_by))
            fleet_end_grace(c, i);
        else
            next_at = sooner(next_at, past_of(c, i)->returns_by);
    }
    f->graces_end_at = later(next_at, c->now.mono.ms + TICK_MS);
    if (next_at != NEVER)
        fleet_is_due(c, overdue_at(c, f->graces_end_at));
}

/* ---- this node's own restart ---- */

void hs_core_follow_restart(struct hs_core *c)
{
    c->fleet.list.peers_restart_until = c->now.mono.ms + EXCUSE_MS_MAX;
    if (c->own.predecessor != HS_PREDECESSOR_UNKNOWN)
        return;
    c->own.predecessor = HS_PREDECESSOR_STOPPED;
    c->mesh.must_refute = true;
    c->mesh.own_at = c->now.mono.ms;
}

/* Call once a checkpoint is restored. The first record that any member gets must have the hold. */
void core_fleet_resume(struct hs_core *c, int64_t grace_ms)
{
    struct restart *r = &c->fleet.restart;

    r->awaits_witness = r->was_linked;
    r->is_catching_up = true;
    r->excuses_until = c->now.mono.ms + sooner(grace_ms, EXCUSE_MS_MAX);
    fleet_flag_health(c);
    if (c->fleet.health.steady_at != 0)
        fleet_write_record(c);
    fleet_take_census(c);
}

void fleet_end_catching_up(struct hs_core *c)
{
    if (!c->fleet.restart.is_catching_up)
        return;
    c->fleet.restart.is_catching_up = false;
    fleet_review_soon(c);
    core_changed(c);
}

/* Call when fleet_verdict_awaits_witness() has become false for all members. */
static void apply_deferred_verdicts(struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    for (uint32_t i = f->suspects_n; i-- > 0;)
        if (f->members[f->suspects[i]].is_witness)
            fleet_apply_verdict(c, f->suspects[i]);
}

/* A refusal counts now, because a further dial may meet silence, which takes longer to confirm. */
static void end_excuses(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    f->restart.excuses_until = 0;
    f->rings[0].is_due = true; /* a shunned member needs a watcher again */
    if (f->restart.awaits_witness)
        apply_deferred_verdicts(c);
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (f->members[i].is_excused && fleet_is_trusted(c, i)) {
            fleet_suspect_crash(c, i);
            fleet_want(c, i, TICK_MS); /* the member may have returned unseen */
        }
        f->members[i].is_excused = false;
    }
}

void fleet_review_restart(struct hs_core *c)
{
    struct restart *r = &c->fleet.restart;

    if (r->is_catching_up && r->resumed_at == 0)
        r->resumed_at = c->now.mono.ms;
    if (r->is_catching_up && fleet_is_due(c, r->resumed_at + c->conf.node_timeout_ms))
        fleet_end_catching_up(c);
    if (r->excuses_until != 0 && fleet_is_due(c, r->excuses_until))
        end_excuses(c);
}

/* Members that restart with the same wrong key accept each other. Only a witness, whose process ran
 * before the restart, proves the new settings. Returns a witness that is in service, or whose
 * silence a rejected handshake explains, or NIL16. */
static uint16_t find_witness(const struct hs_core *c)
{
    for (uint32_t k = 0; k < c->members.n; k++) {
        uint16_t ix = c->members.nodes[(c->own.process + c->mesh.beats_n + k) % c->members.n];
        const struct member *m = &c->fleet.members[ix];
        bool may_run = c->fleet.restart.is_rejected && m->state == MEMBER_SILENT;
        if (m->is_witness && (member_may_be_listed(m->state) || may_run))
            return ix;
    }
    return NIL16;
}

static void end_wait_for_witness(struct hs_core *c)
{
    c->fleet.restart.awaits_witness = false;
    apply_deferred_verdicts(c);
    core_changed(c);
}

/* The table has the sender's current record, which names its process. */
void fleet_restart_table_arrived(struct hs_core *c, uint16_t sender)
{
    struct member *m = &c->fleet.members[sender];

    m->is_inherited = m->is_excused = false;
    if (c->fleet.restart.awaits_witness && m->is_witness)
        end_wait_for_witness(c);
}

/* All neighbours may have restarted too, so a linked node dials one witness per beat. */
void fleet_restart_beat(struct hs_core *c)
{
    if (!c->fleet.restart.awaits_witness || c->own.life != HS_LIFE_MEMBER)
        return;
    uint16_t ix = find_witness(c);

    if (ix == NIL16)
        end_wait_for_witness(c);
    else
        fleet_want(c, ix, core_mesh_beat_ms(c));
}

/* The wait for a link ends when no member is left in service. */
bool fleet_is_rejoining(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    if (f->restart.awaits_witness && find_witness(c) != NIL16)
        return true;
    if (!f->restart.was_linked || f->joined_at != 0)
        return false;
    for (enum member_state state = 0; state < MEMBER_STATES; state++)
        if (member_may_be_listed(state) && f->counts[state] > 0)
            return true;
    return false;
}
