/* io_uring_probe.c - tests whether io_uring is usable, and suggests a remedy if it is not. */
#include "conn/conn.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static void explain(int rc, const char *step, char *why, size_t n)
{
    static const char WAYS_OUT[] =
        "set 'io-backend auto' for epoll instead, or allow it (in a container: a seccomp profile "
        "with io_uring_setup, io_uring_enter and io_uring_register; on the host: sysctl "
        "kernel.io_uring_disabled=0).";

    if (rc == -ENOMEM)
        snprintf(why, n,
                 "io_uring: no memory for the ring: free some, raise RLIMIT_MEMLOCK (ulimit -l, or "
                 "LimitMEMLOCK= in a unit), or use fewer reactors");
    else if (rc == -EMFILE || rc == -ENFILE)
        snprintf(why, n, "io_uring: %s: raise 'ulimit -n' (systemd: LimitNOFILE)", strerror(-rc));
    else if (rc == -EPERM || rc == -EACCES)
        snprintf(why, n, "io_uring is blocked (%s): %s", strerror(-rc), WAYS_OUT);
    else if (rc == -ENOSYS)
        snprintf(why, n, "io_uring is missing or hidden by seccomp (%s): %s", strerror(-rc),
                 WAYS_OUT);
    else
        snprintf(why, n,
                 "io_uring cannot be set up, because %s failed (%s): set 'io-backend auto' for "
                 "epoll instead, or use another kernel",
                 step, strerror(-rc));
}

int hs_net_probe(char *why, size_t why_n, const char **step)
{
    int rc = io_try_uring(step);

    if (rc == 0)
        snprintf(why, why_n, "io_uring: single issuer, buffer rings");
    else
        explain(rc, *step, why, why_n);
    return rc;
}
