/* table_plugins.c - the subcommands that plug-ins have added to HEARSAY. */
#include "commands_int.h"

static const struct hs_subcommand *added[HS_SUBCOMMANDS_MAX];
static size_t added_n;

void commands_plugin_add(const struct hs_subcommand *sub)
{
    HS_ASSERT(added_n < HS_SUBCOMMANDS_MAX);
    added[added_n++] = sub;
}

size_t commands_plugin_ix(const struct commands_cmd *cmd)
{
    size_t i = 0;
    while (i < added_n && added[i]->name != cmd->name)
        i++;
    HS_ASSERT(i < added_n);
    return i;
}

const struct hs_subcommand *commands_plugin_of(const struct commands_cmd *cmd)
{
    return added[commands_plugin_ix(cmd)];
}

bool commands_plugin_has(const struct hs_arg *name)
{
    for (size_t i = 0; i < added_n; i++)
        if (commands_arg_is(name, added[i]->name))
            return true;
    return false;
}

enum hs_call_access commands_plugin_access(const struct commands_cmd *cmd,
                                           const struct hs_arg *argv, size_t argc)
{
    const struct hs_subcommand *sub = commands_plugin_of(cmd);
    return sub->access != NULL ? sub->access(&(struct hs_call){.argv = argv, .argc = argc})
                               : HS_CALL_ADMIN;
}
