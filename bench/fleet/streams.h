/* streams.h - the messages that emulated members publish, and the check of their arrival.
 * No I/O and no clock.
 *
 * A stream is one member's numbered messages. The number determines a message's content and its
 * planned time, so no message is stored. The publishers' streams come first, and the idle streams
 * follow.
 */
#ifndef HEARSAY_BENCH_STREAMS_H
#define HEARSAY_BENCH_STREAMS_H

#include "roster.h"

enum { WINDOW_MARKS = 4 }; /* checkpoints per send window, as in a real publisher */

/* The target's role in a stream, as the stream's relay knows it. */
enum feed { FEED_DETACHED, FEED_OFFERED, FEED_ADOPTED };

struct message_stream {
    uint64_t key;
    uint64_t next;              /* the number of published messages */
    uint64_t planned_from;      /* the first message of the present plan */
    uint64_t timed_from;        /* the first message whose latency counts */
    int64_t born_ns, active_ns; /* of the first and the last message */
    enum feed feed;
    uint64_t sent;                /* the next message for the target */
    uint64_t heard;               /* the position that the target has announced */
    uint64_t confirmed;           /* the position of the target's subtree */
    uint64_t marks[WINDOW_MARKS]; /* newest first */
    uint32_t unmarked_bytes;
    bool is_pending; /* in streams.pending */
};

struct streams {
    struct message_stream *all;
    uint32_t n, publishers_n;
    uint32_t *by_key; /* an open hash table of index + 1, with 2 * n entries */
    /* The streams that may have work, so that a tick need not visit all publishers. */
    uint32_t *pending, pending_n;
    uint64_t incarnation;
    double rate;      /* of all publishers together */
    uint32_t batch_n; /* messages that a publisher sends in one turn */
    int64_t began_ns; /* of the plan */
};

/* One child's progress in one stream. */
struct receipt {
    uint64_t next;      /* one above the highest number that has arrived */
    uint64_t missing_n; /* messages below `next` that have not arrived */
    bool may_repeat;    /* the child has asked twice, so a message may arrive twice */
};

enum arrival { ARRIVAL_NEW, ARRIVAL_REPEATED, ARRIVAL_OUT_OF_ORDER };

/* The streams belong to the roster's first members_n members, and then to members that have left.
 * False: out of memory. Call streams_fini() in either case. */
bool streams_init(struct streams *s, struct roster *r, uint32_t members_n, uint32_t publishers_n,
                  uint32_t idle_n);
void streams_fini(struct streams *s);
/* The index of the stream, or HS_NIL. */
uint32_t streams_find(const struct streams *s, uint64_t key);

void streams_set_pending(struct streams *s, uint32_t ix);
/* Does so for the publishers of the plan's messages from number `from` up to number `end`. */
void streams_set_turns_pending(struct streams *s, uint64_t from, uint64_t end);

/* Plans `rate` messages per second, which the publishers take in turn. */
void streams_plan(struct streams *s, double rate, uint32_t batch_n, int64_t now_ns);
/* The number of messages of all publishers that the plan has until now_ns. */
uint64_t streams_planned_n(const struct streams *s, int64_t now_ns);
/* The time of the plan's message number k, counted over all publishers. */
int64_t streams_plan_ns(const struct streams *s, uint64_t k);
/* The messages among the plan's first planned_n that the publisher has yet to publish. */
uint64_t streams_due_n(const struct streams *s, uint32_t ix, uint64_t planned_n);
int64_t streams_message_ns(const struct streams *s, uint32_t ix, uint64_t number);

enum arrival receipt_take(struct receipt *r, uint64_t number);
/* Counts the messages below `end` that have not arrived as missing. */
void receipt_give_up(struct receipt *r, uint64_t end);

#endif
