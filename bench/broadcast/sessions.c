/* sessions.c - the connections of publishers and subscribers, and the format of their
 * messages. */
#include "broadcast.h"

#include "hearsay/session.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

enum { BATCH_MAX = 128 << 10, FRAMING_MAX = 512, EVENTS_MAX = 256 };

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
    stream_close(&s->stream);
}

static bool watch(const struct broadcast *b, struct session *s, int how)
{
    s->is_blocked = s->out_n > 0;
    struct epoll_event e = {.events = EPOLLIN | (s->is_blocked ? EPOLLOUT : 0), .data.ptr = s};
    return epoll_ctl(b->epoll_fd, how, s->stream.fd, &e) == 0;
}

static void flush(struct broadcast *b, struct session *s)
{
    ssize_t n =
        stream_write(&s->stream, &(struct iovec){s->out + s->out_off, s->out_n - s->out_off}, 1);
    if (n > 0) {
        s->out_off += (size_t)n;
        b->client_bytes += (size_t)n;
    }
    if (s->out_off == s->out_n)
        s->out_off = s->out_n = 0;
    if (n < 0 && n != -EAGAIN)
        session_fail(b, s, strerror((int)-n));
    else if (s->is_blocked != (s->out_n > 0) && !watch(b, s, EPOLL_CTL_MOD))
        session_fail(b, s, strerror(errno));
}

bool session_start(struct broadcast *b, struct session *s, enum session_state state)
{
    size_t message_max = (size_t)b->o->payload_len + FRAMING_MAX;
    enter(b, s, state);
    hs_reply_init(&s->replies, message_max + BATCH_MAX + (size_t)b->members_n * FRAMING_MAX);
    s->out = malloc(state == SESSION_PUBLISHING ? message_max + BATCH_MAX : FRAMING_MAX);
    if (s->out == NULL)
        return false;
    if (state == SESSION_SUBSCRIBING)
        s->out_n = (size_t)snprintf(s->out, FRAMING_MAX, "SUBSCRIBE %s\r\n", b->channel);
    else if (!tally_init(&s->tally, &b->totals, b->subscribers_n))
        return false;
    return watch(b, s, EPOLL_CTL_ADD);
}

void session_close(struct session *s)
{
    if (s->state != SESSION_CLOSED)
        stream_close(&s->stream);
    tally_fini(&s->tally);
    hs_reply_fini(&s->replies);
    free(s->out);
}

int64_t session_due_ns(const struct broadcast *b, const struct session *s)
{
    uint64_t turn = (s->tally.sent - s->first) * b->publishers_n + s->ix;
    return b->began_ns + (int64_t)((double)turn * 1e9 / b->o->rate);
}

void session_publish(struct broadcast *b, struct session *s, uint64_t n)
{
    const char *command =
        b->o->has_asks ? "*4\r\n$7\r\nHEARSAY\r\n$3\r\nASK\r\n" : "*3\r\n$7\r\nPUBLISH\r\n";
    uint32_t len = b->o->payload_len;
    int64_t now_ns = mono_ns();
    HS_ASSERT(s->state == SESSION_PUBLISHING);
    if (n == 0 || s->out_n > 0)
        return;
    if (s->tally.acknowledged == s->tally.sent)
        s->waiting_ns = now_ns;
    for (; n > 0 && s->out_n < BATCH_MAX; n--) {
        int64_t planned_ns = b->o->rate > 0 ? session_due_ns(b, s) : now_ns;
        struct stamp stamp = {
            s->ix, tally_send(&s->tally, b->sessions_n[SESSION_SUBSCRIBED], planned_ns, now_ns)};
        char *p = s->out + s->out_n;
        p += snprintf(p, FRAMING_MAX, "%s$%zu\r\n%s\r\n$%u\r\n", command, strlen(b->channel),
                      b->channel, len);
        p = mempcpy(p, &stamp, sizeof(stamp));
        p = mempcpy(p, b->o->payload, len - sizeof(stamp));
        p = mempcpy(p, "\r\n", 2);
        s->out_n = (size_t)(p - s->out);
    }
    flush(b, s);
}

/* False if the reply is not what this session awaits. */
static bool take(struct broadcast *b, struct session *s, struct hs_reply r)
{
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

static void take_all(struct broadcast *b, struct session *s)
{
    struct hs_reply r;
    enum hs_reply_status status;
    while ((status = hs_reply_next(&s->replies, &r)) == HS_REPLY_OK && take(b, s, r))
        continue;
    if (status == HS_REPLY_MORE)
        return;
    char why[HS_SESSION_ERROR_LEN] = "a reply or a message is damaged";
    if (status == HS_REPLY_OK && r.type == HS_REPLY_ERROR)
        hs_reply_quote(&r, why);
    session_fail(b, s, why);
}

static void receive(struct broadcast *b, struct session *s)
{
    static char buf[RECV_MAX];
    ssize_t n = stream_read(&s->stream, buf, sizeof(buf));
    if (n <= 0) {
        if (n != -EAGAIN)
            session_fail(b, s, n == 0 ? "the server closed the connection" : strerror((int)-n));
        return;
    }
    b->heard_ns = s->waiting_ns = mono_ns();
    b->client_bytes += (size_t)n;
    for (size_t at = 0, part; at < (size_t)n && s->state != SESSION_CLOSED; at += part) {
        char *room = hs_reply_room(&s->replies, &part);
        if (room == NULL) {
            session_fail(b, s, "out of memory");
            return;
        }
        part = part < (size_t)n - at ? part : (size_t)n - at;
        memcpy(room, buf + at, part);
        hs_reply_add(&s->replies, part);
        take_all(b, s);
    }
}

void sessions_wait(struct broadcast *b, int64_t timeout_ns)
{
    struct epoll_event events[EVENTS_MAX];
    int n = epoll_pwait2(b->epoll_fd, events, EVENTS_MAX, &(struct timespec){.tv_nsec = timeout_ns},
                         NULL);
    for (int i = 0; i < n; i++) {
        struct session *s = events[i].data.ptr;
        if (events[i].events != EPOLLOUT)
            receive(b, s);
        if (s->state != SESSION_CLOSED && s->out_n > 0)
            flush(b, s);
    }
}
