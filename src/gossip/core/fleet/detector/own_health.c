/* own_health.c - this node's health score, its refutations, and its hold (rules 3 and 11).
 *
 * The score estimates whether other members hear this node, as memberlist's awareness does.
 */
#include "fleet/fleet_calls.h"

enum {
    SCORE_UNHEALTHY = 5, /* three missed replies, or half of a node's links */
    SCORE_HEALTHY = 1,   /* far below, so that a lucky reply does not end the state */
    TROUBLE_BEATS = 2,
    APART_BEATS = 2,      /* a member that loses most packets has lucky beats too */
    TROUBLE_TIMEOUTS = 2, /* time to reconnect and hear the verdict */
    SPLIT_HOLDS = 2,      /* a split extends a hold for this many times fleet-hold-down */
};

static bool remembers_failure(const struct hs_core *c)
{
    int64_t at = c->fleet.health.failed_at;

    return at != 0 && c->now.mono.ms - at < MEMORY_HOLDS * (int64_t)c->conf.hold_down_ms;
}

/* The other side may never return, so an old split extends no hold. */
static bool has_old_split(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    return f->is_split && f->suspects_n > 0 &&
           c->now.mono.ms - past_of(c, f->suspects[f->suspects_n - 1])->lost_at >=
               SPLIT_HOLDS * (int64_t)c->conf.hold_down_ms;
}

/* Records that other nodes have probably been unable to reach this node, which extends a hold. */
void fleet_troubled(struct hs_core *c)
{
    struct own_health *h = &c->fleet.health;
    int64_t until = c->now.mono.ms + TROUBLE_TIMEOUTS * (int64_t)c->conf.node_timeout_ms;

    if (until - h->troubled_until > TROUBLE_BEATS * core_mesh_beat_ms(c)) {
        for (uint32_t i = HS_TOPO_TROUBLES - 1; i > 0; i--)
            h->troubles_at[i] = h->troubles_at[i - 1];
        h->troubles_at[0] = c->now.mono.ms;
        core_changed(c);
    }
    h->troubled_until = until;
    if (h->steady_at != 0 && !has_old_split(c))
        h->steady_at = c->now.mono.ms + c->conf.hold_down_ms;
}

/* A node that loses several neighbours at once is unhealthy for a moment, but is not in trouble. */
void fleet_health_beat(struct hs_core *c)
{
    struct own_health *h = &c->fleet.health;
    bool is_apart = fleet_has_prompt_link(c) && !fleet_has_healthy_neighbour(c);

    fleet_flag_health(c);
    h->apart_beats_n = is_apart ? h->apart_beats_n + 1 : 0;
    h->bad_beats_n = h->is_unhealthy || c->fleet.is_split ? h->bad_beats_n + 1 : 0;
    if (h->bad_beats_n >= TROUBLE_BEATS)
        fleet_troubled(c);
}

/* Without a running peer, no reply can lower the score. The peer's next process needs this node's
 * refutation with the first table. */
void fleet_last_peer_restarts(struct hs_core *c)
{
    c->fleet.health.refutes_until = c->now.mono.ms + APART_BEATS * core_mesh_beat_ms(c);
}

void fleet_score(struct hs_core *c, enum score_change change)
{
    struct own_health *h = &c->fleet.health;
    bool was_unhealthy = h->is_unhealthy;

    h->score = (uint32_t)later(sooner((int64_t)h->score + change, SCORE_MAX), 0);
    h->is_unhealthy = h->score >= (was_unhealthy ? SCORE_HEALTHY + 1 : SCORE_UNHEALTHY);
    if (h->is_unhealthy == was_unhealthy)
        return;
    fleet_flag_health(c);
    c->counters[COUNT_fleet_unhealthy] += h->is_unhealthy;
    fleet_review_soon(c);
    core_changed(c);
}

/* The further time that a reply may take (rule 2). The score adds at most two beats. */
int64_t core_fleet_margin_ms(const struct hs_core *c)
{
    return 2 * core_mesh_beat_ms(c) * c->fleet.health.score / SCORE_MAX + core_delay_margin_ms(c);
}

static bool would_hold_most(const struct hs_core *c)
{
    const uint32_t *counts = c->fleet.counts;

    return 2 * (counts[MEMBER_UNSTABLE] + 1) >
           c->members.n - counts[MEMBER_LEFT] - counts[MEMBER_FAILED];
}

/* Whether this node is short of CPU time, as during the handshakes after a partition, but has not
 * stalled for long enough to deserve a verdict. One handshake can cause the load state "stalled",
 * so that state cannot decide (tests/sim/recovery-slow-member.scn). */
static bool is_merely_slow(const struct hs_core *c, int64_t accused_at)
{
    return core_is_slow(c) && accused_at >= c->fleet.health.stalled_until;
}

/* A verdict about an earlier process is no failure. Nor is a verdict that arrives with its
 * suspicion at a node without trouble: it comes from the small side of a partition. A repeated
 * verdict has the highest age, and is late without a lost refutation. */
static void count_failure(struct hs_core *c, const struct hs_item *verdict)
{
    struct own_health *h = &c->fleet.health;
    uint64_t version = verdict->number;
    bool was_unheard = version == h->suspected_version && verdict->age_ms < UINT16_MAX &&
                       c->now.mono.ms - h->suspected_at >= core_mesh_beat_ms(c);

    if (version <= h->counted_version || version > c->mesh.entries[SELF].version ||
        (c->now.mono.ms >= h->troubled_until && !was_unheard) ||
        is_merely_slow(c, version == h->suspected_version ? h->suspected_at : c->now.mono.ms))
        return;
    h->counted_version = version;
    if (remembers_failure(c) && (h->steady_at != 0 || !would_hold_most(c))) {
        c->counters[COUNT_fleet_holds] += h->steady_at == 0;
        h->steady_at = c->now.mono.ms + c->conf.hold_down_ms;
    }
    h->failed_at = c->now.mono.ms;
    fleet_score(c, SCORE_FAILED); /* a record that a bad link delays would end the next verdict */
}

/* A new process cannot know how its predecessors ended, so its neighbours count those failures. */
static void hold_after_reset(struct hs_core *c)
{
    struct own_health *h = &c->fleet.health;

    if (h->steady_at != 0 || c->conf.hold_down_ms == 0 || would_hold_most(c))
        return;
    COUNT(c, fleet_holds);
    h->failed_at = c->now.mono.ms;
    h->steady_at = c->now.mono.ms + c->conf.hold_down_ms;
}

/* Handles a status other than alive about this node. */
void core_fleet_accused(struct hs_core *c, const struct hs_item *status)
{
    struct own_health *h = &c->fleet.health;

    if (status->small == HS_MESH_FAIL && status->down_ms == DOWN_IN_A_LOOP &&
        status->number <= h->counted_version)
        hold_after_reset(c);
    if (status->small == HS_MESH_FAIL)
        count_failure(c, status);
    if (status->number != c->mesh.entries[SELF].version || fleet_is_accused(c))
        return;
    h->suspected_version = status->number;
    h->suspected_at = c->now.mono.ms;
}

/* The members of a small side answer each other in time, and need each other's records. */
static bool is_at_fault(const struct hs_core *c)
{
    return c->fleet.health.is_unhealthy && c->fleet.health.apart_beats_n < APART_BEATS;
}

static bool is_hold_news(const struct hs_core *c)
{
    const struct own_health *h = &c->fleet.health;

    return h->steady_at - h->announced_at > (h->announced_at == 0 ? 0 : c->conf.hold_down_ms / 2);
}

/* When this node's next record is due. Every record refutes a suspicion. After trouble, the node
 * waits a beat for a verdict, because it would never hear the verdict once the record is out. */
int64_t fleet_record_at(const struct hs_core *c)
{
    const struct mesh *m = &c->mesh;
    const struct own_health *h = &c->fleet.health;
    int64_t at = m->must_refute || is_hold_news(c) ? m->own_at
                 : m->is_own_due                   ? later(m->own_at, core_budget_record_at(c))
                 : h->steady_at != 0               ? h->steady_at
                                                   : NEVER;

    if (!fleet_is_accused(c) || core_is_departing(c))
        return at;
    if (is_at_fault(c) && c->now.mono.ms >= h->refutes_until)
        return NEVER; /* the observers can finish */
    bool awaits_verdict = c->conf.hold_down_ms != 0 && h->suspected_at < h->troubled_until &&
                          !is_merely_slow(c, h->suspected_at);

    return later(at, awaits_verdict ? h->suspected_at + core_mesh_beat_ms(c) : 0);
}

void fleet_write_record(struct hs_core *c)
{
    struct own_health *h = &c->fleet.health;
    uint16_t had_s = c->own.hold_s;

    if (h->is_unhealthy && h->steady_at != 0)
        fleet_troubled(c);
    if (c->now.mono.ms >= h->steady_at || c->conf.hold_down_ms == 0)
        h->steady_at = 0;
    /* The end of a hold counts from the version, so an equal record must be written again. */
    c->mesh.must_refute |= is_hold_news(c);
    h->announced_at = h->steady_at;
    c->own.hold_s =
        (uint16_t)sooner(later(h->steady_at - c->now.mono.ms + 999, 0) / 1000, UINT16_MAX);
    if ((had_s == 0) != (c->own.hold_s == 0))
        core_note(c, had_s == 0 ? HS_NOTE_UNSTABLE : HS_NOTE_STEADY, SELF, HS_NIL, c->own.hold_s);
    if (had_s != 0 || c->own.hold_s != 0)
        core_node_changed(c, SELF);
    if (fleet_is_accused(c))
        fleet_score(c, SCORE_REFUTED);
    core_record_publish(c, 0, false);
}
