/* mesh_clocks.c - finds a wall clock that differs from the others, for an operator's information.
 *
 * Every mesh frame states its sender's clock. Among this node and its neighbours, the larger group
 * counts as right. No decision of the protocol depends on the result.
 */
#include "overlay/overlay.h"

enum {
    WRONG_S = 10,     /* far above the rounding, and above the delay of a working link */
    STEADY_MS = 3000, /* frames that have waited out a stall show no steady difference */
    JITTER_S = 2,
};

static int64_t distance(int64_t a, int64_t b)
{
    return a > b ? a - b : b - a;
}

void core_mesh_note_clock(const struct hs_core *c, struct neighbour *n, const uint8_t *frame)
{
    uint32_t wall_s = hs_wire_mesh_wall_s(frame);
    int32_t ahead_s = (int32_t)(wall_s - (uint32_t)(c->now.wall.ms / 1000));

    if (n->clock.since == 0 || distance(ahead_s, n->clock.ahead_s) > JITTER_S)
        n->clock = (struct peer_clock){.ahead_s = ahead_s, .since = c->now.mono.ms};
    n->clock.at = c->now.mono.ms;
}

static bool has_clock(const struct neighbour *n)
{
    return n->node != SELF && n->clock.at - n->clock.since >= STEADY_MS;
}

/* How many clocks, including this node's, are close to a clock that is so far ahead. */
static uint32_t count_close(const struct hs_core *c, int64_t ahead_s)
{
    uint32_t close_n = distance(0, ahead_s) <= WRONG_S;

    for (const struct neighbour *n = c->mesh.neighbours;
         n < c->mesh.neighbours + c->mesh.neighbours_hi; n++)
        close_n += has_clock(n) && distance(n->clock.ahead_s, ahead_s) <= WRONG_S;
    return close_n;
}

/* Of the neighbours that differ from this node, the farthest is shown. If the clocks around that
 * neighbour outnumber those around this node, this node is shown instead. */
void core_mesh_show_clock(const struct hs_core *c, const uint16_t *place, struct hs_topo *t)
{
    const struct neighbour *far = NULL;

    t->odd_clock = (struct hs_topo_clock){0};
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        const struct neighbour *n = &c->mesh.neighbours[i];
        if (has_clock(n) && distance(0, n->clock.ahead_s) >
                                (far != NULL ? distance(0, far->clock.ahead_s) : WRONG_S))
            far = n;
    }
    if (far == NULL)
        return;
    uint32_t ours_n = count_close(c, 0), theirs_n = count_close(c, far->clock.ahead_s);

    t->odd_clock = theirs_n > ours_n
                       ? (struct hs_topo_clock){place[SELF], theirs_n, -(int64_t)far->clock.ahead_s}
                       : (struct hs_topo_clock){place[far->node], ours_n, far->clock.ahead_s};
}
