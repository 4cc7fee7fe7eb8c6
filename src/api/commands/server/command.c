/* command.c - COMMAND: the table of commands, as clients ask for it. */
#include "commands_int.h"

void commands_command_count(struct call *c)
{
    hs_resp_int(c->out, (int64_t)commands_n());
}

static void put_flags(struct hs_resp_sink *out, uint32_t flags)
{
    static const struct {
        uint32_t bit;
        const char *name;
    } names[] = {
        {WRITE, "write"},       {READ, "readonly"},
        {OOM, "denyoom"},       {ADMIN, "admin"},
        {NOSCRIPT, "noscript"}, {LOADING, "loading"},
        {STALE, "stale"},       {FAST, "fast"},
        {BLOCK, "blocking"},    {NOAUTH, "no_auth"},
        {NOMULTI, "no_multi"},  {MOVABLE, "movablekeys"},
        {PUBSUB, "pubsub"},     {UNLOGGED, "skip_slowlog"},
    };
    size_t n = 0;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        n += (flags & names[i].bit) != 0;
    hs_resp_set(out, n);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if ((flags & names[i].bit) != 0)
            hs_resp_simple(out, names[i].name);
}

static void put_categories(struct hs_resp_sink *out, const struct commands_cmd *top,
                           const struct commands_cmd *cmd)
{
    const char *names[COMMANDS_CATEGORIES_MAX];
    char text[32];
    size_t n = commands_categories(top, cmd, names);
    hs_resp_set(out, n);
    for (size_t i = 0; i < n; i++) {
        snprintf(text, sizeof(text), "@%s", names[i]);
        hs_resp_simple(out, text);
    }
}

size_t commands_subs_n(const struct commands_cmd *cmd)
{
    size_t n = 0;
    while (cmd->subs != NULL && cmd->subs[n].name != NULL)
        n++;
    return n;
}

enum { NAME_MAX_N = 128 };

/* "a" or "a|b". */
static void full_name(char name[NAME_MAX_N], const struct commands_cmd *top,
                      const struct commands_cmd *cmd)
{
    if (top == cmd)
        snprintf(name, NAME_MAX_N, "%s", cmd->name);
    else
        snprintf(name, NAME_MAX_N, "%s|%s", top->name, cmd->name);
}

void commands_put_name(struct hs_resp_sink *out, const struct commands_cmd *top,
                       const struct commands_cmd *cmd)
{
    char name[NAME_MAX_N];
    full_name(name, top, cmd);
    hs_resp_bulk_str(out, name);
}

/* The ten parts of a command, but for the subcommands. */
static void put_info_head(struct hs_resp_sink *out, const struct commands_cmd *top,
                          const struct commands_cmd *cmd)
{
    hs_resp_array(out, 10);
    commands_put_name(out, top, cmd);
    hs_resp_int(out, cmd->arity);
    put_flags(out, cmd->flags);
    hs_resp_int(out, cmd->first);
    hs_resp_int(out, cmd->last);
    hs_resp_int(out, cmd->step);
    put_categories(out, top, cmd);
    hs_resp_set(out, 0); /* tips */
    commands_put_keyspecs(out, cmd);
}

static void put_info(struct hs_resp_sink *out, const struct commands_cmd *cmd)
{
    put_info_head(out, cmd, cmd);
    hs_resp_set(out, commands_subs_n(cmd));
    for (size_t i = 0; i < commands_subs_n(cmd); i++) {
        put_info_head(out, cmd, &cmd->subs[i]);
        hs_resp_set(out, 0);
    }
}

void commands_command_all(struct call *c)
{
    hs_resp_array(c->out, commands_n());
    for (size_t i = 0; i < commands_n(); i++)
        put_info(c->out, commands_command(i));
}

const struct commands_cmd *commands_find_path(const struct hs_arg *name,
                                              const struct commands_cmd **top)
{
    const char *bar = name->n > 0 ? memchr(name->p, '|', name->n) : NULL;
    if (bar == NULL)
        return *top = commands_find(name);
    size_t n = (size_t)(bar - name->p);
    *top = commands_find(&(struct hs_arg){.p = name->p, .n = n});
    if (*top == NULL || (*top)->subs == NULL)
        return NULL;
    return commands_find_sub(*top, &(struct hs_arg){.p = bar + 1, .n = name->n - n - 1});
}

void commands_command_info(struct call *c)
{
    if (c->argc == 2) {
        commands_command_all(c);
        return;
    }
    hs_resp_array(c->out, c->argc - 2);
    for (size_t i = 2; i < c->argc; i++) {
        const struct commands_cmd *top;
        const struct commands_cmd *cmd = commands_find_path(&c->argv[i], &top);
        if (cmd == NULL) {
            hs_resp_null(c->out);
        } else if (cmd == top) {
            put_info(c->out, cmd);
        } else {
            put_info_head(c->out, top, cmd);
            hs_resp_set(c->out, 0);
        }
    }
}

static bool is_in_category(const struct hs_arg *name, const struct commands_cmd *top,
                           const struct commands_cmd *cmd)
{
    const char *names[COMMANDS_CATEGORIES_MAX];
    for (size_t n = commands_categories(top, cmd, names); n > 0; n--)
        if (commands_arg_is(name, names[n - 1]))
            return true;
    return false;
}

static bool in_filter(const struct hs_arg *by, const struct hs_arg *value,
                      const struct commands_cmd *top, const struct commands_cmd *cmd)
{
    char name[NAME_MAX_N];
    full_name(name, top, cmd);
    if (commands_arg_is(by, "pattern"))
        return commands_arg_glob(value, name);
    if (commands_arg_is(by, "aclcat"))
        return is_in_category(value, top, cmd);
    return false; /* of a module: there are none */
}

/* How many commands and subcommands pass; they are written if `put`. */
static size_t filter(const struct call *c, const struct hs_arg *by, const struct hs_arg *value,
                     bool put)
{
    size_t n = 0;
    for (size_t i = 0; i < commands_n(); i++) {
        const struct commands_cmd *top = commands_command(i);
        for (size_t k = 0; k <= commands_subs_n(top); k++) {
            const struct commands_cmd *cmd = k == 0 ? top : &top->subs[k - 1];
            if (!in_filter(by, value, top, cmd))
                continue;
            n++;
            if (put)
                commands_put_name(c->out, top, cmd);
        }
    }
    return n;
}

void commands_put_filtered(struct call *c, const struct hs_arg *by, const struct hs_arg *value)
{
    hs_resp_array(c->out, filter(c, by, value, false));
    filter(c, by, value, true);
}

void commands_command_list(struct call *c)
{
    bool filtered =
        c->argc == 5 && commands_arg_is(&c->argv[2], "filterby") &&
        (commands_arg_is(&c->argv[3], "pattern") || commands_arg_is(&c->argv[3], "aclcat") ||
         commands_arg_is(&c->argv[3], "module"));
    if (c->argc != 2 && !filtered) {
        commands_syntax(c);
        return;
    }
    if (filtered) {
        commands_put_filtered(c, &c->argv[3], &c->argv[4]);
        return;
    }
    hs_resp_set(c->out, commands_n());
    for (size_t i = 0; i < commands_n(); i++)
        hs_resp_bulk_str(c->out, commands_command(i)->name);
}

static void put_docs(struct hs_resp_sink *out, const struct commands_cmd *top,
                     const struct commands_cmd *cmd)
{
    int usage_n;
    commands_put_name(out, top, cmd);
    hs_resp_map(out, cmd->subs != NULL ? 4 : 3);
    report_text(out, "summary", top == cmd ? cmd->summary : commands_sub_summary(cmd, &usage_n));
    report_text(out, "since", cmd->since);
    report_text(out, "group", cmd->group);
    if (cmd->subs == NULL)
        return;
    hs_resp_bulk_str(out, "subcommands");
    hs_resp_map(out, commands_subs_n(cmd));
    for (size_t i = 0; i < commands_subs_n(cmd); i++)
        put_docs(out, cmd, &cmd->subs[i]);
}

void commands_command_docs(struct call *c)
{
    const struct commands_cmd *top;
    size_t n = c->argc == 2 ? commands_n() : 0;
    for (size_t i = 2; i < c->argc; i++)
        n += commands_find_path(&c->argv[i], &top) != NULL;
    hs_resp_map(c->out, n);
    for (size_t i = 0; i < commands_n() && c->argc == 2; i++)
        put_docs(c->out, commands_command(i), commands_command(i));
    for (size_t i = 2; i < c->argc; i++) {
        const struct commands_cmd *cmd = commands_find_path(&c->argv[i], &top);
        if (cmd != NULL)
            put_docs(c->out, top, cmd);
    }
}

static void count_key(void *ctx, const struct hs_arg *key)
{
    (void)key;
    (*(size_t *)ctx)++;
}

static void put_key(void *ctx, const struct hs_arg *key)
{
    hs_resp_bulk(ctx, key->p, key->n);
}

void commands_command_getkeys(struct call *c)
{
    const struct hs_arg *argv = c->argv + 2;
    size_t argc = c->argc - 2;
    size_t n = 0;
    const struct commands_cmd *cmd = commands_find(&argv[0]);
    if (cmd != NULL && cmd->subs != NULL && argc > 1)
        cmd = commands_find_sub(cmd, &argv[1]);
    if (cmd == NULL) {
        commands_error(c->s, "ERR Invalid command specified");
        return;
    }
    if (cmd->first == 0 && cmd->numkeys == 0 && (cmd->flags & STREAMS) == 0) {
        commands_error(c->s, "ERR The command has no key arguments");
        return;
    }
    if (cmd->arity < 0 ? argc < (size_t)-cmd->arity : argc != (size_t)cmd->arity) {
        commands_error(c->s, "ERR Invalid number of arguments specified for command");
        return;
    }
    if (!commands_each_key(cmd, argv, argc, count_key, &n)) {
        commands_error(c->s, "ERR Invalid arguments specified for command");
        return;
    }
    hs_resp_array(c->out, n);
    commands_each_key(cmd, argv, argc, put_key, c->out);
}
