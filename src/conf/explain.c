/* --explain --nodes N: what a configuration costs, before it is deployed.
 *
 * Rates lie between two bounds. The floor is the one random ping per second
 * that every node sends whatever happens. The ceiling is a ping to every node
 * each time its last pong is half a timeout old; gossip, which brings younger
 * pong times from third parties, saves a part of these that depends on luck,
 * so only the ceiling is something to plan with.
 *
 * Servers of other kinds get long messages. Hearsayds tell each other of all nodes by a
 * digest once there are many, and name fewer: that is shown beside it.
 */
#include "explain.h"

enum {
    CLOCK_SLACK_MS = 500, /* a gossiped pong time may be so far in the future */
    TURNS = 5,            /* pings of a hearsayd in a node timeout, whatever is due, */
    TURNS_MAX = 10,       /* and in a second */
    DIGEST_MS = 7500,     /* with digests no node is due for a ping sooner */
    SHARD_EXT_LEN = 48,   /* every ping carries the sender's shard id */
    BEAT_PART = 10,       /* of a node timeout, in the sparse mesh */
    SPARSE_LINKS = 10,    /* three rings, and two replicas per master */
    /* Resident memory, fitted to `hearsay-bench --mode steady` with 100 to 5,000 peers. The
     * kernel's socket buffers are not part of it. */
    PROCESS_BYTES = 10 << 20,
    NODE_BYTES = 4600,      /* its table entry, its two links and its part of the snapshots */
    BUFFER_BYTES = 6 << 10, /* receive buffers that a node's messages touch, */
    BUFFER_NODES = 1000,    /* until all are in use at this cluster size */
};

struct estimate {
    double entries, ping_bytes;
    double own_floor, own_ceiling;     /* bytes that a hearsayd sends to others, per second */
    double pings_floor, pings_ceiling; /* sent by one node, per second */
    double pfail_ms, fail_ms;
    double memory_bytes;
};

/* A message gossips about at least three nodes, and never about its sender or receiver. */
static double entries_of(uint32_t picks, double n)
{
    return at_most(at_least(picks, 3), n - 2);
}

static double ping_bytes(double entries)
{
    return HS_HDR_LEN + entries * HS_GOSSIP_LEN + SHARD_EXT_LEN;
}

static bool have_digests(const struct hs_conf *c, double nodes)
{
    return c->digest_nodes != 0 && nodes >= c->digest_nodes;
}

static struct estimate estimate(const struct hs_conf *c, uint32_t nodes)
{
    struct estimate e;
    double n = nodes, timeout_ms = c->node_timeout_ms;
    double interval_ms = c->ping_interval_ms != 0 ? c->ping_interval_ms : timeout_ms / 2;

    e.entries = entries_of(nodes * c->gossip_percent / 100, n);
    e.ping_bytes = ping_bytes(e.entries);
    e.pings_floor = 1;
    e.pings_ceiling = 1 + (n - 1) * 1000 / interval_ms;
    e.own_floor = 2 * e.pings_floor * e.ping_bytes;
    e.own_ceiling = 2 * e.pings_ceiling * e.ping_bytes;
    if (have_digests(c, n)) {
        double digest_bytes =
            ping_bytes(entries_of(nodes / 100, n)) + hs_wire_ext_digest_len(nodes);
        double turns = at_most(at_least(TURNS * 1000 / timeout_ms, 1), TURNS_MAX);
        double due_ms = c->ping_interval_ms != 0 ? interval_ms : at_least(interval_ms, DIGEST_MS);
        e.own_floor = 2 * (digest_bytes + (turns - 1) * ping_bytes(3));
        e.own_ceiling = e.own_floor + 2 * (n - 1) * 1000 / due_ms * digest_bytes;
    }

    /* The node dies just after a pong. A third party may still gossip that pong
     * as half a second younger; then our ping leaves within the interval and a
     * tick, and is overdue a timeout and a tick later. */
    e.pfail_ms = CLOCK_SLACK_MS + interval_ms + TICK_MS + timeout_ms + TICK_MS;
    /* Every message carries all suspects, and every pair exchanges one within
     * an interval and a tick: by then a majority's reports have met. */
    e.fail_ms = e.pfail_ms + interval_ms + TICK_MS;

    uint32_t reactors = c->reactors != 0 ? c->reactors : 1;
    e.memory_bytes = PROCESS_BYTES + (double)(reactors - 1) * REACTOR_BYTES + n * NODE_BYTES +
                     at_most(n, BUFFER_NODES) * BUFFER_BYTES;
    return e;
}

/* The rules are those of docs/internals/mesh.md. A node sends one heartbeat per beat on the rings,
 * and answers one. It does the same with the two other nodes of its shard, less often. */
static void print_sparse(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes)
{
    double timeout_ms = c->node_timeout_ms;
    double interval_ms = c->ping_interval_ms != 0 ? c->ping_interval_ms : timeout_ms / 2;
    double beat_ms = at_least(at_most(timeout_ms / BEAT_PART, BEAT_MS_MAX), TICK_MS);
    double shard_ms =
        at_least(at_least(interval_ms, c->ping_interval_ms != 0 ? 0 : DIGEST_MS), beat_ms);
    double messages = 2 * (1000 / beat_ms + 2 * 1000 / shard_ms);

    /* The turn of a ring, the wait for a reply, the wait for a refutation, and the voters' probe.
     */
    double fail_s = (3 * beat_ms + timeout_ms) / 1000;

    hs_sheet_section(s, "sparse_mesh");
    hs_sheet_prose(
        s, "\nIf all %u nodes are hearsayd, they form a sparse mesh, which costs less:\n\n", nodes);
    hs_sheet_figure(s, "heartbeats_per_s", messages, "heartbeats per second",
                    "about %.1f, of %d bytes each", messages, HS_MESH_HDR_LEN);
    hs_sheet_figure(s, "links", SPARSE_LINKS, "links to other nodes", "about %d", SPARSE_LINKS);
    hs_sheet_figure(s, "silent_fail_s", fail_s, "a silent node is FAIL after",
                    "about %.1f s, with a majority of masters up", fail_s);
}

static bool is_sparse(const struct hs_conf *c, uint32_t nodes)
{
    return nodes >= HS_MESH_NODES && hs_conf_may_relay(c) && !hs_conf_is_outside(c);
}

static void print_range(struct hs_sheet *s, const char *const keys[2], const char *label,
                        double low, double high, int decimals, const char *rest)
{
    hs_sheet_number(s, keys[0], low);
    hs_sheet_figure(s, keys[1], high, label, "%.*f to %.*f%s", decimals, low, decimals, high, rest);
}

static void print_cluster(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes)
{
    struct estimate e = estimate(c, nodes);
    double mib = e.memory_bytes / (1 << 20);
    /* A ping brings a pong, and others ping us as often as we ping them. */
    double low = 2 * e.pings_floor, high = 2 * e.pings_ceiling;

    hs_sheet_section(s, "node");
    hs_sheet_prose(s,
                   "\nA cluster of %u nodes, cluster-node-timeout %u ms, as one node sees it:\n\n",
                   nodes, c->node_timeout_ms);
    hs_sheet_figure(s, "gossip_entries", e.entries, "gossip entries per message", "%.0f",
                    e.entries);
    hs_sheet_figure(s, "ping_bytes", e.ping_bytes, "bytes per ping or pong", "%.0f", e.ping_bytes);
    print_range(s, (const char *[]){"messages_per_s_min", "messages_per_s_max"},
                "messages sent per second", low, high, 1, ", and as many received");
    print_range(s, (const char *[]){"bytes_per_s_min", "bytes_per_s_max"}, "bytes sent per second",
                low * e.ping_bytes, high * e.ping_bytes, 0, ", and as many received");
    if (e.own_ceiling < high * e.ping_bytes)
        print_range(s, (const char *[]){"hearsayd_bytes_per_s_min", "hearsayd_bytes_per_s_max"},
                    "  with hearsayd peers only", e.own_floor, e.own_ceiling, 0, "");
    hs_sheet_figure(s, "links", 2 * (nodes - 1), "connections", "%u (one each way per node)",
                    2 * (nodes - 1));
    hs_sheet_figure(s, "memory_mib", mib, "memory", "about %.1f MiB%s", mib,
                    c->reactors == 0 ? ", and 1.3 MiB for each reactor after the first" : "");
    hs_sheet_figure(s, "silent_pfail_s", e.pfail_ms / 1000, "suspected (PFAIL) after",
                    "at most %.1f s", e.pfail_ms / 1000);
    hs_sheet_figure(s, "silent_fail_s", e.fail_ms / 1000, "failed (FAIL) after",
                    "at most %.1f s, with a majority of masters up", e.fail_ms / 1000);
    hs_sheet_prose(
        s,
        "\nThe upper rates assume that gossip saves no pings. Each suspected node adds %d bytes.\n",
        HS_GOSSIP_LEN);
    if (is_sparse(c, nodes))
        print_sparse(s, c, nodes);
}

double hs_conf_expected_bytes(const struct hs_conf *c, uint32_t nodes,
                              const struct hs_conf_workload *w)
{
    return hs_conf_is_fleet(c) ? conf_fleet_bytes(c, nodes, w) : estimate(c, nodes).memory_bytes;
}

/* A full mesh replaces both links to a silent peer after half a node timeout. It has the other half
 * for those handshakes. */
double hs_conf_recovery_us(const struct hs_conf *c, uint32_t nodes, double handshake_us)
{
    enum { SPARE_US = 4000, CONNECTION_US = 300 };
    double timeout_s = c->node_timeout_ms / 1000.0;

    if (hs_conf_is_fleet(c))
        return SPARE_US + handshake_us;
    double per_s = (is_sparse(c, nodes) ? BEAT_PART : 4 * (nodes - 1.0)) / timeout_s;

    return SPARE_US + at_least(per_s, 1) * (CONNECTION_US + handshake_us);
}

void hs_conf_explain(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                     const struct hs_conf_workload *w)
{
    if (hs_conf_is_fleet(c))
        conf_explain_fleet(s, c, nodes, w);
    else
        print_cluster(s, c, nodes);
    if (w->rate > 0)
        conf_explain_broadcast(s, c, nodes, w);
}

void hs_conf_explain_warnings(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                              const struct hs_conf_workload *w)
{
    bool is_fleet = hs_conf_is_fleet(c);

    if (w->rate == 0 && (is_fleet ? w->has_payload : w->has_broadcast))
        hs_sheet_warn(s, "This estimate ignores --payload%s, because no --rate is set.",
                      is_fleet ? "" : " and --zones");
    if (w->rate == 0 && w->publishers > 1)
        hs_sheet_warn(s, "This estimate ignores --publishers, because no --rate is set.");
    if (!is_fleet && w->is_given)
        hs_sheet_warn(s, "This estimate ignores the options for services, changes, queries and "
                         "watchers, because they apply only with --fleet.");
    else if (w->has_queries && w->queries > 0 && c->dns_port == 0)
        hs_sheet_warn(s, "This estimate ignores --queries, because no --dns-port is set.");
    if (is_fleet && w->watchers > 0 && c->consul_port == 0)
        hs_sheet_warn(s, "This estimate ignores --watchers, because no --consul-port is set.");
    conf_warn_of_bandwidth(s, c, nodes, w);
    if (w->subscribers >= c->maxclients)
        hs_sheet_warn(
            s, "Warning: With maxclients %u, the subscribers leave no room for another client.",
            c->maxclients);
}
