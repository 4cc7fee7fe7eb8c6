/* tag_commands.c - the commands that change this node's tags and services. */
#include "core_int.h"

/* The reply waits for the disk, so an acknowledged change survives a crash. */
void core_cmd_tags(struct hs_core *c, const struct hs_cmd *cmd)
{
    char text[HS_TAGS_SIZE];
    enum hs_tags_err err = HS_TAGS_OK;

    HS_ASSERT(hs_tags_valid(cmd->tags, HS_TAGS_SIZE));
    memcpy(text, core_tags_of(c, SELF), core_tags_size(c, SELF));
    if (cmd->type == HS_CMD_TAGS_SET)
        err = hs_tags_put_all(text, cmd->tags);
    else
        hs_tags_drop_all(text, cmd->tags);
    if (err != HS_TAGS_OK) {
        core_reply(c, cmd->token, HS_CMD_ERR_TAGS, err);
    } else if (!core_reply_when_saved(c, cmd->token)) {
        core_reply(c, cmd->token, HS_CMD_ERR_SAVES_WAITING, 0);
    } else if (strcmp(text, core_tags_of(c, SELF)) != 0) {
        core_tags_set_own(c, text);
        core_announce(c, false);
    }
}

/* A drain takes effect at once, also on a full disk. Only its reply waits for the save. */
void core_cmd_services(struct hs_core *c, const struct hs_cmd *cmd)
{
    bool drains = cmd->type == HS_CMD_DRAIN;

    if (drains && !core_reply_when_saved(c, cmd->token))
        core_reply(c, cmd->token, HS_CMD_ERR_SAVES_WAITING, 0);
    else if (drains ? core_services_set_drained(c, cmd->is_drained)
                    : core_services_set_own(c, cmd->offer))
        core_announce_unsaved(c);
}
