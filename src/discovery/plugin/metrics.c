/* metrics.c - the metrics of the DNS server and the Consul API. They are zero without a port. */
#include "discovery_int.h"

#define REPLIES(code) \
    HS_COUNTER("hearsay_dns_replies_total", "", "code=\"" code "\"", code, 0, \
               "DNS replies by response code. formerr counts malformed queries.")

#define LIMITED(limit) \
    HS_COUNTER("hearsay_consul_limited_total", "", "limit=\"" limit "\"", limit, 0, \
               "Clients of consul-port that got status 429 or were disconnected, by limit.")

static const char *dns_name(uint32_t i)
{
    return hs_dns_counter_name((enum hs_dns_counter)i);
}

static bool read_dns(const struct hs_status_report *h, uint64_t *v)
{
    (void)h;
    for (enum hs_dns_counter i = 0; discovery.dns != NULL && i < HS_DNS_COUNTERS; i++)
        v[i] = hs_dns_value(discovery.dns, i);
    return true;
}

static const struct hs_metric dns_rows[] = {
    REPLIES("noerror"),
    REPLIES("formerr"),
    REPLIES("servfail"),
    REPLIES("nxdomain"),
    REPLIES("notimp"),
    REPLIES("refused"),
    HS_COUNTER(
        "hearsay_dns_dropped_total", "", "", "dropped", 0,
        "DNS messages that got no reply: too short, too long, no query, or not deliverable."),
    HS_COUNTER("hearsay_dns_overflowed_total", "", "", "overflowed", 0,
               "DNS queries that the kernel dropped from a full UDP receive buffer. A kept socket "
               "keeps its count over a restart."),
    HS_COUNTER("hearsay_dns_unresolved_total", "", "", "unresolved", 0,
               "DNS replies that lack the address of an instance's host name, because its look-up "
               "has failed, is late, or has found no room."),
    HS_COUNTER("hearsay_dns_truncated_total", "", "", "truncated", 0,
               "DNS replies that had no room for all instances."),
    HS_COUNTER(
        "hearsay_dns_clients_evicted_total", "", "", "evicted", 0,
        "TCP clients of the DNS server that were idle for 10 s, or displaced by a new client."),
    {0},
};

static const char *consul_name(uint32_t i)
{
    return hs_consul_counter_name((enum hs_consul_counter)i);
}

static bool read_consul(const struct hs_status_report *h, uint64_t *v)
{
    (void)h;
    for (enum hs_consul_counter i = 0; discovery.consul != NULL && i < HS_CONSUL_COUNTERS; i++)
        v[i] = hs_consul_value(discovery.consul, i);
    return true;
}

static const struct hs_metric consul_rows[] = {
    LIMITED("connections"), LIMITED("queries"), LIMITED("bodies"), LIMITED("replies"), {0},
};

const struct hs_metric_group discovery_metrics[] = {
    {dns_rows, HS_METRICS_SERVICES, "", HS_DNS_COUNTERS, dns_name, read_dns},
    {consul_rows, HS_METRICS_SERVICES, "", HS_CONSUL_COUNTERS, consul_name, read_consul},
    {0},
};
