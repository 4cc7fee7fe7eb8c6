/* deltas.h - definitions as their difference from a base, which the receiver already has.
 *
 * Threads: none of this has state. Errors: by value.
 */
#ifndef HEARSAY_DELTAS_H
#define HEARSAY_DELTAS_H

#include "hearsay/definitions.h"

/* Returns whether the delta is shorter than the fields of `all`. */
bool hs_deltas_write(struct hs_field_buffer *out, const struct hs_definitions *base,
                     const struct hs_definitions *all);
/* The hash of the base, or 0 if the bytes are no delta. */
uint64_t hs_deltas_base(struct hs_fields f);
/* Writes unchecked fields. False if the delta is malformed, or exceeds the limit of a member. */
bool hs_deltas_apply(struct hs_field_buffer *out, struct hs_fields base, struct hs_fields delta);

#endif
