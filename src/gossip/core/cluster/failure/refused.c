/* refused.c - detects a crashed process on a running host.
 *
 * A silent node may be busy or partitioned, but closed links followed by refused connections prove
 * that no process listens. Voters then wait only for the restart timeout instead of the node
 * timeout. FAIL still needs a majority, and Redis and Valkey voters report only after the node
 * timeout.
 *
 * In any cluster, a voter marks a peer PFAIL if all of these conditions hold:
 * 1. The peer closed a connection, no link remains, and no data has arrived since.
 * 2. Its host refused an attempt that began at least cluster-restart-timeout after the close.
 * 3. The peer owns no slots, or has a healthy replica that may fail over.
 */
#include "cluster/calls.h"

/* Whether a replica could take over. Otherwise an early FAIL only does harm, because Redis keeps
 * the flag for two node timeouts even if the master returns. */
static bool is_replaceable(const struct hs_core *c, uint16_t master)
{
    const uint16_t unfit = HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOFAILOVER;

    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i) && cold_of(c, i)->master == master &&
            (is_overlay(c, i) ? core_mesh_is_alive(c, i) : cold_of(c, i)->link_state == LINK_UP) &&
            !has_flag(c, i, unfit))
            return true;
    return false;
}

/* Handles a refused attempt that began at `dialled_at`, and sets PFAIL once the restart timeout has
 * passed. Returns when to dial again, ahead of the usual backoff, or INT64_MAX. A local stall
 * cannot cause a refusal, so the stall guard does not apply. */
int64_t core_link_refused(struct hs_core *c, uint16_t ix, int64_t dialled_at)
{
    const uint16_t done = HS_NODE_HANDSHAKE | HS_NODE_PFAIL | HS_NODE_FAIL;
    int64_t ended_at = past_of(c, ix)->ended_at;
    bool has_ended = links_ended(c, ix);

    if (is_overlay(c, ix)) { /* a neighbour of the member saw the first refusal */
        core_mesh_refused(c, ix);
        ended_at = c->mesh.entries[ix].since;
        has_ended = c->mesh.entries[ix].status == HS_MESH_GONE;
    }
    int64_t enough_at = ended_at + c->conf.restart_timeout_ms;

    if (c->conf.restart_timeout_ms == 0 || !core_reports_on(c, ix) || !has_ended ||
        cold_of(c, ix)->has_inbound || has_flag(c, ix, done))
        return INT64_MAX;
    if (dialled_at < enough_at)
        return later(enough_at, c->now.mono.ms);
    if (is_voter(c, ix) && !is_replaceable(c, ix))
        return INT64_MAX;
    COUNT(c, pfail_refused);
    c->hot[ix].ping_sent = ended_at; /* was_refused() tests for this equality */
    core_mark_pfail(c, ix);
    return INT64_MAX;
}
