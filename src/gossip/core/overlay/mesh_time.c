/* mesh_time.c - the periods of the overlay. The part above extends them by its margin. */
#include "overlay/overlay.h"

enum {
    GOSSIP_INTERVAL_MS = 20,
    BATCH_NODES_PER_MS = 2, /* members per ms of flush interval; each costs a frame */
    ROUTINE_MS_PER_NODE = 2,
    ROUTINE_MS_MAX = 1500,
    ROUTINE_HALF_LIFE_MS = 1000, /* half-life of the flush backoff while nothing is sent */
};

int64_t core_mesh_beat_ms(const struct hs_core *c)
{
    return later(sooner(c->conf.node_timeout_ms / c->mesh.beats_per_timeout, BEAT_MS_MAX), TICK_MS);
}

/* How long a reply or a refutation may take (rule 18). */
int64_t core_mesh_timeout_ms(const struct hs_core *c)
{
    return core_mesh_beat_ms(c) + c->above->margin_ms(c);
}

/* The interval between flushes. Every frame wakes two threads of its receiver, so small batches
 * would saturate slow hosts. */
int64_t core_mesh_batch_ms(const struct hs_core *c)
{
    int64_t min_ms =
        c->conf.gossip_interval_ms != 0 ? c->conf.gossip_interval_ms : GOSSIP_INTERVAL_MS;
    int64_t max_ms = min_ms + c->members.n / BATCH_NODES_PER_MS;
    int64_t ms = sooner(min_ms + c->above->batch_delay_ms(c), max_ms);

    return sooner(later(ms, min_ms + c->delay.ms), core_mesh_beat_ms(c));
}

/* The end of the grace period after a local stall, for a member silent since `since`. Each stall
 * renews the period, so it has a limit. Otherwise slow hosts would never detect a failure. */
int64_t core_silence_guard_until(const struct hs_core *c, int64_t since)
{
    return sooner(c->pause.pfail_after,
                  since + c->conf.node_timeout_ms + PROBE_WAKEUPS * c->pause.longest_ms);
}

/* The same for decisions that rest on reports. The reports about a direct member are withdrawn by
 * gossip that may still be unread, so their grace period has no limit. */
int64_t core_stall_guard_until(const struct hs_core *c, uint16_t ix, int64_t since)
{
    return is_overlay(c, ix) ? core_silence_guard_until(c, since) : c->pause.pfail_after;
}

static void rearm(const struct hs_core *c, struct flush_timer *t, int64_t backoff_ms)
{
    t->pause_ms = later(backoff_ms, core_mesh_batch_ms(c));
    t->at = c->now.mono.ms + t->pause_ms;
    t->is_due = false;
}

/* Routine flushes back off, or a thousand joins would cost a thousand broadcasts (rule 15). */
void core_mesh_flushed(struct hs_core *c, bool is_routine)
{
    struct mesh *m = &c->mesh;
    int64_t halvings = sooner(later(c->now.mono.ms - m->routine.at, 0) / ROUTINE_HALF_LIFE_MS, 32);
    int64_t max_ms = sooner((int64_t)c->members.n * ROUTINE_MS_PER_NODE,
                            ROUTINE_MS_MAX + c->above->margin_ms(c));
    int64_t backoff_ms =
        sooner(2 * m->routine.pause_ms >> halvings, c->above->routine_max_ms(c, max_ms));

    if (is_routine)
        rearm(c, &m->routine, backoff_ms);
    if (m->urgent.is_due)
        rearm(c, &m->urgent, 0);
}

/* Schedules a scan of the entries, no more often than non-urgent updates are flushed. */
void core_mesh_review_soon(struct hs_core *c)
{
    c->mesh.review_at = sooner(c->mesh.review_at, c->mesh.reviewed_at + c->mesh.routine.pause_ms);
}

int64_t core_mesh_flush_at(const struct hs_core *c)
{
    const struct mesh *m = &c->mesh;

    int64_t at =
        sooner(m->urgent.is_due ? m->urgent.at : NEVER, m->routine.is_due ? m->routine.at : NEVER);

    return m->branch_at != 0 ? sooner(at, m->branch_at) : at;
}

/* News could not be relayed before the next flush anyway. Outside a fleet, a failover may depend on
 * the news, so it waits only during a long pause, and never while this node awaits votes. */
hs_mono hs_core_news_at(const struct hs_core *c)
{
    const struct flush_timer *p = &c->mesh.urgent;
    bool waits = c->above->batches_news || p->pause_ms >= TICK_MS;

    return (hs_mono){waits && c->mesh.own_ask == 0 ? p->at : 0};
}
