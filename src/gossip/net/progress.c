/* progress.c - tells the owner about frames that arrive slowly.
 *
 * A large frame can occupy a slow link for seconds, and the link must not look silent meanwhile. A
 * receive may complete only after many packets, so progress is read from TCP.
 */
#include "net_int.h"

#include <linux/tcp.h>

enum { PROGRESS_BYTES = 16 * 1024 }; /* shorter frames arrive too fast to need reports */

static bool is_receiving(const struct conn *c)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof(info);

    return getsockopt(c->fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
           info.tcpi_last_data_recv < 2 * PROGRESS_MS;
}

void progress_report(struct hs_reactor *r)
{
    if (r->partial.n == 0 || r->now_ms - r->progress_ms < PROGRESS_MS)
        return;
    r->progress_ms = r->now_ms;
    for (struct conn *c = list_first(r, &r->partial);
         c != NULL && r->now_ms - c->clock_ms >= PROGRESS_MS && push_room(r);
         c = list_next(r, &r->partial, c))
        if (c->has_tree && c->framer.want > PROGRESS_BYTES && is_receiving(c))
            push_in(r, &(struct hs_in){.kind = HS_IN_RECEIVING, .conn = conn_id(r, c)});
}
