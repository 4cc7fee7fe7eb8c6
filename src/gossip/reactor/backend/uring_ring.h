/* uring_ring.h - an io_uring whose thread can sleep without counting as I/O wait. */
#ifndef REACTOR_URING_RING_H
#define REACTOR_URING_RING_H

#include <liburing.h>
#include <stdbool.h>
#include <stdint.h>

struct uring_ring {
    struct io_uring ring;
    unsigned enter_flags; /* flags for sleeping in io_uring_enter() */
    int epoll_fd;         /* used for sleeping on older kernels; otherwise -1 */
};

/* Call on the thread that will use the ring. cqes_max 0 selects the default size. Returns 0, or a
 * negative errno with nothing left open. */
int uring_ring_open(struct uring_ring *u, uint32_t cqes_max);
void uring_ring_close(struct uring_ring *u);
/* Makes every write to the eventfd end a sleep. False if the caller must poll it through the ring.
 */
bool uring_ring_wake_on(struct uring_ring *u, int event_fd);
/* Submits what is queued, and sleeps until a completion is ready or for timeout_ms > 0. Returns a
 * negative errno after an error, a timeout (-ETIME) or an interruption. */
int uring_ring_sleep(struct uring_ring *u, int64_t timeout_ms);

#endif
