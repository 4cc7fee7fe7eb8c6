/* broadcast.h - broadcast mode: ordinary clients publish and subscribe on a running cluster.
 *
 * One thread runs all clients, so one clock times both ends of every message. A payload starts with
 * its publisher's index and its number. Functions that return an int return an exit status.
 */
#ifndef HEARSAY_BENCH_BROADCAST_H
#define HEARSAY_BENCH_BROADCAST_H

#include "bench.h"
#include "tally.h"
#include "target/pipeline.h"

enum session_state {
    SESSION_CLOSED,
    SESSION_SUBSCRIBING,
    SESSION_SUBSCRIBED,
    SESSION_PUBLISHING,
    SESSION_STATES
};

struct session { /* a publisher or a subscriber */
    enum session_state state;
    uint32_t ix; /* among the publishers, or among the subscribers */
    char name[HOST_MAX + 16];
    struct pipeline pipeline;
    struct tally tally; /* of a publisher */
    int64_t waiting_ns; /* since when it awaits its next reply */
    uint64_t first;     /* the number of its first message in this phase */
};

struct broadcast {
    const struct options *o;
    struct target target;
    char channel[24];
    int epoll_fd;
    struct session *publishers, *subscribers; /* one array; a token is an index into it */
    uint32_t members_n, unreachable_n, publishers_n, subscribers_n;
    uint32_t failed_n;                   /* members; counted only for --within */
    uint32_t sessions_n[SESSION_STATES]; /* CLOSED: those that have failed */
    uint64_t client_bytes;
    int64_t began_ns; /* of this phase */
    int64_t heard_ns; /* the last reply or message */
    struct totals totals;
    struct sampler sampler;
    struct result result;
    struct sample samples[SAMPLES_MAX];
};

/* ---- sessions.c ---- */

/* Takes over the pipeline's stream. Call session_close() in either case. */
bool session_start(struct broadcast *b, struct session *s, enum session_state state);
void session_close(struct broadcast *b, struct session *s);
/* Prints the reason, and ends the connection. */
void session_fail(struct broadcast *b, struct session *s, const char *why);
/* When the publisher's next message is due. Needs a --rate. */
int64_t session_due_ns(const struct broadcast *b, const struct session *s);
/* Sends up to n messages, unless earlier ones still wait for the socket. */
void session_publish(struct broadcast *b, struct session *s, uint64_t n);
void sessions_wait(struct broadcast *b, int64_t timeout_ns);

/* ---- results.c ---- */

/* Counts the faults in the result of a publisher's oldest ask. False if the reply is no result. */
bool results_check(struct broadcast *b, const struct session *s, struct hs_reply reply);

/* ---- members.c ---- */

/* Finds the members, and starts the subscribers and the publishers. */
int members_connect(struct broadcast *b);

/* ---- summary.c ---- */

/* Writes the text, and the JSON and the plot if they are wanted. */
int summary_write(struct broadcast *b);

#endif
