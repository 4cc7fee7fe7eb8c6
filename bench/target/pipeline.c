/* pipeline.c - see pipeline.h. */
#include "pipeline.h"

#include "hearsay/base.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

static bool fail(struct pipeline *p, const char *why)
{
    snprintf(p->error, sizeof(p->error), "%s", why);
    return false;
}

static bool watch(struct pipeline *p, int how)
{
    p->is_blocked = p->out_n > 0;
    struct epoll_event e = {.events = EPOLLIN | (p->is_blocked ? EPOLLOUT : 0),
                            .data.u32 = p->token};

    return epoll_ctl(p->epoll_fd, how, p->stream.fd, &e) == 0 || fail(p, strerror(errno));
}

bool pipeline_start(struct pipeline *p, int epoll_fd, uint32_t token, size_t payload_max,
                    size_t reply_max)
{
    p->epoll_fd = epoll_fd;
    p->token = token;
    hs_reply_init(&p->replies, reply_max);
    p->out = malloc(PIPELINE_BATCH_MAX + PIPELINE_FRAMING_MAX + payload_max);
    if (p->out != NULL)
        return watch(p, EPOLL_CTL_ADD);
    stream_close(&p->stream);
    return fail(p, "out of memory");
}

void pipeline_close(struct pipeline *p)
{
    if (p->out == NULL)
        return;
    stream_close(&p->stream);
    hs_reply_fini(&p->replies);
    free(p->out);
    p->out = NULL;
}

void pipeline_printf(struct pipeline *p, const char *fmt, ...)
{
    va_list ap;

    HS_ASSERT(pipeline_has_room(p));
    va_start(ap, fmt);
    int n = vsnprintf(p->out + p->out_n, PIPELINE_FRAMING_MAX, fmt, ap);
    va_end(ap);
    HS_ASSERT(n < PIPELINE_FRAMING_MAX - 2);
    p->out_n += (size_t)n;
}

/* A flood formats millions of lengths per second, for which snprintf() is too slow. */
static char *put_length(char *to, size_t len)
{
    size_t digits_n = 1;

    for (size_t rest = len; rest >= 10; rest /= 10)
        digits_n++;
    to[0] = '$';
    for (size_t i = digits_n; i > 0; i--, len /= 10)
        to[i] = (char)('0' + len % 10);
    return mempcpy(to + 1 + digits_n, "\r\n", 2);
}

char *pipeline_message(struct pipeline *p, const char *command, const char *channel, uint32_t len)
{
    HS_ASSERT(pipeline_has_room(p));
    char *at = mempcpy(p->out + p->out_n, command, strlen(command));

    at = mempcpy(put_length(at, strlen(channel)), channel, strlen(channel));
    char *payload = put_length(mempcpy(at, "\r\n", 2), len);

    at = mempcpy(payload + len, "\r\n", 2);
    p->out_n = (size_t)(at - p->out);
    return payload;
}

bool pipeline_flush(struct pipeline *p)
{
    if (p->out_n == 0)
        return true;
    ssize_t n =
        stream_write(&p->stream, &(struct iovec){p->out + p->out_off, p->out_n - p->out_off}, 1);

    if (n < 0 && n != -EAGAIN)
        return fail(p, stream_error(n));
    if (n > 0) {
        p->out_off += (size_t)n;
        p->bytes += (size_t)n;
    }
    if (p->out_off == p->out_n)
        p->out_off = p->out_n = 0;
    return p->is_blocked == (p->out_n > 0) || watch(p, EPOLL_CTL_MOD);
}

static bool take_all(struct pipeline *p, bool (*take)(void *, uint32_t, struct hs_reply), void *ctx)
{
    struct hs_reply r;
    enum hs_reply_status status;

    while ((status = hs_reply_next(&p->replies, &r)) == HS_REPLY_OK && take(ctx, p->token, r))
        continue;
    if (status == HS_REPLY_MORE)
        return true;
    if (status != HS_REPLY_OK || r.type != HS_REPLY_ERROR)
        return fail(p, "a reply or a message is damaged");
    hs_reply_quote(&r, p->error);
    return false;
}

bool pipeline_ready(struct pipeline *p, uint32_t events,
                    bool (*take)(void *ctx, uint32_t token, struct hs_reply reply), void *ctx)
{
    static char buf[RECV_MAX];
    ssize_t n = events == EPOLLOUT ? -EAGAIN : stream_read(&p->stream, buf, sizeof(buf));

    if (n <= 0)
        return n == -EAGAIN ? pipeline_flush(p) : fail(p, stream_error(n));
    p->bytes += (size_t)n;
    for (size_t at = 0, part; at < (size_t)n; at += part) {
        char *room = hs_reply_room(&p->replies, &part);
        if (room == NULL)
            return fail(p, "out of memory");
        part = part < (size_t)n - at ? part : (size_t)n - at;
        memcpy(room, buf + at, part);
        hs_reply_add(&p->replies, part);
        if (!take_all(p, take, ctx))
            return false;
    }
    return pipeline_flush(p);
}
