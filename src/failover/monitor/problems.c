/* problems.c - the status: what is wrong, in sentences that name the remedy.
 *
 * The list is rebuilt from the state each time. A sentence holds no age or count that drifts, so a
 * problem is logged once, when it appears.
 */
#include "monitor_int.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum {
    SEEDS_SHOWN = 4,
    REFUSAL_SHOWN_MS = 10000,
    SETTLE_MS = 5000, /* before a small panel is a problem */
};

__attribute__((format(printf, 3, 4))) static void add(struct hs_monitor_status *status,
                                                      bool is_blocking, const char *fmt, ...)
{
    if (status->problems_n == HS_MONITOR_PROBLEMS_MAX)
        return;
    struct hs_monitor_problem *p = &status->problems[status->problems_n++];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(p->text, sizeof(p->text), fmt, ap);
    va_end(ap);
    p->is_blocking = is_blocking;
}

static void name_seed(const struct source *s, char out[ADDRESS_LEN])
{
    hs_endpoint_text(s->seed->name, s->seed->port, out);
}

static void add_disagreement(const struct hs_monitor *m, struct hs_monitor_status *status)
{
    const struct source *first = NULL;
    char one[ADDRESS_LEN], other[ADDRESS_LEN];
    for (const struct source *s = &m->sources[SEATS]; s < &m->sources[m->sources_n]; s++) {
        if (!source_has_other_cluster(s))
            continue;
        first = first != NULL ? first : s;
        if (first == s || view_relation(first->view, s->view) == RELATION_SAME)
            continue;
        name_seed(first, one);
        name_seed(s, other);
        add(status, true,
            "The seeds %s and %s belong to different clusters, so neither is monitored. Remove the "
            "wrong address from 'monitor' and restart this node.",
            one, other);
        return;
    }
}

static void add_seeds(const struct hs_monitor *m, struct hs_monitor_status *status,
                      bool is_blocking)
{
    char name[ADDRESS_LEN];
    uint32_t shown = 0;
    for (const struct source *s = &m->sources[SEATS]; s < &m->sources[m->sources_n]; s++) {
        if (s->why[0] == '\0' || shown++ >= SEEDS_SHOWN)
            continue;
        name_seed(s, name);
        if (!source_has_other_cluster(s))
            add(status, is_blocking, "Cannot use the seed %s: %s.", name, s->why);
        else if (m->state == HS_MONITOR_FOLLOWING)
            add(status, is_blocking,
                "The seed %s belongs to another cluster and is ignored. Correct 'monitor'. To "
                "monitor that cluster instead, stop this node and delete %s.",
                name, m->wiring.state_file);
        else
            add(status, is_blocking,
                "The seed %s belongs to another cluster. If that cluster replaces the monitored "
                "one and this message stays, restart this node. Otherwise correct 'monitor'.",
                name);
    }
}

static void add_access(const struct hs_monitor *m, struct hs_monitor_status *status)
{
    const struct panel *p = &m->panel;
    bool is_thin = m->views_n < 2 && m->shard_members_n >= VIEWS_ENOUGH &&
                   monitor_since(m, m->found_at) > SETTLE_MS;
    bool lacks_tls_ports = false;
    for (const struct source *s = &m->sources[SEATS]; s < &m->sources[m->sources_n]; s++)
        lacks_tls_ports = lacks_tls_ports || (s->is_ours && s->facts.lists_plain_ports);
    if (lacks_tls_ports && m->uses_tls)
        add(status, false,
            "Without tls-cluster, Redis before 7.2 lists only its plain ports, and the "
            "password is not sent there. Set 'tls-cluster yes' on the servers, or give 'monitor' a "
            "plain port.");
    else if (monitor_since(m, p->refused_at) < REFUSAL_SHOWN_MS)
        add(status, false, "Cannot poll the server %s.", p->why);
    else if (is_thin)
        add(status, false,
            "Only one server answers, so its view cannot be cross-checked. Make the "
            "addresses in CLUSTER NODES reachable from this node.");
    for (uint32_t i = 0; i < m->sources_n; i++) {
        const struct source *s = &m->sources[i];
        if (s->is_ours && s->session.login_error[0] != '\0') {
            add(status, false,
                "A server refused the login (%s), but answers without it. Check guard-auth-user "
                "and guard-auth-pass.",
                s->session.login_error);
            break;
        }
    }
    if (m->settings.node_timeout_ms == 0 && m->settings.config_error[0] != '\0')
        add(status, false,
            "The servers refuse CONFIG GET (%s), so this node's cluster-node-timeout of %" PRIu32
            " ms is assumed. Give the user +config|get, or set the servers' value here.",
            m->settings.config_error, m->own.conf.node_timeout_ms);
}

static bool is_seed(const struct hs_monitor *m, const struct foreigner *f)
{
    for (const struct source *s = &m->sources[SEATS]; s < &m->sources[m->sources_n]; s++)
        if (source_has_other_cluster(s) && s->port == f->port && strcmp(s->ip, f->ip) == 0)
            return true;
    return false;
}

static void add_foreigners(const struct hs_monitor *m, struct hs_monitor_status *status)
{
    char address[ADDRESS_LEN];
    for (const struct foreigner *f = m->foreigners; f < m->foreigners + m->foreigners_n; f++) {
        if (f->member.hex[0] == '\0' || is_seed(m, f))
            continue;
        hs_endpoint_text(f->ip, f->port, address);
        add(status, false,
            "%s was the address of node %.*s, but now belongs to a server of another cluster, "
            "which is ignored. If the node is gone, remove it with CLUSTER FORGET.",
            address, HS_ID_LEN, f->member.hex);
    }
}

static void list_problems(const struct hs_monitor *m, struct hs_monitor_status *status)
{
    bool is_following = m->state == HS_MONITOR_FOLLOWING;
    if (m->state == HS_MONITOR_AMBIGUOUS)
        add_disagreement(m, status);
    if (m->state == HS_MONITOR_LOST)
        add(status, true,
            "No server of the monitored cluster answers, so the topology shown is "
            "the last one known. Check the servers and the network.");
    add_seeds(m, status, !is_following);
    if (!is_following && monitor_since(m, m->panel.refused_at) < REFUSAL_SHOWN_MS)
        add(status, true, "Cannot poll the server %s.", m->panel.why);
    if (!is_following && status->problems_n == 0)
        add(status, true, "Waiting for the first replies from the servers.");
    if (is_following)
        add_access(m, status);
    if (m->file.error != 0)
        add(status, false,
            "Cannot write %s (%s). After a restart this node will depend on its seeds.",
            m->wiring.state_file, strerror(-m->file.error));
    add_foreigners(m, status);
}

/* Problems that alternate, such as refusals by several servers, are logged once in a while. */
static bool is_news(struct hs_monitor *m, const struct hs_monitor_problem *p)
{
    struct logged *oldest = m->logged;
    for (struct logged *l = m->logged; l < m->logged + LOGGED_MAX; l++) {
        if (strcmp(l->text, p->text) == 0) {
            bool has_returned = monitor_since(m, l->seen_at) > REFUSAL_SHOWN_MS;
            l->seen_at = m->now.mono;
            return has_returned;
        }
        oldest = l->seen_at.ms < oldest->seen_at.ms ? l : oldest;
    }
    if (monitor_since(m, oldest->seen_at) <= REFUSAL_SHOWN_MS)
        return false;
    memcpy(oldest->text, p->text, sizeof(oldest->text));
    oldest->seen_at = m->now.mono;
    return true;
}

void problems_update(struct hs_monitor *m)
{
    bool has_cluster = m->state == HS_MONITOR_FOLLOWING || m->state == HS_MONITOR_LOST;
    struct hs_monitor_status status = {
        .state = m->state,
        .views_n = m->state == HS_MONITOR_FOLLOWING ? m->views_n : 0,
        .nodes_n = has_cluster ? m->known->topo->nodes_n : 0,
        .foreign_n = m->foreigners_n,
    };
    memcpy(status.source, m->answered_by, sizeof(status.source));
    list_problems(m, &status);
    bool is_starting = !has_cluster && monitor_since(m, m->started_at) < 1000;
    for (uint32_t i = 0; i < status.problems_n && !is_starting; i++)
        if (is_news(m, &status.problems[i]))
            hs_log(HS_LOG_WARNING, "Monitor: %s", status.problems[i].text);
    hs_lock_take(m->shared.lock);
    m->shared.status = status;
    hs_lock_release(m->shared.lock);
}
