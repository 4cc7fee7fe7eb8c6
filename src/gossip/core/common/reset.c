/* reset.c - CLUSTER RESET: the node forgets all other nodes, and with HARD also its ID. */
#include "common/common.h"

void core_reset_members(struct hs_core *c, const struct hs_cmd_reset *cmd)
{
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i))
            core_node_remove(c, i);
    for (uint32_t i = 0; i < c->opts.links_max && cmd->hard; i++)
        if (c->links[i].up) /* peers associate these links with the old node ID */
            core_close(c, (struct hs_link){i, c->links[i].gen});
    if (c->mesh.tree != NULL)
        core_tree_stop(c);
    c->contacts.n = c->blacklist.n = c->blacklist.ping_ix = c->failed_handshakes_n = 0;
}

/* Leaves the shard, because a master with its former shard ID would look like that shard's
 * successor. HARD also changes the ID and zeroes the epochs. Sends the command's reply. */
void core_reset_self(struct hs_core *c, const struct hs_cmd_reset *cmd, uint64_t token)
{
    if (cmd->hard) {
        c->current_epoch = 0;
        c->sent_epoch = 0;
        c->vote.last_epoch = 0;
        c->election = (struct election){0};
        edit_cold(c, SELF)->config_epoch = 0;
        core_node_rename(c, SELF, (const uint8_t *)cmd->id.hex);
    }
    core_set_shard(c, SELF, cmd->shard_id);
    core_node_flags(c, SELF, 0, HS_NODE_MIGRATE_TO);
    core_hdr_build(c);
    c->state.is_due = true;
    core_want_sync(c);
    core_reply(c, token, HS_CMD_OK, 0);
}
