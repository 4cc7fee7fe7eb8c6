/* permissions.c - who may log in, and run which commands: `user` lines and ACL SETUSER.
 *
 * As in stock servers the last rule that is about a command decides. The rules are read
 * for each command of who may not do everything, so a change of them counts from the next
 * command on. Keys are not looked at: there are none, and who has them has rules, too. */
#include "pubsub/ask.h"

/* One word of a user's rules; false at their end. Selectors are about keys. */
static bool next_word(const char **at, struct hs_arg *word)
{
    *at += **at == ' ';
    *word = (struct hs_arg){.p = *at, .n = strcspn(*at, " \n")};
    *at += word->n;
    return word->n > 0 && word->p[0] != '(';
}

static bool is_same(const struct hs_arg *a, const char *p, size_t n)
{
    return a->n == n && strncasecmp(a->p, p, n) == 0;
}

static bool has_word(const char *rules, const char *wanted)
{
    struct hs_arg word;
    while (next_word(&rules, &word))
        if (is_same(&word, wanted, strlen(wanted)))
            return true;
    return false;
}

/* ---- logging in ---- */

/* NULL for "default" as long as nobody gave it rules: it may do everything, with
 * requirepass. */
static const char *rules_of(const struct hs_conf *conf, const char *name)
{
    return hs_conf_user(conf, name, strlen(name));
}

static bool is_default(const char *name, size_t n)
{
    return n == 7 && memcmp(name, "default", 7) == 0;
}

bool commands_is_user(const struct hs_conf *conf, const struct hs_arg *name)
{
    return is_default(name->p, name->n) || hs_conf_user(conf, name->p, name->n) != NULL;
}

bool commands_needs_no_password(const struct hs_conf *conf)
{
    const char *rules = rules_of(conf, "default");
    return rules != NULL ? has_word(rules, "nopass") : conf->requirepass[0] == '\0';
}

bool commands_begins_authenticated(const struct hs_conf *conf)
{
    const char *rules = rules_of(conf, "default");
    return commands_needs_no_password(conf) && (rules == NULL || has_word(rules, "on"));
}

/* Looks at all passwords, and all of each. */
static bool has_password(const char *rules, const struct hs_arg *password)
{
    char hash[HS_HASH_LEN];
    struct hs_arg word;
    unsigned found = 0;
    hs_conf_hash(password->p, password->n, hash);
    while (next_word(&rules, &word)) {
        unsigned different = 0;
        if (word.p[0] != '#' || word.n != HS_HASH_LEN)
            continue;
        for (size_t i = 1; i < HS_HASH_LEN; i++)
            different |= (unsigned)(word.p[i] ^ hash[i - 1]);
        found |= different == 0;
    }
    return found != 0;
}

bool commands_may_log_in(const struct hs_conf *conf, const struct hs_arg *name,
                         const struct hs_arg *password)
{
    const char *rules = hs_conf_user(conf, name->p, name->n);
    if (rules == NULL) {
        bool right =
            commands_arg_equal_secret(password, conf->requirepass) || conf->requirepass[0] == '\0';
        return right && is_default(name->p, name->n);
    }
    bool right = has_password(rules, password) || has_word(rules, "nopass");
    return right && has_word(rules, "on");
}

void commands_set_user(struct session *s, const struct hs_arg *name)
{
    hs_lock_take(s->admin->clients_lock);
    commands_arg_text(name, s->user, sizeof(s->user));
    hs_lock_release(s->admin->clients_lock);
    s->free_in = 0;
}

/* ---- what a command is ---- */

/* The categories of a plug-in's subcommand depend on its arguments. */
static const struct commands_cmd *judged_as(const struct commands_order *o)
{
    static const struct commands_cmd shows = {.name = "", .group = "hearsay", .flags = READ};
    bool only_shows = (o->cmd->flags & PLUGIN) != 0 &&
                      commands_plugin_access(o->cmd, o->argv, o->argc) == HS_CALL_READ;
    return only_shows ? &shows : o->cmd;
}

static bool is_in(const char *const *names, size_t n, const struct hs_arg *category)
{
    while (n > 0 && !is_same(category, names[n - 1], strlen(names[n - 1])))
        n--;
    return n > 0;
}

/* "cluster" is about all of CLUSTER, "cluster|nodes" about that, "select|0" about SELECT 0. */
static bool is_named(const struct commands_order *o, const struct hs_arg *name)
{
    size_t n = strlen(o->top->name);
    if (name->n < n || strncasecmp(name->p, o->top->name, n) != 0)
        return false;
    return name->n == n || (name->p[n] == '|' && o->argc > 1 &&
                            is_same(&o->argv[1], name->p + n + 1, name->n - n - 1));
}

/* HEARSAY ASK and REPLY follow the rules for PUBLISH. "+hearsay" does not grant them, because it
 * would let a user publish who was denied PUBLISH. */
static bool is_ruled(const struct commands_order *o, const struct hs_arg *name, bool grants)
{
    if (o->cmd->run != commands_hearsay_ask && o->cmd->run != commands_hearsay_reply)
        return is_named(o, name);
    return commands_arg_is(name, "publish") ||
           (is_named(o, name) && !(grants && commands_arg_is(name, "hearsay")));
}

static bool may_run(const char *rules, const struct commands_order *o)
{
    const char *categories[COMMANDS_CATEGORIES_MAX];
    size_t categories_n = commands_categories(o->top, judged_as(o), categories);
    struct hs_arg word;
    bool may = false;
    while (next_word(&rules, &word)) {
        struct hs_arg what = {.p = word.p + 1, .n = word.n - 1};
        struct hs_arg category = {.p = word.p + 2, .n = word.n - 2};
        if (word.p[0] != '+' && word.p[0] != '-')
            continue;
        if (word.p[1] == '@'
                ? is_same(&category, "all", 3) || is_in(categories, categories_n, &category)
                : is_ruled(o, &what, word.p[0] == '+'))
            may = word.p[0] == '+';
    }
    return may;
}

/* ---- channels ---- */

/* A pattern to subscribe to has to be one of the user's: what it finds is not known. */
static bool may_use_channel(const char *rules, const struct hs_arg *channel, bool is_pattern)
{
    struct hs_arg word;
    while (next_word(&rules, &word)) {
        struct hs_arg pattern = {.p = word.p + 1, .n = word.n - 1};
        if (word.p[0] == '&' &&
            ((is_pattern && pattern.n == channel->n &&
              memcmp(pattern.p, channel->p, pattern.n) == 0) ||
             (!is_pattern && commands_glob(&pattern, channel, false)) || is_same(&pattern, "*", 1)))
            return true;
    }
    return false;
}

static const struct hs_arg *forbidden_channel(const char *rules, const struct commands_order *o)
{
    if (o->cmd->run == commands_hearsay_ask)
        return o->argc < 3 || may_use_channel(rules, &o->argv[2], false) ? NULL : &o->argv[2];
    bool publishes = o->cmd->run == commands_cmd_publish;
    if (!publishes && o->cmd->run != commands_cmd_subscribe)
        return NULL;
    for (size_t i = 1; i < (publishes ? 2 : o->argc); i++)
        if (!may_use_channel(rules, &o->argv[i], strcmp(o->cmd->name, "psubscribe") == 0))
            return &o->argv[i];
    return NULL;
}

/* ---- the verdict ---- */

bool commands_user_may_run(const struct hs_conf *conf, const char *user,
                           const struct commands_order *o)
{
    const char *rules = rules_of(conf, user);
    return rules == NULL || (has_word(rules, "on") && may_run(rules, o));
}

bool commands_user_may(const struct hs_conf *conf, const char *user, const struct commands_order *o,
                       char why[COMMANDS_DENIAL_LEN])
{
    char word[129];
    const char *rules = rules_of(conf, user);
    if (rules == NULL || (o->cmd->flags & NOAUTH) != 0)
        return true;
    if (!may_run(rules, o)) {
        snprintf(why, COMMANDS_DENIAL_LEN, "User %s has no permissions to run the '%s%s%s' command",
                 user, o->top->name, o->top == o->cmd ? "" : "|",
                 o->top == o->cmd ? "" : o->cmd->name);
        return false;
    }
    const struct hs_arg *channel = forbidden_channel(rules, o);
    if (channel != NULL)
        snprintf(why, COMMANDS_DENIAL_LEN, "User %s has no permissions to access the '%s' channel",
                 user, commands_arg_text(channel, word, sizeof(word)));
    return channel == NULL;
}

static bool may_everything(const char *rules)
{
    struct hs_arg word;
    bool all_channels = false, all_commands = false;
    while (next_word(&rules, &word)) {
        all_channels = all_channels || is_same(&word, "&*", 2);
        if (word.p[0] == '+' || word.p[0] == '-')
            all_commands = is_same(&word, "+@all", 5); /* the first of them, if it is one */
    }
    return all_channels && all_commands;
}

/* Whoever is deleted has had its connections closed; this one was just logging in. */
bool commands_may(struct call *c)
{
    char why[COMMANDS_DENIAL_LEN];
    struct session *s = c->s;
    const struct hs_conf *conf = &c->view->conf;
    const struct commands_order order = {c->top, c->cmd, c->argv, c->argc};
    if (s->free_in == c->view->conf_n + 1)
        return true;
    const char *rules = rules_of(conf, s->user);
    if (rules == NULL && !is_default(s->user, strlen(s->user))) {
        s->closing = true;
        return false;
    }
    if (rules == NULL || may_everything(rules))
        s->free_in = c->view->conf_n + 1;
    else
        s->free_in = 0;
    if (s->free_in != 0 || commands_user_may(conf, s->user, &order, why))
        return true;
    const struct hs_arg *channel = may_run(rules, &order) ? forbidden_channel(rules, &order) : NULL;
    commands_acl_denied(c, channel != NULL ? COMMANDS_DENIED_CHANNEL : COMMANDS_DENIED_CMD, channel,
                        commands_now_ms());
    commands_error(s, "NOPERM %s", why);
    return false;
}

/* HEARSAY EVENTS is a command, whoever may run it may hear them. */
static bool may_listen(const char *rules, const struct topic *t)
{
    const struct hs_arg name = {.p = t->name, .n = t->n};
    return t->kind == TOPIC_EVENTS || may_use_channel(rules, &name, t->kind == TOPIC_PATTERN);
}

bool commands_may_stay(const struct session *s, const struct hs_conf *conf)
{
    const char *rules = rules_of(conf, s->user);
    if (rules == NULL)
        return is_default(s->user, strlen(s->user));
    for (int k = 0; k < TOPIC_KINDS; k++)
        for (const struct subscription *x = s->listening.kinds[k].first; x != NULL;
             x = x->mine_next)
            if (!may_listen(rules, x->topic))
                return false;
    return true;
}

/* ---- names in rules ---- */

/* Commands of stock servers that are not here, and categories of Redis 8's modules: rules about
 * them have no effect. */
static const char *const elsewhere[] = {
    "backup",
    "bgrewriteaof",
    "bgsave",
    "client|import-source",
    "command|getkeysandflags",
    "commandlog",
    "hotkeys",
    "lolwut",
    "monitor",
    "pfdebug",
    "pfselftest",
    "save",
    "@bloom",
    "@cms",
    "@cuckoo",
    "@json",
    "@search",
    "@tdigest",
    "@timeseries",
    "@topk",
};

static bool is_elsewhere(const struct hs_arg *name)
{
    for (size_t i = 0; i < sizeof(elsewhere) / sizeof(elsewhere[0]); i++) {
        size_t n = strlen(elsewhere[i]);
        if (name->n >= n && strncasecmp(name->p, elsewhere[i], n) == 0 &&
            (name->n == n || name->p[n] == '|'))
            return true;
    }
    return name->p[0] != '@' && memchr(name->p, '.', name->n) != NULL; /* of a module */
}

const char *commands_rule_wrong(const struct hs_arg *rule)
{
    static const char unknown[] = "Unknown command or category name in ACL";
    const struct hs_arg name = {.p = rule->p + 1, .n = rule->n - 1};
    const struct hs_arg category = {.p = rule->p + 2, .n = rule->n - 2};
    const struct commands_cmd *top;
    if (rule->n < 2 || (rule->p[0] != '+' && rule->p[0] != '-') || is_elsewhere(&name))
        return NULL;
    if (name.p[0] == '@')
        return is_same(&category, "all", 3) || commands_is_category(&category) ? NULL : unknown;
    if (commands_find_path(&name, &top) != NULL)
        return NULL;
    const char *bar = memchr(name.p, '|', name.n);
    if (top == NULL || bar == NULL)
        return unknown;
    if (memchr(bar + 1, '|', name.n - (size_t)(bar + 1 - name.p)) != NULL)
        return "Allowing first-arg of a subcommand is not supported";
    /* DEBUG has no subcommands in stock servers: any word may stand behind it. */
    bool by_word = top->subs == NULL || top->subs == commands_debug_subs;
    return by_word && rule->p[0] == '+' ? NULL : unknown;
}

void hs_commands_check_users(const struct hs_conf *conf, struct hs_conf_result *r)
{
    char text[512];
    uint32_t ix = 0;
    for (const char *line = conf->users; *line != '\0'; line = strchr(line, '\n') + 1, ix++) {
        const char *at = line + strcspn(line, " ");
        struct hs_arg word;
        while (next_word(&at, &word)) {
            const char *wrong = commands_rule_wrong(&word);
            if (wrong == NULL)
                continue;
            snprintf(text, sizeof(text), "user '%.*s': rule '%.*s' has no effect: %s",
                     (int)strcspn(line, " "), line, (int)(word.n < 200 ? word.n : 200), word.p,
                     wrong);
            hs_conf_warn(r, &r->users[ix], text);
        }
    }
}
