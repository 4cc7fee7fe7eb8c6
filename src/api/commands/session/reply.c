/* reply.c - the replies that every command may give: OK, and errors, which are counted
 * by their first word. */
#include "commands_int.h"

#include <stdarg.h>

static const char *const error_codes[HS_COMMANDS_ERROR_CODES] = {
    "ERR",       "MOVED",  "ASK",     "CLUSTERDOWN", "CROSSSLOT", "TRYAGAIN", "NOAUTH",
    "WRONGPASS", "NOPERM", "NOPROTO", "EXECABORT",   "LOADING",   "OTHER",
};

const char *hs_commands_error_code(uint32_t code)
{
    return error_codes[code];
}

static void count_error(struct reactor *r, const char *text)
{
    size_t n = strcspn(text, " ");
    uint32_t i = 0;
    while (i < HS_COMMANDS_ERROR_CODES - 1 &&
           (strlen(error_codes[i]) != n || memcmp(error_codes[i], text, n) != 0))
        i++;
    atomic_fetch_add_explicit(&r->errors[i], 1, memory_order_relaxed);
}

void commands_error(struct session *s, const char *fmt, ...)
{
    char line[1024];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(line, sizeof(line), fmt, ap);
    va_end(ap);
    count_error(s->reactor, line);
    s->erred = true;
    if (s->multi)
        s->multi_failed = true;
    hs_resp_error(&s->sink, "%s", line);
}

void commands_ok(struct call *c)
{
    hs_resp_simple(c->out, "OK");
}

void commands_answer_ok(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    (void)s;
    (void)r;
    hs_resp_simple(out, "OK");
}

void commands_sub_syntax(struct call *c)
{
    char name[129];
    char upper[32];
    commands_upper(c->top->name, upper, sizeof(upper));
    commands_error(c->s,
                   "ERR unknown subcommand or wrong number of arguments for '%s'. Try %s HELP.",
                   commands_arg_text(&c->argv[1], name, sizeof(name)), upper);
}

void commands_syntax(struct call *c)
{
    commands_error(c->s, "ERR syntax error");
}

void commands_wrong_arity(struct call *c)
{
    if (c->top == c->cmd)
        commands_error(c->s, "ERR wrong number of arguments for '%s' command", c->cmd->name);
    else
        commands_error(c->s, "ERR wrong number of arguments for '%s|%s' command", c->top->name,
                       c->cmd->name);
}

bool commands_call_int(struct call *c, const struct hs_arg *a, int64_t *v)
{
    if (commands_arg_int(a, v))
        return true;
    commands_error(c->s, "ERR value is not an integer or out of range");
    return false;
}
