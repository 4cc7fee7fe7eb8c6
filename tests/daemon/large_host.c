/* large_host.c - preloaded into a node: 16 cores, and locked memory for only HS_RINGS rings. */
#include <dlfcn.h>
#include <errno.h>
#include <liburing.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>

#define NEXT(name) ((__typeof__(&(name)))(uintptr_t)dlsym(RTLD_NEXT, #name))

int sched_getaffinity(pid_t pid, size_t cpusetsize, cpu_set_t *cpuset)
{
    (void)pid;
    for (size_t cpu = 0; cpu < 16; cpu++)
        CPU_SET_S(cpu, cpusetsize, cpuset);
    return 0;
}

int io_uring_queue_init_params(unsigned entries, struct io_uring *ring, struct io_uring_params *p)
{
    static atomic_long rings_n;
    const char *max = getenv("HS_RINGS");

    if (max != NULL && rings_n++ >= strtol(max, NULL, 10))
        return -ENOMEM;
    return NEXT(io_uring_queue_init_params)(entries, ring, p);
}
