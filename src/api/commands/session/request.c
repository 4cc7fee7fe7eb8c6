/* request.c - what goes to the owner and comes back with its answer. */
#include "commands_int.h"

struct commands_request *commands_request_new(struct call *c, enum hs_request_kind kind)
{
    struct commands_request *r = hs_alloc(sizeof(*r));
    if (r == NULL) {
        commands_error(c->s, "ERR out of memory");
        return NULL;
    }
    r->base.kind = kind;
    r->base.conn = c->s->info.conn;
    c->s->request = r;
    return r;
}

void commands_stopping(struct session *s)
{
    s->closing = true;
}

void commands_request_answer(struct session *s, struct commands_request *r)
{
    bool has_words = r->base.kind == HS_REQ_PUBLISH || r->base.kind == HS_REQ_SHUTDOWN ||
                     r->base.kind == HS_REQ_REFRESH;
    if (r->base.err == HS_CMD_ERR_STOPPING && !has_words)
        commands_stopping(s);
    else
        r->answer(&s->sink, s, r);
}

void commands_request_free(struct commands_request *r)
{
    hs_free(r->ranges);
    bool has_asks = r->batch != NULL && r->base.cmd.publish.ask.timeout_ms != 0;
    for (uint32_t i = 0; has_asks && i < r->batch->n; i++)
        hs_free(r->batch->receivers[i].result);
    hs_free(r->batch);
    commands_slow_free(r->slow);
    hs_free(r->bytes);
    hs_free(r->base.conf);
    hs_tls_keys_free(r->base.keys);
    hs_free(r->base.accusers);
    hs_free(r);
}
