/* read_throttle.c - throttles reads from clients, so that excess input stays in their sockets.
 *
 * Throttling starts at a quarter of maxmemory-clients. Each client then reads a small allowance at
 * a time. A longer command needs one of two exclusive permits (lanes), or incomplete commands could
 * fill the memory and none could finish.
 *
 * - The fast lane is open up to 3/4 of the bound. A client that cannot keep it busy becomes a slow
 *   sender, so slow uploads delay other commands only briefly.
 * - Slow senders read their allowance freely up to 5/8 of the bound.
 * - The slow lane is open to all. Above 3/4 of the bound, a client that stalls there is closed.
 */
#include "clients/clients.h"

enum {
    SHORT_MS = 1000, /* minimum time to throttle reads; each start visits all clients */
    ALLOWANCE_MIN = 256,
    ALLOWANCE_MAX = 16 * 1024,
    ALLOWANCES_PART = 16, /* all read allowances together get 1/16 of maxmemory-clients */
    REQUESTS_PART = 6,    /* requests queued for the owner get 1/6 of maxmemory-clients */
};

/* To keep its permit to send a large command, a client must send `bytes` every `ms`. */
static const struct {
    uint32_t bytes, ms;
} paces[LANES_N] = {[LANE_FAST] = {64 * 1024, 20}, [LANE_SLOW] = {16 * 1024, 2000}};

static bool is_above(struct hs_reactor *r, uint32_t eighths)
{
    uint64_t max = NET_TUNE(r, clients_memory_max);

    return max > 0 && client_memory_total(r) > max / 8 * eighths;
}

static bool is_rationed(const struct hs_reactor *r)
{
    return r->now_ms < r->memory.short_until_ms;
}

static size_t allowance(const struct hs_reactor *r)
{
    uint64_t bytes = NET_TUNE(r, clients_memory_max) / ALLOWANCES_PART /
                     (atomic_load_explicit(&r->net->clients_n, memory_order_relaxed) + 1);

    return bytes < ALLOWANCE_MIN ? ALLOWANCE_MIN : bytes > ALLOWANCE_MAX ? ALLOWANCE_MAX : bytes;
}

static bool has_lane(const struct hs_reactor *r, const struct conn *c)
{
    return r->memory.lanes[LANE_FAST].conn == c || r->memory.lanes[LANE_SLOW].conn == c;
}

/* Whether input waits for this node to process it, in which case the client is not slow. */
static bool has_pending_input(const struct conn *c)
{
    return c->run == RUN_QUEUED || conn_has_unread(c);
}

static void review_lane(struct hs_reactor *r, int k)
{
    struct lane *l = &r->memory.lanes[k];
    struct conn *c = l->conn;

    if (c == NULL)
        return;
    if (c->ending || c->life == LIFE_DOOMED || c->life == LIFE_CLOSING) {
        l->conn = NULL;
    } else if (c->client->unread_n >= l->unread_n + paces[k].bytes) {
        *l = (struct lane){c, c->client->unread_n, r->now_ms};
    } else if (r->now_ms - l->moved_ms >= paces[k].ms && !has_pending_input(c)) {
        l->conn = NULL;
        c->client->is_slow_sender = true;
        if (k == LANE_SLOW && is_above(r, 6))
            client_memory_evict(r, c, "its upload has stalled, and clients use most of");
    }
}

bool client_input_review(struct hs_reactor *r)
{
    bool was_rationed = is_rationed(r);

    r->memory.has_freed_lane = false;
    for (int k = 0; k < LANES_N; k++)
        review_lane(r, k);
    if (is_above(r, 2))
        r->memory.short_until_ms = r->now_ms + SHORT_MS;
    return !was_rationed && is_rationed(r);
}

bool client_input_admits(struct hs_reactor *r, struct conn *c)
{
    const struct client *cl = c->client;
    struct client_memory *m = &r->memory;

    if (!is_rationed(r) || cl->unread_n < allowance(r) || has_lane(r, c) ||
        (cl->is_slow_sender && !is_above(r, 5)))
        return true;
    struct lane *l = &m->lanes[cl->is_slow_sender || is_above(r, 6) ? LANE_SLOW : LANE_FAST];

    if (l->conn != NULL ||
        m->requests > NET_TUNE(r, clients_memory_max) / REQUESTS_PART / r->net->conf.reactors)
        return false;
    *l = (struct lane){c, cl->unread_n, r->now_ms};
    return true;
}

/* A permit (lane) covers only the current command; later input gets the normal allowance. */
uint32_t client_input_ration(struct hs_reactor *r, const struct conn *c)
{
    if (!is_rationed(r) || c->client == NULL)
        return 0;
    size_t len = allowance(r) + (has_lane(r, c) ? c->client->missing_n : 0);

    return len < CLIENT_BUF ? (uint32_t)len : CLIENT_BUF;
}
