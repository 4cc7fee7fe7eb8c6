/* ask_admission.c - decides whether a client's next ask starts, waits or fails.
 *
 * An ask that lacks the member list or a place is parked, so that it delays no other publisher. A
 * full table is backpressure while places keep becoming free, and otherwise a prompt error. The
 * list has at most one request per client.
 */
#include "owner_int.h"

#include "hearsay/core_asks.h"

enum {
    PATIENCE_MS = 1000, /* for a place in a full table */
    REVIEW_MS = 20,
};

static int64_t waited_ms(const struct hs_owner *o, const struct hs_request *req)
{
    return o->now.mono.ms - req->arrived_ms;
}

static enum hs_cmd_err obstacle_of(const struct hs_owner *o)
{
    if (!hs_core_knows_audience(o->core))
        return HS_CMD_ERR_NO_LIST;
    return hs_asks_have_room(o->asks) ? HS_CMD_OK : HS_CMD_ERR_ASKS_FULL;
}

bool owner_ask_is_abandoned(const struct hs_request *req, bool is_full)
{
    return atomic_load(&req->presence) >= (is_full ? HS_CLIENT_HALF_CLOSED : HS_CLIENT_GONE);
}

static enum hs_cmd_err refusal_of(const struct hs_owner *o, const struct hs_request *req)
{
    enum hs_cmd_err obstacle = obstacle_of(o);

    if (o->now.mono.ms >= req->expires_ms)
        return obstacle != HS_CMD_OK ? obstacle : HS_CMD_ERR_ASK_HELD;
    if (obstacle == HS_CMD_ERR_ASKS_FULL && o->now.mono.ms - o->admission.started_ms >= PATIENCE_MS)
        return obstacle;
    if (waited_ms(o, req) < HS_ASK_LINGER_MS)
        return HS_CMD_OK;
    return owner_ask_is_abandoned(req, obstacle == HS_CMD_ERR_ASKS_FULL) ? obstacle : HS_CMD_OK;
}

bool owner_ask_refuse(struct hs_owner *o, struct hs_request *req)
{
    req->err = refusal_of(o, req);
    if (req->err == HS_CMD_OK)
        return false;
    o->counters[HS_OWNER_ASKS_REFUSED] += req->cmd.publish.n;
    req->number = req->cmd.publish.n;
    req->cmd.publish.n = 0;
    return true;
}

/* A request that has begun goes first, because its client gets no result before its last ask. */
bool owner_ask_park(struct hs_owner *o, struct hs_request *req)
{
    struct ask_admission *q = &o->admission;

    if (obstacle_of(o) == HS_CMD_OK)
        return false;
    bool goes_first = q->first == NULL || req->waits > 0;
    struct hs_request **at = goes_first ? &q->first : &q->last->next;

    req->next = *at;
    *at = req;
    q->last = req->next == NULL ? req : q->last;
    return true;
}

static bool must_wait(const struct hs_owner *o, const struct hs_request *req)
{
    return obstacle_of(o) != HS_CMD_OK && refusal_of(o, req) == HS_CMD_OK;
}

static void remove_parked(struct ask_admission *q, struct hs_request *previous,
                          const struct hs_request *req)
{
    *(previous != NULL ? &previous->next : &q->first) = req->next;
    q->last = req->next == NULL ? previous : q->last;
}

struct hs_request *owner_ask_unpark(struct hs_owner *o)
{
    struct ask_admission *q = &o->admission;
    struct hs_request *req = q->first, *previous = NULL;

    if (o->now.mono.ms < owner_ask_unpark_ms(o))
        return NULL;
    for (; req != NULL && must_wait(o, req); req = req->next)
        previous = req;
    if (req == NULL) {
        q->review_ms = o->now.mono.ms + REVIEW_MS;
        return NULL;
    }
    remove_parked(q, previous, req);
    return req;
}

int64_t owner_ask_unpark_ms(const struct hs_owner *o)
{
    if (o->admission.first == NULL)
        return INT64_MAX;
    return must_wait(o, o->admission.first) ? o->admission.review_ms : o->now.mono.ms;
}
