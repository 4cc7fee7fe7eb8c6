/* delay.c - this node's longest recent wait for CPU time (rule 4).
 *
 * A node that waits for the CPU cannot tell whether a reply is late or unread. In a mass start, a
 * false suspicion also costs two broadcasts, which starve further members.
 */
#include "fleet/fleet_calls.h"

enum {
    LAG_FREE_MS = 50,   /* ordinary scheduling delays */
    LAG_FACTOR = 12,    /* a dial, its handshake and the first reply wait this often for the CPU */
    LAG_DECAY_PART = 6, /* per beat */
    LAG_STEP_PART = 8,  /* of the node timeout, per wait; one pause proves no lasting shortage */
    RUSH_MARGIN_BEATS = 5, /* a lost host must still leave the answers within 15 s */
    ROUND_TRIPS = 3,       /* until the first reply to a dial: TCP, TLS and the PING */
};

/* The time that the delay adds to every deadline. */
int64_t fleet_lag_margin_ms(const struct hs_core *c)
{
    return LAG_FACTOR * c->fleet.lag_ms;
}

static bool is_overloaded(const struct hs_core *c)
{
    return fleet_lag_margin_ms(c) >= core_mesh_beat_ms(c);
}

/* A node that does not refute also holds back the changes of its instances, so its table is no list
 * for a joiner. After the record, the joiner gets a beat to fetch the new definitions. */
static bool is_outdated(const struct hs_core *c)
{
    if (fleet_is_accused(c) && c->mesh.is_own_due)
        return true;
    return (c->mesh.own_flags & HS_MESH_NO_LIST) != 0 &&
           c->now.mono.ms < c->mesh.entries[SELF].since + core_mesh_beat_ms(c);
}

/* An overloaded node notices its own faults late, so it must end nobody's doubts. */
void fleet_flag_health(struct hs_core *c)
{
    bool is_unsure = c->fleet.health.is_unhealthy || is_overloaded(c);

    c->mesh.own_flags =
        (is_unsure ? HS_MESH_UNHEALTHY : 0) | (is_outdated(c) ? HS_MESH_NO_LIST : 0);
}

/* Records that a timer has run late, or that input was read late. */
void core_fleet_lagged(struct hs_core *c, int64_t ms)
{
    bool was_overloaded = is_overloaded(c);
    int64_t timeout_ms = c->conf.node_timeout_ms;
    int64_t max_ms = sooner(c->fleet.lag_ms + timeout_ms / LAG_STEP_PART, timeout_ms / 2);

    c->fleet.lag_ms = later(c->fleet.lag_ms, sooner(ms - LAG_FREE_MS, max_ms));
    c->counters[COUNT_fleet_overloads] += is_overloaded(c) && !was_overloaded;
    fleet_flag_health(c);
}

/* A dial has finished its handshake, or has got its first reply. A kernel accepts a connection
 * without waiting for the process, so that step has taken one round trip. The remaining wait was
 * for the CPU of either end. Outside a mass start, a lost packet is the more likely cause. */
void fleet_measure_dial(struct hs_core *c, int64_t started_at, int64_t accepted_at)
{
    int64_t trip_ms = accepted_at - started_at;

    if (c->own.life == HS_LIFE_JOINING || core_fleet_has_rush(c))
        core_fleet_lagged(c, c->now.mono.ms - started_at - ROUND_TRIPS * trip_ms);
}

/* An early joiner makes few further handshakes, so its measurement must last for the whole rush. */
void fleet_delay_beat(struct hs_core *c)
{
    if (!core_fleet_has_rush(c) ||
        fleet_lag_margin_ms(c) > RUSH_MARGIN_BEATS * core_mesh_beat_ms(c))
        c->fleet.lag_ms = c->fleet.lag_ms * (LAG_DECAY_PART - 1) / LAG_DECAY_PART;
}
