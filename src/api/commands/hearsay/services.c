/* services.c - HEARSAY SERVICES, DRAIN and UNDRAIN. */
#include "report.h"

#include "hearsay/selection.h"

#include <inttypes.h>

enum { INSTANCE_PAIRS = 11 };

static void put_definition(struct hs_resp_sink *out, const struct hs_definition *d)
{
    struct hs_fields tags = d->fields, meta = d->fields;
    report_text(out, "instance", d->id);
    hs_resp_bulk_str(out, "service_tags");
    hs_resp_array(out, hs_fields_count(tags, "tag="));
    for (const char *tag; (tag = hs_fields_next(&tags, "tag=")) != NULL;)
        hs_resp_bulk_str(out, tag);
    hs_resp_bulk_str(out, "meta");
    hs_resp_map(out, hs_fields_count(meta, "meta."));
    for (const char *pair; (pair = hs_fields_next(&meta, "meta.")) != NULL;) {
        hs_resp_bulk(out, pair, strcspn(pair, "="));
        hs_resp_bulk_str(out, pair + strcspn(pair, "=") + 1);
    }
}

static void put_instance(struct hs_resp_sink *out, const struct hs_selection *s,
                         const struct hs_instance *in)
{
    const struct hs_topo *t = s->query.topo;
    const struct hs_topo_node *n = &t->nodes[in->node];
    char buf[HS_CHECK_ERROR_SIZE];
    struct hs_description about;
    hs_catalog_describe(t, in->node, in->index, &about);
    bool is_listed = hs_selection_rank(s, in) != HS_RANK_OMITTED;
    enum hs_instance_state state =
        is_listed ? HS_INSTANCE_PASSING : hs_instance_state(s->query.service, in);
    bool is_elsewhere = state == HS_INSTANCE_PASSING && !is_listed;
    hs_resp_map(out, INSTANCE_PAIRS + (size_t)is_elsewhere);
    report_text(out, "service", s->query.service->name);
    report_text(out, "member", n->nodename);
    report_id(out, "id", &n->id);
    report_text(out, "address", hs_instance_address(t, in));
    report_number(out, "port", in->port);
    report_text(out, "state", hs_catalog_state_name(state));
    report_text(out, "error", hs_services_error(in->result, buf));
    report_tags(out, n);
    put_definition(out, &about.definition);
    if (is_elsewhere)
        report_number(out, "other-zone", 1);
}

/* Only a client that follows one service gets this node's preference for its zone. */
static struct hs_selection select_for(struct call *c, const struct hs_catalog_service *service,
                                      bool follows)
{
    struct hs_query q = {.topo = c->view->topo, .service = service};
    if (service != NULL && follows && c->view->conf.service_prefer_zone) {
        q.zone_memory = &c->s->zone_memory;
        q.key = hs_hash(service->name, strlen(service->name));
        q.now = hs_clock().mono;
    }
    return hs_select(&q);
}

/* The reply to UNLESS starts with the service's digest. Returns false if the caller has that list
 * already, so that a poll costs a look-up instead of the list. */
static bool put_digest(struct call *c, const struct hs_selection *s)
{
    char digest[2 * sizeof(uint64_t) + 1];
    uint64_t zone = s->zone != NULL ? hs_hash(s->zone, strlen(s->zone)) : 0;
    snprintf(digest, sizeof(digest), "%016" PRIx64, s->n > 0 ? s->query.service->digest + zone : 0);
    bool is_known = commands_arg_is(&c->argv[4], digest);
    hs_resp_array(c->out, is_known ? 1 : 2);
    hs_resp_bulk_str(c->out, digest);
    return !is_known;
}

void commands_hearsay_services(struct call *c)
{
    const struct hs_topo *t = c->view->topo;
    char name[HS_SERVICE_NAME_SIZE] = "";
    bool has_unless = c->argc == 5 && commands_arg_is(&c->argv[3], "unless");
    if (c->argc > 3 && !has_unless) {
        commands_wrong_arity(c);
        return;
    }
    if (!t->has_list) {
        commands_error(c->s, "ERR " HS_CATALOG_NO_LIST);
        return;
    }
    if (c->argc >= 3 && c->argv[2].n < sizeof(name))
        memcpy(name, c->argv[2].p, c->argv[2].n);
    uint32_t n;
    size_t instances_n = 0;
    const struct hs_catalog_service *const *all =
        hs_catalog_select(t, c->argc >= 3 ? name : NULL, &n);
    struct hs_selection s = select_for(c, n > 0 ? all[0] : NULL, has_unless);
    if (has_unless && !put_digest(c, &s))
        return;
    for (uint32_t i = 0; i < n; i++)
        instances_n += all[i]->instances.n;
    hs_resp_array(c->out, instances_n);
    for (uint32_t i = 0; i < n; i++) {
        if (i > 0)
            s = select_for(c, all[i], false);
        for (uint32_t k = 0; k < s.n; k++)
            put_instance(c->out, &s, &s.v[k]);
    }
}

static void answer_drain(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.err == HS_CMD_OK)
        hs_resp_simple(out, "OK");
    else if (r->base.err == HS_CMD_ERR_NOT_SAVED)
        commands_error(s, "ERR The change is in effect, but a restart would undo it: nodes.conf "
                          "cannot be saved. See hearsay_save_error in INFO persistence");
    else
        commands_error(s, "ERR Nothing has changed: too many commands are waiting for the disk");
}

void commands_hearsay_drain(struct call *c)
{
    struct commands_request *r = commands_request_new(c, HS_REQ_COMMAND);
    if (r == NULL)
        return;
    r->base.cmd.type = HS_CMD_DRAIN;
    r->base.cmd.hard = commands_arg_is(&c->argv[1], "drain");
    r->answer = answer_drain;
}
