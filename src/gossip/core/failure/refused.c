/* refused.c - a process that has ended, on a host that runs.
 *
 * The kernel of its host ends all its connections and refuses new ones in the same moment. A
 * silent node may be busy, far away or cut off; here a kernel says that nobody listens. So
 * voters do not wait for the node timeout, but for as long as a restart may take: a process
 * that restarts looks the same meanwhile. FAIL takes a majority of them, as ever.
 */
#include "core_int.h"

/* The other end of a connection is gone, and not because we closed ours. If no data has come
 * since an earlier one ended, they ended together. */
void core_link_ended(struct hs_core *c, uint16_t ix)
{
    if (!links_ended(c, ix))
        c->past[ix].ended_at = c->now.mono.ms;
}

/* Somebody listens there. */
void core_link_accepted(struct hs_core *c, uint16_t ix)
{
    if (c->past[ix].ended_at != 0) /* most pages of these are never touched */
        c->past[ix].ended_at = 0;
}

/* FAIL helps only if a replica can take over; and stock servers keep it for two node timeouts
 * after a master is back. So one without such a replica is left to the node timeout. */
static bool is_replaceable(const struct hs_core *c, uint16_t master)
{
    const uint16_t unfit = HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOFAILOVER;

    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i) && c->cold[i].master == master &&
            (is_overlay(c, i) ? core_mesh_is_alive(c, i) : c->cold[i].link_state == LINK_UP) &&
            !has_flag(c, i, unfit))
            return true;
    return false;
}

/* The host of ix refused the connection that we began at `dialled_at`. It is PFAIL if it has
 * refused for long enough. Returns when another attempt would show that; the usual pause
 * between two may be longer. A stall of this process cannot cause a refusal, so the stall guard
 * does not apply. */
int64_t core_link_refused(struct hs_core *c, uint16_t ix, int64_t dialled_at)
{
    const uint16_t done = HS_NODE_HANDSHAKE | HS_NODE_PFAIL | HS_NODE_FAIL;
    int64_t ended_at = c->past[ix].ended_at;
    bool has_ended = links_ended(c, ix);

    if (is_overlay(c, ix)) { /* a neighbour of the member saw the first refusal */
        core_mesh_refused(c, ix);
        ended_at = c->mesh.entries[ix].since;
        has_ended = c->mesh.entries[ix].status == HS_MESH_GONE;
    }
    int64_t enough_at = ended_at + c->conf.restart_timeout_ms;

    if (c->conf.restart_timeout_ms == 0 || !core_reports_on(c, ix) || !has_ended ||
        c->cold[ix].has_inbound || has_flag(c, ix, done))
        return INT64_MAX;
    if (dialled_at < enough_at)
        return later(enough_at, c->now.mono.ms);
    if (is_voter(c, ix) && !is_replaceable(c, ix))
        return INT64_MAX;
    COUNT(c, pfail_refused);
    c->hot[ix].ping_sent = ended_at; /* was_refused() knows it by that */
    core_mark_pfail(c, ix);
    return INT64_MAX;
}
