/* handshakes.c - schedules TLS handshakes, by the rule of hearsay/handshake_order.h.
 *
 * The owner and the sessions see a connection only after its handshake. A peer's first message is
 * copied, because a queue of handshakes would otherwise occupy all receive buffers.
 */
#include "bus/bus.h"
#include "clients/clients.h"
#include "tls/secure.h"

#include <errno.h>
#include <string.h>

static void enter(struct hs_reactor *r, struct conn *c, enum hs_handshake_stage stage)
{
    if (list_has(c, LINK_CLOCK))
        list_remove(r, &r->handshakes[c->secure->stage], c);
    c->secure->stage = (uint8_t)stage;
    c->clock_ms = r->now_ms;
    list_append(r, &r->handshakes[stage], c);
}

static struct conn *first_inbound(struct hs_reactor *r, enum hs_handshake_stage stage)
{
    struct conn *c = list_first(r, &r->handshakes[stage]);

    while (c != NULL && c->outbound)
        c = list_next(r, &r->handshakes[stage], c);
    return c;
}

static struct conn *silent_inbound(struct hs_reactor *r)
{
    struct conn *c = first_inbound(r, HS_HANDSHAKE_WAITING);

    return c != NULL && r->now_ms - c->secure->answered_ms >= HS_HANDSHAKE_SILENT_MS ? c : NULL;
}

struct conn *handshakes_cheapest_inbound(struct hs_reactor *r)
{
    struct conn *c = silent_inbound(r);

    c = c != NULL ? c : first_inbound(r, HS_HANDSHAKE_ACCEPTED);
    return c != NULL ? c : first_inbound(r, HS_HANDSHAKE_WAITING);
}

static struct conn *first_client(struct hs_reactor *r)
{
    for (int stage = HS_HANDSHAKE_STAGES - 1; stage >= 0; stage--)
        for (struct conn *c = list_first(r, &r->handshakes[stage]); c != NULL;
             c = list_next(r, &r->handshakes[stage], c))
            if (c->kind == CONN_CLIENT)
                return c;
    return NULL;
}

/* A link may evict any client. Otherwise an inbound newcomer evicts only a silent peer, or an
 * overloaded seed would finish no handshake.
 */
static bool make_room(struct hs_reactor *r, const struct conn *newcomer)
{
    uint32_t n = 0;

    for (int stage = 0; stage < HS_HANDSHAKE_STAGES; stage++)
        n += r->handshakes[stage].n;
    if (n < HANDSHAKES_MAX)
        return true;
    struct conn *evicted = newcomer->outbound ? handshakes_cheapest_inbound(r) : silent_inbound(r);

    if (evicted == NULL && newcomer->kind != CONN_CLIENT)
        evicted = first_client(r);
    if (evicted == NULL)
        return false;
    count_add(r->counts, COUNT_tls_evicted, 1);
    conn_close(r, evicted, ETIMEDOUT);
    return true;
}

static void refuse(struct hs_reactor *r, struct conn *c)
{
    count_add(r->counts, COUNT_tls_refused, 1);
    conn_close_as(r, c, HS_DIAL_DEFERRED, EBUSY);
}

void handshakes_open(struct hs_reactor *r, struct conn *c, enum hs_tls_side side)
{
    if (!make_room(r, c) || !secure_open(r, c, side)) {
        refuse(r, c);
        return;
    }
    conn_set_setup(c, SETUP_NONE, SETUP_HANDSHAKE);
    c->secure->answered_ms = r->now_ms;
    enter(r, c, c->outbound ? HS_HANDSHAKE_DIALLED : HS_HANDSHAKE_WAITING);
    conn_set_run(r, c, RUN_REARM);
}

static bool is_too_long(struct hs_reactor *r, struct conn *c, size_t more_n)
{
    if (c->secure->handshake_bytes + more_n <= HANDSHAKE_BYTES_MAX)
        return false;
    count_add(r->counts, COUNT_tls_long, 1);
    secure_log_failure(r, c, "the handshake exceeds the size limit");
    conn_close_as(r, c, HS_DIAL_REJECTED, EPROTO);
    return true;
}

/* Returns false if the connection was closed. */
static bool copy_hello(struct hs_reactor *r, struct conn *c)
{
    struct secure *s = c->secure;
    size_t n;

    for (const uint8_t *p; (p = input_peek(r, c, &n)) != NULL; input_consume(r, c, n)) {
        if (is_too_long(r, c, n))
            return false;
        uint8_t *hello = hs_alloc_raw(s->hello_n + n);

        if (hello == NULL) {
            refuse(r, c);
            return false;
        }
        if (s->hello_n > 0)
            memcpy(hello, s->hello, s->hello_n);
        memcpy(hello + s->hello_n, p, n);
        hs_free(s->hello);
        s->hello = hello;
        s->hello_n += (uint32_t)n;
        s->handshake_bytes += (uint32_t)n;
    }
    return true;
}

/* After all input is taken. A peer that has gone costs no further step. */
static void rest(struct hs_reactor *r, struct conn *c)
{
    if (c->eof)
        conn_close(r, c, ECONNRESET);
    else if (c->recv == RECV_IDLE)
        conn_set_run(r, c, RUN_REARM);
}

void handshakes_input(struct hs_reactor *r, struct conn *c)
{
    struct secure *s = c->secure;

    if (c->life == LIFE_CLOSING || s->stage == HS_HANDSHAKE_STARTED)
        return;
    if (c->input_n > 0 && (s->has_answered || c->outbound)) {
        enter(r, c, HS_HANDSHAKE_STARTED);
        return;
    }
    if (!copy_hello(r, c))
        return;
    if (s->hello_n > 0 && s->stage == HS_HANDSHAKE_WAITING)
        enter(r, c, HS_HANDSHAKE_ACCEPTED);
    rest(r, c);
}

static void time_out(struct hs_reactor *r, struct conn *c)
{
    count_add(r->counts, COUNT_tls_slow, 1);
    secure_log_failure(r, c, "the handshake timed out");
    conn_close(r, c, ETIMEDOUT);
}

static enum hs_tls_result feed(struct hs_reactor *r, struct conn *c)
{
    struct secure *s = c->secure;
    enum hs_tls_result result;
    size_t n, used;

    if (s->hello_n > 0) {
        result = hs_tls_handshake(s->tls, s->hello, s->hello_n, &used);
        hs_free(s->hello);
        s->hello = NULL;
        s->hello_n = 0;
        return result;
    }
    do {
        const uint8_t *p = input_peek(r, c, &n);
        size_t left =
            HANDSHAKE_BYTES_MAX + 1 - s->handshake_bytes; /* also limits a single large read */

        result = hs_tls_handshake(s->tls, p, n < left ? n : left, &used);
        s->handshake_bytes += (uint32_t)used;
        input_consume(r, c, used);
    } while (result == HS_TLS_MORE && c->input_n > 0 && s->handshake_bytes <= HANDSHAKE_BYTES_MAX);
    return result;
}

/* A part of a message does not renew the peer's time. */
static void await_peer(struct hs_reactor *r, struct conn *c, bool has_answered)
{
    struct secure *s = c->secure;

    s->has_answered |= has_answered;
    s->answered_ms = has_answered ? r->now_ms : s->answered_ms;
    enter(r, c, HS_HANDSHAKE_WAITING);
    if (r->now_ms - s->answered_ms >= HS_HANDSHAKE_PEER_MS)
        time_out(r, c);
    else
        rest(r, c);
}

static void establish(struct hs_reactor *r, struct conn *c)
{
    if (revoke_if_untrusted(r, c)) /* the keys may have changed during the handshake */
        return;
    list_remove(r, &r->handshakes[c->secure->stage], c);
    conn_set_setup(c, SETUP_HANDSHAKE, SETUP_NONE);
    count_add(r->counts, COUNT_tls_handshakes, 1);
    if (c->kind == CONN_CLIENT)
        client_open(r, c, HS_LISTEN_CLIENT_TLS);
    else
        conn_up(r, c);
    if (c->life != LIFE_CLOSING)
        conn_set_run(r, c, RUN_READY); /* data may have come with the last message */
}

static void step(struct hs_reactor *r, struct conn *c)
{
    size_t pending_n = hs_tls_pending(c->secure->tls);
    enum hs_tls_result result = feed(r, c);

    r->now_ms = hs_clock().mono.ms;
    conn_want_flush(r, c);
    if (result == HS_TLS_OK)
        establish(r, c);
    else if (result == HS_TLS_FAILED)
        secure_fail(r, c);
    else if (result == HS_TLS_CLOSED)
        conn_close(r, c, ECONNRESET);
    else if (!is_too_long(r, c, 0))
        await_peer(r, c, hs_tls_pending(c->secure->tls) > pending_n);
}

static struct conn *next_to_serve(struct hs_reactor *r)
{
    struct conn *c = NULL;

    for (int stage = 0; stage < HS_HANDSHAKE_WAITING && c == NULL; stage++)
        c = list_first(r, &r->handshakes[stage]);
    return c;
}

/* Whether a frame is on its way to the owner, or a reply is on its way out. */
static bool has_traffic(struct hs_reactor *r)
{
    return r->frames_out > 0 || r->flush.n > 0 || hs_out_ring_size(&r->out) > 0;
}

static void expire(struct hs_reactor *r, enum hs_handshake_stage stage)
{
    struct conn *c;

    while ((c = list_first(r, &r->handshakes[stage])) != NULL &&
           r->now_ms - c->clock_ms >= hs_handshake_limit_ms(stage))
        (stage == HS_HANDSHAKE_WAITING ? time_out : refuse)(r, c);
}

/* Under a CPU limit, one expensive step can stall the process for a second. The heartbeats that
 * have arrived meanwhile are answered before the next step, which takes a few iterations. */
void handshakes_serve(struct hs_reactor *r)
{
    for (int stage = 0; stage < HS_HANDSHAKE_STAGES; stage++)
        expire(r, (enum hs_handshake_stage)stage);
    if (next_to_serve(r) == NULL)
        return;
    if (r->handshake_yields_n > 0 && has_traffic(r)) {
        r->handshake_yields_n--;
        return;
    }
    int64_t began_ms = r->now_ms = hs_clock().mono.ms;

    for (struct conn *c; r->now_ms == began_ms && (c = next_to_serve(r)) != NULL;)
        step(r, c);
    r->handshake_yields_n = r->now_ms - began_ms > 1 ? HANDSHAKE_YIELDS : 0;
}

int64_t handshakes_idle_ms(struct hs_reactor *r)
{
    struct conn *waiting = list_first(r, &r->handshakes[HS_HANDSHAKE_WAITING]);

    if (next_to_serve(r) != NULL)
        return r->handshake_yields_n > 0 && has_traffic(r) ? 1 : 0;
    return waiting == NULL ? INT64_MAX
                           : hs_max(waiting->clock_ms + HS_HANDSHAKE_PEER_MS - r->now_ms, 1);
}
