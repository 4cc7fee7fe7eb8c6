/* mesh_lag.c - the local health that extends the periods of the sparse mesh.
 *
 * The lag is the longest recent wait for the CPU (load/lateness.c), a reply or a TLS handshake. A
 * lagging node suspects other members later, and sends fewer and larger frames.
 *
 * The load state cannot replace the lag, because an idle voter must remember that its peers are
 * slow. Otherwise 2,000 processes on one host do not recover from a mass failure.
 */
#include "cluster/calls.h"

enum {
    HANDSHAKE_MS_MAX = 3750, /* cap on lag from a TLS handshake, whatever the node timeout */
    CROWD_VOTERS = 64,       /* a slow member can answer this many probes without falling behind */
    DECAY_PART = 2,          /* the lag loses 1/2 of its value per heartbeat period */
    TLS_DECAY_PART = 4,      /* slower decay: a false suspicion costs a handshake per voter */
    CROWD_DECAY_PART = 24,   /* slowest decay: an idle node recovers before busy neighbours */
};

/* Records a delay. The part beyond a quarter of the node timeout is an outage, not lag. */
void core_lag_observe(struct hs_core *c, int64_t ms)
{
    c->mesh.lag_ms = later(c->mesh.lag_ms, sooner(ms, c->conf.node_timeout_ms / PROBE_WAKEUPS));
}

/* Records the duration of a successful TLS handshake with this member (rule 30). */
void core_mesh_secured(struct hs_core *c, uint16_t ix)
{
    if (!is_overlay(c, ix))
        return;
    int64_t ms = c->now.mono.ms - cold_of(c, ix)->reconnect_at;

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
