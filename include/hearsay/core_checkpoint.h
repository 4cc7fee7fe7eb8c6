/* core_checkpoint.h - the core's part of a checkpoint (docs/internals/restarts.md).
 * The rules of core.h for threads, errors and memory apply.
 */
#ifndef HEARSAY_CORE_CHECKPOINT_H
#define HEARSAY_CORE_CHECKPOINT_H

#include "hearsay/core.h"
#include "hearsay/wire_checkpoint.h"

/* False unless the node stops for a planned restart, and all its members have records and no slots.
 * Also false if an entry did not fit. */
bool hs_core_checkpoint(const struct hs_core *c, struct hs_checkpoint_writer *w);
/* Call before the first step, with a checkpoint from the same monotonic clock. `scratch` must suit
 * a step, and its contents are discarded. Returns false, and changes nothing, if the checkpoint is
 * malformed, belongs to another node or fleet, or is older than its grace. */
bool hs_core_restore(struct hs_core *c, struct hs_checkpoint_reader r, struct hs_actions *scratch);
/* Call before the first step, if the previous process has left a checkpoint, even an invalid one.
 */
void hs_core_follow_restart(struct hs_core *c);

#endif
