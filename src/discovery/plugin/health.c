/* health.c - the health problems of the checks, the DNS server and the Consul API. */
#include "discovery_int.h"

struct discovery_facts {
    struct hs_health_extension extension;
    char overflow[HS_HEALTH_TEXT_LEN]; /* queries that the kernel has dropped, or "" */
    char refusal[384];                 /* a registration that was refused, or "" */
    char host_check[384];              /* a critical check without a service, or "" */
    struct discovery_skipped skipped;
    uint32_t starved_n;
    bool is_consul_full, has_contest;
    struct hs_registry_contest contest;
};

/* A member of an older release has joined, or this node has started with so many instances. */
static void judge_width(const struct hs_health_facts *f, struct hs_health_report *r)
{
    const struct hs_listing *own = f->topo->is_fleet ? hs_topo_listing(f->topo, 0) : NULL;
    const struct hs_topo_node *older =
        own != NULL && !hs_definitions_are_narrow(own->definitions->fields)
            ? discovery_older_member(f->topo)
            : NULL;
    if (older != NULL)
        hs_health_add_cause(
            f, r, HS_HEALTH_DEFINITION_SKIPPED, NULL,
            "Upgrade the older members, or deregister instances here",
            "members of release 2.0.0 or older, such as %.64s, do not get this node's instances, "
            "because they accept only 64 instances, 128 checks and 60 KiB of definitions",
            older->nodename);
}

static void judge(const struct hs_health_extension *x, const struct hs_health_facts *f,
                  struct hs_health_report *r)
{
    const struct discovery_facts *own = (const struct discovery_facts *)x;
    if (own->starved_n > 0)
        hs_health_add(
            f, r, HS_HEALTH_PROBES_UNSENT, NULL,
            "this node cannot send the probes of %u of its checks, so their instances fail after "
            "20 s",
            own->starved_n);
    uint32_t crowded_n = hs_tag_layers_sum(&f->topo->tag_layers).crowded_meta_n;
    if (own->skipped.n == 1)
        hs_health_add(f, r, HS_HEALTH_DEFINITION_SKIPPED, NULL, "%s", own->skipped.first);
    else if (own->skipped.n > 1)
        hs_health_add(f, r, HS_HEALTH_DEFINITION_SKIPPED, NULL, "%s. The log names %u more",
                      own->skipped.first, own->skipped.n - 1);
    else if (crowded_n > 0)
        hs_health_add_cause(f, r, HS_HEALTH_DEFINITION_SKIPPED, NULL,
                            "Shorten node_meta, or delete a tag with 'hearsayctl tag del'",
                            "the other tags leave no room for %u of the entries of node_meta",
                            crowded_n);
    else
        judge_width(f, r);
    if (own->overflow[0] != '\0')
        hs_health_add_cause(f, r, HS_HEALTH_DNS_OVERFLOW, NULL, "", "%s", own->overflow);
    if (own->refusal[0] != '\0')
        hs_health_add(f, r, HS_HEALTH_REFUSED, NULL, "this node has refused to register %s",
                      own->refusal);
    if (own->is_consul_full)
        hs_health_add_cause(f, r, HS_HEALTH_CLIENTS_REFUSED, NULL,
                            "Find the program that holds the connections with 'ss -tnp'",
                            "consul-port has just refused a connection or a blocking query, "
                            "because it has too many");
    if (own->host_check[0] != '\0')
        hs_health_add(f, r, HS_HEALTH_HOST_CHECK_FAILS, NULL, "%s", own->host_check);
    if (own->has_contest)
        hs_health_add(f, r, HS_HEALTH_CONTESTED, NULL,
                      "the instance %.150s had an outage, and the newer instance %.150s may have "
                      "inherited its address and port",
                      own->contest.kept, own->contest.newer);
}

/* Names the first such check. */
static void describe_host_check(struct hs_registry *registry, char *text, size_t size)
{
    char error[HS_CHECK_ERROR_SIZE];
    struct hs_listing *l = hs_registry_member_checks(registry);
    if (l == NULL)
        return;
    const uint16_t *result = l->results;
    for (struct hs_fields rest = l->definitions->v[0].fields, f;
         text[0] == '\0' && hs_fields_shift(&rest, "check=", &f); result++)
        if (hs_services_is_critical(*result))
            snprintf(text, size, "the check %.200s of this host fails: %s",
                     hs_fields_get(f, "check=", ""), hs_services_error(*result, error));
    hs_listing_drop(l);
}

bool discovery_gather(struct hs_status_report *h, uint32_t reader)
{
    struct discovery_facts *own = hs_alloc(sizeof(*own));
    (void)reader;
    if (own == NULL)
        return false;
    struct hs_checks *checks = atomic_load(&discovery.running_checks);
    own->skipped = discovery_skipped();
    own->starved_n = checks != NULL ? hs_checks_starved(checks) : 0;
    own->has_contest =
        checks != NULL && hs_registry_find_contest(hs_checks_registry(checks), &own->contest);
    if (checks != NULL)
        describe_host_check(hs_checks_registry(checks), own->host_check, sizeof(own->host_check));
    if (discovery.dns != NULL)
        hs_dns_describe_overflow(discovery.dns, own->overflow, sizeof(own->overflow));
    if (discovery.consul != NULL)
        hs_consul_refusal(discovery.consul, own->refusal, sizeof(own->refusal));
    own->is_consul_full = discovery.consul != NULL && hs_consul_is_full(discovery.consul);
    own->extension = (struct hs_health_extension){.judge = judge, .release = hs_free};
    hs_health_extend(&h->facts, &own->extension);
    return true;
}
