/* ask_admission.c - decides whether a client's next ask starts, waits or fails.
 *
 * An ask that lacks the member list or a place is parked, so that it delays no other publisher. A
 * full table is backpressure while places keep becoming free, and otherwise a prompt error. The
 * list has at most one request per client.
 *
 * A count also waits for its turn (count_pace.h). The waiting counts of one channel then share one
 * ask, which starts after each of them has arrived, and so is exact for all.
 */
#include "owner_int.h"

#include "hearsay/core_asks.h"

#include <string.h>

enum {
    PATIENCE_MS = 1000, /* for a place in a full table, and of a count for the member list */
    REVIEW_MS = 20,
};

static int64_t waited_ms(const struct hs_owner *o, const struct hs_request *req)
{
    return o->now.mono.ms - req->arrived_ms;
}

static enum hs_cmd_err obstacle_of(const struct hs_owner *o, const struct hs_request *req)
{
    if (!hs_core_knows_audience(o->core) && !(req->is_count && waited_ms(o, req) >= PATIENCE_MS))
        return HS_CMD_ERR_NO_LIST;
    return hs_asks_have_room(o->asks) ? HS_CMD_OK : HS_CMD_ERR_ASKS_FULL;
}

static bool awaits_turn(const struct hs_owner *o, const struct hs_request *req)
{
    return req->is_count && !count_pace_allows(&o->admission.pace, o->now.mono);
}

/* The wait for a turn does not use up the timeout, which would cut the count short. */
static void defer_timeout(const struct hs_owner *o, struct hs_request *req)
{
    if (awaits_turn(o, req))
        req->expires_ms = o->now.mono.ms + HS_ASK_COUNT_TIMEOUT_MS;
}

bool owner_ask_is_abandoned(const struct hs_request *req, bool is_full)
{
    return atomic_load(&req->presence) >= (is_full ? HS_CLIENT_HALF_CLOSED : HS_CLIENT_GONE);
}

static enum hs_cmd_err refusal_of(const struct hs_owner *o, const struct hs_request *req)
{
    const struct hs_publish *p = req->cmd.publish.v;
    enum hs_cmd_err obstacle = obstacle_of(o, req);

    /* Only a count can be too long, and its client never sees the error. */
    if (o->now.mono.ms >= req->expires_ms || p->channel_len + p->message_len > HS_PUBLISH_MAX)
        return obstacle != HS_CMD_OK ? obstacle : HS_CMD_ERR_ASK_HELD;
    if (obstacle == HS_CMD_ERR_ASKS_FULL && o->now.mono.ms - o->admission.started_ms >= PATIENCE_MS)
        return obstacle;
    if (waited_ms(o, req) < HS_ASK_LINGER_MS)
        return HS_CMD_OK;
    if (awaits_turn(o, req) && owner_ask_is_abandoned(req, true))
        return HS_CMD_ERR_ASK_HELD;
    return owner_ask_is_abandoned(req, obstacle == HS_CMD_ERR_ASKS_FULL) ? obstacle : HS_CMD_OK;
}

bool owner_ask_refuse(struct hs_owner *o, struct hs_request *req)
{
    req->err = refusal_of(o, req);
    if (req->err == HS_CMD_OK)
        return false;
    o->counters[HS_OWNER_ASKS_REFUSED] += req->cmd.publish.n;
    o->counters[HS_OWNER_COUNTS_INCOMPLETE] += req->is_count ? req->cmd.publish.n : 0;
    req->number = req->cmd.publish.n;
    req->cmd.publish.n = 0;
    return true;
}

/* A request that has begun goes first, because its client gets no result before its last ask.
 * Counts take turns, or a count of many channels would hold up all other counts. */
bool owner_ask_park(struct hs_owner *o, struct hs_request *req)
{
    struct ask_admission *q = &o->admission;

    if (obstacle_of(o, req) == HS_CMD_OK && !awaits_turn(o, req))
        return false;
    o->counters[HS_OWNER_COUNTS_HELD] += awaits_turn(o, req);
    defer_timeout(o, req);
    bool goes_first = q->first == NULL || (req->waits > 0 && !awaits_turn(o, req));
    struct hs_request **at = goes_first ? &q->first : &q->last->next;

    req->next = *at;
    *at = req;
    q->last = req->next == NULL ? req : q->last;
    return true;
}

static bool must_wait(const struct hs_owner *o, const struct hs_request *req)
{
    return (obstacle_of(o, req) != HS_CMD_OK || awaits_turn(o, req)) &&
           refusal_of(o, req) == HS_CMD_OK;
}

static void remove_parked(struct ask_admission *q, struct hs_request *previous,
                          const struct hs_request *req)
{
    *(previous != NULL ? &previous->next : &q->first) = req->next;
    q->last = req->next == NULL ? previous : q->last;
}

static bool counts_same_channel(const struct hs_request *a, const struct hs_request *b)
{
    const struct hs_publish *x = a->cmd.publish.v, *y = b->cmd.publish.v;

    return b->is_count && x->message_len == y->message_len &&
           memcmp(x->message, y->message, x->message_len) == 0;
}

void owner_ask_share_count(struct hs_owner *o, struct hs_request *req)
{
    struct ask_admission *q = &o->admission;
    struct hs_request *previous = NULL;

    count_pace_charge(&q->pace, o->now.mono, hs_core_members_end(o->core));
    for (struct hs_request *other = q->first; other != NULL; other = other->next) {
        if (counts_same_channel(req, other)) {
            other->receivers->next_sharer = req->receivers->next_sharer;
            req->receivers->next_sharer = other->receivers++;
            other->waits++;
            other->cmd.publish.v++;
            other->cmd.publish.n--;
        }
        if (other->cmd.publish.n == 0)
            remove_parked(q, previous, other);
        else
            previous = other;
    }
}

struct hs_request *owner_ask_unpark(struct hs_owner *o)
{
    struct ask_admission *q = &o->admission;
    struct hs_request *req = q->first, *previous = NULL;

    if (o->now.mono.ms < owner_ask_unpark_ms(o))
        return NULL;
    for (; req != NULL && must_wait(o, req); req = req->next) {
        defer_timeout(o, req);
        previous = req;
    }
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
