/* transport.c - bytes to and from a server. */
#include "transport.h"

#include "hearsay/net.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

void transport_init(struct transport *c, size_t reply_max)
{
    c->fd = -1;
    hs_reply_init(&c->replies, reply_max);
}

static int bind_source(int fd, const char *source_ip, int family)
{
    struct sockaddr_in6 source;
    socklen_t len = hs_net_address(source_ip, 0, &source);
    if (len == 0 || source.sin6_family != family)
        return 0;
    setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){1}, sizeof(int));
    return bind(fd, (struct sockaddr *)&source, len);
}

int transport_dial(struct transport *c, const char *ip, uint16_t port, struct hs_tls *tls,
                   const char *source_ip)
{
    struct sockaddr_in6 to;
    socklen_t len = hs_net_address(ip, port, &to);
    HS_ASSERT(c->fd < 0);
    if (len == 0)
        return -EINVAL;
    c->fd = socket(to.sin6_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (c->fd < 0)
        return -errno;
    setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (bind_source(c->fd, source_ip, to.sin6_family) != 0 ||
        (connect(c->fd, (struct sockaddr *)&to, len) != 0 && errno != EINPROGRESS))
        return -errno;
    c->tls = tls != NULL ? hs_tls_open(tls, HS_TLS_BUS_OUT) : NULL;
    return tls != NULL && c->tls == NULL ? -ENOMEM : 0;
}

void transport_close(struct transport *c)
{
    if (c->is_secured) { /* without close_notify the server logs an error */
        hs_tls_goodbye(c->tls);
        c->out_n = 0;
        transport_flush(c);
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

short transport_events(const struct transport *c)
{
    bool has_output = c->tls != NULL ? hs_tls_pending(c->tls) > 0 : c->out_n > 0;
    return !c->is_connected || has_output ? POLLIN | POLLOUT : POLLIN;
}

int transport_complete(struct transport *c)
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
    struct transport *c = ctx;
    HS_ASSERT(n <= sizeof(c->out) - c->out_n);
    memcpy(c->out + c->out_n, p, n);
    c->out_n += n;
}

void transport_command(struct transport *c, const char *const *words, size_t words_n)
{
    hs_resp_command(&(struct hs_resp_sink){.put = put, .ctx = c}, words, words_n);
}

/* How many bytes were sent. */
static int transmit(const struct transport *c, const uint8_t *p, size_t n)
{
    ssize_t sent = send(c->fd, p, n, MSG_NOSIGNAL);
    return sent >= 0 ? (int)sent : errno == EAGAIN ? 0 : -errno;
}

static int flush_tls(struct transport *c)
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

int transport_flush(struct transport *c)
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
static int receive(const struct transport *c, void *p, size_t n)
{
    ssize_t got = recv(c->fd, p, n, 0);
    return got > 0 ? (int)got : got == 0 ? -ECONNRESET : errno == EAGAIN ? 0 : -errno;
}

/* How many bytes of plaintext were received. */
static int receive_tls(struct transport *c, void *p, size_t n)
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

int transport_reply(struct transport *c, struct hs_reply *reply)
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
