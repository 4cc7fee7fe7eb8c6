/* tcp.c - queries over TCP (RFC 7766).
 *
 * A client alternates between reading one query and writing its reply. Only a complete query counts
 * as activity, so a client cannot keep its place by trickling bytes.
 */
#include "dns_int.h"

#include "hearsay/descriptors.h"
#include "hearsay/retry.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

enum { IDLE_S = 10, ACCEPT_RETRY_MS = 10 };

void tcp_close(struct client *c)
{
    if (c->state != CLIENT_FREE)
        close(c->fd);
    hs_free(c->reply);
    c->reply = NULL;
    c->done_n = 0;
    c->state = CLIENT_FREE;
}

static void evict(struct hs_dns *d, struct client *c)
{
    dns_count(d, HS_DNS_EVICTED);
    tcp_close(c);
}

static struct client *make_room(struct hs_dns *d, int fd)
{
    struct client *idlest = NULL, *unused = NULL;
    uint32_t open_n = 0;
    for (struct client *c = d->clients; c < d->clients + d->clients_end; c++) {
        open_n += c->state != CLIENT_FREE;
        if (c->state == CLIENT_FREE)
            unused = unused != NULL ? unused : c;
        else if (idlest == NULL || c->active_ns < idlest->active_ns)
            idlest = c;
    }
    if (idlest == NULL || (open_n < HS_DNS_CLIENTS_MAX && hs_descriptors_admit(fd, open_n)))
        return unused != NULL ? unused : &d->clients[d->clients_end++];
    evict(d, idlest);
    return idlest;
}

void tcp_accept(struct hs_dns *d, int fd)
{
    union peer peer;
    int accepted = accept4(fd, &peer.any, &(socklen_t){sizeof(peer)}, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (accepted < 0) {
        if (errno != EAGAIN && errno != ECONNABORTED) /* the listener stays readable */
            hs_retry_pause("accept DNS connections", errno, ACCEPT_RETRY_MS);
        return;
    }
    struct client *c = make_room(d, accepted);
    c->state = CLIENT_READING;
    c->fd = accepted;
    c->peer = peer;
    c->has_asked = false;
    c->active_ns = hs_clock_ns();
}

/* Accounts for the result of recv() or send(). Returns whether `total` bytes are done. */
static bool advance(struct hs_dns *d, struct client *c, ssize_t n, size_t total)
{
    if (n > 0) {
        c->done_n += (size_t)n;
    } else if (n == 0 || errno != EAGAIN) {
        if (c->done_n > 0)
            dns_count(d, HS_DNS_DROPPED);
        tcp_close(c);
    }
    return c->done_n == total;
}

static bool read_up_to(struct hs_dns *d, struct client *c, size_t total)
{
    return c->done_n >= total ||
           advance(d, c, recv(c->fd, c->query + c->done_n, total - c->done_n, 0), total);
}

static void read_query(struct hs_dns *d, struct client *c)
{
    if (!read_up_to(d, c, TCP_PREFIX_LEN))
        return;
    size_t n = ldns_read_uint16(c->query);
    if (n > QUERY_MAX) {
        dns_count(d, HS_DNS_DROPPED);
        tcp_close(c);
        return;
    }
    if (!read_up_to(d, c, TCP_PREFIX_LEN + n))
        return;
    c->active_ns = hs_clock_ns();
    c->state = CLIENT_WAITING;
}

static void answer(struct hs_dns *d, struct client *c)
{
    query_begin(d);
    size_t n = query_try(d, &c->peer, c->query + TCP_PREFIX_LEN, ldns_read_uint16(c->query),
                         REPLY_TCP_MAX, c->active_ns / 1000000);
    if (n == QUERY_WAITS) {
        query_end(d);
        return;
    }
    c->reply = n > 0 ? hs_alloc(TCP_PREFIX_LEN + n) : NULL;
    if (c->reply != NULL)
        memcpy(c->reply + TCP_PREFIX_LEN, ldns_buffer_begin(d->reply), n);
    query_end(d);
    if (c->reply == NULL) {
        tcp_close(c);
        return;
    }
    ldns_write_uint16(c->reply, (uint16_t)n);
    c->reply_n = TCP_PREFIX_LEN + n;
    c->done_n = 0;
    c->state = CLIENT_WRITING;
    c->has_asked = true;
}

static void write_reply(struct hs_dns *d, struct client *c)
{
    ssize_t n = send(c->fd, c->reply + c->done_n, c->reply_n - c->done_n, MSG_NOSIGNAL);
    if (!advance(d, c, n, c->reply_n))
        return;
    hs_free(c->reply);
    c->reply = NULL;
    c->done_n = 0;
    c->state = CLIENT_READING;
}

void tcp_serve(struct hs_dns *d, struct client *c)
{
    if (c->state == CLIENT_READING)
        read_query(d, c);
    if (c->state == CLIENT_WAITING)
        answer(d, c);
    if (c->state == CLIENT_WRITING)
        write_reply(d, c);
}

bool tcp_owes_reply(const struct hs_dns *d)
{
    for (const struct client *c = d->clients; c < d->clients + d->clients_end; c++)
        if (c->state == CLIENT_WAITING || c->state == CLIENT_WRITING ||
            (c->state == CLIENT_READING && (!c->has_asked || c->done_n > 0)))
            return true;
    return false;
}

bool tcp_prepare(struct hs_dns *d, struct pollfd *fds)
{
    int64_t idle_ns = hs_clock_ns() - IDLE_S * INT64_C(1000000000);
    uint32_t end = 0;
    bool waits = false;
    for (uint32_t i = 0; i < d->clients_end; i++) {
        struct client *c = &d->clients[i];
        if (c->state != CLIENT_FREE && c->active_ns < idle_ns)
            evict(d, c);
        waits |= c->state == CLIENT_WAITING;
        fds[i] = (struct pollfd){
            .fd = c->state == CLIENT_FREE || c->state == CLIENT_WAITING ? -1 : c->fd,
            .events = c->state == CLIENT_WRITING ? POLLOUT : POLLIN};
        end = c->state == CLIENT_FREE ? end : i + 1;
    }
    d->clients_end = end;
    return waits;
}
