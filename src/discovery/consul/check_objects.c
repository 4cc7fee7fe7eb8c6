/* check_objects.c - checks as Consul's JSON objects. A check that is not wanted costs no text. */
#include "bodies.h"

#include "hearsay/consul.h"

#include <stdio.h>

static const char *const status_names[] = {"any", "passing", "warning", "critical"};

enum check_status check_status_of(const struct query *q)
{
    const char *name = hs_fields_get(q->key, "name=", "");
    enum check_status status = q->endpoint == HEALTH_STATE ? CHECK_CRITICAL : CHECK_ANY;
    while (status > CHECK_ANY && strcmp(status_names[status], name) != 0)
        status--;
    return status;
}

struct check {
    const char *id, *name, *notes, *output;
    enum check_status status;
    uint64_t hash; /* of further facts for the ModifyIndex */
};

/* Notes the status, and says whether to write the check. */
static bool admit(struct check_list *l, enum check_status status)
{
    l->worst = status > l->worst ? status : l->worst;
    return l->out != NULL && (l->wanted == CHECK_ANY || l->wanted == status);
}

/* `d` is NULL for a check of the member itself. Consul's Go watches ignore a new index with an
 * equal body, and Traefik watches only checks and tags, so the ModifyIndex covers the member's
 * address. */
static void put_check(const struct check_list *l, const struct hs_definition *d, struct check c)
{
    const char *texts[] = {c.id, c.name, c.notes, status_names[c.status], c.output};
    char node[HS_NODE_NAME_SIZE];
    uint64_t hash = object_add_to_hash(d != NULL ? object_hash_of(d) : c.hash,
                                       hs_catalog_address(l->from->topo, l->node));
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        hash = object_add_to_hash(hash, texts[i]);
    if (l->is_keyed)
        object_put_key(l->out, c.id, strlen(c.id));
    hs_json_open(l->out, NULL, '{');
    object_put_text(l->out, "Node", object_node_name(l->from, l->node, node));
    object_put_text(l->out, "CheckID", c.id);
    object_put_text(l->out, "Name", c.name);
    object_put_text(l->out, "Status", status_names[c.status]);
    object_put_text(l->out, "Notes", c.notes);
    object_put_text(l->out, "Output", c.output);
    object_put_text(l->out, "ServiceID", d != NULL ? d->id : "");
    object_put_text(l->out, "ServiceName", d != NULL ? d->name : "");
    object_put_tags(l->out, "ServiceTags", d != NULL ? d->fields : (struct hs_fields){NULL, NULL});
    object_put_index(l->out, hash);
    hs_json_close(l->out, '}');
}

/* Only its instances announce a member's reason, so a member without any knows more than others. */
void check_list_add_drain(struct check_list *l)
{
    char own[HS_DRAIN_REASON_SIZE];
    if (!l->from->topo->nodes[l->node].is_drained || !admit(l, CHECK_CRITICAL))
        return;
    const char *reason = l->node == 0 && l->from->registry != NULL
                             ? hs_registry_drain_reason(l->from->registry, own)
                             : hs_catalog_drain_reason(l->from->topo, l->node);
    put_check(l, NULL,
              (struct check){"_node_maintenance", "Node Maintenance Mode",
                             reason[0] != '\0' ? reason : "The member is drained", "",
                             CHECK_CRITICAL, 0});
}

void check_list_add_node(struct check_list *l, bool is_alive)
{
    struct check state = {"serfHealth",
                          "Serf Health Status",
                          "",
                          is_alive ? "Agent alive and reachable" : "Agent not live or unreachable",
                          is_alive ? CHECK_PASSING : CHECK_CRITICAL,
                          l->instances};
    if (admit(l, state.status))
        put_check(l, NULL, state);
    check_list_add_drain(l);
}

/* The last probe of a damped check has succeeded. Only the selection holds its instance back. */
static enum check_status status_of(uint16_t result)
{
    return result == HS_CHECK_PASSED || hs_services_is_damped(result) ? CHECK_PASSING
           : hs_services_is_warning(result)                           ? CHECK_WARNING
                                                                      : CHECK_CRITICAL;
}

const char *hs_consul_status(uint16_t result)
{
    return status_names[status_of(result)];
}

enum { EXPLANATION_SIZE = HS_OUTPUT_SIZE + 128 };

/* As in Consul, the output of a report stands alone. */
static const char *explain(const struct check_list *l, const char *id, uint16_t result,
                           char text[EXPLANATION_SIZE])
{
    char output[HS_OUTPUT_SIZE], buf[HS_CHECK_ERROR_SIZE];
    if (!l->has_outputs || hs_registry_output(l->from->registry, id, output)[0] == '\0')
        return hs_services_error(result, text);
    bool is_alone =
        result == HS_CHECK_PASSED || result == HS_CHECK_WARNED || result == HS_CHECK_FAILED;
    snprintf(text, EXPLANATION_SIZE, "%s%s%s", is_alone ? "" : hs_services_error(result, buf),
             is_alone ? "" : ": ", output);
    return text;
}

/* `d` is NULL for a check of the member itself. */
static void add_defined(struct check_list *l, const struct hs_definition *d, struct hs_fields f,
                        uint16_t result)
{
    char title[HS_SERVICE_NAME_SIZE + 32], text[EXPLANATION_SIZE];
    if (!admit(l, status_of(result)))
        return;
    const char *id = hs_fields_get(f, "member-check=", hs_fields_get(f, "check=", ""));
    if (d != NULL)
        stpcpy(stpcpy(stpcpy(title, "Service '"), d->name), "' check");
    put_check(l, d,
              (struct check){id, hs_fields_get(f, "check-name=", d != NULL ? title : id),
                             hs_fields_get(f, "check-notes=", ""), explain(l, id, result, text),
                             status_of(result), 0});
}

void check_list_add(struct check_list *l, const struct hs_description *about, unsigned owners)
{
    const struct hs_definition *d = &about->definition;
    char id[HS_INSTANCE_ID_SIZE + 32];
    const uint16_t *result = about->results;
    for (struct hs_fields rest = d->fields, f; hs_fields_shift(&rest, "check=", &f); result++) {
        unsigned owner = hs_fields_get(f, "member-check=", NULL) != NULL ? OF_MEMBER : OF_INSTANCE;
        bool is_held = (owners & AS_HELD_DOWN) != 0 && owner == OF_INSTANCE &&
                       status_of(*result) == CHECK_PASSING;
        if ((owners & owner) != 0)
            add_defined(l, owner == OF_INSTANCE ? d : NULL, f,
                        is_held ? HS_CHECK_UNREACHABLE : *result);
    }
    if (!d->is_in_maintenance || !admit(l, CHECK_CRITICAL))
        return;
    snprintf(id, sizeof(id), "_service_maintenance:%s", d->id);
    put_check(l, d,
              (struct check){id, "Service Maintenance Mode",
                             hs_fields_get(d->fields, "maintenance=", ""), "", CHECK_CRITICAL, 0});
}

static void add_reported(struct check_list *l)
{
    const struct hs_topo_node *n = &l->from->topo->nodes[l->node];
    if (hs_catalog_reports_check(n) && admit(l, CHECK_CRITICAL))
        put_check(l, NULL,
                  (struct check){"_node_checks", "Node Checks", "",
                                 "A check fails; agent/checks on that member names it",
                                 CHECK_CRITICAL, 0});
}

void check_list_add_own(struct check_list *l)
{
    if (l->node != 0) {
        add_reported(l);
        return;
    }
    struct hs_listing *own =
        l->from->registry != NULL ? hs_registry_member_checks(l->from->registry) : NULL;
    if (own == NULL)
        return;
    const uint16_t *result = own->results;
    for (struct hs_fields rest = own->definitions->v[0].fields, f;
         hs_fields_shift(&rest, "check=", &f); result++)
        add_defined(l, NULL, f, *result);
    hs_listing_drop(own);
}
