/* pipeline.h - a non-blocking client connection with many commands in flight.
 *
 * One thread uses all pipelines. A function that returns false leaves the reason in `error`.
 */
#ifndef HEARSAY_BENCH_PIPELINE_H
#define HEARSAY_BENCH_PIPELINE_H

#include "hearsay/resp.h"
#include "hearsay/session.h"
#include "os/sys.h"

enum {
    PIPELINE_BATCH_MAX = 128 << 10, /* queued bytes, from which a pipeline takes no command */
    PIPELINE_FRAMING_MAX = 512,     /* the bytes of a command apart from its payload */
};

#define PIPELINE_PUBLISH "*3\r\n$7\r\nPUBLISH\r\n"
#define PIPELINE_ASK "*4\r\n$7\r\nHEARSAY\r\n$3\r\nASK\r\n"

struct pipeline {
    struct stream stream;
    int epoll_fd;
    uint32_t token; /* the data of its epoll events */
    struct hs_reply_reader replies;
    char *out;
    size_t out_off, out_n;
    bool is_blocked; /* epoll is asked for room to send */
    uint64_t bytes;  /* in both directions */
    char error[HS_SESSION_ERROR_LEN];
};

/* Takes over p->stream. Call pipeline_close() whether or not it succeeds. */
bool pipeline_start(struct pipeline *p, int epoll_fd, uint32_t token, size_t payload_max,
                    size_t reply_max);
/* Also accepts a zeroed or closed pipeline. */
void pipeline_close(struct pipeline *p);

static inline bool pipeline_has_room(const struct pipeline *p)
{
    return p->out_n < PIPELINE_BATCH_MAX;
}

/* Queues a short command. Needs room. */
void pipeline_printf(struct pipeline *p, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Queues PIPELINE_PUBLISH or PIPELINE_ASK. Returns the payload, which the caller fills. Needs room.
 */
char *pipeline_message(struct pipeline *p, const char *command, const char *channel, uint32_t len);
bool pipeline_flush(struct pipeline *p);
/* Handles an epoll event. `take` gets each reply, and returns false for an unexpected reply. */
bool pipeline_ready(struct pipeline *p, uint32_t events,
                    bool (*take)(void *ctx, uint32_t token, struct hs_reply reply), void *ctx);

#endif
