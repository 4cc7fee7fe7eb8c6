/* drain.h - decides when the replicas have received what an exiting master had sent. Pure.
 *
 * A promotion discards data in transit. The agent therefore reports `exiting` first, and `exited`
 * once the send queues to the replicas are empty.
 */
#ifndef HEARSAY_AGENT_DRAIN_H
#define HEARSAY_AGENT_DRAIN_H

#include "sockets.h"

/* A replica that has acknowledged nothing for this long is not waited for, if another one has
 * everything. The guards promote the replica with the most data. */
enum { DRAIN_STUCK_MS = 100 };

struct drain { /* zero it to begin */
    uint64_t bytes;
    int64_t moved_at;
};

bool drain_is_done(struct drain *d, const struct backlog *b, uint32_t replicas_n, int64_t now);

#endif
