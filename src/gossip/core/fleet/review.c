/* review.c - the timed work of a fleet member, and the upkeep of its tables.
 *
 * A review visits only links, suspects and attempts, so its cost does not grow with the fleet.
 */
#include "fleet/fleet_calls.h"

enum { REVIEWED_PER_MS = 100 }; /* suspects; paces the reviews during a mass failure */

static void beat(struct hs_core *c)
{
    c->mesh.beat_at = c->now.mono.ms + core_mesh_beat_ms(c);
    c->mesh.beats_n++;
    fleet_growth_beat(c);
    fleet_successors_beat(c);
    fleet_zone_link_beat(c);
    fleet_healing_beat(c);
    fleet_test_doubts(c);
    fleet_send_heartbeats(c, c->fleet.health.score > 0);
    fleet_health_beat(c);
    fleet_address_beat(c);
    fleet_contacts_beat(c);
    fleet_restart_beat(c);
}

static void review(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    f->review_at = NEVER;
    f->reviewed_at = c->now.mono.ms;
    if (f->must_test_links) {
        f->must_test_links = false;
        fleet_send_heartbeats(c, true);
        core_tree_announce_active(c);
    }
    fleet_review_restart(c);
    fleet_review_join(c);
    fleet_take_census(c);
    if (f->suspects_n > 0 && !f->health.is_unhealthy)
        fleet_observe_predecessors(c);
    if (!f->restart.is_catching_up) { /* or a member may have met its deadline unseen */
        fleet_review_suspects(c);
        fleet_review_graces(c);
    }
    fleet_review_zone_losses(c);
    fleet_relay_reports(c);
    fleet_review_watches(c, fleet_review_successors(c));
    fleet_review_change_tree(c);
    fleet_review_search(c);
    fleet_review_list(c);
    fleet_review_standing(c);
}

static int64_t review_at(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    return later(f->review_at, f->reviewed_at + 1 + f->suspects_n / REVIEWED_PER_MS);
}

void core_fleet_tick(struct hs_core *c)
{
    int64_t now = c->now.mono.ms;
    bool is_beat = now >= c->mesh.beat_at;

    if (is_beat)
        beat(c);
    if (is_beat || now >= review_at(c))
        review(c);
    if (c->fleet.poll_at != 0 && now >= c->fleet.poll_at)
        fleet_poll_spare_link(c);
    core_budget_tick(c);
    if (now >= fleet_record_at(c))
        fleet_write_record(c);
    if (now >= core_mesh_flush_at(c))
        core_mesh_flush(c);
}

int64_t core_fleet_tick_at(const struct hs_core *c)
{
    int64_t at = sooner(sooner(c->mesh.beat_at, review_at(c)), fleet_record_at(c));

    at = sooner(at, core_budget_tick_at(c));
    at = sooner(at, c->fleet.poll_at != 0 ? c->fleet.poll_at : NEVER);
    at = sooner(at, fleet_awaits_release(c) ? c->fleet.released_at : NEVER);
    return later(sooner(at, core_mesh_flush_at(c)), c->now.mono.ms);
}

/* After a long local stall, removes members, which also discards their stale unread frames. */
void core_fleet_stalled(struct hs_core *c, int64_t stall_ms)
{
    if (stall_ms >= c->conf.node_timeout_ms - core_mesh_beat_ms(c) / 2) {
        struct own_health *h = &c->fleet.health;

        fleet_troubled(c);
        h->stalled_until = h->troubled_until;
        h->stalls_at[1] = h->stalls_at[0];
        h->stalls_at[0] = c->now.mono.ms;
    }
    /* A longer stall closes the links, so it leaves no backlog. */
    if (stall_ms >= c->conf.node_timeout_ms &&
        !life_outlasts(stall_ms, c->conf.reap_after_ms, c->conf.node_timeout_ms)) {
        c->fleet.stalled_at = c->now.mono.ms - stall_ms;
        c->fleet.backlog_until = c->now.mono.ms + core_mesh_beat_ms(c);
    }
    fleet_reap_outlasted(c, stall_ms);
}

/* Call before the node is removed from the table, once its links are closed. */
void core_fleet_node_leaves(struct hs_core *c, uint16_t ix)
{
    struct fleet *f = &c->fleet;

    if (is_join_attempt(c, ix))
        fleet_attempt_removed(c, ix);
    fleet_unwatch(c, ix);
    fleet_drop_reports_by(c, ix);
    fleet_member_event(c, ix, MEMBER_IS_DROPPED);
    f->members[ix] = (struct member){0};
    if (f->zone_link.node == ix)
        f->zone_link = (struct zone_link){0};
    for (uint32_t k = 0; k < RINGS; k++)
        if (f->rings[k].node == ix)
            f->rings[k] = (struct successor){.is_due = true};
}

void core_fleet_check(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;
    uint32_t counts[MEMBER_STATES] = {0}, suspects_n = 0, watches_n = 0, down_n = 0;

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        const struct member *m = &f->members[i];
        const struct entry *e = &c->mesh.entries[i];
        suspects_n += m->is_suspected;
        watches_n += m->watch != 0;
        down_n += e->status != HS_MESH_ALIVE;
        HS_ASSERT((m->state != MEMBER_UNKNOWN) == (e->record_len > 0));
        HS_ASSERT(m->watch == 0 || f->watches[m->watch - 1].node == i);
        HS_ASSERT(m->watch == 0 || c->details[i].cold != SHARED_PLACE);
        if (m->state == MEMBER_UNKNOWN)
            continue;
        counts[m->state]++;
        HS_ASSERT(member_has_ended(m->state) == has_flag(c, i, HS_NODE_FAIL));
        HS_ASSERT(!member_is_settled(m->state) || (e->status == HS_MESH_FAIL && !m->is_suspected));
        HS_ASSERT(e->status == HS_MESH_ALIVE || m->is_suspected || member_is_settled(m->state));
        HS_ASSERT((m->state == MEMBER_RESTARTING) == (past_of(c, i)->returns_by != 0));
        HS_ASSERT(m->state == MEMBER_UNSTABLE || member_is_settled(m->state) ||
                  (m->state == MEMBER_ALIVE) != m->is_suspected);
    }
    for (uint32_t i = 0; i < f->suspects_n; i++) {
        HS_ASSERT(f->members[f->suspects[i]].is_suspected);
        HS_ASSERT(i == 0 ||
                  past_of(c, f->suspects[i - 1])->lost_at <= past_of(c, f->suspects[i])->lost_at);
    }
    HS_ASSERT(memcmp(counts, f->counts, sizeof(counts)) == 0);
    HS_ASSERT(suspects_n == f->suspects_n && watches_n == f->watches_n);
    HS_ASSERT(down_n == c->mesh.down_n);
}
