/* rewrite.c - runs CONFIG REWRITE on the store thread, because the owner must not wait for the
 * disk.
 *
 * Rewrites run one at a time, in order. Saves take priority, so a save waits for at most one
 * rewrite. The queue holds at most one request per client.
 */
#include "owner_int.h"

/* Runs on the store thread, and uses only the request, because it can outlast the owner. */
static void rewrite(void *ctx)
{
    struct hs_request *req = ctx;
    req->number = req->rewrite.run(req->rewrite.ctx, req->why) ? 0 : -1;
}

static void begin(struct hs_owner *o)
{
    o->rewrites->rewrite = o->rewrite;
    hs_store_ask(o->store, rewrite, o->rewrites);
}

void owner_rewrite(struct hs_owner *o, struct hs_request *req)
{
    bool is_first = o->rewrites == NULL;
    if (is_first)
        o->rewrites_end = &o->rewrites;
    req->next = NULL;
    *o->rewrites_end = req;
    o->rewrites_end = &req->next;
    if (is_first)
        begin(o);
}

void owner_rewrites_take(struct hs_owner *o)
{
    if (!owner_rewrites_ready(o))
        return;
    struct hs_request *req = o->rewrites;
    o->rewrites_n++;
    o->rewrites = req->next;
    owner_answer(o, req);
    if (o->rewrites != NULL)
        begin(o);
}

bool owner_rewrites_ready(const struct hs_owner *o)
{
    return hs_store_asked(o->store) != o->rewrites_n;
}

void owner_rewrites_abandon(struct hs_owner *o)
{
    if (o->rewrites == NULL)
        return;
    struct hs_request *req = o->rewrites->next;
    o->rewrites->next = NULL; /* the first rewrite is already running */
    while (req != NULL) {
        struct hs_request *next = req->next;
        owner_request_refuse(req);
        owner_answer(o, req);
        req = next;
    }
}
