/* sessions.c - the connections of publishers and subscribers, and the format of their
 * messages. */
#include "broadcast.h"

#include <string.h>
#include <sys/epoll.h>

enum { EVENTS_MAX = 256 };

struct stamp {
    uint64_t publisher, number;
};

_Static_assert(sizeof(struct stamp) == BROADCAST_PAYLOAD_MIN, "a payload starts with a stamp");

static void enter(struct broadcast *b, struct session *s, enum session_state state)
{
    b->sessions_n[s->state] -= s->state != SESSION_CLOSED;
    b->sessions_n[s->state = state]++;
}

void session_fail(struct broadcast *b, struct session *s, const char *why)
{
    (void)refuse("the %s on %s failed: %s",
                 s->state == SESSION_PUBLISHING ? "publisher" : "subscriber", s->name, why);
    enter(b, s, SESSION_CLOSED);
    pipeline_close(&s->pipeline);
}

bool session_start(struct broadcast *b, struct session *s, enum session_state state)
{
    size_t reply_max = (size_t)b->o->payload_len + PIPELINE_BATCH_MAX +
                       (size_t)b->members_n * PIPELINE_FRAMING_MAX;
    enter(b, s, state);
    if (!pipeline_start(&s->pipeline, b->epoll_fd, (uint32_t)(s - b->publishers),
                        state == SESSION_PUBLISHING ? b->o->payload_len : 0, reply_max))
        return false;
    if (state == SESSION_PUBLISHING)
        return tally_init(&s->tally, &b->totals, b->subscribers_n);
    pipeline_printf(&s->pipeline, "SUBSCRIBE %s\r\n", b->channel);
    if (!pipeline_flush(&s->pipeline))
        session_fail(b, s, s->pipeline.error);
    return true;
}

void session_close(struct broadcast *b, struct session *s)
{
    b->client_bytes += s->pipeline.bytes;
    pipeline_close(&s->pipeline);
    tally_fini(&s->tally);
}

int64_t session_due_ns(const struct broadcast *b, const struct session *s)
{
    uint64_t turn = (s->tally.sent - s->first) * b->publishers_n + s->ix;
    return b->began_ns + (int64_t)((double)turn * 1e9 / b->o->rate);
}

void session_publish(struct broadcast *b, struct session *s, uint64_t n)
{
    const char *command = b->o->has_asks ? PIPELINE_ASK : PIPELINE_PUBLISH;
    uint32_t len = b->o->payload_len;
    int64_t now_ns = mono_ns();
    HS_ASSERT(s->state == SESSION_PUBLISHING);
    if (n == 0 || s->pipeline.is_blocked)
        return;
    if (s->tally.acknowledged == s->tally.sent)
        s->waiting_ns = now_ns;
    for (; n > 0 && pipeline_has_room(&s->pipeline); n--) {
        int64_t planned_ns = b->o->rate > 0 ? session_due_ns(b, s) : now_ns;
        struct stamp stamp = {
            s->ix, tally_send(&s->tally, b->sessions_n[SESSION_SUBSCRIBED], planned_ns, now_ns)};
        char *payload = pipeline_message(&s->pipeline, command, b->channel, len);
        memcpy(mempcpy(payload, &stamp, sizeof(stamp)), b->o->payload, len - sizeof(stamp));
    }
    if (!pipeline_flush(&s->pipeline))
        session_fail(b, s, s->pipeline.error);
}

/* False if the reply is not what this session awaits. */
static bool take(void *ctx, uint32_t token, struct hs_reply r)
{
    struct broadcast *b = ctx;
    struct session *s = &b->publishers[token];
    struct hs_reply kind, channel, payload;
    struct stamp stamp;
    if (s->state == SESSION_PUBLISHING)
        return (b->o->has_asks ? results_check(b, s, r) : r.type == HS_REPLY_INTEGER) &&
               tally_acknowledge(&s->tally);
    if (!hs_reply_shift(&r, &kind) || !hs_reply_shift(&r, &channel) ||
        !hs_reply_shift(&r, &payload) || !hs_reply_equals(&channel, b->channel))
        return false;
    if (s->state == SESSION_SUBSCRIBING) {
        enter(b, s, SESSION_SUBSCRIBED);
        return hs_reply_equals(&kind, "subscribe");
    }
    if (payload.n != b->o->payload_len ||
        memcmp(payload.text + sizeof(stamp), b->o->payload, payload.n - sizeof(stamp)) != 0)
        return false;
    memcpy(&stamp, payload.text, sizeof(stamp));
    return stamp.publisher < b->publishers_n &&
           tally_receive(&b->publishers[stamp.publisher].tally, s->ix, stamp.number, b->heard_ns);
}

void sessions_wait(struct broadcast *b, int64_t timeout_ns)
{
    struct epoll_event events[EVENTS_MAX];
    int n =
        epoll_wait_for(b->epoll_fd, events, EVENTS_MAX, (struct timespec){.tv_nsec = timeout_ns});
    for (int i = 0; i < n; i++) {
        struct session *s = &b->publishers[events[i].data.u32];
        if ((events[i].events & EPOLLIN) != 0)
            b->heard_ns = s->waiting_ns = mono_ns();
        if (!pipeline_ready(&s->pipeline, events[i].events, take, b))
            session_fail(b, s, s->pipeline.error);
    }
}
