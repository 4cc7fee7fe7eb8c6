/* dials.c - outcomes of a connection attempt that say nothing about the peer's health. */
#include "common/common.h"

/* Only a running process sheds a handshake that has waited in its queue. A proxy can do the same
 * for a dead member, but that member would not refute its suspicion. */
bool core_is_only_busy(const struct hs_core *c, enum hs_dial_outcome outcome, uint16_t ix)
{
    return outcome == HS_DIAL_SHED && is_overlay(c, ix) &&
           c->mesh.entries[ix].status == HS_MESH_ALIVE &&
           c->now.mono.ms - cold_of(c, ix)->reconnect_at >= HS_HANDSHAKE_START_MS;
}

/* A handshake that had no CPU time is no miss. The dial is repeated if it is still wanted. */
void core_withdraw_request(struct hs_core *c, uint16_t ix)
{
    c->hot[ix].ping_sent = 0;
    core_close_outbound(c, ix, c->now.mono.ms);
    core_cache_sync(c, ix);
}
