/* session.c - queues requests, and pairs them with their replies in order. */
#include "hearsay/session.h"

#include <string.h>

void hs_session_init(struct hs_session *s, size_t reply_max)
{
    s->pending_ix = s->pending_n = 0;
    s->login_error[0] = '\0';
    hs_transport_init(&s->transport, reply_max);
}

void hs_session_close(struct hs_session *s)
{
    hs_transport_close(&s->transport);
    hs_session_init(s, s->transport.replies.max);
}

static uint32_t slot(const struct hs_session *s, uint32_t position)
{
    return (s->pending_ix + position) % HS_SESSION_PENDING_MAX;
}

bool hs_session_send(struct hs_session *s, const struct hs_session_request *q,
                     const struct hs_arg *args, size_t args_n)
{
    HS_ASSERT(q->kind != HS_SESSION_UNASKED);
    if (s->pending_n == HS_SESSION_PENDING_MAX || !hs_transport_args(&s->transport, args, args_n))
        return false;
    s->pending[slot(s, s->pending_n)] = *q;
    s->pending_n++;
    return true;
}

bool hs_session_ask(struct hs_session *s, int kind, const char *const *words, size_t words_n)
{
    struct hs_arg args[HS_SESSION_WORDS_MAX];
    HS_ASSERT(words_n > 0);
    HS_ASSERT(words_n <= HS_SESSION_WORDS_MAX);
    for (size_t i = 0; i < words_n; i++)
        args[i] = (struct hs_arg){words[i], strlen(words[i])};
    return hs_session_send(s, &(struct hs_session_request){.kind = kind}, args, words_n);
}

bool hs_session_log_in(struct hs_session *s, int kind, const char *user, const char *password)
{
    bool is_queued = user[0] != '\0'
                         ? HS_SESSION_ASK(s, kind, "AUTH", user, password)
                         : password[0] != '\0' && HS_SESSION_ASK(s, kind, "AUTH", password);
    if (is_queued)
        s->pending[slot(s, s->pending_n - 1)].is_login = true;
    return is_queued;
}

bool hs_session_is_pending(const struct hs_session *s, int kind)
{
    for (uint32_t i = 0; i < s->pending_n; i++)
        if (s->pending[slot(s, i)].kind == kind)
            return true;
    return false;
}

int hs_session_next(struct hs_session *s, struct hs_session_request *q, struct hs_reply *reply)
{
    struct hs_transport *t = &s->transport;
    int got = t->state == HS_TRANSPORT_CONNECTING ? hs_transport_complete(t)
                                                  : hs_transport_reply(t, reply);
    if (got <= 0)
        return got < 0 ? got : hs_transport_flush(t);
    *q = (struct hs_session_request){.kind = HS_SESSION_UNASKED};
    if (s->pending_n > 0) {
        *q = s->pending[s->pending_ix];
        s->pending_ix = slot(s, 1);
        s->pending_n--;
    }
    if (q->is_login && reply->type == HS_REPLY_ERROR)
        hs_reply_quote(reply, s->login_error);
    else if (q->is_login)
        s->login_error[0] = '\0';
    return 1;
}
