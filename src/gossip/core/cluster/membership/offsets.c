/* offsets.c - the members' replication offsets.
 *
 * Offsets grow with every write, and travel only in the heartbeats that are sent anyway. Clients
 * are offered a replica only if its offset is not zero. A change of that readiness is therefore
 * news, like a new role.
 */
#include "cluster/calls.h"

/* Returns whether the node's readiness has changed. */
bool core_node_offset(struct hs_core *c, uint16_t ix, int64_t offset)
{
    bool is_news = (offset != 0) != (cold_of(c, ix)->repl_offset != 0);

    edit_cold(c, ix)->repl_offset = offset;
    if (is_news)
        core_changed(c);
    return is_news;
}

/* Takes the offset from a member's record, if the record disagrees about the readiness. */
void core_offset_from_record(struct hs_core *c, uint16_t ix)
{
    int64_t offset = (int64_t)hs_get64(core_entry_record(c, ix));

    HS_ASSERT(c->mesh.entries[ix].record_len >= HS_RECORD_OFFSET_LEN);
    if ((offset != 0) != (cold_of(c, ix)->repl_offset != 0))
        core_node_offset(c, ix, offset);
}
