/* linger.c - decides whether a published message waits, so that it shares a frame with others.
 *
 * A frame wakes every member. A busy publisher therefore sends one frame per broadcast-linger. Two
 * tests keep a wait from being futile:
 * - The node must be busy: its messages have come more often than that for a few milliseconds.
 * - The client must not depend on the delivery. A client that awaits an answer falls silent during
 *   each wait, and publishes soon afterwards. Such a client becomes exempt, for longer each time.
 *   A connection of a pool looks the same, but gets no faster without the wait. An exemption
 *   therefore applies only while the client is fast.
 *
 * A program may change its connection for each request, so the second test also covers all clients
 * as one.
 */
#include "linger.h"

#include "hearsay/base.h"

enum {
    BUSY_CREDITS = 3, /* in units of broadcast-linger; a shorter burst never waits */
    CREDITS_MAX = 16, /* bridges the random gaps of a stream */
    BURST_MS = 2,     /* messages that follow sooner may belong to one request */
    ANSWER_WAITS = 3, /* a request and its answer can each wait once */
    FUTILE_MIN = 10,  /* a random stream of 400 messages per second rarely has such a series */
    TRIALS_N = 2,     /* exempt messages in which a client must become fast */
    FUTILE_MAX = 16,  /* the exemption then lasts for 128 waits, so a further test costs 1 % */
};

static bool is_busy(struct linger *l, int64_t now, int64_t linger_ms)
{
    if (now > l->offered_at) {
        int64_t left_ms = hs_max(l->credit_ms - (now - l->offered_at - 1), 0);
        l->credit_ms = hs_min(left_ms + linger_ms, CREDITS_MAX * linger_ms);
        l->offered_at = now;
    }
    return l->credit_ms > BUSY_CREDITS * linger_ms;
}

static void count_futile_wait(struct hs_linger_client *client, int64_t now, int64_t linger_ms)
{
    if (now - client->published_at > ANSWER_WAITS * linger_ms) {
        client->futile_n /= 2; /* the wait is not what paces this client */
        return;
    }
    if (now < client->exempt_until)
        return;
    client->slow_n = 0;
    if (client->futile_n < FUTILE_MAX)
        client->futile_n++;
    if (client->futile_n >= FUTILE_MIN)
        client->exempt_until = now + (2 * linger_ms << (client->futile_n - FUTILE_MIN));
}

static void review_wait(const struct linger *l, struct hs_linger_client *client, int64_t now,
                        int64_t linger_ms)
{
    if (client->batch != l->batch) {
        /* A wait that a full batch or another client has cut short proves nothing. */
        if (client->wait == HS_WAIT_BEGUN && l->expired_at > client->waits_since)
            count_futile_wait(client, now, linger_ms);
        client->wait = HS_WAIT_NONE;
    } else if (client->wait == HS_WAIT_BEGUN &&
               now - client->waits_since >= hs_min(BURST_MS, linger_ms / 2)) {
        client->wait = HS_WAIT_GATHERED;
        client->futile_n = 0;
    }
}

/* Returns whether the message is exempt. An answer that waits once still counts as fast. */
static bool review_message(const struct linger *l, struct hs_linger_client *client, int64_t now,
                           int64_t linger_ms)
{
    review_wait(l, client, now, linger_ms);
    if (now - client->published_at <= linger_ms + 1)
        client->slow_n = 0;
    else if (client->slow_n <= TRIALS_N)
        client->slow_n++;
    client->published_at = now;
    return now < client->exempt_until && client->slow_n <= TRIALS_N;
}

static void begin_wait(const struct linger *l, struct hs_linger_client *client, int64_t now)
{
    if (client->wait != HS_WAIT_NONE)
        return;
    client->wait = HS_WAIT_BEGUN;
    client->waits_since = now;
    client->batch = l->batch;
}

bool linger_holds(struct linger *l, struct hs_linger_client *client, int64_t now, int64_t linger_ms)
{
    bool is_exempt = review_message(l, client, now, linger_ms);
    bool are_all_exempt = review_message(l, &l->all, now, linger_ms);

    if (!is_busy(l, now, linger_ms) || is_exempt || are_all_exempt || now >= l->sent_at + linger_ms)
        return false;
    begin_wait(l, client, now);
    begin_wait(l, &l->all, now);
    return true;
}

void linger_sent(struct linger *l, int64_t now, int64_t linger_ms)
{
    if (now >= l->sent_at + linger_ms)
        l->expired_at = now;
    l->sent_at = now;
    l->batch++;
}
