/* delivery.h - the log of messages for local subscribers, which all reactors read.
 *
 * The owner appends to a circular array, and announces each batch with one HS_OUT_DELIVER per
 * reactor. The owner retires an entry once every such reactor has passed the entry. Until then, the
 * message's bytes stay valid, and reactors may change only the atomic fields.
 *
 * A series is a number of consecutive messages of one batch and one channel. All reactors divide
 * the log into the same series.
 *
 * The log is the node's only order. A position counts the entries since the start, and wraps
 * around. Changes of subscriptions and notices, such as events and moved slots, take the position
 * of the log's end. Each takes effect between two series, once its reactor has reached that
 * position (pubsub/order.c).
 *
 * A pattern that starts with a wildcard defeats the channel hashes, so its reactor reads every
 * message.
 */
#ifndef HEARSAY_DELIVERY_H
#define HEARSAY_DELIVERY_H

#include "hearsay/base.h"
#include "hearsay/wire.h"

#include <stdatomic.h>

enum {
    HS_DELIVERIES_BYTES = 32 << 20, /* limit on the log; further messages are lost and counted */
    HS_DELIVERY_OVERHEAD = 128,     /* bytes that an entry counts besides its message */
    HS_DELIVERIES_MAX = HS_DELIVERIES_BYTES / HS_DELIVERY_OVERHEAD, /* a power of two */
};

static inline bool hs_position_has_reached(uint32_t position, uint32_t goal)
{
    return (int32_t)(position - goal) >= 0;
}

/* The start of the only encoded copy of a series, in a block from hs_alloc_plain(). */
struct hs_encoded {
    _Atomic uint32_t refs;
};

static inline void hs_encoded_release(struct hs_encoded *e)
{
    if (e != NULL && atomic_fetch_sub_explicit(&e->refs, 1, memory_order_acq_rel) == 1)
        hs_free_plain(e);
}

/* A channel's hash has two parts. The class depends on the whole name, and filters for channels.
 * The initial is the first byte modulo 32, which tells all letters apart, and filters for patterns.
 */
enum { HS_CHANNEL_CLASSES = 2048, HS_CHANNEL_INITIALS = 32 };

static inline uint32_t hs_channel_class(uint16_t hash)
{
    return hash % HS_CHANNEL_CLASSES;
}

static inline uint32_t hs_channel_initial(uint16_t hash)
{
    return hash / HS_CHANNEL_CLASSES;
}

/* Not keyed: a collision only costs a look at the channel's name. The node's own channels start
 * with two underscores, and get 0, which no reactor passes over. */
static inline uint16_t hs_channel_hash(const void *name, size_t n)
{
    const uint8_t *p = name;
    uint64_t h = 0, initial = n > 0 ? p[0] % HS_CHANNEL_INITIALS : 0;

    if (n >= 2 && p[0] == '_' && p[1] == '_')
        return 0;
    for (; n >= sizeof(h); p += sizeof(h), n -= sizeof(h))
        h = (h ^ h >> 32 ^ hs_get64(p)) * UINT64_C(0x9e3779b97f4a7c15);
    for (; n > 0; p++, n--)
        h = (h << 8 | h >> 56) ^ *p;
    h = (h ^ h >> 32) * UINT64_C(0x9e3779b97f4a7c15) >> 48;
    return (uint16_t)(initial * HS_CHANNEL_CLASSES + h % HS_CHANNEL_CLASSES);
}

struct hs_delivery {
    struct hs_publish message;
    /* In the first entry of a series: a reference, set by the first reactor that needs the copy. */
    _Atomic(struct hs_encoded *) encoded;
    _Atomic uint32_t receivers_n; /* each reactor adds its subscribers */
    uint16_t channel_hash;        /* lets a reactor pass over a message without reading it */
    bool is_sharded : 1;
    bool is_question : 1; /* starts with an ID that differs by subscriber; a series of its own */
    bool is_gap : 1;   /* no message, but the place of this node's own loss; a series of its own */
    bool starts_batch; /* also set at the start of the array */
};

#endif
