/* dismissal.c - closes the clients of a node that takes no more messages.
 *
 * A client library rejects a command that was sent and got no reply. While disconnected, the
 * library keeps its commands for the next process. A stopping node therefore closes its clients
 * early, and accepts no reconnection. Mere subscribers stay, because messages still arrive for
 * them.
 */
#include "clients/clients.h"

void hs_net_dismiss_clients(struct hs_net *n)
{
    atomic_compare_exchange_strong(&n->dismissing_n, &(uint32_t){0}, 1);
    hs_net_wake(n, 0);
}

bool dismissal_is_due(const struct hs_reactor *r, const struct conn *c)
{
    const struct client *cl = c->client;
    const struct hs_client_ops *ops = &r->net->ops;

    if (!r->is_dismissing || cl->session == NULL || cl->waiting || c->run == RUN_QUEUED)
        return false;
    return (cl->has_published || ops->listens == NULL || !ops->listens(cl->session)) &&
           c->input_n == 0 && !conn_has_unread(c);
}

/* A shared socket queues new clients for the next process. Any other socket refuses them. */
static void stop_accepting(struct hs_reactor *r)
{
    for (uint32_t i = 0; i < r->net->listeners_n; i++) {
        const struct listener *l = &r->net->listeners[i];
        if (l->kind == HS_LISTEN_BUS)
            continue;
        if (r->accept_armed[i])
            r->io->stop_accept(r, i);
        if (!l->is_shared)
            shutdown(l->fd, SHUT_RDWR);
    }
}

void dismissal_review(struct hs_reactor *r)
{
    if (r->is_dismissing ||
        r->ix >= atomic_load_explicit(&r->net->dismissing_n, memory_order_relaxed))
        return;
    r->is_dismissing = true;
    if (r->ix == 0) { /* first, because a closed client reconnects at once */
        stop_accepting(r);
        atomic_store(&r->net->dismissing_n, r->net->conf.reactors);
        for (uint32_t i = 1; i < r->net->conf.reactors; i++)
            hs_net_wake(r->net, i);
    }
    for (struct conn *c = list_first(r, &r->idle); c != NULL; c = list_next(r, &r->idle, c))
        if (dismissal_is_due(r, c))
            client_end(r, c, END_DISMISSED);
}
