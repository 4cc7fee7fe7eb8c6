/* guard_servers.c - HEARSAY GUARD CHECK: server settings and conditions that would prevent or
 * delay a failover.
 *
 * Each finding is one line with a count and a few examples, however large the cluster is.
 */
#include "guard_report.h"

#include <inttypes.h>

enum {
    EXAMPLES_MAX = 3,
    MANUAL_FAILOVER_MS = 5000, /* the default of Valkey, and the fixed value of Redis */
    SYNC_DELAY_MIN_S = 2,      /* a delay of one second can expire at the next timer tick */
};

struct server {
    const struct hs_guard_node *node;
    const struct hs_guard_io_server *is;
    const struct hs_guard_io_server *master; /* of a replica; otherwise NULL */
    uint32_t node_timeout_ms;                /* that this guard uses */
    bool is_member;                          /* this guard is a member of the servers' cluster */
};

static bool is_foreign(const struct server *s)
{
    return s->is->link == HS_GUARD_IO_LINK_FOREIGN || s->is->is_mistaken;
}

static bool has_no_address(const struct server *s)
{
    return s->is->link == HS_GUARD_IO_LINK_NO_ADDRESS && s->is_member &&
           s->node->kind == HS_GUARD_MASTER;
}

static bool needs_tls(const struct server *s)
{
    return s->is->link == HS_GUARD_IO_LINK_NEEDS_TLS;
}

static bool fails_tls(const struct server *s)
{
    return s->is->link == HS_GUARD_IO_LINK_TLS_FAILED;
}

static bool hangs_up(const struct server *s)
{
    return s->is->link == HS_GUARD_IO_LINK_HANGS_UP;
}

static bool is_unwatched(const struct server *s)
{
    return s->is->is_unwatched && s->node->kind == HS_GUARD_MASTER;
}

static bool is_outside(const struct server *s)
{
    return s->is->access == HS_GUARD_IO_ACCESS_OUTSIDE && s->node->ip[0] != '\0';
}

static bool is_unlisted_master(const struct server *s)
{
    return s->is->access == HS_GUARD_IO_ACCESS_UNLISTED && s->node->kind == HS_GUARD_MASTER;
}

static bool is_unlisted_replica(const struct server *s)
{
    return s->is->access == HS_GUARD_IO_ACCESS_UNLISTED && s->node->kind == HS_GUARD_REPLICA;
}

static bool refuses_listing(const struct server *s)
{
    return s->is->listing == HS_GUARD_IO_REFUSED;
}

static bool refuses_config(const struct server *s)
{
    return s->is->config == HS_GUARD_IO_REFUSED;
}

static bool is_proxied(const struct server *s)
{
    return s->is->is_proxied;
}

static bool has_settings(const struct server *s)
{
    return s->is->has_settings && !s->is->is_hearsayd;
}

/* A server that may restart without its last writes overwrites its replicas at once. */
static bool has_no_sync_delay(const struct server *s)
{
    return has_settings(s) && !s->is->has_aof &&
           (!s->is->is_diskless || s->is->diskless_delay_s < SYNC_DELAY_MIN_S);
}

static bool syncs_at_once(const struct server *s)
{
    return s->node->kind == HS_GUARD_MASTER && has_no_sync_delay(s);
}

/* Of a replica: the setting takes effect after a failover. */
static bool will_sync_at_once(const struct server *s)
{
    return s->node->kind == HS_GUARD_REPLICA && has_no_sync_delay(s);
}

static bool drops_durability(const struct server *s)
{
    return s->master != NULL && has_settings(s) && s->master->has_aof && !s->is->has_aof;
}

static bool has_lower_maxmemory(const struct server *s)
{
    const struct hs_guard_health *h = &s->is->health;
    return s->master != NULL && s->master->health.is_known && h->memory_max > 0 &&
           (s->master->health.memory_max == 0 || h->memory_max < s->master->health.memory_max ||
            h->policy != s->master->health.policy);
}

static bool flushes_before_load(const struct server *s)
{
    return has_settings(s) && s->is->flushes_before_load;
}

static bool has_no_validity(const struct server *s)
{
    return has_settings(s) && s->is->settings.knows_validity &&
           s->is->settings.validity_factor == 0;
}

static bool needs_replicas(const struct server *s)
{
    return s->is->needs_replicas || s->is->settings.min_replicas > 0;
}

static bool refuses_writes(const struct server *s)
{
    const struct hs_guard_health *h = &s->is->health;
    return s->node->kind == HS_GUARD_REPLICA &&
           (h->refuses_writes || (h->memory_max > 0 && !h->evicts && h->memory > h->memory_max));
}

static bool tests_memory(const struct server *s)
{
    return has_settings(s) && s->is->has_memcheck;
}

static bool never_fails_over(const struct server *s)
{
    return s->node->kind == HS_GUARD_REPLICA &&
           (s->node->nofailover || s->is->settings.no_failover);
}

static bool has_short_validity(const struct server *s)
{
    return has_settings(s) && s->is->settings.validity_factor == 1;
}

static bool has_long_manual_failover(const struct server *s)
{
    return s->is->settings.manual_failover_ms > MANUAL_FAILOVER_MS;
}

static bool has_other_timeout(const struct server *s)
{
    return s->is->settings.node_timeout_ms != 0 &&
           s->is->settings.node_timeout_ms != s->node_timeout_ms;
}

static const struct finding {
    const char *verdict;
    bool (*applies)(const struct server *s);
    const char *what, *remedy;
} findings[] = {
    {CHECK_BAD, has_no_address, "another node answers at the address",
     "If the cluster was recreated, stop this guard, delete nodes.conf and nodes.conf.guard, and "
     "start it with join"},
    {CHECK_ADVICE, is_foreign, "another node answers at the address",
     "Guards do not contact that address. Restart the server, or remove it with CLUSTER FORGET"},
    {CHECK_BAD, needs_tls, "clients must use TLS",
     "Give this guard tls-cert-file, tls-key-file and tls-ca-cert-file. It needs no tls-port, and "
     "tls-cluster only if its own bus uses TLS"},
    {CHECK_ADVICE, fails_tls, "TLS connections end before the first reply",
     "Check that tls-ca-cert-file covers the servers' certificates, and that the servers accept "
     "this guard's certificate"},
    {CHECK_ADVICE, hangs_up, "connections end before the first reply",
     "Either a proxy accepts for a server that is down, or the port is a tls-port and this guard "
     "needs tls-cert-file, tls-key-file and tls-ca-cert-file"},
    {CHECK_BAD, is_unwatched, "this guard has no connection to the bus port",
     "It cannot see such a master exit. That is normal for the first 0.2 s of a new master. "
     "Otherwise open the bus port to the guards. With Valkey's separate client addresses, they "
     "need a linked replica to find it"},
    {CHECK_BAD, is_outside, "the address is outside guard-auth-networks",
     "This guard does not log in there. Add the address to guard-auth-networks if it is yours"},
    {CHECK_BAD, is_unlisted_master, "no authenticated server confirms the claimed slots",
     "This guard does not log in there. If the master is yours, name a server in join and grant "
     "+cluster|nodes, or set guard-auth-networks"},
    {CHECK_ADVICE, is_unlisted_replica, "no authenticated master confirms the replica role",
     "This guard does not log in there. If the replica is yours, check its replication link, "
     "replica-announce-ip and replica-announce-port"},
    {CHECK_ADVICE, refuses_listing, "CLUSTER NODES is refused",
     "This guard cannot verify node IDs, new masters, links to voters or slot migrations. Grant "
     "+cluster|nodes"},
    {CHECK_ADVICE, refuses_config, "CONFIG GET is refused",
     "Grant +config|get, or check crash-memcheck-enabled, repl-diskless-sync, masteruser, "
     "masterauth and "
     "cluster-node-timeout yourself"},
    {CHECK_ADVICE, syncs_at_once, "a full sync starts at once and appendonly is off",
     "A master that restarts without its data can overwrite its replicas before the guards act. "
     "Set repl-diskless-sync yes and repl-diskless-sync-delay 5, or appendonly yes"},
    {CHECK_ADVICE, will_sync_at_once,
     "a replica would start full syncs without delay after a failover",
     "Give replicas the same repl-diskless-sync and repl-diskless-sync-delay as masters need"},
    {CHECK_ADVICE, flushes_before_load,
     "repl-diskless-load discards the data before the new copy has arrived",
     "If the master crashes during a full sync, the servers can promote an empty replica. Set "
     "repl-diskless-load to disabled or swapdb"},
    {CHECK_ADVICE, drops_durability, "appendonly is off, although the master has it on",
     "Guards would not promote that replica. Set appendonly yes on the replica"},
    {CHECK_ADVICE, has_lower_maxmemory,
     "maxmemory is lower than the master's, or maxmemory-policy differs",
     "Guards do not promote such a replica from 90 % of its limit on. Use the same settings in the "
     "whole shard"},
    {CHECK_ADVICE, has_no_validity, "cluster-replica-validity-factor is 0",
     "Where guards hold, the servers promote even a replica without data. The default is 10"},
    {CHECK_ADVICE, needs_replicas, "min-replicas-to-write is set",
     "A promoted replica refuses writes until that many replicas follow it. Give each master one "
     "replica more than min-replicas-to-write"},
    {CHECK_ADVICE, refuses_writes, "the last save failed, or maxmemory is exceeded",
     "Such a replica would refuse writes, so guards do not promote it. Fix its "
     "disk, or raise maxmemory"},
    {CHECK_ADVICE, tests_memory, "crash-memcheck-enabled is on",
     "After a segmentation fault the server tests its memory with its ports open, which delays "
     "the failover by seconds per GB. Set crash-memcheck-enabled no"},
    {CHECK_ADVICE, never_fails_over, "cluster-replica-no-failover is set",
     "Guards never promote such a replica. Unset it where that is not intended"},
    {CHECK_ADVICE, has_short_validity, "cluster-replica-validity-factor is 1",
     "A replica stops being eligible soon after its link drops. The default is 10"},
    {CHECK_ADVICE, has_long_manual_failover, "cluster-manual-failover-timeout is above 5000",
     "A switchover that gets no votes blocks writes for that long. Lower it if clients cannot "
     "wait"},
    {CHECK_ADVICE, has_other_timeout, "cluster-node-timeout differs from this guard's",
     "Set the same value on all servers, and on guards that are cluster members"},
    {CHECK_ADVICE, is_proxied, "a proxy or port mapping is in use",
     "Guards detect a crash only if the proxy closes its connections when the server exits. Test "
     "this once by stopping a master"},
};

static void put_finding(struct text *t, const struct finding *f, struct hs_guard_io *p,
                        bool is_member)
{
    char names[EXAMPLES_MAX][CHECK_NAME_LEN];
    struct hs_guard_state state;
    uint32_t n = 0;
    const struct hs_guard *g = hs_guard_io_begin(p);
    hs_guard_state(g, hs_clock().mono, &state);
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        const struct hs_guard_node *node = hs_guard_node(g, ix);
        bool has_master = node->kind == HS_GUARD_REPLICA && node->master != HS_NIL;
        const struct server s = {node, hs_guard_io_server(p, ix),
                                 has_master ? hs_guard_io_server(p, node->master) : NULL,
                                 state.conf.node_timeout_ms, is_member};
        if ((s.node->kind == HS_GUARD_MASTER || s.node->kind == HS_GUARD_REPLICA) &&
            f->applies(&s) && n++ < EXAMPLES_MAX)
            check_name(s.node, names[n - 1]);
    }
    hs_guard_io_end(p);
    if (n == 0)
        return;
    commands_text_printf(t, "%son %" PRIu32 " server%s (", f->verdict, n, n == 1 ? "" : "s");
    for (uint32_t i = 0; i < n && i < EXAMPLES_MAX; i++)
        commands_text_printf(t, "%s%s", i > 0 ? ", " : "", names[i]);
    commands_text_printf(t, "%s) %s. %s\r\n", n > EXAMPLES_MAX ? ", ..." : "", f->what, f->remedy);
}

void commands_guard_check_servers(struct call *c, struct text *t)
{
    for (size_t i = 0; i < sizeof(findings) / sizeof(findings[0]); i++)
        put_finding(t, &findings[i], c->a->conf.guard_io, c->a->conf.monitored == NULL);
}
