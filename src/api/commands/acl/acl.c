/* acl.c - ACL, as far as it shows: users, their rules, and what these allow. */
#include "commands_int.h"

void commands_acl_whoami(struct call *c)
{
    hs_resp_bulk_str(c->out, c->s->user);
}

/* "default" is first, and in the text only if it was given rules. Returns whether it was. */
static bool users_begin(struct call *c)
{
    size_t n = 0;
    bool has_default = hs_conf_user(&c->view->conf, "default", 7) != NULL;
    for (const char *p = c->view->conf.users; *p != '\0'; p++)
        n += *p == '\n';
    hs_resp_array(c->out, n + !has_default);
    return has_default;
}

void commands_acl_users(struct call *c)
{
    if (!users_begin(c))
        hs_resp_bulk_str(c->out, "default");
    for (const char *p = c->view->conf.users; *p != '\0'; p = strchr(p, '\n') + 1)
        hs_resp_bulk(c->out, p, strcspn(p, " "));
}

static void put_line(struct call *c, const char *line, size_t n)
{
    char text[5 + HS_USER_NAME_LEN + HS_USER_LEN];
    int len = snprintf(text, sizeof(text), "user %.*s", (int)n, line);
    hs_resp_bulk(c->out, text, (size_t)len);
}

void commands_acl_list(struct call *c)
{
    struct hs_user u;
    char text[8 + HS_USER_LEN] = "default ";
    hs_user_get(&c->view->conf, "default", 7, &u);
    if (!users_begin(c))
        put_line(c, text, 8 + hs_user_text(&u, text + 8));
    for (const char *p = c->view->conf.users; *p != '\0'; p = strchr(p, '\n') + 1)
        put_line(c, p, strcspn(p, "\n"));
}

static void put_words(struct call *c, const char *part)
{
    for (size_t n; *part != '\0'; part += n + (part[n] == ' ')) {
        n = strcspn(part, " ");
        hs_resp_bulk(c->out, part, n);
    }
}

static size_t words_n(const char *part)
{
    size_t n = part[0] != '\0';
    for (; *part != '\0'; part++)
        n += *part == ' ';
    return n;
}

/* Without their '#'. */
static void put_passwords(struct call *c, const char *part)
{
    hs_resp_array(c->out, words_n(part));
    for (; *part != '\0'; part += HS_HASH_LEN + (part[HS_HASH_LEN] == ' '))
        hs_resp_bulk(c->out, part + 1, HS_HASH_LEN - 1);
}

void commands_acl_getuser(struct call *c)
{
    static const struct {
        const char *name;
        enum hs_user_part part;
    } rules[] = {
        {"commands", HS_USER_COMMANDS}, {"keys", HS_USER_KEYS}, {"channels", HS_USER_CHANNELS}};
    enum { RULES = sizeof(rules) / sizeof(rules[0]) };
    struct hs_user u;
    if (!hs_user_get(&c->view->conf, c->argv[2].p, c->argv[2].n, &u)) {
        hs_resp_null(c->out);
        return;
    }
    hs_resp_map(c->out, 3 + RULES);
    hs_resp_bulk_str(c->out, "flags");
    hs_resp_set(c->out, 1 + words_n(u.part[HS_USER_FLAGS]));
    hs_resp_bulk_str(c->out, u.is_on ? "on" : "off");
    put_words(c, u.part[HS_USER_FLAGS]);
    hs_resp_bulk_str(c->out, "passwords");
    put_passwords(c, u.part[HS_USER_PASSWORDS]);
    for (size_t i = 0; i < RULES; i++) {
        hs_resp_bulk_str(c->out, rules[i].name);
        hs_resp_bulk_str(c->out, u.part[rules[i].part]);
    }
    hs_resp_bulk_str(c->out, "selectors"); /* none is in force */
    hs_resp_array(c->out, 0);
}

static void put_commands_of(struct call *c, const struct hs_arg *category)
{
    static const struct hs_arg by = {.p = "aclcat", .n = 6};
    char word[129];
    if (commands_is_category(category))
        commands_put_filtered(c, &by, category);
    else
        commands_error(c->s, "ERR Unknown category '%s'",
                       commands_arg_text(category, word, sizeof(word)));
}

void commands_acl_cat(struct call *c)
{
    size_t n = 0;
    if (c->argc > 3) {
        commands_sub_syntax(c);
        return;
    }
    if (c->argc == 3) {
        put_commands_of(c, &c->argv[2]);
        return;
    }
    while (commands_category_names[n] != NULL)
        n++;
    hs_resp_array(c->out, n);
    for (size_t i = 0; i < n; i++)
        hs_resp_bulk_str(c->out, commands_category_names[i]);
}

/* What an order would be answered; false after an error reply. */
static bool find_order(struct call *c, struct commands_order *o)
{
    char word[129];
    o->top = o->cmd = commands_find(&o->argv[0]);
    if (o->top != NULL && o->top->subs != NULL && o->argc > 1)
        o->cmd = commands_find_sub(o->top, &o->argv[1]);
    if (o->cmd == NULL)
        commands_error(c->s, "ERR Command '%s' not found",
                       commands_arg_text(&o->argv[0], word, sizeof(word)));
    else if (!commands_arity_ok(o->cmd, o->argc))
        commands_error(c->s, "ERR wrong number of arguments for '%s%s%s' command", o->top->name,
                       o->top == o->cmd ? "" : "|", o->top == o->cmd ? "" : o->cmd->name);
    else
        return true;
    return false;
}

void commands_acl_dryrun(struct call *c)
{
    char user[HS_USER_NAME_LEN], why[COMMANDS_DENIAL_LEN];
    struct commands_order o = {.argv = c->argv + 3, .argc = c->argc - 3};
    commands_arg_text(&c->argv[2], user, sizeof(user));
    if (!commands_is_user(&c->view->conf, &c->argv[2]))
        commands_error(c->s, "ERR User '%s' not found", user);
    else if (!find_order(c, &o))
        return;
    else if (commands_user_may(&c->view->conf, user, &o, why))
        commands_ok(c);
    else
        hs_resp_bulk_str(c->out, why);
}

void commands_acl_genpass(struct call *c)
{
    enum { BITS_MAX = 4096 };
    char text[BITS_MAX / 4];
    int64_t bits = 256;
    if (c->argc > 3) {
        commands_sub_syntax(c);
        return;
    }
    if (c->argc == 3 && (!commands_arg_int(&c->argv[2], &bits) || bits <= 0 || bits > BITS_MAX)) {
        commands_error(c->s, "ERR ACL GENPASS argument must be the number of bits for the output "
                             "password, a positive number up to 4096");
        return;
    }
    size_t digits = (size_t)(bits + 3) / 4;
    if (!hs_hex_random(text, digits)) {
        commands_error(c->s, "ERR cannot get random bytes from the kernel; try again");
        return;
    }
    hs_resp_bulk(c->out, text, digits);
}
