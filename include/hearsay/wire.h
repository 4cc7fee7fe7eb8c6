/* wire.h - the cluster bus byte format. Depends on no other module.
 *
 * hs_wire_frame_len() delimits a frame, and hs_wire_check() validates it into a struct hs_view for
 * the readers. The format is that of Redis 4.0 to 8.0 and Valkey 8.0 to 9.1
 * (docs/internals/protocol.md).
 *
 * Threads: none of this has state.
 * Errors:  enum values. External input never triggers an assertion.
 * Memory:  borrows, never allocates.
 */
#ifndef HEARSAY_WIRE_H
#define HEARSAY_WIRE_H

#include "hearsay/wire_ask.h"
#include "hearsay/wire_hash.h"
#include "hearsay/wire_layout.h"
#include "hearsay/wire_marks.h"
#include "hearsay/wire_mesh.h"
#include "hearsay/wire_read.h"
#include "hearsay/wire_tree.h"
#include "hearsay/wire_write.h"

#endif
