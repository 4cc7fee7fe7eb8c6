/* pace.c - how far links are behind with pub/sub, for those who publish.
 *
 * To publish costs less than to read what was published, so without a word from
 * the links publishers would outrun every peer. A link is behind while more than
 * PUBSUB_BEHIND bytes of pub/sub wait on it. While more than half of those that
 * get any are behind, the owner holds what clients publish; so it goes at the
 * pace of most, and a peer slower than that costs the others nothing, it loses
 * what is past its own bound (send.c). One whose send has not ended for
 * PUBSUB_STUCK_MS is not waited for.
 *
 * A control message cannot overtake what the kernel has, and that would take
 * megabytes for a peer that does not read. So from a link's first message on it
 * takes no more than PUBSUB_UNSENT beyond what the peer has room for.
 */
#include "net_int.h"

#include <netinet/tcp.h>

enum {
    PUBSUB_BEHIND = 64 * 1024,
    PUBSUB_UNSENT = 128 * 1024,
    PUBSUB_STUCK_MS = 500, /* a peer that goes on takes a send's bytes in less */
};

static void judge(struct hs_reactor *r, struct conn *c)
{
    bool much = c->paced && c->pubsub_bytes > PUBSUB_BEHIND;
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
    c->paced = true;
    atomic_fetch_add_explicit(&r->flow.links, 1, memory_order_relaxed);
}

void pace_queued(struct hs_reactor *r, struct conn *c, uint32_t bytes)
{
    if (!c->paced)
        begin(r, c);
    c->pubsub_bytes += bytes;
    judge(r, c);
}

void pace_gone(struct hs_reactor *r, struct conn *c, uint32_t bytes)
{
    HS_ASSERT(bytes <= c->pubsub_bytes);
    c->pubsub_bytes -= bytes;
    judge(r, c);
}

void pace_look(struct hs_reactor *r, struct conn *c)
{
    c->stuck_send = c->sending && r->now_ms - c->moved_ms >= PUBSUB_STUCK_MS;
    judge(r, c);
}

void pace_end(struct hs_reactor *r, struct conn *c)
{
    if (!c->paced)
        return;
    c->paced = false;
    judge(r, c);
    atomic_fetch_sub_explicit(&r->flow.links, 1, memory_order_relaxed);
}
