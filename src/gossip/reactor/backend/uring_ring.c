/* uring_ring.c - creates a reactor's ring, and sleeps on it.
 *
 * Linux counts a thread that waits in io_uring_enter() as blocked on I/O. An idle reactor would
 * then show as a whole core of I/O wait, and as I/O pressure. There are two ways around that:
 *
 * - From Linux 6.15, the call takes a flag that turns the accounting off.
 * - Older kernels get a ring that posts completions outside that call, and the thread sleeps in
 *   epoll_wait(). A ring with deferred task work would not wake a poller.
 */
#include "backend/uring_ring.h"

#include <errno.h>
#include <limits.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    SQ_ENTRIES = 256,
    CQ_ENTRIES = 4096,
    ENTER_NO_IOWAIT = 1 << 7, /* IORING_ENTER_NO_IOWAIT, which older headers lack */
};

static int create(struct io_uring *ring, uint32_t cqes_max, unsigned task_work)
{
    struct io_uring_params p = {
        .flags = IORING_SETUP_SINGLE_ISSUER | task_work | IORING_SETUP_SUBMIT_ALL |
                 IORING_SETUP_CQSIZE | IORING_SETUP_CLAMP,
        .cq_entries = cqes_max == 0 ? CQ_ENTRIES : cqes_max,
    };

    /* The completion queue must be at least as large as the submission queue. */
    return io_uring_queue_init_params(p.cq_entries < SQ_ENTRIES ? p.cq_entries : SQ_ENTRIES, ring,
                                      &p);
}

static int create_polled(struct uring_ring *u, uint32_t cqes_max)
{
    struct epoll_event readable = {.events = EPOLLIN};
    int rc = create(&u->ring, cqes_max, IORING_SETUP_COOP_TASKRUN);

    if (rc < 0)
        return rc;
    u->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (u->epoll_fd >= 0 && epoll_ctl(u->epoll_fd, EPOLL_CTL_ADD, u->ring.ring_fd, &readable) == 0)
        return 0;
    rc = -errno;
    uring_ring_close(u);
    return rc;
}

int uring_ring_open(struct uring_ring *u, uint32_t cqes_max)
{
    int rc = create(&u->ring, cqes_max, IORING_SETUP_DEFER_TASKRUN);

    u->epoll_fd = -1;
    u->enter_flags = IORING_ENTER_GETEVENTS | IORING_ENTER_EXT_ARG | ENTER_NO_IOWAIT;
    if (rc == 0 && io_uring_enter((unsigned)u->ring.ring_fd, 0, 0, ENTER_NO_IOWAIT, NULL) < 0) {
        io_uring_queue_exit(&u->ring);
        rc = create_polled(u, cqes_max);
    }
    if (rc == 0 && io_uring_register_ring_fd(&u->ring) == 1) /* saves a look-up per call */
        u->enter_flags |= IORING_ENTER_REGISTERED_RING;
    return rc;
}

void uring_ring_close(struct uring_ring *u)
{
    if (u->epoll_fd >= 0)
        close(u->epoll_fd);
    io_uring_queue_exit(&u->ring);
}

/* Edge-triggered, so the eventfd is never read. Skipping read() offsets the cost of epoll. */
bool uring_ring_wake_on(struct uring_ring *u, int event_fd)
{
    struct epoll_event written = {.events = EPOLLIN | EPOLLET};

    return u->epoll_fd >= 0 && epoll_ctl(u->epoll_fd, EPOLL_CTL_ADD, event_fd, &written) == 0;
}

/* Like io_uring_submit_and_wait_timeout(), but with flags that liburing 2.3 cannot pass. */
static int sleep_in_ring(struct uring_ring *u, int64_t timeout_ms)
{
    struct io_uring_sq *sq = &u->ring.sq;
    struct __kernel_timespec t = {.tv_sec = timeout_ms / 1000,
                                  .tv_nsec = timeout_ms % 1000 * 1000000};
    struct io_uring_getevents_arg arg = {.ts = (uintptr_t)&t};

    sq->sqe_head = sq->sqe_tail;
    io_uring_smp_store_release(sq->ktail, sq->sqe_tail);
    return io_uring_enter2((unsigned)u->ring.enter_ring_fd, io_uring_sq_ready(&u->ring), 1,
                           u->enter_flags, (sigset_t *)(void *)&arg, sizeof(arg));
}

/* A pending completion interrupts epoll_wait(), and is posted as that call returns. Waking up
 * therefore costs one system call here too. */
static int sleep_in_epoll(struct uring_ring *u, int64_t timeout_ms)
{
    struct epoll_event events[2];
    int rc = io_uring_submit(&u->ring); /* no system call if nothing is queued */

    if (rc < 0 || io_uring_cq_ready(&u->ring) > 0)
        return rc;
    rc = epoll_wait(u->epoll_fd, events, 2, timeout_ms < INT_MAX ? (int)timeout_ms : INT_MAX);
    return rc < 0 ? -errno : rc == 0 ? -ETIME : 0;
}

int uring_ring_sleep(struct uring_ring *u, int64_t timeout_ms)
{
    return u->epoll_fd < 0 ? sleep_in_ring(u, timeout_ms) : sleep_in_epoll(u, timeout_ms);
}
