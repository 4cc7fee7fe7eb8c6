/* client_memory.c - maxmemory-clients: one bound for the memory of all clients.
 *
 * Reads are throttled well below the bound (read_throttle.c). Beyond the bound, the largest clients
 * are closed. Only a reactor that uses more than its equal share closes clients, and there is
 * always such a reactor.
 */
#include "clients/clients.h"

#include <inttypes.h>

enum {
    REPORT_BYTES = 64 * 1024, /* a reactor updates the shared total after this much change */
    SMALL_BYTES = 1024,       /* closing a smaller client would free next to nothing */
};

uint64_t client_memory_total(struct hs_reactor *r)
{
    struct client_memory *m = &r->memory;
    uint64_t own = m->used > m->evicted ? m->used - m->evicted : 0;

    if (own > m->reported + REPORT_BYTES || own + REPORT_BYTES < m->reported) {
        atomic_fetch_add_explicit(&r->net->clients_memory, own - m->reported, memory_order_relaxed);
        m->reported = own;
    }
    return atomic_load_explicit(&r->net->clients_memory, memory_order_relaxed) - m->reported + own;
}

static size_t size_of(const struct conn *c)
{
    const struct client *cl = c->client;
    size_t output_n =
        cl->out.len - cl->out.exempt_n + cl->fly.len - cl->fly.exempt_n + cl->held.len;

    return cl->evicted_bytes > 0 ? 0 : cl->session_bytes + output_n;
}

void client_memory_evict(struct hs_reactor *r, struct conn *c, const char *why)
{
    struct client *cl = c->client;
    char ip[HS_IP_LEN], more[48];
    uint16_t port = 0;

    if (net_may_log(r, &r->memory.log, more, sizeof(more))) {
        conn_address(c->fd, true, ip, sizeof(ip), &port);
        hs_log(HS_LOG_WARNING,
               "Closed the client %s:%u, which held %zu bytes: %s "
               "maxmemory-clients (%" PRIu64 " bytes).%s",
               ip, (unsigned)port, size_of(c), why, NET_TUNE(r, clients_memory_max), more);
    }
    count_add(r->counts, COUNT_clients_evicted, 1);
    outbuf_release(&cl->out);
    outbuf_release(&cl->held);
    cl->out.over = true;
    cl->evicted_bytes = sizeof(*cl) + cl->session_bytes + outbuf_share_of_memory(&cl->fly);
    r->memory.evicted += cl->evicted_bytes;
    conn_doom(c);
    conn_want_flush(r, c);
}

/* Evicts clients of about the largest size, and leaves a margin so that scans are rare. False if
 * all clients are small. */
static bool evict_largest(struct hs_reactor *r, uint64_t max)
{
    size_t largest = 0;

    for (struct conn *c = list_first(r, &r->idle); c != NULL; c = list_next(r, &r->idle, c))
        largest = size_of(c) > largest ? size_of(c) : largest;
    if (largest < SMALL_BYTES)
        return false;
    for (struct conn *c = list_first(r, &r->idle); c != NULL; c = list_next(r, &r->idle, c))
        if (size_of(c) >= largest - largest / 8 && client_memory_total(r) > max - max / 32)
            client_memory_evict(r, c, "all clients together exceed");
    return true;
}

void client_memory_enforce(struct hs_reactor *r)
{
    struct hs_net *n = r->net;
    uint64_t max = NET_TUNE(r, clients_memory_max), reported = r->memory.reported;

    while (client_memory_total(r) > max && max > 0) {
        if (r->memory.used >= r->memory.evicted + max / n->conf.reactors && evict_largest(r, max))
            continue;
        for (uint32_t i = 0; r->memory.reported > reported && i < n->conf.reactors; i++)
            hs_wake_force(&n->reactors[i].wake);
        break;
    }
    count_set(r->counts, COUNT_client_bytes_now, r->memory.used);
}

static void free_lane(struct hs_reactor *r, const struct client *cl)
{
    for (struct lane *l = r->memory.lanes; l < r->memory.lanes + LANES_N; l++)
        if (l->conn != NULL && l->conn->client == cl) {
            l->conn = NULL;
            r->memory.has_freed_lane = true;
        }
}

void client_memory_update(struct hs_reactor *r, struct client *cl, size_t fed_n)
{
    size_t input_n = cl->unread_n + fed_n;

    if (r->net->ops.session_bytes != NULL) {
        r->memory.used -= cl->session_bytes;
        cl->session_bytes = r->net->ops.session_bytes(cl->session, &cl->unread_n, &cl->missing_n);
        r->memory.used += cl->session_bytes;
    }
    if (cl->unread_n < input_n) { /* a command has run */
        cl->is_slow_sender = false;
        free_lane(r, cl);
    }
    client_memory_enforce(r);
}

void client_memory_request(struct hs_reactor *r, void *request, bool is_out)
{
    uint64_t bytes = r->net->ops.request_bytes == NULL ? 0 : r->net->ops.request_bytes(request);

    r->memory.requests += is_out ? bytes : 0 - bytes;
    r->memory.used += is_out ? bytes : 0 - bytes;
}

void client_memory_release(struct hs_reactor *r, const struct client *cl)
{
    r->memory.used -= cl->session_bytes;
    r->memory.evicted -= cl->evicted_bytes;
    free_lane(r, cl);
}
