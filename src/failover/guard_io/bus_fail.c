/* bus_fail.c - FAIL on the bus: the second way, for servers that take no orders from us.
 *
 * Masters vote for the replica of a master that they hold for failed, and a replica stands
 * when it does. Any member may say so; they believe it at once.
 */
#include "guard_io_int.h"

#include "hearsay/published.h"

/* As our own core would say it. */
static uint32_t build(struct hs_guard_io *p, const struct hs_node_id *about, uint8_t *frame)
{
    const struct hs_published *view = hs_snapshot_begin(p->conf.snapshot, p->conf.reader);
    uint32_t n = 0;
    if (view != NULL) {
        const struct hs_topo_node *self = &view->topo->nodes[0];
        struct hs_hdr h = {
            .current_epoch = view->topo->current_epoch,
            .config_epoch = self->config_epoch,
            .sender = self->id,
            .myip = p->settings.announce_ip,
            .port = p->settings.tls_cluster ? self->tls_port : self->port,
            .pport = p->settings.tls_cluster ? self->port : self->tls_port,
            .cport = self->cport,
            .flags = HS_NODE_MASTER,
        };
        hs_wire_build_hdr(frame, &h);
        n = hs_wire_build_fail(frame, about);
    }
    hs_snapshot_end(p->conf.snapshot, p->conf.reader);
    return n;
}

static void tell(struct hs_guard_io *p, hs_ix node, const uint8_t *frame, uint32_t n)
{
    bool refused;
    uint16_t port = hs_guard_node(p->guard, node)->cport;
    struct conn *c = guard_io_dial(p, USE_TELL, node, port, p->settings.tls_cluster, &refused);
    if (c != NULL)
        hs_transport_put(&c->session.transport, frame, n);
}

void guard_io_fail(struct hs_guard_io *p, hs_ix master)
{
    uint8_t frame[HS_FAIL_LEN];
    uint32_t n = build(p, &hs_guard_node(p->guard, master)->id, frame);
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard) && n > 0; ix++) {
        const struct hs_guard_node *to = hs_guard_node(p->guard, ix);
        if (ix != master &&
            (to->kind == HS_GUARD_MASTER || (to->kind == HS_GUARD_REPLICA && to->master == master)))
            tell(p, ix, frame, n);
    }
}
