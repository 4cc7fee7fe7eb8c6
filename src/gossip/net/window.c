/* window.c - a receive window that a large heartbeat fits into.
 *
 * A socket begins with a window of 64 KiB, and the kernel widens it for a stream that fills it.
 * A frame every few seconds is no such stream. So among thousands of nodes the peer would wait for
 * room in the middle of a heartbeat, and each read would send a packet to say that there is some.
 *
 * Bound: WINDOW, or what net.ipv4.tcp_rmem allows. It takes no memory until bytes wait in it.
 */
#include "net_int.h"

enum {
    LARGE_GOSSIP = 200,   /* entries: a heartbeat of 23 kB, among 2,000 nodes */
    WINDOW = 1024 * 1024, /* the kernel tells of room whenever a read doubles what was left */
};

/* The kernel makes room for as many bytes as a reader waits for, and leaves it at that when the
 * reader wants fewer again. SO_RCVBUF would end its own tuning, and stop at net.core.rmem_max. */
void window_fit(struct conn *c, const struct hs_view *frame)
{
    int all = WINDOW, any = 1;

    if (frame->gossip_n < LARGE_GOSSIP || c->wide)
        return;
    c->wide = true;
    setsockopt(c->fd, SOL_SOCKET, SO_RCVLOWAT, &all, sizeof(all));
    setsockopt(c->fd, SOL_SOCKET, SO_RCVLOWAT, &any, sizeof(any));
}
