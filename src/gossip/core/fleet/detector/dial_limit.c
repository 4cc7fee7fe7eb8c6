/* dial_limit.c - a member opens one link at a time, because handshakes that share a CPU all finish
 * late, and each failure causes further dials.
 *
 * A dial that only improves a ring always waits for its turn. A dial that may reveal a failure
 * waits only on a slow member.
 */
#include "fleet/fleet_calls.h"

/* Whether a better successor must wait. The load state cannot decide that: when 1,000 processes
 * start on two cores with P-384, handshakes take seconds while timers are under 20 ms late. */
bool fleet_is_opening_link(const struct hs_core *c)
{
    for (uint32_t k = 0; k < RINGS; k++) {
        uint16_t ix = c->fleet.rings[k].node;
        if (ix != SELF && core_neighbour_of(c, ix) == NULL)
            return true;
    }
    return false;
}

/* Whether any dial must wait (tests/sim/recovery-one-dial.scn). A silent or hung peer soon loses
 * its turn. */
bool fleet_dial_must_wait(struct hs_core *c)
{
    if (!is_bus_secure(c) || !core_is_slow(c) || !core_delay_recurs(c))
        return false;
    for (uint32_t i = 0; i < c->fleet.watches_n; i++) {
        const struct cold *n = cold_of(c, c->fleet.watches[i].node);
        if ((n->link_state == LINK_CONNECTING && !fleet_is_due(c, n->reconnect_at + TICK_MS)) ||
            (n->link_state == LINK_SECURING &&
             !fleet_is_due(c, n->reconnect_at + HS_HANDSHAKE_START_MS)))
            return true;
    }
    return false;
}
