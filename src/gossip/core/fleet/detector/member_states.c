/* member_states.c - applies records and statuses to the members' states.
 *
 * A suspicion is shared when it is the status of the member's entry. Otherwise it is a doubt.
 */
#include "fleet/fleet_calls.h"

static uint16_t flags_of(enum member_state state)
{
    if (member_has_ended(state))
        return HS_NODE_FAIL;
    return state == MEMBER_KEPT || state == MEMBER_SILENT ? HS_NODE_PFAIL : 0;
}

static void note_change(struct hs_core *c, uint16_t ix, enum member_state old)
{
    const struct member *m = &c->fleet.members[ix];
    uint16_t had = flags_of(old), has = flags_of(m->state);

    if (m->state == MEMBER_LEFT) {
        core_note(c, HS_NOTE_MEMBER_LEFT, ix, HS_NIL, 0);
    } else if (m->state == MEMBER_UNSTABLE) {
        core_note(c, HS_NOTE_UNSTABLE, ix, HS_NIL, m->hold_s);
    } else if (has == HS_NODE_FAIL) {
        COUNT(c, fail);
        if (m->is_suspected)
            hs_histogram_add(&c->histograms[HS_CORE_AGREE_MS],
                             (uint64_t)(c->now.mono.ms - past_of(c, ix)->suspect_at));
        core_note(c, HS_NOTE_FAIL, ix, HS_NIL, m->reporters_n);
    } else if (has == HS_NODE_PFAIL && had != has) {
        COUNT(c, pfail);
        core_note(c, HS_NOTE_PFAIL, ix, HS_NIL, c->now.mono.ms - past_of(c, ix)->down_at);
    } else if (has == 0 && (had != 0 || old == MEMBER_UNSTABLE)) {
        c->counters[had == HS_NODE_FAIL ? COUNT_fail_cleared : COUNT_pfail_cleared]++;
        /* A member that has left is also the other node, because it ends its own absence. */
        core_note(c, had == HS_NODE_FAIL ? HS_NOTE_FAIL_CLEARED : HS_NOTE_PFAIL_CLEARED, ix,
                  old == MEMBER_LEFT ? ix : HS_NIL, 0);
    }
}

static void end_suspicion(struct hs_core *c, uint16_t ix)
{
    struct fleet *f = &c->fleet;
    struct member *m = &f->members[ix];

    if (!m->is_suspected)
        return;
    struct past *p = edit_past(c, ix);
    uint32_t place = --f->suspects_n;

    while (f->suspects[place] != ix)
        place--;
    memmove(f->suspects + place, f->suspects + place + 1,
            (f->suspects_n - place) * sizeof(f->suspects[0]));
    p->suspect_at = p->lost_at = p->split_at = p->keeps_until = 0;
    m->is_suspected = false;
    m->is_gone = m->is_shared = false;
}

/* Every change of a member's state goes through here. */
static void set_state(struct hs_core *c, uint16_t ix, enum member_state state)
{
    struct fleet *f = &c->fleet;
    struct member *m = &f->members[ix];
    enum member_state old = m->state;
    uint16_t flags = flags_of(state);

    m->state = (uint8_t)state;
    if (state != old) {
        if (old == MEMBER_RESTARTING)
            edit_past(c, ix)->returns_by = 0;
        f->counts[old] -= old != MEMBER_UNKNOWN;
        f->counts[state] += state != MEMBER_UNKNOWN;
        if (flags != 0 && !has_flag(c, ix, flags))
            *(flags == HS_NODE_FAIL ? &edit_past(c, ix)->fail_at : &edit_past(c, ix)->pfail_at) =
                c->now.mono.ms;
        if (flags != flags_of(old))
            core_want_save(c);
        /* A member's next process may not regain the links of its last. */
        f->has_loss |= (flags != 0 && flags_of(old) == 0) || old == MEMBER_RESTARTING;
        core_node_flags(c, ix, flags, (uint16_t)((HS_NODE_PFAIL | HS_NODE_FAIL) & ~flags));
        if (state != MEMBER_UNKNOWN)
            note_change(c, ix, old);
        fleet_gaps_state(c, ix, old);
        if (old != MEMBER_SUSPECT ? state != MEMBER_SUSPECT : state != MEMBER_ALIVE)
            core_node_changed(c, ix);
    }
}

/* A settled member draws no conclusion from its status, so the status is set in such a state. */
void fleet_member_restore(struct hs_core *c, uint16_t ix, enum member_state state,
                          enum hs_mesh_status status)
{
    set_state(c, ix, MEMBER_FAILED);
    core_mesh_raise(c, ix, status);
    set_state(c, ix, state);
}

void fleet_member_event(struct hs_core *c, uint16_t ix, enum member_event event)
{
    struct member *m = &c->fleet.members[ix];
    enum member_state state = member_next(m->state, event);

    set_state(c, ix, state);
    if (event == MEMBER_HAS_FAILED) {
        edit_past(c, ix)->failed_version = c->mesh.entries[ix].version;
        m->fell_silent = !m->is_gone && !m->came_suspected && !core_services_of(c, ix)->is_drained;
        m->keeps_resetting = false;
    }
    if (event <= MEMBER_IS_DROPPED || member_has_ended(state))
        end_suspicion(c, ix);
}

/* Hosts often fail together, so a first suspicion makes every node test all its links (rule 2). */
void fleet_suspect(struct hs_core *c, uint16_t ix, int64_t lost_at)
{
    struct fleet *f = &c->fleet;
    struct member *m = &f->members[ix];
    int64_t now = c->now.mono.ms, beat_ms = core_mesh_beat_ms(c);

    fleet_review_soon(c);
    if (m->is_suspected)
        return;
    if (c->mesh.entries[ix].status <= HS_MESH_SUSPECT && now - f->alarm_at > 2 * beat_ms) {
        f->alarm_at = now;
        f->must_test_links = true;
    }
    uint32_t place = f->suspects_n++;

    for (; place > 0 && past_of(c, f->suspects[place - 1])->lost_at > lost_at; place--)
        f->suspects[place] = f->suspects[place - 1];
    f->suspects[place] = ix;
    m->is_suspected = true;
    edit_past(c, ix)->lost_at = lost_at;
    edit_past(c, ix)->suspect_at = now;
    fleet_member_event(c, ix, MEMBER_IS_SUSPECTED);
}

/* Observers need at least two beats to confirm a silence. A verdict that follows its suspicion
 * sooner has crossed a healed partition, and the member has had no time to refute it (rule 9). A
 * verdict that reaches a minority comes from the other side too. A joiner is late for every
 * suspicion in its first table, so that shows no partition. */
static bool is_verdict_sudden(const struct hs_core *c, uint16_t ix)
{
    const struct member *m = &c->fleet.members[ix];

    return member_may_be_listed(m->state) && !m->is_gone && !m->came_suspected &&
           c->now.mono.ms < later(fleet_sudden_until(c, ix), past_of(c, ix)->keeps_until);
}

/* A restarted node is as late as a joiner for the suspicions of its downtime. If the node was cut
 * off before, its first table may come from the other side. */
static bool is_news_of_downtime(const struct hs_core *c, uint16_t ix)
{
    const struct fleet *f = &c->fleet;

    return f->restart.is_catching_up && !f->is_split && !f->health.is_unhealthy &&
           past_of(c, ix)->keeps_until == 0;
}

/* Applies the time in a peer's status. A suspicion from this node's downtime keeps its age. */
void core_fleet_reported_down(struct hs_core *c, uint16_t ix, int64_t since)
{
    core_fleet_down_since(c, ix, since);
    if (is_news_of_downtime(c, ix) && since > c->fleet.restart.stopped_at)
        edit_past(c, ix)->suspect_at = sooner(past_of(c, ix)->suspect_at, since);
}

/* Fails a suspect that has a verdict, unless that verdict has to wait. */
void fleet_apply_verdict(struct hs_core *c, uint16_t ix)
{
    if (c->mesh.entries[ix].status == HS_MESH_FAIL && !is_verdict_sudden(c, ix) &&
        !fleet_verdict_awaits_witness(c, ix))
        fleet_member_event(c, ix, MEMBER_HAS_FAILED);
}

void core_fleet_entry_changed(struct hs_core *c, uint16_t ix)
{
    const struct entry *e = &c->mesh.entries[ix];
    struct member *m = &c->fleet.members[ix];

    if (m->state != MEMBER_UNKNOWN && !is_record_version(e->version))
        fleet_member_event(c, ix, MEMBER_IS_DROPPED);
    if (e->status == HS_MESH_ALIVE || m->state == MEMBER_UNKNOWN || member_is_settled(m->state))
        return;
    m->came_suspected |= is_news_of_downtime(c, ix);
    fleet_suspect(c, ix, c->now.mono.ms);
    core_fleet_down_since(c, ix, past_of(c, ix)->suspect_at);
    m->is_gone = m->is_gone || e->status == HS_MESH_GONE;
    if (e->status == HS_MESH_FAIL && !m->is_shared) /* the member could not refute a doubt */
        edit_past(c, ix)->suspect_at = c->now.mono.ms;
    m->is_shared = true;
    fleet_apply_verdict(c, ix);
}

/* A member that returns gets its links back, or the links would stop being a random sample. A
 * shunned member that refutes is dialled once, because nobody may watch it in the next partition.
 */
void fleet_revive(struct hs_core *c, uint16_t ix)
{
    struct member *m = &c->fleet.members[ix];
    bool returns = fleet_is_missing(c, ix) || m->state == MEMBER_RESTARTING;

    if (m->state == MEMBER_SUSPECT && m->is_shared && c->delay.ms > 0)
        fleet_note_floods(c); /* without a delay, a broken member or path is the likely cause */
    if (returns)
        edit_past(c, ix)->shunned_until = 0;
    if (m->is_suspected && fleet_is_shunned(c, ix))
        fleet_want(c, ix, c->conf.node_timeout_ms);
    fleet_member_event(c, ix, m->hold_s != 0 ? MEMBER_IS_UNSTEADY : MEMBER_IS_STEADY);
    for (uint32_t k = 0; k < (returns ? RINGS : 1); k++) {
        struct successor *s = &c->fleet.rings[k];
        if (s->node == SELF || fleet_distance(c, ix, k) < fleet_distance(c, s->node, k)) {
            s->is_due = true;
            fleet_review_soon(c);
        }
    }
}

void fleet_end_grace(struct hs_core *c, uint16_t ix)
{
    if (c->fleet.members[ix].state == MEMBER_RESTARTING)
        core_note(c, HS_NOTE_NOT_RESTARTED, ix, HS_NIL, 0);
    fleet_member_event(
        c, ix, c->fleet.members[ix].leaves_after_grace ? MEMBER_LEAVES : MEMBER_MISSES_GRACE);
}

/* Applies a final record with a grace, which has been spreading for `elapsed_ms`. */
static void begin_grace(struct hs_core *c, uint16_t ix, const struct hs_life_ext *life,
                        int64_t elapsed_ms)
{
    int64_t left_ms = life->grace_ms - elapsed_ms;

    c->fleet.members[ix].leaves_after_grace = life->leaves_after_grace;
    if (left_ms <= 0) {
        fleet_end_grace(c, ix);
        return;
    }
    if (c->fleet.members[ix].state != MEMBER_RESTARTING)
        core_note(c, HS_NOTE_RESTARTS, ix, HS_NIL, left_ms);
    fleet_member_event(c, ix, MEMBER_RESTARTS);
    edit_past(c, ix)->returns_by = c->now.mono.ms + left_ms;
    c->fleet.graces_end_at = sooner(c->fleet.graces_end_at, c->now.mono.ms + left_ms);
}

/* A record's version is twice the Unix time at which its member wrote the record. */
static int64_t written_at(const struct hs_core *c, uint16_t ix)
{
    return (int64_t)(c->mesh.entries[ix].version / 2);
}

/* A frame may have waited for any part of this node's stall. The wall clocks tell which part. */
static int64_t final_record_age_ms(const struct hs_core *c, uint16_t ix, int64_t stated_ms)
{
    int64_t unread_ms = c->now.mono.ms - core_fleet_sent_at(c);

    return later(stated_ms, sooner(c->now.wall.ms - written_at(c, ix), stated_ms + unread_ms));
}

/* A supervisor can restart a crashed member before any observer has reached a verdict. */
static void count_crash(struct hs_core *c, uint16_t ix, const struct hs_life_ext *life)
{
    struct member *m = &c->fleet.members[ix];

    if (life->process == c->mesh.entries[ix].process || m->state == MEMBER_UNKNOWN ||
        member_is_settled(m->state) || life->has_left ||
        life->predecessor == HS_PREDECESSOR_STOPPED)
        return;
    m->crashes_n++;
    core_node_changed(c, ix);
}

/* Only a silence counts, because a crashed process on a running host leaves the answers quickly,
 * and that host's instances may still work. */
static void count_reset(struct hs_core *c, uint16_t ix, const struct hs_life_ext *life)
{
    struct member *m = &c->fleet.members[ix];
    int64_t last_at = past_of(c, ix)->reset_at;
    bool is_reset = m->fell_silent && life->predecessor != HS_PREDECESSOR_STOPPED;

    m->fell_silent = false;
    if (life->process == c->mesh.entries[ix].process)
        return;
    m->keeps_resetting = is_reset && last_at != 0 &&
                         c->now.mono.ms - last_at < MEMORY_HOLDS * (int64_t)c->conf.hold_down_ms;
    if (is_reset)
        edit_past(c, ix)->reset_at = c->now.mono.ms;
}

/* Applies a member's new record. `status` is the status that came with the record, or NULL. Call
 * before the life cycle of the record is stored. */
void core_fleet_record(struct hs_core *c, uint16_t ix, const struct hs_life_ext *life,
                       const struct hs_item *status)
{
    struct member *m = &c->fleet.members[ix];

    fleet_gaps_record(c, ix, life);
    count_crash(c, ix, life);
    count_reset(c, ix, life);
    if (life->process != c->mesh.entries[ix].process)
        edit_past(c, ix)->shunned_until = 0;
    if (life->process != c->mesh.entries[ix].process && m->is_suspected && fleet_trusted_n(c) == 1)
        fleet_last_peer_restarts(c);
    if ((m->state == MEMBER_UNKNOWN || member_has_signed_off(m->state)) &&
        c->fleet.list.table_at != 0)
        m->joined_at = c->now.mono.ms;
    m->came_suspected = m->state == MEMBER_UNKNOWN && status != NULL;
    m->is_displaced = false;
    /* Another record of the same process may come from a peer's checkpoint, and proves no life. */
    if (life->process != c->mesh.entries[ix].process || life->has_left)
        m->is_inherited = m->is_witness = m->is_excused = false;
    m->hold_s = life->hold_s;
    m->is_throttled = life->is_throttled;
    m->reporters_n = 0;
    if (life->has_left) {
        int64_t elapsed_ms = final_record_age_ms(c, ix, status != NULL ? status->down_ms : 0);

        if (life->grace_ms != 0)
            begin_grace(c, ix, life, elapsed_ms);
        else
            fleet_member_event(c, ix, MEMBER_LEAVES);
        core_mesh_raise(c, ix, HS_MESH_FAIL); /* acknowledges the leave */
        core_fleet_down_since(c, ix, c->now.mono.ms - elapsed_ms);
        fleet_review_soon(c);
    } else if (status != NULL && !member_may_be_listed(m->state) &&
               (status->small == HS_MESH_FAIL || status->down_ms >= c->conf.node_timeout_ms)) {
        edit_past(c, ix)->down_at = later(c->now.mono.ms - status->down_ms, 1);
        fleet_member_event(c, ix, MEMBER_WAS_DOWN);
        fleet_suspect(c, ix, c->now.mono.ms - status->down_ms);
    } else {
        bool was_lost_before =
            m->state == MEMBER_KEPT && status != NULL && status->down_ms >= c->conf.node_timeout_ms;

        fleet_revive(c, ix);
        if (was_lost_before) /* or the census would count it among the next losses */
            fleet_suspect(c, ix, c->now.mono.ms - status->down_ms);
    }
}

/* For another member. */
bool core_fleet_is_unstable(const struct hs_core *c, uint16_t ix)
{
    const struct member *m = &c->fleet.members[ix];

    return m->state == MEMBER_RESTARTING ? m->hold_s != 0 : m->state == MEMBER_UNSTABLE;
}

void core_fleet_show_member(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n)
{
    const struct member *m = &c->fleet.members[ix];
    uint16_t hold_s = ix == SELF ? c->own.hold_s : m->hold_s;

    n->is_kept = m->state == MEMBER_KEPT;
    n->crashes_n = m->crashes_n;
    n->is_throttled = ix == SELF ? c->own.is_throttled : m->is_throttled;
    n->is_restarting = ix == SELF ? c->own.grace_ms != 0 : m->state == MEMBER_RESTARTING;
    n->is_unstable = n->is_doubted = ix == SELF ? hold_s != 0 : core_fleet_is_unstable(c, ix);
    if (ix != SELF)
        n->has_left = m->state == MEMBER_LEFT;
    n->steady_ms = hold_s == 0 ? 0 : written_at(c, ix) + 1000 * (int64_t)hold_s;
}
