/* tally.h - which subscriber has received which message of one publisher. No I/O and no clock. */
#ifndef HEARSAY_BENCH_TALLY_H
#define HEARSAY_BENCH_TALLY_H

#include "output/histogram.h"

#include <stdbool.h>

enum { TALLY_RING = 16384 }; /* a message that arrives this many messages late counts as lost */

struct totals {                    /* of all publishers */
    uint64_t published, delivered; /* acknowledged messages; first receipts */
    uint64_t lost, duplicated, reordered, unacknowledged;
    uint64_t incomplete, miscounted;     /* asks with a missing member, or with false counts */
    struct histogram confirmation;       /* until an ask has its result */
    struct histogram latency, reach_all; /* until each subscriber, and the last, has a message */
};

struct tally {
    struct totals *totals;
    uint32_t subscribers_n;
    uint64_t sent, acknowledged;
    uint64_t settled; /* earlier messages have arrived everywhere, or are no longer awaited */
    struct tally_message *ring;
    uint8_t *seen;  /* a bit for each subscriber and place in the ring */
    uint64_t *next; /* by subscriber: one above the highest number that it has received */
};

/* False: out of memory. Call tally_fini() in either case. */
bool tally_init(struct tally *t, struct totals *totals, uint32_t subscribers_n);
/* Adds the remaining losses to the totals. */
void tally_fini(struct tally *t);
/* Returns the number of a new message, which `expected_n` subscribers should receive. Its
 * latency counts from planned_ns, and its loss timeout from now_ns. */
uint64_t tally_send(struct tally *t, uint32_t expected_n, int64_t planned_ns, int64_t now_ns);
/* When the oldest unacknowledged message was due. */
int64_t tally_oldest_ns(const struct tally *t);
/* Both are false if no such message was sent. */
bool tally_acknowledge(struct tally *t);
bool tally_receive(struct tally *t, uint32_t subscriber, uint64_t number, int64_t now_ns);
/* The number of messages in flight, without acknowledged ones that were sent before `since_ns`. */
uint64_t tally_in_flight(struct tally *t, int64_t since_ns);

#endif
