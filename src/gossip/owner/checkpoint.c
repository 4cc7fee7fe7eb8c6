/* checkpoint.c - restores a checkpoint before the owner's first snapshot, and writes a checkpoint
 * after its last step. */
#include "owner_int.h"

#include <hearsay/core_checkpoint.h>

bool owner_restore(struct hs_owner *o, const struct hs_owner_conf *conf)
{
    struct hs_actions scratch = {
        .v = o->acts.v, .max = o->acts.max, .bytes_max = hs_core_bytes_max(&conf->core)};
    if (conf->follows_restart)
        hs_core_follow_restart(o->core);
    if (conf->checkpoint.left == 0)
        return true;
    scratch.bytes = hs_reserve(scratch.bytes_max);
    if (scratch.bytes == NULL)
        return false;
    if (hs_topo_builder_restore(o->builder, o->now.mono, conf->checkpoint, &scratch))
        hs_log(HS_LOG_NOTICE, "Restored the previous process's view from the checkpoint.");
    else
        hs_log(HS_LOG_NOTICE, "The checkpoint has expired, or does not fit this node's ID or "
                              "settings, so this member fetches the member list.");
    hs_free(scratch.bytes);
    return true;
}

/* The last snapshot may lack the last steps. */
bool hs_owner_checkpoint(struct hs_owner *o, struct hs_checkpoint_writer *w)
{
    const struct hs_published *p = owner_view_renew(o);
    return hs_topo_builder_checkpoint(o->builder, p != NULL ? p->topo : o->seen, w);
}
