/* backpressure.c - backpressure from the links to local publishers.
 *
 * A link is behind while more than PUBSUB_BEHIND bytes of pub/sub are queued on it. The owner
 * delays PUBLISH while more than half of the links with pub/sub are behind. A slower peer loses
 * the messages beyond its queue limit (bus_output.c). A link whose send has stalled does not count.
 * Neither does a link whose peer catches up, because its queue stays full without any publisher.
 *
 * Control messages cannot overtake data in the kernel, so a link with pub/sub limits the
 * kernel's unsent data to PUBSUB_UNSENT.
 */
#include "bus/bus.h"

#include <netinet/tcp.h>

enum {
    PUBSUB_BEHIND = 64 * 1024,
    PUBSUB_UNSENT = 128 * 1024,
    PUBSUB_STUCK_MS = 500, /* a send to a healthy peer completes sooner */
};

static void judge(struct hs_reactor *r, struct conn *c)
{
    bool much = c->has_pubsub && !c->catches_up && c->pubsub_bytes > PUBSUB_BEHIND;
    bool behind = much && !c->stuck_send;

    if (behind == c->behind)
        return;
    c->behind = behind;
    if (behind) {
        count_add(r->counts, COUNT_pubsub_behind, 1);
        atomic_fetch_add_explicit(&r->flow.behind, 1, memory_order_relaxed);
    } else {
        count_add(r->counts, COUNT_pubsub_stuck, much);
        atomic_fetch_sub_explicit(&r->flow.behind, 1, memory_order_relaxed);
    }
}

static void begin(struct hs_reactor *r, struct conn *c)
{
    int most = PUBSUB_UNSENT;

    setsockopt(c->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &most, sizeof(most));
    c->has_pubsub = true;
    atomic_fetch_add_explicit(&r->flow.links, 1, memory_order_relaxed);
}

void backpressure_add(struct hs_reactor *r, struct conn *c, const struct hs_out_send *out)
{
    if (!c->has_pubsub)
        begin(r, c);
    if (c->pubsub_bytes <= PUBSUB_BEHIND)
        c->backlog_ms = (uint32_t)r->now_ms;
    c->catches_up = out->is_backlog || (c->catches_up && c->pubsub_bytes > 0 && out->messages == 0);
    c->pubsub_bytes += out->len;
    judge(r, c);
}

void backpressure_remove(struct hs_reactor *r, struct conn *c, uint32_t bytes)
{
    HS_ASSERT(bytes <= c->pubsub_bytes);
    c->pubsub_bytes -= bytes;
    judge(r, c);
}

void backpressure_check(struct hs_reactor *r, struct conn *c)
{
    c->stuck_send = c->sending && r->now_ms - c->moved_ms >= PUBSUB_STUCK_MS;
    judge(r, c);
}

bool backpressure_is_slow(const struct hs_reactor *r, const struct conn *c)
{
    return c->stuck_send || (c->pubsub_bytes > PUBSUB_BEHIND &&
                             (uint32_t)r->now_ms - c->backlog_ms >= PUBSUB_STUCK_MS);
}

void backpressure_end(struct hs_reactor *r, struct conn *c)
{
    if (!c->has_pubsub)
        return;
    c->has_pubsub = false;
    judge(r, c);
    atomic_fetch_sub_explicit(&r->flow.links, 1, memory_order_relaxed);
}
