/* upgrades.c - planned restarts of fleet members, as a service manager makes them. */
#include "sim_int.h"

#include <hearsay/core_checkpoint.h>

/* "upgrade SET for TIME": each next process starts that long after its predecessor has ended. */
bool upgrades_apply(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    int64_t pause_us;

    if (s->opts.reap_after_ms == 0 || !words_time(w->w[w->n - 1], &pause_us) ||
        !sets_read(s, w->w + 1, w->n - 3, set))
        return false;
    for (uint32_t i = 0; i < s->n; i++) {
        struct node *n = &s->nodes[i];
        if (set[i] == 0 || !n->running || s->now <= n->paused_until || n->fleet.is_leaving)
            continue;
        restarts_announced(s, i, answers_must_list);
        upgrades_forget(&n->fleet.restart);
        n->fleet.restart = (struct planned_restart){.announced_at = s->now,
                                                    .pause_us = pause_us,
                                                    .ran_since = n->fleet.restart.ran_since,
                                                    .woke_at = n->fleet.restart.woke_at};
        n->fleet.is_leaving = n->fleet.is_restarting = true;
        world_command(s, i,
                      &(struct hs_cmd){.type = HS_CMD_RESTART, .restart.grace_ms = GRACE_US / MS});
    }
    return true;
}

void upgrades_forget(struct planned_restart *r)
{
    hs_free(r->checkpoint);
    hs_topo_destroy(r->last_view);
    r->checkpoint = NULL;
    r->last_view = NULL;
}

static void save_checkpoint(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];
    struct planned_restart *r = &n->fleet.restart;
    struct hs_checkpoint_writer w = {.p = must(hs_reserve(HS_CHECKPOINT_BYTES_MAX)),
                                     .max = HS_CHECKPOINT_BYTES_MAX};

    snapshots_publish(s, i);
    r->checkpoint = w.p;
    r->checkpoint_len =
        hs_topo_builder_checkpoint(n->snapshots.builder, n->snapshots.seen, &w) ? w.n : 0;
    r->ran_since = hs_max(n->fleet.started_at, n->paused_until);
    r->woke_at = hs_max(r->woke_at, n->paused_until);
    r->knows_since = n->fleet.knows_since;
    r->is_admitted = n->fleet.is_admitted;
    r->last_view = n->snapshots.seen;
    n->snapshots.seen = NULL;
}

void upgrades_exit(struct hs_sim *s, uint32_t i)
{
    if (s->nodes[i].fleet.is_restarting)
        save_checkpoint(s, i);
    if (s->nodes[i].disk.was_cleaned && s->nodes[i].disk.written == NULL)
        disk_save_first(s, i); /* the daemon's last review */
    if (s->nodes[i].publisher.last > 0)
        disk_save_last(s, i);
    world_stop(s, i, false);
}

static void restore_checkpoint(struct hs_sim *s, uint32_t i)
{
    struct fleet_host *h = &s->nodes[i].fleet;
    struct planned_restart *r = &h->restart;
    bool is_restored = hs_topo_builder_restore(
        snapshots_builder(s, i), clocks_now(s, i).mono,
        (struct hs_checkpoint_reader){r->checkpoint, r->checkpoint_len}, &s->acts);

    hs_core_follow_restart(s->nodes[i].core);
    if (is_restored)
        h->knows_since = r->knows_since;
    h->is_admitted = is_restored && r->is_admitted;
    h->has_met = is_restored;
    hs_core_check(s->nodes[i].core);
    snapshots_publish(s, i);
    continuity_started(s, i, is_restored);
}

/* The daemon hands its instances to the core before the first step. */
void upgrades_turn(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];
    struct planned_restart *r = &n->fleet.restart;

    if (r->started_at != 0 && r->listed_at == 0 && n->running && n->fleet.waits_since == NEVER)
        r->listed_at = s->now;
    if (n->running || !n->fleet.is_restarting || !n->fleet.has_left)
        return;
    r->exited_at = n->stopped_at;
    if (s->now < r->exited_at + r->pause_us || s->addr_node[n->addr] != i)
        return;
    world_restart(s, i);
    if (n->running && r->checkpoint != NULL)
        restore_checkpoint(s, i);
    instances_announce(s, i);
}

void upgrades_troubled(struct hs_sim *s)
{
    for (struct node *n = s->nodes; n < s->nodes + s->n; n++)
        if (n->fleet.restart.troubled_at == 0)
            n->fleet.restart.troubled_at = s->now;
}
