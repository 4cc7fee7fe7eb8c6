/* blocking.c - the blocking client: a transport, and poll() with a deadline. */
#include "hearsay/client.h"
#include "hearsay/lookup.h"
#include "hearsay/retry.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

enum { SLICE_MS = 50 }; /* how late a stop may be seen */

/* Describes err in r->error, unless it is 0. Returns err. */
static int explain(struct hs_remote *r, int err)
{
    const char *text = strerror(-err);
    if (err == 0)
        return 0;
    if (err == -EPIPE)
        err = -ECONNRESET;
    if (r->conn.state == HS_TRANSPORT_HANDSHAKING && (err == -ECONNRESET || err == -ETIMEDOUT))
        text = "the server did not complete the TLS handshake";
    else if (err == -ECONNRESET)
        text = "the server closed the connection";
    else if (err == -ETIMEDOUT)
        text = "timed out";
    else if (err == -EBADMSG)
        text = "the reply is not valid RESP";
    if (err == -EPROTO && r->conn.tls != NULL)
        snprintf(r->error, sizeof(r->error), "TLS: %.190s", hs_tls_why(r->conn.tls));
    else
        snprintf(r->error, sizeof(r->error), "%s", text);
    return err == -EBADMSG ? -EPROTO : err;
}

static void set_deadline(struct hs_remote *r, int64_t limit_ms)
{
    r->until_ms = hs_clock().mono.ms + limit_ms;
}

static int check_deadline(const struct hs_remote *r)
{
    if (r->stop != NULL && atomic_load(r->stop))
        return -ECANCELED;
    return hs_clock().mono.ms >= r->until_ms ? -ETIMEDOUT : 0;
}

static int slice_ms(const struct hs_remote *r)
{
    int64_t left_ms = hs_max(r->until_ms - hs_clock().mono.ms, 0);
    return (int)hs_min(left_ms, r->stop != NULL ? SLICE_MS : INT32_MAX);
}

/* A socket that is ready counts however late it is, because this process may have stalled. */
static int await(const struct hs_remote *r, short events)
{
    struct pollfd p = {.fd = r->conn.fd, .events = events};
    for (int wait_ms = 0; hs_retry_poll(&p, 1, wait_ms) <= 0; wait_ms = slice_ms(r)) {
        int err = check_deadline(r);
        if (err != 0)
            return hs_retry_poll(&p, 1, 0) > 0 ? 0 : err;
    }
    return 0;
}

static int flush(struct hs_remote *r)
{
    int err = hs_transport_flush(&r->conn);
    while (err == 0 && (hs_transport_events(&r->conn) & POLLOUT) != 0)
        if ((err = await(r, POLLOUT)) == 0)
            err = hs_transport_flush(&r->conn);
    /* With TLS 1.3, a server refuses a certificate after our handshake has ended. Its alert is then
     * still unread when a send fails. */
    if ((err == -EPIPE || err == -ECONNRESET) && r->conn.tls != NULL &&
        hs_transport_read(&r->conn, &(char){0}, 1) == -EPROTO)
        return -EPROTO;
    return err;
}

/* The number of bytes received, which is at least 1, or a negative errno. */
static int receive(struct hs_remote *r, void *p, size_t n)
{
    int got = hs_transport_read(&r->conn, p, n);
    while (got == 0)
        if ((got = await(r, POLLIN)) == 0)
            got = hs_transport_read(&r->conn, p, n);
    return got;
}

/* ---- connecting ---- */

static int shake_hands(struct hs_remote *r)
{
    int err = flush(r);
    while (err == 0 && r->conn.state == HS_TRANSPORT_HANDSHAKING) {
        char unasked; /* a server sends nothing before the first request */
        if ((err = await(r, POLLIN)) == 0)
            err = hs_transport_read(&r->conn, &unasked, 1);
        err = err == 0 ? flush(r) : err > 0 ? -EBADMSG : err;
    }
    return err;
}

static int dial(struct hs_remote *r, const struct hs_remote_conf *conf, const char *ip)
{
    hs_remote_close(r);
    set_deadline(r, conf->connect_ms);
    int err = hs_transport_dial(
        &r->conn, &(struct hs_transport_conf){.ip = ip,
                                              .port = conf->port,
                                              .socket_path = conf->socket_path,
                                              .tls_ctx = conf->tls,
                                              .source_ip = conf->source_ip,
                                              .has_small_segments = conf->has_small_segments,
                                              .sni = conf->sni,
                                              .peer_name = conf->peer_name});
    if (err == 0)
        err = await(r, POLLOUT);
    return explain(r, err == 0 ? hs_transport_complete(&r->conn) : err);
}

static int dial_host(struct hs_remote *r, const struct hs_remote_conf *conf)
{
    struct hs_addresses found = hs_lookup_now(conf->host);
    int err = -ENXIO;
    snprintf(r->error, sizeof(r->error), "%s", found.error != 0 ? gai_strerror(found.error) : "");
    for (uint32_t i = 0; i < found.n && err != 0 && err != -ECANCELED; i++)
        err = dial(r, conf, found.ips[i]);
    hs_free(found.ips);
    return err;
}

int hs_remote_open(struct hs_remote *r, const struct hs_remote_conf *conf)
{
    *r = (struct hs_remote){.reply_ms = conf->reply_ms, .stop = conf->stop};
    hs_transport_init(&r->conn, conf->reply_max);
    int err = conf->socket_path != NULL ? dial(r, conf, NULL) : dial_host(r, conf);
    r->was_accepted = err == 0;
    set_deadline(r, conf->handshake_ms != 0 ? conf->handshake_ms : conf->connect_ms);
    if (err == 0)
        err = explain(r, shake_hands(r));
    if (err != 0)
        hs_remote_close(r);
    return err;
}

void hs_remote_close(struct hs_remote *r)
{
    if (r->conn.state != HS_TRANSPORT_CLOSED)
        hs_transport_close(&r->conn);
}

/* ---- requests ---- */

struct output {
    struct hs_remote *r;
    int err;
};

/* Queues any amount, and sends whenever the transport's buffer is full. */
static void put(void *ctx, const void *p, size_t n)
{
    struct output *o = ctx;
    for (size_t at = 0, part; at < n && o->err == 0; at += part) {
        size_t space = HS_TRANSPORT_OUT_MAX - o->r->conn.out_n;
        part = n - at < space ? n - at : space;
        hs_transport_put(&o->r->conn, (const char *)p + at, part);
        o->err = part == space ? flush(o->r) : 0;
    }
}

/* The reader's limit bounds a reply, but not the remainder of an earlier one that is being
 * discarded. The deadline bounds that remainder. */
static int receive_reply(struct hs_remote *r, struct hs_reply *reply)
{
    struct hs_reply_reader *reader = &r->conn.replies;
    enum hs_reply_status status;
    while ((status = hs_reply_next(reader, reply)) == HS_REPLY_MORE) {
        size_t n;
        if (reader->is_skipping && hs_clock().mono.ms >= r->until_ms)
            return -ETIMEDOUT;
        char *room = hs_reply_room(reader, &n);
        int got = room != NULL ? receive(r, room, n) : -ENOMEM;
        if (got < 0)
            return got;
        hs_reply_add(reader, (size_t)got);
    }
    return status == HS_REPLY_OK ? 0 : -EBADMSG;
}

int hs_remote_call(struct hs_remote *r, const char *const *words, size_t words_n,
                   struct hs_reply *reply)
{
    struct output o = {r, r->conn.state == HS_TRANSPORT_OPEN ? 0 : -ENOTCONN};
    set_deadline(r, r->reply_ms);
    hs_resp_command(&(struct hs_resp_sink){.put = put, .ctx = &o, .proto = 2}, words, words_n);
    int err = o.err == 0 ? flush(r) : o.err;
    return explain(r, err == 0 ? receive_reply(r, reply) : err);
}

int hs_remote_receive(struct hs_remote *r, struct hs_reply *reply)
{
    set_deadline(r, r->reply_ms);
    return explain(r, r->conn.state == HS_TRANSPORT_OPEN ? receive_reply(r, reply) : -ENOTCONN);
}

int hs_remote_auth(struct hs_remote *r, const char *user, const char *password,
                   struct hs_reply *reply)
{
    if (user == NULL || user[0] == '\0')
        return HS_REMOTE_CALL(r, reply, "AUTH", password);
    return HS_REMOTE_CALL(r, reply, "AUTH", user, password);
}

int hs_remote_write(struct hs_remote *r, const void *p, size_t n)
{
    struct output o = {r, 0};
    set_deadline(r, r->reply_ms);
    put(&o, p, n);
    return explain(r, o.err == 0 ? flush(r) : o.err);
}

int hs_remote_read(struct hs_remote *r, void *p, size_t n)
{
    set_deadline(r, r->reply_ms);
    for (size_t at = 0; at < n;) {
        int got = receive(r, (char *)p + at, n - at);
        if (got < 0)
            return explain(r, got);
        at += (size_t)got;
    }
    return 0;
}
