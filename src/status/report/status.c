/* status.c - collects what this node's threads know, and has the health model judge it. */
#include "report_int.h"

#include "hearsay/tls.h"

static hs_status_gather *sources[HS_STATUS_SOURCES_MAX];
static uint32_t sources_n;

void hs_status_add_source(hs_status_gather *source)
{
    HS_ASSERT(sources_n < HS_STATUS_SOURCES_MAX);
    sources[sources_n++] = source;
}

struct hs_status *hs_status_create(const struct hs_status_conf *conf)
{
    struct hs_status *s = hs_reserve(sizeof(*s));
    if (s == NULL)
        return NULL;
    s->conf = *conf;
    s->lock = hs_lock_create();
    if (s->lock != NULL)
        return s;
    hs_free(s);
    return NULL;
}

void hs_status_destroy(struct hs_status *s)
{
    if (s != NULL)
        hs_lock_destroy(s->lock);
    hs_free(s);
}

static void add_process(struct hs_status_report *h, const struct hs_published *own)
{
    const struct hs_conf *c = &own->conf;
    int64_t now_ms = hs_clock().mono.ms;
    bool is_sidecar = c->announce_port != 0 && c->announce_port != c->port;
    struct hs_health_facts *f = &h->facts;
    f->topo = h->cluster->topo;
    f->cluster_name = h->cluster == own ? c->cluster_name : NULL;
    f->node_timeout_ms = h->cluster->conf.node_timeout_ms;
    f->tolerate_failed = c->tolerate_failed;
    f->expects_slots = c->guard != HS_GUARD_NO || is_sidecar;
    f->owes_list = (c->dns_port != 0 || own->topo->is_fleet) && h->cluster == own;
    f->other_port = hs_conf_port_unlike_seed(c);
    f->ignored_join = c->ignored_join;
    f->ignored_key = c->ignored_key;
    f->silent_ms = now_ms - own->published_ms;
    f->save_waits_ms = own->save_waits_ms != 0 ? now_ms - own->save_waits_ms : 0;
    f->save_file = c->cluster_config_file;
    f->save_errno = own->save_errno;
    f->save_error = own->save_error[0] != '\0' ? own->save_error : NULL;
}

static void add_certificate(struct hs_health_facts *f, struct hs_tls_dates dates)
{
    int64_t now_s = hs_clock().wall.ms / 1000;
    f->has_certificate = dates.end_s != 0;
    f->has_waiting_certificate = dates.has_waiting;
    f->has_unfit_certificate = dates.is_unfit;
    f->certificate_early_s = dates.start_s - now_s;
    f->certificate_left_s = dates.end_s - now_s;
}

static bool is_large_fleet(const struct hs_topo *t)
{
    return t->nodes_n > HS_STATUS_SMALL_NODES && hs_topo_has_index(t);
}

/* Returns a report that is yet to be assessed. */
static struct hs_status_report *gather(struct hs_status *s, const struct hs_published *own,
                                       uint32_t reader, bool is_whole)
{
    const struct hs_status_conf *conf = &s->conf;
    struct hs_status_report *h = hs_alloc(sizeof(*h));
    if (h == NULL)
        return NULL;
    bool has_memory = true;
    h->cluster = h->own = own;
    for (uint32_t i = 0; i < sources_n && has_memory; i++)
        has_memory = sources[i](h, reader);
    add_process(h, own);
    h->facts.links = h->cluster == own ? conf->links : NULL;
    has_memory = has_memory && report_gather_conditions(conf->events, &h->facts) &&
                 report_gather_trouble(conf->events, &h->facts);
    register_read(s, h);
    h->facts.inbound_remedy = report_inbound_remedy(conf, h) ? h->inbound_remedy : NULL;
    h->facts.log_error = hs_log_error();
    h->facts.log_lost_n = hs_log_lost();
    hs_files_loss(h->file_loss);
    h->facts.file_loss = h->file_loss;
    if (conf->tls != NULL)
        add_certificate(&h->facts, hs_tls_active_dates(conf->tls));
    if (is_whole || !is_large_fleet(h->facts.topo)) {
        h->facts.excluded = report_excluded_member(own);
        h->report.nodes = hs_alloc((h->facts.topo->nodes_n + 1) * sizeof(*h->report.nodes));
        has_memory = has_memory && h->report.nodes != NULL;
    }
    if (has_memory)
        return h;
    hs_status_end(h);
    return NULL;
}

struct hs_status_report *hs_status_begin(struct hs_status *s, const struct hs_published *own,
                                         uint32_t reader)
{
    struct hs_status_report *h = gather(s, own, reader, true);
    if (h == NULL)
        return NULL;
    hs_health_assess(&h->facts, h->report.nodes, &h->report);
    if (is_large_fleet(h->facts.topo))
        survey_keep(s, h);
    return h;
}

struct hs_status_report *hs_status_begin_verdict(struct hs_status *s,
                                                 const struct hs_published *own, uint32_t reader)
{
    struct hs_status_report *h = gather(s, own, reader, false);
    if (h != NULL)
        hs_health_assess(&h->facts, h->report.nodes, &h->report);
    return h;
}

struct hs_status_report *hs_status_begin_brief(struct hs_status *s, const struct hs_published *own,
                                               uint32_t reader)
{
    if (!survey_is_fresh(s))
        return hs_status_begin(s, own, reader);
    struct hs_status_report *h = hs_status_begin_verdict(s, own, reader);
    if (h != NULL && h->report.nodes == NULL)
        survey_add(s, h);
    return h;
}

struct hs_status_report *hs_status_begin_own(struct hs_status *s, const struct hs_published *own,
                                             uint32_t reader)
{
    struct hs_status_report *h = gather(s, own, reader, false);
    if (h != NULL)
        hs_health_assess_own(&h->facts, h->report.nodes, &h->report);
    return h;
}

void hs_status_review(struct hs_status *s, const struct hs_published *own, uint32_t reader,
                      const char *release, char text[HS_SELF_REPORT_SIZE])
{
    struct hs_status_report *h = gather(s, own, reader, false);
    if (h != NULL) {
        if (h->report.nodes == NULL) /* the one problem that travels and needs a survey */
            h->facts.excluded = report_excluded_member(own);
        hs_health_assess_own(&h->facts, h->report.nodes, &h->report);
        register_announce(s, h);
        hs_status_end(h);
    }
    hs_health_self_report(&s->announced, release, own->conf.node_timeout_ms, text);
}

uint32_t hs_status_cluster_size(const struct hs_status *s, const struct hs_published *own,
                                uint32_t reader)
{
    if (s->conf.monitored == NULL)
        return own->topo->nodes_n;
    const struct hs_published *cluster = hs_snapshot_begin(s->conf.monitored, reader);
    uint32_t n = cluster->topo->nodes_n;
    hs_snapshot_end(s->conf.monitored, reader);
    return n;
}

void hs_status_end(struct hs_status_report *h)
{
    for (struct hs_health_extension *x = h->facts.extensions, *next; x != NULL; x = next) {
        next = x->next;
        x->release(x);
    }
    if (h->cluster != h->own)
        hs_published_drop(h->cluster);
    hs_free(h->report.nodes);
    hs_free(h);
}
