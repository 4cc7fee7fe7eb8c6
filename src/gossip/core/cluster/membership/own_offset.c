/* own_offset.c - the replication offset that the local data store reports. */
#include "cluster/calls.h"

void core_offset(struct hs_core *c, int64_t offset)
{
    bool is_first = c->offset_at == 0;

    if (core_node_offset(c, SELF, offset)) {
        /* Even if the change is undone before the next record, a heartbeat may have shown it. */
        c->mesh.must_refute = true;
        core_announce_unsaved(c);
    }
    c->offset_at = c->now.mono.ms;
    c->withholding.has_reported = true;
    core_changed(c);
    core_comparison_report(c, is_first);
    core_manual(c);
}
