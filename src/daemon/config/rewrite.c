/* rewrite.c - CONFIG REWRITE, as a task of the store thread.
 *
 * No reload runs during a task. The task therefore takes the running configuration itself: an
 * earlier copy could lack the edits of a reload, and would revert them.
 */
#include "daemon_int.h"

#include <stdio.h>

bool daemon_rewrite(void *daemon, char why[HS_WHY_MAX])
{
    struct daemon *d = daemon;
    uint32_t reader = daemon_reader(d, READER_STORE);
    struct hs_conf *running = d->loaded.is_from_pipe ? NULL : hs_reserve(sizeof(*running));
    if (running == NULL) {
        snprintf(why, HS_WHY_MAX, "%s",
                 d->loaded.is_from_pipe ? "it is not a regular file" : "out of memory");
        return false;
    }
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);
    hs_conf_copy(running, &view->conf);
    hs_snapshot_end(d->snapshot, reader);
    bool ok = hs_conf_rewrite(&d->source, running, why, HS_WHY_MAX);
    hs_free(running);
    return ok;
}
