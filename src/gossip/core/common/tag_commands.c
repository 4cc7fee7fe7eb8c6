/* tag_commands.c - the commands that change this node's tags and services. */
#include "common/common.h"

bool core_tags_apply(struct hs_core *c)
{
    struct hs_tag_sum sum = hs_tag_layers_sum(&c->own.tag_layers);
    bool has_changed = strcmp(sum.all, core_tags_of(c, SELF)) != 0;

    core_tags_set_own(c, sum.all);
    core_changed(c);
    return has_changed;
}

/* nodes.conf has the lines, but not node_meta. */
void core_cmd_file_tags(struct hs_core *c, const struct hs_tag_layers *files)
{
    struct hs_tag_layers *own = &c->own.tag_layers;

    HS_ASSERT(hs_tags_valid(files->lines, HS_TAGS_SIZE));
    HS_ASSERT(hs_tags_valid(files->meta, HS_TAGS_SIZE));
    if (strcmp(own->lines, files->lines) != 0)
        core_want_save(c);
    hs_tag_layers_configure(own, files->lines, files->meta);
    if (core_tags_apply(c))
        c->above->own_changed(c, false);
}

/* The reply waits for the disk, so an acknowledged change survives a crash. */
void core_cmd_tags(struct hs_core *c, const struct hs_cmd *cmd)
{
    struct hs_tag_layers layers = c->own.tag_layers;
    enum hs_tags_err err = HS_TAGS_OK;

    HS_ASSERT(hs_tags_valid(cmd->tags, HS_TAGS_SIZE));
    if (cmd->type == HS_CMD_TAGS_SET)
        err = hs_tag_layers_set(&layers, cmd->tags);
    else
        hs_tag_layers_delete(&layers, cmd->tags);
    if (err != HS_TAGS_OK) {
        core_reply(c, cmd->token, HS_CMD_ERR_TAGS, err);
    } else if (!core_reply_when_saved(c, cmd->token)) {
        core_reply(c, cmd->token, HS_CMD_ERR_SAVES_WAITING, 0);
    } else {
        c->own.tag_layers = layers;
        if (core_tags_apply(c))
            c->above->own_changed(c, true);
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
        c->above->own_changed(c, false);
}
