/* life.c - a node's process starts, dies and restarts from its disk.
 */
#include "sim_int.h"

static void start_member(struct hs_sim *s, uint32_t i, const struct hs_topo *boot)
{
    struct node *n = &s->nodes[i];

    n->id = boot->nodes[0].id;
    n->fleet = (struct fleet_host){.backup = n->fleet.backup,
                                   .restart = n->fleet.restart,
                                   .started_at = s->now,
                                   .knows_since = s->now,
                                   .waits_since = s->now,
                                   .due_since = NEVER,
                                   .may_found = n->addr < FLEET_SEEDS && boot->nodes_n == 1};
    if (n->fleet.restart.started_at == 0)
        n->fleet.restart.started_at = s->now;
    for (uint32_t k = 1; k < boot->nodes_n; k++)
        n->fleet.remembered_n += (boot->nodes[k].flags & HS_NODE_FAIL) == 0;
    if (s->answers.hosts != NULL) /* the process has no instances before its first offer */
        announced_offer(&s->answers.hosts[i], "");
    fleet_seen(s, i);
}

void world_start(struct hs_sim *s, uint32_t i, const struct hs_topo *boot)
{
    struct node *n = &s->nodes[i];
    struct hs_core_opts o = s->core_opts;
    struct hs_core_conf conf = s->conf;

    software_configure(n->software, &o, &conf);
    conf.cluster_name += n->is_usurped;
    if (s->opts.zones_n > 0)
        snprintf(conf.zone, sizeof(conf.zone), "zone%u", zone_of_host(s, i));
    n->has_asks = n->software != SOFTWARE_REDIS;
    n->asker.started_at = s->now;
    o.seed = hs_prng_next(&s->prng);
    n->mem = must(hs_reserve(hs_core_size(&o)));
    n->core = hs_core_init(n->mem, &o, &conf, boot, clocks_now(s, i));
    n->running = true;
    n->unplugged = false;
    n->ok = false;
    n->paused_until = 0;
    n->life++;
    n->tick_at = NEVER;
    if (s->opts.reap_after_ms != 0) {
        start_member(s, i, boot);
        disk_save_first(s, i);
    }
    checks_started(s, i);
    promises_started(s, i, boot);
    pubsub_started(s, i);
    world_schedule_tick(s, i);
}

static void random_id(struct hs_sim *s, char hex[HS_ID_LEN])
{
    for (int k = 0; k < HS_ID_LEN; k++)
        hex[k] = "0123456789abcdef"[hs_prng_below(&s->prng, 16)];
}

/* The state of a node without nodes.conf. */
struct hs_topo *world_fresh_topo(struct hs_sim *s)
{
    struct hs_topo *boot = hs_topo_create(1, 0, 1);

    HS_ASSERT(boot != NULL);
    boot->nodes_n = 1;
    random_id(s, boot->nodes[0].id.hex);
    random_id(s, boot->nodes[0].shard_id);
    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_MASTER;
    boot->nodes[0].master = HS_TOPO_NONE;
    return boot;
}

void world_fresh(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];
    struct hs_topo *boot = world_fresh_topo(s);

    n->id = boot->nodes[0].id;
    ids_add(s, &n->id, i);
    checks_added(s, i);
    memcpy(n->shard_id, boot->nodes[0].shard_id, HS_ID_LEN);
    n->addr = addr_new(s, i);
    n->clock_mono_us = SECOND + (int64_t)hs_prng_below(&s->prng, 100000000);
    n->clock_at = s->now;
    n->software = software_draw(s);
    world_start(s, i, boot);
    hs_topo_destroy(boot);
}

/* The process dies, or the whole machine: then nobody is told. */
void world_stop(struct hs_sim *s, uint32_t i, bool power)
{
    struct node *n = &s->nodes[i];

    if (n->running) {
        disk_crash(s, i, power);
        n->unplugged = power;
        net_drop_all(s, i, power);
        snapshots_fini(&n->snapshots);
        askers_stopped(&n->asker);
        handshakes_fini(&n->handshakes);
        cpu_stopped(s, i);
        hs_free(n->mem);
        hs_free(n->cache);
        hs_free(n->table);
        n->table = NULL;
        n->mem = NULL;
        n->cache = NULL;
        n->core = NULL;
        n->running = false;
        n->stopped_at = s->now;
        broadcasts_stopped(s, i);
        n->life++;
        checks_sick(s, i, 1);
    }
}

void world_restart(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];
    struct hs_topo *boot;

    if (n->running)
        world_stop(s, i, false);
    if (n->disk.written == NULL && n->disk.was_cleaned) {
        boot = world_fresh_topo(s);
        world_start(s, i, boot);
        hs_topo_destroy(boot);
        checks_sick(s, i, -1);
        return;
    }
    if (n->disk.written == NULL) {
        violation(s, i, "has nothing on its disk: it died before its first save was done");
        return;
    }
    boot = disk_unpack(&s->known, n->disk.written->packed);
    boot->current_epoch = n->disk.written->current_epoch;
    boot->last_vote_epoch = n->disk.written->vote_epoch;
    world_start(s, i, boot);
    if (s->opts.reap_after_ms == 0) /* a fleet member restores no members */
        checks_restored(s, i, boot);
    hs_topo_destroy(boot);
    checks_sick(s, i, -1);
}
