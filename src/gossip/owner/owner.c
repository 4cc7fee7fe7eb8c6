/* owner.c - creates and destroys the owner, and runs its main loop. */
#include "owner_int.h"

#include "hearsay/retry.h"

#include <errno.h>

static const char *const counter_names[HS_OWNER_COUNTERS] = {
    [HS_OWNER_BATCHES] = "batches",
    [HS_OWNER_STEPS] = "steps",
    [HS_OWNER_STEP_NS_MAX] = "step_ns_max",
    [HS_OWNER_IN_DEPTH_MAX] = "in_depth_max",
    [HS_OWNER_CHUNK_WAITS] = "chunk_waits",
    [HS_OWNER_OVERFLOWS] = "overflows",
    [HS_OWNER_REFUSALS] = "refusals",
    [HS_OWNER_BUS_DENIED] = "bus_denied",
    [HS_OWNER_PUBLICATIONS] = "publications",
    [HS_OWNER_PUBLISH_NS_MAX] = "publish_ns_max",
    [HS_OWNER_NO_MEMORY] = "no_memory",
    [HS_OWNER_NOTES_DROPPED] = "notes_dropped",
    [HS_OWNER_CACHES_BUSY] = "boards_busy",
    [HS_OWNER_PUBLISHES_HELD] = "publishes_held",
    [HS_OWNER_PUBLISHES_LOST] = "publishes_lost",
    [HS_OWNER_DEFINITIONS_REFUSED] = "definitions_refused",
    [HS_OWNER_ASKS] = "asks",
    [HS_OWNER_ASKS_INCOMPLETE] = "asks_incomplete",
    [HS_OWNER_ASKS_TRUNCATED] = "asks_truncated",
    [HS_OWNER_ASK_REMINDERS] = "ask_reminders",
    [HS_OWNER_ASK_REPORTS] = "ask_reports",
    [HS_OWNER_ASKS_EVICTED] = "asks_evicted",
    [HS_OWNER_COUNTS_INCOMPLETE] = "counts_incomplete",
    [HS_OWNER_COUNTS_HELD] = "counts_held",
    [HS_OWNER_ASKS_REFUSED] = "asks_refused",
};

const char *hs_owner_counter_name(uint32_t i)
{
    HS_ASSERT(i < HS_OWNER_COUNTERS);
    return counter_names[i];
}

static bool commit(void *p, size_t n)
{
    if (hs_commit(p, n))
        return true;
    hs_retry_note("commit memory for the cluster's tables", errno);
    return false;
}

static bool create_core(struct hs_owner *o, const struct hs_owner_conf *conf)
{
    struct hs_core_conf core_conf;
    hs_owner_core_conf(conf->conf, &core_conf);
    void *mem = hs_reserve_uncommitted(hs_core_size(&conf->core));
    if (mem == NULL)
        return false;
    struct hs_core_opts opts = conf->core;
    opts.commit = commit;
    o->core = hs_core_init(mem, &opts, &core_conf, conf->boot, o->now);
    if (o->core == NULL)
        hs_free(mem);
    return o->core != NULL;
}

static bool create_tables(struct hs_owner *o, const struct hs_owner_conf *conf)
{
    o->acts.max = hs_core_actions_max(&conf->core);
    o->acts.v = hs_reserve(o->acts.max * sizeof(o->acts.v[0]));
    /* Twice the connects of one step, because reporting a failure may trigger another connect. */
    o->undialed_max = o->acts.max * 2;
    o->undialed = hs_reserve(o->undialed_max * sizeof(o->undialed[0]));
    o->closed = hs_reserve(conf->core.links_max * sizeof(o->closed[0]));
    o->ports = hs_alloc(conf->reactors * sizeof(o->ports[0]));
    if (o->acts.v == NULL || o->undialed == NULL || o->closed == NULL || o->ports == NULL)
        return false;
    for (uint32_t r = 0; r < conf->reactors; r++) {
        struct owner_port *p = &o->ports[r];
        owner_port_init(p, hs_net_port(conf->net, r), conf->core.links_max / conf->reactors);
        o->ports_n++;
        if (p->queue == NULL)
            return false;
    }
    return true;
}

static bool may_step(void *o)
{
    return owner_may_step(o);
}

static void step(void *o, const struct hs_event *ev)
{
    owner_step(o, ev);
}

static bool create_builder(struct hs_owner *o)
{
    o->fetcher = hs_fetcher_create(&(struct hs_fetcher_conf){o->core, may_step, step, o});
    o->builder = o->fetcher != NULL ? hs_topo_builder_create(o->core, o->fetcher) : NULL;
    return o->builder != NULL;
}

struct hs_owner *hs_owner_create(const struct hs_owner_conf *conf)
{
    HS_ASSERT(conf->reactors > 0 && conf->reactors <= HS_REACTORS_MAX);
    HS_ASSERT(conf->core.links_max % conf->reactors == 0);
    HS_ASSERT(!conf->conf->inline_reactor || conf->reactors == 1);
    HS_ASSERT(conf->shutdown != NULL);

    struct hs_owner *o = hs_reserve(sizeof(*o));
    if (o == NULL)
        return NULL;
    o->net = conf->net;
    o->troubles.links = conf->links;
    o->tls = conf->tls;
    o->store = conf->store;
    o->snapshot = conf->snapshot;
    o->wake = conf->conf->inline_reactor ? hs_net_port(conf->net, 0).wake : conf->wake;
    o->published = conf->published;
    o->followed = conf->followed;
    o->take_routine = conf->take_routine;
    o->take_routine_ctx = conf->take_routine_ctx;
    o->shutdown = conf->shutdown;
    o->shutdown_ctx = conf->shutdown_ctx;
    o->rewrite = conf->rewrite;
    o->moved = conf->moved;
    o->moved_ctx = conf->moved_ctx;
    o->missed = conf->missed;
    o->missed_ctx = conf->missed_ctx;
    hs_conf_copy(&o->conf, conf->conf);
    o->answers_end = &o->answers;
    o->publishes_end = &o->publishes;
    owner_look_at_clocks(o);
    o->started = o->now;
    owner_caches_init(&o->caches, hs_core_cache_max(&conf->core));
    if (!owner_chunks_init(&o->chunks, hs_core_bytes_max(&conf->core)) || !create_tables(o, conf) ||
        !owner_deliveries_init(&o->log) || !create_core(o, conf) || !create_builder(o) ||
        !owner_restore(o, conf) || !owner_asks_create(o)) {
        hs_owner_destroy(o);
        return NULL;
    }
    o->burst.version = hs_core_version(o->core);
    hs_store_notify(o->store, o->wake);
    /* Saving now makes a new node ID durable before peers see it, and detects a bad disk early. */
    bool ok = owner_save_first(o);
    /* Publish before the reactors start, so that readers always find a snapshot. */
    owner_snapshot_if_due(o);
    if (!ok || o->seen == NULL) {
        hs_owner_destroy(o);
        return NULL;
    }
    return o;
}

void hs_owner_destroy(struct hs_owner *o)
{
    if (o == NULL)
        return;
    for (uint32_t r = 0; r < o->ports_n; r++)
        owner_port_fini(&o->ports[r]);
    owner_deliveries_fini(&o->log);
    owner_caches_fini(&o->caches);
    owner_views_fini(o);
    hs_topo_builder_destroy(o->builder);
    hs_fetcher_destroy(o->fetcher);
    hs_asks_destroy(o->asks);
    owner_chunks_fini(&o->chunks);
    hs_free(o->ports);
    hs_free(o->closed);
    hs_free(o->undialed);
    hs_free(o->acts.v);
    hs_free(o->core);
    hs_free(o);
}

void hs_owner_run(struct hs_owner *o)
{
    while (!atomic_load(&o->stop)) {
        owner_turn(o);
        owner_idle(o);
    }
    owner_flush_stream(o);
    owner_wind_down(o);
}

int64_t hs_owner_ticked_ms(const struct hs_owner *o)
{
    return atomic_load(&o->beat_ms);
}
