/* overflow.c - reports the UDP queries that the kernel has dropped.
 *
 * The kernel counts them for each socket, so the count includes the time between two processes.
 */
#include "dns_int.h"

#include <inttypes.h>
#include <linux/sock_diag.h>
#include <stdio.h>
#include <sys/socket.h>

enum { WARNING_MS = 3600 * 1000 }; /* long enough to be seen after a rollout */

/* One of SK_MEMINFO_*; 0 if the kernel does not tell. */
static uint32_t figure_of(int fd, int which)
{
    uint32_t info[SK_MEMINFO_VARS] = {0};
    socklen_t len = sizeof(info);
    return getsockopt(fd, SOL_SOCKET, SO_MEMINFO, info, &len) == 0 ? info[which] : 0;
}

/* A queue that has overflowed during the restart is still full. Other drops are old. */
void overflow_inherit(struct hs_dns *d, int udp)
{
    if (figure_of(udp, SK_MEMINFO_RMEM_ALLOC) < figure_of(udp, SK_MEMINFO_RCVBUF) / 2)
        d->noticed_drops_n += figure_of(udp, SK_MEMINFO_DROPS);
}

uint64_t overflow_count(const struct hs_dns *d)
{
    uint64_t n = 0;
    for (uint32_t i = 0; i < d->listeners_n; i++)
        n += figure_of(d->listeners[i].udp, SK_MEMINFO_DROPS);
    return n;
}

void hs_dns_describe_overflow(struct hs_dns *d, char *text, size_t size)
{
    uint64_t drops_n = overflow_count(d);
    int64_t now_ms = hs_clock().mono.ms;
    char remedy[80] = "Check the node's CPU time, and the rate of queries";
    text[0] = '\0';
    if (atomic_exchange(&d->noticed_drops_n, drops_n) != drops_n)
        d->overflow_until_ms = now_ms + WARNING_MS;
    if (now_ms >= d->overflow_until_ms)
        return;
    /* The kernel doubles the size that was set, to allow for its own overhead. */
    uint32_t bytes = figure_of(d->listeners[0].udp, SK_MEMINFO_RCVBUF) / 2;
    if (bytes < UDP_RECEIVE_BUFFER)
        snprintf(remedy, sizeof(remedy), "Raise net.core.rmem_max to %d, and restart the node",
                 UDP_RECEIVE_BUFFER);
    snprintf(text, size,
             "the kernel has dropped %" PRIu64 " DNS queries, because the receive buffer of %u "
             "bytes was too small. %s",
             drops_n, bytes, remedy);
}
