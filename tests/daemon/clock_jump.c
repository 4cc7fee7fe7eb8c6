/* clock_jump.c - preloaded into a node or a server by a test: the wall clock says what
 * it says plus the number of seconds that the test tells it.
 */
#include "told.h"

#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>

static const volatile int64_t *offset_s;

__attribute__((constructor)) static void find(void)
{
    offset_s = told_number();
}

int clock_gettime(clockid_t clock, struct timespec *t)
{
    int rc = (int)syscall(SYS_clock_gettime, clock, t);

    if (rc == 0 && offset_s != NULL && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
        t->tv_sec += *offset_s;
    return rc;
}

int gettimeofday(struct timeval *restrict t, void *restrict zone)
{
    int rc = (int)syscall(SYS_gettimeofday, t, zone);

    if (rc == 0 && offset_s != NULL)
        t->tv_sec += *offset_s;
    return rc;
}
