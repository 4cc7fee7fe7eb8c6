/* servers.c - the peers' client ports (--answer), which implement only the commands that a guard
 * sends. The first worker serves all of them. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench.h"

enum { ACCEPTS_MAX = 256, ASKED_MAX = 4096 };

struct server {
    struct handle handle;
    int fd;
    struct hs_reply_scan scan; /* a command has the form of a reply */
    bool is_info;
    struct server *next, **place; /* of the worker's list */
};

/* The INFO of a master with one replica. */
static const char info[] = "# Replication\r\n"
                           "role:master\r\n"
                           "connected_slaves:1\r\n"
                           "slave0:ip=127.1.0.2,port=6379,state=online,offset=1234567,lag=0\r\n"
                           "master_failover_state:no-failover\r\n"
                           "master_replid:8371b4fb1155b71f4a04d3e1bc3e18c4a990aeeb\r\n"
                           "master_replid2:0000000000000000000000000000000000000000\r\n"
                           "master_repl_offset:1234567\r\n"
                           "second_repl_offset:-1\r\n"
                           "repl_backlog_active:1\r\n"
                           "repl_backlog_size:1048576\r\n"
                           "repl_backlog_first_byte_offset:185992\r\n"
                           "repl_backlog_histlen:1048576\r\n";

static void end(struct server *s)
{
    *s->place = s->next;
    if (s->next != NULL)
        s->next->place = s->place;
    close(s->fd);
    free(s);
}

static void add(struct worker *w, int fd)
{
    struct server *s = calloc(1, sizeof(*s));
    struct epoll_event ev = {.events = EPOLLIN, .data.ptr = s};

    if (s == NULL) {
        close(fd);
        return;
    }
    *s = (struct server){{HANDLE_SERVER}, .fd = fd, .next = w->servers, .place = &w->servers};
    if (s->next != NULL)
        s->next->place = &s->next;
    w->servers = s;
    if (epoll_ctl(w->epoll_fd, EPOLL_CTL_ADD, fd, &ev) != 0)
        end(s);
}

void servers_accept(struct worker *w)
{
    for (uint32_t i = 0; i < ACCEPTS_MAX; i++) {
        int fd = accept4(w->b->endpoints.client.fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0)
            return;
        add(w, fd);
    }
}

void servers_end(struct worker *w)
{
    for (struct server *s = w->servers, *next; s != NULL; s = next) {
        next = s->next;
        close(s->fd);
        free(s);
    }
    w->servers = NULL;
}

static void answer(struct worker *w, const struct server *s)
{
    char text[sizeof(info) + 16];
    int n = s->is_info ? snprintf(text, sizeof(text), "$%zu\r\n%s\r\n", sizeof(info) - 1, info)
                       : snprintf(text, sizeof(text), "+PONG\r\n");

    /* A client that polls once a second always has room for the reply, unless it is broken. */
    (void)send(s->fd, text, (size_t)n, MSG_NOSIGNAL | MSG_DONTWAIT);
    count_add(w, N_ASKED, 1);
}

void server_ready(struct worker *w, struct server *s)
{
    char buf[ASKED_MAX];
    ssize_t n = recv(s->fd, buf, sizeof(buf), 0);
    size_t off = 0;

    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR)) {
        end(s);
        return;
    }
    while (n > 0 && off < (size_t)n) {
        size_t used;
        enum hs_reply_status status = hs_reply_scan(&s->scan, buf + off, (size_t)n - off, &used);
        if (status == HS_REPLY_INVALID) {
            end(s);
            return;
        }
        s->is_info |= memmem(buf + off, used, "INFO", 4) != NULL;
        off += used;
        if (status == HS_REPLY_MORE)
            continue;
        answer(w, s);
        s->is_info = false;
    }
}
