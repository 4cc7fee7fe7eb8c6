/* dismissal.c - closes the clients of a node that takes no more messages.
 *
 * A client library rejects a command that was sent and got no reply. While disconnected, the
 * library keeps its commands for the next process. A stopping node therefore closes its clients
 * early, and accepts no reconnection. Mere subscribers stay, because messages still arrive for
 * them.
 */
#include "clients/clients.h"

bool dismissal_is_due(const struct hs_reactor *r, const struct conn *c)
{
    const struct client *cl = c->client;
    const struct hs_client_ops *ops = &r->net->ops;

    if (r->phase < PHASE_DISMISSING || cl->session == NULL || cl->waiting || c->run == RUN_QUEUED)
        return false;
    return (cl->has_published || ops->listens == NULL || !ops->listens(cl->session)) &&
           c->input_n == 0 && !conn_has_unread(c);
}

void dismissal_begin(struct hs_reactor *r)
{
    for (struct conn *c = list_first(r, &r->idle); c != NULL; c = list_next(r, &r->idle, c))
        if (dismissal_is_due(r, c))
            client_end(r, c, END_DISMISSED);
}
