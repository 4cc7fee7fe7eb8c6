/* records.c - the TLS layer between a connection's socket and its plaintext queues.
 *
 * Input is decrypted one record at a time, so a parked link keeps ciphertext in its receive
 * buffers. Output is encrypted one send at a time, so the send queue's limits still apply.
 */
#include "bus/bus.h"
#include "tls/secure.h"

#include <errno.h>
#include <string.h>

bool secure_open(struct hs_reactor *r, struct conn *c, enum hs_tls_side side)
{
    struct secure *s = hs_alloc(sizeof(*s));

    if (s != NULL && side != HS_TLS_CLIENT_PORT && r->net->conf.keyring != NULL)
        s->tls = hs_keyring_open(r->net->conf.keyring, side == HS_TLS_BUS_OUT);
    else if (s != NULL)
        s->tls = hs_tls_open(r->net->conf.tls, side);
    if (s == NULL || s->tls == NULL) {
        hs_free(s);
        return false;
    }
    conn_address(c->fd, true, s->ip, sizeof(s->ip), &s->port);
    c->secure = s;
    return true;
}

static const char *role(const struct conn *c)
{
    if (c->kind == CONN_CLIENT)
        return "a client";
    return c->outbound ? "a node we dialed" : "a node";
}

/* Logs a TLS failure. Any host can cause failures, so at most one line per second is written. */
void secure_log_failure(struct hs_reactor *r, struct conn *c, const char *why)
{
    const struct secure *s = c->secure;
    char more[48];

    if (net_may_log(r, &r->secure_limit, more, sizeof(more)))
        hs_log_with(HS_LOG_WARNING, &(struct hs_log_field){"peer", s->ip}, 1,
                    "TLS with %s, %s port %u, failed: %s.%s", role(c), s->ip, (unsigned)s->port,
                    why, more);
}

/* Logs the failure, and records a link's address so that an event can name the node. */
static void refuse(struct hs_reactor *r, struct conn *c, const char *why)
{
    const struct secure *s = c->secure;

    secure_log_failure(r, c, why);
    if (c->kind != CONN_CLIENT && s->ip[0] != '\0' && r->net->conf.tls != NULL)
        hs_tls_refused(r->net->conf.tls, s->ip, c->outbound ? s->port : 0, why,
                       (hs_mono){r->now_ms});
}

/* Closes the connection after a TLS error. First tries to send OpenSSL's alert without blocking, so
 * that the peer can log the reason too. */
void secure_fail(struct hs_reactor *r, struct conn *c)
{
    size_t n;
    const uint8_t *alert = c->sending ? NULL : hs_tls_flight(c->secure->tls, &n);

    if (alert != NULL) {
        ssize_t sent = send(c->fd, alert, n, MSG_DONTWAIT | MSG_NOSIGNAL);
        (void)sent; /* best effort: the socket is closed next */
    }
    count_add(r->counts, COUNT_tls_failed, 1);
    refuse(r, c, hs_tls_why(c->secure->tls));
    conn_close_as(r, c, hs_tls_reached_self(c->secure->tls) ? HS_DIAL_SELF : HS_DIAL_REJECTED,
                  EPROTO);
}

bool secure_has_input(const struct conn *c)
{
    return c->input_n > 0 || c->secure->plain_n > 0;
}

/* A record from the middle of a long frame is decrypted directly into that frame. */
static uint8_t *place_for_record(struct hs_reactor *r, struct conn *c)
{
    uint32_t missing_n = 0;
    uint8_t *to = c->kind == CONN_BUS ? framer_next(&c->framer, &missing_n) : NULL;

    return to != NULL && missing_n > sizeof(r->plain) ? to : r->plain;
}

const uint8_t *secure_input(struct hs_reactor *r, struct conn *c, size_t *n)
{
    struct secure *s = c->secure;

    while (s->plain_n == 0) {
        size_t cipher_n, used, got;
        const uint8_t *p = input_peek(r, c, &cipher_n);
        if (p == NULL)
            break;
        uint8_t *to = place_for_record(r, c);
        enum hs_tls_result result =
            hs_tls_read(s->tls, p, cipher_n, &used, to, sizeof(r->plain), &got);
        input_consume(r, c, used);
        if (hs_tls_pending(s->tls) > 0)
            conn_want_flush(r, c); /* TLS itself has a reply, such as a key update */
        if (result == HS_TLS_FAILED) {
            secure_fail(r, c);
            *n = 0;
            return NULL;
        }
        if (result == HS_TLS_CLOSED) {
            input_discard(r, c);
            c->eof = true;
        }
        if (to != r->plain) {
            framer_came(&c->framer, r->net->conf.frame_max, (uint32_t)got);
            continue;
        }
        s->plain = r->plain;
        s->plain_n = (uint32_t)got;
    }
    *n = s->plain_n;
    return s->plain_n == 0 ? NULL : s->plain;
}

void secure_used(struct conn *c, size_t n)
{
    struct secure *s = c->secure;

    HS_ASSERT(n <= s->plain_n);
    if (n > 0) /* s->plain may be NULL */
        s->plain += n;
    s->plain_n -= (uint32_t)n;
    if (s->plain_n > 0)
        return;
    hs_free(s->left);
    s->left = NULL;
}

/* A light frame has no sender field, so it is attributed to the last verified sender. */
bool secure_is_sender(struct hs_reactor *r, struct conn *c, const struct hs_view *v)
{
    struct secure *s = c->secure;
    const uint8_t *id = v->frame + HS_OFF_SENDER;
    bool light = (v->marks & HS_VIEW_LIGHT) != 0;

    if (!NET_TUNE(r, verify_senders))
        return true;
    if (s->verified && (light || memcmp(id, s->sender, sizeof(s->sender)) == 0))
        return true;
    if (!light && hs_tls_peer_is(s->tls, (const char *)id, HS_ID_LEN)) {
        memcpy(s->sender, id, sizeof(s->sender));
        s->verified = true;
        return true;
    }
    count_add(r->counts, COUNT_tls_not_sender, 1);
    refuse(r, c, "its certificate does not contain the node id that it claims");
    conn_close(r, c, EACCES);
    return false;
}

/* The next connection overwrites the reactor's scratch buffer. The copy is at most one record. */
void secure_keep(struct hs_reactor *r, struct conn *c)
{
    struct secure *s = c->secure;

    if (s->plain_n == 0 || s->left != NULL)
        return;
    s->left = hs_alloc(s->plain_n);
    if (s->left == NULL) {
        conn_close(r, c, ENOMEM);
        return;
    }
    memcpy(s->left, s->plain, s->plain_n);
    s->plain = s->left;
}

/* Encrypts one record from the send queue. Returns false if the queue is empty. */
static bool encrypt_bus(struct hs_reactor *r, struct conn *c, bool *ok)
{
    struct iovec next = send_gather(r, c, r->plain, sizeof(r->plain));

    if (next.iov_len == 0)
        return false;
    *ok = hs_tls_write(c->secure->tls, next.iov_base, next.iov_len);
    send_advance(r, c, (uint32_t)next.iov_len);
    return true;
}

/* A run goes out in one send, which wakes its receiver once. No heartbeat can overtake the rest of
 * a frame anyway. Only the few links of the broadcast trees may keep that much ciphertext. */
static size_t plan_flight(struct hs_reactor *r, struct conn *c)
{
    size_t n = c->has_tree && hs_tls_pending(c->secure->tls) == 0 ? send_fill_flight(r, c) : 0;

    if (n <= SECURE_FLIGHT)
        return SECURE_FLIGHT;
    hs_tls_reserve(c->secure->tls, FLIGHT_MAX);
    return n < FLIGHT_MAX ? n : FLIGHT_MAX;
}

static void encrypt(struct hs_reactor *r, struct conn *c, bool *ok)
{
    for (size_t max = plan_flight(r, c); *ok && hs_tls_pending(c->secure->tls) < max;) {
        bool some = encrypt_bus(r, c, ok);
        if (!some && conn_drains(c))
            hs_tls_goodbye(c->secure->tls);
        if (!some)
            return;
    }
}

void secure_flush(struct hs_reactor *r, struct conn *c)
{
    struct hs_tls_session *tls = c->secure->tls;
    bool ok = true;
    size_t n;

    if (c->setup != SETUP_HANDSHAKE)
        encrypt(r, c, &ok);
    if (!ok) {
        secure_fail(r, c);
        return;
    }
    const uint8_t *p = hs_tls_flight(tls, &n);
    if (p == NULL) {
        if (conn_drains(c))
            conn_close(r, c, 0);
        return;
    }
    struct scratch *s = r->io->scratch(r);
    if (s == NULL) {
        conn_want_flush(r, c); /* retry in the next iteration */
        return;
    }
    s->iov[0] = (struct iovec){(void *)(uintptr_t)p, n};
    send_begin(r, c, s, 1);
}
