/* dispatch.c - passes each I/O event to the code for the connection's kind: link, client or TLS. */
#include "dispatch.h"
#include "bus/bus.h"
#include "clients/clients.h"
#include "tls/secure.h"

#include <errno.h>

/* Serves queued clients round-robin. */
static void clients_resume(struct hs_reactor *r)
{
    r->clients_ns = 0;
    for (uint32_t n = r->queued_clients.n; n > 0 && r->clients_ns < CLIENTS_NS; n--) {
        struct conn *c = list_first(r, &r->queued_clients);
        if (c == NULL)
            break;
        conn_set_run(r, c, RUN_NONE);
        if (conn_takes_input(c))
            client_feed(r, c, NULL, 0);
        recv_work(r, c);
    }
    r->clients_ns = 0;
}

void client_reply(struct hs_reactor *r, const struct hs_out_reply *out)
{
    struct conn *c = conn_find(r, out->conn);

    if (c == NULL || !conn_is_live(c) || c->kind != CONN_CLIENT) {
        if (c != NULL && conn_has_session(c) && r->net->ops.watch_input != NULL)
            r->net->ops.watch_input(c->client->session, HS_CLIENT_GONE);
        r->net->ops.drop(r->net->ops.ctx, out->request);
        return;
    }
    struct client *cl = c->client;
    HS_ASSERT(cl->waiting);
    cl->waiting = cl->is_overtaken = false;
    cl->kept_n = 0;
    cl->amid = !r->net->ops.reply(cl->session, out->request, &cl->out);
    client_let_pushes_go(r, c);
    client_feed(r, c, NULL, 0);
    recv_work(r, c);
}

void hs_client_answer(struct hs_net *n, struct hs_conn_id conn, void *request)
{
    struct hs_out_reply out = {.kind = HS_OUT_REPLY, .conn = conn, .request = request};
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
    for (uint32_t n = r->parked.n; n > 0 && to_owner_has_room(r); n--) {
        struct conn *c = list_first(r, &r->parked);
        if (c == NULL)
            break;
        conn_set_run(r, c, RUN_NONE);
        recv_work(r, c);
    }
    clients_resume(r);
}

struct recv_plan recv_wanted(struct hs_reactor *r, struct conn *c)
{
    return c->kind == CONN_BUS ? bus_recv_wanted(r, c) : throttle_plan(r, c);
}

static void close_broken(struct hs_reactor *r, struct conn *c, int err)
{
    if (conn_has_session(c))
        client_break(r, c);
    else
        conn_close(r, c, err);
}

void recv_work(struct hs_reactor *r, struct conn *c)
{
    if (c->setup == SETUP_HANDSHAKE)
        handshakes_input(r, c);
    if (c->setup == SETUP_HANDSHAKE || c->life == LIFE_CLOSING)
        return;
    if (c->kind == CONN_CLIENT)
        client_process_input(r, c);
    else
        bus_process_input(r, c);
    if (c->secure != NULL && c->life != LIFE_CLOSING)
        secure_keep(r, c);
}

static void failed(struct hs_reactor *r, struct conn *c, int err)
{
    if (err == ENOBUFS) {
        count_add(r->counts, COUNT_enobufs, 1);
    } else if (err != ECANCELED && err != EAGAIN) {
        c->eof = true;
        close_broken(r, c, err);
        return;
    }
    if (c->run == RUN_NONE && c->input_n == 0)
        recv_work(r, c);
}

/* Stops receiving on a paused connection. A receive that stays armed would otherwise drain the
 * buffer pool or keep growing the session's input. */
static void stop_if_waiting(struct hs_reactor *r, struct conn *c)
{
    if (c->input_n >= INPUT_BUFS_MAX || c->run == RUN_QUEUED)
        recv_stop(r, c);
}

void recv_done(struct hs_reactor *r, struct conn *c, int res, uint16_t buf, bool more)
{
    HS_ASSERT(c->recv != RECV_IDLE);
    if (!more)
        c->recv = RECV_IDLE;
    if (buf != BUF_NIL && (!conn_takes_input(c) || res <= 0))
        bufs_post(recv_group(r, c), buf);
    else if (buf != BUF_NIL)
        input_append(r, c, buf, (uint32_t)res);
    else if (res > 0 && conn_takes_input(c))
        framer_came(&c->framer, r->net->conf.frame_max, (uint32_t)res);
    if (res > 0)
        count_add(r->counts, COUNT_bytes_in, (uint64_t)res);
    if (c->life == LIFE_CLOSING) {
        conn_settle(r, c);
        return;
    }
    if (res < 0) {
        failed(r, c, -res);
        return;
    }
    c->eof = c->eof || res == 0;
    if (c->run == RUN_NONE || c->run == RUN_REARM || c->run == RUN_THROTTLED) {
        conn_set_run(r, c, RUN_NONE);
        recv_work(r, c);
    } else {
        if (c->run == RUN_QUEUED)
            recv_work(r, c); /* only copies the input to the session */
        stop_if_waiting(r, c);
    }
}

void send_done(struct hs_reactor *r, struct conn *c, int res)
{
    c->sending = false;
    if (list_has(c, LINK_SEND))
        list_remove(r, &r->sends, c);
    if (res > 0)
        count_add(r->counts, COUNT_bytes_out, (uint64_t)res);
    if (c->life == LIFE_CLOSING) {
        send_drop_all(r, c);
        conn_settle(r, c);
    } else if (res < 0) {
        close_broken(r, c, -res);
    } else if (conn_has_session(c)) {
        client_sent(r, c, (uint32_t)res);
    } else {
        if (c->secure != NULL)
            hs_tls_sent(c->secure->tls, (uint32_t)res);
        else
            send_advance(r, c, (uint32_t)res);
        c->over = c->over && bus_is_over_limit(r, c);
        backpressure_check(r, c);
        bool has_only_pubsub = !conn_drains(c) && c->queued_n == 0 && c->pubsub_n > 0;
        (has_only_pubsub ? conn_want_bulk : conn_want_flush)(r, c);
    }
}

/* A client with a session has output limits instead of a stall timeout. */
static bool may_stall(const struct conn *c)
{
    return conn_has_session(c) && !end_has_time_limit(c->end_cause);
}

static void close_stalled(struct hs_reactor *r, struct conn *c)
{
    if (c->kind == CONN_CLIENT) {
        client_end(r, c, END_STALLED);
        return;
    }
    count_add(r->counts, COUNT_links_stalled, 1);
    conn_close(r, c, ETIMEDOUT);
}

/* Closes stalled connections. That takes one to two timeouts, because the first check may only
 * record the baseline of acknowledged bytes. */
void send_expire(struct hs_reactor *r)
{
    struct conn *c;

    while ((c = list_first(r, &r->sends)) != NULL &&
           r->now_ms - c->moved_ms >= NET_TUNE(r, stall_timeout_ms)) {
        /* A send completes only as a whole, so only TCP shows that a slow send advances. */
        uint64_t acked = hs_tcp_sample_of(c->fd).acked_bytes;
        if (acked == c->acked && !may_stall(c)) {
            close_stalled(r, c);
            continue;
        }
        list_remove(r, &r->sends, c);
        c->acked = acked;
        c->moved_ms = r->now_ms;
        list_append(r, &r->sends, c);
    }
}
