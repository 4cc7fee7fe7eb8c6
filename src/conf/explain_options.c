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
    const struct explain_row rows[] = {{"--nodes", 2, HS_SLOTS, &nodes, true},
                                       {"--peers", 2, HS_SLOTS, &nodes, true},
                                       {"--services", 0, HS_INSTANCES_MAX, &w->services, false},
                                       {"--instance-tags", 0, 16, &w->tags, false},
                                       {"--churn", 0, 100000, &w->churn, false},
                                       {"--queries", 0, 1000000, &w->queries, false},
                                       {"--watchers", 0, 4096, &w->watchers, true},
                                       {"--rate", 0, 100000000, &w->rate, false},
                                       {"--payload", 1, 1000000, &w->payload, true},
                                       {"--publishers", 1, HS_SLOTS, &w->publishers, true},
                                       {"--zones", 1, 100, &w->zones, true}};
    size_t n = strcspn(argv[0], "=");
    bool has_value = argv[0][n] == '=';
    const char *text = has_value ? argv[0] + n + 1 : argc > 1 ? argv[1] : "";
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (strlen(rows[i].name) != n || strncmp(argv[0], rows[i].name, n) != 0)
            continue;
        if (!explain_number(l, &rows[i], text))
            return -1;
        l->r->explain_nodes = (uint32_t)nodes;
        bool is_broadcast = rows[i].to == &w->rate || rows[i].to == &w->payload ||
                            rows[i].to == &w->zones || rows[i].to == &w->publishers;
        w->has_broadcast = w->has_broadcast || is_broadcast;
        w->is_given = w->is_given || (rows[i].to != &nodes && !is_broadcast);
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
        return conf_refuse(l, "--publishers, --rate, --payload and --zones go with --explain");
    if (l->r->mode == HS_CONF_RUN && l->r->workload.is_given)
        return conf_refuse(l, "--watchers, --instance-tags, --services, --churn and --queries go "
                              "with --explain; to announce a service, use --service");
    return true;
}

void conf_explain_print_help(void)
{
    printf(
        "  --explain --nodes N  estimate the cost of this configuration in a cluster of N nodes\n"
        "  --peers N            the same as --nodes\n"
        "  --services N         with --explain and --fleet, the instances per member (default:\n"
        "                       those of the configuration, or else 3)\n"
        "  --instance-tags N    likewise, the tags of each instance (default: as configured, or "
        "0)\n"
        "  --churn N            likewise, the changes per second in the fleet (default 10)\n"
        "  --queries N          likewise, the DNS queries per second to one member (default "
        "100)\n"
        "  --watchers N         likewise, the blocking queries on its consul-port (default 0)\n"
        "  --rate N             with --explain, the broadcast messages per second (default: none)\n"
        "  --payload BYTES      likewise, the size of each message (default 64)\n"
        "  --publishers N       likewise, the members that share --rate (default 1)\n"
        "  --zones N            with --explain, the number of availability zones (default 1)\n");
}
