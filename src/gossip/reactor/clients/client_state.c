/* client_state.c - a client's session and output buffers.
 *
 * Output is double-buffered: `out` collects replies while the kernel sends `fly`. Both are freed
 * when empty, so an idle client holds no output memory.
 */
#include "clients/clients.h"
#include "tls/secure.h"

bool client_has_output(const struct conn *c)
{
    return c->sending || c->client->out.len > 0 || c->client->fly.len > 0 ||
           (c->secure != NULL && hs_tls_pending(c->secure->tls) > 0);
}

void client_closed(struct hs_reactor *r, struct conn *c)
{
    atomic_fetch_sub(&r->net->clients_n, 1);
    if (c->client == NULL)
        return;
    if (c->client->session != NULL)
        r->net->ops.close(c->client->session);
    outbuf_release(&c->client->out);
    outbuf_release(&c->client->fly);
    outbuf_release(&c->client->held);
    client_memory_release(r, c->client);
    hs_free(c->client);
    c->client = NULL;
}

void client_touch(struct hs_reactor *r, struct conn *c)
{
    list_remove(r, &r->idle, c);
    c->clock_ms = r->now_ms;
    list_append(r, &r->idle, c);
}

void client_end_if_over(struct hs_reactor *r, struct conn *c)
{
    if (c->client == NULL || !c->client->out.over || c->ending)
        return;
    count_add(r->counts, COUNT_clients_over, 1);
    c->ending = true;
}

bool client_unsent(struct conn *c)
{
    struct client *cl = c->client;

    if (cl->fly.len == 0 && cl->out.len > 0) {
        struct hs_outbuf empty = cl->fly;
        empty.over = cl->out.over;
        empty.expected = cl->out.used < FLIGHT_MAX ? cl->out.used : FLIGHT_MAX;
        cl->fly = cl->out;
        cl->out = empty;
    }
    if (cl->fly.len > 0)
        return true;
    outbuf_release(&cl->out);
    outbuf_release(&cl->fly);
    cl->reply_soft_ms = cl->push_soft_ms = 0; /* restart the soft limits' timers */
    return false;
}

void client_sent(struct hs_reactor *r, struct conn *c, int res)
{
    client_touch(r, c);
    outbuf_advance(&c->client->fly, (uint32_t)res);
    if (c->client->fly.len == 0)
        outbuf_release(&c->client->fly);
}

/* Inside a multi-part reply, such as that of EXEC, the client would mistake a push for an
 * element. */
void client_let_pushes_go(struct client *cl)
{
    if (cl->waiting || cl->amid)
        return;
    hs_outbuf_put(&cl->out, cl->held.bytes, cl->held.len);
    cl->out.over = cl->out.over || cl->held.over;
    outbuf_release(&cl->held);
}
