/* runs.c - the owner lends the core's repair buffer to the reactors.
 *
 * A received message batch (run) is copied once, into the repair buffer. Reactors send and deliver
 * it from there. The core does not reuse a block while it is lent.
 *
 * Bound: HS_LENT_BLOCKS_MAX blocks, which stalled links can keep for a node timeout. Beyond that,
 * runs are copied into chunks.
 */
#include "owner_int.h"

#include <string.h>

enum {
    DELEGATED_MIN = 8 * 1024, /* smaller batches are cheaper to copy on the owner thread */
    PREFAULT_MIN = 16 * 1024, /* a smaller batch has too few pages to repay a system call */
};

struct hs_chunk *owner_runs_lend(struct hs_owner *o, uint32_t off)
{
    uint32_t ix = off / HS_FRAME_FLOOR;
    uint64_t lent = o->acts.lent_blocks | (uint64_t)1 << ix;
    struct hs_chunk *block = &o->runs.blocks[ix];

    if (__builtin_popcountll(lent) > HS_LENT_BLOCKS_MAX)
        return NULL;
    o->acts.lent_blocks = lent;
    if (block->bytes == NULL)
        *block = (struct hs_chunk){.bytes = hs_core_runs(o->core) + (size_t)ix * HS_FRAME_FLOOR,
                                   .size = HS_FRAME_FLOOR,
                                   .cache = true};
    return block;
}

void owner_runs_take_back(struct hs_owner *o)
{
    for (uint64_t left = o->acts.lent_blocks; left != 0; left &= left - 1) {
        struct hs_chunk *block = &o->runs.blocks[__builtin_ctzll(left)];
        if (block->done == block->refs) {
            block->done = block->refs = 0;
            o->acts.lent_blocks &= ~((uint64_t)1 << __builtin_ctzll(left));
        }
    }
}

bool owner_runs_borrow(struct hs_owner *o, uint32_t off, struct hs_out_send *out)
{
    out->chunk = owner_runs_lend(o, off);
    out->off = off % HS_FRAME_FLOOR;
    if (out->chunk != NULL)
        return true;
    /* No reactor holds a reference to the block, so none is still writing to it. */
    return owner_chunks_copy(&o->chunks, hs_core_runs(o->core) + off, out);
}

/* The core fills the lowest free block, so only a batch beyond all earlier batches needs new pages.
 * Huge pages would clear up to 2 MiB that a healthy cluster never uses. */
static void prefault(struct hs_owner *o, uint32_t off, uint32_t len)
{
    if (off + len <= o->runs.touched_off)
        return;
    o->runs.touched_off = off + len;
    if (len >= PREFAULT_MIN)
        hs_prefault(hs_core_runs(o->core) + off, len);
}

/* With one reactor, the reactor does the copy: its queue is ordered, so the copy precedes any send.
 * Several reactors would have to wait for each other, so the owner thread copies instead. */
bool owner_runs_store(struct hs_owner *o, const struct hs_in *in, uint32_t off)
{
    struct hs_out_copy out = {
        .kind = HS_OUT_COPY,
        .frame = in->frame.memory,
        .chunk_off = off % HS_FRAME_FLOOR,
        .len = in->frame.view.len,
        .frame_off = (uint32_t)(in->frame.view.frame - (const uint8_t *)in->frame.memory)};

    prefault(o, off, out.len);
    out.chunk = o->ports_n == 1 && out.len >= DELEGATED_MIN ? owner_runs_lend(o, off) : NULL;
    if (out.chunk != NULL && owner_port_push(&o->ports[0], &(struct hs_out){.copy = out})) {
        out.chunk->refs++;
        return true;
    }
    memcpy(hs_core_runs(o->core) + off, in->frame.view.frame, out.len);
    return false;
}
