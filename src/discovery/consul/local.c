/* local.c - the reads below /v1/agent/ that describe only this member, and so need no list. */
#include "consul_int.h"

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

static const char *text_of(json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

/* The snapshot has the member's own checks only while the member has an instance. */
static bool add_member_checks(json_t *checks, const struct source *from)
{
    struct hs_listing *l =
        from->registry != NULL ? hs_registry_member_checks(from->registry) : NULL;
    bool ok = object_add_drain(checks, from, 0) &&
              (l == NULL || object_add_own_member_checks(checks, from, l));
    hs_listing_drop(l);
    return ok;
}

static json_t *checks_by_id(const struct source *from)
{
    json_t *list = json_array(), *by_id = json_object();
    struct hs_description about;
    int failures = !add_member_checks(list, from);
    for (uint32_t i = 0; hs_catalog_describe(from->topo, 0, i, &about); i++)
        failures += !object_add_checks(list, from, 0, &about, OF_INSTANCE);
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *check = json_array_get(list, i);
        failures += json_object_set(by_id, text_of(check, "CheckID"), check) != 0;
    }
    json_decref(list);
    return object_unless_failed(by_id, failures);
}

static enum verdict verdict_of(json_t *checks, const struct source *from,
                               const struct hs_definition *d)
{
    enum verdict worst = PASSING;
    if (d->is_in_maintenance || from->topo->nodes[0].is_drained)
        return MAINTENANCE;
    for (size_t i = 0; i < json_array_size(checks); i++)
        for (enum verdict v = worst; v <= CRITICAL; v++)
            if (strcmp(text_of(json_array_get(checks, i), "Status"), verdicts[v].name) == 0)
                worst = v;
    return worst;
}

/* Lowers *worst to the instance's verdict. */
static json_t *health_of(const struct source *from, const struct hs_description *about,
                         enum verdict *worst)
{
    json_t *checks = json_array();
    bool ok = object_add_drain(checks, from, 0) &&
              object_add_checks(checks, from, 0, about, OF_INSTANCE | OF_MEMBER);
    enum verdict v = verdict_of(checks, from, &about->definition);
    *worst = v > *worst ? v : *worst;
    return json_pack("{ss so so}", "AggregatedStatus", verdicts[v].name, "Service",
                     object_service(&about->definition), "Checks",
                     object_unless_failed(checks, !ok));
}

static json_t *health_by_name(const struct source *from, const char *name, enum verdict *worst)
{
    json_t *list = json_array();
    struct hs_description about;
    int failures = 0;
    for (uint32_t i = 0; hs_catalog_describe(from->topo, 0, i, &about); i++)
        if (strcasecmp(about.definition.name, name) == 0)
            failures += json_array_append_new(list, health_of(from, &about, worst));
    return object_unless_failed(list, failures);
}

static bool find_instance(const struct source *from, const char *id, struct hs_description *about)
{
    for (uint32_t i = 0; hs_catalog_describe(from->topo, 0, i, about); i++)
        if (strcmp(about->definition.id, id) == 0)
            return true;
    return false;
}

static json_t *health(const struct source *from, const struct query *q,
                      const struct hs_description *about, unsigned *status)
{
    enum verdict worst = PASSING;
    json_t *value = about != NULL
                        ? health_of(from, about, &worst)
                        : health_by_name(from, hs_fields_get(q->key, "name=", ""), &worst);
    bool is_unknown = json_is_array(value) && json_array_size(value) == 0;
    *status = is_unknown ? MHD_HTTP_NOT_FOUND : verdicts[worst].status;
    if (value == NULL || hs_fields_number(q->key, "text=", 0) == 0)
        return value;
    json_decref(value);
    return json_string(is_unknown ? "this node has no instance with that name"
                                  : verdicts[worst].name);
}

json_t *local_value(const struct source *from, const struct query *q, unsigned *status)
{
    struct hs_description about;
    if (q->endpoint == AGENT_SERVICES)
        return object_services(from, 0, object_service);
    if (q->endpoint == AGENT_CHECKS)
        return checks_by_id(from);
    if (q->endpoint == AGENT_HEALTH_NAME)
        return health(from, q, NULL, status);
    if (find_instance(from, hs_fields_get(q->key, "name=", ""), &about))
        return q->endpoint == AGENT_SERVICE ? object_service(&about.definition)
                                            : health(from, q, &about, status);
    *status = MHD_HTTP_NOT_FOUND;
    return json_string("this node has no instance with that ID");
}
