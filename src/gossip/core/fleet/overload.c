/* overload.c - delays joins and new suspicions while a rush leaves the members short of CPU time.
 *
 * Handshakes can starve a member whose watchers measure no delay of their own. A false suspicion
 * then costs two broadcasts and a heartbeat on every link, which starve further members. That storm
 * does not end by itself. A node's own slow handshake warns of the shortage before the first storm.
 * Without a key, refutations and a delay of its own show the shortage to a node.
 */
#include "fleet/fleet_calls.h"

enum {
    SLOW_PART = 10,        /* of a beat; a slow handshake waits longer than that for the CPU */
    AFTER_RUSH_BEATS = 10, /* the last joiners still open their links */
    TOGETHER_BEATS = 5,    /* between two refutations that have a common cause */
    STORM_BEATS = 60,      /* each test of the normal timeout can start another storm */
    PATIENCE_BEATS = 5,    /* a lost host must still leave the answers within 15 s */
    JOIN_DELAY_BEATS = 2,  /* saves a third of the frames of a mass start */
};

static bool is_overloaded(const struct hs_core *c)
{
    return c->now.mono.ms < c->fleet.overload.until;
}

static void extend_overload(struct hs_core *c, int64_t beats_n)
{
    struct overload *o = &c->fleet.overload;

    c->counters[COUNT_fleet_overloads] += !is_overloaded(c);
    o->until = later(o->until, c->now.mono.ms + beats_n * core_mesh_beat_ms(c));
}

/* ---- this node's handshakes ---- */

/* A kernel accepts a connection without waiting for the process, so the dial so far has taken one
 * round trip. The handshake needs at most two more round trips, and the CPU of both ends. */
void fleet_overload_securing(struct hs_core *c, uint16_t ix)
{
    struct overload *o = &c->fleet.overload;
    int64_t now = c->now.mono.ms, trip_ms = now - cold_of(c, ix)->reconnect_at;

    o->timed = ix;
    o->timely_until = now + 2 * trip_ms + core_mesh_beat_ms(c) / SLOW_PART;
}

static void note_slow(struct hs_core *c)
{
    c->fleet.overload.slow_until = c->now.mono.ms + AFTER_RUSH_BEATS * core_mesh_beat_ms(c);
}

/* Call before the outbound link counts as up. */
void fleet_overload_connected(struct hs_core *c, uint16_t ix)
{
    const struct overload *o = &c->fleet.overload;

    if (cold_of(c, ix)->link_state == LINK_SECURING && ix == o->timed &&
        c->now.mono.ms > o->timely_until)
        note_slow(c);
}

/* An early joiner makes no further handshakes, so its evidence holds for the whole rush. */
void fleet_overload_beat(struct hs_core *c)
{
    if (c->now.mono.ms >= c->fleet.overload.slow_until || !core_fleet_has_rush(c))
        return;
    note_slow(c);
    extend_overload(c, AFTER_RUSH_BEATS);
}

/* ---- the refutations of other members ---- */

static bool has_recent_rush(const struct hs_core *c)
{
    int64_t until = c->fleet.rush_until;

    return core_fleet_has_rush(c) ||
           (until != 0 && c->now.mono.ms < until + AFTER_RUSH_BEATS * core_mesh_beat_ms(c));
}

/* One member proves nothing about the fleet, however often that member refutes. Lost packets cause
 * refutations too, but only a shortage of CPU time also delays this node. */
void fleet_overload_refuted(struct hs_core *c, uint16_t ix)
{
    struct overload *o = &c->fleet.overload;

    if (!has_recent_rush(c))
        return;
    if (c->now.mono.ms < o->refuter_until && ix != o->refuter && c->fleet.health.lag_ms > 0)
        extend_overload(c, STORM_BEATS);
    o->refuter = ix;
    o->refuter_until = c->now.mono.ms + TOGETHER_BEATS * core_mesh_beat_ms(c);
}

/* ---- the effects ---- */

/* The further time that a reply may take. Observers and verdicts keep their times. */
int64_t fleet_overload_patience_ms(const struct hs_core *c)
{
    return is_overloaded(c) ? PATIENCE_BEATS * core_mesh_beat_ms(c) : 0;
}

/* The further time for which the first records of new members may wait. Most frames of a mass start
 * carry those records, and each frame wakes two threads. */
int64_t core_fleet_join_delay_ms(const struct hs_core *c)
{
    return is_overloaded(c) ? JOIN_DELAY_BEATS * core_mesh_beat_ms(c) : 0;
}
