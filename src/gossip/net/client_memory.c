/* client_memory.c - maxmemory-clients: one bound for the memory of all clients.
 *
 * From a quarter of the bound, large commands are read one at a time, so that publishers wait in
 * their sockets. Beyond the bound, the largest clients are closed. Only a reactor that uses more
 * than its equal share closes clients, and there is always such a reactor.
 */
#include "net_int.h"

#include <inttypes.h>

enum {
    REPORT_BYTES = 64 * 1024, /* of change before a reactor writes to the shared sum */
    LARGE_BYTES = 16 * 1024,  /* of an unfinished command that may have to wait */
    SMALL_BYTES = 1024,       /* closing a smaller client would free next to nothing */
    READER_MS = 500,          /* after which a slow reader no longer keeps the others waiting */
};

/* The memory of all reactors' clients, without the evicted clients. */
static uint64_t total_of(struct hs_reactor *r)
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

    return cl->evicted_bytes > 0 ? 0 : cl->session_bytes + cl->out.len + cl->fly.len + cl->held.len;
}

static void evict(struct hs_reactor *r, struct conn *c, uint64_t max)
{
    struct client *cl = c->client;
    char ip[HS_IP_LEN], more[48];
    uint16_t port = 0;

    if (net_may_log(r, &r->memory.log, more, sizeof(more))) {
        conn_address(c->fd, true, ip, sizeof(ip), &port);
        hs_log(HS_LOG_WARNING,
               "Closed the client %s:%u, which held %zu bytes: all clients together exceed "
               "maxmemory-clients (%" PRIu64 " bytes).%s",
               ip, (unsigned)port, size_of(c), max, more);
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
 * no client is worth it. */
static bool evict_largest(struct hs_reactor *r, uint64_t max)
{
    size_t largest = 0;

    for (struct conn *c = list_first(r, &r->idle); c != NULL; c = list_next(r, &r->idle, c))
        largest = size_of(c) > largest ? size_of(c) : largest;
    if (largest < SMALL_BYTES)
        return false;
    for (struct conn *c = list_first(r, &r->idle); c != NULL; c = list_next(r, &r->idle, c))
        if (size_of(c) >= largest - largest / 8 && total_of(r) > max - max / 32)
            evict(r, c, max);
    return true;
}

void client_memory_enforce(struct hs_reactor *r)
{
    struct hs_net *n = r->net;
    uint64_t max = NET_TUNE(r, clients_memory_max), reported = r->memory.reported;

    while (total_of(r) > max && max > 0) {
        if (r->memory.used >= r->memory.evicted + max / n->conf.reactors && evict_largest(r, max))
            continue;
        for (uint32_t i = 0; r->memory.reported > reported && i < n->conf.reactors; i++)
            hs_wake_force(&n->reactors[i].wake);
        break;
    }
    count_set(r->counts, COUNT_client_bytes_now, r->memory.used);
}

void client_memory_update(struct hs_reactor *r, struct client *cl)
{
    if (r->net->ops.session_bytes != NULL) {
        r->memory.used -= cl->session_bytes;
        cl->session_bytes = r->net->ops.session_bytes(cl->session, &cl->unread_n);
        r->memory.used += cl->session_bytes;
    }
    if (r->memory.reader == cl && (cl->waiting || cl->unread_n < LARGE_BYTES))
        r->memory.reader = NULL;
    client_memory_enforce(r);
}

void client_memory_request(struct hs_reactor *r, void *request, bool is_out)
{
    uint64_t bytes = r->net->ops.request_bytes == NULL ? 0 : r->net->ops.request_bytes(request);

    r->memory.requests += is_out ? bytes : 0 - bytes;
    r->memory.used += is_out ? bytes : 0 - bytes;
}

bool client_memory_admits(struct hs_reactor *r, const struct client *cl)
{
    struct client_memory *m = &r->memory;
    uint64_t max = NET_TUNE(r, clients_memory_max);

    if (max == 0 || cl->unread_n < LARGE_BYTES || m->reader == cl || total_of(r) <= max / 4)
        return true;
    if (m->requests > max / 8 / r->net->conf.reactors ||
        (m->reader != NULL && r->now_ms - m->reader_ms < READER_MS))
        return false;
    m->reader = cl;
    m->reader_ms = r->now_ms;
    return true;
}

void client_memory_release(struct hs_reactor *r, const struct client *cl)
{
    r->memory.used -= cl->session_bytes;
    r->memory.evicted -= cl->evicted_bytes;
    if (r->memory.reader == cl)
        r->memory.reader = NULL;
}
