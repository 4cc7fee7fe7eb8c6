/* sys.c - clocks, error messages, signals and socket addresses. */
#include "sys.h"

#include "hearsay/base.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

atomic_bool is_interrupted;
static atomic_int caught_signal;

int64_t mono_ns(void)
{
    struct timespec ts;

    clock_gettime(CLOCK_MONOTONIC, &ts);
    return (int64_t)ts.tv_sec * 1000000000 + ts.tv_nsec;
}

/* glibc 2.34 has no wrapper for epoll_pwait2, and Linux has the system call only since 5.11. */
int epoll_wait_for(int epoll_fd, struct epoll_event *events, int events_max,
                   struct timespec timeout)
{
    int n = (int)syscall(SYS_epoll_pwait2, epoll_fd, events, events_max, &timeout, NULL, 0L);

    if (n >= 0 || errno == EINTR)
        return n;
    n = ppoll(&(struct pollfd){.fd = epoll_fd, .events = POLLIN}, 1, &timeout, NULL);
    return n > 0 ? epoll_wait(epoll_fd, events, events_max, 0) : n;
}

void sleep_ms(uint32_t ms)
{
    struct timespec ts = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};

    (void)nanosleep(&ts, NULL);
}

int refuse(const char *fmt, ...)
{
    char raw[2048], text[sizeof(raw)];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(raw, sizeof(raw), fmt, ap);
    va_end(ap);
    hs_redact(raw, text, sizeof(text));
    fputs("hearsay-bench: ", stderr);
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
        hs_make_printable(line); /* it may quote the target */
        fprintf(stderr, "%s\n", line);
    }
    return 2;
}

static void on_signal(int number)
{
    atomic_store(&caught_signal, number);
    atomic_store(&is_interrupted, true);
}

void interrupt_catch(void)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction catch = {.sa_handler = on_signal}, before;

    for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
        /* An ignored signal stays ignored, as nohup expects. */
        if (sigaction(signals[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN)
            (void)sigaction(signals[i], &catch, NULL);
    }
}

void interrupt_raise(void)
{
    int number = atomic_load(&caught_signal);

    if (number == 0)
        return;
    (void)fflush(stdout);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

socklen_t address_len(const union address *a)
{
    return a->any.sa_family == AF_INET ? sizeof(a->v4) : sizeof(a->v6);
}

union address address_with_port(const union address *a, uint32_t port)
{
    union address with = *a;

    if (a->any.sa_family == AF_INET)
        with.v4.sin_port = htons((uint16_t)port);
    else
        with.v6.sin6_port = htons((uint16_t)port);
    return with;
}

const char *address_ip(const union address *a, char text[HS_IP_LEN])
{
    if (a->any.sa_family == AF_INET)
        return inet_ntop(AF_INET, &a->v4.sin_addr, text, HS_IP_LEN);
    return inet_ntop(AF_INET6, &a->v6.sin6_addr, text, HS_IP_LEN);
}

bool address_is_ipv4_loopback(const union address *a)
{
    return a->any.sa_family == AF_INET && ntohl(a->v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}
