/* conn_events.c - what becomes of a connection: it comes up, it brings something, it ends or takes
 * too long.
 */
#include "guard_io_int.h"

#include <errno.h>

static bool is_trial(const struct conn *c)
{
    return c->use == USE_TRY_CLIENT || c->use == USE_TRY_BUS;
}

static void accept_trial(struct hs_guard_io *p, struct conn *c)
{
    guard_io_tried(p, c->node, c->use == USE_TRY_BUS, HS_GUARD_ACCEPTED);
    guard_io_close(p, c);
}

void guard_io_reap(struct hs_guard_io *p)
{
    p->reap_at = INT64_MAX;
    for (struct conn *c = LIST_FIRST(&p->due), *next; c != NULL; c = next) {
        next = LIST_NEXT(c, entry);
        int64_t limit = is_trial(c) ? GUARD_IO_TRY_MS : GUARD_IO_DIAL_MS;
        if (!c->closed && !c->up && p->now - c->since > limit)
            guard_io_ended(p, c, false);
        if (c->use == USE_TELL && c->up && p->now - c->since > GUARD_IO_TELL_MS)
            guard_io_close(p, c);
        if (!c->closed && c->up && is_trial(c)) {
            if (p->now - c->since >= GUARD_IO_HOLD_MS)
                accept_trial(p, c);
            else
                p->reap_at = hs_min(p->reap_at, c->since + GUARD_IO_HOLD_MS);
        }
        if (c->closed) {
            guard_io_set_due(p, c, false);
            hs_transport_close(&c->session.transport);
            hs_free(c);
        }
    }
}

/* Positive: there may be more to receive. 0: nothing is ready. Negative: the connection ended. */
static int receive(struct hs_guard_io *p, struct conn *c)
{
    if (c->use == USE_ASK || c->use == USE_TELL || c->use == USE_ADMISSION) {
        struct hs_reply r;
        struct hs_session_request q;
        int got = hs_session_next(&c->session, &q, &r);
        if (got > 0)
            guard_io_reply(p, c, &q, &r);
        return got;
    }
    uint8_t ignored[GUARD_IO_REPLY_MAX];
    int got = hs_transport_read(&c->session.transport, ignored, sizeof(ignored));
    if (got > 0 && is_trial(c))
        accept_trial(p, c);
    return got;
}

static void is_up(struct hs_guard_io *p, struct conn *c)
{
    if (c->use == USE_ASK) {
        guard_io_admission(p, c, NULL, false);
        guard_io_greet(p, c);
    } else if (c->use == USE_ADMISSION) {
        guard_io_send(p, c, ASKED_PING, (const char *const[]){"QUIT"}, 1);
    } else if (is_trial(c)) {
        struct lane *l = &p->lanes[c->node];
        if (l->was_refused && l->ask == NULL) /* it has restarted, perhaps without its data */
            l->ask_at = p->now;
        l->was_refused = false;
        p->reap_at = hs_min(p->reap_at, c->since + GUARD_IO_HOLD_MS);
    }
}

void guard_io_ready(struct hs_guard_io *p, struct conn *c)
{
    if (c->closed)
        return;
    if (c->session.transport.state == HS_TRANSPORT_CONNECTING) {
        int err = hs_transport_complete(&c->session.transport);
        if (err != 0) {
            c->up = is_trial(c) && (err == -ECONNRESET || err == -EPIPE); /* accepted, then reset */
            guard_io_ended(p, c, err == -ECONNREFUSED);
            return;
        }
        c->up = true;
        c->since = p->now;
        guard_io_set_due(p, c, c->use == USE_TELL || is_trial(c));
        is_up(p, c);
    }
    int more = 1;
    while (!c->closed && more > 0)
        more = receive(p, c);
    if (!c->closed && (more < 0 || !guard_io_flush(p, c)))
        guard_io_ended(p, c, false);
}
