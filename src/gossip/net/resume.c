/* resume.c - resumes paused connections, and times out incomplete frames. */
#include "net_int.h"

#include <errno.h>

/* Serves queued clients round-robin. */
static void resume_clients(struct hs_reactor *r)
{
    r->clients_ns = 0;
    for (uint32_t n = r->queued_clients.n; n > 0 && r->clients_ns < CLIENTS_NS; n--) {
        struct conn *c = list_first(r, &r->queued_clients);
        if (c == NULL)
            break;
        conn_set_run(r, c, RUN_NONE);
        if (!c->ending && c->life != LIFE_DOOMED)
            client_feed(r, c, NULL, 0);
        recv_work(r, c);
    }
    r->clients_ns = 0;
}

void client_reply(struct hs_reactor *r, const struct hs_out *out)
{
    struct conn *c = conn_find(r, out->conn);

    if (c == NULL || c->life == LIFE_CLOSING || c->kind != CONN_CLIENT) {
        r->net->ops.drop(r->net->ops.ctx, out->ptr);
        return;
    }
    struct client *cl = c->client;
    HS_ASSERT(cl->waiting);
    cl->waiting = false;
    cl->kept_n = 0;
    cl->amid = !r->net->ops.reply(cl->session, out->ptr, &cl->out);
    client_let_pushes_go(cl);
    client_feed(r, c, NULL, 0);
    recv_work(r, c);
}

void hs_client_answer(struct hs_net *n, struct hs_conn_id conn, void *request)
{
    struct hs_out out = {.kind = HS_OUT_REPLY, .conn = conn, .ptr = request};
    client_reply(&n->reactors[hs_net_reactor_of(n, conn)], &out);
}

void recv_resume(struct hs_reactor *r)
{
    for (uint32_t n = r->ready.n; n > 0; n--) {
        struct conn *c = list_first(r, &r->ready);
        if (c == NULL)
            break; /* this loop has evicted the remaining links */
        conn_set_run(r, c, RUN_NONE);
        recv_work(r, c);
    }
    for (uint32_t n = r->parked.n; n > 0 && push_room(r); n--) {
        struct conn *c = list_first(r, &r->parked);
        if (c == NULL)
            break;
        conn_set_run(r, c, RUN_NONE);
        recv_work(r, c);
    }
    resume_clients(r);
}

void recv_expire(struct hs_reactor *r)
{
    int64_t limit_ms = (int64_t)NET_TUNE(r, stall_timeout_ms) * SLOW_FRAME_STALLS;
    struct conn *c;

    while ((c = list_first(r, &r->partial)) != NULL && r->now_ms - c->clock_ms >= limit_ms) {
        if (c->run == RUN_PARKED || c->run == RUN_READY ||
            (c->run == RUN_REARM &&
             recv_lacks_buffers(r))) { /* the delay is not the peer's fault */
            list_remove(r, &r->partial, c);
            c->clock_ms = r->now_ms;
            list_append(r, &r->partial, c);
            continue;
        }
        count_add(r->counts, COUNT_links_slow_frame, 1);
        conn_close(r, c, ETIMEDOUT);
    }
}
