/* crowding.c - slows a member down while floods would starve the members on its host (rule 4).
 *
 * On a shared host, one handshake can stall its member for seconds, while that member's neighbours
 * wait only milliseconds. Each false suspicion then floods the fleet twice, and each join once.
 * Those floods stall further members.
 */
#include "fleet/fleet_calls.h"

enum {
    PAUSE_MS_PER_MEMBER = 5, /* a flood's cost grows with the fleet */
    CROWDED_PAUSES = 10,     /* the last joiners arrive too slowly to count as a rush */
    PATIENCE_BEATS = 5,      /* a lost host must still leave the answers within 15 s */
};

static int64_t pause_ms(const struct hs_core *c)
{
    return sooner((int64_t)c->members.n * PAUSE_MS_PER_MEMBER, c->conf.node_timeout_ms);
}

static bool is_crowded(const struct hs_core *c)
{
    return c->now.mono.ms < c->fleet.crowded_until;
}

/* Call while floods are frequent. They do no harm if this node gets the CPU at once. */
void fleet_note_floods(struct hs_core *c)
{
    if (core_delay_recurs(c))
        c->fleet.crowded_until = c->now.mono.ms + CROWDED_PAUSES * pause_ms(c);
}

/* The further time that a reply may take. The margin for this node's own delay counts towards
 * that time. */
int64_t fleet_patience_ms(const struct hs_core *c)
{
    int64_t ms = is_crowded(c) ? PATIENCE_BEATS * core_mesh_beat_ms(c) : 0;

    return later(ms - core_delay_margin_ms(c), 0);
}

/* How long routine updates may wait because of crowding. */
int64_t core_fleet_crowded_pause_ms(const struct hs_core *c)
{
    return is_crowded(c) ? pause_ms(c) : 0;
}
