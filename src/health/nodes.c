/* nodes.c - the state of each node, and of its replication.
 *
 * A node is ok only while nothing speaks against it. The cluster's flags lag behind a failure by a
 * node timeout, so links and a guard's own connections count as well.
 */
#include "health_int.h"

enum {
    VIEW_AGE_MAX_MS = 10000, /* even if the monitor's thread is stalled and cannot say so */
    STALLED_S = 3,           /* without traffic, for a replica that is known to be behind */
    STUCK_MS = 5000,         /* without progress; a large value takes a while to arrive */
};

bool health_is_stale(const struct hs_health_facts *f)
{
    const struct hs_monitor_status *m = f->monitor;
    return m != NULL && f->topo->is_monitored &&
           (m->state != HS_MONITOR_FOLLOWING || m->age_ms > VIEW_AGE_MAX_MS ||
            (m->problems_n > 0 && m->problems[0].is_blocking));
}

/* A broken link shows long before the node timeout raises a flag. */
static bool is_unlinked(const struct hs_health_facts *f, const struct hs_topo_node *n)
{
    if ((n->flags & HS_NODE_MYSELF) != 0)
        return false;
    if ((n->flags & HS_NODE_NOADDR) != 0 || n->is_doubted)
        return true;
    if (f->topo->is_monitored)
        return n->link_to_ms == 0 || n->is_foreign;
    if (f->topo->is_fleet) /* links are opening all the time, and a doubt comes within seconds */
        return false;
    /* A process that exits closes both links at once, long before the next PING is due. */
    if (!hs_topo_is_connected(n))
        return n->ping_sent_ms != 0 || (n->pong_received_ms != 0 && n->link_from_ms == 0);
    return n->ping_sent_ms != 0 && f->topo->taken_ms - n->ping_sent_ms > f->node_timeout_ms / 2;
}

struct hs_health_node hs_health_node(const struct hs_health_facts *f, uint32_t ix)
{
    HS_ASSERT(ix < f->topo->nodes_n);
    const struct hs_topo_node *n = &f->topo->nodes[ix];
    struct hs_health_node h = {.lag = -1};
    for (uint32_t i = 0; i < f->crashes_n; i++)
        if (memcmp(&f->crashes[i].id, &n->id, HS_ID_LEN) == 0)
            h.crash = &f->crashes[i];
    if (n->has_left)
        h.state = HS_HEALTH_NODE_LEFT;
    else if ((n->flags & HS_NODE_FAIL) != 0)
        h.state = HS_HEALTH_NODE_FAIL;
    else if (h.crash != NULL && h.crash->evidence != HS_GUARD_BY_SILENCE)
        h.state = HS_HEALTH_NODE_CRASHED;
    else if ((n->flags & HS_NODE_PFAIL) != 0 || n->is_unstable)
        h.state = HS_HEALTH_NODE_PFAIL;
    else if (health_is_stale(f))
        h.state = HS_HEALTH_NODE_UNKNOWN;
    else if (h.crash != NULL || is_unlinked(f, n))
        h.state = HS_HEALTH_NODE_UNREACHABLE;
    return h;
}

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

enum { LABEL_LEN = HS_HEALTH_ADDRESS_LEN + 72 };

/* The operator of a fleet knows its members by name. */
static const char *label_of(const struct assessment *a, const struct hs_topo_node *n,
                            char out[LABEL_LEN])
{
    if (a->topo->is_fleet && n->nodename[0] != '\0')
        snprintf(out, LABEL_LEN, "%.64s at %s", n->nodename, ADDRESS(n));
    else
        snprintf(out, LABEL_LEN, "%s", ADDRESS(n));
    return out;
}

static void describe_down(const struct assessment *a, uint32_t ix, char *out, size_t n)
{
    const struct hs_health_node *h = &a->report->nodes[ix];
    const struct hs_topo_node *node = &a->topo->nodes[ix];
    const char *text = "does not answer this guard: it is down, stalled or unreachable";
    if (h->crash != NULL && h->crash->evidence == HS_GUARD_BY_SILENCE)
        text = "is unreachable, and the guards have given it up. Its process may still run";
    else if (h->crash != NULL)
        text = h->crash->evidence == HS_GUARD_BY_REVOCATION
                   ? "is unreachable, and the guards revoked its lease"
                   : "has crashed: this guard saw its process exit";
    else if (h->state == HS_HEALTH_NODE_FAIL)
        text = "is marked FAIL";
    else if (h->state == HS_HEALTH_NODE_PFAIL)
        text = "does not answer pings, and is suspected (PFAIL)";
    else if ((node->flags & HS_NODE_NOADDR) != 0 || node->is_foreign)
        text = "has lost its address to another node";
    else if (is_unlinked(a->facts, node))
        text = "has no working bus link";
    snprintf(out, n, "%s %s %s",
             node->slots_n > 0                    ? "master"
             : (node->flags & HS_NODE_SLAVE) != 0 ? "replica"
                                                  : "node",
             label_of(a, node, (char[LABEL_LEN]){0}), text);
}

static void add_down(struct assessment *a, uint32_t ix)
{
    const struct hs_topo_node *n = &a->topo->nodes[ix];
    const struct hs_health_node *h = &a->report->nodes[ix];
    char text[HS_HEALTH_TEXT_LEN / 2];
    enum hs_health_code code = a->tolerates_losses ? HS_HEALTH_TOLERATED : HS_HEALTH_NODE_DOWN;
    describe_down(a, ix, text, sizeof(text));
    if (n->is_unstable)
        health_add(a, code, n, "Check the load and the network of its host",
                   "node %s is unstable: it has failed repeatedly, and is held down until it has "
                   "been steady for fleet-hold-down. It can return in %" PRId64 " s",
                   label_of(a, n, (char[LABEL_LEN]){0}), hs_topo_hold_left_s(n, a->topo->taken_ms));
    else if (n->slots_n == 0)
        health_add(a, code, n,
                   a->topo->is_fleet
                       ? "Start it, or wait until the fleet reaps it"
                       : "Start it, or remove it with CLUSTER FORGET if it will not return",
                   "%s", text);
    else
        health_add(
            a, h->state == HS_HEALTH_NODE_FAIL ? HS_HEALTH_MASTER_FAILED : HS_HEALTH_MASTER_DOWN, n,
            "Check its process, its host and its network", "%s. It has %u slot%s", text, n->slots_n,
            health_plural(n->slots_n));
}

static void add_fenced(struct assessment *a, uint32_t ix, const struct hs_health_server *s)
{
    const struct hs_topo_node *n = &a->topo->nodes[ix];
    bool is_left = hs_guard_reason(s->hold)->outcome == HS_GUARD_LEAVE;
    health_add(
        a, HS_HEALTH_LEASE_EXPIRED, n, "Start its agent, or restore the agent's network",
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
        health_add(a, HS_HEALTH_LEASE_EXPIRED, n, "Start its agent",
                   "replica %s refuses clients: the fence from its time as a master stays closed. "
                   "Without its agent, the fence opens in %" PRId64 " s",
                   ADDRESS(n), (s->cover.opens_in_ms + 999) / 1000);
    else if (is_master && s->is_empty)
        health_add(a, HS_HEALTH_MASTER_EMPTY, n,
                   "Promote that replica before it copies the empty master",
                   "master %s restarted without its data, which a replica still has", ADDRESS(n));
    else if (health_refuses(s, is_master, &why))
        health_add(a, is_master ? HS_HEALTH_MASTER_REFUSES : HS_HEALTH_REPLICA_REFUSES, n,
                   why.remedy, "%s %s refuses clients: %s", is_master ? "master" : "replica",
                   ADDRESS(n), why.evidence);
    else
        return false;
    return true;
}

static void add_throttled(struct assessment *a, const struct hs_topo_node *n)
{
    health_add(a, HS_HEALTH_THROTTLED, n,
               "Find the program that keeps changing its instances or tags, or raise its "
               "fleet-change-rate",
               "member %s is throttled: its changes exceed fleet-change-rate, and reach the other "
               "members up to 2 s late",
               n->nodename[0] != '\0' ? n->nodename : ADDRESS(n));
}

static void judge_node(struct assessment *a, uint32_t ix)
{
    struct hs_health_node *h = &a->report->nodes[ix];
    const struct hs_health_server *s = health_server(a, ix);
    *h = hs_health_node(a->facts, ix);
    if ((a->topo->nodes[ix].flags & HS_NODE_HANDSHAKE) != 0 || a->report->scope == HS_HEALTH_HOST)
        return;
    if (s != NULL) {
        bool is_refusing = judge_service(a, ix, s);
        judge_replication(a, ix, h);
        if (h->state == HS_HEALTH_NODE_OK && is_silent(s))
            h->state = HS_HEALTH_NODE_UNREACHABLE;
        else if (h->state == HS_HEALTH_NODE_OK && is_refusing)
            h->state = HS_HEALTH_NODE_REFUSING;
    }
    if (h->state > HS_HEALTH_NODE_REFUSING && h->state != HS_HEALTH_NODE_UNKNOWN &&
        h->state != HS_HEALTH_NODE_LEFT)
        add_down(a, ix);
    else if (a->topo->nodes[ix].is_throttled && h->state != HS_HEALTH_NODE_LEFT)
        add_throttled(a, &a->topo->nodes[ix]);
}

static void add_unreplicated(struct assessment *a, uint32_t ix)
{
    const struct hs_topo_node *n = &a->topo->nodes[ix], *master = &a->topo->nodes[n->master];
    const struct hs_guard_io_replication *r = &health_server(a, ix)->io.replication;
    enum hs_health_replication state = a->report->nodes[ix].replication;
    if (state == HS_HEALTH_SYNCING)
        health_add(a, HS_HEALTH_REPLICATION_DOWN, n, "Wait until the sync has finished",
                   "replica %s is in a full sync with %s", ADDRESS(n), ADDRESS(master));
    else if (state == HS_HEALTH_STALLED && r->heard_s < STALLED_S)
        health_add(a, HS_HEALTH_REPLICATION_DOWN, n, "If the replica is paused, run CLIENT UNPAUSE",
                   "replica %s is behind %s, and has applied nothing for %" PRId64 " s", ADDRESS(n),
                   ADDRESS(master), r->stuck_ms / 1000);
    else if (state == HS_HEALTH_STALLED)
        health_add(a, HS_HEALTH_REPLICATION_DOWN, n, "Check the network between the two",
                   "replica %s is behind %s, and has received nothing for %" PRId64 " s",
                   ADDRESS(n), ADDRESS(master), r->heard_s);
    else
        health_add(a, HS_HEALTH_REPLICATION_DOWN, n, "The replica's log gives the reason",
                   "replica %s does not replicate %s: %s", ADDRESS(n), ADDRESS(master),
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
        health_add(a, HS_HEALTH_REPLICA_DIVERGED, n, remedy,
                   "replica %s has diverged from %s: at the same offset, its key count is %s by at "
                   "least %" PRId64,
                   ADDRESS(n), ADDRESS(master), keys > 0 ? "lower" : "higher",
                   keys > 0 ? keys : -keys);
    else
        health_add(a, HS_HEALTH_REPLICA_DIVERGED, n, remedy, "replica %s has diverged from %s: %s",
                   ADDRESS(n), ADDRESS(master), causes[s->divergence.damage]);
    return true;
}

/* A replica of a master that is down has no problem of its own. */
static void judge_replica(struct assessment *a, uint32_t ix)
{
    const struct hs_health_node *h = &a->report->nodes[ix];
    struct hs_health_node *master = &a->report->nodes[a->topo->nodes[ix].master];
    if (h->state != HS_HEALTH_NODE_OK || judge_divergence(a, ix))
        return;
    if (h->replication <= HS_HEALTH_STREAMING || master->state > HS_HEALTH_NODE_REFUSING)
        master->working_n++;
    else
        add_unreplicated(a, ix);
}

void health_judge_nodes(struct assessment *a)
{
    for (uint32_t ix = 0; ix < a->topo->nodes_n; ix++)
        judge_node(a, ix);
    for (uint32_t ix = 0; ix < a->topo->nodes_n; ix++)
        if (a->topo->nodes[ix].master < a->topo->nodes_n)
            judge_replica(a, ix);
}
