/* commands.c - HEARSAY REPORT and HEARSAY CHECKS: this node's checks, without consul-port. */
#include "discovery_int.h"

#include "hearsay/catalog.h"
#include "hearsay/published.h"

enum { CHECK_ARG = 2, STATUS_ARG, OUTPUT_ARG };

static struct hs_registry *own_registry(void)
{
    struct hs_checks *k = atomic_load(&discovery.running_checks);
    return k != NULL ? hs_checks_registry(k) : NULL;
}

static void report(struct hs_call *c)
{
    char id[HS_CHECK_ID_SIZE + 1], status[sizeof("critical") + 1];
    struct hs_registry *r = own_registry();
    struct hs_output output = {0};
    int result = hs_consul_result(hs_call_text(c, STATUS_ARG, status, sizeof(status)));
    if (c->argc > OUTPUT_ARG + 1) {
        hs_call_syntax_error(c);
        return;
    }
    if (result < 0) {
        hs_call_error(c, "ERR the status must be passing, warning or critical");
        return;
    }
    hs_call_text(c, CHECK_ARG, id, sizeof(id));
    const char *why = r != NULL && strlen(id) == c->argv[CHECK_ARG].n
                          ? hs_registry_report(r, id, (uint16_t)result).why
                          : HS_NO_CHECK;
    if (why != NULL) {
        hs_call_error(c, "ERR %s", why);
        return;
    }
    if (c->argc > OUTPUT_ARG)
        hs_output_add(&output, c->argv[OUTPUT_ARG].p, c->argv[OUTPUT_ARG].n);
    hs_registry_set_output(r, id, &output);
    hs_resp_simple(c->out, "OK");
}

/* Returns the number of the checks in `fields`, without the copies of the member's checks. `out`
 * may be NULL. */
static size_t put_checks(struct hs_resp_sink *out, struct hs_registry *r, const char *instance,
                         struct hs_fields fields, const uint16_t *results)
{
    char error[HS_CHECK_ERROR_SIZE], output[HS_OUTPUT_SIZE];
    size_t n = 0;
    for (struct hs_fields f;
         hs_fields_shift(&fields, "check=", &f) && hs_fields_count(f, "member-check=") == 0; n++) {
        const char *id = hs_fields_get(f, "check=", "");
        if (out == NULL)
            continue;
        const char *words[] = {"check",    id,
                               "instance", instance,
                               "status",   hs_consul_status(results[n]),
                               "error",    hs_services_error(results[n], error),
                               "output",   hs_registry_output(r, id, output)};
        hs_resp_map(out, sizeof(words) / sizeof(words[0]) / 2);
        for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
            hs_resp_bulk_str(out, words[i]);
    }
    return n;
}

static size_t put_all(struct hs_resp_sink *out, struct hs_registry *r, const struct hs_topo *t,
                      const struct hs_listing *own)
{
    struct hs_description d;
    size_t n = own != NULL ? put_checks(out, r, "", own->definitions->fields, own->results) : 0;
    for (uint32_t i = 0; r != NULL && hs_catalog_describe(t, 0, i, &d); i++)
        n += put_checks(out, r, d.definition.id, d.definition.fields, d.results);
    return n;
}

static void list_checks(struct hs_call *c)
{
    struct hs_registry *r = own_registry();
    struct hs_listing *own = r != NULL ? hs_registry_member_checks(r) : NULL;
    hs_resp_array(c->out, put_all(NULL, r, c->view->topo, own));
    put_all(c->out, r, c->view->topo, own);
    hs_listing_drop(own);
}

const struct hs_subcommand discovery_commands[] = {
    {.name = "checks",
     .arity = 2,
     .help = ": this node's checks, with their output",
     .run = list_checks},
    {.name = "report",
     .arity = -4,
     .help = "<check> passing|warning|critical [<output>]: set the result of a TTL check",
     .run = report},
    {0},
};
