/* services.c - HEARSAY SERVICES, DRAIN and UNDRAIN. */
#include "report.h"

#include "hearsay/catalog.h"

enum { INSTANCE_PAIRS = 8 };

static void put_instance(struct hs_resp_sink *out, const struct hs_topo *t,
                         const struct hs_instance *in)
{
    const struct hs_topo_node *n = &t->nodes[in->node];
    char buf[HS_CHECK_ERROR_SIZE];
    hs_resp_map(out, INSTANCE_PAIRS);
    report_text(out, "service", in->service.name);
    report_text(out, "member", n->nodename);
    report_id(out, "id", &n->id);
    report_text(out, "address", hs_catalog_address(t, in->node));
    report_number(out, "port", in->service.port);
    report_text(out, "state", hs_catalog_state_name(hs_catalog_state(n, &in->service)));
    report_text(out, "error", hs_services_error(in->service.result, buf));
    report_tags(out, n);
}

void commands_hearsay_services(struct call *c)
{
    const struct hs_topo *t = c->view->topo;
    char name[HS_SERVICE_NAME_SIZE] = "";
    if (c->argc > 3) {
        commands_wrong_arity(c);
        return;
    }
    if (!t->has_list) {
        commands_error(c->s, "ERR " HS_CATALOG_NO_LIST);
        return;
    }
    if (c->argc == 3 && c->argv[2].n < sizeof(name))
        memcpy(name, c->argv[2].p, c->argv[2].n);
    struct hs_catalog *catalog = hs_catalog_create(t, c->argc == 3 ? name : NULL);
    if (catalog == NULL) {
        commands_error(c->s, "ERR out of memory");
        return;
    }
    hs_resp_array(c->out, catalog->n);
    for (uint32_t i = 0; i < catalog->n; i++)
        put_instance(c->out, t, &catalog->v[i]);
    hs_free(catalog);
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
