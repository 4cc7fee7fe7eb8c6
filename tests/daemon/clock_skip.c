/* clock_skip.c - preloaded into a node whose clocks are then ahead by the number of seconds that
 * the test tells it, as if that time had passed. The test may tell two more numbers, which are
 * added to the wall clock and to the boot's clock.
 */
#include "told.h"

#include <pthread.h>
#include <stdbool.h>
#include <sys/syscall.h>
#include <time.h>

static const volatile int64_t *skipped_s;

__attribute__((constructor)) static void find(void)
{
    skipped_s = told_number();
}

static int64_t skip_of(clockid_t clock_id)
{
    if (clock_id == CLOCK_REALTIME || clock_id == CLOCK_REALTIME_COARSE)
        return skipped_s[0] + skipped_s[1];
    return skipped_s[0] + (clock_id == CLOCK_BOOTTIME ? skipped_s[2] : 0);
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    int rc = (int)syscall(SYS_clock_gettime, clock_id, tp);
    bool is_cpu_time =
        clock_id < 0 || clock_id == CLOCK_PROCESS_CPUTIME_ID || clock_id == CLOCK_THREAD_CPUTIME_ID;

    if (rc == 0 && skipped_s != NULL && !is_cpu_time)
        tp->tv_sec += skip_of(clock_id);
    return rc;
}

/* The only deadline that a node gives to the kernel. That deadline is on the monotonic clock. */
int pthread_cond_timedwait(pthread_cond_t *restrict cond, pthread_mutex_t *restrict mutex,
                           const struct timespec *restrict abstime)
{
    struct timespec real = {abstime->tv_sec - *skipped_s, abstime->tv_nsec};

    return pthread_cond_clockwait(cond, mutex, CLOCK_MONOTONIC, &real);
}
