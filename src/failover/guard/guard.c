/* guard.c - one step: dispatch the event, then run whatever is due. */
#include "guard_int.h"

#include <stdalign.h>

enum {
    STALL_MS = 500,    /* a longer gap between two steps invalidates all evidence */
    DELAY_MS = 200,    /* after a longer gap, renewals may be waiting to be read */
    ABSTAIN_MS = 1000, /* time to read what queued up during a stall */
};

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
    return aligned(sizeof(struct hs_guard)) + aligned(hs_lease_grantor_size(nodes_max)) +
           aligned(nodes_max * sizeof(struct node)) + aligned(nodes_max * sizeof(hs_ix)) +
           buckets_for(nodes_max) * sizeof(hs_ix);
}

struct hs_guard *hs_guard_init(void *memory, uint32_t nodes_max, const struct hs_guard_conf *conf,
                               hs_mono now)
{
    char *p = memory;
    struct hs_guard *g = memory;
    p += aligned(sizeof(*g));
    g->grantor = hs_lease_grantor_init(p, nodes_max, 0, now);
    p += aligned(hs_lease_grantor_size(nodes_max));
    g->nodes = (struct node *)(void *)p;
    p += aligned(nodes_max * sizeof(struct node));
    g->suspects = (hs_ix *)(void *)p;
    p += aligned(nodes_max * sizeof(hs_ix));
    g->buckets = (hs_ix *)(void *)p;
    g->buckets_n = buckets_for(nodes_max);
    memset(g->buckets, 0xff, g->buckets_n * sizeof(hs_ix));
    g->nodes_max = nodes_max;
    g->conf = *conf;
    g->node_timeout_ms = conf->node_timeout_ms;
    g->now = g->ran_at = now.ms;
    g->trusted_at = g->last_close_at = g->pause_ends_at = NEVER;
    g->lease = (struct lease){.holder = HS_NIL, .freed_at = NEVER};
    g->self = g->ping_cursor = HS_NIL;
    return g;
}

void hs_guard_seed(struct hs_guard *g, uint64_t seed)
{
    HS_ASSERT(hs_lease_grantor_n(g->grantor) == 0);
    g->run = seed;
    hs_lease_grantor_init(g->grantor, g->nodes_max, seed, (hs_mono){g->now});
}

struct hs_lease_grantor *hs_guard_grantor(struct hs_guard *g)
{
    return g->grantor;
}

/* These events arrive on client threads, which cannot perform actions. */
static bool is_from_client(const struct hs_guard_event *e)
{
    return e->type == HS_GUARD_EV_ASKED || e->type == HS_GUARD_EV_PAUSE ||
           e->type == HS_GUARD_EV_SWITCH || e->type == HS_GUARD_EV_REQUEST;
}

/* A step on a client thread does not show that the probe thread is running. */
static void advance_clock(struct hs_guard *g, const struct hs_guard_event *e, int64_t now)
{
    g->now = hs_max(g->now, now);
    if (g->now - g->ran_at > STALL_MS) {
        g->trusted_at = g->now + ABSTAIN_MS;
        guard_failover_cancel(g);
        for (uint32_t i = 0; i < g->suspects_n; i++)
            guard_new_round(g, &g->nodes[g->suspects[i]].suspect);
    }
    if (g->now - g->ran_at > DELAY_MS)
        g->next_expiry_at = g->now + GUARD_TICK_MS;
    if (!is_from_client(e))
        g->ran_at = g->now;
}

static void dispatch(struct hs_guard *g, const struct hs_guard_event *e)
{
    switch (e->type) {
    case HS_GUARD_EV_TICK:
        break;
    case HS_GUARD_EV_REQUEST:
        guard_lease_asked(g, e);
        break;
    case HS_GUARD_EV_REPLY:
        guard_revocation_reply(g, e->reply);
        break;
    case HS_GUARD_EV_VIEW:
        guard_view(g, e->topo, e->guards);
        break;
    case HS_GUARD_EV_CONF:
        g->conf = *e->conf;
        guard_update_node_timeout(g);
        break;
    case HS_GUARD_EV_STANDS:
    case HS_GUARD_EV_ENDED:
    case HS_GUARD_EV_LOST:
    case HS_GUARD_EV_TRIED:
    case HS_GUARD_EV_ALIVE:
    case HS_GUARD_EV_UNFIT:
    case HS_GUARD_EV_QUIET:
    case HS_GUARD_EV_INFO:
    case HS_GUARD_EV_DENIED:
    case HS_GUARD_EV_FENCED:
        guard_connection_event(g, e);
        guard_revocation_event(g, e);
        break;
    case HS_GUARD_EV_ASKED:
        guard_asked(g, e);
        break;
    case HS_GUARD_EV_ANSWER:
    case HS_GUARD_EV_NOGUARD:
        guard_peer_event(g, e);
        break;
    case HS_GUARD_EV_ORDERED:
    case HS_GUARD_EV_LATE:
        guard_revocation_event(g, e);
        guard_failover_event(g, e);
        break;
    case HS_GUARD_EV_PAUSE:
        guard_pause_event(g, e->pause, e->ok);
        break;
    case HS_GUARD_EV_SWITCH:
    case HS_GUARD_EV_REFUSED:
        guard_switchover_event(g, e);
        break;
    }
}

static void investigate(struct hs_guard *g)
{
    for (uint32_t i = 0; i < g->suspects_n;) {
        hs_ix ix = g->suspects[i];
        guard_suspect_by_agent(g, ix);
        if (is_restarted(&g->nodes[ix]))
            guard_investigate_restart(g, ix);
        else if (is_proven_by_agent(&g->nodes[ix]))
            guard_investigate_by_agent(g, ix);
        else
            guard_investigate_crash(g, ix);
        i += is_suspect(&g->nodes[ix]); /* otherwise another suspect has moved to this position */
    }
}

void hs_guard_step(struct hs_guard *g, const struct hs_guard_event *e, hs_mono now,
                   struct hs_guard_actions *out)
{
    out->n = 0;
    g->out = out;
    advance_clock(g, e, now.ms);
    dispatch(g, e);
    if (is_from_client(e)) {
        if (e->type != HS_GUARD_EV_REQUEST) /* most are renewals, which leave nothing to do */
            g->due_at = g->now;
    } else {
        g->due_at = g->now + GUARD_TICK_MS;
        guard_pause_expire(g);
        guard_revocations_step(g);
        guard_watch_silence(g);
        investigate(g);
        guard_ping_voters(g);
        guard_switchover_step(g);
        guard_failover_step(g);
        guard_meet(g);
        guard_report_stranded(g);
    }
    g->out = NULL;
}

hs_mono hs_guard_due(const struct hs_guard *g)
{
    return (hs_mono){g->due_at};
}

void hs_guard_state(const struct hs_guard *g, hs_mono now, struct hs_guard_state *out)
{
    *out = (struct hs_guard_state){
        .conf = g->conf,
        .guards = 1 + g->peers_n,
        .guards_up = guard_guards_up(g),
        .quorum = guard_quorum(g),
        .is_stalled = now.ms < g->trusted_at,
        .acted = guard_recent_failovers(g),
    };
    out->voters = guard_voters(g, &out->voters_up);
    guard_pause_get(g, &out->pause);
}
