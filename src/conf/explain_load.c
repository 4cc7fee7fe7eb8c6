/* explain_load.c - the load of --explain, and the command that measures the same load. */
#include "explain.h"

#include <stdio.h>

enum { EMULATED_MAX = 16000, TAGS_MAX = 16, PAYLOAD_MIN = 16 }; /* the limits of hearsay-bench */

static void put_path(struct hs_buffer *out, const char *path)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
    const char *quote = path[strspn(path, plain)] != '\0' ? "'" : "";

    hs_buffer_puts(out, quote);
    for (; *path != '\0'; path++)
        hs_buffer_printf(out, "%s%c", *path == '\'' ? "'\\'" : "", *path);
    hs_buffer_puts(out, quote);
}

static bool has_directive_options(const struct hs_conf_result *r)
{
    for (uint32_t i = 0; i < hs_conf_count(); i++)
        if (r->places[i].is_set && r->places[i].file == 0)
            return true;
    return false;
}

static double whole(double v)
{
    return (double)(uint32_t)(v + 0.5);
}

void hs_conf_explain_load(struct hs_sheet *s, const struct hs_conf *c,
                          const struct hs_conf_result *r)
{
    const struct hs_conf_workload *w = &r->workload;
    bool is_fleet = hs_conf_is_fleet(c), has_rate = w->rate > 0;
    double queries = c->dns_port != 0 ? w->queries : 0;
    double watchers = c->consul_port != 0 ? w->watchers : 0;
    double services = whole(w->services);
    double host_services = at_most(w->host_services, HS_NARROW_INSTANCES_MAX - 1);
    const struct {
        const char *option, *key;
        double value;
        bool applies;
        double min, max; /* what hearsay-bench takes; a max of 0 is no limit */
    } rows[] = {
        {"nodes", "nodes", r->explain_nodes, true, 0, EMULATED_MAX},
        {"zones", "zones", w->zones, w->zones > 1, 0, 0},
        {"services", "services", services, is_fleet, host_services > 0 || w->tags > 0,
         HS_NARROW_INSTANCES_MAX - host_services},
        {"instance-tags", "instance_tags", at_most(whole(w->tags), TAGS_MAX),
         is_fleet && w->tags > 0, 0, 0},
        {"service-size", "service_size", w->service_size, is_fleet && w->service_size > 0, 0, 0},
        {"host-services", "host_services", w->host_services, is_fleet && w->host_services > 0, 0,
         host_services},
        {"churn", "churn", w->churn, is_fleet, 0, 0},
        {"queries", "queries", queries, is_fleet && c->dns_port != 0, 0, 0},
        {"watchers", "watchers", watchers, is_fleet && watchers > 0, 0, 0},
        {"rate", "rate", w->rate, has_rate, 0, 0},
        {"payload", "payload", w->payload, has_rate, w->subscribers > 0 ? PAYLOAD_MIN : 1, 0},
        {"publishers", "publishers", w->publishers, has_rate && w->publishers > 1, 0, EMULATED_MAX},
        {"subscribers", "subscribers", w->subscribers, has_rate && w->subscribers > 0, 0, 0},
    };
    char text[5 * HS_REAL_PATH_MAX];
    struct hs_buffer command = hs_buffer_fixed(text, sizeof(text));
    bool is_all_in_file = r->file[0] != '\0' && !r->is_from_pipe && !has_directive_options(r);
    bool is_exact = true;

    hs_sheet_section(s, "load");
    hs_buffer_puts(&command, "hearsay-bench --tune ");
    put_path(&command, is_all_in_file ? r->file : "FILE");
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (!rows[i].applies)
            continue;
        double taken = rows[i].max > 0 ? at_most(rows[i].value, rows[i].max) : rows[i].value;

        taken = taken < rows[i].min ? rows[i].min : taken;
        is_exact = is_exact && taken == rows[i].value;
        hs_sheet_number(s, rows[i].key, rows[i].value);
        hs_buffer_printf(&command, " --%s %.10g", rows[i].option, taken);
    }
    hs_sheet_string(s, "tune_command", is_fleet ? text : NULL);
    if (is_fleet)
        hs_sheet_prose(s, "\nTo measure the CPU time and find the flags to set, %s:\n\n  %s\n",
                       is_all_in_file ? "run" : "put all directives into FILE, and run", text);
    else
        hs_sheet_prose(s, "\n'hearsay-bench --help steady' shows how to measure the CPU time.\n");
    if (is_fleet && !is_exact)
        hs_sheet_prose(s, "\nThat command has the nearest load that the tool can emulate.\n");
}
