/* mesh_time.c - the periods of the overlay, and the local health that extends them.
 *
 * Local health is one number, the lag: the longest recent delay of a timer, a reply or a TLS
 * handshake. A lagging node suspects other members later, and sends fewer and larger frames.
 * memberlist's Lifeguard extension has the same purpose.
 */
#include "core_int.h"

enum {
    BEAT_PART = 10,      /* heartbeat periods ("beats") per node timeout */
    FLEET_BEAT_PART = 3, /* beats per timeout in a fleet: short timeout, no elections */
    BEAT_MS_MAX = 1500,
    PROBE_WAKEUPS = 4,       /* a probe on a new connection waits for the CPU four times */
    HANDSHAKE_MS_MAX = 3750, /* cap on lag from a TLS handshake, whatever the node timeout */
    CROWD_VOTERS = 64,       /* a slow member can answer this many probes without falling behind */
    DECAY_PART = 2,          /* the lag loses 1/2 of its value per heartbeat period */
    TLS_DECAY_PART = 4,      /* slower decay: a false suspicion costs a handshake per voter */
    CROWD_DECAY_PART = 24,   /* slowest decay: an idle node recovers before busy neighbours */
    BATCH_MS_MIN = 20,
    BATCH_NODES_PER_MS = 2, /* members per ms of flush interval; each costs a frame */
    ROUTINE_MS_PER_NODE = 2,
    ROUTINE_MS_MAX = 1500,
    ROUTINE_HALF_LIFE_MS = 1000, /* half-life of the flush backoff while nothing is sent */
};

int64_t core_mesh_beat_ms(const struct hs_core *c)
{
    uint32_t part = is_fleet(c) ? FLEET_BEAT_PART : BEAT_PART;

    return later(sooner(c->conf.node_timeout_ms / part, BEAT_MS_MAX), TICK_MS);
}

/* Records a delay. The part beyond a quarter of the node timeout is an outage, not lag. */
void core_lag_observe(struct hs_core *c, int64_t ms)
{
    c->mesh.lag_ms = later(c->mesh.lag_ms, sooner(ms, c->conf.node_timeout_ms / PROBE_WAKEUPS));
}

/* Records the duration of a successful TLS handshake with this member (rule 32). */
void core_mesh_secured(struct hs_core *c, uint16_t ix)
{
    if (!is_overlay(c, ix))
        return;
    int64_t ms = c->now.mono.ms - c->cold[ix].reconnect_at;

    core_lag_observe(c, ms);
    c->mesh.lag_ms = later(c->mesh.lag_ms, sooner(ms, HANDSHAKE_MS_MAX));
    c->mesh.is_review_due = true;
}

/* Extra timeout: the lag beyond one tick counts again per 64 voters. Hundreds of probes would stall
 * a member that is only slow, and the stall would confirm the suspicion. */
static int64_t crowd_ms(const struct hs_core *c)
{
    return sooner(PROBE_WAKEUPS * later(c->mesh.lag_ms - TICK_MS, 0) * (c->voters_n / CROWD_VOTERS),
                  c->conf.node_timeout_ms);
}

/* Called once per heartbeat period. With TLS, a short period does not speed up the decay. */
void core_lag_decay(struct hs_core *c)
{
    int64_t part = is_bus_secure(c) ? TLS_DECAY_PART : DECAY_PART;

    if (crowd_ms(c) > 0)
        part = CROWD_DECAY_PART;
    if (!is_bus_secure(c) || c->mesh.beats_n % (BEAT_MS_MAX / core_mesh_beat_ms(c)) == 0)
        c->mesh.lag_ms = c->mesh.lag_ms * (part - 1) / part;
}

/* The time that the lag adds to every timeout of the overlay. */
int64_t core_lag_margin_ms(const struct hs_core *c)
{
    return c->mesh.is_sparse ? PROBE_WAKEUPS * c->mesh.lag_ms + crowd_ms(c) : 0;
}

bool hs_core_is_overloaded(const struct hs_core *c)
{
    return crowd_ms(c) >= core_mesh_beat_ms(c);
}

/* How long a reply or a refutation may take (rule 18). */
int64_t core_mesh_timeout_ms(const struct hs_core *c)
{
    return core_mesh_beat_ms(c) + core_lag_margin_ms(c);
}

/* The interval between flushes. Every frame wakes two threads of its receiver, so small batches
 * would saturate slow hosts. */
int64_t core_mesh_batch_ms(const struct hs_core *c)
{
    int64_t max_ms = BATCH_MS_MIN + c->members.n / BATCH_NODES_PER_MS;

    return sooner(BATCH_MS_MIN + core_lag_margin_ms(c) / 2, sooner(max_ms, core_mesh_beat_ms(c)));
}

/* The end of the grace period after a local stall, for a member silent since `since`. Each stall
 * renews the period, so the overlay limits it. Otherwise slow hosts would never detect a
 * failure. */
int64_t core_stall_guard_until(const struct hs_core *c, uint16_t ix, int64_t since)
{
    int64_t limit = since + c->conf.node_timeout_ms + PROBE_WAKEUPS * c->pause.longest_ms;

    return is_overlay(c, ix) ? sooner(c->pause.pfail_after, limit) : c->pause.pfail_after;
}

static void rearm(const struct hs_core *c, struct flush_timer *t, int64_t backoff_ms)
{
    t->pause_ms = later(backoff_ms, core_mesh_batch_ms(c));
    t->at = c->now.mono.ms + t->pause_ms;
    t->is_due = false;
}

/* Routine flushes back off, or a thousand joins would cost a thousand broadcasts (rule 15). */
void core_mesh_flushed(struct hs_core *c, bool is_routine)
{
    struct mesh *m = &c->mesh;
    int64_t halvings = sooner(later(c->now.mono.ms - m->routine.at, 0) / ROUTINE_HALF_LIFE_MS, 32);
    int64_t max_ms =
        sooner((int64_t)c->members.n * ROUTINE_MS_PER_NODE, ROUTINE_MS_MAX + core_lag_margin_ms(c));

    if (is_routine)
        rearm(c, &m->routine, sooner(2 * m->routine.pause_ms >> halvings, max_ms));
    if (m->urgent.is_due)
        rearm(c, &m->urgent, 0);
}

/* Schedules a scan of the entries, no more often than non-urgent updates are flushed. */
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

/* No batching while this node awaits votes, or if the pause is too short to save a wake-up. */
hs_mono hs_core_news_at(const struct hs_core *c)
{
    const struct flush_timer *p = &c->mesh.urgent;

    return (hs_mono){p->pause_ms >= TICK_MS && c->mesh.own_ask == 0 ? p->at : 0};
}
