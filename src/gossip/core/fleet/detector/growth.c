/* growth.c - notices a rush of joins, the only measure of a fleet's growth. */
#include "fleet/fleet_calls.h"

enum {
    RUSH_PART = 256, /* a rush adds more than 1/256 of the members within a beat, */
    RUSH_MIN = 3,    /* and more than this many */
    RUSH_BEATS = 5,  /* for which a rush lasts; paced records arrive in waves */
};

static bool has_grown(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    return f->list.table_at != 0 &&
           c->members.n > f->size_at_beat + later(f->size_at_beat / RUSH_PART, RUSH_MIN);
}

/* Whether so many members join that their first records must share frames. */
bool core_fleet_has_rush(const struct hs_core *c)
{
    return c->now.mono.ms < c->fleet.rush_until || has_grown(c);
}

void fleet_growth_beat(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    if (has_grown(c))
        f->rush_until = c->now.mono.ms + RUSH_BEATS * core_mesh_beat_ms(c);
    if (core_fleet_has_rush(c))
        fleet_note_floods(c);
    f->size_at_beat = c->members.n;
}
