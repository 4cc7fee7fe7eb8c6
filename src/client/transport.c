/* transport.c - bytes to and from a server. */
#include "hearsay/transport.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { FRAMING_MAX = 16 }; /* bytes of RESP around one argument */

void hs_transport_init(struct hs_transport *c, size_t reply_max)
{
    c->fd = -1;
    hs_reply_init(&c->replies, reply_max);
}

/* With a fixed source port, a closed connection must not linger: the next one has its addresses. */
static int bind_source(int fd, const char *ip, uint16_t port, int family)
{
    struct sockaddr_in6 source;
    socklen_t len = hs_socket_address(ip, port, &source);
    if (len == 0 || source.sin6_family != family) {
        if (port == 0)
            return 0;
        len = hs_socket_address(family == AF_INET ? "0.0.0.0" : "::", port, &source);
    }
    if (port == 0) {
        setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){1}, sizeof(int));
    } else {
        setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &(int){1}, sizeof(int));
        setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1},
                   sizeof(struct linger));
    }
    return bind(fd, (struct sockaddr *)&source, len);
}

int hs_transport_dial(struct hs_transport *c, const char *ip, uint16_t port, struct hs_tls *tls,
                      const char *source_ip, uint16_t source_port)
{
    struct sockaddr_in6 to;
    socklen_t len = hs_socket_address(ip, port, &to);
    HS_ASSERT(c->fd < 0);
    if (len == 0)
        return -EINVAL;
    c->fd = socket(to.sin6_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (c->fd < 0)
        return -errno;
    setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (bind_source(c->fd, source_ip, source_port, to.sin6_family) != 0 ||
        (connect(c->fd, (struct sockaddr *)&to, len) != 0 && errno != EINPROGRESS))
        return -errno;
    c->tls = tls != NULL ? hs_tls_open(tls, HS_TLS_BUS_OUT) : NULL;
    return tls != NULL && c->tls == NULL ? -ENOMEM : 0;
}

void hs_transport_close(struct hs_transport *c)
{
    if (c->is_secured) { /* without close_notify the server logs an error */
        hs_tls_goodbye(c->tls);
        c->out_n = 0;
        hs_transport_flush(c);
    }
    if (c->tls != NULL)
        hs_tls_close(c->tls);
    if (c->fd >= 0)
        close(c->fd);
    hs_reply_fini(&c->replies);
    c->fd = -1;
    c->tls = NULL;
    c->is_connected = c->is_secured = false;
    c->out_n = c->in_off = c->in_n = 0;
}

short hs_transport_events(const struct hs_transport *c)
{
    bool has_output = c->tls != NULL ? hs_tls_pending(c->tls) > 0 : c->out_n > 0;
    return !c->is_connected || has_output ? POLLIN | POLLOUT : POLLIN;
}

int hs_transport_complete(struct hs_transport *c)
{
    int err = 0;
    size_t used;
    if (getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &err, &(socklen_t){sizeof(err)}) != 0)
        return -errno;
    c->is_connected = err == 0;
    if (err == 0 && c->tls != NULL && hs_tls_handshake(c->tls, c->in, 0, &used) == HS_TLS_FAILED)
        return -EPROTO;
    return -err;
}

static void put(void *ctx, const void *p, size_t n)
{
    struct hs_transport *c = ctx;
    HS_ASSERT(n <= sizeof(c->out) - c->out_n);
    memcpy(c->out + c->out_n, p, n);
    c->out_n += n;
}

void hs_transport_command(struct hs_transport *c, const char *const *words, size_t words_n)
{
    hs_resp_command(&(struct hs_resp_sink){.put = put, .ctx = c}, words, words_n);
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
    if (c->is_secured && c->out_n > 0) {
        if (!hs_tls_write(c->tls, c->out, c->out_n))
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
    if (!c->is_connected)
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
static int receive(const struct hs_transport *c, void *p, size_t n)
{
    ssize_t got = recv(c->fd, p, n, 0);
    return got > 0 ? (int)got : got == 0 ? -ECONNRESET : errno == EAGAIN ? 0 : -errno;
}

/* How many bytes of plaintext were received. */
static int receive_tls(struct hs_transport *c, void *p, size_t n)
{
    for (;;) {
        size_t used = 0, got = 0, left = c->in_n - c->in_off;
        enum hs_tls_result result =
            c->is_secured ? hs_tls_read(c->tls, c->in + c->in_off, left, &used, p, n, &got)
                          : hs_tls_handshake(c->tls, c->in + c->in_off, left, &used);
        c->in_off += used;
        if (result == HS_TLS_FAILED || result == HS_TLS_CLOSED)
            return result == HS_TLS_FAILED ? -EPROTO : -ECONNRESET;
        if (got > 0)
            return (int)got;
        c->is_secured = c->is_secured || result == HS_TLS_OK;
        if (result == HS_TLS_OK || c->in_off < c->in_n)
            continue;
        int received = receive(c, c->in, sizeof(c->in));
        if (received <= 0)
            return received;
        c->in_off = 0;
        c->in_n = (size_t)received;
    }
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
        int got = c->tls != NULL ? receive_tls(c, room, n) : receive(c, room, n);
        if (got <= 0)
            return got;
        hs_reply_add(&c->replies, (size_t)got);
    }
}
