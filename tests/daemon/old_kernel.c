/* old_kernel.c - preloaded into a node: its reactors take the io_uring path of Linux 6.1.
 *
 * That kernel refuses a byte limit on a receive, and a sleep without I/O wait. This library adds an
 * unknown flag to both requests, which every kernel refuses with the same error.
 */
#include <dlfcn.h>
#include <liburing.h>
#include <stdint.h>

enum { NO_SUCH_FLAG = 1 << 15 };

static __typeof__(&io_uring_submit) next_submit, next_submit_and_get_events;
static __typeof__(&io_uring_enter) next_enter;

#define NEXT(name) ((__typeof__(&(name)))(uintptr_t)dlsym(RTLD_NEXT, #name))

__attribute__((constructor)) static void find(void)
{
    next_submit = NEXT(io_uring_submit);
    next_submit_and_get_events = NEXT(io_uring_submit_and_get_events);
    next_enter = NEXT(io_uring_enter);
}

static void refuse_limits(struct io_uring *ring)
{
    for (unsigned i = ring->sq.sqe_head; i != ring->sq.sqe_tail; i++) {
        struct io_uring_sqe *sqe = &ring->sq.sqes[i & ring->sq.ring_mask];
        if (sqe->opcode == IORING_OP_RECV && sqe->file_index != 0)
            sqe->ioprio |= NO_SUCH_FLAG;
    }
}

int io_uring_submit(struct io_uring *ring)
{
    refuse_limits(ring);
    return next_submit(ring);
}

int io_uring_submit_and_get_events(struct io_uring *ring)
{
    refuse_limits(ring);
    return next_submit_and_get_events(ring);
}

/* Once this call has failed, the reactor sleeps in epoll and does not repeat the call. */
int io_uring_enter(unsigned fd, unsigned to_submit, unsigned min_complete, unsigned flags,
                   sigset_t *sig)
{
    return next_enter(fd, to_submit, min_complete, flags | NO_SUCH_FLAG, sig);
}
