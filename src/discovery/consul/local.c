/* local.c - the reads below /v1/agent/ that describe only this member, and so need no list. */
#include "bodies.h"

#include <microhttpd.h>
#include <strings.h>

/* From best to worst. */
enum verdict { PASSING, WARNING, CRITICAL, MAINTENANCE };

static const struct {
    const char *name;
    unsigned status;
} verdicts[] = {{"passing", MHD_HTTP_OK},
                {"warning", MHD_HTTP_TOO_MANY_REQUESTS},
                {"critical", MHD_HTTP_SERVICE_UNAVAILABLE},
                {"maintenance", MHD_HTTP_SERVICE_UNAVAILABLE}};

static struct check_list list_for(struct hs_buffer *out, const struct source *from,
                                  const struct query *q)
{
    return (struct check_list){.out = out,
                               .from = from,
                               .is_keyed = q->endpoint == AGENT_CHECKS,
                               .has_outputs = from->registry != NULL &&
                                              hs_fields_number(q->key, "output=", 0) == 1};
}

static void put_checks_by_id(struct hs_buffer *out, const struct source *from,
                             const struct query *q)
{
    struct check_list checks = list_for(out, from, q);
    struct hs_description about;
    hs_json_open(out, NULL, '{');
    check_list_add_drain(&checks);
    check_list_add_own(&checks);
    for (uint32_t i = 0; hs_catalog_describe(from->topo, 0, i, &about); i++)
        check_list_add(&checks, &about, OF_INSTANCE);
    hs_json_close(out, '}');
}

/* The checks of a damped or held-down instance pass, but a deployment that waits for status 200
 * must not go on while the answers omit that instance. */
static enum verdict verdict_of(const struct source *from, const struct hs_description *about)
{
    struct check_list checks = {.from = from};
    if (about->definition.is_in_maintenance || from->topo->nodes[0].is_drained)
        return MAINTENANCE;
    check_list_add(&checks, about, OF_INSTANCE | OF_MEMBER);
    if (checks.worst == CHECK_CRITICAL)
        return CRITICAL;
    bool is_listed =
        hs_catalog_state(from->topo, from->topo->nodes, &about->service) == HS_INSTANCE_PASSING;
    return checks.worst == CHECK_WARNING || !is_listed ? WARNING : PASSING;
}

static void put_health_of(struct hs_buffer *out, const struct source *from, const struct query *q,
                          const struct hs_description *about, enum verdict v)
{
    struct check_list checks = list_for(out, from, q);
    hs_json_open(out, NULL, '{');
    object_put_text(out, "AggregatedStatus", verdicts[v].name);
    object_put_service(out, "Service", &about->definition, OF_AGENT);
    hs_json_open(out, "Checks", '[');
    check_list_add_drain(&checks);
    check_list_add(&checks, about, OF_INSTANCE | OF_MEMBER);
    hs_json_close(out, ']');
    hs_json_close(out, '}');
}

static bool is_asked_for(const struct query *q, const struct hs_definition *d)
{
    const char *name = hs_fields_get(q->key, "name=", "");
    return (q->endpoint == AGENT_HEALTH_NAME ? strcasecmp(d->name, name) : strcmp(d->id, name)) ==
           0;
}

static void put_health(struct hs_buffer *out, const struct source *from, const struct query *q,
                       struct body *body)
{
    enum verdict worst = PASSING;
    struct hs_description about;
    bool is_known = false;
    body->is_json = hs_fields_number(q->key, "text=", 0) == 0;
    bool is_array = body->is_json && q->endpoint == AGENT_HEALTH_NAME;
    if (is_array)
        hs_json_open(out, NULL, '[');
    for (uint32_t i = 0; hs_catalog_describe(from->topo, 0, i, &about); i++) {
        if (!is_asked_for(q, &about.definition))
            continue;
        enum verdict v = verdict_of(from, &about);
        worst = v > worst ? v : worst;
        is_known = true;
        if (body->is_json)
            put_health_of(out, from, q, &about, v);
    }
    if (is_array)
        hs_json_close(out, ']');
    if (!body->is_json)
        hs_buffer_puts(out, is_known ? verdicts[worst].name
                                     : "this node has no instance with that name");
    body->status = is_known ? verdicts[worst].status : MHD_HTTP_NOT_FOUND;
}

static bool find_instance(const struct source *from, const struct query *q,
                          struct hs_description *about)
{
    for (uint32_t i = 0; hs_catalog_describe(from->topo, 0, i, about); i++)
        if (is_asked_for(q, &about->definition))
            return true;
    return false;
}

void local_put(struct hs_buffer *out, const struct source *from, const struct query *q,
               struct body *body)
{
    struct hs_description about;
    if (q->endpoint == AGENT_SERVICES) {
        object_put_services(out, NULL, from, 0, OF_AGENT);
    } else if (q->endpoint == AGENT_CHECKS) {
        put_checks_by_id(out, from, q);
    } else if (q->endpoint != AGENT_HEALTH_NAME && !find_instance(from, q, &about)) {
        body->status = MHD_HTTP_NOT_FOUND;
        body->is_json = false;
        hs_buffer_puts(out, "this node has no instance with that ID");
    } else if (q->endpoint == AGENT_SERVICE) {
        object_put_service(out, NULL, &about.definition, OF_AGENT);
    } else {
        put_health(out, from, q, body);
    }
}
