/* slow_frames.c - tells the owner about frames that arrive slowly, and times them out.
 *
 * A large frame can occupy a slow link for seconds, and the link must not look silent meanwhile. A
 * receive may complete only after many packets, so progress is read from TCP.
 */
#include "bus/bus.h"

#include <errno.h>

enum { PROGRESS_BYTES = 16 * 1024 }; /* shorter frames arrive too fast to need reports */

static bool is_receiving(const struct conn *c)
{
    struct hs_tcp_sample tcp = hs_tcp_sample_of(c->fd);

    return tcp.is_valid && tcp.silent_ms < 2 * PROGRESS_MS;
}

void slow_frames_report(struct hs_reactor *r)
{
    if (r->partial.n == 0 || r->now_ms - r->progress_ms < PROGRESS_MS)
        return;
    r->progress_ms = r->now_ms;
    for (struct conn *c = list_first(r, &r->partial);
         c != NULL && r->now_ms - c->clock_ms >= PROGRESS_MS && to_owner_has_room(r);
         c = list_next(r, &r->partial, c))
        if (c->has_tree && c->framer.want > PROGRESS_BYTES && is_receiving(c))
            to_owner(r, &(struct hs_in){.kind = HS_IN_RECEIVING, .receiving = conn_id(r, c)});
}

void slow_frames_expire(struct hs_reactor *r)
{
    int64_t limit_ms = (int64_t)NET_TUNE(r, stall_timeout_ms) * SLOW_FRAME_STALLS;
    struct conn *c;

    while ((c = list_first(r, &r->partial)) != NULL && r->now_ms - c->clock_ms >= limit_ms) {
        if (c->run == RUN_PARKED || c->run == RUN_READY ||
            (c->run == RUN_REARM &&
             recv_lacks_buffers(r))) { /* the delay is not the peer's fault */
            list_remove(r, &r->partial, c);
            c->clock_ms = r->now_ms;
            list_append(r, &r->partial, c);
            continue;
        }
        count_add(r->counts, COUNT_links_slow_frame, 1);
        conn_close(r, c, ETIMEDOUT);
    }
}
