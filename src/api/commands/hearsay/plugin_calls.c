/* plugin_calls.c - runs the subcommands of plug-ins, which see a session only through call.h. */
#include "report.h"

struct plugin_call {
    struct hs_call base;
    struct call *call;
    struct hs_buffer text;
};

static struct call *inner(const struct hs_call *c)
{
    return ((const struct plugin_call *)c)->call;
}

bool hs_call_is(const struct hs_call *c, size_t i, const char *word)
{
    return i < c->argc && commands_arg_is(&c->argv[i], word);
}

bool hs_call_int(const struct hs_call *c, size_t i, int64_t *out)
{
    return i < c->argc && commands_arg_int(&c->argv[i], out);
}

const char *hs_call_text(const struct hs_call *c, size_t i, char *buf, size_t n)
{
    HS_ASSERT(i < c->argc);
    return commands_arg_text(&c->argv[i], buf, n);
}

void hs_call_printf(struct hs_call *c, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    hs_buffer_vprintf(&((struct plugin_call *)c)->text, fmt, ap);
    va_end(ap);
}

void hs_call_error(struct hs_call *c, const char *fmt, ...)
{
    char line[1024];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(line, sizeof(line), fmt, ap);
    va_end(ap);
    commands_error(inner(c)->s, "%s", line);
}

void hs_call_syntax_error(struct hs_call *c)
{
    commands_sub_syntax(inner(c));
}

void hs_call_log_denial(struct hs_call *c)
{
    commands_acl_denied(inner(c), COMMANDS_DENIED_AUTH, &(struct hs_arg){"default", 7},
                        commands_now_ms());
}

struct hs_status_report *hs_call_health(struct hs_call *c)
{
    return report_begin(inner(c)->s, c->view);
}

void *hs_call_state(struct hs_call *c, size_t size)
{
    void **state = &inner(c)->s->plugin_states[commands_plugin_ix(inner(c)->cmd)];
    if (*state == NULL && (*state = hs_alloc(size)) == NULL)
        hs_call_error(c, "ERR out of memory");
    return *state;
}

void commands_plugins_forget(struct session *s)
{
    for (size_t i = 0; i < HS_SUBCOMMANDS_MAX; i++) {
        hs_free(s->plugin_states[i]);
        s->plugin_states[i] = NULL;
    }
}

static void answer(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.number != 0)
        hs_resp_simple(out, r->base.why);
    else
        commands_error(s, "ERR %s", r->base.why);
}

bool hs_call_defer(struct hs_call *c, hs_call_poll *poll)
{
    struct commands_request *r = commands_request_new(inner(c), HS_REQ_COMMAND);
    if (r == NULL)
        return false;
    r->answer = answer;
    r->poll = poll;
    r->bytes = hs_alloc(HS_CALL_RESULT_LEN);
    r->base.why = (char *)r->bytes;
    if (r->bytes == NULL)
        hs_call_error(c, "ERR out of memory");
    return r->bytes != NULL;
}

/* An answer lets its client run on, which may defer another call. */
void commands_plugins_turn(struct hs_commands *a, uint32_t reactor)
{
    for (struct commands_request **at = &a->reactors[reactor].deferred, *r; (r = *at) != NULL;) {
        bool ok;
        if (!r->poll(&ok, r->base.why)) {
            at = &r->next_deferred;
            continue;
        }
        *at = r->next_deferred;
        r->base.number = ok;
        hs_client_answer(*a->conf.net, r->base.conn, r);
    }
}

void commands_plugin_run(struct call *c)
{
    struct session *s = c->s;
    struct plugin_call p = {.base = {c->argv, c->argc, c->view, c->out}, .call = c};
    commands_plugin_of(c->cmd)->run(&p.base);
    if (p.text.failed && !s->erred)
        commands_error(s, "ERR out of memory");
    if (p.text.n > 0 && !s->erred)
        hs_resp_verbatim(c->out, p.text.p, p.text.n);
    hs_buffer_free(&p.text);
    if (s->request != NULL && s->erred) {
        commands_request_free(s->request);
        s->request = NULL;
    } else if (s->request != NULL) {
        s->request->next_deferred = s->reactor->deferred;
        s->reactor->deferred = s->request;
    }
}
