/* explain_options.c - the options of --explain. Their names and limits are those of
 * hearsay-bench. */
#include "conf_int.h"

#include <stdio.h>
#include <stdlib.h>

void conf_explain_defaults(struct hs_conf_workload *w)
{
    *w = (struct hs_conf_workload){
        .services = 3, .churn = 10, .queries = 100, .payload = 64, .zones = 1};
}

struct explain_row {
    const char *name;
    double min, max, *to;
    bool is_whole;
    bool *group; /* is set by the option; may be NULL */
};

static bool explain_number(struct conf_loader *l, const struct explain_row *row, const char *text)
{
    char *end;
    double v = strtod(text, &end);
    if (end == text || *end != '\0' || !(v >= row->min && v <= row->max) ||
        (row->is_whole && v != (uint32_t)v))
        return conf_refuse(l, "%s takes a number from %.0f to %.0f", row->name, row->min, row->max);
    *row->to = v;
    return true;
}

int conf_explain_option(struct conf_loader *l, int argc, char **argv)
{
    struct hs_conf_workload *w = &l->r->workload;
    double nodes = l->r->explain_nodes;
    const struct explain_row rows[] = {
        {"--nodes", 2, HS_SLOTS, &nodes, true, NULL},
        {"--peers", 2, HS_SLOTS, &nodes, true, NULL},
        {"--services", 0, HS_INSTANCES_MAX, &w->services, false, &w->is_given},
        {"--instance-tags", 0, 16, &w->tags, false, &w->is_given},
        {"--service-size", 1, 20, &w->service_size, true, &w->is_given},
        {"--host-services", 0, HS_INSTANCES_MAX, &w->host_services, true, &w->is_given},
        {"--churn", 0, 100000, &w->churn, false, &w->is_given},
        {"--queries", 0, 1000000, &w->queries, false, &w->is_given},
        {"--watchers", 0, 4096, &w->watchers, true, &w->is_given},
        {"--rate", 0, 100000000, &w->rate, false, &w->has_broadcast},
        {"--payload", 1, 1000000, &w->payload, true, &w->has_broadcast},
        {"--publishers", 1, HS_SLOTS, &w->publishers, true, &w->has_broadcast},
        {"--subscribers", 0, 16000, &w->subscribers, true, &w->has_broadcast},
        {"--zones", 0, 100, &w->zones, true, &w->has_broadcast}};
    if (strcmp(argv[0], "--json") == 0) {
        w->is_json = true;
        return 1;
    }
    size_t n = strcspn(argv[0], "=");
    bool has_value = argv[0][n] == '=';
    const char *text = has_value ? argv[0] + n + 1 : argc > 1 ? argv[1] : "";
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (strlen(rows[i].name) != n || strncmp(argv[0], rows[i].name, n) != 0)
            continue;
        if (!explain_number(l, &rows[i], text))
            return -1;
        l->r->explain_nodes = (uint32_t)nodes;
        if (rows[i].group != NULL)
            *rows[i].group = true;
        w->zones = w->zones > 1 ? w->zones : 1;
        w->has_host_services = w->has_host_services || rows[i].to == &w->host_services;
        if (!w->has_host_services) /* the service that the watchers follow */
            w->host_services = w->watchers > 0;
        w->has_services = w->has_services || rows[i].to == &w->services;
        w->has_tags = w->has_tags || rows[i].to == &w->tags;
        w->has_payload = w->has_payload || rows[i].to == &w->payload;
        w->has_queries = w->has_queries || rows[i].to == &w->queries;
        return has_value ? 1 : 2;
    }
    return 0;
}

bool conf_explain_check(struct conf_loader *l)
{
    if (l->r->mode == HS_CONF_EXPLAIN && l->r->explain_nodes == 0)
        return conf_refuse(l, "--explain needs --nodes N");
    if (l->r->mode == HS_CONF_EXPLAIN && l->r->workload.publishers > l->r->explain_nodes)
        return conf_refuse(l, "--publishers must not exceed --nodes");
    if (l->r->mode == HS_CONF_RUN && l->r->explain_nodes != 0)
        return conf_refuse(
            l, "--nodes goes with --explain; to size a running node, set cluster-nodes-max");
    if (l->r->mode == HS_CONF_RUN && l->r->workload.has_broadcast)
        return conf_refuse(
            l, "--publishers, --subscribers, --rate, --payload and --zones go with --explain");
    if (l->r->mode == HS_CONF_RUN && l->r->workload.is_given)
        return conf_refuse(l, "--watchers, --instance-tags, --service-size, --host-services, "
                              "--services, --churn and --queries go "
                              "with --explain; to announce a service, use --service");
    if (l->r->mode != HS_CONF_EXPLAIN && l->r->workload.is_json)
        return conf_refuse(l, "--json goes with --explain; for a log in JSON, set log-format");
    return true;
}

void conf_explain_print_help(void)
{
    printf(
        "  --explain --nodes N  print what to provision for this configuration among N nodes\n"
        "  --json               with --explain, print the figures as JSON\n"
        "  --peers N            the same as --nodes\n"
        "  --zones N            with --explain, the number of availability zones (default 1)\n"
        "  --services N         with --explain and --fleet, the instances per member (default:\n"
        "                       those of the configuration, or else 3)\n"
        "  --instance-tags N    likewise, the tags of each instance (default: as configured, or "
        "0)\n"
        "  --service-size N     likewise, the instances of each of those services (default 20)\n"
        "  --host-services N    likewise, further services that run on every member (default 0,\n"
        "                       or 1 with --watchers)\n"
        "  --churn N            likewise, the changes per second in the fleet (default 10)\n"
        "  --queries N          likewise, the DNS queries per second to one member (default 100)\n"
        "  --watchers N         likewise, the blocking queries on its consul-port (default 0)\n"
        "  --rate N             with --explain, the broadcast messages per second (default: none)\n"
        "  --payload BYTES      likewise, the size of each message (default 64)\n"
        "  --publishers N       likewise, the members that share --rate (default 1)\n"
        "  --subscribers N      likewise, the clients of one member that get them (default 0)\n");
}
