/* send.c - queues requests on a connection's session, and counts them. */
#include "guard_io_int.h"

enum { REQUEST_OVERHEAD = 256 }; /* an upper bound of a signed command without its text */

bool guard_io_count_request(struct hs_guard_io *p, struct conn *c, bool is_queued)
{
    if (!is_queued) {
        GUARD_IO_COUNT(p, FULL);
        return false;
    }
    if (c->session.pending_n == 1)
        c->heard = c->asked_at = p->now;
    GUARD_IO_COUNT(p, QUESTIONS);
    return true;
}

bool guard_io_send_args(struct hs_guard_io *p, struct conn *c, const struct hs_session_request *q,
                        const struct hs_arg *args, size_t n)
{
    return guard_io_count_request(p, c, hs_session_send(&c->session, q, args, n));
}

bool guard_io_send(struct hs_guard_io *p, struct conn *c, enum asked what, const char *const *words,
                   size_t n)
{
    return guard_io_count_request(p, c, hs_session_ask(&c->session, (int)what, words, n));
}

/* The room is checked first, because a signed request uses up a sequence number. */
void guard_io_send_request(struct hs_guard_io *p, struct conn *c,
                           const struct hs_session_request *q, struct hs_arg text)
{
    struct hs_channel_command command;
    if (c->session.pending_n == HS_SESSION_PENDING_MAX ||
        text.n + REQUEST_OVERHEAD > HS_TRANSPORT_OUT_MAX - c->session.transport.out_n)
        GUARD_IO_COUNT(p, FULL);
    else if (hs_channel_request(&c->channel, p->settings.requirepass, text, &command))
        guard_io_send_args(p, c, q, command.args, command.args_n);
}

struct conn *guard_io_command_conn(const struct hs_guard_io *p, hs_ix node)
{
    struct conn *c = p->lanes[node].ask;
    return c != NULL && c->up ? c : NULL;
}

void guard_io_push(struct hs_guard_io *p, struct conn *c)
{
    if (!guard_io_flush(p, c))
        guard_io_ended(p, c, false);
}
