/* facts.c - collects what this node's threads know, and has the health model judge it. */
#include "commands_int.h"
#include "conditions/conditions.h"

#include <string.h>

static hs_commands_gather *sources[HS_COMMANDS_SOURCES_MAX];
static uint32_t sources_n;

void hs_commands_add_facts(hs_commands_gather *gather)
{
    HS_ASSERT(sources_n < HS_COMMANDS_SOURCES_MAX);
    sources[sources_n++] = gather;
}

static void add_process(struct hs_commands_health *h, const struct hs_published *own)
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

struct hs_commands_health *hs_commands_health_begin(const struct hs_commands *a,
                                                    const struct hs_published *own, uint32_t reader)
{
    const struct hs_commands_conf *conf = &a->conf;
    struct hs_commands_health *h = hs_alloc(sizeof(*h));
    if (h == NULL)
        return NULL;
    bool has_memory = true;
    h->cluster = h->own = own;
    for (uint32_t i = 0; i < sources_n && has_memory; i++)
        has_memory = sources[i](h, reader);
    add_process(h, own);
    h->facts.links = h->cluster == own ? conf->links : NULL;
    has_memory = has_memory && conditions_gather(conf->watch, &h->facts) &&
                 conditions_gather_trouble(conf->watch, &h->facts);
    hs_lock_take(a->join_lock);
    h->facts.join_error = memcpy(h->join_error, a->join_error, sizeof(h->join_error));
    h->facts.threads = a->threads;
    h->facts.throttling = memcpy(h->throttling, a->throttling, sizeof(h->throttling));
    h->reload = a->reload;
    hs_lock_release(a->join_lock);
    h->facts.failures_n = hs_retry_lasting(h->facts.failures);
    h->facts.reload_error = h->reload.error;
    h->facts.restart_for = h->reload.restart_for;
    h->facts.log_error = hs_log_error();
    h->facts.log_lost_n = hs_log_lost();
    hs_files_loss(h->file_loss);
    h->facts.file_loss = h->file_loss;
    if (conf->tls != NULL)
        add_certificate(&h->facts, hs_tls_active_dates(conf->tls));
    h->report.nodes = hs_alloc((h->facts.topo->nodes_n + 1) * sizeof(*h->report.nodes));
    if (h->report.nodes == NULL || !has_memory) {
        hs_commands_health_end(h);
        return NULL;
    }
    hs_health_assess(&h->facts, h->report.nodes, &h->report);
    return h;
}

uint32_t hs_commands_cluster_size(const struct hs_commands *a, const struct hs_published *own,
                                  uint32_t reader)
{
    if (a->conf.monitored == NULL)
        return own->topo->nodes_n;
    const struct hs_published *cluster = hs_snapshot_begin(a->conf.monitored, reader);
    uint32_t n = cluster->topo->nodes_n;
    hs_snapshot_end(a->conf.monitored, reader);
    return n;
}

void hs_commands_set_join_error(struct hs_commands *a, const char *text)
{
    hs_lock_take(a->join_lock);
    snprintf(a->join_error, sizeof(a->join_error), "%s", text);
    hs_lock_release(a->join_lock);
}

void hs_commands_set_throttling(struct hs_commands *a, const char *text)
{
    hs_lock_take(a->join_lock);
    snprintf(a->throttling, sizeof(a->throttling), "%s", text);
    hs_lock_release(a->join_lock);
}

void hs_commands_set_threads(struct hs_commands *a, const struct hs_health_threads *threads)
{
    hs_lock_take(a->join_lock);
    a->threads = *threads;
    hs_lock_release(a->join_lock);
}

void hs_commands_health_end(struct hs_commands_health *h)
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
