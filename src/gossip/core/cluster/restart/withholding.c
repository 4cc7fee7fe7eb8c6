/* withholding.c - a replica keeps its store from copying a master that may have lost data.
 *
 * A store copies whichever master ROLE names. From the end of the master's process until that
 * master is known to have as much data as this replica, ROLE therefore names no master. The
 * master's side is in comparison.c.
 */
#include "cluster/calls.h"

static bool must_withhold(const struct hs_core *c)
{
    const struct withholding *w = &c->withholding;
    uint16_t master = cold_of(c, SELF)->master;

    if (master == NIL16 || c->offset_at == 0)
        return false;
    return w->master == MASTER_UNHEARD ||
           (w->master == MASTER_IN_DOUBT &&
            (!w->has_reported || cold_of(c, SELF)->repl_offset > cold_of(c, master)->repl_offset));
}

/* Runs at the end of every step. */
void core_withholding_update(struct hs_core *c)
{
    uint16_t master = cold_of(c, SELF)->master;

    if (master != NIL16 && cold_of(c, master)->link_state != LINK_UP &&
        !cold_of(c, master)->has_inbound && links_ended(c, master))
        c->withholding.master = MASTER_UNHEARD;
    if (c->withholding.is_active != must_withhold(c)) {
        c->withholding.is_active = must_withhold(c);
        core_changed(c);
    }
}

/* A new master's doubt concerns its former replicas, so this node ignores it. */
void core_withholding_header(struct hs_core *c, bool is_flagged)
{
    struct withholding *w = &c->withholding;

    if (!is_flagged) {
        w->master = MASTER_SETTLED;
    } else if (w->master == MASTER_UNHEARD || w->master == MASTER_SETTLED) {
        w->master = MASTER_IN_DOUBT;
        w->has_reported = false;
    }
}

/* Asks for the master's header. The last one may have been overtaken, and mesh heartbeats lack the
 * flag. */
void core_withholding_tick(struct hs_core *c)
{
    struct withholding *w = &c->withholding;
    uint16_t master = cold_of(c, SELF)->master;
    bool is_new = master != NIL16 && c->offset_at != 0 && w->master == MASTER_NEW;

    if (!(is_new || must_withhold(c)) || c->now.mono.ms - w->polled_at < TICK_MS ||
        cold_of(c, master)->link_state != LINK_UP || c->hot[master].ping_sent != 0 ||
        !core_can_ping(c))
        return;
    w->polled_at = c->now.mono.ms;
    core_ping_short(c, master);
}

/* The master has sent MFSTART, because its store is behind. */
void core_take_over_if_ahead(struct hs_core *c)
{
    uint16_t master = cold_of(c, SELF)->master;

    if (c->withholding.master != MASTER_IN_DOUBT || !c->withholding.has_reported ||
        cold_of(c, SELF)->repl_offset <= cold_of(c, master)->repl_offset ||
        c->conf.replica_no_failover || c->manual.end_at != 0)
        return;
    core_note(c, HS_NOTE_STORE_AHEAD, master, HS_NIL, cold_of(c, master)->repl_offset);
    core_failover(c, HS_FAILOVER_FORCE);
}
