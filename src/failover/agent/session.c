/* session.c - connects to a local server, and logs in. */
#include "session.h"

#include "sockets.h"

#include "hearsay/published.h"
#include "hearsay/retry.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

enum {
    REPLY_MAX = 8 << 20, /* CLUSTER NODES of the largest cluster */
    GREETING_MS = 2000,  /* a plain port may never answer a TLS handshake */
};

void session_init(struct session *s, struct server *server)
{
    const struct hs_agent_conf *conf = &server->agent->conf;
    s->server = server;
    s->uses_tls = conf->tls != NULL && conf->conf->tls_cluster;
    hs_session_init(&s->conn, REPLY_MAX);
}

bool session_complain(struct session *s, const char *fmt, ...)
{
    char text[SESSION_PROBLEM_LEN];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    if (strcmp(text, s->problem) != 0 && !atomic_load(&s->server->agent->is_stopped))
        hs_log(HS_LOG_WARNING, "Agent: the server on port %u %s.", s->server->port, text);
    memcpy(s->problem, text, sizeof(text));
    return false;
}

/* False at the deadline, and when the agent stops. */
static bool await(struct session *s)
{
    struct hs_wake *wake = &s->server->observer.wake;
    struct pollfd fds[2] = {{s->conn.transport.fd, hs_transport_events(&s->conn.transport), 0},
                            {wake->fd, POLLIN, 0}};
    while (fds[0].revents == 0) {
        int64_t left = hs_min(s->deadline - hs_clock().mono.ms, INT32_MAX);
        if (left <= 0 || atomic_load(&s->server->agent->is_stopped))
            return false;
        hs_retry_poll(fds, 2, (int)left);
        if (fds[1].revents != 0)
            hs_wake_clear(wake);
    }
    return true;
}

/* For the health report. `r` is NULL if no reply came. */
static void note_reply(struct server *s, const struct hs_reply *r)
{
    bool is_busy = r != NULL && hs_reply_is_busy(r);
    atomic_store(&s->asked_at, 0);
    if (!is_busy && s->error[0] == '\0')
        return;
    hs_lock_take(s->agent->lock);
    snprintf(s->error, sizeof(s->error), "%.*s", is_busy ? (int)r->n : 0, is_busy ? r->text : "");
    hs_lock_release(s->agent->lock);
}

static bool receive(struct session *s, struct hs_reply *reply)
{
    struct hs_session_request q;
    atomic_store(&s->server->asked_at, hs_clock().mono.ms);
    int got = hs_transport_flush(&s->conn.transport) == 0 ? 0 : -1;
    while (got == 0 && await(s))
        got = hs_session_next(&s->conn, &q, reply);
    note_reply(s->server, got > 0 ? reply : NULL);
    return got > 0;
}

bool session_call(struct session *s, const char *const *words, size_t n, struct hs_reply *reply)
{
    return hs_session_ask(&s->conn, 0, words, n) && receive(s, reply);
}

bool session_open(struct session *s)
{
    const struct hs_agent *a = s->server->agent;
    struct hs_reply reply;
    int err = sockets_listener(s->server->port, s->known_ip, &s->strangers, &s->listener);
    if (err == -ECONNREFUSED && s->known_ip[0] == '\0')
        s->strangers.n = 0; /* the state file may be outdated */
    if (err == -ECONNREFUSED)
        return session_complain(s, "is not running: nothing listens there in this network "
                                   "namespace");
    if (err != 0) /* the kernel lacks sock_diag */
        snprintf(s->listener.ip, sizeof(s->listener.ip), "127.0.0.1");
    s->deadline = hs_clock().mono.ms + GREETING_MS;
    struct hs_transport_conf to = {.ip = s->listener.ip,
                                   .port = s->server->port,
                                   .tls = s->uses_tls ? a->conf.tls : NULL,
                                   .priority = a->fence != NULL ? RULESET_OWN_PRIORITY : 0,
                                   .source_port = a->fence != NULL ? fence_own_port(a->fence) : 0};
    err = hs_transport_dial(&s->conn.transport, &to);
    if (err != 0)
        return session_complain(s, "is unreachable at %s: %s", s->listener.ip, strerror(-err));
    /* No password is sent before the port has shown whether it expects TLS. */
    if (SESSION_CALL(s, &reply, "PING")) {
        s->deadline = INT64_MAX;
        return true;
    }
    s->uses_tls = !s->uses_tls && a->conf.tls != NULL;
    return session_complain(s, "does not answer%s",
                            a->conf.tls != NULL
                                ? ""
                                : ". If it expects TLS, set tls-cert-file, tls-key-file and "
                                  "tls-ca-cert-file");
}

bool session_log_in(struct session *s)
{
    const struct hs_agent_conf *conf = &s->server->agent->conf;
    uint32_t reader = conf->reader + 1 + s->server->ix;
    struct hs_reply reply;
    const struct hs_published *view = hs_snapshot_begin(conf->snapshot, reader);
    const struct hs_conf *c = view != NULL ? &view->conf : conf->conf;
    bool is_allowed = hs_conf_guard_auth_allows(c, s->listener.ip);
    bool has_login = c->guard_auth_user[0] != '\0' || c->guard_auth_pass[0] != '\0';
    bool is_sent =
        is_allowed && hs_session_log_in(&s->conn, 0, c->guard_auth_user, c->guard_auth_pass);
    hs_snapshot_end(conf->snapshot, reader);
    if (has_login && !is_allowed)
        return session_complain(s, "is at %s, which guard-auth-networks does not list",
                                s->listener.ip);
    /* Like the guards, the agent goes on after a refusal: the server may need no password yet. */
    return !is_sent || receive(s, &reply);
}
