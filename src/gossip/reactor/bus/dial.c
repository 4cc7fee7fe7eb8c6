/* dial.c - opens outbound links.
 *
 * All attempts have the same timeout, so the list in start order is also in deadline order. Each
 * attempt yields exactly one HS_IN_UP or HS_IN_DIAL_FAILED.
 */
#include "bus/bus.h"
#include "tls/secure.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

void hs_net_dial_from(struct hs_net *n, const char *ip)
{
    snprintf(n->source_ip, sizeof(n->source_ip), "%s", ip);
}

/* Binds to the source address, unless its address family differs from the target's. */
static int bind_source(const struct hs_reactor *r, int fd, int family)
{
    struct sockaddr_in6 source;
    int on = 1;
    socklen_t len = hs_socket_address(r->net->source_ip, 0, &source);

    if (len == 0 || source.sin6_family != family)
        return 0;
    /* Let connect() choose the port, so that different peers can share an ephemeral port. */
    setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on));
    return bind(fd, (struct sockaddr *)&source, len) == 0 ? 0 : -errno;
}

static int open_socket(const struct hs_reactor *r, int family, const char *ip)
{
    int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return -errno;
    hs_socket_avoid_temporary(fd, family);
    /* A tunnel may silently drop full-sized packets. The SYN announces the size, so the limit
     * applies to both directions. */
    if (!hs_wire_ip_is_loopback(ip))
        setsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &(int){HS_SMALL_SEGMENT}, sizeof(int));
    int rc = bind_source(r, fd, family);
    if (rc < 0) {
        close(fd);
        return rc;
    }
    return fd;
}

/* Returns 0 if the connection will report the outcome to the owner, or else a negative errno. */
static int start(struct hs_reactor *r, const char *ip, uint16_t port, uint32_t dial)
{
    struct sockaddr_in6 addr;
    socklen_t len = hs_socket_address(ip, port, &addr);

    if (len == 0)
        return -EINVAL;
    if (r->phase >= PHASE_FLUSHING)
        return -ESHUTDOWN;
    int fd = open_socket(r, addr.sin6_family, ip);
    if (fd < 0)
        return fd;
    struct conn *c = conn_link_room(r) ? conn_open(r, fd, CONN_DIALING) : NULL;
    if (c == NULL) {
        close(fd);
        return -ENOBUFS;
    }
    c->outbound = true;
    c->dial = dial;
    c->addr = addr;
    c->clock_ms = r->now_ms;
    conn_set_setup(c, SETUP_NONE, SETUP_CONNECTING);
    list_append(r, &r->dialing, c);
    if (!r->io->connect(r, c, len)) {
        conn_set_setup(c, SETUP_CONNECTING, SETUP_NONE);
        conn_close(r, c, ENOBUFS);
    }
    return 0;
}

void dial_start(struct hs_reactor *r, const struct hs_out_dial *out)
{
    char ip[HS_IP_LEN];

    snprintf(ip, sizeof(ip), "%s", (const char *)out->chunk->bytes + out->ip_off);
    to_owner_chunk(r, out->chunk, NULL, true);
    int rc = out->is_excluded ? -EPERM : start(r, ip, out->port, out->id);
    enum hs_dial_outcome outcome = rc == -ECONNREFUSED ? HS_DIAL_REFUSED : HS_DIAL_ERROR;
    if (rc < 0)
        to_owner_dial_failed(r, out->id, out->is_excluded ? HS_DIAL_EXCLUDED : outcome, -rc);
}

void dial_done(struct hs_reactor *r, struct conn *c, int res)
{
    conn_set_setup(c, SETUP_CONNECTING, SETUP_NONE);
    if (c->life == LIFE_CLOSING) {
        conn_settle(r, c);
    } else if (res < 0) {
        conn_close(r, c, -res);
    } else {
        list_remove(r, &r->dialing, c);
        c->kind = CONN_BUS;
        c->framer = (struct framer){0};
        count_add(r->counts, COUNT_dialed, 1);
        conn_tune(r, c);
        if (r->net->conf.bus_tls) {
            to_owner(r, &(struct hs_in){.kind = HS_IN_SECURING, .securing = c->dial});
            handshakes_open(r, c, HS_TLS_BUS_OUT);
        } else {
            conn_up(r, c);
        }
    }
}

void dial_expire(struct hs_reactor *r)
{
    struct conn *c;

    while ((c = list_first(r, &r->dialing)) != NULL &&
           r->now_ms - c->clock_ms >= NET_TUNE(r, dial_timeout_ms))
        conn_close(r, c, ETIMEDOUT);
}
