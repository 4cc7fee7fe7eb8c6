/* guard_io_world.h - a probe among members that a test plays: this guard, one master, one other
 * guard. Each has a port on loopback, and says what the test wants.
 *
 * For tests of one file each: all is static. Time stands still unless pass() moves it. What must
 * come is waited for, until Check's time limit.
 */
#ifndef GUARD_IO_WORLD_H
#define GUARD_IO_WORLD_H

#include "guard_io_int.h"
#include "hs_test.h"

#include "hearsay/published.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { SELF, MASTER, GUARD, MEMBERS };

static struct hs_guard_io *p;
static struct hs_snapshot *snapshot;
static struct hs_topo *topo;
static struct hs_conf conf;

static void setup(void)
{
    snapshot = hs_snapshot_create(1, free);
    topo = hs_topo_create(MEMBERS, 0, 0);
    p = hs_guard_io_create(
        &(struct hs_guard_io_conf){.snapshot = snapshot, .nodes_max = MEMBERS, .state_file = ""});
    ck_assert(snapshot != NULL && topo != NULL && p != NULL);
    p->now = hs_clock().mono.ms;
    conf = (struct hs_conf){
        .guard = HS_GUARD_YES, .node_timeout_ms = 15000, .guard_auth_networks.automatic = true};
    topo->nodes_n = MEMBERS;
    for (uint32_t i = 0; i < MEMBERS; i++) {
        struct hs_topo_node *n = &topo->nodes[i];
        n->flags = HS_NODE_MASTER;
        n->master = HS_TOPO_NONE;
        memset(n->id.hex, (int)('a' + i), HS_ID_LEN);
    }
    topo->nodes[SELF].flags |= HS_NODE_MYSELF;
    topo->nodes[MASTER].slots_n = HS_SLOTS;
}

static void teardown(void)
{
    hs_guard_io_destroy(p);
    hs_topo_destroy(topo);
    hs_snapshot_destroy(snapshot);
}

/* As topo and conf are now. */
static void look(void)
{
    static uint64_t version;
    struct hs_published *view = calloc(1, sizeof(*view));
    ck_assert_ptr_nonnull(view);
    view->topo = topo;
    view->conf = conf;
    view->conf_n = view->version = ++version;
    ck_assert(hs_snapshot_publish(snapshot, view));
    guard_io_look(p);
}

/* -1: somebody has that port. */
static inline int listen_on(const char *ip, uint16_t port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    inet_pton(AF_INET, ip, &at.sin_addr);
    if (bind(fd, (struct sockaddr *)&at, sizeof(at)) == 0 && listen(fd, 8) == 0)
        return fd;
    close(fd);
    return -1;
}

static inline uint16_t port_of(int listener)
{
    struct sockaddr_in at;
    socklen_t len = sizeof(at);
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&at, &len), 0);
    return ntohs(at.sin_port);
}

/* That member is found there from now on. */
static inline void move(uint32_t member, const char *ip, uint16_t port)
{
    snprintf(topo->nodes[member].ip, HS_IP_LEN, "%s", ip);
    topo->nodes[member].port = port;
    look();
}

static void turn(void)
{
    struct epoll_event ready[8];
    guard_io_care(p);
    int n = epoll_wait(p->epoll, ready, 8, 1);
    for (int i = 0; i < n; i++)
        if (ready[i].data.ptr != NULL)
            guard_io_ready(p, ready[i].data.ptr);
    guard_io_reap(p);
}

static inline void pass(int64_t ms)
{
    p->now += ms;
}

/* ---- a member's side ---- */

static inline int next_connection(int listener)
{
    int fd;
    while ((fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK)) < 0)
        turn();
    return fd;
}

/* Until that was said on it. */
static inline void hear(int fd, const char *text)
{
    char got[4096];
    size_t n = 0;
    while (memmem(got, n, text, strlen(text)) == NULL) {
        ck_assert_uint_lt(n, sizeof(got));
        ssize_t more = recv(fd, got + n, sizeof(got) - n, 0);
        ck_assert_msg(more != 0, "the connection ended before '%s'", text);
        n += more > 0 ? (size_t)more : 0;
        turn();
    }
}

#define EMPTY "$0\r\n\r\n"
#define NO_NODES "-NOPERM no permissions to run 'cluster|nodes'\r\n"
#define NO_CONFIG "-NOPERM no permissions to run 'config|get'\r\n"
/* The replies to a greeting between AUTH and the test of CLUSTER FAILOVER. */
#define GREETING NO_NODES NO_CONFIG EMPTY

static inline void say(int fd, const char *text)
{
    ck_assert_int_eq(send(fd, text, strlen(text), MSG_NOSIGNAL), (ssize_t)strlen(text));
}

static inline void wait_end(int fd)
{
    char got[256];
    while (recv(fd, got, sizeof(got), 0) != 0)
        turn();
}

/* ---- what the guard is told ---- */

static bool was_told(enum hs_guard_event_type type)
{
    for (uint32_t i = 0; i < p->events_n; i++)
        if (p->events[(p->events_first + i) % GUARD_IO_EVENTS_MAX].e.type == type)
            return true;
    return false;
}

static inline void wait_told(enum hs_guard_event_type type)
{
    while (!was_told(type))
        turn();
}

#endif
