/* transport.c - connects to a server, and moves bytes in both directions. */
#include "hearsay/transport.h"
#include "hearsay/tcp_sample.h"

#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { FRAMING_MAX = 16 }; /* bytes of RESP around one argument */

void hs_transport_init(struct hs_transport *c, size_t reply_max)
{
    *c = (struct hs_transport){.fd = -1};
    hs_reply_init(&c->replies, reply_max);
}

static int bind_source(int fd, const struct hs_transport_conf *to, int family)
{
    struct sockaddr_in6 source;
    uint16_t port = to->source_port;
    socklen_t len = to->source_ip != NULL ? hs_socket_address(to->source_ip, port, &source) : 0;
    if (len == 0 || source.sin6_family != family) {
        if (port == 0)
            return 0;
        len = hs_socket_address(family == AF_INET ? "0.0.0.0" : "::", port, &source);
    }
    if (port == 0)
        hs_socket_set(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
    else
        hs_socket_set(fd, SOL_SOCKET, SO_REUSEPORT, 1);
    return bind(fd, (struct sockaddr *)&source, len);
}

/* There is no keepalive, because a guard's idle connection has to stay silent. */
static int dial_address(struct hs_transport *c, const struct hs_transport_conf *to,
                        const void *address, socklen_t len)
{
    int family = ((const struct sockaddr *)address)->sa_family;
    c->fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (c->fd < 0)
        return -errno;
    c->state = HS_TRANSPORT_CONNECTING;
    hs_socket_set(c->fd, IPPROTO_TCP, TCP_NODELAY, 1);
    if (to->has_small_segments)
        hs_socket_set(c->fd, IPPROTO_TCP, TCP_MAXSEG, HS_SMALL_SEGMENT);
    if (to->priority != 0)
        hs_socket_set(c->fd, SOL_SOCKET, SO_PRIORITY, to->priority);
    if (to->unacknowledged_ms > 0)
        hs_socket_set(c->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, to->unacknowledged_ms);
    /* With a fixed source port, the next connection needs the addresses of the closed one. */
    if (to->resets_on_close || to->source_port != 0)
        setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1},
                   sizeof(struct linger));
    if (bind_source(c->fd, to, family) != 0 ||
        (connect(c->fd, address, len) != 0 && errno != EINPROGRESS))
        return -errno;
    if (to->tls == NULL && to->tls_ctx == NULL)
        return 0;
    c->tls = to->tls != NULL ? hs_tls_open(to->tls, HS_TLS_BUS_OUT)
                             : hs_tls_open_client(to->tls_ctx, to->sni, to->peer_name);
    c->in = hs_alloc(HS_TLS_RECORD_MAX);
    return c->tls != NULL && c->in != NULL ? 0 : -ENOMEM;
}

int hs_transport_dial(struct hs_transport *c, const struct hs_transport_conf *to)
{
    HS_ASSERT(c->state == HS_TRANSPORT_CLOSED);
    HS_ASSERT(c->tls == NULL);
    if (to->socket_path != NULL) {
        struct sockaddr_un path = {.sun_family = AF_UNIX};
        if (strlen(to->socket_path) >= sizeof(path.sun_path))
            return -ENAMETOOLONG;
        memcpy(path.sun_path, to->socket_path, strlen(to->socket_path));
        return dial_address(c, to, &path, sizeof(path));
    }
    struct sockaddr_in6 address;
    socklen_t len = hs_socket_address(to->ip, to->port, &address);
    return len != 0 ? dial_address(c, to, &address, len) : -EINVAL;
}

void hs_transport_disconnect(struct hs_transport *c)
{
    c->out_n = 0;
    if (c->state == HS_TRANSPORT_OPEN && c->tls != NULL) {
        hs_tls_goodbye(c->tls); /* without close_notify the server logs an error */
        hs_transport_flush(c);
    }
    if (c->fd >= 0)
        close(c->fd);
    c->fd = -1;
    c->state = HS_TRANSPORT_CLOSED;
}

void hs_transport_close(struct hs_transport *c)
{
    hs_transport_disconnect(c);
    hs_tls_close(c->tls);
    hs_free(c->in);
    hs_reply_fini(&c->replies);
    hs_transport_init(c, c->replies.max); /* also erases a password in the output buffer */
}

short hs_transport_events(const struct hs_transport *c)
{
    bool can_send = c->state == HS_TRANSPORT_CONNECTING ||
                    (c->state == HS_TRANSPORT_OPEN && c->out_n > 0) ||
                    (c->tls != NULL && hs_tls_pending(c->tls) > 0);
    return can_send ? POLLIN | POLLOUT : POLLIN;
}

int hs_transport_complete(struct hs_transport *c)
{
    int err = 0;
    size_t used;
    HS_ASSERT(c->state == HS_TRANSPORT_CONNECTING);
    if (getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &err, &(socklen_t){sizeof(err)}) != 0)
        return -errno;
    if (err != 0)
        return -err;
    c->state = c->tls != NULL ? HS_TRANSPORT_HANDSHAKING : HS_TRANSPORT_OPEN;
    bool has_failed = c->tls != NULL && hs_tls_handshake(c->tls, c->in, 0, &used) == HS_TLS_FAILED;
    return has_failed ? -EPROTO : 0;
}

uint16_t hs_transport_source_port(const struct hs_transport *c)
{
    struct sockaddr_in6 own = {0}; /* the port has the same position for IPv4 */
    getsockname(c->fd, (struct sockaddr *)&own, &(socklen_t){sizeof(own)});
    return ntohs(own.sin6_port);
}

bool hs_transport_is_acknowledged(const struct hs_transport *c)
{
    struct hs_tcp_sample tcp = hs_tcp_sample_of(c->fd);
    return tcp.is_valid && tcp.unacked_n == 0;
}

void hs_transport_put(struct hs_transport *c, const void *p, size_t n)
{
    HS_ASSERT(n <= sizeof(c->out) - c->out_n);
    memcpy(c->out + c->out_n, p, n);
    c->out_n += n;
}

static void put(void *ctx, const void *p, size_t n)
{
    hs_transport_put(ctx, p, n);
}

bool hs_transport_args(struct hs_transport *c, const struct hs_arg *args, size_t args_n)
{
    struct hs_resp_sink sink = {.put = put, .ctx = c, .proto = 2};
    size_t len = FRAMING_MAX;
    for (size_t i = 0; i < args_n; i++)
        len += args[i].n + FRAMING_MAX;
    if (len > sizeof(c->out) - c->out_n)
        return false;
    hs_resp_array(&sink, args_n);
    for (size_t i = 0; i < args_n; i++)
        hs_resp_bulk(&sink, args[i].p, args[i].n);
    return true;
}

/* How many bytes were sent. */
static int transmit(const struct hs_transport *c, const uint8_t *p, size_t n)
{
    ssize_t sent = send(c->fd, p, n, MSG_NOSIGNAL);
    return sent >= 0 ? (int)sent : errno == EAGAIN ? 0 : -errno;
}

static int flush_tls(struct hs_transport *c)
{
    if (c->state == HS_TRANSPORT_OPEN && c->out_n > 0) {
        if (hs_tls_is_revoked(c->tls) || !hs_tls_write(c->tls, c->out, c->out_n))
            return -EPROTO;
        c->out_n = 0;
    }
    while (hs_tls_pending(c->tls) > 0) {
        size_t n;
        const uint8_t *bytes = hs_tls_flight(c->tls, &n);
        int sent = transmit(c, bytes, n);
        if (sent <= 0)
            return sent;
        hs_tls_sent(c->tls, (size_t)sent);
    }
    return 0;
}

int hs_transport_flush(struct hs_transport *c)
{
    if (c->state < HS_TRANSPORT_HANDSHAKING)
        return 0;
    if (c->tls != NULL)
        return flush_tls(c);
    int sent = c->out_n > 0 ? transmit(c, c->out, c->out_n) : 0;
    if (sent <= 0)
        return sent;
    c->out_n -= (size_t)sent;
    memmove(c->out, c->out + sent, c->out_n);
    return 0;
}

/* How many bytes were received. */
static int receive(struct hs_transport *c, void *p, size_t n)
{
    ssize_t got = recv(c->fd, p, n, 0);
    c->has_fin = got == 0;
    return got > 0 ? (int)got : got == 0 ? -ECONNRESET : errno == EAGAIN ? 0 : -errno;
}

/* How many bytes of plaintext were received. */
static int receive_tls(struct hs_transport *c, void *p, size_t n)
{
    for (;;) {
        if (hs_tls_is_revoked(c->tls))
            return -EPROTO;
        size_t used = 0, got = 0, left = c->in_n - c->in_off;
        enum hs_tls_result result =
            c->state == HS_TRANSPORT_OPEN
                ? hs_tls_read(c->tls, c->in + c->in_off, left, &used, p, n, &got)
                : hs_tls_handshake(c->tls, c->in + c->in_off, left, &used);
        c->in_off += used;
        if (result == HS_TLS_FAILED || result == HS_TLS_CLOSED)
            return result == HS_TLS_FAILED ? -EPROTO : -ECONNRESET;
        if (got > 0)
            return (int)got;
        if (result == HS_TLS_OK)
            c->state = HS_TRANSPORT_OPEN;
        if (result == HS_TLS_OK || c->in_off < c->in_n)
            continue;
        int received = receive(c, c->in, HS_TLS_RECORD_MAX);
        if (received <= 0)
            return received;
        c->in_off = 0;
        c->in_n = (size_t)received;
    }
}

int hs_transport_read(struct hs_transport *c, void *p, size_t n)
{
    HS_ASSERT(c->state >= HS_TRANSPORT_HANDSHAKING);
    n = n < INT_MAX ? n : INT_MAX;
    return c->tls != NULL ? receive_tls(c, p, n) : receive(c, p, n);
}

int hs_transport_reply(struct hs_transport *c, struct hs_reply *reply)
{
    for (;;) {
        enum hs_reply_status status = hs_reply_next(&c->replies, reply);
        if (status != HS_REPLY_MORE)
            return status == HS_REPLY_OK ? 1 : -EBADMSG;
        size_t n;
        char *room = hs_reply_room(&c->replies, &n);
        if (room == NULL)
            return -ENOMEM;
        int got = hs_transport_read(c, room, n);
        if (got <= 0)
            return got;
        hs_reply_add(&c->replies, (size_t)got);
    }
}
