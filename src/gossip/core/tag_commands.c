/* tag_commands.c - the commands that change this node's tags and services.
 *
 * Chosen tags come from `tag` lines and HEARSAY TAG, and default tags from Consul's node_meta.
 * Defaults only fill the keys and the room that the chosen tags leave, and are never saved.
 * A default therefore cannot replace, displace or delete a chosen tag.
 */
#include "core_int.h"

static void get_chosen_tags(const struct hs_core *c, char text[HS_TAGS_SIZE])
{
    memcpy(text, core_tags_of(c, SELF), core_tags_size(c, SELF));
    hs_tags_drop_all(text, c->own.defaults.tags);
}

/* Returns whether the tags in effect have changed. */
static bool set_chosen_tags(struct hs_core *c, char text[HS_TAGS_SIZE])
{
    c->own.defaults = hs_tags_add_defaults(text, c->own.offered_tags);
    bool has_changed = strcmp(text, core_tags_of(c, SELF)) != 0;

    core_tags_set_own(c, text);
    core_changed(c);
    return has_changed;
}

bool core_tags_offer(struct hs_core *c, const char *defaults)
{
    char text[HS_TAGS_SIZE];

    HS_ASSERT(hs_tags_valid(defaults, HS_TAGS_SIZE));
    c->own.offered_tags[0] = '\0';
    hs_tags_put_all(c->own.offered_tags, defaults);
    get_chosen_tags(c, text);
    return set_chosen_tags(c, text);
}

/* The reply waits for the disk, so an acknowledged change survives a crash. */
void core_cmd_tags(struct hs_core *c, const struct hs_cmd *cmd)
{
    char text[HS_TAGS_SIZE];
    enum hs_tags_err err = HS_TAGS_OK;

    HS_ASSERT(hs_tags_valid(cmd->tags, HS_TAGS_SIZE));
    get_chosen_tags(c, text);
    if (cmd->type == HS_CMD_TAGS_SET)
        err = hs_tags_put_all(text, cmd->tags);
    else
        hs_tags_drop_all(text, cmd->tags);
    if (err != HS_TAGS_OK) {
        core_reply(c, cmd->token, HS_CMD_ERR_TAGS, err);
    } else if (!core_reply_when_saved(c, cmd->token)) {
        core_reply(c, cmd->token, HS_CMD_ERR_SAVES_WAITING, 0);
    } else {
        if (cmd->type == HS_CMD_TAGS_DEL)
            hs_tags_drop_all(c->own.offered_tags, cmd->tags);
        if (set_chosen_tags(c, text))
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
