/* replies.c - what a server's replies mean. Only CLUSTER NODES has to succeed. */
#include "monitor_int.h"

#include "hearsay/server_text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void source_fail(struct source *s, bool is_refusal, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(s->why, sizeof(s->why), fmt, ap);
    va_end(ap);
    s->is_refusal = is_refusal;
}

static bool contains(const struct hs_reply *r, const char *text)
{
    return memmem(r->text, r->n, text, strlen(text)) != NULL;
}

/* An error as printable text. "unknown command" repeats the arguments, which may be a password. */
static void quote(const struct hs_reply *r, char *out, size_t out_n)
{
    static const char unknown[] = "ERR unknown command";
    size_t n = hs_reply_starts(r, unknown) ? strlen(unknown) : r->n;
    n = n < out_n ? n : out_n - 1;
    for (size_t i = 0; i < n; i++)
        out[i] = (char)(r->text[i] >= ' ' && r->text[i] <= '~' ? r->text[i] : '?');
    out[n > 0 && out[n - 1] == '.' ? n - 1 : n] = '\0';
}

static void take_info(struct session *session, const struct hs_reply *r)
{
    struct hs_arg text = hs_text_lines(r), version = hs_info_find(text, "redis_version");
    session->is_hearsayd = hs_info_find(text, "hearsay_version").n > 0;
    session->has_zones = hs_info_find(text, "availability_zone").n > 0;
    session->is_before_7_2 = hs_text_starts(version, "6.") || hs_text_starts(version, "7.0.");
}

static uint32_t milliseconds(const struct hs_reply *r)
{
    uint64_t ms = 0;
    hs_text_number(hs_text_lines(r), UINT64_MAX, &ms);
    return ms > INT32_MAX ? INT32_MAX : (uint32_t)ms;
}

static void take_config(struct hs_monitor *m, struct source *s, struct hs_reply r)
{
    struct settings *settings = &m->settings;
    struct hs_reply name, value;
    if (hs_reply_starts(&r, "NOPERM") || hs_reply_starts(&r, "ERR unknown")) {
        quote(&r, settings->config_error, sizeof(settings->config_error));
        settings->denied_at = m->now.mono;
    }
    while (hs_reply_shift(&r, &name) && hs_reply_shift(&r, &value)) {
        if (hs_reply_equals(&name, "cluster-node-timeout"))
            s->session.node_timeout_ms = milliseconds(&value);
        if (hs_reply_equals(&name, "cluster-require-full-coverage"))
            s->session.allows_partial_coverage = hs_reply_equals(&value, "no");
    }
}

static void take_shards(struct hs_monitor *m, const struct hs_reply *r)
{
    struct view *zones = r->type == HS_REPLY_ARRAY ? view_zones(*r, m->own.conf.nodes_max) : NULL;
    if (zones == NULL)
        return;
    view_destroy(m->settings.zones);
    m->settings.zones = zones;
    m->is_stale = true;
}

static void explain_error(const struct hs_monitor *m, struct source *s, const struct hs_reply *r)
{
    char error[WHY_LEN / 2];
    bool needs_login = hs_reply_starts(r, "NOAUTH");
    quote(r, error, sizeof(error));
    if (s->session.login_error[0] != '\0' && (needs_login || hs_reply_starts(r, "NOPERM")))
        source_fail(s, true,
                    "the login was refused (%s). Check guard-auth-user and guard-auth-pass",
                    s->session.login_error);
    else if (needs_login && m->own.conf.guard_auth_pass[0] != '\0')
        source_fail(s, true, "it requires a password, but guard-auth-networks does not include %s",
                    s->ip);
    else if (needs_login)
        source_fail(s, true,
                    "it requires a password. Set guard-auth-pass, and guard-auth-user if "
                    "the servers use ACLs");
    else if (hs_reply_starts(r, "NOPERM"))
        source_fail(s, true,
                    "CLUSTER NODES was denied (%s). Give the user +cluster|nodes, or "
                    "+cluster on Redis 6",
                    error);
    else if (contains(r, "cluster support disabled"))
        source_fail(s, true,
                    "it is not in cluster mode. Point 'monitor' at a server with "
                    "'cluster-enabled yes'");
    else
        source_fail(s, false, "CLUSTER NODES failed (%s)", error);
}

static enum outcome take_nodes(struct hs_monitor *m, struct source *s, const struct hs_reply *r,
                               struct view **view)
{
    char why[VIEW_WHY_LEN] = "not a string";
    struct view *v = NULL;
    if (r->type == HS_REPLY_ERROR) {
        explain_error(m, s, r);
        return OUTCOME_FAILED;
    }
    if (r->is_cut)
        snprintf(why, sizeof(why), "longer than cluster-nodes-max allows");
    else if (r->type == HS_REPLY_BULK)
        v = view_parse(r->text, r->n, m->own.conf.nodes_max, why);
    if (v == NULL || v->self == HS_TOPO_NONE) {
        source_fail(s, true, "its reply to CLUSTER NODES is unusable (%s)",
                    v == NULL ? why : "no 'myself' flag");
        view_destroy(v);
        return OUTCOME_FAILED;
    }
    struct hs_topo_node *self = &v->topo->nodes[v->self];
    /* A server learns its own IP address only from other servers. */
    if (self->ip[0] == '\0')
        memcpy(self->ip, s->ip, sizeof(self->ip));
    v->asked_at = s->asked_at;
    *view = v;
    return OUTCOME_VIEW;
}

enum outcome replies_take(struct hs_monitor *m, struct source *s, enum request request,
                          const struct hs_reply *reply, struct view **view)
{
    switch (request) {
    case ASK_PING:
        break;
    case ASK_AUTH:
        if (reply->type == HS_REPLY_ERROR)
            quote(reply, s->session.login_error, sizeof(s->session.login_error));
        break;
    case ASK_INFO:
        take_info(&s->session, reply);
        break;
    case ASK_CONFIG:
        take_config(m, s, *reply);
        break;
    case ASK_TLS_CLUSTER:
        s->session.lists_plain_ports = s->session.is_before_7_2 && contains(reply, "\r\nno\r\n");
        break;
    case ASK_SHARDS:
        take_shards(m, reply);
        break;
    case ASK_NODES:
        return take_nodes(m, s, reply, view);
    }
    return OUTCOME_NONE;
}
