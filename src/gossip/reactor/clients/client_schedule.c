/* client_schedule.c - queues a client for its next send. */
#include "clients/clients.h"

/* If the socket is full, client_sent() schedules the next send. */
void client_want_send(struct hs_reactor *r, struct conn *c, enum client_queue queue)
{
    if (c->life == LIFE_BROKEN)
        outbuf_release(&c->client->out);
    if (c->client->out.over)
        client_end(r, c, END_OVERFLOW);
    if (!c->sending && (conn_drains(c) || client_has_output(c)))
        conn_enqueue(r, c, client_has_portion(c->client) ? QUEUE_PORTIONS : queue);
}

void client_break(struct hs_reactor *r, struct conn *c)
{
    client_end(r, c, END_SOCKET_ERROR);
    outbuf_release(&c->client->deferred);
    client_track_stall(r, c);
    client_want_send(r, c, QUEUE_REPLIES);
    if (c->run != RUN_QUEUED)
        conn_set_run(r, c, RUN_READY);
}

void client_let_pushes_go(struct hs_reactor *r, struct conn *c)
{
    struct client *cl = c->client;

    if (client_defers_pushes(cl) || (cl->deferred.len == 0 && !cl->deferred.over))
        return;
    outbuf_move(&cl->out, &cl->deferred);
    client_track_stall(r, c);
    client_want_send(r, c, QUEUE_PUSHES);
}

void client_let_pushes_overtake(struct hs_reactor *r, struct conn *c)
{
    struct client *cl = c->client;
    const struct hs_client_ops *ops = &r->net->ops;

    cl->is_overtaken = cl->waiting && ops->may_overtake != NULL && ops->may_overtake(cl->session);
    client_let_pushes_go(r, c);
}
