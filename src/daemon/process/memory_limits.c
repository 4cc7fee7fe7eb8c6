/* memory_limits.c - refuses a start under a limit of memory that would break the process later. */
#include "daemon_int.h"

#include <inttypes.h>
#include <sys/mman.h>
#include <sys/resource.h>

enum {
    MAIN_STACK_KIB = 512, /* the other threads choose the size of their stacks */
    THREAD_MIB = 34,      /* a stack, and the heap's first segment */
    OWN_THREADS = 3,      /* the owner, the store and the events; the log takes no heap */
    METRICS_THREADS = 2,
};

/* A stack that must grow after the address space has run out ends the process without a message.
 * The stack stays mapped when this function returns. */
static __attribute__((noinline)) void map_stack(void)
{
    char area[MAIN_STACK_KIB * 3 / 4 << 10]; /* the rest is for the arguments and the environment */
    *(volatile char *)area = 0;
    hs_forget(area, sizeof(area));
}

int daemon_check_stack(const struct daemon *d)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_STACK, &limit) != 0 || limit.rlim_cur >= (rlim_t)MAIN_STACK_KIB << 10) {
        map_stack();
        return DAEMON_OK;
    }
    return daemon_fail(d, DAEMON_REFUSED,
                       "The main thread needs a stack of %d KiB, and the limit is %" PRIu64
                       " KiB. Raise 'ulimit -s' (systemd: LimitSTACK).",
                       MAIN_STACK_KIB, (uint64_t)limit.rlim_cur >> 10);
}

/* A thread takes its heap with its first request, so its port would otherwise fail only then. */
int daemon_check_address_space(const struct daemon *d)
{
    size_t threads_n = OWN_THREADS + d->reactors_n + daemon_plugins_needs(d).threads +
                       (d->conf.metrics_port != 0 ? METRICS_THREADS : 0);
    size_t mib = threads_n * THREAD_MIB;
    void *trial = mmap(NULL, mib << 20, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (trial != MAP_FAILED) {
        munmap(trial, mib << 20);
        return DAEMON_OK;
    }
    return daemon_fail(d, DAEMON_REFUSED,
                       "The limit of address space leaves less than the %zu MiB that the threads "
                       "need. Raise 'ulimit -v' (systemd: LimitAS), or lower cluster-nodes-max.",
                       mib);
}
