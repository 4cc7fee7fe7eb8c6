/* encoded.h - a series of messages, as the subscribers of one topic and protocol read it. */
#ifndef COMMANDS_ENCODED_H
#define COMMANDS_ENCODED_H

#include "commands_int.h"

struct pushes {
    struct hs_delivery *series;
    uint32_t series_n;
    uint32_t first, n; /* the messages to send */
    const struct topic *topic;
    int proto;
    uint32_t subscriber; /* of a question: the number of its only receiver */
};

/* Writes a single message to `to`, and returns its length. Returns 0 for several messages, or if
 * the message might exceed `max` bytes. */
size_t commands_pushes_copy(const struct pushes *p, char *to, size_t max);
/* Returns a reference to the node's only copy of the messages, or NULL if out of memory. */
struct hs_shared *commands_pushes_share(struct reactor *r, const struct pushes *p);

#endif
