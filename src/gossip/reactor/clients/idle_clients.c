/* idle_clients.c - closes the clients that reach the idle timeout.
 *
 * TCP reopens a window only after the client has read a large part of its receive buffer. A slow
 * reader therefore looks idle, and a close would drop its replies. A client with unsent output gets
 * more time, unless new clients could need its place.
 */
#include "clients/clients.h"

enum { READING_MS = 300 * 1000 }; /* about as long as Linux keeps the output of a closed socket */

/* A client that waits for the server is not idle. As in Redis, that includes subscribers. */
static bool is_waiting(const struct hs_reactor *r, const struct conn *c)
{
    const struct client *cl = c->client;

    return cl->waiting || c->run == RUN_QUEUED || c->run == RUN_THROTTLED ||
           (r->net->ops.listens != NULL && cl->session != NULL && r->net->ops.listens(cl->session));
}

static bool may_finish_reading(const struct hs_reactor *r, const struct conn *c, int64_t idle_ms)
{
    bool has_room = (int64_t)r->net->clients_n * 4 <= (int64_t)NET_TUNE(r, clients_max) * 3;

    return has_room && idle_ms < READING_MS &&
           (client_has_output(c) || client_socket_is_stalled(c));
}

void client_expire(struct hs_reactor *r)
{
    int64_t limit_ms = (int64_t)NET_TUNE(r, client_timeout_s) * 1000;
    struct conn *c;

    if (limit_ms == 0)
        return;
    while ((c = list_first(r, &r->idle)) != NULL && r->now_ms - c->clock_ms >= limit_ms) {
        int64_t idle_ms = c->client->idle_ms + r->now_ms - c->clock_ms;

        client_touch(r, c);
        if (is_waiting(r, c))
            continue;
        if (may_finish_reading(r, c, idle_ms)) {
            c->client->idle_ms = idle_ms;
            continue;
        }
        client_end(r, c, END_IDLE);
    }
}
