/* growth.c - notices a rush of joins, and delays new suspicions if that rush overloads the fleet.
 *
 * Handshakes can starve a member whose watchers measure no delay of their own. A false suspicion
 * then costs two broadcasts and a heartbeat on every link, which starve further members. That storm
 * does not end by itself. Refutations reach every node, so all nodes draw the same conclusion.
 */
#include "fleet/fleet_calls.h"

enum {
    GROWTH_PART = 8,       /* the table grows quickly if it gains 1/8 within a beat, */
    GROWTH_MIN = 8,        /* and more than this many members */
    RUSH_PART = 256,       /* a rush adds more than 1/256 of the members within a beat, */
    RUSH_MIN = 3,          /* and more than this many */
    RUSH_BEATS = 5,        /* for which a rush lasts; paced records arrive in waves */
    AFTER_RUSH_BEATS = 10, /* the last joiners still open their links */
    TOGETHER_BEATS = 5,    /* between two refutations that have a common cause */
    PATIENCE_BEATS = 5,    /* a lost host must still leave the answers within 15 s */
    OVERLOAD_BEATS = 60,   /* each test of the normal timeout can start another storm */
};

static bool has_grown(const struct hs_core *c, uint32_t part, uint32_t min)
{
    const struct fleet *f = &c->fleet;

    return f->list.table_at != 0 &&
           c->members.n > f->size_at_beat + later(f->size_at_beat / part, min);
}

/* Whether so many members join that their first records must share frames. */
bool core_fleet_has_rush(const struct hs_core *c)
{
    return c->now.mono.ms < c->fleet.rush_until || has_grown(c, RUSH_PART, RUSH_MIN);
}

void fleet_growth_beat(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    if (has_grown(c, GROWTH_PART, GROWTH_MIN))
        f->growing_until = c->now.mono.ms + core_mesh_beat_ms(c) + TICK_MS;
    if (has_grown(c, RUSH_PART, RUSH_MIN))
        f->rush_until = c->now.mono.ms + RUSH_BEATS * core_mesh_beat_ms(c);
    f->size_at_beat = c->members.n;
}

static bool is_overloaded(const struct hs_core *c)
{
    return c->now.mono.ms < c->fleet.overload.until;
}

static bool has_recent_rush(const struct hs_core *c)
{
    int64_t until = c->fleet.rush_until;

    return core_fleet_has_rush(c) ||
           (until != 0 && c->now.mono.ms < until + AFTER_RUSH_BEATS * core_mesh_beat_ms(c));
}

/* One member proves nothing about the fleet, however often that member refutes. */
void fleet_overload_refuted(struct hs_core *c, uint16_t ix)
{
    struct overload *o = &c->fleet.overload;
    int64_t now = c->now.mono.ms, beat_ms = core_mesh_beat_ms(c);

    if (!has_recent_rush(c))
        return;
    if (now < o->refuter_until && ix != o->refuter) {
        c->counters[COUNT_fleet_overloads] += !is_overloaded(c);
        o->until = now + OVERLOAD_BEATS * beat_ms;
    }
    o->refuter = ix;
    o->refuter_until = now + TOGETHER_BEATS * beat_ms;
}

/* The further time that a reply may take. Observers and verdicts keep their times. */
int64_t fleet_overload_patience_ms(const struct hs_core *c)
{
    return is_overloaded(c) ? PATIENCE_BEATS * core_mesh_beat_ms(c) : 0;
}
