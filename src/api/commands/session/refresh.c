/* refresh.c - a command waits for a current view.
 *
 * In a large cluster the owner publishes views on demand (owner/snapshots.c). The command stays in
 * the parser until the owner has answered, and then runs whatever the view's age. */
#include "commands_int.h"

static void answer_nothing(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    (void)out, (void)s, (void)r;
}

/* Health checks and publishers read no topology, and should not cause copies of it. A plug-in's
 * subcommand must not wait for the owner. */
static bool needs_view(const struct session *s)
{
    const struct hs_arg *name = &s->parser.args[0];
    bool is_for_plugin = s->parser.args_n > 1 && commands_arg_is(name, "hearsay") &&
                         commands_plugin_has(&s->parser.args[1]);
    return s->authenticated && !is_for_plugin && !commands_arg_is(name, "ping") &&
           !commands_arg_is(name, "publish");
}

bool commands_refresh_asked(struct session *s, const struct hs_published *view)
{
    int64_t at_ms = atomic_load_explicit(&view->refresh_at_ms, memory_order_relaxed);
    bool was_refreshed = s->is_refreshed;
    s->is_refreshed = false;
    /* The owner's answer would count as the reply that CLIENT REPLY SKIP skips. */
    if (at_ms == 0 || was_refreshed || s->reply != REPLY_ON || hs_clock().mono.ms < at_ms ||
        !needs_view(s))
        return false;
    struct commands_request *r = hs_alloc(sizeof(*r));
    if (r == NULL)
        return false;
    r->base.kind = HS_REQ_REFRESH;
    r->base.conn = s->info.conn;
    r->answer = answer_nothing;
    s->request = r;
    s->is_refreshed = true;
    hs_resp_put_back(&s->parser);
    return true;
}
