/* cluster_step.c - the protocol of a cluster node: its start, and what each event does.
 *
 * A cluster grows through three modes. It begins with Redis's protocol: a link to each node, and
 * random gossip. Then a hash replaces the gossip that a peer knows (digest/). At last, a few
 * neighbours relay records and the voters' tallies (mesh/). Guards and agents stop at digests.
 */
#include "cluster/calls.h"

enum { BEATS = 10 }; /* heartbeat periods per node timeout */

static void load(struct hs_core *c, const struct hs_topo *boot)
{
    for (uint32_t i = 0; i < boot->nodes_n; i++)
        core_load_node(c, &boot->nodes[i]);
    for (uint16_t i = 0; i < boot->nodes_n; i++) {
        if (boot->nodes[i].master != HS_TOPO_NONE)
            core_node_set_master(c, i, boot->nodes[i].master);
        core_reschedule(c, i);
    }
    for (uint32_t s = 0; s < HS_SLOTS; s++)
        if (boot->owner[s] != HS_TOPO_NONE)
            core_slot_set(c, s, boot->owner[s]);
    for (uint32_t i = 0; i < boot->migrating_n; i++)
        core_set_migrating(c, boot->migrating[i].slot, boot->migrating[i].node);
    for (uint32_t i = 0; i < boot->importing_n; i++)
        core_set_importing(c, boot->importing[i].slot, boot->importing[i].node);
    core_load_self(c, boot);
}

static void start(struct hs_core *c, const struct hs_topo *boot)
{
    c->mesh.beats_per_timeout = BEATS;
    c->saves.members_enough = UINT32_MAX;
    load(c, boot);
    core_list_reset(c, !c->conf.has_seeds);
    core_conf_apply(c);
    if (c->conf.watch_only)
        core_watch_only(c);
    c->state.size = c->voters_n;
    c->saves.sync_wanted = false;
    core_hdr_refresh(c);
    core_comparison_begin(c);
    c->withholding.master = MASTER_UNHEARD;
    core_roll_start(c);
    if (c->members.n >= c->opts.mesh_nodes)
        core_mesh_start(c, true);
}

/* A vote that a crash erased could be cast twice, so a vote is sent only once it is on disk. */
static void send_votes(struct hs_core *c)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < c->vote.pending_n; i++) {
        struct vote_pending p = c->vote.pending[i];
        if (p.seq > c->saves.done_seq) {
            c->vote.pending[kept++] = p;
        } else if (c->hot[p.node].gen == p.gen) {
            HS_ASSERT(p.epoch <= c->vote.last_epoch);
            COUNT(c, votes_granted);
            core_send_vote(c, p.node, p.epoch);
        }
    }
    c->vote.pending_n = kept;
}

/* Sends the messages that were waiting for the saves up to `seq`. */
static void saved(struct hs_core *c, uint64_t seq)
{
    if (!core_saved(c, seq))
        return;
    send_votes(c);
    core_mesh_votes_saved(c);
    if (c->election.phase == ELECTION_SAVING && c->election.save_seq <= seq)
        core_election_request(c);
    core_announce_due(c);
}

static void dial_ended(struct hs_core *c, const struct hs_ev_dial_failed *failure)
{
    uint16_t ix = failure->dial.node;

    if (failure->outcome == HS_DIAL_DEFERRED && !has_flag(c, ix, HS_NODE_HANDSHAKE)) {
        core_withdraw_request(c, ix);
    } else if (core_is_only_busy(c, failure->outcome, ix)) {
        core_withdraw_request(c, ix);
        core_answered(c, ix);
    } else {
        core_dial_failed(c, failure);
    }
}

static void apply(struct hs_core *c, const struct hs_event *ev)
{
    switch (ev->type) {
    case HS_EV_TICK:
        core_delay_observe(c, core_notice_late_reads(c, ev->tick.deaf_ms));
        core_tick(c);
        core_mesh_tick(c);
        core_tree_tick(c);
        break;
    case HS_EV_LINK_UP:
        if (core_link_up(c, ev->link_up.link, ev->link_up.up))
            core_dial_succeeded(c, ev->link_up.link, ev->link_up.up->dial.node);
        break;
    case HS_EV_LINK_DOWN:
        core_link_down(c, ev->link_down);
        break;
    case HS_EV_DIAL_FAILED:
        COUNT(c, dials_failed);
        if (core_dial_is_current(c, ev->dial_failed.dial))
            dial_ended(c, &ev->dial_failed);
        break;
    case HS_EV_SECURING:
        if (core_dial_is_current(c, ev->securing))
            core_dial_securing(c, ev->securing.node);
        break;
    case HS_EV_RECV:
        cluster_recv(c, ev);
        break;
    case HS_EV_RECEIVING:
        core_tree_receiving(c, ev->receiving);
        break;
    case HS_EV_COMMAND:
        cluster_command(c, ev->cmd);
        break;
    case HS_EV_SAVED:
        saved(c, ev->saved_seq);
        break;
    }
}

static void step(struct hs_core *c, const struct hs_event *ev)
{
    int64_t late_ms = c->now.mono.ms - c->pause.next_tick_at;

    core_delay_observe(c, late_ms);
    if (c->mesh.is_sparse)
        core_lag_observe(c, late_ms);
    core_notice_pause(c, late_ms);
    apply(c, ev);
    core_list_step_end(c);
    core_mesh_step_end(c);
    core_withholding_update(c);
    core_tree_step_end(c);
    if (c->state.is_due)
        core_state_update(c);
}

static int64_t tick_at(const struct hs_core *c)
{
    return core_tick_at(c, sooner(core_mesh_tick_at(c), core_tree_tick_at(c)));
}

/* Whether a timer, run_pass() or a pending connection attempt will revisit the node. Otherwise its
 * failure would go unnoticed. */
static bool will_be_looked_at(const struct hs_core *c, uint16_t ix)
{
    uint8_t to = cold_of(c, ix)->link_state;
    bool down = has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL);

    if (ix == SELF || is_overlay(c, ix) || has_flag(c, ix, HS_NODE_NOADDR) ||
        c->wheel.places[ix].slot != NIL16)
        return true;
    return !has_flag(c, ix, HS_NODE_HANDSHAKE) &&
           ((to != LINK_NONE && c->hot[ix].ping_sent == 0) || (is_dialling(c, ix) && down));
}

static void check(const struct hs_core *c)
{
    for (uint16_t ix = 0; ix < c->nodes_hi; ix++)
        HS_ASSERT(!is_used(c, ix) || will_be_looked_at(c, ix));
    core_reports_check(c);
}

/* ---- snapshots ---- */

static void show_node(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n)
{
    n->is_doubted = is_slotless(c) && !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL) &&
                    (cold_of(c, ix)->standing != STANDING_HEARD ||
                     (is_overlay(c, ix) && c->mesh.entries[ix].status == HS_MESH_FAIL));
}

static void show_reports(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n,
                         uint32_t *looks)
{
    n->is_kept = false; /* core_list_show() sets it */
    n->reports_n = core_report_peek(c, ix) + core_tally_peek(c, ix);
    core_show_accusers(c, ix, n, looks);
}

static void show_totals(const struct hs_core *c, struct hs_now now, const uint16_t *place,
                        struct hs_topo *t)
{
    core_list_show(c, now.mono.ms, place, t);
    core_slotless_show(c, t);
}

static bool is_unstable(const struct hs_core *c, uint16_t ix)
{
    (void)c, (void)ix;
    return false;
}

const struct protocol cluster_protocol = {
    .above = &cluster_above,
    .start = start,
    .step = step,
    .tick_at = tick_at,
    .show_node = show_node,
    .show_reports = show_reports,
    .show_totals = show_totals,
    .accusers = core_accusers,
    .is_unstable = is_unstable,
    .check = check,
};
