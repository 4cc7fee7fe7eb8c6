/* overflow.c - reports the UDP queries that the kernel has dropped.
 *
 * The kernel counts them for each socket, so the count includes the time between two processes.
 */
#include "dns_int.h"

#include <inttypes.h>
#include <linux/sock_diag.h>
#include <stdio.h>
#include <sys/socket.h>

enum { WARNING_MS = 3600 * 1000 };              /* long enough to be seen after a rollout */
enum { SAVED_UNTIL, SAVED_DROPS, SAVED_BYTES }; /* the numbers of the checkpoint's entry */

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

static struct udp_figures read_figures(const struct hs_dns *d)
{
    struct udp_figures f = {0};
    for (uint32_t i = 0; i < d->listeners_n; i++)
        f.drops_n += figure_of(d->listeners[i].udp, SK_MEMINFO_DROPS);
    if (d->listeners_n > 0) /* the kernel doubles the size that was set, for its own overhead */
        f.buffer_bytes = figure_of(d->listeners[0].udp, SK_MEMINFO_RCVBUF) / 2;
    return f;
}

void overflow_finish(struct hs_dns *d)
{
    hs_lock_take(d->lock);
    d->last_figures = read_figures(d);
    d->is_closed = true;
    hs_lock_release(d->lock);
}

static struct udp_figures figures(const struct hs_dns *d)
{
    hs_lock_take(d->lock);
    struct udp_figures f = d->is_closed ? d->last_figures : read_figures(d);
    hs_lock_release(d->lock);
    return f;
}

uint64_t overflow_count(const struct hs_dns *d)
{
    return figures(d).drops_n;
}

/* Returns the drops to warn of, or 0. */
static uint64_t notice_drops(struct hs_dns *d)
{
    uint64_t drops_n = overflow_count(d);
    int64_t now_ms = hs_clock().mono.ms;
    if (atomic_exchange(&d->noticed_drops_n, drops_n) != drops_n)
        d->overflow_until_ms = now_ms + WARNING_MS;
    if (now_ms >= d->overflow_until_ms)
        return 0;
    return drops_n > 0 ? drops_n : d->restored_drops_n;
}

void hs_dns_checkpoint(struct hs_dns *d, const struct hs_node_id *self,
                       struct hs_checkpoint_writer *w)
{
    struct hs_checkpoint_entry e = {.type = HS_CHECKPOINT_DNS_DROPS, .id = *self};
    e.numbers[SAVED_DROPS] = (int64_t)notice_drops(d);
    e.numbers[SAVED_UNTIL] = d->overflow_until_ms;
    e.numbers[SAVED_BYTES] = figures(d).buffer_bytes;
    if (e.numbers[SAVED_DROPS] > 0)
        hs_wire_checkpoint_put(w, &e);
}

/* A restart with another buffer size is the remedy, and ends the warning. */
void hs_dns_restore(struct hs_dns *d, struct hs_checkpoint_reader r)
{
    for (struct hs_checkpoint_entry e; hs_wire_checkpoint_next(&r, &e);) {
        if (e.type != HS_CHECKPOINT_DNS_DROPS || e.numbers[SAVED_BYTES] != figures(d).buffer_bytes)
            continue;
        d->restored_drops_n = (uint64_t)e.numbers[SAVED_DROPS];
        d->overflow_until_ms = e.numbers[SAVED_UNTIL];
    }
}

void hs_dns_describe_overflow(struct hs_dns *d, char *text, size_t size)
{
    uint64_t drops_n = notice_drops(d);
    char remedy[80] = "Check the node's CPU time, and the rate of queries";
    text[0] = '\0';
    if (drops_n == 0)
        return;
    uint32_t bytes = figures(d).buffer_bytes;
    if (bytes < UDP_RECEIVE_BUFFER)
        snprintf(remedy, sizeof(remedy), "Raise net.core.rmem_max to %d, and restart the node",
                 UDP_RECEIVE_BUFFER);
    snprintf(text, size,
             "the kernel has dropped %" PRIu64 " DNS queries, because the receive buffer of %u "
             "bytes was too small. %s",
             drops_n, bytes, remedy);
}
