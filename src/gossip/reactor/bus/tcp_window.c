/* tcp_window.c - enlarges the TCP receive window to fit a large heartbeat.
 *
 * The window starts at 64 KiB, and the kernel grows it only for sustained streams. With thousands
 * of nodes, the peer would stall in the middle of a heartbeat, and each read would send a window
 * update.
 *
 * The limit is WINDOW or net.ipv4.tcp_rmem. An empty window uses no memory.
 */
#include "bus/bus.h"

enum {
    LARGE_GOSSIP = 200,   /* gossip entries: a 23 kB heartbeat in a cluster of 2,000 nodes */
    WINDOW = 1024 * 1024, /* large, since TCP sends an update whenever a read doubles the window */
};

/* Raising SO_RCVLOWAT grows the receive buffer, and lowering it again does not shrink the buffer.
 * SO_RCVBUF would disable autotuning, and is capped by net.core.rmem_max. */
void window_widen(struct conn *c)
{
    int all = WINDOW, any = 1;

    if (c->wide)
        return;
    c->wide = true;
    setsockopt(c->fd, SOL_SOCKET, SO_RCVLOWAT, &all, sizeof(all));
    setsockopt(c->fd, SOL_SOCKET, SO_RCVLOWAT, &any, sizeof(any));
}

void window_fit(struct conn *c, const struct hs_view *frame)
{
    if (frame->gossip_n >= LARGE_GOSSIP || (frame->type == HS_MSG_RUN && frame->len >= BUS_BUF / 2))
        window_widen(c);
}
