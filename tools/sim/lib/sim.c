/* sim.c - the run: one event after the other.
 */
#include "sim_int.h"

enum {
    EVENTS_MAX = 1 << 23, /* mapped, and touched only as far as they are used */
    SAMPLES_MAX = 4096,
    SMALL = 64,
    LARGE_FLEET = 300, /* a smaller fleet tests the core's own storage of records */
    /* Handshakes take places in the table beside the nodes they are with. */
    SPARE_NODES = 128,
    PUBLISH_BYTES = 2 * BURST_LEN + 4096, /* what a step needs in addition to publish a message */
    REPAIR_MIB = 8,     /* less than the daemon's, so that a scenario can exhaust it */
    CHANGE_RATE = 7000, /* below the default, so that busy members are throttled */
    RUN_MS = 60000,     /* without a story */
};

static uint32_t power_of_two(uint32_t n)
{
    uint32_t p = 64;

    while (p < n)
        p *= 2;
    return p;
}

uint32_t hs_sim_masters(const struct hs_sim_opts *o)
{
    uint32_t third = o->nodes / 3 < 3 ? 3 : o->nodes / 3;
    uint32_t n = o->masters == 0 ? third : o->masters;

    return n > o->nodes || o->is_slotless ? o->nodes : n;
}

static void choose(struct hs_sim *s, const struct hs_sim_opts *opts)
{
    struct hs_sim_opts *o = &s->opts;

    *o = *opts;
    HS_ASSERT(o->nodes >= 1 && o->nodes <= HS_SIM_NODES_MAX);
    s->n = o->nodes;
    o->masters = hs_sim_masters(o);
    o->node_timeout_ms = o->node_timeout_ms == 0 ? 15000 : o->node_timeout_ms;
    o->keep_ms = o->keep_ms == 0 ? 300000 : o->keep_ms;
    if (o->check_every == 0)
        o->check_every = s->n <= SMALL ? 64 : 4096;
    s->end_at = o->run_ms == 0 ? (int64_t)RUN_MS * MS : o->run_ms * MS;
    s->sample_us = s->n <= SMALL ? 100 * MS : s->n <= 512 ? 250 * MS : 500 * MS;
    s->core_opts =
        (struct hs_core_opts){.nodes_max = s->n + s->n / 4 + SPARE_NODES, .connects_max = 256};
    s->core_opts.links_max = 4 * s->core_opts.nodes_max;
    s->core_opts.mesh_nodes = o->mesh_nodes != 0 ? o->mesh_nodes : HS_MESH_NODES;
    s->core_opts.repair_mib = o->repair_mib != 0 ? o->repair_mib : REPAIR_MIB;
    s->core_opts.frozen_min = o->frozen_min;
    s->conf = (struct hs_core_conf){.reap_after_ms = o->reap_after_ms,
                                    .cluster_name = o->reap_after_ms != 0,
                                    .watch_only = o->reap_after_ms != 0,
                                    .has_key = o->handshake_us != 0,
                                    .node_timeout_ms = o->node_timeout_ms,
                                    .digest_nodes = o->digest_nodes == 0 ? 32 : o->digest_nodes,
                                    .restart_timeout_ms = 1000,
                                    .has_seeds = o->reap_after_ms != 0,
                                    .hold_down_ms = 30000,
                                    .gossip_interval_ms = o->interval_ms,
                                    .linger_ms = o->linger_ms,
                                    .change_rate = o->reap_after_ms != 0 ? CHANGE_RATE : 0,
                                    .keep_ms = o->reap_after_ms != 0 ? o->keep_ms : 0,
                                    .blacklist_ttl_s = 60,
                                    .migration_barrier = 1,
                                    .replica_validity_factor = 0, /* nobody here has data */
                                    .require_full_coverage = true,
                                    .allow_replica_migration = true,
                                    .port = CLIENT_PORT,
                                    .cport = BUS_PORT};
}

static bool take_memory(struct hs_sim *s)
{
    struct hs_actions *a = &s->acts;

    if (s->opts.reap_after_ms != 0 && s->n > LARGE_FLEET &&
        (s->core_opts.records = records_create()) == NULL)
        return false;
    a->max = hs_core_actions_max(&s->core_opts);
    a->bytes_max = hs_core_bytes_max(&s->core_opts) + PUBLISH_BYTES;
    a->v = hs_reserve(a->max * sizeof(*a->v));
    a->bytes = hs_reserve(a->bytes_max);
    s->nodes = hs_alloc(s->n * sizeof(*s->nodes));
    s->addrs_max = 4 * s->n + HS_SIM_STEPS_MAX;
    s->addr_node = hs_alloc(s->addrs_max * sizeof(*s->addr_node));
    s->ids_mask = power_of_two(4 * s->n) - 1;
    s->ids = hs_alloc((s->ids_mask + 1) * sizeof(*s->ids));
    s->id_keys = hs_alloc((s->ids_mask + 1) * sizeof(*s->id_keys));
    s->scratch = hs_topo_create(s->core_opts.nodes_max, HS_SLOTS,
                                s->core_opts.nodes_max * (128 + HS_TAGS_SIZE) + 4096);
    s->samples_max = SAMPLES_MAX;
    s->samples = hs_reserve(s->samples_max * sizeof(*s->samples));
    s->killed = hs_alloc(s->n);
    s->accused = hs_alloc(s->n);
    return heap_init(&s->heap, EVENTS_MAX) && a->v != NULL && a->bytes != NULL &&
           s->nodes != NULL && s->addr_node != NULL && s->ids != NULL && s->id_keys != NULL &&
           s->scratch != NULL && s->samples != NULL && s->killed != NULL && s->accused != NULL &&
           net_init(s) && checks_init(s);
}

struct hs_sim *hs_sim_create(const struct hs_sim_opts *opts)
{
    struct hs_sim *s = hs_reserve(sizeof(*s));

    if (s == NULL)
        return NULL;
    choose(s, opts);
    s->step = world_step;
    hs_prng_seed(&s->prng, opts->seed);
    s->r = (struct hs_sim_result){.joined_ms = -1,
                                  .fault_ms = -1,
                                  .first_fail_ms = -1,
                                  .all_fail_ms = -1,
                                  .last_won_ms = -1,
                                  .all_ok_ms = -1};
    if (!take_memory(s)) {
        hs_sim_destroy(s);
        return NULL;
    }
    for (uint32_t i = 0; i < s->n; i++)
        world_fresh(s, i);
    if (opts->reap_after_ms != 0)
        fleet_next(s);
    else
        join_start(s);
    event_push(s, event_take(s, EV_SAMPLE, HS_NIL), s->sample_us);
    return s;
}

void hs_sim_destroy(struct hs_sim *s)
{
    if (s == NULL)
        return;
    for (uint32_t i = 0; s->nodes != NULL && i < s->n; i++) {
        snapshots_fini(&s->nodes[i].snapshots);
        askers_stopped(&s->nodes[i].asker);
        handshakes_fini(&s->nodes[i].handshakes);
        hs_free(s->nodes[i].mem);
        hs_free(s->nodes[i].cache);
        hs_free(s->nodes[i].table);
        hs_free(s->nodes[i].publisher.receipts);
        disk_fini(&s->nodes[i].disk);
        hs_topo_destroy(s->nodes[i].fleet.backup);
        memories_destroy(s->nodes[i].memory);
        upgrades_forget(&s->nodes[i].fleet.restart);
    }
    for (uint32_t i = 0; s->heap.events != NULL && i < s->heap.events_hi; i++) {
        if (s->heap.events[i].frame != NULL) {
            frame_drop(s, s->heap.events[i].frame);
            s->heap.events[i].frame = NULL;
        }
    }
    for (uint32_t i = 0; i < s->rules_n; i++) {
        hs_free(s->rules[i].from);
        hs_free(s->rules[i].to);
    }
    bottleneck_fini(s);
    frames_fini(s);
    heap_fini(&s->heap);
    checks_fini(s);
    identities_fini(&s->known);
    hs_free(s->core_opts.records);
    hs_free(s->acts.v);
    hs_free(s->acts.bytes);
    hs_free(s->nodes);
    hs_free(s->ends);
    hs_free(s->addr_node);
    hs_free(s->ids);
    hs_free(s->fleet_ids);
    hs_free(s->steadiness.hosts);
    spread_fini(&s->spread);
    broadcasts_fini(&s->broadcasts);
    questions_fini(s);
    hs_free(s->id_keys);
    answers_fini(&s->answers);
    hs_topo_destroy(s->scratch);
    hs_free(s->samples);
    hs_free(s->killed);
    hs_free(s->accused);
    hs_free(s->replies);
    hs_free(s);
}

static void handle(struct hs_sim *s, struct heap_entry e)
{
    uint64_t number = event_at(s, e.ev)->number;

    switch ((enum event_type)event_at(s, e.ev)->type) {
    case EV_STORY:
        event_drop(s, e.ev);
        story_step(s, (uint32_t)number);
        break;
    case EV_SAMPLE:
        event_drop(s, e.ev);
        stats_sample(s);
        event_push(s, event_take(s, EV_SAMPLE, HS_NIL), s->now + s->sample_us);
        break;
    case EV_JOIN:
        event_drop(s, e.ev);
        (s->opts.reap_after_ms != 0 ? fleet_next : join_next)(s);
        break;
    case EV_MOVE:
        event_drop(s, e.ev);
        moves_next(s, number);
        break;
    case EV_CARRY:
        event_drop(s, e.ev);
        bottleneck_carry(s, (uint32_t)number);
        break;
    default:
        if (!bottleneck_takes(s, e.ev))
            world_deliver(s, e);
        break;
    }
}

bool hs_sim_run_until(struct hs_sim *s, int64_t at_ms)
{
    int64_t until = at_ms * MS < s->end_at ? at_ms * MS : s->end_at;
    struct heap_entry e;

    while (!s->stop && event_pop(s, &e)) {
        if (e.at > until) {
            event_push_again(s, e, e.at);
            break;
        }
        s->now = e.at;
        if (s->n > SMALL) /* a small cluster stays in the caches */
            event_expect(s);
        handle(s, e);
    }
    if (!s->stop)
        s->now = until > s->now ? until : s->now;
    s->r.at_ms = s->now / MS;
    s->r.samples = s->samples;
    s->r.broadcast = broadcasts_figures(s);
    s->r.asks = questions_figures(s);
    return !s->stop && s->now < s->end_at;
}

bool hs_sim_run(struct hs_sim *s)
{
    while (hs_sim_run_until(s, s->end_at / MS)) {
    }
    return !s->failed;
}

const char *hs_sim_error(const struct hs_sim *s)
{
    return s->error;
}
