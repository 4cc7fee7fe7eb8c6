/* conn.c - the guard's connections: their transports, their epoll entries and their lists. */
#include "guard_io_int.h"

#include <errno.h>
#include <poll.h>
#include <sys/epoll.h>

static bool watch(const struct hs_guard_io *p, struct conn *c, int how)
{
    bool wants_out = (hs_transport_events(&c->session.transport) & POLLOUT) != 0;
    if (how == EPOLL_CTL_MOD && c->wants_out == wants_out)
        return true;
    c->wants_out = wants_out;
    struct epoll_event e = {.events = EPOLLIN | EPOLLRDHUP | (wants_out ? EPOLLOUT : 0),
                            .data.ptr = c};
    return epoll_ctl(p->epoll, how, c->session.transport.fd, &e) == 0;
}

/* Only due connections are scanned for deadlines, because there may be thousands of others. */
void guard_io_set_due(struct hs_guard_io *p, struct conn *c, bool due)
{
    if (due && !c->is_due)
        LIST_INSERT_HEAD(&p->due, c, entry);
    else if (!due && c->is_due)
        LIST_REMOVE(c, entry);
    c->is_due = due;
}

struct conn *guard_io_dial(struct hs_guard_io *p, enum use use, hs_ix node, uint16_t port, bool tls,
                           bool *refused)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    const char *bus_ip = p->lanes[node].bus_ip;
    bool is_bus = use == USE_SILENT || use == USE_TRY_BUS;
    struct hs_transport_conf to = {
        .ip = is_bus && bus_ip[0] != '\0' ? bus_ip : n->ip,
        .port = port,
        .tls = tls ? p->conf.tls : NULL,
        .source_ip = p->settings.bind_source_addr,
        .resets_on_close = true, /* there may be dozens of connections a second */
        /* A host that vanished may be back while the kernel still retransmits ever more slowly. */
        .unacknowledged_ms = use == USE_ASK ? GUARD_IO_GONE_MS : 0,
    };
    struct conn *c = port != 0 ? hs_alloc(sizeof(*c)) : NULL;
    *refused = false;
    if (c == NULL)
        return NULL;
    c->use = use;
    c->since = p->now;
    c->node = node;
    c->life = n->life;
    hs_session_init(&c->session, GUARD_IO_REPLY_MAX);
    int err = hs_transport_dial(&c->session.transport, &to);
    *refused = err == -ECONNREFUSED;
    if (c->session.transport.state != HS_TRANSPORT_CLOSED)
        GUARD_IO_COUNT(p, DIALS);
    if (err == 0 && watch(p, c, EPOLL_CTL_ADD)) {
        guard_io_set_due(p, c, true);
        return c;
    }
    hs_transport_close(&c->session.transport);
    hs_free(c);
    return NULL;
}

void guard_io_close(struct hs_guard_io *p, struct conn *c)
{
    if (c == NULL || c->closed)
        return;
    hs_transport_disconnect(&c->session.transport);
    c->closed = true;
    guard_io_set_due(p, c, true);
    struct lane *l = &p->lanes[c->node];
    struct conn **places[] = {&l->ask,      &l->silent,   &l->fresh,
                              &l->tries[0], &l->tries[1], &l->admission};
    for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++)
        if (*places[i] == c)
            *places[i] = NULL;
}

void guard_io_close_all(struct hs_guard_io *p, struct lane *l)
{
    guard_io_close(p, l->ask);
    guard_io_close(p, l->silent);
    guard_io_close(p, l->fresh);
    guard_io_close(p, l->tries[0]);
    guard_io_close(p, l->tries[1]);
    guard_io_close(p, l->admission);
}

bool guard_io_flush(struct hs_guard_io *p, struct conn *c)
{
    return hs_transport_flush(&c->session.transport) == 0 && watch(p, c, EPOLL_CTL_MOD);
}
