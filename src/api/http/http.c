/* http.c - the life of the HTTP side: its port, its thread, its end.
 *
 * Whoever reaches the port may ask, so everything it can cost is bounded, and it
 * can never hold up the owner or a reactor: it reads one published view, the
 * reactors' counters and the event thread's journal. libmicrohttpd speaks HTTP; what it
 * has to say about malformed requests is not logged, it answers them itself.
 * Its loop is ours, so that news for listeners can end its sleep.
 */
#include "server.h"

#include "hearsay/retry.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    /* A connection's memory. The library needs room for 64 KiB of headers, for a second copy of
     * the cookies, and for the response. */
    REQUEST_MAX = 256 * 1024,
    IDLE_S = 10,
};

struct hs_http *hs_http_create(const struct hs_http_conf *conf, int *err)
{
    HS_ASSERT(metrics_table_n() <= ROWS_MAX);
    struct hs_http *m = hs_alloc(sizeof(*m));
    *err = m == NULL ? -ENOMEM : hs_wake_init(&m->wake);
    if (*err < 0) {
        hs_free(m);
        return NULL;
    }
    *err = listings_init(m) ? hs_socket_unblock(conf->fd) : -ENOMEM;
    if (*err < 0) {
        hs_renderer_destroy(m->renderer);
        hs_wake_fini(&m->wake);
        hs_free(m);
        return NULL;
    }
    m->conf = *conf;
    m->fd = conf->fd;
    metrics_resolve(conf, m->ix);
    return m;
}

/* ---- the thread ---- */

void hs_http_told(struct hs_http *m)
{
    hs_wake_post(&m->wake);
}

/* Until a connection has something for us, or we for a listener. */
static void wait(struct hs_http *m)
{
    int server_fd = MHD_get_daemon_info(m->server, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    MHD_UNSIGNED_LONG_LONG server_ms;
    int64_t left_ms = stream_due_ms(m) - hs_clock().mono.ms;
    if (MHD_get_timeout(m->server, &server_ms) == MHD_YES && (int64_t)server_ms < left_ms)
        left_ms = (int64_t)server_ms;
    if (stream_has_listeners(m)) /* otherwise, no event need wake this thread */
        hs_doze_begin(&m->wake.doze);
    if (left_ms > 0 && !stream_has_news(m) && !atomic_load(&m->stop) && !atomic_load(&m->renew)) {
        struct pollfd fds[] = {{.fd = server_fd, .events = POLLIN},
                               {.fd = m->wake.fd, .events = POLLIN}};
        hs_retry_poll(fds, 2, (int)left_ms);
    }
    hs_doze_end(&m->wake.doze);
    hs_wake_clear(&m->wake);
}

/* NULL: errno says why. */
static struct MHD_Daemon *serve(struct hs_http *m, int fd)
{
    const struct https_keys *k = &m->keys;
    struct MHD_OptionItem tls[] = {
        {MHD_OPTION_HTTPS_MEM_CERT, 0, k->cert},
        {MHD_OPTION_HTTPS_MEM_KEY, 0, k->key},
        {k->password != NULL ? MHD_OPTION_HTTPS_KEY_PASSWORD : MHD_OPTION_END, 0, k->password},
        {MHD_OPTION_END, 0, NULL},
    };
    const struct MHD_OptionItem *more = k->cert != NULL ? tls : &tls[3];
    unsigned flags =
        MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | (k->cert != NULL ? MHD_USE_TLS : 0U);
    return MHD_start_daemon(
        flags, 0, NULL, NULL, http_answer, m, MHD_OPTION_LISTEN_SOCKET, fd,
        MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS_MAX, MHD_OPTION_NOTIFY_CONNECTION,
        limits_track, &m->limits, MHD_OPTION_NOTIFY_COMPLETED, listings_end_request, m,
        MHD_OPTION_URI_LOG_CALLBACK, limits_check_url, m, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        (size_t)REQUEST_MAX, MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)IDLE_S, MHD_OPTION_ARRAY,
        more, MHD_OPTION_END);
}

void hs_http_renew(struct hs_http *m)
{
    atomic_store(&m->renew, true);
    hs_wake_force(&m->wake);
}

/* CONFIG SET may have named other files than the start did. */
static bool load_keys(const struct hs_http *m, struct https_keys *out)
{
    const struct hs_published *view = hs_snapshot_begin(m->conf.snapshot, m->conf.reader);
    hs_published_keep(view);
    hs_snapshot_end(m->conf.snapshot, m->conf.reader);
    bool ok = https_load(&view->conf, out);
    hs_published_drop(view);
    return ok;
}

/* The library takes keys only when it starts: another one starts on the same socket, and who is
 * connected connects again. If it cannot, all stays as it was: while certificates are exchanged
 * there may be a new one with the old one's key. */
static void renew(struct hs_http *m)
{
    struct MHD_Daemon *before = m->server, *after = NULL;
    struct https_keys old = m->keys, fresh;
    if (!m->conf.conf->metrics_tls ||
        (m->conf.tls != NULL && hs_tls_active_dates(m->conf.tls).has_waiting) ||
        !load_keys(m, &fresh))
        return;
    m->keys = fresh;
    int fd = fcntl(MHD_get_daemon_info(before, MHD_DAEMON_INFO_LISTEN_FD)->listen_fd,
                   F_DUPFD_CLOEXEC, 0);
    if (fd >= 0)
        after = serve(m, fd); /* which closes it if it fails */
    if (after == NULL) {
        hs_log(HS_LOG_WARNING, "The metrics port keeps its old certificate: %s.",
               fd < 0 ? strerror(errno) : "the new one and its key were refused");
        m->keys = old;
        https_free(&fresh);
        return;
    }
    m->server = after;
    close(MHD_quiesce_daemon(before));
    stream_end(m);
    listings_go_on(m, true);
    MHD_stop_daemon(before);
    https_free(&old);
}

int hs_http_start(struct hs_http *m)
{
    access_warn(m->conf.conf);
    if (!https_load(m->conf.conf, &m->keys))
        return -EINVAL;
    m->server = serve(m, m->fd);
    if (m->server == NULL)
        return errno != 0 ? -errno : -ENOMEM;
    m->fd = -1;
    return 0;
}

/* The library does not report a failed accept(). The connection then stays in the queue, and would
 * end every wait at once. */
static void run_server(struct hs_http *m)
{
    errno = 0;
    MHD_run(m->server);
    int err = errno;
    if (err != EMFILE && err != ENFILE && err != ENOBUFS && err != ENOMEM && err != EPERM &&
        err != ENOSYS)
        return;
    struct pollfd listener = {
        .fd = MHD_get_daemon_info(m->server, MHD_DAEMON_INFO_LISTEN_FD)->listen_fd,
        .events = POLLIN};
    if (hs_retry_poll(&listener, 1, 0) > 0)
        hs_retry_pause("accept connections on metrics-port", err, -1);
}

void hs_http_run(struct hs_http *m)
{
    while (!atomic_load(&m->stop)) {
        if (atomic_exchange(&m->renew, false))
            renew(m);
        stream_go_on(m);
        listings_go_on(m, false);
        m->limits.has_closed = false;
        run_server(m);
        /* At its connection limit the library stops accepting, and resumes only in its next run. */
        if (!m->limits.has_closed)
            wait(m);
    }
    stream_end(m);
    listings_go_on(m, true);
}

void hs_http_stop(struct hs_http *m)
{
    atomic_store(&m->stop, true);
    hs_wake_force(&m->wake);
}

void hs_http_destroy(struct hs_http *m)
{
    if (m == NULL)
        return;
    if (m->server != NULL)
        MHD_stop_daemon(m->server);
    metrics_forget(m);
    hs_view_cache_destroy(m->view_cache);
    hs_renderer_destroy(m->renderer);
    https_free(&m->keys);
    if (m->fd >= 0)
        close(m->fd);
    hs_wake_fini(&m->wake);
    hs_free(m);
}
