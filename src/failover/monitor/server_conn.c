/* server_conn.c - the conversation with one server: connect, log in, poll, time out.
 *
 * Requests are pipelined, and CLUSTER NODES always comes last, so its reply ends a poll.
 *
 * With a certificate, the monitor tries TLS first. It never falls back to plain text once TLS has
 * worked, or with both tls-cluster and a password. Redis before 7.2 without tls-cluster lists only
 * plain ports, which the monitor uses only without a password.
 *
 * Before it sends the password in plain text to an address that no server vouches for, the monitor
 * checks the node ID on the bus port. That check prevents accidents, not attacks.
 *
 * A reply is refused above cluster-nodes-max nodes, or above 2 MiB plus 1 KiB per allowed node.
 */
#include "monitor_int.h"

#include <errno.h>
#include <string.h>

enum {
    TIMEOUT_MS = 2000, /* of one poll, including the connection */
    CONFIG_MS = 5000,  /* between two CONFIG GET on one connection */
    DENIED_MS = 30000, /* after a denial, which the server records in its ACL log */
    ZONES_MS = 60000,
};

void source_close(struct source *s)
{
    hs_session_close(&s->session);
    view_destroy(s->view);
    s->view = NULL;
    s->is_ours = s->is_wanted = s->is_urgent = false;
    s->state = SOURCE_CLOSED;
}

bool source_sends_password(const struct hs_monitor *m, const char *ip)
{
    return m->own.conf.guard_auth_pass[0] != '\0' && hs_conf_guard_auth_allows(&m->own.conf, ip);
}

static void explain_verification(struct source *s, const char *reason)
{
    source_fail(s, false, "its bus port did not confirm the node ID (%s), so no password was sent",
                reason);
}

/* True if err is no error. */
static bool check(const struct hs_monitor *m, struct source *s, int err)
{
    bool is_new = s->view == NULL && s->session.transport.state >= HS_TRANSPORT_HANDSHAKING;
    bool is_plain_fallback = s->tries_plain && hs_session_is_pending(&s->session, ASK_PING);
    if (err >= 0)
        return true;
    if (is_plain_fallback && s->why[0] != '\0')
        return false; /* why TLS failed is more useful */
    if (s->state == SOURCE_VERIFYING)
        explain_verification(s, strerror(-err));
    else if (err == -EPROTO && s->session.transport.tls != NULL)
        source_fail(s, true, "TLS failed: %s", hs_tls_why(s->session.transport.tls));
    else if (is_new && s->session.transport.state == HS_TRANSPORT_HANDSHAKING)
        source_fail(s, false, "no TLS handshake (%s); the server is stalled, or does not use TLS",
                    strerror(-err));
    else if (is_new && m->wiring.tls == NULL && (err == -ECONNRESET || err == -EBADMSG))
        source_fail(s, false,
                    "no valid reply. If this port uses TLS, set tls-cert-file, "
                    "tls-key-file and tls-ca-cert-file");
    else if (err == -ETIMEDOUT)
        source_fail(s, false, "no reply within %d ms", TIMEOUT_MS);
    else
        source_fail(s, false, "%s", strerror(-err));
    return false;
}

static void ask_for_view(struct hs_monitor *m, struct source *s)
{
    struct settings *settings = &m->settings;
    if (monitor_since(m, s->facts.config_at) >= CONFIG_MS &&
        monitor_since(m, settings->denied_at) >= DENIED_MS) {
        s->facts.config_at = m->now.mono;
        HS_SESSION_ASK(&s->session, ASK_CONFIG, "CONFIG", "GET", "cluster-*");
    }
    if (s->facts.info.has_zone && s->is_ours && monitor_since(m, settings->zones_at) >= ZONES_MS) {
        settings->zones_at = m->now.mono;
        HS_SESSION_ASK(&s->session, ASK_SHARDS, "CLUSTER", "SHARDS");
    }
    HS_SESSION_ASK(&s->session, ASK_NODES, "CLUSTER", "NODES");
}

static void log_in(struct hs_monitor *m, struct source *s)
{
    const struct hs_conf *c = &m->own.conf;
    if (source_sends_password(m, s->ip))
        hs_session_log_in(&s->session, ASK_AUTH, c->guard_auth_user, c->guard_auth_pass);
    HS_SESSION_ASK(&s->session, ASK_INFO, "INFO", "server");
    if (s->is_tls && s->seed != NULL && monitor_since(m, m->settings.denied_at) >= DENIED_MS)
        HS_SESSION_ASK(&s->session, ASK_TLS_CLUSTER, "CONFIG", "GET", "tls-cluster");
    ask_for_view(m, s);
}

static bool dial(struct hs_monitor *m, struct source *s, uint16_t port, struct hs_tls *tls)
{
    struct hs_transport_conf to = {
        .ip = s->ip, .port = port, .tls = tls, .source_ip = m->own.conf.bind_source_addr};
    return check(m, s, hs_transport_dial(&s->session.transport, &to));
}

static bool dial_client_port(struct hs_monitor *m, struct source *s)
{
    s->state = SOURCE_ASKING;
    /* A TLS port must not get the password in plain text: first the server has to speak RESP. */
    if (s->tries_plain)
        HS_SESSION_ASK(&s->session, ASK_PING, "PING");
    else
        log_in(m, s);
    return dial(m, s, s->port, s->is_tls ? m->wiring.tls : NULL);
}

/* Every server answers a PING from an unknown node with a PONG, and does not remember it. */
static bool dial_bus_port(struct hs_monitor *m, struct source *s, uint16_t cport)
{
    struct hs_hdr h = {.myip = "", .flags = HS_NODE_MASTER, .state = 1};
    uint8_t ping[HS_HDR_LEN];
    memset(h.sender.hex, '0', sizeof(h.sender.hex));
    hs_wire_build_hdr(ping, &h);
    hs_wire_finish(ping, HS_MSG_PING, 0, 0, HS_HDR_LEN);
    hs_transport_put(&s->session.transport, ping, sizeof(ping));
    s->state = SOURCE_VERIFYING;
    return dial(m, s, cport, NULL);
}

bool source_open(struct hs_monitor *m, struct source *s, uint16_t verify_cport)
{
    HS_ASSERT(s->state == SOURCE_CLOSED);
    s->facts = (struct facts){0};
    s->opened_at = s->asked_at = m->now.mono;
    return verify_cport != 0 ? dial_bus_port(m, s, verify_cport) : dial_client_port(m, s);
}

bool source_poll(struct hs_monitor *m, struct source *s)
{
    HS_ASSERT(s->state == SOURCE_IDLE);
    s->state = SOURCE_ASKING;
    s->asked_at = m->now.mono;
    s->is_wanted = s->is_urgent = false;
    ask_for_view(m, s);
    return check(m, s, hs_transport_flush(&s->session.transport));
}

/* The sender's ID is in the first bytes of the PONG, which arrive in one segment. */
static bool read_pong(struct hs_monitor *m, struct source *s)
{
    uint8_t pong[HS_TLS_RECORD_MAX]; /* unread bytes would turn the close into a reset */
    int n = hs_transport_read(&s->session.transport, pong, sizeof(pong));
    if (n <= 0 && !s->session.transport.has_fin)
        return check(m, s, n);
    if (n < HS_OFF_SENDER + HS_ID_LEN || memcmp(pong + HS_OFF_SENDER, s->id.hex, HS_ID_LEN) != 0) {
        explain_verification(s, "another program or node answers");
        return false;
    }
    hs_session_close(&s->session);
    return dial_client_port(m, s);
}

static enum outcome read_replies(struct hs_monitor *m, struct source *s, struct view **view)
{
    struct hs_session_request q;
    struct hs_reply reply;
    int got;
    while ((got = hs_session_next(&s->session, &q, &reply)) > 0 && q.kind != HS_SESSION_UNASKED) {
        if (q.kind == ASK_PING)
            log_in(m, s);
        enum outcome outcome = replies_take(m, s, (enum request)q.kind, &reply, view);
        if (outcome == OUTCOME_VIEW)
            s->state = SOURCE_IDLE;
        if (outcome != OUTCOME_NONE)
            return outcome;
    }
    return check(m, s, got > 0 ? -EBADMSG : got) ? OUTCOME_NONE : OUTCOME_FAILED;
}

static enum outcome handle(struct hs_monitor *m, struct source *s, struct view **view)
{
    if (s->state != SOURCE_VERIFYING || s->session.transport.state == HS_TRANSPORT_CONNECTING)
        return read_replies(m, s, view);
    return check(m, s, hs_transport_flush(&s->session.transport)) && read_pong(m, s)
               ? OUTCOME_NONE
               : OUTCOME_FAILED;
}

enum outcome source_step(struct hs_monitor *m, struct source *s, short revents, struct view **view)
{
    if (s->state == SOURCE_CLOSED)
        return OUTCOME_NONE;
    enum outcome outcome = revents != 0 ? handle(m, s, view) : OUTCOME_NONE;
    if (outcome != OUTCOME_NONE || s->state == SOURCE_IDLE ||
        monitor_since(m, s->asked_at) < TIMEOUT_MS)
        return outcome;
    check(m, s, -ETIMEDOUT);
    return OUTCOME_FAILED;
}
