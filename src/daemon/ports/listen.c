/* listen.c - the ports: the bus and the clients on the same addresses. */
#include "daemon_int.h"

#include <errno.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { ADDRESS_N = HS_IP_LEN + IF_NAMESIZE }; /* fe80::1%eth0 */

struct endpoint {
    enum hs_listen kind;
    uint16_t port;
    const char *what, *directive;
};

static int refuse(const struct daemon *d, const struct endpoint *e, const char *ip, int err)
{
    if (err == -EADDRINUSE)
        return daemon_fail(
            d, DAEMON_REFUSED,
            "The %s %u is in use on %s. Stop the process that uses the port, or change "
            "'%s'.",
            e->what, (unsigned)e->port, ip, e->directive);
    if (err == -ENODEV)
        return daemon_fail(d, DAEMON_REFUSED,
                           "Cannot listen on %s: this host has no such interface. Correct 'bind'; "
                           "'ip link' lists them.",
                           ip);
    return daemon_fail(d, DAEMON_REFUSED, "Cannot listen on %s, %s %u: %s. Check 'bind' and '%s'.",
                       ip, e->what, (unsigned)e->port, strerror(-err), e->directive);
}

/* The bus port is not kept for the next process: its refusals tell the other nodes of a crash. */
static int listen_at(struct daemon *d, const struct endpoint *e, const char *ip)
{
    struct hs_listening l = {ip, e->port, .backlog = (int)d->conf.tcp_backlog};
    bool is_kept = e->kind != HS_LISTEN_BUS && daemon_keeps_sockets(&d->conf);
    int fd = daemon_socket(d, &l, is_kept);
    return fd < 0 ? fd : hs_net_listen(d->net, fd, e->kind, is_kept);
}

int daemon_open_port(struct daemon *d, struct hs_listening l)
{
    l.backlog = SOMAXCONN;
    return daemon_socket(d, &l, daemon_keeps_sockets(&d->conf));
}

/* The address of an entry of 'bind'. Of a name it is the first IPv4 address, which
 * is what stock servers listen on. 0, or a code of getaddrinfo(). */
static int resolve(const char *name, char ip[ADDRESS_N])
{
    const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    if (strcmp(name, "*") == 0)
        name = "0.0.0.0";
    else if (strcmp(name, "::*") == 0)
        name = "::";
    snprintf(ip, ADDRESS_N, "%.*s", ADDRESS_N - 1, name);
    if (hs_wire_ip_valid(name) || strchr(name, '%') != NULL)
        return 0;
    int err = getaddrinfo(name, NULL, &hints, &found);
    if (err != 0)
        return err;
    err = getnameinfo(found->ai_addr, found->ai_addrlen, ip, ADDRESS_N, NULL, 0, NI_NUMERICHOST);
    freeaddrinfo(found);
    return err;
}

static int listen_on_all(struct daemon *d, const struct endpoint *e)
{
    uint32_t bound = 0;
    for (uint32_t i = 0; i < d->conf.bind_n; i++) {
        char ip[ADDRESS_N];
        const char *name = d->conf.bind[i];
        bool optional = name[0] == '-';
        int unknown = resolve(name + optional, ip);
        if (unknown != 0 && optional)
            continue;
        if (unknown != 0)
            return daemon_fail(d, DAEMON_REFUSED,
                               "The name '%s' of 'bind' has no IPv4 address (%s). Correct it, or "
                               "use an address of this host.",
                               name, gai_strerror(unknown));
        int err = listen_at(d, e, ip);
        if (err == 0)
            snprintf(d->bound_ips[bound++], HS_IP_LEN, "%.*s", HS_IP_LEN - 1, ip);
        else if (!optional || !hs_server_lacks_address(err))
            return refuse(d, e, ip, err);
    }
    d->bound_n = bound;
    if (bound > 0)
        return DAEMON_OK;
    return daemon_fail(d, DAEMON_REFUSED,
                       "None of the addresses of 'bind' exists on this host, so the %s %u could "
                       "not be opened.",
                       e->what, (unsigned)e->port);
}

static int listen_unix(struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    if (c->unixsocket[0] == 0 || d->skips_unixsocket)
        return DAEMON_OK;
    int err = hs_net_listen_unix(d->net, c->unixsocket, c->unixsocketperm);
    if (err != 0)
        return daemon_fail(d, DAEMON_REFUSED,
                           "Cannot listen on the socket '%s': %s. Check 'unixsocket'.",
                           c->unixsocket, strerror(-err));
    daemon_own_file(&d->unixsocket, c->unixsocket);
    return DAEMON_OK;
}

static int listen_metrics(struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    if (c->metrics_port == 0)
        return DAEMON_OK;
    struct hs_http_conf conf = {.conf = c,
                                .snapshot = d->snapshot,
                                .reader = daemon_reader(d, READER_HTTP),
                                .render_reader = daemon_reader(d, READER_RENDER_HTTP),
                                .net = d->net,
                                .admin = d->admin,
                                .status = d->status,
                                .tls = d->tls,
                                .watch = d->watch};
    struct endpoint e = {.port = c->metrics_port, "metrics port", "metrics-port"};
    int err = conf.fd = daemon_open_port(
        d, (struct hs_listening){c->metrics_bind, c->metrics_port, .is_dual_stack = true});
    if (conf.fd >= 0 && (d->metrics = hs_http_create(&conf, &err)) != NULL)
        return DAEMON_OK;
    if (conf.fd >= 0)
        close(conf.fd);
    if (err == -EADDRINUSE)
        return refuse(d, &e, c->metrics_bind, err);
    return daemon_fail(d, DAEMON_REFUSED,
                       "Cannot listen on %s, metrics port %u: %s. Check 'metrics-bind' and "
                       "'metrics-port'.",
                       c->metrics_bind, (unsigned)c->metrics_port, strerror(-err));
}

int daemon_listen(struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    struct endpoint client = {HS_LISTEN_CLIENT, c->port, "client port", "port"};
    struct endpoint client_tls = {HS_LISTEN_CLIENT_TLS, c->tls_port, "TLS client port", "tls-port"};
    struct endpoint bus = {HS_LISTEN_BUS, hs_conf_bus_port(c), "cluster bus port",
                           c->cluster_port != 0 ? "cluster-port"
                           : c->tls_cluster     ? "tls-port' or 'cluster-port"
                                                : "port' or 'cluster-port"};
    int code = DAEMON_OK;
    if (client.port != 0)
        code = listen_on_all(d, &client);
    if (code == DAEMON_OK && client_tls.port != 0)
        code = listen_on_all(d, &client_tls);
    if (code == DAEMON_OK)
        code = listen_on_all(d, &bus);
    if (code == DAEMON_OK)
        hs_net_dial_from(d->net, daemon_source_address(d));
    if (code == DAEMON_OK)
        code = listen_unix(d);
    return code;
}

int daemon_listen_last(struct daemon *d)
{
    int code = listen_metrics(d);
    if (code == DAEMON_OK)
        daemon_sockets_release(d);
    return code;
}
