/* clients.c - chooses the client that gives way at a limit.
 *
 * The client that has stalled for longest gives way, and not the newcomer. The newcomer may bring a
 * heartbeat, without which a healthy instance fails and can be deregistered.
 */
#include "consul_int.h"

#include <inttypes.h>
#include <sys/socket.h>
#include <unistd.h>

enum { LOG_EVERY_MS = 10000 };

enum { FULL_MS = 10000 }; /* the period in which a member reviews its own problems */

enum { FORGET_MS = 10000 }; /* a release after each connection would cost more than its request */

uint64_t hs_consul_value(const struct hs_consul *s, enum hs_consul_counter i)
{
    return atomic_load_explicit(&s->counters[i], memory_order_relaxed);
}

const char *hs_consul_counter_name(enum hs_consul_counter i)
{
    static const char *const names[HS_CONSUL_COUNTERS] = {"connections", "queries", "bodies",
                                                          "replies"};
    HS_ASSERT(i < HS_CONSUL_COUNTERS);
    return names[i];
}

void clients_count(struct hs_consul *s, enum hs_consul_counter limit)
{
    int64_t now = hs_clock().mono.ms;
    atomic_fetch_add_explicit(&s->counters[limit], 1, memory_order_relaxed);
    if (now < s->log_at_ms)
        return;
    s->log_at_ms = now + LOG_EVERY_MS;
    hs_log(HS_LOG_WARNING,
           "consul-port dropped a client at its limit of %s (%" PRIu64 " so far). Look for a "
           "program that stalls or leaks connections; %u of %u are open.",
           hs_consul_counter_name(limit), hs_consul_value(s, limit), s->connections_n,
           s->connections_max);
}

/* `client` is NULL if there was no memory for it. Only the idle timeout closes such a client. */
static void set_state(struct hs_consul *s, struct client *client, enum client_state state)
{
    if (client == NULL)
        return;
    if (client->state != CLIENT_EXEMPT)
        TAILQ_REMOVE(&s->clients, client, link);
    client->state = state;
    client->rendering_n = 0;
    if (state != CLIENT_EXEMPT)
        TAILQ_INSERT_TAIL(&s->clients, client, link);
}

void clients_set_state(struct hs_consul *s, struct MHD_Connection *c, enum client_state state)
{
    set_state(s, MHD_get_connection_info(c, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context,
              state);
}

void clients_set_receiving(struct hs_consul *s, struct MHD_Connection *c, size_t rendering_n)
{
    struct client *client =
        MHD_get_connection_info(c, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    set_state(s, client, CLIENT_RECEIVING);
    if (client == NULL)
        return;
    client->rendering_n = rendering_n;
    client->receiving_at_ms = hs_clock().mono.ms;
}

void clients_notify(void *server, struct MHD_Connection *c, void **client,
                    enum MHD_ConnectionNotificationCode code)
{
    struct hs_consul *s = server;
    if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
        s->connections_n--;
        set_state(s, *client, CLIENT_EXEMPT);
        hs_free(*client);
        if (s->forget_at_ms == 0)
            s->forget_at_ms = hs_clock().mono.ms + FORGET_MS;
        return;
    }
    s->connections_n++;
    struct client *added = *client = hs_alloc(sizeof(*added));
    if (added == NULL)
        return;
    added->state = CLIENT_NEW;
    added->fd = MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    TAILQ_INSERT_TAIL(&s->clients, added, link);
}

static void send_429(int fd)
{
    static const char reply[] = "HTTP/1.1 429 Too Many Requests\r\nConnection: close\r\n"
                                "Content-Type: text/plain\r\nContent-Length: 50\r\n\r\n"
                                "the limit of connections to consul-port is reached";
    char unread[CONNECTION_BYTES]; /* would turn the close into a reset */
    (void)recv(fd, unread, sizeof(unread), 0);
    (void)send(fd, reply, sizeof(reply) - 1, MSG_NOSIGNAL);
}

void clients_refuse(struct hs_consul *s, enum hs_consul_counter limit)
{
    clients_count(s, limit);
    atomic_store(&s->refused_ms, hs_clock().mono.ms);
}

bool hs_consul_is_full(const struct hs_consul *s)
{
    int64_t at_ms = atomic_load(&s->refused_ms);
    return at_ms != 0 && hs_clock().mono.ms - at_ms < FULL_MS;
}

void clients_turn_away(struct hs_consul *s, int fd)
{
    clients_refuse(s, HS_CONSUL_CONNECTIONS);
    send_429(fd);
    close(fd);
}

/* libmicrohttpd owns the socket, and closes it when it sees the hang-up. */
static void drop(struct hs_consul *s, struct client *client, enum hs_consul_counter limit)
{
    clients_count(s, limit);
    if (client->state == CLIENT_NEW)
        send_429(client->fd);
    shutdown(client->fd, SHUT_RDWR);
    set_state(s, client, CLIENT_EXEMPT);
}

bool clients_make_room(struct hs_consul *s)
{
    struct client *oldest = TAILQ_FIRST(&s->clients);
    if (oldest != NULL)
        drop(s, oldest, HS_CONSUL_CONNECTIONS);
    return oldest != NULL;
}

void clients_drop_slowest_reader(struct hs_consul *s)
{
    struct client *client = TAILQ_FIRST(&s->clients);
    while (client != NULL && (client->state != CLIENT_RECEIVING || client->rendering_n > 0))
        client = TAILQ_NEXT(client, link);
    if (client != NULL)
        drop(s, client, HS_CONSUL_REPLIES);
}

void clients_drop_overdue_readers(struct hs_consul *s)
{
    for (struct client *next, *client = TAILQ_FIRST(&s->clients); client != NULL; client = next) {
        next = TAILQ_NEXT(client, link);
        if (client->rendering_n > 0 &&
            hs_renderer_is_overdue(s->renderer, client->receiving_at_ms, client->rendering_n))
            drop(s, client, HS_CONSUL_REPLIES);
    }
}

bool clients_has_new(const struct hs_consul *s)
{
    const struct client *client = TAILQ_FIRST(&s->clients);
    while (client != NULL && client->state != CLIENT_NEW)
        client = TAILQ_NEXT(client, link);
    return client != NULL;
}
