/* servers.c - what a guard's own connections show of each server, and of its replication. */
#include "rules.h"

enum {
    STALLED_S = 3,   /* without traffic, for a replica that is known to be behind */
    STUCK_MS = 5000, /* without progress; a large value takes a while to arrive */
};

/* Silence says nothing about a server that the guard's own settings keep it from asking. */
static bool is_silent(const struct hs_health_server *s)
{
    return !s->answers && s->io.access == HS_GUARD_IO_ACCESS_OK &&
           (s->io.link == HS_GUARD_IO_LINK_OK || s->io.link == HS_GUARD_IO_LINK_HANGS_UP);
}

static bool is_readable(const struct hs_health_server *s)
{
    return s != NULL && s->answers && s->io.replication.is_known;
}

static void judge_replication(const struct assessment *a, uint32_t ix, struct hs_health_node *h)
{
    const struct hs_health_server *s = health_server(a, ix);
    const struct hs_health_server *m = health_server(a, a->topo->nodes[ix].master);
    const struct hs_guard_io_replication *r = &s->io.replication;
    if (!is_readable(s) && !is_silent(s) && is_readable(m) && m->io.has_no_replicas)
        h->replication = HS_HEALTH_LINK_DOWN;
    if (!is_readable(s) || !r->is_replica || a->topo->nodes[ix].slots_n > 0)
        return;
    bool is_stalled = r->stuck_ms >= STUCK_MS ||
                      (m != NULL && m->hold == HS_GUARD_BEHIND && r->heard_s >= STALLED_S);
    h->replication = r->is_syncing || r->is_loading ? HS_HEALTH_SYNCING
                     : !r->link_up                  ? HS_HEALTH_LINK_DOWN
                     : is_stalled                   ? HS_HEALTH_STALLED
                                                    : HS_HEALTH_STREAMING;
    if (is_readable(m) && r->offset >= 0)
        h->lag = m->io.replication.offset > r->offset ? m->io.replication.offset - r->offset : 0;
}

static void add_fenced(struct assessment *a, uint32_t ix, const struct hs_health_server *s)
{
    const struct hs_topo_node *n = &a->topo->nodes[ix];
    bool is_left = hs_guard_reason(s->hold)->outcome == HS_GUARD_LEAVE;
    health_add(
        a, HS_HEALTH_LEASE_EXPIRED, n,
        "master %s has refused all clients for %" PRId64
        " s, because its lease expired. Without its agent, its ports open in %" PRId64 " s%s%s",
        ADDRESS(n), s->cover.closed_ms / 1000, (s->cover.opens_in_ms + 999) / 1000,
        is_left ? ". No replica is promoted: " : "", is_left ? hs_guard_reason(s->hold)->text : "");
}

/* Returns whether a server that runs fails its clients. */
static bool judge_service(struct assessment *a, uint32_t ix, const struct hs_health_server *s)
{
    const struct hs_topo_node *n = &a->topo->nodes[ix];
    bool is_master = n->slots_n > 0;
    struct refusal why;
    if (is_master && health_is_fenced(s))
        add_fenced(a, ix, s);
    else if (health_is_fenced(s))
        health_add_cause(
            a, HS_HEALTH_LEASE_EXPIRED, n, "Start its agent",
            "replica %s refuses clients: the fence from its time as a master stays closed. "
            "Without its agent, the fence opens in %" PRId64 " s",
            ADDRESS(n), (s->cover.opens_in_ms + 999) / 1000);
    else if (is_master && s->is_empty)
        health_add(a, HS_HEALTH_MASTER_EMPTY, n,
                   "master %s has restarted, and may lack data that a replica has", ADDRESS(n));
    else if (health_refuses(s, is_master, &why))
        health_add_cause(a, is_master ? HS_HEALTH_MASTER_REFUSES : HS_HEALTH_REPLICA_REFUSES, n,
                         why.remedy, "%s %s refuses clients: %s", is_master ? "master" : "replica",
                         ADDRESS(n), why.evidence);
    else
        return false;
    return true;
}

void health_judge_server(struct assessment *a, uint32_t ix)
{
    struct hs_health_node *h = &a->report->nodes[ix];
    const struct hs_health_server *s = health_server(a, ix);
    if (s == NULL)
        return;
    bool is_refusing = judge_service(a, ix, s);
    judge_replication(a, ix, h);
    if (h->state == HS_HEALTH_NODE_OK && is_silent(s))
        h->state = HS_HEALTH_NODE_UNREACHABLE;
    else if (h->state == HS_HEALTH_NODE_OK && is_refusing)
        h->state = HS_HEALTH_NODE_REFUSING;
}

static void add_unreplicated(struct assessment *a, uint32_t ix)
{
    const struct hs_topo_node *n = &a->topo->nodes[ix], *master = &a->topo->nodes[n->master];
    const struct hs_guard_io_replication *r = &health_server(a, ix)->io.replication;
    enum hs_health_replication state = a->report->nodes[ix].replication;
    if (state == HS_HEALTH_SYNCING)
        health_add_cause(a, HS_HEALTH_REPLICATION_DOWN, n, "Wait until the sync has finished",
                         "replica %s is in a full sync with %s", ADDRESS(n), ADDRESS(master));
    else if (state == HS_HEALTH_STALLED && r->heard_s < STALLED_S)
        health_add_cause(a, HS_HEALTH_REPLICATION_DOWN, n,
                         "If the replica is paused, run CLIENT UNPAUSE",
                         "replica %s is behind %s, and has applied nothing for %" PRId64 " s",
                         ADDRESS(n), ADDRESS(master), r->stuck_ms / 1000);
    else if (state == HS_HEALTH_STALLED)
        health_add_cause(a, HS_HEALTH_REPLICATION_DOWN, n, "Check the network between the two",
                         "replica %s is behind %s, and has received nothing for %" PRId64 " s",
                         ADDRESS(n), ADDRESS(master), r->heard_s);
    else
        health_add(a, HS_HEALTH_REPLICATION_DOWN, n, "replica %s does not replicate %s: %s",
                   ADDRESS(n), ADDRESS(master),
                   is_readable(health_server(a, ix))
                       ? "INFO reports master_link_status:down"
                       : "the master's INFO lists no connected replica");
}

static bool judge_divergence(struct assessment *a, uint32_t ix)
{
    const struct hs_topo_node *n = &a->topo->nodes[ix], *master = &a->topo->nodes[n->master];
    const struct hs_health_server *s = health_server(a, ix);
    const char *remedy = hs_guard_reason(HS_GUARD_DIVERGED)->remedy;
    static const char *const causes[HS_GUARD_DAMAGE_KINDS] = {
        [HS_GUARD_REPORTED] = "another guard has proved that, and no full sync has followed",
        [HS_GUARD_EVICTED] = "it has evicted keys by itself (evicted_keys)",
        [HS_GUARD_REJECTED] = "replicated commands have failed (unexpected_error_replies)",
        [HS_GUARD_LACKS_KEYS] = "it has lacked keys, and has had no full sync since"};
    if (s == NULL || (s->divergence.missing_n == 0 && s->divergence.damage <= HS_GUARD_DOUBTED))
        return false;
    int64_t keys = s->divergence.missing_n;
    if (keys != 0)
        health_add_cause(
            a, HS_HEALTH_REPLICA_DIVERGED, n, remedy,
            "replica %s has diverged from %s: at the same offset, its key count is %s by at "
            "least %" PRId64,
            ADDRESS(n), ADDRESS(master), keys > 0 ? "lower" : "higher", keys > 0 ? keys : -keys);
    else
        health_add_cause(a, HS_HEALTH_REPLICA_DIVERGED, n, remedy,
                         "replica %s has diverged from %s: %s", ADDRESS(n), ADDRESS(master),
                         causes[s->divergence.damage]);
    return true;
}

/* A replica of a master that is down has no problem of its own. */
bool health_judge_replica(struct assessment *a, uint32_t ix)
{
    const struct hs_health_node *h = &a->report->nodes[ix];
    const struct hs_health_node *master = &a->report->nodes[a->topo->nodes[ix].master];
    if (judge_divergence(a, ix))
        return false;
    if (h->replication <= HS_HEALTH_STREAMING || master->state > HS_HEALTH_NODE_REFUSING)
        return true;
    add_unreplicated(a, ix);
    return false;
}

/* A server that is down has a problem of its own, and its last listing says nothing. */
void health_judge_redirects(struct assessment *a)
{
    struct hs_health_report *r = a->report;
    bool is_reported[HS_SLOTS] = {false};
    uint32_t lost_n = 0; /* a lower bound, because several masters may count the same slots */
    for (uint32_t ix = 0; ix < a->topo->nodes_n; ix++) {
        const struct hs_health_server *s = health_master(a, ix);
        if (s == NULL || s->io.dead_end.slots_n == 0 || r->nodes[ix].state != HS_HEALTH_NODE_OK)
            continue;
        const struct hs_guard_io_dead_end *d = &s->io.dead_end;
        uint16_t to = hs_topo_find(a->topo, &d->target);
        if (to == HS_TOPO_NONE || r->nodes[to].state != HS_HEALTH_NODE_OK || is_reported[d->slot])
            continue;
        is_reported[d->slot] = true;
        if (a->topo->owner[d->slot] != HS_TOPO_NONE && d->slots_n > lost_n)
            lost_n = d->slots_n;
        health_add(a, HS_HEALTH_SLOT_UNSERVED, &a->topo->nodes[ix],
                   "master %s redirects %sslot %u to %s, which does not %s that slot",
                   ADDRESS(&a->topo->nodes[ix]), d->is_migrating ? "new keys of " : "", d->slot,
                   ADDRESS(&a->topo->nodes[to]), d->is_migrating ? "import" : "own");
    }
    r->slots_served -= lost_n < r->slots_served ? lost_n : r->slots_served;
}
