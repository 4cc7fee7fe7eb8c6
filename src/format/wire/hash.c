/* hash.c - hashes a slot bitmap, so that the core can skip an unchanged bitmap.
 *
 * Equal hashes are treated as equal bitmaps, so differences must not cancel out. Each step
 * therefore folds a 128-bit product of two data words. Four independent lanes hide the multiplier's
 * latency. Most strides are zero and are skipped, so each step mixes in its offset.
 *
 * Digests carry part of the hash (digest/recv_digest.c). Nodes with a different hash function or
 * byte order would still interoperate, but would send more PINGs.
 */
#include "wire_int.h"

#include <string.h>

enum { LANES = 4, LANE_BYTES = 16, STRIDE = LANES * LANE_BYTES };
_Static_assert(HS_SLOTS_BYTES % STRIDE == 0, "whole strides only");

static uint64_t load64(const uint8_t *p)
{
    uint64_t v;

    memcpy(&v, p, sizeof(v));
    return v;
}

typedef uint64_t words2 __attribute__((vector_size(16)));

static words2 load128(const uint8_t *p)
{
    words2 w;

    memcpy(&w, p, sizeof(w));
    return w;
}

static bool is_zero(const uint8_t *stride)
{
    words2 any =
        load128(stride) | load128(stride + 16) | load128(stride + 32) | load128(stride + 48);

    return (any[0] | any[1]) == 0;
}
_Static_assert(STRIDE == 64, "four loads");

uint64_t hs_wire_slots_hash(const uint8_t slots[HS_SLOTS_BYTES])
{
    /* Arbitrary odd constants (digits of pi), one per lane. */
    static const uint64_t key[LANES] = {0x243f6a8885a308d3, 0x13198a2e03707345, 0xa4093822299f31d1,
                                        0x082efa98ec4e6c89};
    uint64_t lane[LANES] = {key[3], key[2], key[1], key[0]};

    for (size_t off = 0; off < HS_SLOTS_BYTES; off += STRIDE) {
        if (is_zero(slots + off))
            continue;
        for (size_t i = 0; i < LANES; i++) {
            const uint8_t *p = slots + off + i * LANE_BYTES;

            lane[i] = hs_wire_fold(load64(p) ^ lane[i], load64(p + 8) ^ (key[i] + off)) + lane[i];
        }
    }
    uint64_t h = hs_wire_fold(lane[0] ^ key[1], lane[1] ^ key[2]) ^
                 hs_wire_fold(lane[2] ^ key[3], lane[3] ^ key[0]);

    return h != 0 ? h : 1; /* 0 is reserved for frames without a bitmap */
}
