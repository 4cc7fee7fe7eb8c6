/* Rules that no single directive can check. Each message says what collides and
 * which directive to change, and begins with where that one was set. */
#include "conf_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    /* The protocol's clock ticks every 100 ms: below that a node is suspected
     * before the next ping can leave. */
    NODE_TIMEOUT_MIN_MS = 100,
};

struct complaint {
    const struct hs_conf_result *r; /* NULL: the values are from no file */
    char *why;
    size_t n;
};

__attribute__((format(printf, 3, 4))) static int
complain(const struct complaint *to, const char *directive, const char *fmt, ...)
{
    struct hs_buffer out = hs_buffer_fixed(to->why, to->n);
    uint32_t i = hs_conf_find(directive, strlen(directive));
    HS_ASSERT(i != HS_NIL);
    if (to->r != NULL && to->r->places[i].file != 0)
        hs_buffer_printf(&out, "%s:%" PRIu32 ": ", to->r->files[to->r->places[i].file - 1],
                         to->r->places[i].line);
    va_list ap;
    va_start(ap, fmt);
    hs_buffer_vprintf(&out, fmt, ap);
    va_end(ap);
    return -1;
}

static int check_supported(const struct hs_conf *c, const struct complaint *to)
{
    if (!c->cluster_enabled) {
        return complain(to, "cluster-enabled",
                        "cluster-enabled no: hearsay has no standalone mode; use 'cluster-enabled "
                        "yes' or leave it out");
    }
    return 0;
}

/* Each of the listening ports is somebody else's or its own. */
static int check_bus_port(const struct hs_conf *c, const struct complaint *to)
{
    const char *base_name = c->tls_cluster ? "tls-port" : "port";
    unsigned base = c->tls_cluster ? c->tls_port : c->port;
    if (c->cluster_port == 0 && base == 0) {
        return complain(to, base_name,
                        "%s 0: the bus port cannot be derived from it; set %scluster-port%s",
                        base_name, c->tls_cluster ? "tls-port, or " : "",
                        c->tls_port != 0 ? ", or tls-cluster yes" : "");
    }
    if (c->cluster_port == 0 && base > UINT16_MAX - HS_BUS_PORT_OFFSET) {
        return complain(to, base_name,
                        "%s %u: the bus port would be %u, above 65535; set cluster-port or "
                        "use a port up to %d",
                        base_name, base, base + (unsigned)HS_BUS_PORT_OFFSET,
                        UINT16_MAX - HS_BUS_PORT_OFFSET);
    }
    unsigned bus = hs_conf_bus_port(c);
    const char *name = c->cluster_port != 0 ? "cluster-port" : base_name;
    const char *what = c->cluster_port != 0 ? name : "the bus port";
    if (bus == c->port)
        return complain(to, name, "%s %u is the client port too; they must differ", what, bus);
    if (bus == c->tls_port)
        return complain(to, name, "%s %u is the tls-port too; they must differ", what, bus);
    return 0;
}

static int check_ports(const struct hs_conf *c, const struct complaint *to)
{
    if (c->port == 0 && c->tls_port == 0 && c->unixsocket[0] == '\0')
        return complain(to, "port",
                        "port 0: no client could connect; set port, tls-port or unixsocket");
    if (c->bind_n == 0) {
        return complain(to, "bind",
                        "bind is empty: no other node could connect; use 'bind * -::*' or an "
                        "address of this host");
    }
    if (c->port != 0 && c->port == c->tls_port)
        return complain(to, "tls-port", "tls-port %u is the port too; they must differ",
                        c->tls_port);
    if (check_bus_port(c, to) != 0)
        return -1;
    if (c->metrics_port != 0 && (c->metrics_port == c->port || c->metrics_port == c->tls_port ||
                                 c->metrics_port == hs_conf_bus_port(c))) {
        return complain(to, "metrics-port", "metrics-port %u is the %s port too; they must differ",
                        c->metrics_port, c->metrics_port == hs_conf_bus_port(c) ? "bus" : "client");
    }
    if (c->dns_port != 0 && (c->dns_port == c->port || c->dns_port == c->tls_port ||
                             c->dns_port == c->metrics_port || c->dns_port == hs_conf_bus_port(c)))
        return complain(to, "dns-port",
                        "dns-port %u is another port of this node too; they must differ",
                        c->dns_port);
    if (c->consul_port != 0 &&
        (c->consul_port == c->port || c->consul_port == c->tls_port ||
         c->consul_port == c->metrics_port || c->consul_port == c->dns_port ||
         c->consul_port == hs_conf_bus_port(c)))
        return complain(to, "consul-port",
                        "consul-port %u is another port of this node too; they must differ",
                        c->consul_port);
    if (c->announce_bus_port != 0 && c->announce_bus_port == c->announce_port) {
        return complain(to, "cluster-announce-bus-port",
                        "cluster-announce-bus-port %u is cluster-announce-port too; they must "
                        "differ",
                        c->announce_bus_port);
    }
    return 0;
}

static int check_times(const struct hs_conf *c, const struct complaint *to)
{
    if (c->node_timeout_ms < NODE_TIMEOUT_MIN_MS) {
        return complain(to, "cluster-node-timeout",
                        "cluster-node-timeout %u: the value is in ms, and below %d ms every node "
                        "would be suspected between two pings",
                        c->node_timeout_ms, NODE_TIMEOUT_MIN_MS);
    }
    if (c->ping_interval_ms >= c->node_timeout_ms) {
        return complain(to, "cluster-ping-interval",
                        "cluster-ping-interval %u must be below cluster-node-timeout %u",
                        c->ping_interval_ms, c->node_timeout_ms);
    }
    return 0;
}

static int check_dir(const struct hs_conf *c, const struct complaint *to)
{
    struct stat st;
    char dir[2 * HS_PATH_MAX];
    hs_conf_full_path(c->dir, dir, sizeof(dir));
    if (stat(c->dir, &st) != 0)
        return complain(to, "dir", "dir '%s': %s", dir, strerror(errno));
    if (!S_ISDIR(st.st_mode))
        return complain(to, "dir", "dir '%s' is not a directory", dir);
    if (access(c->dir, hs_conf_is_fleet(c) ? X_OK : W_OK | X_OK) != 0) {
        return complain(to, "dir", "dir '%s': %s; %s must be written there", dir, strerror(errno),
                        c->cluster_config_file);
    }
    return 0;
}

/* It is started from threads that nobody watches: what can be wrong is found now. */
static int check_script(const struct complaint *to, const char *name, const char *path)
{
    struct stat st;
    if (path[0] == '\0')
        return 0;
    if (path[0] != '/')
        return complain(to, name, "%s '%s': give the whole path, starting with '/'", name, path);
    if (stat(path, &st) != 0)
        return complain(to, name, "%s '%s': %s", name, path, strerror(errno));
    if (!S_ISREG(st.st_mode) || access(path, X_OK) != 0)
        return complain(to, name, "%s '%s' is not a program this user may run; chmod +x it", name,
                        path);
    return 0;
}

/* A relative path starts at `dir`. */
static int check_authorities(const struct hs_conf *c, const char *dir, const struct complaint *to)
{
    char path[2 * HS_PATH_MAX];
    struct stat st;
    struct hs_fields f = hs_fields_of(&c->services.fields);
    for (const char *file; (file = hs_fields_next(&f, "ca=")) != NULL;) {
        snprintf(path, sizeof(path), "%s%s%s", file[0] == '/' ? "" : dir, file[0] == '/' ? "" : "/",
                 file);
        if (access(path, R_OK) != 0 || stat(path, &st) != 0)
            return complain(to, "service", "service: ca=%s: %s", path, strerror(errno));
        if (S_ISDIR(st.st_mode))
            return complain(to, "service", "service: ca=%s is a directory; give a PEM file", path);
    }
    return 0;
}

/* What is in the files is for the loader of keys to say. */
static int check_tls(const struct hs_conf *c, const struct complaint *to)
{
    const char *name = c->tls_port != 0 ? "tls-port"
                       : c->tls_cluster ? "tls-cluster"
                                        : "metrics-tls";
    if ((!hs_conf_has_tls(c) && !c->metrics_tls) ||
        (c->tls_cert_file[0] != '\0' && c->tls_key_file[0] != '\0'))
        return 0;
    return complain(to, name, "%s: TLS needs a certificate and its key, and %s is not set", name,
                    c->tls_cert_file[0] == '\0' ? "tls-cert-file" : "tls-key-file");
}

static int check_metrics_user(const struct hs_conf *c, const struct complaint *to)
{
    if ((c->metrics_user[0] == '\0') == (c->metrics_password[0] == '\0'))
        return 0;
    return complain(to, c->metrics_user[0] != '\0' ? "metrics-user" : "metrics-password",
                    "metrics-user and metrics-password go together; %s is not set",
                    c->metrics_user[0] == '\0' ? "metrics-user" : "metrics-password");
}

static int check_agent(const struct hs_conf *c, const struct complaint *to)
{
    if (c->agent_for_n == 0 && c->agent_fence != HS_AGENT_FENCE_NO)
        return complain(to, "agent-fence",
                        "agent-fence needs agent-for with the client ports of the local servers");
    if (c->agent_for_n > 0 && c->guard != HS_GUARD_NO && c->monitor_n == 0)
        return complain(to, "agent-for",
                        "agent-for works only with guards outside the cluster; give this guard "
                        "'monitor' with the address of a server");
    for (uint32_t i = 0; i < c->agent_for_n; i++) {
        uint16_t port = c->agent_for[i];
        if (port == c->port || port == c->tls_port || port == hs_conf_bus_port(c) ||
            port == c->metrics_port)
            return complain(to, "agent-for",
                            "agent-for %u: hearsayd itself would listen on that port; give "
                            "hearsayd another port, such as 'port 7379'",
                            port);
    }
    return 0;
}

static int check_fleet(const struct hs_conf *c, const struct complaint *to)
{
    bool is_member_guard = c->guard != HS_GUARD_NO && !hs_conf_is_outside(c);
    if (hs_conf_has_key(c) && c->tls_cluster)
        return complain(to, "cluster-key-file",
                        "cluster-key-file and tls-cluster both secure the bus; remove one of them");
    if (hs_conf_is_fleet(c) && (c->guard != HS_GUARD_NO || hs_conf_is_outside(c)))
        return complain(
            to, "fleet",
            "fleet: guards, monitors and agents must not be reaped; use cluster-name instead");
    if (is_member_guard && (hs_conf_has_key(c) || c->cluster_name[0] != '\0'))
        return complain(to, "guard",
                        "guard: servers support neither cluster-name nor cluster-key-file; give "
                        "this guard 'monitor' with the address of a server");
    if (hs_conf_is_fleet(c) && !hs_conf_may_relay(c))
        return complain(to, "fleet", "fleet: members relay each other's records; remove '%s'",
                        c->verify_node_id ? "tls-cluster-verify-node-id yes" : "cluster-mesh full");
    if (hs_conf_is_fleet(c) && c->cluster_name[0] == '\0')
        return complain(to, "cluster-name",
                        "cluster-name is empty, but a fleet needs a name; remove cluster-name");
    if (hs_conf_is_fleet(c) && c->announce_ip[0] != '\0' && hs_address_is_wildcard(c->announce_ip))
        return complain(to, "cluster-announce-ip",
                        "cluster-announce-ip %s is a wildcard, which no member can connect to; "
                        "remove it, and this member chooses its address",
                        c->announce_ip);
    if (hs_conf_has_key(c) && c->verify_node_id)
        return complain(to, "tls-cluster-verify-node-id",
                        "tls-cluster-verify-node-id needs certificates, which cluster-key-file "
                        "does not use; remove one of them");
    return 0;
}

/* The directive that shows that all peers are hearsayd nodes, which can use a key. Or NULL. */
static const char *excludes_servers(const struct hs_conf *c)
{
    if (hs_conf_is_fleet(c))
        return "fleet";
    if (hs_conf_is_outside(c))
        return c->monitor_n > 0 ? "monitor" : "agent-for";
    return c->cluster_name[0] != '\0' ? "cluster-name" : NULL;
}

/* Whoever joins reads every broadcast, and can enter a fleet's DNS, disrupt the guards' quorum or
 * claim a slot. --explain opens no port. */
static int check_bus_access(const struct hs_conf *c, const struct complaint *to)
{
    const char *directive = excludes_servers(c);
    if (directive == NULL || hs_conf_has_key(c) || c->tls_cluster || !c->bus_allow.automatic ||
        conf_binds_only_loopback(c) || (to->r != NULL && to->r->mode == HS_CONF_EXPLAIN))
        return 0;
    return complain(to, directive,
                    "%s: without a key, any host that reaches bus port %u could join. Give all "
                    "%s a key from 'hearsayctl keygen' with 'cluster-key-file FILE'. Or name "
                    "the networks that you trust: for all private networks, add the line "
                    "'bus-allow private', or the option --bus-allow private",
                    directive, hs_conf_bus_port(c),
                    hs_conf_is_fleet(c) ? "members" : "hearsayd nodes");
}

static int check_consul(const struct hs_conf *c, const struct complaint *to)
{
    const struct hs_ranges *from = &c->consul_register_from;
    if (c->consul_register && c->consul_port == 0)
        return complain(to, "consul-register", "consul-register needs consul-port, such as 8500");
    if (from->automatic)
        return complain(to, "consul-register-from",
                        "consul-register-from has no 'auto'; give networks such as 172.17.0.0/16");
    if ((from->n > 0 || from->with_private) && !c->consul_register)
        return complain(to, "consul-register-from",
                        "consul-register-from needs 'consul-register yes'");
    return 0;
}

static int check_threads(const struct hs_conf *c, const struct complaint *to)
{
    const char *name = c->reactors != 0 ? "reactors" : "io-threads";
    uint32_t n = c->reactors != 0 ? c->reactors : c->io_threads;
    if (!c->inline_reactor || n == 1)
        return 0;
    return complain(to, "inline-reactor",
                    "inline-reactor yes runs one reactor, but %s is %u; set 'reactors 1' or "
                    "'inline-reactor no'",
                    name, n);
}

static int check_values(const struct hs_conf *c, const struct complaint *to)
{
    if (check_supported(c, to) != 0 || check_ports(c, to) != 0 || check_consul(c, to) != 0)
        return -1;
    if (check_metrics_user(c, to) != 0 || check_agent(c, to) != 0 || check_fleet(c, to) != 0)
        return -1;
    if (check_threads(c, to) != 0 || check_times(c, to) != 0)
        return -1;
    return check_bus_access(c, to);
}

int hs_conf_check_values(const struct hs_conf *c, char *why, size_t why_n)
{
    struct complaint to = {NULL, why, why_n};
    return check_values(c, &to);
}

/* `dir` leads from the current directory to the node's directory. */
static int check_all_but_dir(const struct hs_conf *c, const char *dir, const struct complaint *to)
{
    if (check_values(c, to) != 0 || check_tls(c, to) != 0 || check_authorities(c, dir, to) != 0 ||
        check_script(to, "notification-script", c->notification_script) != 0)
        return -1;
    return check_script(to, "guard-fence-script", c->guard_fence_script);
}

int conf_check_again(const struct hs_conf *c, const struct hs_conf_result *r, char *why,
                     size_t why_n)
{
    return check_all_but_dir(c, ".", &(struct complaint){r, why, why_n});
}

int hs_conf_check(const struct hs_conf *c, const struct hs_conf_result *r, char *why, size_t why_n)
{
    struct complaint to = {r, why, why_n};
    return check_all_but_dir(c, c->dir, &to) != 0 ? -1 : check_dir(c, &to);
}
