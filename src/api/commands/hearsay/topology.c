/* topology.c - HEARSAY TOPOLOGY: a hash of the view, and the events since a version. */
#include "commands_int.h"

#include <inttypes.h>

/* Of the cluster that the events are about. */
static void put_hash(struct call *c)
{
    char hex[17];
    struct hs_snapshot *monitored = c->a->conf.monitored;
    const struct hs_published *view =
        monitored != NULL ? hs_snapshot_begin(monitored, c->s->info.reactor) : c->view;
    snprintf(hex, sizeof(hex), "%016" PRIx64, hs_topo_hash(view->topo));
    if (monitored != NULL)
        hs_snapshot_end(monitored, c->s->info.reactor);
    hs_resp_bulk_str(c->out, hex);
}

/* The changes come from the journal: a later SINCE may repeat them, but
 * none is left out. */
static void put_changes(struct call *c, uint64_t since, uint64_t newest)
{
    struct hs_events_entry event;
    struct hs_buffer list = {0};
    struct hs_resp_sink out = commands_text_sink(&list, c->out->proto);
    uint64_t lost = 0;
    size_t n = 0;
    while (since < newest && hs_events_next(c->a->conf.watch, &since, &event, &lost)) {
        hs_resp_array(&out, 4);
        hs_resp_int(&out, (int64_t)event.seq);
        hs_resp_int(&out, event.at_ms);
        hs_resp_bulk_str(&out, hs_events_row(event.kind)->name);
        hs_resp_bulk_str(&out, event.text);
        n++;
    }
    bool whole = lost == 0 && !list.failed;
    hs_resp_bulk_str(c->out, "full");
    hs_resp_bool(c->out, !whole);
    hs_resp_bulk_str(c->out, "changes");
    hs_resp_array(c->out, whole ? n : 0);
    if (whole && n > 0)
        c->out->put(c->out->ctx, list.p, list.n);
    hs_buffer_free(&list);
}

static void topology_since(struct call *c)
{
    int64_t since;
    if (!commands_call_int(c, &c->argv[3], &since))
        return;
    uint64_t newest = hs_events_newest(c->a->conf.watch);
    bool known = since >= 0 && (uint64_t)since >= hs_events_oldest(c->a->conf.watch) &&
                 (uint64_t)since <= newest;
    hs_resp_map(c->out, 4);
    hs_resp_bulk_str(c->out, "version");
    hs_resp_int(c->out, (int64_t)newest);
    hs_resp_bulk_str(c->out, "hash");
    put_hash(c);
    if (known) {
        put_changes(c, (uint64_t)since, newest);
        return;
    }
    hs_resp_bulk_str(c->out, "full");
    hs_resp_bool(c->out, true);
    hs_resp_bulk_str(c->out, "changes");
    hs_resp_array(c->out, 0);
}

void commands_hearsay_topology(struct call *c)
{
    if (c->argc == 3 && commands_arg_is(&c->argv[2], "hash"))
        put_hash(c);
    else if (c->argc == 4 && commands_arg_is(&c->argv[2], "since"))
        topology_since(c);
    else
        commands_sub_syntax(c);
}
