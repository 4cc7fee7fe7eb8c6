/* renamed.c - rename-command has no effect here, so ACL rules must take its place. */
#include "commands_int.h"

static bool may_run_one(const struct hs_conf *conf, const char *user,
                        const struct commands_cmd *top, const struct commands_cmd *cmd)
{
    const struct hs_arg argv[] = {{top->name, strlen(top->name)}, {cmd->name, strlen(cmd->name)}};
    const struct commands_order order = {top, cmd, argv, cmd == top ? 1 : 2};
    return commands_user_may_run(conf, user, &order);
}

static bool may_run_any(const struct hs_conf *conf, const char *user,
                        const struct commands_cmd *top)
{
    if (top->subs == NULL)
        return may_run_one(conf, user, top, top);
    for (const struct commands_cmd *sub = top->subs; sub->name != NULL; sub++)
        if (sub->run != commands_help && may_run_one(conf, user, top, sub))
            return true;
    return false;
}

/* Finds an enabled user who may run the command. */
static bool find_user(const struct hs_conf *conf, const struct commands_cmd *top,
                      char user[HS_USER_NAME_LEN])
{
    snprintf(user, HS_USER_NAME_LEN, "default");
    if (may_run_any(conf, user, top))
        return true;
    for (const char *line = conf->users; *line != '\0'; line = strchr(line, '\n') + 1) {
        snprintf(user, HS_USER_NAME_LEN, "%.*s", (int)strcspn(line, " "), line);
        if (may_run_any(conf, user, top))
            return true;
    }
    return false;
}

bool hs_commands_check_renamed(const struct hs_conf *conf, struct hs_conf_result *r)
{
    char user[HS_USER_NAME_LEN], why[sizeof(r->why)];
    for (const struct hs_conf_restriction *x = r->renamed; x < r->renamed + HS_CONF_RENAMED_MAX;
         x++) {
        if (!x->at.is_set)
            continue;
        const struct commands_cmd *top = commands_find(&(struct hs_arg){x->name, strlen(x->name)});
        HS_ASSERT(top != NULL);
        bool is_disabled = top->subs == commands_debug_subs && conf->debug_access == HS_DEBUG_NO;
        if (is_disabled || !find_user(conf, top, user))
            continue;
        bool has_line = hs_conf_user(conf, user, strlen(user)) != NULL;
        snprintf(why, sizeof(why),
                 "'rename-command' has no effect here, so the user '%s' could run '%s'. %s -%s%s, "
                 "or remove this 'rename-command'",
                 user, x->name,
                 has_line                       ? "End that user's 'user' line with"
                 : conf->requirepass[0] != '\0' ? "Add 'user default on >PASSWORD ~* &* +@all"
                                                : "Add 'user default on nopass ~* &* +@all",
                 x->name, has_line ? "" : "'");
        return hs_conf_refuse(r, &x->at, why);
    }
    return true;
}
