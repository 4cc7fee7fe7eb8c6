/* settings.c - server settings and conditions that would prevent or delay a failover.
 *
 * Each finding is one problem with a count and a few examples, however large the cluster is.
 */
#include "rules.h"

enum {
    EXAMPLES_MAX = 3,
    HZ_MIN = 10,               /* the default */
    MANUAL_FAILOVER_MS = 5000, /* the default of Valkey, and the fixed value of Redis */
};

struct server {
    const struct hs_topo_node *node;
    bool is_master;
    const struct hs_guard_io_server *is;
    const struct hs_guard_io_server *master; /* of a replica; otherwise NULL */
    const struct hs_guard_conf *conf;        /* of this guard */
    bool is_member;                          /* this guard is a member of the servers' cluster */
};

static bool is_foreign(const struct server *s)
{
    return s->is->link == HS_GUARD_IO_LINK_FOREIGN || s->is->is_mistaken;
}

static bool has_no_address(const struct server *s)
{
    return s->is->link == HS_GUARD_IO_LINK_NO_ADDRESS && s->is_member && s->is_master;
}

static bool needs_tls(const struct server *s)
{
    return s->is->link == HS_GUARD_IO_LINK_NEEDS_TLS;
}

static bool fails_tls(const struct server *s)
{
    return s->is->link == HS_GUARD_IO_LINK_TLS_FAILED;
}

static bool refuses_new_tls(const struct server *s)
{
    return s->is->refuses_new_tls && !fails_tls(s);
}

static bool hangs_up(const struct server *s)
{
    return s->is->link == HS_GUARD_IO_LINK_HANGS_UP;
}

static bool is_unwatched(const struct server *s)
{
    return s->is->is_unwatched && s->is_master;
}

static bool is_outside(const struct server *s)
{
    return s->is->access == HS_GUARD_IO_ACCESS_OUTSIDE && s->node->ip[0] != '\0';
}

static bool is_unlisted_master(const struct server *s)
{
    return s->is->access == HS_GUARD_IO_ACCESS_UNLISTED && s->is_master;
}

static bool is_unlisted_replica(const struct server *s)
{
    return s->is->access == HS_GUARD_IO_ACCESS_UNLISTED && !s->is_master;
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
    return has_settings(s) && !(s->is->has_aof && s->is->settings.syncs_always) &&
           hs_guard_io_syncs_at_once(s->is);
}

static bool syncs_at_once(const struct server *s)
{
    return s->is_master && has_no_sync_delay(s);
}

/* Of a replica: the setting takes effect after a failover. */
static bool will_sync_at_once(const struct server *s)
{
    return !s->is_master && has_no_sync_delay(s);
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
    return !s->is_master && (h->refuses_writes || h->has_disk_error ||
                             (h->memory_max > 0 && !h->evicts && h->memory > h->memory_max));
}

static bool tests_memory(const struct server *s)
{
    return has_settings(s) && s->is->has_memcheck;
}

static bool never_fails_over(const struct server *s)
{
    return !s->is_master &&
           ((s->node->flags & HS_NODE_NOFAILOVER) != 0 || s->is->settings.no_failover);
}

static bool has_short_validity(const struct server *s)
{
    return has_settings(s) && s->is->settings.validity_factor == 1;
}

static bool has_long_manual_failover(const struct server *s)
{
    return s->is->settings.manual_failover_ms > MANUAL_FAILOVER_MS;
}

static bool has_slow_timer(const struct server *s)
{
    return s->is->health.hz > 0 && s->is->health.hz < HZ_MIN;
}

static bool hides_old_snapshot(const struct server *s)
{
    return s->conf->restart_grace_ms > 0 && has_settings(s) && !s->is->has_aof &&
           !s->is->health.is_volatile && s->is->health.hides_snapshot_age;
}

/* A short node timeout is a choice, and replaces the master without guards too. The warning
 * therefore needs a guard-restart-grace above its default. */
static bool cuts_grace_short(const struct server *s)
{
    return s->conf->restart_grace_ms > HS_GUARD_GRACE_MS && s->is->settings.node_timeout_ms != 0 &&
           s->is->settings.node_timeout_ms < s->conf->restart_grace_ms;
}

static bool refuses_acl(const struct server *s)
{
    return s->is->users == HS_GUARD_IO_REFUSED;
}

static bool has_other_timeout(const struct server *s)
{
    return s->is->settings.node_timeout_ms != 0 &&
           s->is->settings.node_timeout_ms != s->conf->node_timeout_ms;
}

static const struct finding {
    enum hs_health_code code;
    bool (*applies)(const struct server *s);
    const char *what, *remedy;
} findings[] = {
    {HS_HEALTH_NO_ACCESS, has_no_address, "another node answers at the address",
     "If the cluster was recreated, stop this guard, delete nodes.conf and nodes.conf.guard, and "
     "start it with join"},
    {HS_HEALTH_SERVER_LINK, is_foreign, "another node answers at the address",
     "Guards do not contact that address. Restart the server, or remove it with CLUSTER FORGET"},
    {HS_HEALTH_NO_ACCESS, needs_tls, "clients must use TLS",
     "Give this guard tls-cert-file, tls-key-file and tls-ca-cert-file. It needs no tls-port, and "
     "tls-cluster only if its own bus uses TLS"},
    {HS_HEALTH_NO_ACCESS, refuses_new_tls,
     "new TLS connections fail, although open ones still work",
     "Check that tls-ca-cert-file covers the servers' certificates, that the servers accept this "
     "guard's certificate, and that no certificate has expired"},
    {HS_HEALTH_SERVER_LINK, fails_tls, "TLS connections end before the first reply",
     "Check that tls-ca-cert-file covers the servers' certificates, and that the servers accept "
     "this guard's certificate"},
    {HS_HEALTH_SERVER_LINK, hangs_up, "connections end before the first reply",
     "Either a proxy accepts for a server that is down, or the port is a tls-port and this guard "
     "needs tls-cert-file, tls-key-file and tls-ca-cert-file"},
    {HS_HEALTH_NO_ACCESS, is_unwatched, "this guard has no connection to the bus port",
     "It cannot see such a master exit. That is normal for the first 0.2 s of a new master. "
     "Otherwise open the bus port to the guards. With Valkey's separate client addresses, they "
     "need a linked replica to find it"},
    {HS_HEALTH_NO_ACCESS, is_outside, "the address is outside guard-auth-networks",
     "This guard does not log in there. Add the address to guard-auth-networks if it is yours"},
    {HS_HEALTH_NO_ACCESS, is_unlisted_master, "no authenticated server confirms the claimed slots",
     "This guard does not log in there. If the master is yours, name a server in join and grant "
     "+cluster|nodes, or set guard-auth-networks"},
    {HS_HEALTH_SERVER_LINK, is_unlisted_replica,
     "no authenticated master confirms the replica role",
     "This guard does not log in there. If the replica is yours, check its replication link, "
     "replica-announce-ip and replica-announce-port"},
    {HS_HEALTH_SERVER_SETTING, refuses_listing, "CLUSTER NODES is refused",
     "This guard cannot verify node IDs, new masters, links to voters or slot migrations. Grant "
     "+cluster|nodes"},
    {HS_HEALTH_SERVER_SETTING, refuses_config, "CONFIG GET is refused",
     "Guards cannot compare the settings and users of a replica with its master's. Grant "
     "+config|get and +acl|list, or keep them equal and check crash-memcheck-enabled, "
     "repl-diskless-sync and cluster-node-timeout yourself"},
    {HS_HEALTH_SERVER_SETTING, syncs_at_once,
     "a full sync starts at once and a restart can lose writes",
     "A master that restarts without its data can overwrite its replicas before the guards act. "
     "Set repl-diskless-sync yes, repl-diskless-sync-delay 5 and repl-diskless-sync-max-replicas "
     "0, or appendonly yes with appendfsync always"},
    {HS_HEALTH_SERVER_SETTING, will_sync_at_once,
     "a replica would start full syncs without delay after a failover",
     "Give replicas the same repl-diskless-sync and repl-diskless-sync-delay as masters need"},
    {HS_HEALTH_SERVER_SETTING, flushes_before_load,
     "repl-diskless-load discards the data before the new copy has arrived",
     "If the master crashes during a full sync, the servers can promote an empty replica. Set "
     "repl-diskless-load to disabled or swapdb"},
    {HS_HEALTH_SERVER_SETTING, drops_durability, "appendonly is off, although the master has it on",
     "After a failover, the shard would have no AOF. Set appendonly yes on the replica"},
    {HS_HEALTH_SERVER_SETTING, has_lower_maxmemory,
     "maxmemory is lower than the master's, or maxmemory-policy differs",
     "Guards promote a much smaller replica only below 90 % of its limit. Use the same settings in "
     "the whole shard"},
    {HS_HEALTH_SERVER_SETTING, has_no_validity, "cluster-replica-validity-factor is 0",
     "Where guards hold, the servers promote even a replica without data. The default is 10"},
    {HS_HEALTH_SERVER_SETTING, needs_replicas, "min-replicas-to-write is set",
     "A promoted replica refuses writes until that many replicas follow it. Give each master one "
     "replica more than min-replicas-to-write"},
    {HS_HEALTH_SERVER_SETTING, refuses_writes, "the last save failed, or maxmemory is exceeded",
     "Such a replica would refuse writes or exit, so guards do not promote it. Fix its "
     "disk, or raise maxmemory"},
    {HS_HEALTH_SERVER_SETTING, tests_memory, "crash-memcheck-enabled is on",
     "After a segmentation fault the server tests its memory with its ports open, which delays "
     "the failover by seconds per GB. Set crash-memcheck-enabled no"},
    {HS_HEALTH_SERVER_SETTING, never_fails_over, "cluster-replica-no-failover is set",
     "Guards never promote such a replica. Unset it where that is not intended"},
    {HS_HEALTH_SERVER_SETTING, has_short_validity, "cluster-replica-validity-factor is 1",
     "A replica stops being eligible soon after its link drops. The default is 10"},
    {HS_HEALTH_SERVER_SETTING, has_long_manual_failover,
     "cluster-manual-failover-timeout is above 5000",
     "A switchover that gets no votes blocks writes for that long. Lower it if clients cannot "
     "wait"},
    {HS_HEALTH_SERVER_SETTING, has_other_timeout, "cluster-node-timeout differs from this guard's",
     "Set the same value on all servers, and on guards that are cluster members"},
    {HS_HEALTH_SERVER_SETTING, has_slow_timer, "hz is below 10",
     "The servers start an election on that timer, so a failover takes up to 2/hz seconds longer. "
     "Set hz 10 or more"},
    {HS_HEALTH_SERVER_SETTING, hides_old_snapshot,
     "Redis 6.2 runs without appendonly, and guard-restart-grace lets it restart from a snapshot",
     "Guards recognise a master that restarts from an old snapshot only if it has fewer keys "
     "without an expiry. Set appendonly yes or guard-restart-grace 0, or upgrade"},
    {HS_HEALTH_SERVER_SETTING, cuts_grace_short,
     "guard-restart-grace is longer than cluster-node-timeout",
     "The servers replace a master soon after that timeout, whatever the grace. Raise the timeout "
     "if a restart needs longer"},
    {HS_HEALTH_SERVER_SETTING, refuses_acl, "ACL LIST is refused",
     "Guards cannot compare a replica's users with its master's. Grant +acl|list, or create "
     "every user on all servers"},
    {HS_HEALTH_SERVER_SETTING, is_proxied, "a proxy or port mapping is in use",
     "Guards detect a crash only if the proxy closes its connections when the server exits. Test "
     "this once by stopping a master"},
};

static void judge(struct assessment *a, const struct finding *f)
{
    char names[EXAMPLES_MAX * (HS_HEALTH_ADDRESS_LEN + 2)] = "";
    uint32_t n = 0;
    for (uint32_t ix = 0; ix < a->topo->nodes_n; ix++) {
        const struct hs_topo_node *node = &a->topo->nodes[ix];
        const struct hs_health_server *own = health_server(a, ix);
        const struct hs_health_server *master = health_server(a, node->master);
        if (own == NULL)
            continue;
        const struct server s = {.node = node,
                                 .is_master = node->slots_n > 0,
                                 .is = &own->io,
                                 .master = master != NULL ? &master->io : NULL,
                                 .conf = &a->guard->state.conf,
                                 .is_member = a->facts->monitor == NULL};
        if (!f->applies(&s) || n++ >= EXAMPLES_MAX)
            continue;
        size_t used = strlen(names);
        snprintf(names + used, sizeof(names) - used, "%s%s", n > 1 ? ", " : "", ADDRESS(node));
    }
    if (n > 0)
        health_add_cause(a, f->code, NULL, f->remedy, "on %u server%s (%s%s) %s", n,
                         n == 1 ? "" : "s", names, n > EXAMPLES_MAX ? ", ..." : "", f->what);
}

void health_judge_settings(struct assessment *a)
{
    for (size_t i = 0; i < sizeof(findings) / sizeof(findings[0]); i++)
        judge(a, &findings[i]);
}
