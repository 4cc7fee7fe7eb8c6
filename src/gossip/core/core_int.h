/* core_int.h - the header of the core's top, which chooses a protocol and makes the snapshots.
 *
 * The layers below have a header each, and see only the layers below them
 * (docs/internals/architecture.md).
 */
#ifndef HEARSAY_CORE_INT_H
#define HEARSAY_CORE_INT_H

#include "cluster/calls.h"
#include "fleet/fleet_calls.h"

/* memory.c */
bool core_carve(struct hs_core *c, const struct hs_core_opts *o);

#endif
