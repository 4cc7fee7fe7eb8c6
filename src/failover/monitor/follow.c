/* follow.c - which cluster is monitored, and whether it answers.
 *
 *   SEARCHING <-> AMBIGUOUS      the seeds disagree, or agree again
 *   SEARCHING  -> FOLLOWING      the panel has delivered its first views
 *   FOLLOWING <-> LOST           no view for a while, or a view again
 *   LOST       -> SEARCHING      the seeds show that the cluster was recreated
 *
 * A cluster is identified by its node IDs, never by its addresses. While any member answers, no
 * other cluster is adopted, whatever the seeds say.
 *
 * After 3 s without an answer, the monitor raises +monitor-lost and keeps its snapshot. If the
 * seeds then agree on a new cluster at mostly the same addresses, the monitor follows that cluster
 * (+monitor-recreated). Numeric addresses can be reassigned, so a cluster at other addresses needs
 * more evidence.
 */
#include "monitor_int.h"

#include "hearsay/events.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    LOST_MS = 3000,
    SEEDS_WAIT_MS = 1000, /* for a seed that neither answers nor fails at start-up */
    PANEL_WAIT_MS = 500,  /* before a first snapshot is published from an incomplete panel */
    COMBINE_MS = 1000,    /* if only times have changed */
};

static void set_state(struct hs_monitor *m, enum hs_monitor_state state)
{
    m->is_stale = m->is_stale || m->state != state;
    m->state = state;
}

/* ---- one view ---- */

static void explain_other(struct source *s, const struct view *v, bool is_reset)
{
    if (is_reset)
        source_fail(s, false, "it was reset, and is no longer a member of the cluster");
    else if (v->topo->slots_assigned > 0)
        source_fail(s, false, "it belongs to another cluster");
    else if (s->facts.info.is_hearsayd)
        source_fail(s, false,
                    "it is a hearsayd node whose cluster has no slots. 'monitor' takes "
                    "the servers' addresses, and 'join' those of the guards");
    else
        source_fail(s, false, "it is not part of a cluster with slots yet");
}

static bool has_views(const struct hs_monitor *m, const struct source *except)
{
    for (uint32_t i = 0; i < m->sources_n; i++)
        if (m->sources[i].is_ours && &m->sources[i] != except)
            return true;
    return false;
}

/* A password that was meant for TLS is not sent to plain ports, even if no others are listed. */
static bool lists_tls_ports(const struct hs_monitor *m, const struct source *s)
{
    return s->is_tls && (!s->facts.lists_plain_ports || m->own.conf.guard_auth_pass[0] != '\0');
}

static void accept_view(struct hs_monitor *m, struct source *s, bool is_changed)
{
    /* A server lists the ports of the transport by which it is asked. */
    if (s->seed != NULL && !has_views(m, s))
        m->uses_tls = lists_tls_ports(m, s);
    m->has_news = m->has_news || is_changed || !s->is_ours;
    if (is_changed && s->is_ours)
        panel_confirm(m, s);
    s->is_ours = true;
    s->why[0] = '\0';
    foreign_gone(m, s->ip, s->port);
    hs_endpoint_text(s->ip, s->port, m->answered_by);
    if (m->state == HS_MONITOR_LOST) {
        char lasted[24];
        snprintf(lasted, sizeof(lasted), "%" PRId64, monitor_since(m, m->answered_at));
        const struct hs_log_field fields[] = {{"address", m->answered_by}, {"lasted_ms", lasted}};
        hs_events_tell_fields(m->wiring.watch, HS_EVENTS_MONITOR_LOST_OVER, fields, 2);
        hs_log(HS_LOG_NOTICE, "Monitor: the cluster answers again, at %s.", m->answered_by);
        set_state(m, HS_MONITOR_FOLLOWING);
    }
    m->answered_at = m->now.mono;
    if (m->found_at.ms == 0)
        m->found_at = m->now.mono;
}

bool follow_view(struct hs_monitor *m, struct source *s, struct view *v)
{
    bool is_changed = s->view == NULL || s->view->digest != v->digest;
    enum relation relation = m->known != NULL ? view_relation(m->known, v) : RELATION_FOREIGN;
    view_destroy(s->view);
    s->view = v;
    s->has_spoken_tls = s->has_spoken_tls || s->is_tls;
    monitor_count(m, HS_MONITOR_POLLS);
    if (relation == RELATION_SAME && s->seed == NULL &&
        memcmp(&v->topo->nodes[v->self].id, &s->id, sizeof(s->id)) != 0) {
        source_fail(s, false, "another member answers there now");
        address_doubt(m, &s->id);
        return false;
    }
    if (relation == RELATION_SAME) {
        accept_view(m, s, is_changed);
        return true;
    }
    s->is_ours = false;
    explain_other(s, v, relation == RELATION_RESET);
    if (m->known == NULL && v->topo->slots_assigned > 0)
        s->why[0] = '\0'; /* a candidate */
    if (m->known != NULL && relation == RELATION_FOREIGN) {
        monitor_count(m, HS_MONITOR_FOREIGN);
        foreign_seen(m, s, &v->topo->nodes[v->self].id);
    }
    m->is_stale = m->is_stale || is_changed;
    return s->seed != NULL;
}

/* ---- all views ---- */

static bool has_view_of(const struct view *const *views, uint32_t n, const struct view *v)
{
    for (uint32_t i = 0; i < n; i++)
        if (view_find(v, &views[i]->topo->nodes[views[i]->self].id) == v->self)
            return true;
    return false;
}

/* The median, so that one server with another value does not decide. */
static void choose_settings(struct hs_monitor *m)
{
    uint32_t sorted[SOURCES], n = 0, partial_n = 0;
    for (uint32_t i = 0; i < m->sources_n; i++) {
        const struct facts *facts = &m->sources[i].facts;
        if (!m->sources[i].is_ours || facts->node_timeout_ms == 0)
            continue;
        uint32_t at = n++;
        for (; at > 0 && sorted[at - 1] > facts->node_timeout_ms; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = facts->node_timeout_ms;
        partial_n += facts->allows_partial_coverage;
    }
    if (n == 0)
        return;
    m->settings.allows_partial_coverage = 2 * partial_n > n;
    if (m->settings.node_timeout_ms == sorted[n / 2])
        return;
    m->settings.node_timeout_ms = sorted[n / 2];
    m->settings.changes++;
    m->is_stale = true;
}

static void install(struct hs_monitor *m, struct view *combined)
{
    struct view *before = m->known;
    const struct hs_topo *t = combined->topo;
    m->known = combined;
    m->shard_members_n = 0;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        m->shard_members_n += view_is_in_shard(t, &t->nodes[i]);
    if (before != NULL)
        foreign_review(m, before);
    if (before == NULL || before->topo->nodes_n < t->nodes_n)
        m->settings.zones_at = (hs_mono){0};
    m->is_stale = m->is_stale || before == NULL || before->digest != combined->digest;
    view_destroy(before);
}

static void combine(struct hs_monitor *m)
{
    const struct view *views[VIEWS_MAX];
    uint32_t n = 0, sources_n = panel_needs_seeds(m) ? m->sources_n : SEATS;
    for (uint32_t i = 0; i < sources_n && n < VIEWS_MAX; i++) {
        const struct source *s = &m->sources[i];
        if (s->is_ours && lists_tls_ports(m, s) == m->uses_tls && !has_view_of(views, n, s->view))
            views[n++] = s->view;
    }
    m->has_news = false;
    m->combined_at = m->now.mono;
    m->views_n = n;
    struct view *combined =
        n > 0 ? view_combine(m->known, views, n, m->own.conf.nodes_max, m->now) : NULL;
    if (combined != NULL)
        install(m, combined);
    choose_settings(m);
}

/* ---- choosing a cluster ---- */

bool source_has_other_cluster(const struct source *s)
{
    return s->view != NULL && !s->is_ours && s->view->topo->slots_assigned > 0;
}

/* The first seed of the one cluster that all seeds with slots describe. */
static struct source *agreed_seed(struct hs_monitor *m, bool *is_ambiguous)
{
    struct source *first = NULL;
    *is_ambiguous = false;
    for (struct source *s = &m->sources[SEATS]; s < &m->sources[m->sources_n]; s++) {
        bool is_pending = s->view == NULL && s->why[0] == '\0';
        if (is_pending && monitor_since(m, m->started_at) < SEEDS_WAIT_MS)
            return NULL;
        if (!source_has_other_cluster(s))
            continue;
        if (first == NULL)
            first = s;
        else if (view_relation(first->view, s->view) != RELATION_SAME)
            *is_ambiguous = true;
    }
    return *is_ambiguous ? NULL : first;
}

static void adopt(struct hs_monitor *m, struct source *seed)
{
    const struct view *views[] = {seed->view};
    struct view *first = view_combine(NULL, views, 1, m->own.conf.nodes_max, m->now);
    if (first == NULL)
        return;
    install(m, first);
    for (struct source *s = seed; s < &m->sources[m->sources_n]; s++)
        if (source_has_other_cluster(s))
            accept_view(m, s, false);
}

/* A seed's numeric address may have been given to another cluster while the monitored one is only
 * unreachable. A name is different: it is how operators point at a cluster that has moved. */
static bool replaces(const struct hs_monitor *m, const struct source *seed, int64_t silent_ms)
{
    bool is_named = strcmp(seed->seed->name, seed->ip) != 0;
    bool is_only_remembered = m->found_at.ms == 0;
    return ((is_named || is_only_remembered) && silent_ms >= monitor_node_timeout_ms(m)) ||
           view_has_same_addresses(m->known, seed->view);
}

static void forget(struct hs_monitor *m, const struct source *seed)
{
    char address[ADDRESS_LEN], old_n[16], new_n[16];
    hs_endpoint_text(seed->ip, seed->port, address);
    snprintf(old_n, sizeof(old_n), "%" PRIu32, m->known->topo->nodes_n);
    snprintf(new_n, sizeof(new_n), "%" PRIu32, seed->view->topo->nodes_n);
    const struct hs_log_field fields[] = {
        {"address", address}, {"old_nodes", old_n}, {"new_nodes", new_n}};
    foreign_clear(m);
    hs_events_tell_fields(m->wiring.watch, HS_EVENTS_MONITOR_RECREATED, fields, 3);
    hs_log(HS_LOG_WARNING,
           "Monitor: the cluster was recreated. None of its %s nodes answers, and the seed %s "
           "belongs to a new cluster of %s nodes, which is monitored from now on.",
           old_n, address, new_n);
    if (m->state == HS_MONITOR_LOST)
        hs_events_tell_fields(m->wiring.watch, HS_EVENTS_MONITOR_LOST_OVER, fields, 1);
    monitor_count(m, HS_MONITOR_RECREATED);
    for (uint32_t i = 0; i < SEATS; i++)
        source_close(&m->sources[i]);
    view_destroy(m->known);
    m->known = NULL;
    m->found_at = (hs_mono){0};
    set_state(m, HS_MONITOR_SEARCHING);
}

static void lose(struct hs_monitor *m, int64_t silent_ms)
{
    char servers[16], silent[24];
    snprintf(servers, sizeof(servers), "%" PRIu32, m->known->topo->nodes_n);
    snprintf(silent, sizeof(silent), "%" PRId64, silent_ms);
    const struct hs_log_field fields[] = {
        {"servers", servers}, {"silent_ms", silent}, {"reason", m->sources[SEATS].why}};
    hs_events_tell_fields(m->wiring.watch, HS_EVENTS_MONITOR_LOST, fields, 3);
    set_state(m, HS_MONITOR_LOST);
}

static void handle_silence(struct hs_monitor *m)
{
    bool is_ambiguous;
    int64_t silent_ms = monitor_since(m, m->answered_at.ms != 0 ? m->answered_at : m->started_at);
    if (silent_ms < LOST_MS)
        return;
    if (m->state == HS_MONITOR_FOLLOWING)
        lose(m, silent_ms);
    const struct source *seed = agreed_seed(m, &is_ambiguous);
    if (seed != NULL && replaces(m, seed, silent_ms))
        forget(m, seed);
}

/* The seed may be the one stale server, so the first snapshot waits for the panel. */
static void finish_search(struct hs_monitor *m)
{
    uint32_t opened_n = 0, answered_n = 0;
    for (uint32_t i = 0; i < SEATS; i++) {
        opened_n += m->sources[i].state != SOURCE_CLOSED;
        answered_n += m->sources[i].is_ours;
    }
    if ((answered_n == 0 || answered_n < opened_n) && monitor_since(m, m->found_at) < PANEL_WAIT_MS)
        return;
    set_state(m, HS_MONITOR_FOLLOWING);
    hs_log(HS_LOG_NOTICE,
           "Monitor: following a cluster of %" PRIu32 " nodes and %" PRIu32
           " shards%s. The node timeout is %" PRIu32 " ms, from %s.",
           m->known->topo->nodes_n, m->known->topo->size, m->uses_tls ? " over TLS" : "",
           monitor_node_timeout_ms(m),
           m->settings.node_timeout_ms != 0 ? "the servers" : "this node's cluster-node-timeout");
}

void follow_step(struct hs_monitor *m)
{
    if (m->known != NULL)
        handle_silence(m);
    if (m->known == NULL) {
        bool is_ambiguous;
        struct source *seed = agreed_seed(m, &is_ambiguous);
        set_state(m, is_ambiguous ? HS_MONITOR_AMBIGUOUS : HS_MONITOR_SEARCHING);
        if (seed != NULL)
            adopt(m, seed);
    }
    if (m->known == NULL)
        return;
    if (m->has_news || monitor_since(m, m->combined_at) >= COMBINE_MS)
        combine(m);
    if (m->state == HS_MONITOR_SEARCHING && m->found_at.ms != 0)
        finish_search(m);
}
