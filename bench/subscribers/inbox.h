/* inbox.h - checks every byte that a subscriber receives. No I/O and no clock.
 *
 * All messages of a channel are equal apart from the stamp at the start of the payload. An inbox
 * therefore compares instead of parsing, and keeps only the stamp of an incomplete message.
 *
 * Message n of publisher p goes to channel (n + p) modulo the number of channels.
 */
#ifndef HEARSAY_BENCH_INBOX_H
#define HEARSAY_BENCH_INBOX_H

#include "output/histogram.h"

#include <stdbool.h>
#include <stddef.h>

struct inbox_stamp {
    uint32_t publisher, number; /* the number wraps around */
    int64_t planned_ns;
};

struct inbox_channel {
    char name[24];
    char head[64]; /* of a message, up to its stamp */
    uint32_t head_len;
};

/* What the inboxes of one thread share. */
struct inbox_group {
    uint32_t publishers_n, channels_n;
    const char *tail; /* of a message, after its stamp */
    uint32_t tail_len;
    uint64_t *passed;         /* by publisher: deliveries that have arrived or were skipped */
    uint64_t skipped_n;       /* deliveries that a later message has overtaken */
    uint64_t out_of_order_n;  /* deliveries after a later message, or for the second time */
    struct histogram latency; /* of all other deliveries */
};

struct inbox {
    const struct inbox_channel *channel;
    uint32_t *next; /* by publisher: the number of the expected message */
    uint32_t off;   /* in the current message */
    struct inbox_stamp stamp;
};

/* The name must fit. */
void inbox_channel_name(struct inbox_channel *c, const char *name, uint32_t payload_len);
void inbox_channel_init(struct inbox_channel *c, uint32_t run, uint32_t ix, uint32_t payload_len);
/* Sets the expected numbers for the channel with this index. */
void inbox_start(struct inbox *in, const struct inbox_group *g, uint32_t channel_ix);
/* False if the bytes are not messages of the inbox's channel. */
bool inbox_receive(struct inbox *in, struct inbox_group *g, const char *bytes, size_t n,
                   int64_t now_ns);

#endif
