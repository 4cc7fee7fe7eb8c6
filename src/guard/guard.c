/* guard.c - one step: an event goes where it belongs, then what is due is done.
 */
#include "guard_int.h"

#include <stdalign.h>

static size_t aligned(size_t n)
{
    return (n + alignof(max_align_t) - 1) & ~(alignof(max_align_t) - 1);
}

static uint32_t buckets_for(uint32_t nodes_max)
{
    uint32_t n = 8;
    while (n < 2 * nodes_max)
        n *= 2;
    return n;
}

size_t hs_guard_size(uint32_t nodes_max)
{
    return aligned(sizeof(struct hs_guard)) + aligned(nodes_max * sizeof(struct node)) +
           aligned(nodes_max * sizeof(hs_ix)) + buckets_for(nodes_max) * sizeof(hs_ix);
}

struct hs_guard *hs_guard_init(void *memory, uint32_t nodes_max, const struct hs_guard_conf *conf,
                               hs_mono now)
{
    char *p = memory;
    struct hs_guard *g = memory;
    p += aligned(sizeof(*g));
    g->nodes = (struct node *)(void *)p;
    p += aligned(nodes_max * sizeof(struct node));
    g->suspects = (hs_ix *)(void *)p;
    p += aligned(nodes_max * sizeof(hs_ix));
    g->buckets = (hs_ix *)(void *)p;
    g->buckets_n = buckets_for(nodes_max);
    memset(g->buckets, 0xff, g->buckets_n * sizeof(hs_ix));
    g->nodes_max = nodes_max;
    g->conf = *conf;
    g->now = g->ran = now.ms;
    g->lease.holder = HS_NIL;
    g->self = HS_NIL;
    g->ping_next = HS_NIL;
    return g;
}

/* These come on other threads, which only wait for an answer. */
static bool is_of_others(const struct hs_guard_event *e)
{
    return e->type == HS_GUARD_EV_ASKED || e->type == HS_GUARD_EV_PAUSE ||
           e->type == HS_GUARD_EV_SWITCH;
}

/* A guard that stood still knows nothing of the time between. Others' questions are no
 * sign that it does not: the thread that looks may be the one that gets no core. */
static void set_now(struct hs_guard *g, const struct hs_guard_event *e, int64_t now)
{
    g->now = later(g->now, now);
    if (g->now - g->ran > GUARD_STALL_MS) {
        g->stalled = g->now + GUARD_UNSURE_MS;
        guard_turn_drop(g);
        guard_forget_looks(g);
    }
    if (!is_of_others(e))
        g->ran = g->now;
}

static void handle(struct hs_guard *g, const struct hs_guard_event *e)
{
    switch (e->type) {
    case HS_GUARD_EV_TICK:
        break;
    case HS_GUARD_EV_VIEW:
        guard_view(g, e->topo, e->guards);
        break;
    case HS_GUARD_EV_CONF:
        g->conf = *e->conf;
        break;
    case HS_GUARD_EV_STANDS:
    case HS_GUARD_EV_ENDED:
    case HS_GUARD_EV_LOST:
    case HS_GUARD_EV_TRIED:
    case HS_GUARD_EV_ALIVE:
    case HS_GUARD_EV_QUIET:
    case HS_GUARD_EV_INFO:
    case HS_GUARD_EV_DENIED:
    case HS_GUARD_EV_FENCED:
        guard_look_event(g, e);
        break;
    case HS_GUARD_EV_ASKED:
        guard_asked(g, e);
        break;
    case HS_GUARD_EV_ANSWER:
    case HS_GUARD_EV_NOGUARD:
        guard_peer_event(g, e);
        break;
    case HS_GUARD_EV_ORDERED:
        guard_turn_ordered(g, e->node, e->ok);
        break;
    case HS_GUARD_EV_LATE:
        guard_turn_late(g, e->node);
        break;
    case HS_GUARD_EV_PAUSE:
        guard_pause_event(g, e->pause, e->ok);
        break;
    case HS_GUARD_EV_SWITCH:
    case HS_GUARD_EV_REFUSED:
        guard_switch_event(g, e);
        break;
    }
}

void hs_guard_step(struct hs_guard *g, const struct hs_guard_event *e, hs_mono now,
                   struct hs_guard_actions *out)
{
    out->n = 0;
    g->out = out;
    set_now(g, e, now.ms);
    handle(g, e);
    g->due = g->now + GUARD_TICK_MS;
    if (is_of_others(e)) {
        g->due = g->now;
    } else {
        guard_pause_end(g);
        guard_look(g);
        guard_ping_voters(g);
        guard_switch(g);
        guard_turn(g);
        guard_meet(g);
    }
    g->out = NULL;
}

hs_mono hs_guard_due(const struct hs_guard *g)
{
    return (hs_mono){g->due};
}

void hs_guard_state(const struct hs_guard *g, hs_mono now, struct hs_guard_state *out)
{
    *out = (struct hs_guard_state){
        .conf = g->conf,
        .guards = 1 + g->peers_n,
        .guards_up = 1,
        .quorum = guard_quorum(g),
        .is_stalled = now.ms < g->stalled,
        .acted = guard_acted_n(g),
    };
    for (uint32_t i = 0; i < g->peers_n; i++)
        out->guards_up += g->peers[i].up;
    out->voters = guard_voters(g, &out->voters_up);
    guard_pause_tell(g, &out->pause);
}
