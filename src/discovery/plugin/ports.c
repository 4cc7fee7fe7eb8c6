/* ports.c - opens dns-port and consul-port, and counts the descriptors that discovery needs. */
#include "discovery_int.h"

#include <inttypes.h>
#include <unistd.h>

enum {
    READERS = 5, /* the checks, their limits, DNS, the Consul API and its renderer */
    FDS_DNS = HS_DNS_CLIENTS_MAX + 2 * HS_DNS_BIND_MAX + 3,
    FDS_PER_CHECK = 3,       /* the socket, and a pair for a name's look-up */
    CONSUL_CLIENTS_MIN = 64, /* consul-port has more connections if the limit allows */
    FDS_CONSUL = CONSUL_CLIENTS_MIN + HS_DNS_BIND_MAX + 4,
};

/* The checks have a resolver, and the Consul API has a renderer. DNS has one thread for each
 * address, and one for TCP. */
static uint32_t threads_of(const struct hs_conf *c, bool has_checks)
{
    char ip[HS_IP_LEN];
    bool is_optional;
    uint32_t n = 2U * has_checks + 2U * (c->consul_port != 0) + (c->dns_port != 0);
    for (const char *at = c->dns_bind;
         c->dns_port != 0 && hs_conf_next_address(&at, ip, &is_optional);)
        n++;
    return n;
}

bool discovery_may_announce_api(const struct hs_conf *c)
{
    char ip[HS_IP_LEN];
    bool is_optional;
    for (const char *at = c->consul_bind;
         c->consul_port != 0 && hs_conf_next_address(&at, ip, &is_optional);)
        if (!hs_conf_is_loopback(ip))
            return true;
    return false;
}

void discovery_add_needs(const struct hs_conf *c, struct hs_plugin_needs *sum)
{
    bool may_grow = c->consul_register || c->consul_service_dir[0] != '\0';
    size_t checks_n = hs_fields_count(hs_fields_of(&c->services.fields), "check=");
    if (may_grow) { /* few members have more checks, so those lower no other setting */
        checks_n = (size_t)hs_max((int64_t)checks_n, HS_NARROW_CHECKS_MAX);
        sum->optional_fds += FDS_PER_CHECK * (uint32_t)(HS_CHECKS_MAX - checks_n);
    }
    sum->readers += READERS;
    sum->threads += threads_of(c, checks_n > 0 || discovery_may_announce_api(c));
    sum->fds += FDS_PER_CHECK * (uint32_t)checks_n;
    if (c->dns_port != 0)
        sum->fds += FDS_DNS;
    if (c->consul_port != 0) {
        sum->fds += FDS_CONSUL;
        sum->optional_fds += HS_CONSUL_CONNECTIONS_MAX - CONSUL_CLIENTS_MIN;
    }
}

static uint32_t consul_connections(const struct hs_server *s)
{
    uint64_t n = CONSUL_CLIENTS_MIN + s->optional_fds;
    if (n >= HS_CONSUL_CONNECTIONS_MAX)
        return HS_CONSUL_CONNECTIONS_MAX;
    hs_log(HS_LOG_WARNING,
           "consul-port serves %" PRIu64 " connections instead of %d: the limit of open files is "
           "%" PRIu64 ". Raise 'ulimit -n'.",
           n, HS_CONSUL_CONNECTIONS_MAX, s->fds_max);
    return (uint32_t)n;
}

static int listen_dns_at(struct hs_server *s, const char *ip)
{
    int udp = s->listen(s, (struct hs_listening){ip, s->conf->dns_port, .is_datagram = true});
    if (udp < 0)
        return udp;
    int tcp = s->listen(s, (struct hs_listening){.ip = ip, .port = s->conf->dns_port});
    if (tcp >= 0)
        return hs_dns_listen(discovery.dns, udp, tcp);
    close(udp);
    return tcp;
}

static int listen_consul_at(struct hs_server *s, const char *ip)
{
    int fd = s->listen(s, (struct hs_listening){.ip = ip, .port = s->conf->consul_port});
    return fd < 0 ? fd : hs_consul_listen(discovery.consul, fd);
}

/* `stem` begins the names of the port's two directives. */
static int listen_on_all(struct hs_server *s, const char *title, const char *stem,
                         const char *addresses, uint16_t port,
                         int (*listen_at)(struct hs_server *s, const char *ip))
{
    char ip[HS_IP_LEN] = "";
    bool is_optional, is_bound = false;
    while (hs_conf_next_address(&addresses, ip, &is_optional)) {
        int err = listen_at(s, ip);
        if (err != 0 && !(is_optional && hs_server_lacks_address(err)))
            return hs_server_fail(
                s, HS_EXIT_REFUSED,
                "Cannot listen on %s, %s port %u: %s. Check '%s-bind' and '%s-port'.", ip, title,
                (unsigned)port, strerror(-err), stem, stem);
        is_bound = is_bound || err == 0;
    }
    return is_bound ? HS_EXIT_OK
                    : hs_server_fail(s, HS_EXIT_REFUSED,
                                     "No address of '%s-bind' exists on this host.", stem);
}

static int listen_dns(struct hs_server *s)
{
    const struct hs_conf *c = s->conf;
    if (c->dns_port == 0)
        return HS_EXIT_OK;
    discovery.dns = hs_dns_create(c->dns_domain, s->snapshot, hs_server_readers(s, 1));
    if (discovery.dns == NULL)
        return hs_server_fail(s, HS_EXIT_REFUSED, "Not enough memory for the DNS server.");
    return listen_on_all(s, "DNS", "dns", c->dns_bind, c->dns_port, listen_dns_at);
}

static int listen_consul(struct hs_server *s)
{
    const struct hs_conf *c = s->conf;
    if (c->consul_port == 0)
        return HS_EXIT_OK;
    discovery.consul = hs_consul_create(s->snapshot, hs_server_readers(s, HS_CONSUL_READERS),
                                        consul_connections(s));
    if (discovery.consul == NULL)
        return hs_server_fail(s, HS_EXIT_REFUSED,
                              "Not enough memory or open files for consul-port.");
    s->on_change = hs_consul_wake(discovery.consul);
    return listen_on_all(s, "Consul", "consul", c->consul_bind, c->consul_port, listen_consul_at);
}

int discovery_open(struct hs_server *s)
{
    discovery.checks_reader = hs_server_readers(s, 1);
    discovery.limits_reader = hs_server_readers(s, 1);
    int code = listen_dns(s);
    if (code == HS_EXIT_OK)
        code = listen_consul(s);
    return code == HS_EXIT_OK ? discovery_load_consul_files(s) : code;
}

void discovery_log_ports(const struct hs_conf *c)
{
    if (c->dns_port != 0)
        hs_log(HS_LOG_NOTICE, "DNS: port %u, domain %s", (unsigned)c->dns_port, c->dns_domain);
    if (c->consul_port != 0)
        hs_log(HS_LOG_NOTICE, "Consul API: port %u, datacenter %s, registration %s",
               (unsigned)c->consul_port, hs_conf_datacenter(c), c->consul_register ? "on" : "off");
}
