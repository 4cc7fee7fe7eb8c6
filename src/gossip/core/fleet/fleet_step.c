/* fleet_step.c - the protocol of a fleet member: its start, and what each event does. */
#include "fleet/fleet_calls.h"

enum { BEATS = 3 }; /* heartbeat periods per node timeout, which is short */

/* At start-up, after a reset, and with a new ID. */
static void enter_overlay(struct hs_core *c)
{
    if (c->mesh.is_sparse)
        return;
    core_overlay_start(c, true);
    core_record_publish(c, 0, false);
}

/* Of the other nodes in nodes.conf, a member takes only the addresses. */
static void start(struct hs_core *c, const struct hs_topo *boot)
{
    HS_ASSERT(c->conf.cluster_name != 0 && core_mesh_is_enabled(c));
    c->mesh.beats_per_timeout = BEATS;
    c->saves.members_enough = HS_CONTACTS_MAX / 2;
    core_load_node(c, &boot->nodes[0]);
    core_node_flags(c, SELF, HS_NODE_MASTER, HS_NODE_SLAVE);
    core_contacts_load(c, boot);
    c->own.life = HS_LIFE_JOINING;
    c->fleet.standing = HS_OWN_STARTING;
    if (boot->last_stream.incarnation != 0)
        c->own.predecessor =
            boot->last_stream.messages_n == 0 ? HS_PREDECESSOR_INTERRUPTED : HS_PREDECESSOR_STOPPED;
    core_fleet_conf_address(c);
    core_load_self(c, boot);
    core_fleet_list_reset(c);
    core_conf_apply(c);
    core_hdr_build(c);
    enter_overlay(c);
    c->fleet.health.counted_version = c->mesh.entries[SELF].version - 1;
}

static void link_down(struct hs_core *c, struct hs_link l)
{
    const struct link *link = core_link(c, l);
    bool is_stillborn = link != NULL && link->outbound && !link->has_header;
    uint16_t ix = is_stillborn ? link->node : SELF;

    core_link_down(c, l);
    /* Back off, or a peer that closes every link would cause a loop. */
    if (core_fleet_covers(c, ix))
        core_fleet_dial_failed(c, ix, false);
}

static void note_rejection(struct hs_core *c, uint16_t ix)
{
    if (c->own.life == HS_LIFE_JOINING) {
        c->fleet.is_rejected = true;
        core_changed(c);
    }
    if (core_fleet_covers(c, ix))
        c->fleet.restart.is_rejected |= c->fleet.members[ix].is_witness;
}

static void dial_ended(struct hs_core *c, uint16_t ix, enum hs_dial_outcome outcome)
{
    if (outcome == HS_DIAL_REJECTED || outcome == HS_DIAL_SELF)
        note_rejection(c, ix);
    if (is_join_attempt(c, ix) && outcome == HS_DIAL_SELF) {
        core_fleet_attempt_found_self(c, ix);
    } else if (is_join_attempt(c, ix)) {
        core_fleet_attempt_failed(c, ix, outcome);
    } else if (outcome == HS_DIAL_DEFERRED) {
        core_withdraw_request(c, ix);
    } else if (core_is_only_busy(c, outcome, ix)) {
        core_withdraw_request(c, ix);
        core_fleet_answered(c, ix);
    } else {
        core_fleet_dial_failed(c, ix, outcome == HS_DIAL_REFUSED);
    }
}

static void apply(struct hs_core *c, const struct hs_event *ev)
{
    switch (ev->type) {
    case HS_EV_TICK:
        core_fleet_lagged(c, core_notice_late_reads(c, ev->tick.deaf_ms));
        core_fleet_tick(c);
        core_tree_tick(c);
        core_reap(c);
        break;
    case HS_EV_LINK_UP:
        if (core_link_up(c, ev->link_up.link, ev->link_up.up))
            core_fleet_connected(c, ev->link_up.link, ev->link_up.up->dial.node);
        break;
    case HS_EV_LINK_DOWN:
        link_down(c, ev->link_down);
        break;
    case HS_EV_DIAL_FAILED:
        COUNT(c, dials_failed);
        if (core_dial_is_current(c, ev->dial_failed.dial))
            dial_ended(c, ev->dial_failed.dial.node, ev->dial_failed.outcome);
        break;
    case HS_EV_SECURING:
        if (core_dial_is_current(c, ev->securing))
            edit_cold(c, ev->securing.node)->link_state = LINK_SECURING;
        break;
    case HS_EV_RECV:
        fleet_recv(c, ev);
        fleet_test_outbound_links(c);
        break;
    case HS_EV_RECEIVING:
        core_tree_receiving(c, ev->receiving);
        break;
    case HS_EV_COMMAND:
        fleet_command(c, ev->cmd);
        break;
    case HS_EV_SAVED:
        core_saved(c, ev->saved_seq);
        break;
    }
}

static void step(struct hs_core *c, const struct hs_event *ev)
{
    int64_t late_ms = c->now.mono.ms - c->pause.next_tick_at;

    core_fleet_lagged(c, late_ms);
    core_tree_stalled(c, late_ms);
    if (core_notice_pause(c, late_ms))
        core_fleet_stalled(c, late_ms);
    apply(c, ev);
    core_fleet_step_end(c);
    fleet_continue_reset(c);
    enter_overlay(c);
    core_tree_step_end(c);
}

static int64_t tick_at(const struct hs_core *c)
{
    return sooner(core_fleet_tick_at(c), core_tree_tick_at(c));
}

/* ---- snapshots ---- */

static void show_node(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n)
{
    if (ix == SELF)
        n->has_left = core_fleet_shows_itself_left(c);
    if (ix == SELF || core_fleet_covers(c, ix))
        core_fleet_show_member(c, ix, n);
}

static void show_reports(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n,
                         uint32_t *looks)
{
    (void)looks;
    core_fleet_show_reports(c, ix, n);
}

static void show_totals(const struct hs_core *c, struct hs_now now, const uint16_t *place,
                        struct hs_topo *t)
{
    (void)now, (void)place;
    core_fleet_show(c, t);
}

static uint32_t accusers(const struct hs_core *c, uint16_t ix, struct hs_now now,
                         struct hs_accuser *out, uint32_t max)
{
    struct hs_topo_node n = {0};

    (void)now;
    core_fleet_show_reports(c, ix, &n);
    /* A report has no time of its own. A verdict ends the suspicion, and follows its reports. */
    int64_t at_ms = later(past_of(c, ix)->suspect_at, past_of(c, ix)->fail_at) + c->wall_ahead_ms;

    for (uint32_t k = 0; k < n.accusers_n && k < max; k++)
        out[k] = (struct hs_accuser){
            .id = c->hot[n.accusers[k].node].id, .since_ms = at_ms, .last_ms = at_ms};
    return n.accusers_n;
}

const struct protocol fleet_protocol = {
    .above = &fleet_above,
    .has_places = true,
    .start = start,
    .step = step,
    .tick_at = tick_at,
    .show_node = show_node,
    .show_reports = show_reports,
    .show_totals = show_totals,
    .show_contacts = core_contacts_show,
    .accusers = accusers,
    .is_unstable = core_fleet_is_unstable,
    .check = core_fleet_check,
};
