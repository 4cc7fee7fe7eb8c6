/* accept.c - accepts connections and applies the admission limits.
 *
 * Only reactor 0 accepts. The owner assigns each link with hs_net_reactor_for(). A client goes
 * straight to a reactor with the fewest clients, so a busy owner does not delay the client.
 *
 * Limits apply per address (address_limit.c) and per kind of connection (conn.c). At the inbound
 * link limit, the oldest link that never sent a frame is evicted; if there is none, the new link is
 * closed. When descriptors run out, accepting pauses for ACCEPT_BACKOFF_MS.
 */
#include "bus/bus.h"
#include "clients/clients.h"
#include "dispatch.h"
#include "tls/secure.h"

#include "hearsay/descriptors.h"
#include "hearsay/retry.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

static bool is_ours(const struct hs_reactor *r, const struct listener *l)
{
    return r->ix == 0 && (l->kind == HS_LISTEN_BUS || r->phase == PHASE_RUNNING);
}

void accept_arm_due(struct hs_reactor *r)
{
    for (uint32_t i = 0; i < r->net->listeners_n; i++)
        if (!r->accept_armed[i] && is_ours(r, &r->net->listeners[i]) &&
            r->now_ms >= r->accept_ms[i])
            r->accept_armed[i] = r->io->accept(r, i); /* the next iteration retries a failure */
}

bool accept_waits(const struct hs_reactor *r)
{
    for (uint32_t i = 0; i < r->net->listeners_n; i++)
        if (!r->accept_armed[i] && is_ours(r, &r->net->listeners[i]))
            return true;
    return false;
}

/* A shared socket queues new clients for the next process. Any other socket refuses them. */
void accept_end_clients(struct hs_reactor *r)
{
    for (uint32_t i = 0; i < r->net->listeners_n; i++) {
        const struct listener *l = &r->net->listeners[i];
        if (l->kind == HS_LISTEN_BUS)
            continue;
        if (r->accept_armed[i])
            r->io->stop_accept(r, i);
        if (!l->is_shared)
            shutdown(l->fd, SHUT_RDWR);
    }
}

static void refuse(struct hs_reactor *r, int fd)
{
    count_add(r->counts, COUNT_conns_refused, 1);
    close(fd);
}

/* Closes a socket that the peer has already reset. There is no address to log. */
static void gone(struct hs_reactor *r, int fd)
{
    count_add(r->counts, COUNT_conns_gone, 1);
    close(fd);
}

/* Passes an accepted link to the owner, which assigns a reactor with HS_OUT_ADOPT. */
static void offer(struct hs_reactor *r, int fd, enum hs_listen kind)
{
    struct hs_conn_up *up = hs_alloc(sizeof(*up));
    struct hs_in in = {.kind = HS_IN_ACCEPTED,
                       .accepted.fd = fd,
                       .accepted.listener = (uint32_t)kind,
                       .accepted.about = up};
    uint16_t port;

    if (up == NULL) {
        refuse(r, fd);
        return;
    }
    conn_address(fd, true, up->peer_ip, sizeof(up->peer_ip), &port);
    if (up->peer_ip[0] == '\0') {
        hs_free(up);
        gone(r, fd);
        return;
    }
    conn_address(fd, false, up->local_ip, sizeof(up->local_ip), &port);
    to_owner(r, &in);
}

static void take(struct hs_reactor *r, int fd, enum hs_listen kind)
{
    count_add(r->counts, COUNT_accepted, 1);
    if (r->phase >= PHASE_FLUSHING || r->pending_n >= PENDING_GATE)
        refuse(r, fd);
    else if (kind == HS_LISTEN_BUS)
        offer(r, fd, kind);
    else
        accept_adopt(r, fd, kind);
}

void accept_done(struct hs_reactor *r, uint32_t listener, int res, bool more)
{
    HS_ASSERT(listener < r->net->listeners_n);
    r->accept_armed[listener] = more;
    if (res >= 0) {
        take(r, res, r->net->listeners[listener].kind);
        return;
    }
    if (!is_ours(r, &r->net->listeners[listener]))
        return; /* accept_end_clients() has ended the accept */
    if (res == -ECONNABORTED || res == -EINTR || res == -EPROTO)
        return; /* only this connection failed, so no back-off is needed */
    count_add(r->counts, COUNT_accept_errors, 1);
    r->accept_ms[listener] = r->now_ms + ACCEPT_BACKOFF_MS;
    hs_retry_note("accept connections", -res);
}

/* Makes room for an inbound link, if necessary by evicting a link that never sent a frame. */
static bool make_room(struct hs_reactor *r)
{
    struct conn *oldest = list_first(r, &r->silent);

    if (conn_inbound_room(r))
        return true;
    if (oldest == NULL)
        oldest = handshakes_cheapest_inbound(r);
    if (oldest == NULL || !conn_link_room(r))
        return false;
    count_add(r->counts, COUNT_conns_silent, 1);
    conn_close(r, oldest, ETIMEDOUT);
    return true;
}

static void say(int fd, enum hs_listen kind, const char *text)
{
    if (kind == HS_LISTEN_BUS ||
        kind == HS_LISTEN_CLIENT_TLS) /* these peers cannot read plain text */
        return;
    ssize_t n = send(fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL);
    (void)n; /* best effort: the socket is closed next */
}

static void forget_client(struct hs_reactor *r, const struct arrival *a)
{
    atomic_fetch_sub(&r->net->clients_n, 1);
    address_release(r->net, a->address);
}

static void open_client(struct hs_reactor *r, const struct arrival *a)
{
    if (r->phase >= PHASE_FLUSHING) {
        atomic_fetch_sub(&r->assigned_n, 1);
        forget_client(r, a);
        refuse(r, a->fd);
        return;
    }
    struct conn *c = conn_open(r, a->fd, CONN_CLIENT);
    HS_ASSERT(c != NULL);
    c->address = a->address;
    if (a->kind != HS_LISTEN_UNIX)
        conn_tune(r, c);
    if (a->kind == HS_LISTEN_CLIENT_TLS)
        handshakes_open(r, c, HS_TLS_CLIENT_PORT);
    else
        client_open(r, c, a->kind);
}

void accept_arrivals(struct hs_reactor *r)
{
    enum { PER_TURN = 64 }; /* about a millisecond */
    struct arrival a;

    for (int n = PER_TURN; n > 0 && arrival_ring_pop(&r->arrivals, &a); n--)
        open_client(r, &a);
}

/* Ties are broken at random. Applications that each open a publisher and a subscriber would
 * otherwise leave every second reactor without subscribers. */
static struct hs_reactor *choose_reactor(struct hs_reactor *r)
{
    uint32_t n = r->net->conf.reactors, least_n = UINT32_MAX;
    uint64_t first = hs_wire_mix(r->net->address_key, r->counts[COUNT_accepted]) % n;
    struct hs_reactor *chosen = r;

    for (uint32_t i = 0; i < n; i++) {
        struct hs_reactor *other = &r->net->reactors[(first + i) % n];
        uint32_t clients_n = atomic_load(&other->assigned_n);
        if (clients_n < least_n && arrival_ring_size(&other->arrivals) < ARRIVAL_SLOTS - 1) {
            chosen = other;
            least_n = clients_n;
        }
    }
    return chosen;
}

/* Clients and links have separate quotas of places, so that neither can displace the other. */
static void adopt_client(struct hs_reactor *r, int fd, enum hs_listen kind, hs_ix address)
{
    struct arrival a = {fd, kind, address};
    struct hs_reactor *to = choose_reactor(r);

    HS_ASSERT(r->ix == 0); /* the only producer of all arrival rings */
    uint32_t clients_n = atomic_fetch_add(&r->net->clients_n, 1);

    if (clients_n >= NET_TUNE(r, clients_max) || !hs_descriptors_admit(fd, clients_n) ||
        atomic_load(&to->assigned_n) >= r->net->conf.client_places) {
        forget_client(r, &a);
        say(fd, kind, "-ERR max number of clients reached\r\n");
        count_add(r->counts, COUNT_clients_refused, 1);
        close(fd);
        return;
    }
    atomic_fetch_add(&to->assigned_n, 1);
    if (to == r) {
        open_client(r, &a);
        return;
    }
    bool pushed = arrival_ring_push(&to->arrivals, &a);

    HS_ASSERT(pushed);
    hs_wake_post(&to->wake);
}

static void adopt_link(struct hs_reactor *r, int fd, hs_ix address)
{
    if (!make_room(r)) {
        address_release(r->net, address);
        refuse(r, fd);
        return;
    }
    struct conn *c = conn_open(r, fd, CONN_BUS);
    HS_ASSERT(c != NULL);
    c->address = address;
    conn_tune(r, c);
    if (r->net->conf.bus_tls)
        handshakes_open(r, c, HS_TLS_BUS_IN);
    else
        conn_up(r, c);
}

void accept_adopt(struct hs_reactor *r, int fd, enum hs_listen kind)
{
    bool bus = kind == HS_LISTEN_BUS;
    hs_ix address = HS_NIL;
    enum address_result result = ADDRESS_OK;

    if (r->phase >= PHASE_FLUSHING) {
        refuse(r, fd);
        return;
    }
    if (kind != HS_LISTEN_UNIX)
        result = address_admit(r, fd, bus, &address);
    if (result == ADDRESS_GONE) {
        gone(r, fd);
    } else if (result == ADDRESS_FULL) {
        say(fd, kind, "-ERR max number of clients of one address reached\r\n");
        close(fd);
    } else if (bus) {
        adopt_link(r, fd, address);
    } else {
        adopt_client(r, fd, kind, address);
    }
}
