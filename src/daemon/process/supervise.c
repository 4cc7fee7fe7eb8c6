/* supervise.c - tells the service manager that this process is ready, and alive.
 *
 * systemd's protocol is one datagram to the socket in NOTIFY_SOCKET, where a leading '@' means the
 * abstract namespace. Upstart waits for a SIGSTOP. systemd's watchdog ends a process that misses
 * its report. The main thread sends that report only if the owner thread has kept ticking.
 */
#include "daemon_int.h"

#include <errno.h>
#include <signal.h>
#include <stdalign.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    WATCHDOG_MIN_US = 5000000, /* the owner of a quiet node ticks once a second */
    WATCHDOG_MAX_MS = 3600 * 1000,
};
enum { SUPERVISED_NO, SUPERVISED_UPSTART, SUPERVISED_SYSTEMD, SUPERVISED_AUTO };

/* `passed` is a descriptor that goes with the text, or -1. */
static void notify_with(const char *text, int passed)
{
    const char *path = getenv("NOTIFY_SOCKET");
    if (path == NULL || path[0] == 0)
        return;
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    size_t n = strlen(path);
    if (n >= sizeof(to.sun_path))
        return;
    memcpy(to.sun_path, path, n);
    if (path[0] == '@')
        to.sun_path[0] = 0;
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {0};
    struct msghdr m = {.msg_name = &to,
                       .msg_namelen = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + n),
                       .msg_iov = &(struct iovec){(void *)(uintptr_t)text, strlen(text)},
                       .msg_iovlen = 1,
                       .msg_control = control,
                       .msg_controllen = sizeof(control)};
    struct cmsghdr *rights = CMSG_FIRSTHDR(&m);
    rights->cmsg_len = CMSG_LEN(sizeof(int));
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    memcpy(CMSG_DATA(rights), &passed, sizeof(int));
    m.msg_controllen = passed >= 0 ? sizeof(control) : 0;
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || sendmsg(fd, &m, MSG_NOSIGNAL) < 0)
        hs_log(HS_LOG_WARNING, "systemd could not be notified: %s", strerror(errno));
    if (fd >= 0)
        close(fd);
}

static void notify(const char *text)
{
    notify_with(text, -1);
}

bool daemon_has_systemd(const struct hs_conf *c)
{
    return (c->supervised == SUPERVISED_SYSTEMD || c->supervised == SUPERVISED_AUTO) &&
           getenv("NOTIFY_SOCKET") != NULL;
}

/* From version 254 on, systemd sets FDSTORE for a unit that has a store. */
bool daemon_keeps_sockets(const struct hs_conf *c)
{
    return hs_conf_is_fleet(c) && (daemon_has_systemd(c) || getenv("FDSTORE") != NULL);
}

void daemon_supervise_store(int fd, const char *name)
{
    char text[64 + DAEMON_SOCKET_NAME_SIZE];
    snprintf(text, sizeof(text), "FDSTORE=1\nFDNAME=%s\nFDPOLL=0\n", name);
    notify_with(text, fd);
}

void daemon_supervise_unstore(const char *name)
{
    char text[64 + DAEMON_SOCKET_NAME_SIZE];
    snprintf(text, sizeof(text), "FDSTOREREMOVE=1\nFDNAME=%s\n", name);
    notify(text);
}

void daemon_supervise_status(const char *line, bool becomes_ready)
{
    char text[2 * HS_HEALTH_TEXT_LEN];
    snprintf(text, sizeof(text), "%sSTATUS=%s\n", becomes_ready ? "READY=1\n" : "", line);
    notify(text);
}

void daemon_supervise_waiting(const struct hs_conf *c, uint32_t further_ms)
{
    char text[128];
    snprintf(text, sizeof(text), "EXTEND_TIMEOUT_USEC=%u000\n", (unsigned)further_ms);
    if (daemon_has_systemd(c))
        notify(text);
}

void daemon_supervise_started(const struct hs_conf *c)
{
    bool is_upstart = c->supervised == SUPERVISED_UPSTART ||
                      (c->supervised == SUPERVISED_AUTO && getenv("UPSTART_JOB") != NULL);
    if (is_upstart) {
        hs_log_flush();
        raise(SIGSTOP);
    }
}

void daemon_supervise_stopping(const struct hs_conf *c)
{
    if (daemon_has_systemd(c))
        notify("STOPPING=1\nSTATUS=Stopping\n");
}

/* What systemd waits for a beat, or 0: it does not. */
static unsigned long long watchdog_us(const struct hs_conf *c)
{
    const char *usec = getenv("WATCHDOG_USEC"), *pid = getenv("WATCHDOG_PID");
    if (!daemon_has_systemd(c) || usec == NULL)
        return 0;
    /* Inherited from a parent whose watchdog it is. */
    if (pid != NULL && strtol(pid, NULL, 10) != (long)getpid())
        return 0;
    return strtoull(usec, NULL, 10);
}

int daemon_check_watchdog(const struct daemon *d)
{
    unsigned long long us = watchdog_us(&d->conf);
    if (us == 0 || us >= WATCHDOG_MIN_US)
        return DAEMON_OK;
    return daemon_fail(d, DAEMON_REFUSED,
                       "WatchdogSec is %llu ms: an idle node reports progress once a second, so "
                       "systemd would kill a healthy node. Set WatchdogSec to %d or more, or 0.",
                       us / 1000, WATCHDOG_MIN_US / 1000000);
}

uint32_t daemon_watchdog_ms(const struct hs_conf *c)
{
    /* Twice in the time allowed, so that one beat may come late. */
    unsigned long long ms = watchdog_us(c) / 2 / 1000;
    return ms < WATCHDOG_MAX_MS ? (uint32_t)ms : WATCHDOG_MAX_MS;
}

void daemon_watchdog_beat(struct daemon *d)
{
    int64_t ticked_ms = hs_owner_ticked_ms(d->owner);
    bool alive = ticked_ms != d->watchdog_seen_ms;
    if (alive)
        notify("WATCHDOG=1\n");
    else if (d->watchdog_alive)
        hs_log(HS_LOG_WARNING, "The owner thread is stalled, so the watchdog is not notified. "
                               "systemd will restart this process if the stall continues.");
    d->watchdog_seen_ms = ticked_ms;
    d->watchdog_alive = alive;
}
