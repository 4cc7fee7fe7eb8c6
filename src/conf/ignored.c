/* Directives of a data store (Redis 4.0 to 8.10, Valkey 8 and 9), so that an existing
 * redis.conf starts hearsay unchanged; tools/servers/directives.py adds those of new versions. They
 * are read over and named in one log line; CONFIG SET accepts them, as tools set them without
 * looking back. tls-dh-params-file is among them because key exchange is by elliptic curves, and
 * tls-auth-clients-user because a user needs its password. Those that somebody may rely on get a
 * warning of their own, and restrictions.c decides whether they stop the start.
 */
#include "conf_int.h"

#include <string.h>
#include <strings.h>

// clang-format off
const char *const conf_ignored[] = {
    "acl-pubsub-default", "active-defrag-cycle-max",
    "active-defrag-cycle-min", "active-defrag-cycle-us", "active-defrag-ignore-bytes",
    "active-defrag-max-scan-fields", "active-defrag-threshold-lower",
    "active-defrag-threshold-upper", "active-expire-effort", "activedefrag", "activerehashing",
    "always-show-logo", "aof-disable-auto-gc", "aof-load-truncated", "aof-rewrite-cpulist",
    "aof-rewrite-incremental-fsync", "aof-timestamp-enabled", "aof-use-rdb-preamble",
    "aof_rewrite_cpulist", "appenddirname", "appendfilename", "appendfsync", "appendonly",
    "auto-aof-rewrite-min-size", "auto-aof-rewrite-percentage", "bgsave-cpulist", "bgsave_cpulist",
    "bio-cpulist", "bio_cpulist", "busy-reply-threshold", "client-default-resp",
    "cluster-bus-port-protected-mode",
    "cluster-compatibility-sample-ratio", "cluster-config-save-behavior",
    "cluster-manual-failover-timeout", "cluster-replica-priority",
    "cluster-slot-migration-handoff-max-lag-bytes", "cluster-slot-migration-log-max-len",
    "cluster-slot-migration-write-pause-timeout", "cluster-slot-stats-enabled",
    "commandlog-large-reply-max-len", "commandlog-large-request-max-len",
    "commandlog-reply-larger-than", "commandlog-request-larger-than", "crash-log-enabled",
    "crash-memcheck-enabled", "databases", "dbfilename", "debug-context", "disable-thp",
    "dual-channel-replication-enabled", "dynamic-hz", "enable-debug-assert",
    "enable-module-command", "enable-protected-configs", "events-per-io-thread",
    "extended-redis-compatibility", "gopher-enabled", "hash-max-listpack-entries",
    "hash-max-listpack-value", "hash-max-ziplist-entries", "hash-max-ziplist-value", "hash-seed",
    "hide-user-data-from-log", "hll-sparse-max-bytes", "hz", "ignore-warnings", "import-mode",
    "io-threads-always-active", "io-threads-do-commands-offloading-with-modules",
    "io-threads-do-commands-offloading-with-modules-min-threads", "io-threads-do-reads",
    "jemalloc-bg-thread", "key-load-delay", "latency-monitor-threshold", "latency-tracking",
    "latency-tracking-info-percentiles", "lazyfree-lazy-eviction", "lazyfree-lazy-expire",
    "lazyfree-lazy-server-del", "lazyfree-lazy-user-del", "lazyfree-lazy-user-flush",
    "lfu-decay-time", "lfu-log-factor", "list-compress-depth", "list-max-listpack-size",
    "list-max-ziplist-entries", "list-max-ziplist-size", "list-max-ziplist-value",
    "loading-process-events-interval-bytes", "loadmodule", "locale-collate", "log-timestamp-format",
    "lua-enable-deprecated-api", "lua-enable-insecure-api", "lua-replicate-commands",
    "lua-time-limit", "masterauth", "masteruser", "max-new-connections-per-cycle",
    "max-new-tls-connections-per-cycle", "maxmemory",
    "maxmemory-eviction-tenacity", "maxmemory-policy", "maxmemory-samples",
    "min-io-threads-avoid-copy-reply", "min-replicas-max-lag", "min-replicas-to-write",
    "min-slaves-max-lag", "min-slaves-to-write", "mptcp", "no-appendfsync-on-rewrite",
    "notify-keyspace-events", "oom-score-adj", "oom-score-adj-values", "prefetch-batch-max-size",
    "primaryauth", "primaryuser", "proc-title-template", "propagation-error-behavior",
    "proto-max-bulk-len", "rdb-del-sync-files", "rdb-key-save-delay", "rdb-save-incremental-fsync",
    "rdb-version-check", "rdbchecksum", "rdbcompression", "rdma-bind", "rdma-completion-vector",
    "rdma-port", "rdma-rx-size", "redis-compatible-version", "rename-command", "repl-backlog-size",
    "repl-backlog-ttl", "repl-disable-tcp-nodelay", "repl-diskless-load", "repl-diskless-sync",
    "repl-diskless-sync-delay", "repl-diskless-sync-max-replicas", "repl-mptcp",
    "repl-ping-replica-period", "repl-ping-slave-period", "repl-rdb-channel", "repl-timeout",
    "replica-announce-ip", "replica-announce-port", "replica-announced",
    "replica-full-sync-buffer-limit", "replica-ignore-disk-write-errors",
    "replica-ignore-maxmemory", "replica-lazy-flush", "replica-priority", "replica-read-only",
    "replica-serve-stale-data", "replicaof", "req-res-logfile", "role", "sanitize-dump-payload",
    "save",
    "server-cpulist", "server_cpulist", "set-max-intset-entries", "set-max-listpack-entries",
    "set-max-listpack-value", "set-proc-title", "shutdown-on-sigint", "shutdown-on-sigterm",
    "shutdown-timeout", "slave-announce-ip", "slave-announce-port", "slave-ignore-maxmemory",
    "slave-lazy-flush", "slave-priority", "slave-read-only", "slave-serve-stale-data", "slaveof",
    "slot-migration-max-failover-repl-bytes", "socket-mark-id", "stop-writes-on-bgsave-error",
    "stream-node-max-bytes", "stream-node-max-entries", "tls-alt-cert-file", "tls-alt-key-file",
    "tls-alt-key-file-pass", "tls-auth-clients-user",
    "tls-auto-reload-interval", "tls-dh-params-file", "tls-replication", "tracking-table-max-keys",
    "unixsocketgroup", "use-exit-on-panic", "watchdog-period", "zset-max-listpack-entries",
    "zset-max-listpack-value", "zset-max-ziplist-entries", "zset-max-ziplist-value",
    NULL,
};
// clang-format on

static const struct {
    const char *name, *warning;
    const char *harmless; /* a value that nobody relies on, or NULL */
} relied_on[] = {
    {"acl-pubsub-default", "a new user has no channels. Give it '&*' in its 'user' line.",
     "resetchannels"},
    {"rename-command",
     "commands keep their names. Restrict them with 'user' lines, including 'user default'.", NULL},
    {"role", "a role grants nothing. Put the rules that a user needs here into its 'user' line.",
     NULL},
    {"tls-alt-cert-file", "this node presents only tls-cert-file.", ""},
    {"tls-auth-clients-user", "a certificate does not log a user in. Clients must send AUTH.",
     "off"},
    {"unixsocketgroup",
     "the socket has this process's group. Start hearsayd with the group that "
     "may use it, and set unixsocketperm.",
     ""},
    {"cluster-manual-failover-timeout", "the timeout of a manual failover is always 5000 ms.",
     "5000"},
    {"cluster-bus-port-protected-mode",
     "use bus-allow to restrict the bus port. Without tls-cluster, its default is private "
     "networks.",
     NULL},
    {"tls-auto-reload-interval", "SIGHUP or CONFIG SET tls-cert-file loads new certificates.", "0"},
};

const char *conf_ignored_warning(const char *name, const char *value)
{
    for (size_t i = 0; i < sizeof(relied_on) / sizeof(relied_on[0]); i++) {
        if (strcasecmp(relied_on[i].name, name) != 0)
            continue;
        bool harmless = relied_on[i].harmless != NULL && strcmp(relied_on[i].harmless, value) == 0;
        return harmless ? NULL : relied_on[i].warning;
    }
    return NULL;
}

bool conf_ignored_is_list(const char *name)
{
    static const char *const lists[] = {
        "latency-tracking-info-percentiles",
        "loadmodule",
        "oom-score-adj-values",
        "rename-command",
        "replicaof",
        "role",
        "save",
        "slaveof",
    };
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
        if (strcmp(lists[i], name) == 0)
            return true;
    return false;
}

bool hs_conf_is_ignored(const char *name, size_t n)
{
    for (uint32_t i = 0; conf_ignored[i] != NULL; i++)
        if (strlen(conf_ignored[i]) == n && strncasecmp(conf_ignored[i], name, n) == 0)
            return true;
    return false;
}

const char *hs_conf_fixed(uint32_t i, const char **value)
{
    static const char *const fixed[][2] = {
        {"appendonly", "no"},
        {"databases", "1"},
        {"maxmemory", "0"},
        {"maxmemory-policy", "noeviction"},
        {"notify-keyspace-events", ""},
        {"save", ""},
    };
    if (i >= sizeof(fixed) / sizeof(fixed[0]))
        return NULL;
    *value = fixed[i][1];
    return fixed[i][0];
}
