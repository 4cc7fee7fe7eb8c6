/* categories.c - the categories of access control that a command is in, as
 * Redis 7.0 gives them: by its flags, by its group, and some by name.
 */
#include "commands_int.h"

const char *const commands_category_names[] = {
    "keyspace", "read",        "write",      "set",         "sortedset", "list",  "hash", "string",
    "bitmap",   "hyperloglog", "geo",        "stream",      "pubsub",    "admin", "fast", "slow",
    "blocking", "dangerous",   "connection", "transaction", "scripting", NULL,
};

bool commands_is_category(const struct hs_arg *name)
{
    size_t i = 0;
    while (commands_category_names[i] != NULL && !commands_arg_is(name, commands_category_names[i]))
        i++;
    return commands_category_names[i] != NULL;
}

struct list {
    const char **names;
    size_t n;
};

static void add(struct list *l, const char *name)
{
    HS_ASSERT(l->n < COMMANDS_CATEGORIES_MAX);
    l->names[l->n++] = name;
}

static void drop(struct list *l, const char *name)
{
    size_t kept = 0;
    for (size_t i = 0; i < l->n; i++)
        if (strcmp(l->names[i], name) != 0)
            l->names[kept++] = l->names[i];
    l->n = kept;
}

/* A command that has subcommands is in no group's itself. */
static void by_group(struct list *l, const struct commands_cmd *cmd)
{
    static const struct {
        const char *group, *category;
    } groups[] = {
        {"generic", "keyspace"},
        {"set", "set"},
        {"sorted-set", "sortedset"},
        {"list", "list"},
        {"hash", "hash"},
        {"string", "string"},
        {"bitmap", "bitmap"},
        {"hyperloglog", "hyperloglog"},
        {"geo", "geo"},
        {"stream", "stream"},
        {"connection", "connection"},
        {"transactions", "transaction"},
        {"scripting", "scripting"},
    };
    for (size_t i = 0; i < sizeof(groups) / sizeof(groups[0]) && cmd->subs == NULL; i++)
        if (strcmp(cmd->group, groups[i].group) == 0)
            add(l, groups[i].category);
}

static void by_flags(struct list *l, const struct commands_cmd *cmd)
{
    bool scripting = strcmp(cmd->group, "scripting") == 0;
    const struct {
        bool holds;
        const char *category;
    } implied[] = {
        {(cmd->flags & READ) != 0 && !scripting, "read"},
        {(cmd->flags & WRITE) != 0, "write"},
        {(cmd->flags & PUBSUB) != 0, "pubsub"},
        {(cmd->flags & ADMIN) != 0, "admin"},
        {(cmd->flags & ADMIN) != 0, "dangerous"},
        {(cmd->flags & BLOCK) != 0, "blocking"},
        {(cmd->flags & FAST) != 0, "fast"},
        {(cmd->flags & FAST) == 0, "slow"},
    };
    for (size_t i = 0; i < sizeof(implied) / sizeof(implied[0]); i++)
        if (implied[i].holds)
            add(l, implied[i].category);
}

/* What neither flags nor group say. A command's name stands for its subcommands too. */
static void by_name(struct list *l, const struct commands_cmd *top)
{
    static const struct {
        const char *commands[6], *more[4], *less[4];
    } rules[] = {
        {{"keys", "info", "migrate", "restore", "restore-asking"}, {"dangerous"}, {NULL}},
        {{"flushall", "flushdb", "swapdb"}, {"keyspace", "dangerous"}, {NULL}},
        {{"sort", "sort_ro"}, {"set", "sortedset", "list", "dangerous"}, {"keyspace"}},
        {{"role", "lastsave"}, {"admin", "dangerous"}, {NULL}},
        {{"asking", "readonly", "readwrite", "command"}, {"connection"}, {NULL}},
        {{"wait"}, {"connection"}, {"keyspace", "blocking"}},
        {{"dbsize"}, {"keyspace"}, {NULL}},
    };
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        bool named = false;
        for (size_t k = 0; k < 6 && rules[i].commands[k] != NULL; k++)
            named = named || strcmp(top->name, rules[i].commands[k]) == 0;
        for (size_t k = 0; named && k < 4 && rules[i].more[k] != NULL; k++)
            add(l, rules[i].more[k]);
        for (size_t k = 0; named && k < 4 && rules[i].less[k] != NULL; k++)
            drop(l, rules[i].less[k]);
    }
}

size_t commands_categories(const struct commands_cmd *top, const struct commands_cmd *cmd,
                           const char *names[COMMANDS_CATEGORIES_MAX])
{
    struct list l = {.names = names};
    by_group(&l, cmd);
    by_flags(&l, cmd);
    by_name(&l, top);
    return l.n;
}
