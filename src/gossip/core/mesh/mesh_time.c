/* mesh_time.c - the periods of the overlay.
 *
 * They stretch with the delays that this node measures. A starved machine therefore sends fewer and
 * larger frames, and suspects its neighbours later.
 */
#include "core_int.h"

enum {
    BEAT_PART = 10,      /* of a node timeout */
    FLEET_BEAT_PART = 3, /* a fleet has a short timeout, and no election that a beat would delay */
    BEAT_MS_MAX = 1500,
    BATCH_MS_MIN = 20,
    BATCH_MS_MAX = 400,
    URGENT_NODES_PER_MS = 3, /* the longest pause is proportional to the cost of one broadcast, */
    PAUSE_PER_LATE = 16,     /* and to the lateness of our timers: spare CPU buys a fast failover */
    ROUTINE_MS_PER_NODE = 2,
    ROUTINE_MS_MAX = 1500,
    URGENT_HALF_LIFE_MS = 100, /* of a pause, while nothing is sent */
    ROUTINE_HALF_LIFE_MS = 1000,
    SECURING_MS_MAX = 3750,    /* counts as a delay at any node timeout */
    GUARD_STALLS_MAX = 4,      /* a probe on a new connection waits for the CPU four times */
    DELAY_PART = 4,            /* of a node timeout: a longer delay is an outage */
    CAUTION_VOTERS = 64,       /* whose probes a slow member can answer without falling behind */
    OVERLOAD_NODES_PER_MS = 2, /* of the longest batch */
    OVERLOAD_BEATS = 24, /* an idle node runs on time while its busy neighbours still starve */
};

int64_t core_mesh_beat_ms(const struct hs_core *c)
{
    uint32_t part = is_fleet(c) ? FLEET_BEAT_PART : BEAT_PART;

    return later(sooner(c->conf.node_timeout_ms / part, BEAT_MS_MAX), TICK_MS);
}

void core_mesh_delayed(struct hs_core *c, int64_t ms, bool is_own_timer)
{
    struct mesh *m = &c->mesh;

    ms = sooner(ms, c->conf.node_timeout_ms / DELAY_PART);
    m->delay_ms = later(m->delay_ms, ms);
    if (!is_own_timer)
        return;
    m->late_ms = later(m->late_ms, ms);
    m->overload_ms = later(m->overload_ms, ms - TICK_MS);
}

/* Once per beat. With TLS, a false suspicion costs a handshake per voter and causes more delay, so
 * a short beat does not shorten the memory. */
void core_mesh_forget_delays(struct hs_core *c)
{
    struct mesh *m = &c->mesh;

    m->late_ms /= 2;
    m->overload_ms = m->overload_ms * (OVERLOAD_BEATS - 1) / OVERLOAD_BEATS;
    if (!is_bus_secure(c) || m->beats_n % (BEAT_MS_MAX / core_mesh_beat_ms(c)) == 0)
        m->delay_ms = m->delay_ms * 3 / 4;
}

/* A TLS handshake with this member has succeeded. Its duration shows how busy the hosts are
 * (rule 32). */
void core_mesh_secured(struct hs_core *c, uint16_t ix)
{
    if (!is_overlay(c, ix))
        return;
    int64_t ms = c->now.mono.ms - c->cold[ix].reconnect_at;

    core_mesh_delayed(c, ms, false);
    c->mesh.delay_ms = later(c->mesh.delay_ms, sooner(ms, SECURING_MS_MAX));
    c->mesh.overload_ms = later(c->mesh.overload_ms, sooner(ms, SECURING_MS_MAX) - TICK_MS);
    c->mesh.is_review_due = true;
}

/* What a slow machine or network adds to a period: at most a node timeout. */
int64_t core_mesh_slack_ms(const struct hs_core *c)
{
    return c->mesh.is_sparse ? 4 * c->mesh.delay_ms : 0;
}

/* How long a reply or a refutation may take (rule 18). */
int64_t core_mesh_patience_ms(const struct hs_core *c)
{
    return core_mesh_beat_ms(c) + core_mesh_slack_ms(c);
}

/* What a large cluster on overloaded hosts adds to every wait for a member that may only be slow.
 * Hundreds of probes would stall that member, and the stall would confirm the suspicion. */
int64_t core_mesh_caution_ms(const struct hs_core *c, int64_t timeouts_max)
{
    return sooner(4 * c->mesh.overload_ms * (c->voters_n / CAUTION_VOTERS),
                  timeouts_max * c->conf.node_timeout_ms);
}

bool hs_core_is_overloaded(const struct hs_core *c)
{
    return core_mesh_caution_ms(c, 1) >= core_mesh_beat_ms(c);
}

/* Every frame wakes two threads of its receiver, so small batches would fill overloaded hosts. */
int64_t core_mesh_batch_ms(const struct hs_core *c)
{
    int64_t ms = sooner(BATCH_MS_MIN + 2 * c->mesh.late_ms, BATCH_MS_MAX);

    ms = later(ms, sooner(core_mesh_caution_ms(c, 1), c->members.n / OVERLOAD_NODES_PER_MS));
    return sooner(ms, core_mesh_beat_ms(c));
}

/* Until when the stall guard protects a member that has been silent since `since`. Each stall
 * renews the guard. In the overlay it therefore has a limit, or slow hosts would never find a
 * failure. */
int64_t core_stall_guard_until(const struct hs_core *c, uint16_t ix, int64_t since)
{
    int64_t limit = since + c->conf.node_timeout_ms + GUARD_STALLS_MAX * c->pause.longest_ms;

    return is_overlay(c, ix) ? sooner(c->pause.pfail_after, limit) : c->pause.pfail_after;
}

static void pace(struct hs_core *c, struct pace *p, int64_t half_life_ms, int64_t max_ms)
{
    int64_t halvings = sooner(later(c->now.mono.ms - p->at, 0) / half_life_ms, 32);

    p->pause_ms = later(sooner(2 * p->pause_ms >> halvings, max_ms), core_mesh_batch_ms(c));
    p->at = c->now.mono.ms + p->pause_ms;
    p->is_due = false;
}

/* Rule 15. Without growing pauses, a thousand joins would cost a thousand broadcasts. */
void core_mesh_flushed(struct hs_core *c, bool is_routine)
{
    int64_t n = c->members.n;

    if (is_routine)
        pace(c, &c->mesh.routine, ROUTINE_HALF_LIFE_MS,
             sooner(n * ROUTINE_MS_PER_NODE, ROUTINE_MS_MAX + PAUSE_PER_LATE * c->mesh.late_ms));
    int64_t urgent_ms = sooner(n / URGENT_NODES_PER_MS, PAUSE_PER_LATE * c->mesh.late_ms);

    urgent_ms = sooner(urgent_ms, sooner(BATCH_MS_MAX, core_mesh_beat_ms(c)));
    if (c->mesh.urgent.is_due)
        pace(c, &c->mesh.urgent, URGENT_HALF_LIFE_MS, urgent_ms);
}

/* Routine news is reviewed no more often than it is sent. */
void core_mesh_review_soon(struct hs_core *c)
{
    c->mesh.review_at = sooner(c->mesh.review_at, c->mesh.reviewed_at + c->mesh.routine.pause_ms);
}

int64_t core_mesh_flush_at(const struct hs_core *c)
{
    const struct mesh *m = &c->mesh;

    return sooner(m->urgent.is_due ? m->urgent.at : NEVER,
                  m->routine.is_due ? m->routine.at : NEVER);
}

/* A candidate's votes cannot wait, and a short pause would save no wake-up. */
hs_mono hs_core_news_at(const struct hs_core *c)
{
    const struct pace *p = &c->mesh.urgent;

    return (hs_mono){p->pause_ms >= TICK_MS && c->mesh.own_ask == 0 ? p->at : 0};
}
