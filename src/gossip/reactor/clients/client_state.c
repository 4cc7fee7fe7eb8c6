/* client_state.c - what a client waits for, and how long output has waited for the client.
 *
 * A client is stalled while its socket is full, or while its own command keeps pushes back. Its lag
 * adds up the stalls until it has taken all output that was queued at the first stall.
 */
#include "clients/clients.h"
#include "tls/secure.h"

bool client_has_output(const struct conn *c)
{
    if (c->life == LIFE_BROKEN)
        return false;
    return c->sending || c->client->out.len > 0 ||
           (c->secure != NULL && hs_tls_pending(c->secure->tls) > 0);
}

bool client_awaits_exit(const struct conn *c)
{
    return conn_has_session(c) && c->client->awaits_exit;
}

bool client_is_left_to_exit(const struct conn *c)
{
    return end_is_left_to_exit(c->end_cause, client_awaits_exit(c));
}

void client_touch(struct hs_reactor *r, struct conn *c)
{
    list_remove(r, &r->idle, c);
    c->clock_ms = r->now_ms;
    c->client->idle_ms = 0;
    list_append(r, &r->idle, c);
}

void client_track_stall(struct hs_reactor *r, struct conn *c)
{
    struct client *cl = c->client;
    bool is_stalled = c->life != LIFE_CLOSING && (c->sending || cl->deferred.len > 0);

    if (is_stalled == list_has(c, LINK_STALLED))
        return;
    if (is_stalled) {
        list_append(r, &r->stalled, c);
        cl->stalled_ms = r->now_ms;
        if (cl->owed_n == 0) {
            cl->owed_n = cl->out.len + cl->deferred.len;
            cl->lag_ms = 0;
        }
        return;
    }
    list_remove(r, &r->stalled, c);
    cl->lag_ms += r->now_ms - cl->stalled_ms;
    if (r->stalled.n == 0)
        atomic_store_explicit(&r->worst_lag_ms, 0, memory_order_relaxed);
}

bool client_has_portion(const struct client *cl)
{
    return cl->pushed_bytes >= PORTION_BYTES || cl->pushed_refs_n >= PORTION_REFS;
}

/* Inside a multi-part reply, such as that of EXEC, the client would mistake a push for an element.
 * As in Redis 7.2, a publisher also gets its reply before its own message. */
bool client_defers_pushes(const struct client *cl)
{
    return cl->amid || (cl->waiting && !cl->is_overtaken);
}

void client_closed(struct hs_reactor *r, struct conn *c)
{
    struct client *cl = c->client;

    atomic_fetch_sub(&r->net->clients_n, 1);
    atomic_fetch_sub(&r->assigned_n, 1);
    if (cl == NULL)
        return;
    if (cl->session != NULL)
        r->net->ops.close(cl->session);
    outbuf_release(&cl->out);
    outbuf_release(&cl->deferred);
    r->unreported[cl->session_use] -= (int64_t)cl->session_bytes;
    if (r->throttle.uploader == c)
        r->throttle.uploader = NULL;
    hs_free(cl);
    c->client = NULL;
}
