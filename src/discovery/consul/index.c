/* index.c - the index of blocking queries. These functions are pure.
 *
 *     index = stamp << INDEX_HASH_BITS | hash of the content
 *
 * The hash is equal on all members, and decides whether a request waits. A client that changes
 * members, or whose member restarts, therefore gets a reply at once only if its content is
 * outdated. The stamp rises with each change, and follows the clock so that it outlasts a restart.
 * No step of the clock lowers the stamp of a running process.
 *
 * Lua prints 14 digits, which leaves 552 days of seconds for the stamp. The stamp then starts again
 * from 1. Consul's protocol allows a lower index.
 */
#include "consul_int.h"

static const uint64_t HASH_MASK = (1 << INDEX_HASH_BITS) - 1;
static const int64_t STAMPS = (INDEX_LIMIT >> INDEX_HASH_BITS) - 1;
static const int64_t EPOCH_S = 1796083200; /* 2026-12-01, so the first wrap is in June 2028 */

uint64_t index_next(struct last_index *last, uint64_t hash, hs_wall now)
{
    int64_t by_clock = 1 + ((now.ms / 1000 - EPOCH_S) % STAMPS + STAMPS) % STAMPS;
    if (last->stamp == 0 || last->hash != hash)
        *last = (struct last_index){hash, hs_max(last->stamp % STAMPS + 1, by_clock)};
    return (uint64_t)last->stamp << INDEX_HASH_BITS | (hash & HASH_MASK);
}

uint64_t index_of_part(uint64_t index, uint64_t hash)
{
    return (index & ~HASH_MASK) | (hash & HASH_MASK);
}

/* Some clients send their last index plus one. An outdated index of this member is lower than the
 * current index, so it cannot be mistaken for such a request. */
bool index_is_current(uint64_t asked, uint64_t current)
{
    uint64_t difference = (asked - current) & HASH_MASK;
    return difference == 0 || (difference == 1 && asked > current);
}

/* Some clients ignore a reply unless its index is higher. The stamp of the request lifts only this
 * reply, so that a client with a wrong index cannot push the index of others to its limit. */
uint64_t index_for_client(uint64_t asked, uint64_t current)
{
    if (asked <= current || asked > (uint64_t)INT64_MAX - 2 * HASH_MASK)
        return current;
    if (index_is_current(asked, current))
        return asked - ((asked - current) & HASH_MASK);
    uint64_t index = index_of_part(asked, current);
    index += index < asked ? HASH_MASK + 1 : 0;
    return asked < INDEX_LIMIT && index >= INDEX_LIMIT ? current : index;
}
