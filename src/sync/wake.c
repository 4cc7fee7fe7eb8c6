/* wake.c - wakes a sleeping thread through an eventfd.
 *
 * The eventfd's count has no meaning. A leftover count causes a spurious wake-up, and loses no
 * work.
 */
#include "hearsay/retry.h"
#include "hearsay/sync.h"

#include <errno.h>
#include <linux/futex.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { AWAKE, PARKED, POSTED };

int hs_wake_init(struct hs_wake *w)
{
    *w = (struct hs_wake){.fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)};
    return w->fd < 0 ? -errno : 0;
}

void hs_wake_fini(struct hs_wake *w)
{
    if (w->fd >= 0)
        close(w->fd);
    w->fd = -1;
}

void hs_wake_force(struct hs_wake *w)
{
    int saved_errno = errno;
    uint64_t one = 1;

    /* The write fails only if the counter is full, and then a wake-up is already pending. */
    ssize_t n = atomic_exchange(&w->parking, POSTED) == PARKED
                    ? syscall(SYS_futex, &w->parking, FUTEX_WAKE_PRIVATE, 1)
                    : write(w->fd, &one, sizeof(one));
    (void)n;
    errno = saved_errno;
}

void hs_wake_post(struct hs_wake *w)
{
    if (hs_doze_must_wake(&w->doze))
        hs_wake_force(w);
}

/* The fence pairs with hs_doze_begin(): a consumer that stops batching sees the work, or this
 * thread sees that batching has stopped. */
void hs_wake_post_unless_batching(struct hs_wake *w)
{
    atomic_thread_fence(memory_order_seq_cst);
    if (!atomic_load_explicit(&w->is_batching, memory_order_relaxed))
        hs_wake_post(w);
}

void hs_wake_clear(struct hs_wake *w)
{
    uint64_t count;

    ssize_t n = read(w->fd, &count, sizeof(count)); /* EAGAIN: no wake-up was pending */
    (void)n;
}

void hs_wake_wait(struct hs_wake *w, int timeout_ms)
{
    struct pollfd p = {.fd = w->fd, .events = POLLIN};

    /* A signal ends the sleep early, which every caller's loop allows for. */
    if (hs_retry_poll(&p, 1, timeout_ms) > 0)
        hs_wake_clear(w);
}

void hs_wake_park(struct hs_wake *w, int timeout_ms)
{
    struct timespec t = {.tv_sec = timeout_ms / 1000, .tv_nsec = timeout_ms % 1000 * 1000000L};

    HS_ASSERT(timeout_ms >= 0);
    if (atomic_exchange(&w->parking, PARKED) == AWAKE)
        syscall(SYS_futex, &w->parking, FUTEX_WAIT_PRIVATE, PARKED, &t);
    atomic_exchange(&w->parking, AWAKE); /* an exchange, to synchronize with a concurrent post */
}
