/* pushes.c - queues pub/sub and other unsolicited messages for a client. */
#include "clients/clients.h"

static struct conn *find_client(struct hs_reactor *r, struct hs_conn_id id)
{
    struct conn *c = conn_find(r, id);

    return c == NULL || c->life == LIFE_CLOSING || c->kind != CONN_CLIENT ? NULL : c;
}

/* Takes either p or `shared`. */
static bool push(struct hs_net *n, struct hs_conn_id id, const void *p, size_t len,
                 struct hs_shared *shared)
{
    struct hs_reactor *r = &n->reactors[hs_net_reactor_of(n, id)];
    struct conn *c = find_client(r, id);

    if (c == NULL || c->life != LIFE_OPEN)
        return false;
    struct client *cl = c->client;
    struct hs_outbuf *to = client_defers_pushes(cl) ? &cl->deferred : &cl->out;

    if (client_is_slow(r, cl, &n->tune.push, &cl->push_soft_ms, len)) {
        client_end(r, c, END_SLOW);
        return true;
    }
    if (shared != NULL)
        hs_outbuf_share(to, shared);
    else
        hs_outbuf_put(to, p, len);
    cl->pushed_bytes += (uint32_t)len;
    cl->pushed_refs_n += shared != NULL;
    if (to == &cl->out) {
        client_want_send(r, c, QUEUE_PUSHES);
        return true;
    }
    client_track_stall(r, c);
    if (client_has_portion(cl))
        client_let_pushes_overtake(r, c);
    return true;
}

bool hs_client_push(struct hs_net *n, struct hs_conn_id id, const void *p, size_t len)
{
    return push(n, id, p, len, NULL);
}

bool hs_client_push_shared(struct hs_net *n, struct hs_conn_id id, struct hs_shared *s)
{
    return push(n, id, NULL, s->len, s);
}

/* The close is deferred, because the caller may be inside this client's feed(). */
bool hs_client_kill(struct hs_net *n, struct hs_conn_id id)
{
    struct hs_reactor *r = &n->reactors[hs_net_reactor_of(n, id)];
    struct conn *c = find_client(r, id);

    if (c != NULL)
        client_end(r, c, END_KILLED);
    return c != NULL;
}

bool hs_client_end_at_gap(struct hs_net *n, struct hs_conn_id id)
{
    struct hs_reactor *r = &n->reactors[hs_net_reactor_of(n, id)];
    struct conn *c = find_client(r, id);

    if (c == NULL || c->life != LIFE_OPEN)
        return false;
    client_end(r, c, END_GAP);
    return true;
}

void hs_net_set_subscribers(struct hs_net *n, uint32_t reactor, bool any)
{
    atomic_store(&n->reactors[reactor].has_subscribers, any);
}

void hs_net_wake(struct hs_net *n, uint32_t reactor)
{
    HS_ASSERT(reactor < n->conf.reactors);
    hs_wake_force(&n->reactors[reactor].wake);
}
