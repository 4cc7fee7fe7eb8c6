/* core.c - creates a core, chooses its protocol, and frames each step.
 *
 * No other file tests which protocol runs. Start reading at cluster_step.c or fleet_step.c.
 */
#include "core_int.h"

#include <hearsay/core_asks.h>

static bool is_fleet(const struct hs_core *c)
{
    return c->protocol == &fleet_protocol;
}

static void clear_tables(struct hs_core *c)
{
    for (uint32_t s = 0; s < HS_SLOTS; s++)
        c->slots.owner[s] = NIL16;
    for (uint32_t i = 0; i < WHEEL_SLOTS; i++)
        c->wheel.slots[i] = NIL16;
    core_details_init(c);
    c->wheel.put_off = NIL16;
    c->reports.row_free = NIL16;
    c->reports.accuser_free = NIL16;
    c->manual.replica = NIL16;
    c->local_ips_n = 1; /* index 0 means no address */
    c->drop.type = -1;
}

struct hs_core *hs_core_init(void *mem, const struct hs_core_opts *opts,
                             const struct hs_core_conf *conf, const struct hs_topo *boot,
                             struct hs_now now)
{
    struct hs_core *c = mem;

    HS_ASSERT(((uintptr_t)mem & 63) == 0);
    HS_ASSERT(opts->nodes_max >= 2 && opts->nodes_max <= HS_NODES_MAX);
    HS_ASSERT(boot->nodes_n >= 1 && (boot->nodes_n <= opts->nodes_max || conf->reap_after_ms != 0));
    HS_ASSERT(now.mono.ms > 0); /* a timestamp of 0 means "never" */

    if (!core_carve(c, opts) || !core_grow_for_nodes(c, boot->nodes_n))
        return NULL;
    hs_prng_seed(&c->prng, opts->seed);
    c->index.seed = hs_prng_next(&c->prng);
    c->now = now;
    c->wall_ahead_ms = now.wall.ms - now.mono.ms;
    c->wheel.at = now.mono.ms / TICK_MS * TICK_MS;
    c->state.started_at = now.mono.ms;
    c->pause.next_tick_at = now.mono.ms + TICK_MS;
    c->tick.random_ping_at = now.mono.ms + hs_prng_below(&c->prng, 1000);
    c->conf = *conf;
    c->protocol = conf->reap_after_ms != 0 ? &fleet_protocol : &cluster_protocol;
    c->above = c->protocol->above;
    clear_tables(c);
    c->own.process = (uint32_t)hs_wire_mix(opts->seed, 1) | 1;
    c->protocol->start(c, boot);
    core_want_sync(c); /* persist this node's identity before peers rely on it */
    return c;
}

bool hs_core_restore(struct hs_core *c, struct hs_checkpoint_reader r, struct hs_actions *scratch)
{
    return is_fleet(c) && fleet_restore(c, r, scratch);
}

bool hs_core_knows_audience(const struct hs_core *c)
{
    return is_fleet(c) ? fleet_knows_audience(c) : c->list.cut_until == 0;
}

bool hs_core_expects_audience(const struct hs_core *c)
{
    return is_fleet(c) && fleet_expects_audience(c);
}

/* ---- the step ---- */

/* Tracks the offset that converts monotonic timestamps to wall time. Small changes are sampling
 * jitter and are ignored, so that a link's displayed creation time stays constant. */
static void follow_wall(struct hs_core *c)
{
    int64_t ahead_ms = c->now.wall.ms - c->now.mono.ms;
    int64_t off_ms = ahead_ms - c->wall_ahead_ms;

    if (off_ms > WALL_SLACK_MS || off_ms < -WALL_SLACK_MS)
        core_cache_wall(c, ahead_ms);
}

hs_mono hs_core_next_tick(const struct hs_core *c)
{
    return (hs_mono){c->protocol->tick_at(c)};
}

void hs_core_step(struct hs_core *c, const struct hs_event *ev, struct hs_now now,
                  struct hs_actions *out)
{
    HS_ASSERT(now.mono.ms >= c->now.mono.ms);
    HS_ASSERT(out->max >= hs_core_actions_max(&c->opts));
    HS_ASSERT(out->bytes_max >= hs_core_bytes_need(c));

    out->n = 0;
    out->bytes_n = 0;
    c->now = now;
    c->out = out;
    c->notes_n = 0;
    COUNT(c, steps);
    follow_wall(c);
    c->protocol->step(c, ev);
    core_review_refusals(c);
    core_save(c, ev->type == HS_EV_COMMAND);
    c->out = NULL;
    /* A tick that is already overdue must not count as a stall in the next step. */
    int64_t tick_at = hs_core_next_tick(c).ms;
    c->pause.next_tick_at = tick_at > now.mono.ms ? tick_at : now.mono.ms;
}
