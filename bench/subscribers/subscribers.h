/* subscribers.h - subscribers mode: many clients publish and subscribe on the target itself.
 *
 * The subscribers are divided among --threads readers. The main thread is the first reader, and
 * also runs the publishers. The first failed connection ends the run, because the load has changed.
 * Functions that return an int return 0, or the exit status 2 after printing the reason.
 */
#ifndef HEARSAY_BENCH_SUBSCRIBERS_H
#define HEARSAY_BENCH_SUBSCRIBERS_H

#include "bench.h"
#include "inbox.h"
#include "target/pipeline.h"

struct subscriber { /* its epoll token is its index plus the number of publishers */
    struct stream stream;
    struct inbox inbox;
};

struct publisher { /* its epoll token is its index */
    struct pipeline pipeline;
    uint64_t sent_n, accepted_n;
    uint64_t owed_n;           /* deliveries of all sent messages */
    _Atomic uint64_t passed_n; /* of those; all readers add to it */
};

struct reader {
    struct fanout *fanout;
    pthread_t thread;
    bool has_thread;
    int epoll_fd;
    struct inbox_group group;
    char buf[RECV_MAX];
};

struct fanout {
    const struct options *o;
    struct target target;
    struct inbox_channel *channels;
    struct subscriber *subscribers;
    struct publisher *publishers;
    struct reader *readers;
    uint32_t subscribers_n, readers_n; /* that need cleanup */
    char *tail;                        /* see inbox_group */
    int64_t began_ns;
    atomic_uint failed_n; /* connections */
    atomic_bool is_over;
};

/* ---- publishers.c ---- */

/* Counts a failed connection. Prints the reason of the first failure. */
void fanout_fail(struct fanout *f, const char *role, const char *why);
int publishers_open(struct fanout *f);
/* Sends what --rate and --window allow. Returns how long the caller may wait for events. */
int64_t publishers_send(struct fanout *f, int64_t now_ns);
void publisher_ready(struct fanout *f, uint32_t ix, uint32_t events);
struct publisher_totals {
    uint64_t accepted_n, unanswered_n, unsent_n; /* messages */
    uint64_t passed_n, awaited_n;                /* deliveries */
};
struct publisher_totals publishers_sum(const struct fanout *f, int64_t now_ns);

/* ---- readers.c ---- */

/* Subscribes, and starts the threads. Call readers_close() in either case. */
int readers_open(struct fanout *f);
/* Afterwards, the caller may read the counters of all groups. */
void readers_close(struct fanout *f);
void reader_wait(struct reader *r, int64_t timeout_ns);
double reader_cpu_s(const struct reader *r); /* call it on the main thread */
struct histogram_copy readers_latency(const struct fanout *f);

#endif
