/* read_throttle.c - leaves input in the sockets while its memory is short.
 *
 * Each client still reads RATION_BYTES at a time, so short commands keep working. A client with
 * more unfinished input waits. Unfinished commands alone could fill the memory, so one client per
 * reactor, the uploader, may finish its command. An uploader that falls behind is closed.
 */
#include "clients/clients.h"

enum {
    RATION_BYTES = 2048,
    SHORT_BYTES = 64 * 1024,  /* shorter commands do not queue behind slow uploads */
    UPLOAD_BYTES = 16 * 1024, /* the uploader must send this much in every UPLOAD_MS */
    UPLOAD_MS = 2000,
};

static enum memory_use use_of(const struct conn *c)
{
    const struct client *cl = c->client;

    if (cl->waiting || c->run == RUN_QUEUED)
        return MEMORY_REQUESTS;
    return cl->session_bytes + cl->missing_n < SHORT_BYTES ? MEMORY_SHORT_INPUT : MEMORY_LONG_INPUT;
}

void throttle_account(struct hs_reactor *r, struct conn *c, size_t fed_n)
{
    struct client *cl = c->client;
    size_t before = cl->session_bytes;

    if (r->net->ops.session_bytes == NULL)
        return;
    cl->session_bytes = r->net->ops.session_bytes(cl->session, &cl->missing_n);
    r->unreported[cl->session_use] -= (int64_t)before;
    cl->session_use = use_of(c);
    r->unreported[cl->session_use] += (int64_t)cl->session_bytes;
    cl->fed_ms = r->now_ms;
    if (r->throttle.uploader != c)
        return;
    r->throttle.uploaded_n += fed_n;
    if (cl->waiting || cl->session_bytes < RATION_BYTES || cl->session_bytes < before / 2)
        r->throttle.uploader = NULL;
}

bool throttle_admits(const struct hs_reactor *r, const struct conn *c)
{
    return !r->throttle.is_on || c->client->session_bytes < RATION_BYTES ||
           r->throttle.uploader == c ||
           (c->client->session_use == MEMORY_SHORT_INPUT && client_memory_takes_short_input(r));
}

struct recv_plan throttle_plan(const struct hs_reactor *r, struct conn *c)
{
    struct client *cl = c->client;

    if (cl != NULL)
        cl->is_rationed = r->throttle.is_on;
    if (cl == NULL || !cl->is_rationed)
        return (struct recv_plan){.len = CLIENT_BUF};
    size_t len = RATION_BYTES + (r->throttle.uploader == c ? cl->missing_n : 0);

    return (struct recv_plan){.len = len < CLIENT_BUF ? (uint32_t)len : CLIENT_BUF, .once = true};
}

/* The receives are armed again with a ration, which an idle client then keeps. */
static void stop_unlimited_receives(struct hs_reactor *r)
{
    for (struct conn *next, *c = list_first(r, &r->idle); c != NULL; c = next) {
        next = list_next(r, &r->idle, c);
        if (!c->client->is_rationed || !throttle_admits(r, c))
            recv_stop(r, c);
    }
}

static void review_uploader(struct hs_reactor *r)
{
    struct throttle *t = &r->throttle;
    struct conn *c = t->uploader;

    if (!conn_is_live(c))
        return; /* client_closed() makes room for the next uploader */
    if (conn_drains(c))
        t->uploader = NULL;
    else if (t->uploaded_n >= UPLOAD_BYTES)
        *t = (struct throttle){.is_on = true, .uploader = c, .moved_ms = r->now_ms};
    else if (r->now_ms - t->moved_ms >= UPLOAD_MS && c->run != RUN_QUEUED && !conn_has_unread(c))
        client_evict(r, c, "its upload has stalled, and clients use most of");
}

void throttle_review(struct hs_reactor *r)
{
    struct throttle *t = &r->throttle;

    if (!client_memory_lacks_input(r)) {
        *t = (struct throttle){0};
        if (r->throttled.n > 0) /* one at a time, or the clients would fill the memory again */
            conn_set_run(r, list_first(r, &r->throttled), RUN_READY);
        return;
    }
    if (!t->is_on) {
        t->is_on = true;
        stop_unlimited_receives(r);
    }
    if (t->uploader != NULL) {
        review_uploader(r);
    } else if (r->throttled.n > 0 && !client_memory_awaits_owner(r)) {
        struct conn *c = list_first(r, &r->throttled);
        int64_t since_ms = conn_has_unread(c) ? r->now_ms : c->client->fed_ms;

        *t = (struct throttle){.is_on = true, .uploader = c, .moved_ms = since_ms};
        conn_set_run(r, c, RUN_READY);
    }
}
