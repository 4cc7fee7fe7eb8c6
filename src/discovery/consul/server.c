/* server.c - the listening sockets and the thread of the Consul API.
 *
 * The server accepts connections itself, so that it can listen on several addresses and can make
 * room at its limit. While nothing changes, the thread sleeps until the first request times out.
 */
#include "consul_int.h"

#include "hearsay/descriptors.h"
#include "hearsay/retry.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    IDLE_S = 120, /* longer than Go's and Java's clients keep an idle connection */
    EVENTS_MAX = 64,
    ACCEPTS_MAX = 64, /* per listener and turn */
    SHORTAGE_PAUSE_MS = 100,
    OUTDATED_BYTES_MAX = 64 << 20, /* beyond this, the slowest readers are dropped */
    SLEEP_MAX_MS = 3600000,
};

/* The data of an epoll event is NULL, a listener's address in hs_consul, or a waiting request. */
static bool watch(const struct hs_consul *s, int op, int fd, uint32_t events, void *data)
{
    return epoll_ctl(s->epoll_fd, op, fd, &(struct epoll_event){events, {.ptr = data}}) == 0;
}

struct hs_consul *hs_consul_create(struct hs_snapshot *snapshot, uint32_t reader,
                                   uint32_t connections_max)
{
    struct hs_consul *s = hs_reserve(sizeof(*s));
    HS_ASSERT(connections_max > HS_CONSUL_SPARE_CONNECTIONS);
    HS_ASSERT(connections_max <= HS_CONSUL_CONNECTIONS_MAX);
    if (s == NULL || hs_wake_init(&s->wake) != 0) {
        hs_free(s);
        return NULL;
    }
    s->snapshot = snapshot;
    s->reader = reader;
    TAILQ_INIT(&s->clients);
    TAILQ_INIT(&s->uploads);
    s->connections_max = connections_max;
    hs_prng_seed(&s->prng, (uint64_t)hs_clock_ns());
    json_object_seed((uint32_t)hs_prng_next(&s->prng) | 1); /* or Jansson opens a file later */
    s->lock = hs_lock_create();
    s->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    s->daemon = MHD_start_daemon(
        MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL,
        requests_answer, s, MHD_OPTION_NOTIFY_COMPLETED, requests_end, s,
        MHD_OPTION_URI_LOG_CALLBACK, requests_check_url, s, MHD_OPTION_NOTIFY_CONNECTION,
        clients_notify, s, MHD_OPTION_CONNECTION_LIMIT, (unsigned)connections_max,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)CONNECTION_BYTES, MHD_OPTION_CONNECTION_TIMEOUT,
        (unsigned)IDLE_S, MHD_OPTION_END);
    if (s->daemon != NULL && s->lock != NULL && renders_init(s) &&
        watch(s, EPOLL_CTL_ADD, s->wake.fd, EPOLLIN, &s->wake) &&
        watch(s, EPOLL_CTL_ADD, MHD_get_daemon_info(s->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd,
              EPOLLIN, NULL))
        return s;
    hs_consul_destroy(s);
    return NULL;
}

void hs_consul_close(struct hs_consul *s)
{
    while (s->waiters_n > 0)
        waiters_wake(s, s->waiters[0], REQUEST_ABANDONED);
    if (s->daemon != NULL)
        MHD_stop_daemon(s->daemon);
    s->daemon = NULL;
    while (s->listeners_n > 0)
        close(s->listeners[--s->listeners_n]);
}

void hs_consul_destroy(struct hs_consul *s)
{
    if (s == NULL)
        return;
    hs_consul_close(s);
    topics_evict(&s->topics);
    renders_fini(s);
    if (s->epoll_fd >= 0)
        close(s->epoll_fd);
    hs_lock_destroy(s->lock);
    hs_wake_fini(&s->wake);
    hs_free(s);
}

int hs_consul_listen(struct hs_consul *s, int fd)
{
    HS_ASSERT(s->listeners_n < HS_DNS_BIND_MAX);
    int *listener = &s->listeners[s->listeners_n++];
    *listener = fd;
    return watch(s, EPOLL_CTL_ADD, fd, EPOLLIN, listener) ? hs_socket_unblock(fd) : -errno;
}

struct hs_wake *hs_consul_wake(struct hs_consul *s)
{
    return &s->wake;
}

void hs_consul_attach(struct hs_consul *s, const struct hs_consul_node *node)
{
    s->node = *node;
}

static void set_accepting(struct hs_consul *s, bool accepts)
{
    s->accept_at_ms = accepts ? 0 : hs_clock().mono.ms + SHORTAGE_PAUSE_MS;
    for (uint32_t i = 0; i < s->listeners_n; i++)
        watch(s, EPOLL_CTL_MOD, s->listeners[i], accepts ? EPOLLIN : 0, &s->listeners[i]);
}

static void accept_clients(struct hs_consul *s, int listener)
{
    for (int i = 0; i < ACCEPTS_MAX; i++) {
        struct sockaddr_in6 peer;
        socklen_t len = sizeof(peer);
        /* Only the first round knows that a client is there. That client gets the next turn. */
        if (s->connections_n >= s->connections_max && (i > 0 || clients_make_room(s)))
            return;
        int fd = accept4(listener, (struct sockaddr *)&peer, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0 && errno != EAGAIN && errno != ECONNABORTED) {
            hs_retry_note("accept connections on consul-port", errno);
            set_accepting(s, false);
        }
        if (fd < 0)
            return;
        hs_socket_limit_client(fd);
        /* Blocking queries cannot take the last few places, which heartbeats need. */
        bool has_file =
            hs_descriptors_admit(fd, s->connections_n - s->waiters_n) || clients_make_room(s);
        if (s->connections_n >= s->connections_max || !has_file)
            clients_turn_away(s, fd);
        else if (MHD_add_connection(s->daemon, fd, (struct sockaddr *)&peer, len) != MHD_YES)
            hs_retry_note("serve connections on consul-port", errno); /* the socket is closed */
    }
}

static int sleep_ms(const struct hs_consul *s, int max_ms)
{
    MHD_UNSIGNED_LONG_LONG library_ms;
    int64_t due_ms = hs_min(waiters_due_ms(s), s->accept_at_ms != 0 ? s->accept_at_ms : INT64_MAX);
    due_ms = hs_min(due_ms, s->forget_at_ms != 0 ? s->forget_at_ms : INT64_MAX);
    int64_t ms = hs_min(due_ms - hs_clock().mono.ms, max_ms);
    if (MHD_get_timeout(s->daemon, &library_ms) == MHD_YES)
        ms = hs_min(ms, (int64_t)library_ms);
    return (int)hs_max(ms, 0);
}

void server_turn(struct hs_consul *s, int max_ms)
{
    struct epoll_event events[EVENTS_MAX];
    bool has_renderings = atomic_exchange(&s->has_renderings, false);
    if (has_renderings && hs_renderer_is_short(s->renderer)) {
        topics_retire_rendered(&s->topics);
        clients_drop_overdue_readers(s);
    }
    waiters_follow_own_checks(s);
    waiters_review(s, has_renderings);
    MHD_run(s->daemon);
    if (s->topics.bytes_outdated > OUTDATED_BYTES_MAX)
        clients_drop_slowest_reader(s);
    if (agent_follow_drain(s) || s->waiters_n > 0) { /* else no snapshot need wake the thread */
        hs_doze_begin(&s->wake.doze);
        agent_follow_drain(s); /* a snapshot before the doze has woken nobody */
    }
    int timeout_ms = sleep_ms(s, max_ms);
    int n = epoll_wait(s->epoll_fd, events, EVENTS_MAX, timeout_ms);
    if (n < 0)
        hs_retry_pause("wait with epoll_wait()", errno, timeout_ms);
    hs_doze_end(&s->wake.doze);
    for (int i = 0; i < n; i++) {
        void *data = events[i].data.ptr;
        if (data == &s->wake)
            hs_wake_clear(&s->wake);
        else if ((uintptr_t)data - (uintptr_t)s->listeners < sizeof(s->listeners))
            accept_clients(s, *(int *)data);
        else if (data != NULL)
            waiters_wake(s, data, REQUEST_ABANDONED);
    }
    if (s->accept_at_ms != 0 && hs_clock().mono.ms >= s->accept_at_ms)
        set_accepting(s, true);
    if (s->forget_at_ms != 0 && hs_clock().mono.ms >= s->forget_at_ms) {
        s->forget_at_ms = 0;
        hs_forget_freed();
    }
}

/* The next process gets the connections that are still queued, but not the accepted ones. A
 * blocking query ends as at its timeout, so that its client sees no error. */
static void finish_requests(struct hs_consul *s)
{
    for (uint32_t i = 0; i < s->listeners_n; i++)
        watch(s, EPOLL_CTL_DEL, s->listeners[i], 0, NULL);
    s->is_finishing = true;
    for (uint32_t i = s->waiters_n; i-- > 0;)
        if (!s->waiters[i]->is_write && s->waiters[i]->index != 0)
            waiters_wake(s, s->waiters[i], REQUEST_WOKEN);
    do
        server_turn(s, 1);
    while ((s->requests_n > 0 || clients_has_new(s)) && hs_clock().mono.ms < s->deadline.ms);
}

void hs_consul_run(struct hs_consul *s)
{
    while (!atomic_load(&s->stop))
        server_turn(s, SLEEP_MAX_MS);
    finish_requests(s);
    hs_renderer_stop(s->renderer); /* its thread reads the node's checks */
}

void hs_consul_refusal(struct hs_consul *s, char *text, size_t size)
{
    hs_lock_take(s->lock);
    snprintf(text, size, "%s", absences_latest(&s->absences, hs_clock().mono));
    hs_lock_release(s->lock);
}

void hs_consul_checkpoint(const struct hs_consul *s, const struct hs_node_id *self,
                          struct hs_checkpoint_writer *w)
{
    absences_checkpoint(&s->absences, self, w);
}

void hs_consul_restore(struct hs_consul *s, struct hs_checkpoint_reader r)
{
    absences_restore(&s->absences, r);
}

void hs_consul_stop(struct hs_consul *s, hs_mono deadline)
{
    s->deadline = deadline;
    atomic_store(&s->stop, true);
    hs_wake_force(&s->wake);
}
