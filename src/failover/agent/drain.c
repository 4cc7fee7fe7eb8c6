/* drain.c - a promotion discards what is still on its way to the replica. */
#include "drain.h"

bool drain_is_done(struct drain *d, const struct backlog *b, uint32_t replicas_n, int64_t now)
{
    uint64_t bytes = 0;
    bool has_complete = false, has_unfound = replicas_n == 0;
    for (uint32_t i = 0; i < replicas_n; i++) {
        bytes += b->of[i];
        has_complete = has_complete || (b->is_found[i] && b->of[i] == 0);
        has_unfound = has_unfound || !b->is_found[i];
    }
    /* A replica may connect from another address than it announces: any connection could be its. */
    if (has_unfound)
        bytes += b->others;
    if (bytes != d->bytes)
        *d = (struct drain){bytes, now};
    return bytes == 0 || (has_complete && now - d->moved_at >= DRAIN_STUCK_MS);
}
