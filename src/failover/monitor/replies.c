/* replies.c - what a server's replies mean. Only CLUSTER NODES has to succeed. */
#include "monitor_int.h"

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

static void take_config(struct hs_monitor *m, struct source *s, const struct hs_reply *r)
{
    uint64_t ms;
    if (hs_reply_starts(r, "NOPERM") || hs_reply_starts(r, "ERR unknown")) {
        hs_reply_quote(r, m->settings.config_error);
        m->settings.denied_at = m->now.mono;
    }
    if (!hs_text_number(hs_setting_find(r, "cluster-node-timeout"), UINT64_MAX, &ms))
        return;
    s->facts.node_timeout_ms = ms > INT32_MAX ? INT32_MAX : (uint32_t)ms;
    s->facts.allows_partial_coverage =
        hs_text_is(hs_setting_find(r, "cluster-require-full-coverage"), "no");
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
    if (hs_reply_starts(r, "NOAUTH") && m->own.conf.guard_auth_pass[0] != '\0' &&
        s->session.login_error[0] == '\0')
        source_fail(s, true, "it requires a password, but guard-auth-networks does not include %s",
                    s->ip);
    else
        s->is_refusal =
            hs_session_explain(&s->session, r, "CLUSTER NODES",
                               "+cluster|nodes, or +cluster on Redis 6", s->why, sizeof(s->why));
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
    case ASK_AUTH:
        break;
    case ASK_INFO:
        s->facts.info = hs_info_server(reply);
        break;
    case ASK_CONFIG:
        take_config(m, s, reply);
        break;
    case ASK_TLS_CLUSTER:
        s->facts.lists_plain_ports = s->facts.info.redis_version != 0 &&
                                     s->facts.info.redis_version < 702 &&
                                     hs_text_is(hs_setting_find(reply, "tls-cluster"), "no");
        break;
    case ASK_SHARDS:
        take_shards(m, reply);
        break;
    case ASK_NODES:
        return take_nodes(m, s, reply, view);
    }
    return OUTCOME_NONE;
}
