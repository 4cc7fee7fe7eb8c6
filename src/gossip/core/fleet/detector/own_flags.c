/* own_flags.c - what a fleet member's frames say about its health and its delay (rules 3 and 4). */
#include "fleet/fleet_calls.h"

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
    bool is_unsure = c->fleet.health.is_unhealthy || fleet_is_overloaded(c);

    c->mesh.own_flags =
        (is_unsure ? HS_MESH_UNHEALTHY : 0) | (is_outdated(c) ? HS_MESH_NO_LIST : 0);
}

/* Records that a timer has run late, or that input was read late. */
void core_fleet_lagged(struct hs_core *c, int64_t ms)
{
    bool was_overloaded = fleet_is_overloaded(c);

    core_delay_observe(c, ms);
    c->counters[COUNT_fleet_overloads] += fleet_is_overloaded(c) && !was_overloaded;
    fleet_flag_health(c);
}
