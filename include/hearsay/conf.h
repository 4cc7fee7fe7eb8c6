/* conf.h - configuration directives. One table drives parsing, validation, --help, CONFIG GET,
 * CONFIG SET and the reference page.
 *
 * Threads: a struct hs_conf is filled at start-up. Afterwards only the owner thread changes it.
 * Errors:  one sentence in `why`.
 * Length: the struct of all directives, its limits and its accessors belong together.
 */
#ifndef HEARSAY_CONF_H
#define HEARSAY_CONF_H

#include "hearsay/base.h"
#include "hearsay/definitions.h"
#include "hearsay/tags.h"
#include "hearsay/wire.h"
#include "hearsay/workload.h"

#include <stddef.h>
#include <string.h>

enum { HS_BIND_MAX = 16, HS_PATH_MAX = 1024, HS_RANGES_MAX = 64, HS_RANGE_LEN = 64 };
enum { HS_JOIN_MAX = 12, HS_HOST_LEN = 256 };
enum { HS_AGENT_FOR_MAX = 16 }; /* servers of one agent; a host may run several agents */
enum { HS_USERS_MAX = 1024, HS_USERS_LEN = 131072 }; /* limits for all ACL users together */

enum hs_endpoint_type { HS_ENDPOINT_IP, HS_ENDPOINT_HOSTNAME, HS_ENDPOINT_UNKNOWN };

enum hs_debug_access { HS_DEBUG_NO, HS_DEBUG_YES, HS_DEBUG_LOCAL };

enum hs_guard_mode { HS_GUARD_NO, HS_GUARD_OBSERVE, HS_GUARD_YES };

enum hs_agent_fence { HS_AGENT_FENCE_NO, HS_AGENT_FENCE_NFTABLES };

enum hs_cluster_mesh { HS_CLUSTER_MESH_AUTO, HS_CLUSTER_MESH_FULL };

enum hs_io_backend { HS_IO_AUTO, HS_IO_URING, HS_IO_EPOLL };
enum hs_zone_bbr { HS_ZONE_BBR_AUTO, HS_ZONE_BBR_YES, HS_ZONE_BBR_NO };

enum hs_no_failover { HS_NO_FAILOVER_NO, HS_NO_FAILOVER_YES, HS_NO_FAILOVER_IF_EMPTY };

enum hs_tls_auth { HS_TLS_AUTH_NO, HS_TLS_AUTH_YES, HS_TLS_AUTH_OPTIONAL };

/* A CIDR range with its host bits zeroed. IPv4 is mapped to ::ffff:a.b.c.d. */
struct hs_range {
    uint8_t ip[16], bits;
};

struct hs_ranges {
    struct hs_range v[HS_RANGES_MAX];
    uint32_t n;
    bool automatic;    /* no explicit list: the safe default applies */
    bool with_private; /* includes the private address ranges */
};

/* A server's host and client port. */
struct hs_conf_host {
    char name[HS_HOST_LEN]; /* host name or numeric address */
    uint16_t port;
    uint16_t bus_port; /* 0 unless the address names one */
};

/* A client's output buffer may never exceed `hard` bytes, nor `soft` bytes for soft_s seconds. 0
 * means no limit. */
struct hs_conf_limit {
    uint64_t hard, soft;
    uint32_t soft_s;
};

/* Classes of client-output-buffer-limit. There are no replica connections here. */
enum { HS_LIMIT_NORMAL, HS_LIMIT_REPLICA, HS_LIMIT_PUBSUB, HS_LIMITS };

/* SIGHUP reloads these directives. */
struct hs_conf_services {
    uint32_t interval_ms;
    struct hs_field_buffer fields;
};

/* A number of members, or a percentage of the members. */
struct hs_conf_share {
    uint32_t n; /* members, or hundredths of a percent */
    bool is_percentage;
};

/* The share of `members_n` members. A percentage is rounded down. */
static inline uint32_t hs_conf_share_of(struct hs_conf_share share, uint32_t members_n)
{
    return share.is_percentage ? (uint32_t)((uint64_t)members_n * share.n / 10000) : share.n;
}

enum { HS_DNS_BIND_MAX = 8 };

enum hs_consul_kv { HS_CONSUL_KV_NO, HS_CONSUL_KV_EMPTY };

enum hs_count_scope { HS_COUNT_LOCAL, HS_COUNT_FLEET };

enum { HS_IGNORED_NAME_SIZE = 48 }; /* a longer name is cut */

struct hs_conf {
    bool has_directives; /* in the main file; not a directive */
    /* listening */
    uint16_t port, tls_port;
    char bind[HS_BIND_MAX][256]; /* addresses or names; a leading '-' means optional */
    uint32_t bind_n;
    char bind_source_addr[HS_IP_LEN];
    char unixsocket[HS_PATH_MAX];
    uint32_t unixsocketperm;
    bool protected_mode;
    struct hs_ranges client_allow;
    char requirepass[513], aclfile[HS_PATH_MAX];
    char users[HS_USERS_LEN]; /* one line per user: name and rules, as in ACL LIST */
    struct hs_conf_limit outbuf[HS_LIMITS];
    uint64_t query_buffer_limit, maxmemory_clients;
    uint32_t maxclients, clients_per_address; /* clients_per_address 0: half of maxclients */
    uint32_t timeout_s, tcp_keepalive_s, tcp_backlog;
    int64_t slowlog_slower_us, slowlog_max_len; /* -1 disables the slow log */
    int64_t acllog_max_len;
    /* process */
    char started_in[HS_PATH_MAX]; /* the initial working directory; not a directive */
    char dir[HS_PATH_MAX], pidfile[HS_PATH_MAX], logfile[HS_PATH_MAX];
    enum hs_log_level loglevel;
    enum hs_log_format log_format;
    bool syslog_enabled, daemonize;
    enum hs_count_scope count_scope;
    char syslog_ident[64];
    int syslog_facility;
    int supervised; /* 0 no, 1 upstart, 2 systemd, 3 auto */
    enum hs_debug_access debug_access;
    /* cluster */
    bool cluster_enabled;
    char cluster_config_file[HS_PATH_MAX];
    uint32_t node_timeout_ms, restart_timeout_ms, ping_interval_ms, digest_nodes, blacklist_ttl_s;
    uint32_t gossip_percent;
    enum hs_cluster_mesh cluster_mesh;
    uint16_t cluster_port;
    char announce_ip[HS_IP_LEN], announce_hostname[256], announce_nodename[256];
    char announce_client_ipv4[16], announce_client_ipv6[HS_IP_LEN];
    uint16_t announce_port, announce_tls_port, announce_bus_port;
    uint16_t announce_client_port, announce_client_tls_port; /* 0: the ports announced to nodes */
    char availability_zone[256];
    char announce_tags[HS_TAGS_SIZE]; /* at start; the topology has the tags in effect */
    /* Not directives: unknown names that a fleet member got in place of its seeds or its key. */
    char ignored_join[HS_IGNORED_NAME_SIZE], ignored_key[HS_IGNORED_NAME_SIZE];
    uint32_t cluster_databases; /* always 1 */
    enum hs_endpoint_type endpoint_type;
    bool require_full_coverage, allow_reads_when_down, allow_pubsubshard_when_down;
    uint32_t replica_validity_factor, migration_barrier;
    enum hs_no_failover replica_no_failover;
    bool allow_replica_migration;
    uint64_t link_sendbuf_limit;
    /* TLS; "" for a file that is not set */
    bool tls_cluster, tls_prefer_server_ciphers, tls_session_caching;
    enum hs_tls_auth tls_auth_clients;
    char tls_cert_file[HS_PATH_MAX], tls_key_file[HS_PATH_MAX], tls_key_file_pass[513];
    char tls_client_cert_file[HS_PATH_MAX], tls_client_key_file[HS_PATH_MAX];
    char tls_client_key_file_pass[513];
    char tls_ca_cert_file[HS_PATH_MAX], tls_ca_cert_dir[HS_PATH_MAX];
    char tls_protocols[128], tls_ciphers[1024], tls_ciphersuites[1024];
    char tls_peer_names[1024]; /* separated by spaces */
    uint32_t tls_session_cache_size, tls_session_cache_timeout;
    /* named clusters and fleets; "" for a text that is not set */
    char cluster_name[64], fleet[64], key_file[HS_PATH_MAX];
    uint32_t reap_after_s;
    uint32_t hold_down_s;
    uint32_t change_rate;
    uint32_t restart_grace_ms;
    bool restart_on_terminate;
    struct hs_conf_share tolerate_failed;
    uint32_t gossip_interval_ms, linger_ms;
    bool admit_unnamed;
    /* service discovery */
    uint32_t service_hold_s;
    bool service_prefer_zone;
    uint16_t dns_port; /* 0: no DNS server */
    uint32_t dns_ttl_s;
    char dns_bind[HS_DNS_BIND_MAX * (HS_IP_LEN + 1)], dns_domain[128];
    uint16_t consul_port; /* 0: no Consul API */
    char consul_bind[HS_DNS_BIND_MAX * (HS_IP_LEN + 1)];
    bool consul_register, replace_on_reuse;
    enum hs_consul_kv consul_kv;
    struct hs_ranges consul_register_from;
    char consul_token_file[HS_PATH_MAX], consul_service_dir[HS_PATH_MAX]; /* "" for none */
    /* guarding a cluster */
    struct hs_conf_host join[HS_JOIN_MAX];
    uint32_t join_n;
    struct hs_conf_host monitor[HS_JOIN_MAX]; /* seeds of a cluster to follow from outside */
    uint32_t monitor_n;
    bool watch_only; /* raw value: use hs_conf_watches_only() */
    enum hs_guard_mode guard;
    uint32_t guard_quorum; /* 0: a majority of the guards known */
    char guard_zone[256], guard_auth_user[256], guard_auth_pass[513];
    struct hs_ranges guard_auth_networks; /* see hs_conf_guard_auth_allows() */
    uint32_t guard_silent_after_ms;       /* 0: only the servers fail over a silent master */
    uint32_t guard_restart_grace_ms;
    char guard_fence_script[HS_PATH_MAX];
    uint32_t guard_block_period_s, guard_max_failovers; /* per-node cooldown; limit per minute */
    /* the host agent */
    uint16_t agent_for[HS_AGENT_FOR_MAX]; /* client ports of the local servers */
    uint32_t agent_for_n;
    enum hs_agent_fence agent_fence;
    uint32_t agent_lease_ms;
    /* hearsay-specific directives */
    uint32_t nodes_max;        /* cluster-nodes-max: the largest cluster to prepare for */
    uint32_t maxclients_asked; /* if the limit of open files has lowered it, otherwise 0 */
    uint32_t reactors;         /* 0: one per core, minus one for the owner thread */
    uint32_t io_threads;       /* the Redis directive; a hint if reactors is 0 */
    bool inline_reactor, cpu_pinning, sandbox;
    char notification_script[HS_PATH_MAX]; /* "" for none */
    struct hs_ranges bus_allow;
    uint32_t links_per_address; /* inbound bus links; 0: nodes_max */
    bool verify_node_id;        /* tls-cluster-verify-node-id */
    uint16_t metrics_port;      /* 0: no metrics over HTTP */
    char metrics_bind[HS_IP_LEN];
    char metrics_user[256], metrics_password[513]; /* "": no authentication */
    bool metrics_tls;
    enum hs_io_backend io_backend;
    enum hs_zone_bbr zone_bbr;
    /* At start; the topology has the services in effect. Last, for hs_conf_copy(). */
    struct hs_conf_services services;
};

/* Where a value was set. `file` is a 1-based index into hs_conf_result.files, or 0. */
struct hs_conf_place {
    uint32_t file, line;
    bool is_set;
};

/* An ignored directive that restricts access, or the command that a rename-command hides. */
struct hs_conf_restriction {
    char name[HS_IGNORED_NAME_SIZE];
    struct hs_conf_place at;
};

enum { HS_CONF_NEEDS_MAX = 14, HS_CONF_RENAMED_MAX = 17 };

enum hs_conf_mode {
    HS_CONF_RUN,
    HS_CONF_HELP,
    HS_CONF_VERSION,
    HS_CONF_CHECK,
    HS_CONF_EXPLAIN,
    HS_CONF_RELOAD
};

enum { HS_REAL_PATH_MAX = 4096 }; /* the kernel's PATH_MAX */
/* Beyond these limits, warnings are dropped or truncated, and messages omit the location. */
enum { HS_CONF_WARNINGS_MAX = 64, HS_CONF_WARNING_LEN = 800 };
enum { HS_CONF_FILES_MAX = 16, HS_CONF_FILE_LEN = 512, HS_CONF_ROWS_MAX = 160 };

/* The outcome of hs_conf_load(). */
struct hs_conf_result {
    enum hs_conf_mode mode;
    int32_t reload_pid;
    uint32_t explain_nodes;
    struct hs_conf_workload workload;
    char file[HS_REAL_PATH_MAX]; /* absolute, "" if none */
    bool is_from_pipe;           /* the file cannot be read again */
    char ignored[4096];          /* names of ignored data-store directives, once each */
    /* Accepted settings that may not have the expected effect, with their locations. */
    char warnings[HS_CONF_WARNINGS_MAX][HS_CONF_WARNING_LEN];
    uint32_t warnings_n;
    char warned[256]; /* directives that already have a warning */
    char files[HS_CONF_FILES_MAX][HS_CONF_FILE_LEN];
    uint32_t files_n;
    struct hs_conf_place places[HS_CONF_ROWS_MAX]; /* where each directive was set */
    struct hs_conf_place users[HS_USERS_MAX];      /* where each ACL user was defined */
    struct hs_conf_restriction needs[HS_CONF_NEEDS_MAX], renamed[HS_CONF_RENAMED_MAX];
    struct hs_conf_place login_mark; /* CONFIG REWRITE's comment that it left the password out */
    char why[1024];                  /* the error: file, line, offending text, nearest name */
};

void hs_conf_defaults(struct hs_conf *c);

/* argv as main() got it: [CONFIG_FILE] [--directive value ...]; "-" reads
 * standard input; `include` is followed. 0, or -1 with r->why. */
int hs_conf_load(struct hs_conf *c, int argc, char **argv, struct hs_conf_result *r);
/* Hides the secret values of a command line from hs_arguments_copy() in the process list. */
void hs_conf_hide_secrets(int argc, char **argv);

/* The command line, and what its files said when they were last read. A reload and a rewrite both
 * change `read`, so the caller runs only one of them at a time. */
struct hs_conf_source {
    int argc;
    char **argv;
    struct hs_conf read; /* begins as the result of hs_conf_load() */
};

/* The command line and its files, as they are on disk. */
struct hs_conf_files {
    struct hs_conf conf;
    struct hs_conf_result loaded;
};

/* Reads the files again. Refuses a main file that has lost all directives, and another `fleet`. On
 * failure, sets disk->loaded.why. */
bool hs_conf_read(const struct hs_conf_source *s, struct hs_conf_files *disk);
/* Also checks the result, as a start would. */
bool hs_conf_reload(const struct hs_conf_source *s, struct hs_conf_files *disk);

struct hs_conf_changes {
    const struct hs_conf *read;
    const struct hs_conf_files *disk;
    uint32_t clients_max; /* the size of the client tables */
    void (*report)(void *ctx, const char *directive, const char *sentence);
    void *ctx;
};

/* Applies the edits of live directives and users to `next`, which begins as the running
 * configuration. Reports each edit that needs a restart. Services and tags are left to the caller.
 * On failure, sets `why`, and `next` must be discarded. */
bool hs_conf_take_edits(const struct hs_conf_changes *x, struct hs_conf *next, char *why,
                        size_t why_n);
/* Records the files as read, except for the edits that are not in effect in `running`. */
void hs_conf_note_read(struct hs_conf_source *source, const struct hs_conf *disk,
                       const struct hs_conf *running);
/* Whether directive i has different values. */
bool hs_conf_differs(const struct hs_conf *a, const struct hs_conf *b, uint32_t i);

/* Appends a warning to r->warnings, prefixed with the location `at`. */
void hs_conf_warn(struct hs_conf_result *r, const struct hs_conf_place *at, const char *text);
/* Sets r->why in the same way. Returns false. */
bool hs_conf_refuse(struct hs_conf_result *r, const struct hs_conf_place *at, const char *text);

/* Whether a file or the command line set the directive, even to its default. */
bool hs_conf_was_set(const struct hs_conf_result *r, const char *name);

/* Checks rules that span directives, such as port collisions, and that paths are usable. Returns 0,
 * or -1 with the error and its location, if r has one, in `why`. */
int hs_conf_check(const struct hs_conf *c, const struct hs_conf_result *r, char *why, size_t why_n);

/* The subset of hs_conf_check() that needs no file access, for CONFIG SET. */
int hs_conf_check_values(const struct hs_conf *c, char *why, size_t why_n);

/* Makes a path absolute, for error messages. */
void hs_conf_full_path(const char *path, char *buf, size_t n);

/* Whether this node belongs to the guards' own gossip cluster, and never to the servers'. */
static inline bool hs_conf_is_outside(const struct hs_conf *c)
{
    return c->monitor_n > 0 || c->agent_for_n > 0;
}

static inline bool hs_conf_is_fleet(const struct hs_conf *c)
{
    return c->fleet[0] != '\0';
}

static inline bool hs_conf_has_key(const struct hs_conf *c)
{
    return c->key_file[0] != '\0';
}

/* The cluster's name as the bus carries it; 0 for none. */
uint32_t hs_conf_name_hash(const struct hs_conf *c);

/* The client port, if that is not the default but a seed has the default port. Otherwise 0. */
uint16_t hs_conf_port_unlike_seed(const struct hs_conf *c);

/* Takes the next address from a list such as dns_bind. False at the end. */
bool hs_conf_next_address(const char **list, char ip[HS_IP_LEN], bool *is_optional);
static inline bool hs_conf_is_loopback(const char *ip)
{
    return strncmp(ip, "127.", strlen("127.")) == 0 || strcmp(ip, "::1") == 0;
}

/* Whether a port with such a list of addresses accepts connections to `ip`. */
bool hs_conf_binds(const char *list, const char *ip);
/* This node's address for services, until a peer reports the real address. */
const char *hs_conf_lone_ip(const struct hs_conf *c);

/* Whether this node may use the sparse mesh. A certificate proves who sent a frame, but not who
 * wrote a relayed record or vote. */
static inline bool hs_conf_may_relay(const struct hs_conf *c)
{
    return c->cluster_mesh == HS_CLUSTER_MESH_AUTO && !c->verify_node_id;
}

/* A guard, monitor or agent also needs its keys to reach servers that use TLS for clients only. */
static inline bool hs_conf_dials_tls(const struct hs_conf *c)
{
    return (c->guard != HS_GUARD_NO || hs_conf_is_outside(c)) && c->tls_cert_file[0] != '\0' &&
           c->tls_key_file[0] != '\0' &&
           (c->tls_ca_cert_file[0] != '\0' || c->tls_ca_cert_dir[0] != '\0');
}

static inline bool hs_conf_has_tls(const struct hs_conf *c)
{
    return c->tls_port != 0 || c->tls_cluster || hs_conf_dials_tls(c);
}

/* Like an assignment, but skips the unused parts of `users` and `services`. */
static inline void hs_conf_copy(struct hs_conf *to, const struct hs_conf *from)
{
    size_t users_off = offsetof(struct hs_conf, users), rest_off = users_off + HS_USERS_LEN;
    memcpy(to, from, users_off + strlen(from->users) + 1);
    size_t end_off = offsetof(struct hs_conf, services.fields.p) + from->services.fields.n;
    memcpy((char *)to + rest_off, (const char *)from + rest_off, end_off - rest_off);
}

/* The cluster's name, where Consul's clients expect a datacenter. */
static inline const char *hs_conf_datacenter(const struct hs_conf *c)
{
    return c->fleet[0] != '\0' ? c->fleet : c->cluster_name[0] != '\0' ? c->cluster_name : "dc1";
}

/* Where the cluster bus listens: cluster-port, or 10000 above the client port. */
static inline uint16_t hs_conf_bus_port(const struct hs_conf *c)
{
    uint16_t base = c->tls_cluster ? c->tls_port : c->port;
    return c->cluster_port != 0 ? c->cluster_port : (uint16_t)(base + HS_BUS_PORT_OFFSET);
}

/* Whether this node never has slots, a master or replicas. */
static inline bool hs_conf_watches_only(const struct hs_conf *c)
{
    return c->watch_only || hs_conf_is_fleet(c) || c->guard != HS_GUARD_NO || hs_conf_is_outside(c);
}

/* Whether bus-allow admits a link from this address. Loopback is always admitted. */
bool hs_conf_bus_allows(const struct hs_conf *c, const char *ip);

/* Whether a node with this bus-allow may connect to the bus at this numeric address. Only an
 * explicit list restricts that, and never for this host. May cost a few system calls. */
bool hs_conf_may_dial(const struct hs_ranges *bus_allow, const char *ip);

/* Whether client-allow admits a client of any port from this address. Loopback is always admitted.
 */
struct sockaddr;
bool hs_conf_client_allows(const struct hs_conf *c, const struct sockaddr *peer);

/* Whether guard-auth-networks lets the servers' credentials go to this numeric address.
 * Loopback must be listed too, or be covered by 'private'. */
bool hs_conf_guard_auth_allows(const struct hs_conf *c, const char *ip);

/* Whether consul-register-from admits writes from this address. Loopback is always admitted. */
bool hs_conf_consul_allows(const struct hs_conf *c, const char *ip);

struct hs_conf_http_request {
    const char *host, *version; /* `host` is NULL without a Host header */
    uint16_t port;              /* at which the request has arrived */
    const char *(*header)(void *connection, const char *name); /* NULL for a missing header */
    void *connection;
};

#define HS_REBOUND_TEXT \
    "a browser has used an unknown host name. Use localhost or an IP address, or make the " \
    "reverse proxy send such an address as Host"

/* Whether the request may come from a web page whose name resolves to this host (DNS rebinding). A
 * reverse proxy is responsible for the names that it serves. */
bool hs_conf_may_be_rebound(const struct hs_conf *c, const struct hs_conf_http_request *q);

/* ---- CONFIG GET and SET ---- */

uint32_t hs_conf_count(void);
const char *hs_conf_name(uint32_t i);
/* The value as CONFIG GET prints it. Returns its length, cut to n - 1. */
size_t hs_conf_get(const struct hs_conf *c, uint32_t i, char *buf, size_t n);
/* The directive of that name (any case, old spellings too), or HS_NIL. */
uint32_t hs_conf_find(const char *name, size_t n);
bool hs_conf_is_live(uint32_t i); /* whether CONFIG SET may change directive i */
bool hs_conf_is_tls(uint32_t i);  /* whether setting directive i reloads the TLS files */
/* Whether the name is a data-store directive, which is accepted anywhere and has no effect. */
bool hs_conf_is_ignored(const char *name, size_t n);
/* Enumerates the data-store directives for which CONFIG GET reports a constant, because tools
 * expect an answer. Returns the i-th name, or NULL after the last. */
const char *hs_conf_fixed(uint32_t i, const char **value);
/* Returns 0, or -1 with the Redis error text in `why`. */
int hs_conf_set(struct hs_conf *c, uint32_t i, const char *value, size_t n, char *why,
                size_t why_n);

/* ---- users ---- */

enum {
    HS_USER_NAME_LEN = 128,
    HS_USER_PART_LEN = 16384,
    HS_HASH_LEN = 65, /* SHA-256 in hexadecimal */
};

enum hs_user_part {
    HS_USER_FLAGS,
    HS_USER_PASSWORDS, /* as hashes */
    HS_USER_KEYS,
    HS_USER_CHANNELS,
    HS_USER_COMMANDS, /* +@all or -@all, then exceptions; the last matching rule wins */
    HS_USER_SELECTORS,
    HS_USER_PARTS
};

enum { HS_USER_LEN = HS_USER_PARTS * HS_USER_PART_LEN + 32 };

/* A parsed ACL user. Each part is a space-separated list. */
struct hs_user {
    bool is_on;
    bool takes_more_keys; /* after %RW~*, the servers accept further patterns */
    char part[HS_USER_PARTS][HS_USER_PART_LEN];
};

/* The rules of a user in c->users, up to the end of the line; NULL if there are none. */
const char *hs_conf_user(const struct hs_conf *c, const char *name, size_t n);
/* Returns false, with *u reset, if the user does not exist. "default" always exists: without
 * explicit rules it has all permissions, and requirepass as its password. */
bool hs_user_get(const struct hs_conf *c, const char *name, size_t n, struct hs_user *u);
/* Sets the state of a new user: disabled, with no permissions. */
void hs_user_reset(struct hs_user *u);
/* Applies one ACL SETUSER rule. Returns NULL, or the Redis error text with *u unchanged. The caller
 * validates command names. */
const char *hs_user_rule(struct hs_user *u, const char *rule, size_t n);
/* Replaces all of the user's passwords. "" means nopass. */
void hs_user_password(struct hs_user *u, const char *password);
/* Formats the user as ACL LIST does. Returns the length. */
size_t hs_user_text(const struct hs_user *u, char text[HS_USER_LEN]);
/* Adds or replaces a user. Returns NULL or an error text. */
const char *hs_user_put(struct hs_conf *c, const char *name, size_t n, const struct hs_user *u);
void hs_user_drop(struct hs_conf *c, const char *name, size_t n);
/* The SHA-256 hash of a password, as Redis displays it. */
void hs_conf_hash(const char *p, size_t n, char hex[HS_HASH_LEN]);

/* ---- CONFIG REWRITE ---- */

/* The main file's text with the values of c; hs_free() it. Secrets that `disk` has from flags and
 * from other files stay out. NULL with `why` if such a file's secret has changed, if the text does
 * not load, or without memory. */
char *hs_conf_rewrite_text(const struct hs_conf *c, const struct hs_conf_files *disk,
                           const char *text, size_t n, size_t *out_n, char *why, size_t why_n);
/* Saves the running values in the main file, atomically, and keeps each edit that is not in effect
 * yet. On failure, sets `why` and changes nothing. */
bool hs_conf_rewrite(struct hs_conf_source *s, const struct hs_conf *running, char *why,
                     size_t why_n);

/* --help and --version, to standard output. */
void hs_conf_print_help(void);
void hs_conf_print_version(void);
/* The generated part of docs/reference/configuration.md, to standard output. */
void hs_conf_print_reference(void);

#endif
