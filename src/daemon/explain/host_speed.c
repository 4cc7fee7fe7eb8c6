/* host_speed.c - measures how fast this host runs a small task, for the CPU model of --explain.
 *
 * The task stands for the handling of one event. After a sleep, it finds cold caches and has to
 * wake another thread. Those costs differ most between hosts, above all in virtual machines.
 */
#include "daemon_int.h"

#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    ROUNDS = 100,
    OUTLIERS = 10, /* rounds that are ignored at each end */
    SLEEP_MS = 4,  /* the gap between events at a few hundred per second */
    NAMES = 256,
    NAME_SIZE = 32,
};

static int by_text(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Each round has other names, so that the processor cannot learn the branches. */
static void sort_names(uint32_t round)
{
    char names[NAMES][NAME_SIZE];

    for (uint32_t i = 0; i < NAMES; i++)
        snprintf(names[i], NAME_SIZE, "member-%u", (uint32_t)hs_wire_mix(round, i));
    qsort(names, NAMES, NAME_SIZE, by_text);
}

/* Answers each request with the thread's CPU time. */
static void *answer(void *arg)
{
    int fd = *(int *)arg;
    int64_t ns;

    while (recv(fd, &ns, sizeof(ns), 0) == sizeof(ns)) {
        ns = hs_clock_cpu_ns();
        if (send(fd, &ns, sizeof(ns), MSG_NOSIGNAL) != sizeof(ns))
            break;
    }
    (void)shutdown(fd, SHUT_RDWR);
    return NULL;
}

static struct hs_conf_speed measure(int fd)
{
    int64_t cold_ns[ROUNDS], warm_ns = INT64_MAX, other_ns = 0, sum_ns = 0;

    for (uint32_t round = 0; round < ROUNDS; round++) {
        int64_t began_ns = hs_clock_cpu_ns() + other_ns;
        (void)poll(NULL, 0, SLEEP_MS);
        if (send(fd, &other_ns, sizeof(other_ns), MSG_NOSIGNAL) != sizeof(other_ns) ||
            recv(fd, &other_ns, sizeof(other_ns), 0) != sizeof(other_ns))
            return (struct hs_conf_speed){0};
        sort_names(round);
        int64_t woken_ns = hs_clock_cpu_ns();

        cold_ns[round] = woken_ns + other_ns - began_ns;
        sort_names(ROUNDS + round);
        warm_ns = hs_min(warm_ns, hs_clock_cpu_ns() - woken_ns);
    }
    qsort(cold_ns, ROUNDS, sizeof(*cold_ns), hs_compare_int64);
    for (uint32_t i = OUTLIERS; i < ROUNDS - OUTLIERS; i++)
        sum_ns += cold_ns[i];
    return (struct hs_conf_speed){.cold_us = (double)sum_ns / (ROUNDS - 2 * OUTLIERS) / 1000,
                                  .warm_us = (double)warm_ns / 1000};
}

struct hs_conf_speed daemon_measure_speed(void)
{
    struct hs_conf_speed speed = {0};
    pthread_t thread;
    int fds[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0)
        return speed;
    if (pthread_create(&thread, NULL, answer, &fds[1]) == 0) {
        speed = measure(fds[0]);
        (void)shutdown(fds[0], SHUT_RDWR);
        pthread_join(thread, NULL);
    }
    close(fds[0]);
    close(fds[1]);
    return speed;
}
