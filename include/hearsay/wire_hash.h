/* wire_hash.h - the hashes that all members of a sparse mesh must compute alike.
 * Part of wire.h, which states the rules for threads, errors and memory. */
#ifndef HEARSAY_WIRE_HASH_H
#define HEARSAY_WIRE_HASH_H

#include "hearsay/wire_read.h"

enum { HS_MESH_RINGS = 3 };

static inline uint64_t hs_wire_fold(uint64_t a, uint64_t b)
{
    __extension__ unsigned __int128 product = (unsigned __int128)a * b;

    return (uint64_t)product ^ (uint64_t)(product >> 64);
}

/* With a seed of 0, this is a member's key in the sparse mesh. */
static inline uint64_t hs_wire_id_hash(uint64_t seed, const void *id)
{
    const uint64_t k[] = {UINT64_C(0x9e3779b97f4a7c15), UINT64_C(0xd6e8feb86659fd93),
                          UINT64_C(0xa0761d6478bd642f), UINT64_C(0xe7037ed1a0b428db),
                          UINT64_C(0x8ebc6af09c88c6e3)};
    const uint8_t *p = id;
    uint64_t a = hs_wire_fold(hs_get64(p) ^ seed ^ k[0], hs_get64(p + 8) ^ k[1]);
    uint64_t b = hs_wire_fold(hs_get64(p + 16) ^ seed ^ k[2], hs_get64(p + 24) ^ k[3]);

    return hs_wire_fold(a ^ k[4], b ^ hs_get64(p + 32) ^ seed);
}

static inline uint64_t hs_wire_mix(uint64_t a, uint64_t b)
{
    uint64_t h = (a ^ b * UINT64_C(0x9e3779b97f4a7c15)) * UINT64_C(0xd6e8feb86659fd93);

    h = (h ^ h >> 32) * UINT64_C(0xd6e8feb86659fd93);
    return h ^ h >> 32;
}

/* A heartbeat carries the sum of these hashes. A summary's bucket, chosen by the key, is the XOR of
 * their low halves. */
static inline uint64_t hs_wire_entry_hash(uint64_t key, uint64_t version, uint8_t status)
{
    return hs_wire_mix(key, version * 4 + status);
}

/* The keys are hashes already, so each odd factor puts them into an unrelated order. */
static inline uint64_t hs_wire_ring_distance(uint64_t from_key, uint64_t to_key, uint32_t ring)
{
    static const uint64_t factors[HS_MESH_RINGS] = {0x9e3779b97f4a7c15, 0xd6e8feb86659fd93,
                                                    0xbf58476d1ce4e5b9};

    return (to_key - from_key) * factors[ring];
}

#endif
