/* send.c - queues commands on a connection, and remembers what each reply will belong to.
 */
#include "guard_io_int.h"

enum {
    WORDS_MAX = 20,
    REQUEST_OVERHEAD = 256, /* an upper bound of a signed command without its text */
};

bool guard_io_send_args(struct hs_guard_io *p, struct conn *c, const struct question *q,
                        const struct hs_arg *args, size_t n)
{
    if (c->asked_n == GUARD_IO_ASKED_MAX || !hs_transport_args(&c->transport, args, n)) {
        GUARD_IO_COUNT(p, FULL);
        return false;
    }
    if (c->asked_n == 0)
        c->heard = p->now;
    c->asked[(c->asked_at + c->asked_n++) % GUARD_IO_ASKED_MAX] = *q;
    GUARD_IO_COUNT(p, QUESTIONS);
    return true;
}

bool guard_io_send(struct hs_guard_io *p, struct conn *c, enum asked what, const char *const *words,
                   size_t n)
{
    struct hs_arg args[WORDS_MAX];
    HS_ASSERT(n <= WORDS_MAX);
    for (size_t i = 0; i < n; i++)
        args[i] = (struct hs_arg){words[i], strlen(words[i])};
    return guard_io_send_args(p, c, &(struct question){.what = what}, args, n);
}

/* The room is checked first, because a signed request uses up a sequence number. */
void guard_io_send_request(struct hs_guard_io *p, struct conn *c, const struct question *q,
                           struct hs_arg text)
{
    struct hs_channel_command command;
    if (c->asked_n == GUARD_IO_ASKED_MAX ||
        text.n + REQUEST_OVERHEAD > HS_TRANSPORT_OUT_MAX - c->transport.out_n)
        GUARD_IO_COUNT(p, FULL);
    else if (hs_channel_request(&c->channel, p->settings.requirepass, text, &command))
        guard_io_send_args(p, c, q, command.args, command.args_n);
}

bool guard_io_is_pending(const struct conn *c, enum asked what)
{
    for (uint32_t i = 0; i < c->asked_n; i++)
        if (c->asked[(c->asked_at + i) % GUARD_IO_ASKED_MAX].what == what)
            return true;
    return false;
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

/* An unknown command was renamed, which is how commands were disabled before ACLs. */
bool guard_io_is_denial(const struct hs_reply *r)
{
    return r->type == HS_REPLY_ERROR &&
           (hs_reply_starts(r, "NOAUTH") || hs_reply_starts(r, "NOPERM") ||
            hs_reply_starts(r, "DENIED") || hs_reply_starts(r, "ERR unknown command"));
}
