/* deltas.h - definitions as their difference from a base, which the receiver already has, or in
 * parts, if one frame cannot hold them.
 *
 * Threads: none of this has state. Errors: by value.
 */
#ifndef HEARSAY_DELTAS_H
#define HEARSAY_DELTAS_H

#include "hearsay/buffer.h"
#include "hearsay/definitions.h"

/* Returns whether the delta is shorter than the fields of `all`, and fits into one part. */
bool hs_deltas_write(struct hs_field_buffer *out, const struct hs_definitions *base,
                     const struct hs_definitions *all);
/* The hash of the base, or 0 if the bytes are no delta. */
uint64_t hs_deltas_base(struct hs_fields f);
/* Writes unchecked fields. False if the delta is malformed, or exceeds the limit of a member. */
bool hs_deltas_apply(struct hs_field_buffer *out, struct hs_fields base, struct hs_fields delta);

/* Writes the part of `all` that begins at the offset `from`. False if there is no such part. */
bool hs_parts_write(struct hs_field_buffer *out, struct hs_fields all, size_t from);

enum hs_parts_step {
    HS_PARTS_NONE,    /* the bytes are no part */
    HS_PARTS_IGNORED, /* they are malformed or out of turn, or memory is short */
    HS_PARTS_MORE,    /* the next part begins at got->n */
    HS_PARTS_DONE,    /* `got` has the unchecked fields */
};

/* Appends the part to `got`, which starts zeroed. */
enum hs_parts_step hs_parts_take(struct hs_buffer *got, struct hs_fields part);

#endif
