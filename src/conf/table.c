/* The table of directives. It drives the parser, CONFIG GET and SET, --help, the man page and
 * docs/reference/configuration.md.
 *
 * Names, units and defaults are redis.conf's; only cluster-enabled differs,
 * because hearsay has no standalone mode.
 *
 * Length: one row per directive, with its documentation.
 */
#include "conf_int.h"

#include <string.h>
#include <syslog.h>

static const struct conf_word loglevels[] = {
    {"debug", HS_LOG_DEBUG},     {"verbose", HS_LOG_VERBOSE}, {"notice", HS_LOG_NOTICE},
    {"warning", HS_LOG_WARNING}, {"nothing", HS_LOG_NOTHING}, {NULL, 0},
};

static const struct conf_word count_scopes[] = {
    {"local", HS_COUNT_LOCAL},
    {"fleet", HS_COUNT_FLEET},
    {NULL, 0},
};

static const struct conf_word consul_kvs[] = {
    {"no", HS_CONSUL_KV_NO},
    {"empty", HS_CONSUL_KV_EMPTY},
    {NULL, 0},
};

static const struct conf_word log_formats[] = {
    {"plain", HS_LOG_PLAIN},
    {"logfmt", HS_LOG_LOGFMT},
    {"json", HS_LOG_JSON},
    {"legacy", HS_LOG_PLAIN}, /* Valkey's word for it */
    {NULL, 0},
};

static const struct conf_word supervisors[] = {
    {"no", 0}, {"upstart", 1}, {"systemd", 2}, {"auto", 3}, {NULL, 0},
};

static const struct conf_word facilities[] = {
    {"user", LOG_USER},     {"local0", LOG_LOCAL0},
    {"local1", LOG_LOCAL1}, {"local2", LOG_LOCAL2},
    {"local3", LOG_LOCAL3}, {"local4", LOG_LOCAL4},
    {"local5", LOG_LOCAL5}, {"local6", LOG_LOCAL6},
    {"local7", LOG_LOCAL7}, {NULL, 0},
};

static const struct conf_word endpoints[] = {
    {"ip", HS_ENDPOINT_IP},
    {"hostname", HS_ENDPOINT_HOSTNAME},
    {"unknown-endpoint", HS_ENDPOINT_UNKNOWN},
    {NULL, 0},
};

static const struct conf_word tls_auths[] = {
    {"no", HS_TLS_AUTH_NO},
    {"yes", HS_TLS_AUTH_YES},
    {"optional", HS_TLS_AUTH_OPTIONAL},
    {NULL, 0},
};

static const struct conf_word no_failovers[] = {
    {"no", HS_NO_FAILOVER_NO},
    {"yes", HS_NO_FAILOVER_YES},
    {"if-empty", HS_NO_FAILOVER_IF_EMPTY},
    {NULL, 0},
};

static const struct conf_word debug_accesses[] = {
    {"no", HS_DEBUG_NO},
    {"yes", HS_DEBUG_YES},
    {"local", HS_DEBUG_LOCAL},
    {NULL, 0},
};

static const struct conf_word guards[] = {
    {"no", HS_GUARD_NO},
    {"observe", HS_GUARD_OBSERVE},
    {"yes", HS_GUARD_YES},
    {NULL, 0},
};

static const struct conf_word fences[] = {
    {"no", HS_AGENT_FENCE_NO},
    {"nftables", HS_AGENT_FENCE_NFTABLES},
    {NULL, 0},
};

static const struct conf_word meshes[] = {
    {"auto", HS_CLUSTER_MESH_AUTO},
    {"full", HS_CLUSTER_MESH_FULL},
    {NULL, 0},
};

static const struct conf_word io_backends[] = {
    {"auto", HS_IO_AUTO},
    {"io_uring", HS_IO_URING},
    {"epoll", HS_IO_EPOLL},
    {NULL, 0},
};

static const struct conf_word zone_bbrs[] = {
    {"auto", HS_ZONE_BBR_AUTO},
    {"yes", HS_ZONE_BBR_YES},
    {"no", HS_ZONE_BBR_NO},
    {NULL, 0},
};

static const char *hostname(const char *text)
{
    if (strlen(text) >= sizeof(((struct hs_conf *)0)->announce_hostname))
        return "Hostnames must be less than 256 characters";
    return hs_is_made_of(text, strlen(text), "-.")
               ? NULL
               : "Hostnames may only contain alphanumeric characters, hyphens or dots";
}

/* Stricter than stock by blanks, quotes, commas and '=': with one of those in
 * the name, no stock server can read back its own nodes.conf. */
static const char *nodename(const char *text)
{
    if (!hs_is_printable(text, strlen(text)))
        return "Announced human node name contained invalid character: it must be UTF-8 text "
               "without control characters";
    for (; *text != '\0'; text++)
        if ((uint8_t)*text <= ' ' || strchr("!#$%&()*+:;<>?@[]^{|}~,='\"\\\x7f", *text) != NULL)
            return "Announced human node name contained invalid character";
    return NULL;
}

static const char *cluster_name(const char *text)
{
    return hs_is_made_of(text, strlen(text), "-_.")
               ? NULL
               : "a name may only contain letters, digits and '-_.'";
}

static const char *address(const char *text)
{
    return hs_is_made_of(text, strlen(text), "-.:_%") ? NULL : "argument must be an address";
}

static const char *numeric(const char *text)
{
    return text[0] == '\0' || hs_wire_ip_valid(text) ? NULL : "argument must be a numeric address";
}

static const char *numeric_address(const char *text)
{
    return text[0] != '\0' ? numeric(text) : "argument must not be empty";
}

static const char *ipv4(const char *text)
{
    bool ok = text[0] == '\0' || (hs_wire_ip_valid(text) && strchr(text, ':') == NULL);
    return ok ? NULL : "Invalid IPv4 address";
}

static const char *ipv6(const char *text)
{
    bool ok = text[0] == '\0' || (hs_wire_ip_valid(text) && strchr(text, ':') != NULL);
    return ok ? NULL : "Invalid IPv6 address";
}

static const char *not_empty(const char *text)
{
    return text[0] != '\0' ? NULL : "argument must not be empty";
}

/* Without what would end a field of nodes.conf. */
static const char *zone(const char *text)
{
    for (; *text != '\0'; text++)
        if ((uint8_t)*text <= ' ' || strchr(",=\"'\\\x7f", *text) != NULL)
            return "a zone name must not contain spaces, quotes, commas or '='";
    return NULL;
}

/* Valkey 9.1 writes it into nodes.conf as it is, and does not start again from what this
 * refuses. */
static const char *announced_zone(const char *text)
{
    return text[0] == '\0' || hs_wire_nodename_valid(text)
               ? NULL
               : "a zone name may only contain letters, digits and '-_.:/'";
}

/* A list of only spaces would check nothing. */
static const char *peer_names(const char *text)
{
    if (text[0] != '\0' && text[strspn(text, " ")] == '\0')
        return "argument must contain at least one name";
    return strpbrk(text, "\t\r\n\v\f") == NULL ? NULL : "separate the names with spaces";
}

static const char *file_name(const char *text)
{
    if (text[0] == '\0')
        return "argument must not be empty";
    return strchr(text, '/') == NULL ? NULL : "argument can't be a path, just a filename";
}

#define FIELD(f) offsetof(struct hs_conf, f), sizeof(((struct hs_conf *)0)->f)
#define YES_NO(owner, g, name, alias, f, initial, live, help) \
    { \
        name, alias, owner, g, CONF_BOOL, FIELD(f), 0, 0, NULL, NULL, initial, "", live, help \
    }
#define NUMBER(owner, g, name, alias, f, min, max, initial, unit, live, help) \
    { \
        name, alias, owner, g, CONF_INT, FIELD(f), min, max, NULL, NULL, initial, unit, live, help \
    }
#define TEXT(owner, g, name, f, valid, initial, live, help) \
    { \
        name, NULL, owner, g, CONF_TEXT, FIELD(f), 0, 0, NULL, valid, initial, "", live, help \
    }
#define WORD(owner, g, name, f, words, initial, live, help) \
    { \
        name, NULL, owner, g, CONF_ENUM, FIELD(f), 0, 0, words, NULL, initial, "", live, help \
    }
#define OTHER(owner, g, kind, name, f, min, max, initial, unit, live, help) \
    { \
        name, NULL, owner, g, kind, FIELD(f), min, max, NULL, NULL, initial, unit, live, help \
    }

/* The owner: a build without that plug-in refuses the directive. */
#define SERVER CONF_OF_SERVER
#define FAILOVER CONF_OF_FAILOVER
#define DISCOVERY CONF_OF_DISCOVERY

#define ONCE false /* read at start only */
#define LIVE true  /* CONFIG SET may change it */

const struct conf_row conf_table[] = {
    NUMBER(SERVER, CONF_LISTEN, "port", NULL, port, 0, 65535, "6379", "port", ONCE,
           "TCP port for clients. 0 disables it."),
    OTHER(SERVER, CONF_LISTEN, CONF_BIND, "bind", bind, 0, 0, "* -::*", "addresses", ONCE,
          "Addresses or host names to listen on. An address with a leading '-' is skipped if it "
          "is unavailable. A name is resolved at start-up to its first IPv4 address."),
    TEXT(SERVER, CONF_LISTEN, "bind-source-addr", bind_source_addr, numeric, "", ONCE,
         "Source address of connections to other nodes."),
    TEXT(SERVER, CONF_LISTEN, "unixsocket", unixsocket, NULL, "", ONCE,
         "Path of a Unix socket for clients."),
    OTHER(SERVER, CONF_LISTEN, CONF_OCTAL, "unixsocketperm", unixsocketperm, 0, 0777, "0", "octal",
          ONCE, "Permissions of the Unix socket. 0 leaves them to the umask."),
    NUMBER(SERVER, CONF_LISTEN, "tcp-backlog", NULL, tcp_backlog, 0, 65535, "511", "connections",
           ONCE, "Length of the queue of connections that wait to be accepted."),
    NUMBER(SERVER, CONF_LISTEN, "tls-port", NULL, tls_port, 0, 65535, "0", "port", ONCE,
           "TLS port for clients. 0 disables it. With a TLS port, 'port' may be 0."),

    YES_NO(SERVER, CONF_CLIENTS, "protected-mode", NULL, protected_mode, "yes", LIVE,
           "Refuse clients from other hosts while no password is set."),
    OTHER(
        SERVER, CONF_CLIENTS, CONF_RANGES, "client-allow", client_allow, 0, 0, "auto", "networks",
        ONCE,
        "Networks that the client, DNS, Consul and metrics ports serve: CIDR ranges or 'private'. "
        "'auto' allows any address. Loopback is always allowed, and /healthz and /readyz answer "
        "any address."),
    TEXT(SERVER, CONF_CLIENTS, "requirepass", requirepass, NULL, "", LIVE,
         "Password of the default user. A 'user default' line overrides it."),
    TEXT(SERVER, CONF_CLIENTS, "aclfile", aclfile, NULL, "", ONCE,
         "File of ACL users in the format of Redis, which is read at the start and on SIGHUP. A "
         "relative path starts at 'dir'. A 'user' line overrides the file's user of that name."),
    NUMBER(SERVER, CONF_CLIENTS, "maxclients", NULL, maxclients, 1, 1000000, "10000", "connections",
           LIVE,
           "Maximum number of client connections. At run time it cannot be raised above its "
           "value at start-up."),
    NUMBER(SERVER, CONF_CLIENTS, "timeout", NULL, timeout_s, 0, INT32_MAX, "0", "s", LIVE,
           "Close a client connection after this idle time. 0 disables the timeout."),
    NUMBER(SERVER, CONF_CLIENTS, "tcp-keepalive", NULL, tcp_keepalive_s, 0, INT32_MAX, "300", "s",
           LIVE,
           "Interval of TCP keepalive probes on new client connections. 0 disables them. Bus "
           "connections are probed after two node timeouts instead."),
    OTHER(SERVER, CONF_CLIENTS, CONF_LIMITS, "client-output-buffer-limit", outbuf, 0, 0,
          "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60", "bytes, s", LIVE,
          "Close a client whose unread output exceeds the hard limit, or exceeds the soft limit "
          "for the given time. 0 disables a limit."),
    OTHER(SERVER, CONF_CLIENTS, CONF_MEMORY, "client-query-buffer-limit", query_buffer_limit,
          1 << 20, INT64_MAX, "8388608", "bytes", LIVE,
          "Close a client that announces a longer command. The largest PUBLISH needs 1 MiB."),
    OTHER(SERVER, CONF_CLIENTS, CONF_MEMORY, "maxmemory-clients", maxmemory_clients, 0, INT64_MAX,
          "268435456", "bytes", LIVE,
          "Memory for the commands and unread output of all clients together. At the limit, "
          "publishers wait, and clients that lag are closed. Subscriptions may take as much again. "
          "0 disables the limit. A percentage selects the default."),
    NUMBER(SERVER, CONF_CLIENTS, "slowlog-log-slower-than", "commandlog-execution-slower-than",
           slowlog_slower_us, -1, INT64_MAX, "10000", "us", LIVE,
           "Record commands that take at least this long in SLOWLOG. -1 records none."),
    NUMBER(SERVER, CONF_CLIENTS, "slowlog-max-len", "commandlog-slow-execution-max-len",
           slowlog_max_len, 0, INT64_MAX, "128", "commands", LIVE,
           "Number of SLOWLOG entries to keep. Each takes up to 8 kB."),
    NUMBER(SERVER, CONF_CLIENTS, "acllog-max-len", NULL, acllog_max_len, 0, INT64_MAX, "128",
           "entries", LIVE, "Number of ACL LOG entries to keep. Each takes about 2 kB."),
    WORD(SERVER, CONF_CLIENTS, "enable-debug-command", debug_access, debug_accesses, "no", ONCE,
         "Allow the DEBUG command. 'local' allows it for clients on this host only."),

    TEXT(SERVER, CONF_PROCESS, "dir", dir, not_empty, ".", ONCE,
         "Working directory, which holds cluster-config-file."),
    TEXT(SERVER, CONF_PROCESS, "pidfile", pidfile, NULL, "", ONCE,
         "File that holds the process ID while the node runs."),
    TEXT(SERVER, CONF_PROCESS, "logfile", logfile, NULL, "", ONCE,
         "Log file. If it is not set, the log goes to standard output, or to hearsayd.log in 'dir' "
         "if the node runs in the background without syslog."),
    WORD(SERVER, CONF_PROCESS, "loglevel", loglevel, loglevels, "notice", LIVE,
         "Lowest severity that is logged."),
    WORD(SERVER, CONF_PROCESS, "log-format", log_format, log_formats, "plain", LIVE,
         "Format of log lines. 'plain' and 'legacy' are the format of Redis."),
    YES_NO(SERVER, CONF_PROCESS, "syslog-enabled", NULL, syslog_enabled, "no", ONCE,
           "Also send the log to syslog."),
    TEXT(SERVER, CONF_PROCESS, "syslog-ident", syslog_ident, NULL, "hearsay", ONCE,
         "Program name in syslog messages."),
    WORD(SERVER, CONF_PROCESS, "syslog-facility", syslog_facility, facilities, "local0", ONCE,
         "Facility of syslog messages."),
    YES_NO(SERVER, CONF_PROCESS, "daemonize", NULL, daemonize, "no", ONCE,
           "Run in the background."),
    WORD(SERVER, CONF_PROCESS, "supervised", supervised, supervisors, "no", ONCE,
         "Service manager to notify when the node is ready. 'auto' detects it from the "
         "environment."),

    YES_NO(SERVER, CONF_CLUSTER, "cluster-enabled", NULL, cluster_enabled, "yes", ONCE,
           "Must be yes. It is accepted for compatibility with redis.conf."),
    TEXT(SERVER, CONF_CLUSTER, "cluster-config-file", cluster_config_file, file_name, "nodes.conf",
         ONCE,
         "Name of the file in 'dir' where the node saves its ID and its view of the cluster. "
         "Do not edit the file."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-node-timeout", NULL, node_timeout_ms, 1, INT32_MAX,
           "15000", "ms", LIVE,
           "Suspect a node (PFAIL) that has not answered a ping for this long. Use the same "
           "value on all nodes, and at least 100 ms. In a fleet, the default is 3000, and a silent "
           "member stays ok until other members confirm its failure."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-restart-timeout", NULL, restart_timeout_ms, 0, INT32_MAX,
           "1000", "ms", LIVE,
           "Suspect a node whose process has exited and has not restarted within this time. 0 "
           "waits for the node timeout instead."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-ping-interval", NULL, ping_interval_ms, 0, INT32_MAX, "0",
           "ms", LIVE,
           "Ping a node whose last pong is older than this. 0 means half the node timeout. It "
           "must be less than the node timeout."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-digest-nodes", NULL, digest_nodes, 0, INT32_MAX, "32", "",
           LIVE,
           "Cluster size from which hearsayd nodes exchange compact digests of all members "
           "instead of long gossip sections. 0 disables digests."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-message-gossip-perc", NULL, gossip_percent, 1, 100, "10",
           "%", LIVE,
           "Share of the nodes that a ping or pong gossips about, besides all suspected nodes. "
           "Digests and the sparse mesh replace this gossip between hearsayd nodes."),
    WORD(SERVER, CONF_CLUSTER, "cluster-mesh", cluster_mesh, meshes, "auto", ONCE,
         "With 'auto', hearsayd nodes in a large cluster keep a bounded number of links to each "
         "other. With 'full', this node keeps two links to every member."),
    NUMBER(SERVER, CONF_CLUSTER, "gossip-interval", NULL, gossip_interval_ms, 1, 1000, "20", "ms",
           LIVE,
           "The pause between two batches of news in a fleet or sparse mesh, at most one heartbeat "
           "period. A longer pause saves CPU time while much changes, and delays each hop."),
    NUMBER(SERVER, CONF_CLUSTER, "broadcast-linger", NULL, linger_ms, 0, 100, "0", "ms", LIVE,
           "A busy member sends its messages once per this time, and relays other messages as "
           "often, but at least every 5 ms. That saves CPU time, but delays each hop, and a crash "
           "loses the member's own waiting messages. 0 sends each message at once."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-blacklist-ttl", NULL, blacklist_ttl_s, 0, INT32_MAX, "60",
           "s", LIVE, "Time after CLUSTER FORGET during which gossip cannot add the node again."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-port", NULL, cluster_port, 0, 65535, "0", "port", ONCE,
           "Port of the cluster bus. 0 means the client port plus 10000."),
    TEXT(SERVER, CONF_CLUSTER, "cluster-announce-ip", announce_ip, address, "", LIVE,
         "IP address announced to other nodes. By default they use the source address of this "
         "node's connections, and a fleet member chooses one of its host's addresses."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-announce-port", NULL, announce_port, 0, 65535, "0",
           "port", LIVE, "Client port announced to other nodes. 0 means 'port'."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-announce-tls-port", NULL, announce_tls_port, 0, 65535,
           "0", "port", LIVE, "TLS client port announced to other nodes. 0 means 'tls-port'."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-announce-bus-port", NULL, announce_bus_port, 0, 65535,
           "0", "port", LIVE,
           "Bus port announced to other nodes. 0 means the port that the bus listens on."),
    TEXT(SERVER, CONF_CLUSTER, "cluster-announce-hostname", announce_hostname, hostname, "", LIVE,
         "Host name announced to other nodes and their clients."),
    {"cluster-announce-human-nodename", "name", SERVER, CONF_CLUSTER, CONF_TEXT,
     FIELD(announce_nodename), 0, 0, NULL, nodename, "", "", LIVE,
     "Name that identifies this node in member lists, logs and events. It must be UTF-8 text "
     "without control characters."},
    TEXT(SERVER, CONF_CLUSTER, "cluster-announce-client-ipv4", announce_client_ipv4, ipv4, "", LIVE,
         "IPv4 address shown to clients, if it differs from the one that nodes use (Valkey 8)."),
    TEXT(SERVER, CONF_CLUSTER, "cluster-announce-client-ipv6", announce_client_ipv6, ipv6, "", LIVE,
         "IPv6 address shown to clients, if it differs from the one that nodes use (Valkey 8)."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-announce-client-port", NULL, announce_client_port, 0,
           65535, "0", "port", LIVE,
           "Port shown to clients (Valkey 9). 0 means the client port announced to nodes."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-announce-client-tls-port", NULL, announce_client_tls_port,
           0, 65535, "0", "port", LIVE,
           "TLS port shown to clients (Valkey 9). 0 means the TLS port announced to nodes."),
    TEXT(SERVER, CONF_CLUSTER, "availability-zone", availability_zone, announced_zone, "", LIVE,
         "Availability zone announced to other nodes and their clients (Valkey 9). A steady "
         "broadcast enters each zone once, and takes up to about twice as many hops."),
    WORD(SERVER, CONF_CLUSTER, "zone-link-bbr", zone_bbr, zone_bbrs, "auto", ONCE,
         "Whether links to other zones use the congestion control BBR, which keeps its rate under "
         "packet loss, but stalls a stream for about 0.3 s up to every 10 s. 'auto' uses BBR "
         "only while a link keeps losing packets. 'no' keeps the host's choice, and never replaces "
         "a lossy link."),
    {"cluster-announce-tag", "tag", SERVER, CONF_CLUSTER, CONF_TAGS, FIELD(announce_tags), 0, 0,
     NULL, NULL, "", "", ONCE,
     "A tag of this node, by which applications find it with HEARSAY MEMBERS. Repeat the "
     "directive for more tags, or write KEY=VALUE KEY=VALUE. SIGHUP reloads the tags, and HEARSAY "
     "TAG changes them on a running node."},
    NUMBER(SERVER, CONF_CLUSTER, "cluster-databases", NULL, cluster_databases, 1, INT32_MAX, "1",
           "databases", ONCE,
           "Accepted for compatibility with Valkey. The value in effect is always 1."),
    WORD(SERVER, CONF_CLUSTER, "cluster-preferred-endpoint-type", endpoint_type, endpoints, "ip",
         LIVE, "Kind of address that clients get in redirections and in CLUSTER SLOTS."),
    YES_NO(SERVER, CONF_CLUSTER, "cluster-require-full-coverage", NULL, require_full_coverage,
           "yes", LIVE, "Report the cluster as down while any slot has no working master."),
    YES_NO(SERVER, CONF_CLUSTER, "cluster-allow-reads-when-down", NULL, allow_reads_when_down, "no",
           LIVE, "Keep redirecting read commands while the cluster is down."),
    YES_NO(SERVER, CONF_CLUSTER, "cluster-allow-pubsubshard-when-down", NULL,
           allow_pubsubshard_when_down, "yes", LIVE,
           "Keep serving sharded pub/sub while the cluster is down."),
    NUMBER(SERVER, CONF_CLUSTER, "cluster-replica-validity-factor", "cluster-slave-validity-factor",
           replica_validity_factor, 0, INT32_MAX, "10", "timeouts", LIVE,
           "A replica starts no election if it has been out of contact with its master for about "
           "this many node timeouts. 0 disables the check."),
    {"cluster-replica-no-failover", "cluster-slave-no-failover", SERVER, CONF_CLUSTER, CONF_ENUM,
     FIELD(replica_no_failover), 0, 0, no_failovers, NULL, "no", "", LIVE,
     "Never start an election automatically, or with 'if-empty' not while the replication offset "
     "is 0. CLUSTER FAILOVER still works."},
    NUMBER(SERVER, CONF_CLUSTER, "cluster-migration-barrier", NULL, migration_barrier, 0, INT32_MAX,
           "1", "replicas", LIVE,
           "Number of replicas that a master must keep when one of them migrates to another "
           "master."),
    YES_NO(SERVER, CONF_CLUSTER, "cluster-allow-replica-migration", NULL, allow_replica_migration,
           "yes", LIVE,
           "Allow this replica to migrate to a master that has lost all its replicas."),
    OTHER(SERVER, CONF_CLUSTER, CONF_MEMORY, "cluster-link-sendbuf-limit", link_sendbuf_limit, 0,
          INT64_MAX, "0", "bytes", LIVE,
          "Close a bus connection that has more than this much unsent data. 0 disables the "
          "limit."),

    TEXT(SERVER, CONF_FLEET, "fleet", fleet, cluster_name, "", ONCE,
         "Join the fleet of this name: a named cluster without slots, whose members leave on "
         "SIGTERM and are reaped. The defaults become 'cluster-name' with this name, "
         "'cluster-node-timeout 3000', 'cluster-nodes-max 16384', 'reactors 1' and the host name "
         "as 'name'."),
    NUMBER(SERVER, CONF_FLEET, "fleet-reap-after", NULL, reap_after_s, 1, 30 * 86400, "3600", "s",
           ONCE, "How long the fleet lists this member after it has left or become unreachable."),
    NUMBER(SERVER, CONF_FLEET, "fleet-hold-down", NULL, hold_down_s, 0, 3600, "30", "s", LIVE,
           "How long this member must be steady after repeated failures before it is ok again. "
           "0 turns the hold off."),
    NUMBER(SERVER, CONF_FLEET, "fleet-restart-grace", NULL, restart_grace_ms, 100, HS_GRACE_MS_MAX,
           "10000", "ms", LIVE,
           "How long the other members keep this member's instances after SIGUSR2 has stopped it "
           "for a restart. A member that does not return in that time fails."),
    YES_NO(SERVER, CONF_FLEET, "fleet-restart-on-terminate", NULL, restart_on_terminate, "no", LIVE,
           "SIGTERM announces a restart too, as containers need. A member that does not return "
           "within fleet-restart-grace has then left."),
    NUMBER(SERVER, CONF_FLEET, "fleet-change-rate", NULL, change_rate, 0, 1 << 30, "24000",
           "bytes/s", LIVE,
           "The average traffic that changes of this member's tags and instances may cost each "
           "other member. Further changes wait for up to 2 s. 0 is no limit."),
    OTHER(SERVER, CONF_FLEET, CONF_SHARE, "fleet-tolerate-failed", tolerate_failed, 0, HS_SLOTS,
          "0", "members", LIVE,
          "This node reports a healthy fleet while at most this many members are failed, suspected "
          "or unstable, and every service has a passing instance. A percentage, such as 1% or "
          "0.25%, refers to the members that have not left, and is rounded down."),
    WORD(SERVER, CONF_FLEET, "pubsub-count-scope", count_scope, count_scopes, "local", LIVE,
         "Whose subscribers PUBSUB NUMSUB counts. 'fleet' asks all members, as Socket.IO needs, "
         "and is the "
         "default in a fleet."),
    TEXT(SERVER, CONF_FLEET, "cluster-name", cluster_name, cluster_name, "", ONCE,
         "Talk only to hearsayd nodes with this name, and keep asking the seeds in 'join'."),
    YES_NO(SERVER, CONF_FLEET, "cluster-admit-unnamed", NULL, admit_unnamed, "no", LIVE,
           "Also talk to nodes without a name. Use this while a running cluster gets its name."),
    TEXT(SERVER, CONF_FLEET, "cluster-key-file", key_file, NULL, "", ONCE,
         "File with up to 8 keys from 'hearsayctl keygen', one per line, which encrypt and "
         "authenticate the bus. The first key is used to connect, and all are accepted. SIGHUP "
         "reloads the file."),

    OTHER(DISCOVERY, CONF_DISCOVERY, CONF_SERVICES, "service", services, 0, 0, "", "", ONCE,
          "An instance of a service. CHECK is tcp (the default), none, an HTTP path that must "
          "answer with 2xx, or a URL with http://, https://, tcp://, grpc:// or grpcs://. The "
          "options are id=, address=, tag=, meta.KEY=, weight=, timeout=, interval=, fall=, rise=, "
          "host=, verify=, ca=, cert= and key=. Repeat the directive "
          "for more instances. SIGHUP reloads them. CONFIG GET shows those of the start without "
          "their options, and CONFIG REWRITE leaves the lines alone."),
    NUMBER(DISCOVERY, CONF_DISCOVERY, "service-check-interval", NULL, services.interval_ms, 50,
           3600000, "1000", "ms", ONCE,
           "Time between two checks of a service. SIGHUP reloads it with the services."),
    YES_NO(SERVER, CONF_DISCOVERY, "service-replace-on-reuse", NULL, replace_on_reuse, "no", ONCE,
           "Let a new registration replace each failing registration at its address and port. Use "
           "this where addresses go from one program to another, as among pods."),
    NUMBER(SERVER, CONF_DISCOVERY, "service-hold-time", NULL, service_hold_s, 0, 86400, "300", "s",
           LIVE,
           "How long this node keeps serving the instances of silent members while it is cut off "
           "from most members."),
    YES_NO(SERVER, CONF_DISCOVERY, "service-prefer-zone", NULL, service_prefer_zone, "no", LIVE,
           "Give only the instances of this node's availability-zone in DNS and to 'hearsayctl "
           "watch', while that zone has at least half of its even share of the passing instances."),
    NUMBER(DISCOVERY, CONF_DISCOVERY, "dns-port", NULL, dns_port, 0, 65535, "0", "port", ONCE,
           "UDP and TCP port of the DNS server. 0 disables it."),
    TEXT(DISCOVERY, CONF_DISCOVERY, "dns-bind", dns_bind, conf_dns_bind, "127.0.0.1 -::1", ONCE,
         "Up to 8 IP addresses that dns-port listens on. An address with a leading '-' is skipped "
         "if it is unavailable. DNS has no login: anyone who reaches it can read the services."),
    TEXT(DISCOVERY, CONF_DISCOVERY, "dns-domain", dns_domain, conf_dns_domain, "hearsay", ONCE,
         "The zone of the DNS server, as in web.service.hearsay."),
    NUMBER(DISCOVERY, CONF_DISCOVERY, "dns-ttl", NULL, dns_ttl_s, 0, 86400, "0", "s", LIVE,
           "How long resolvers may keep an answer. They then give a failed instance for that much "
           "longer. An answer without records is never kept."),
    NUMBER(DISCOVERY, CONF_DISCOVERY, "consul-port", NULL, consul_port, 0, 65535, "0", "port", ONCE,
           "TCP port that serves the discovery part of Consul's HTTP API. 0 disables it."),
    TEXT(DISCOVERY, CONF_DISCOVERY, "consul-bind", consul_bind, conf_dns_bind, "127.0.0.1 -::1",
         ONCE,
         "Up to 8 IP addresses that consul-port listens on, as in dns-bind. The API has no login: "
         "anyone who reaches it can read the services."),
    YES_NO(DISCOVERY, CONF_DISCOVERY, "consul-register", NULL, consul_register, "no", ONCE,
           "Let programs on this host register instances and report TTL checks on consul-port."),
    OTHER(DISCOVERY, CONF_DISCOVERY, CONF_RANGES, "consul-register-from", consul_register_from, 0,
          0, "", "networks", ONCE,
          "Networks that may write on consul-port besides loopback, such as a container bridge: "
          "CIDR ranges or 'private'. Needs consul-register."),
    TEXT(DISCOVERY, CONF_DISCOVERY, "consul-token-file", consul_token_file, NULL, "", ONCE,
         "File with a token that every write on consul-port must send. SIGHUP reloads the file."),
    WORD(DISCOVERY, CONF_DISCOVERY, "consul-kv", consul_kv, consul_kvs, "no", LIVE,
         "With 'empty', consul-port answers each read of a key as an empty store does, so clients "
         "use their defaults. That hides the absence of keys which they need."),
    TEXT(DISCOVERY, CONF_DISCOVERY, "consul-service-dir", consul_service_dir, NULL, "", ONCE,
         "Directory of Consul's *.json files, whose service definitions become instances. SIGHUP "
         "reloads the files."),

    YES_NO(SERVER, CONF_TLS, "tls-cluster", NULL, tls_cluster, "no", ONCE,
           "Use mutual TLS on the cluster bus. Use the same value on all nodes."),
    TEXT(SERVER, CONF_TLS, "tls-cert-file", tls_cert_file, NULL, "", LIVE,
         "PEM file with this node's certificate, followed by any intermediate certificates."),
    TEXT(SERVER, CONF_TLS, "tls-key-file", tls_key_file, NULL, "", LIVE,
         "PEM file with the private key for tls-cert-file."),
    TEXT(SERVER, CONF_TLS, "tls-key-file-pass", tls_key_file_pass, NULL, "", LIVE,
         "Password of tls-key-file, if the key is encrypted."),
    TEXT(SERVER, CONF_TLS, "tls-client-cert-file", tls_client_cert_file, NULL, "", LIVE,
         "PEM certificate for outgoing connections. By default tls-cert-file is used."),
    TEXT(SERVER, CONF_TLS, "tls-client-key-file", tls_client_key_file, NULL, "", LIVE,
         "PEM file with the private key for tls-client-cert-file."),
    TEXT(SERVER, CONF_TLS, "tls-client-key-file-pass", tls_client_key_file_pass, NULL, "", LIVE,
         "Password of tls-client-key-file, if the key is encrypted."),
    TEXT(SERVER, CONF_TLS, "tls-ca-cert-file", tls_ca_cert_file, NULL, "", LIVE,
         "PEM file with the CA certificates that verify peers and clients."),
    TEXT(SERVER, CONF_TLS, "tls-ca-cert-dir", tls_ca_cert_dir, NULL, "", LIVE,
         "Directory of CA certificates, prepared with 'openssl rehash'."),
    WORD(SERVER, CONF_TLS, "tls-auth-clients", tls_auth_clients, tls_auths, "yes", LIVE,
         "Require a certificate from clients. Bus peers always need one."),
    TEXT(SERVER, CONF_TLS, "tls-expected-peer-name", tls_peer_names, peer_names, "", LIVE,
         "Names, separated by spaces inside quotes. The certificate of a bus peer or a monitored "
         "server must have one of them as a DNS name or an IP address, or as its CN if it has no "
         "DNS name. As in Redis, a certificate's wildcard matches one label, and .example accepts "
         "every name below that domain. By default any certificate of a trusted CA is accepted."),
    TEXT(SERVER, CONF_TLS, "tls-protocols", tls_protocols, NULL, "", LIVE,
         "Allowed versions from TLSv1 to TLSv1.3, separated by spaces inside quotes. By "
         "default TLSv1.2 and TLSv1.3 are allowed."),
    TEXT(SERVER, CONF_TLS, "tls-ciphers", tls_ciphers, NULL, "", LIVE,
         "OpenSSL cipher list for TLSv1.2 and older. By default OpenSSL chooses."),
    TEXT(SERVER, CONF_TLS, "tls-ciphersuites", tls_ciphersuites, NULL, "", LIVE,
         "OpenSSL cipher suites for TLSv1.3. By default OpenSSL chooses."),
    YES_NO(SERVER, CONF_TLS, "tls-prefer-server-ciphers", NULL, tls_prefer_server_ciphers, "no",
           LIVE, "Choose the cipher by this node's order of preference instead of the client's."),
    YES_NO(SERVER, CONF_TLS, "tls-session-caching", NULL, tls_session_caching, "yes", LIVE,
           "Allow clients to resume TLS sessions. Bus connections never resume."),
    NUMBER(SERVER, CONF_TLS, "tls-session-cache-size", NULL, tls_session_cache_size, 0, INT32_MAX,
           "20480", "sessions", LIVE,
           "Maximum number of cached TLS sessions. 0 disables the limit."),
    NUMBER(SERVER, CONF_TLS, "tls-session-cache-timeout", NULL, tls_session_cache_timeout, 0,
           INT32_MAX, "300", "s", LIVE, "Time for which a cached TLS session can be resumed."),

    OTHER(SERVER, CONF_GUARD, CONF_HOSTS, "join", join, 0, 0, "", "", ONCE,
          "Client addresses of nodes whose cluster this node joins. With 'monitor' or "
          "'agent-for', list the guards. The list may include this node. Seeds of different "
          "clusters are refused. Repeated flags add up, and together replace the file's seeds."),
    OTHER(FAILOVER, CONF_GUARD, CONF_HOSTS, "monitor", monitor, 0, 0, "", "", ONCE,
          "Client addresses of servers in a Redis or Valkey cluster. The node follows that "
          "cluster without becoming a member. One reachable server is enough."),
    YES_NO(SERVER, CONF_GUARD, "cluster-watch-only", NULL, watch_only, "no", LIVE,
           "Never take slots or become a replica. 'guard', 'monitor' and 'agent-for' imply this "
           "setting. Set on a running node, it detaches a replica; a master keeps its slots."),
    WORD(FAILOVER, CONF_GUARD, "guard", guard, guards, "no", LIVE,
         "Promote a replica when a master crashes. 'observe' only logs what it would do. "
         "CONFIG SET can switch between 'observe' and 'yes', but not from or to 'no'."),
    NUMBER(FAILOVER, CONF_GUARD, "guard-quorum", NULL, guard_quorum, 0, 99, "0", "guards", LIVE,
           "Number of guards that must agree on a failover. 0 means a majority of the known "
           "guards."),
    TEXT(FAILOVER, CONF_GUARD, "guard-zone", guard_zone, zone, "", LIVE,
         "Failure domain of this guard, such as its availability zone. No zone should hold a "
         "majority of the guards."),
    TEXT(SERVER, CONF_GUARD, "guard-auth-user", guard_auth_user, NULL, "", LIVE,
         "ACL user with which a guard or monitor logs in to the servers. It needs +ping +info "
         "+cluster|nodes and, on a guard, +cluster|failover. +config|get, +cluster|shards, "
         "+acl|list and +cluster|saveconfig are optional. Without +client|info and +client|list, "
         "a master may get no lease."),
    TEXT(SERVER, CONF_GUARD, "guard-auth-pass", guard_auth_pass, NULL, "", LIVE,
         "Password of guard-auth-user, or the servers' requirepass if no user is set."),
    OTHER(SERVER, CONF_GUARD, CONF_RANGES, "guard-auth-networks", guard_auth_networks, 0, 0, "auto",
          "networks", LIVE,
          "Networks to which guard-auth-pass may be sent: CIDR ranges or 'private'. 'auto' "
          "allows any address."),
    NUMBER(FAILOVER, CONF_GUARD, "guard-silent-after", NULL, guard_silent_after_ms, 0, INT32_MAX,
           "0", "ms", LIVE,
           "Fail over a master that has been unreachable for this long. 0 leaves unreachable "
           "masters to the servers' own failure detection."),
    NUMBER(FAILOVER, CONF_GUARD, "guard-restart-grace", NULL, guard_restart_grace_ms, 0, INT32_MAX,
           "8000", "ms", LIVE,
           "How long guards wait for a crashed master that has persistence to come back with its "
           "data, before they promote a replica. 0 promotes at once, and loses the writes that "
           "only the master's disk has."),
    TEXT(FAILOVER, CONF_GUARD, "guard-fence-script", guard_fence_script, NULL, "", ONCE,
         "Absolute path of a program that is run with the ID, address and port of an unreachable "
         "master. It must exit with 0 only if that host is off and stays off."),
    NUMBER(FAILOVER, CONF_GUARD, "guard-block-period", NULL, guard_block_period_s, 0, 2000000, "60",
           "s", LIVE,
           "Time after a failover during which the guards leave the replaced node alone. At least "
           "two node timeouts apply. A larger value than the maximum is lowered to it."),
    NUMBER(FAILOVER, CONF_GUARD, "guard-max-failovers", NULL, guard_max_failovers, 1, 1024, "20",
           "per minute", LIVE,
           "Maximum number of failovers per minute in the cluster. Further ones are left to the "
           "servers. A larger value is lowered to the maximum."),

    OTHER(FAILOVER, CONF_AGENT, CONF_PORTS, "agent-for", agent_for, 0, 0, "", "ports", ONCE,
          "Client ports of the servers on this host, or in this pod. The node reports their exit "
          "to the guards in 'join'. One port per server is enough: the agent finds the others."),
    WORD(FAILOVER, CONF_AGENT, "agent-fence", agent_fence, fences, "no", ONCE,
         "With 'nftables', the agent holds a lease for each local master, and the kernel closes "
         "the master's client ports when the lease expires. This needs CAP_NET_ADMIN."),
    NUMBER(FAILOVER, CONF_AGENT, "agent-lease", NULL, agent_lease_ms, 200, 10000, "500", "ms", ONCE,
           "Length of the lease. A lost host fails over shortly after this time. A longer lease "
           "tolerates longer network outages and stalls of the agent."),

    OTHER(SERVER, CONF_OURS, CONF_RANGES, "bus-allow", bus_allow, 0, 0, "auto", "networks", LIVE,
          "Networks to and from which this node has bus links: CIDR ranges or 'private'. This host "
          "is always allowed, and a change closes the links that it excludes. 'auto' dials any "
          "address, and accepts 'private', or any address with tls-cluster or cluster-key-file. "
          "Without either, a node with fleet, cluster-name, monitor or agent-for refuses 'auto' if "
          "its bus listens beyond loopback."),
    YES_NO(SERVER, CONF_OURS, "tls-cluster-verify-node-id", NULL, verify_node_id, "no", LIVE,
           "Require a peer's certificate to contain its node ID as the CN or a DNS name."),
    NUMBER(SERVER, CONF_OURS, "cluster-links-per-address", NULL, links_per_address, 0, INT32_MAX,
           "0", "connections", LIVE,
           "Maximum number of bus connections from one address. 0 means cluster-nodes-max, with "
           "no limit for loopback."),
    NUMBER(SERVER, CONF_OURS, "maxclients-per-address", NULL, clients_per_address, 0, INT32_MAX,
           "0", "connections", LIVE,
           "Maximum number of clients from one address. 0 means half of maxclients, with no "
           "limit for loopback."),
    NUMBER(SERVER, CONF_OURS, "cluster-nodes-max", NULL, nodes_max, 2, 16384, "10000", "nodes",
           ONCE,
           "Largest cluster that this node can be part of. It sizes the node's tables and its "
           "file descriptor limit."),
    NUMBER(SERVER, CONF_OURS, "reactors", NULL, reactors, 0, 64, "0", "threads", ONCE,
           "Number of network threads. 0 means the number of cores minus one, and at least one. "
           "The CPU limit of a container lowers the number of cores."),
    NUMBER(SERVER, CONF_OURS, "io-threads", NULL, io_threads, 1, 128, "1", "threads", ONCE,
           "Number of network threads if it is above 1 and 'reactors' is 0. It is accepted for "
           "compatibility with redis.conf."),
    YES_NO(SERVER, CONF_OURS, "inline-reactor", NULL, inline_reactor, "no", ONCE,
           "Run the only network thread's work on the state-owner thread. That saves CPU time "
           "per message at low rates, but limits both to one core."),
    YES_NO(SERVER, CONF_OURS, "cpu-pinning", NULL, cpu_pinning, "no", ONCE,
           "Pin each network thread and the state-owner thread to a core of its own."),
    YES_NO(SERVER, CONF_OURS, "sandbox", NULL, sandbox, "yes", ONCE,
           "After start-up, forbid running programs and writing outside the directories of the "
           "configured files. notification-script and guard-fence-script disable the sandbox."),
    TEXT(SERVER, CONF_OURS, "notification-script", notification_script, NULL, "", ONCE,
         "Absolute path of a program that is run for each urgent event, with the event's name "
         "and line as arguments."),
    NUMBER(SERVER, CONF_OURS, "metrics-port", NULL, metrics_port, 0, 65535, "0", "port", ONCE,
           "HTTP port for the dashboard, the API, /metrics, /healthz and /readyz. 0 disables it."),
    TEXT(SERVER, CONF_OURS, "metrics-bind", metrics_bind, numeric_address, "127.0.0.1", ONCE,
         "IP address that metrics-port listens on. 0.0.0.0 or :: means all addresses."),
    TEXT(SERVER, CONF_OURS, "metrics-user", metrics_user, NULL, "", ONCE,
         "User name for HTTP basic authentication on metrics-port. By default no login is "
         "required."),
    TEXT(SERVER, CONF_OURS, "metrics-password", metrics_password, NULL, "", ONCE,
         "Password of metrics-user."),
    YES_NO(SERVER, CONF_OURS, "metrics-tls", NULL, metrics_tls, "no", ONCE,
           "Serve HTTPS on metrics-port, with tls-cert-file and tls-key-file."),
    WORD(SERVER, CONF_OURS, "io-backend", io_backend, io_backends, "auto", ONCE,
         "Kernel interface for network I/O. 'auto' uses io_uring, and epoll where io_uring is "
         "unavailable or exceeds the locked-memory limit."),
};

const uint32_t conf_table_n = sizeof(conf_table) / sizeof(conf_table[0]);
