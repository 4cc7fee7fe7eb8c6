/* snapshots.c - decides when to publish a new snapshot of the core.
 *
 * A snapshot costs O(nodes), so only a waiting reply gets one immediately. Other changes wait for
 * 20 times the cost of the last snapshot, which keeps copying below 5% of the owner's time. Without
 * changes, a snapshot per second refreshes the ping times. The cost is measured in CPU time;
 * otherwise one second of preemption would delay the next snapshot by 20 seconds.
 *
 * A fleet's snapshot costs only what has changed. A large fleet publishes once per batch of news,
 * and waits briefly for readers instead of filling a third snapshot, which would cost O(nodes).
 *
 * Above 64 nodes, most members have no reader except the event journal, and publish on demand: a
 * client requests a snapshot if the current one is outdated by the rules above. Unrequested
 * snapshots are so rare that their cost per second does not grow with the cluster. While a reader
 * needs every change, as a subscriber or a guard does, the owner publishes continuously.
 */
#include "owner_int.h"

#include <string.h>

enum {
    SLACK_MS = 500,    /* a cheap refresh may shift this far to share a wake-up with a tick */
    SHORT_NS = 200000, /* cost below which a refresh is cheap: a few hundred nodes */
    LARGE_FLEET_NODES = 512,
    GAP_MS = 10, /* changes that follow each other closely share the wake-ups of readers */
    SOON_MS = 5, /* the readers have usually left the older snapshot by then */
    FLEET_PACE_MS_MAX = 30, /* a longer pause saves nothing: the changes only add up */
    POSTPONE_MS = 40,       /* the longest wait for a reader of the last snapshot but one */
    POSTPONE_STEP_MS = 2,
    UNASKED_CHANGE_MS = 5, /* on-demand mode: snapshot interval per node after a change */
    UNASKED_IDLE_MS = 15,  /* on-demand mode: interval per node when idle or overloaded */
};

static struct hs_published *build(struct hs_owner *o, int64_t from)
{
    struct hs_published *p = owner_view_renew(o);
    if (p == NULL)
        return NULL;
    if (p->version == 0 || p->conf_n != o->conf_n) /* a recycled snapshot has a configuration */
        hs_conf_copy(&p->conf, &o->conf);
    p->conf_n = o->conf_n;
    atomic_store_explicit(&p->refresh_at_ms, 0, memory_order_relaxed);
    atomic_store_explicit(&p->awaited_until_ms, 0, memory_order_relaxed);
    p->started_ms = o->started.wall.ms;
    p->started_at = o->started.mono;
    p->version = o->counters[HS_OWNER_PUBLICATIONS] + 1;
    p->published_ms = from / OWNER_NS_PER_MS;
    p->save_waits_ms = o->save_waits_ms;
    p->save_failures = hs_store_failures(o->store);
    p->is_drain_saved = !owner_drain_is_unsaved(o);
    p->save_errno = hs_store_error(o->store, p->save_error, sizeof(p->save_error));

    const uint64_t *values;
    uint32_t n = hs_core_counters(o->core, &values);
    uint32_t max = sizeof(p->core_counters) / sizeof(p->core_counters[0]);
    HS_ASSERT(n <= max);
    memcpy(p->core_counters, values, n * sizeof(values[0]));
    p->core_counters_n = n;
    p->load_state = hs_core_load_state(o->core);
    p->troubles = o->troubles.shown;
    memcpy(p->owner_counters, o->counters, sizeof(p->owner_counters));
    for (int i = 0; i < HS_CORE_HISTOGRAMS; i++)
        p->core_histograms[i] = *hs_core_histogram(o->core, (enum hs_core_histogram)i);
    memcpy(p->owner_histograms, o->histograms, sizeof(p->owner_histograms));
    return p;
}

static bool is_stale(const struct hs_owner *o)
{
    return o->published_stale || o->published_version != hs_core_version(o->core);
}

static int64_t slack_ns(const struct hs_owner *o)
{
    return (o->publish_cost_ns < SHORT_NS ? SLACK_MS : 0) * OWNER_NS_PER_MS;
}

/* Whether any consumer reads snapshots without being able to request a refresh. */
static bool is_followed(const struct hs_owner *o)
{
    const struct hs_conf *c = &o->conf;
    return c->guard != HS_GUARD_NO || hs_conf_is_outside(c) || c->metrics_port != 0 ||
           c->dns_port != 0 || c->consul_port != 0 || c->notification_script[0] != '\0' ||
           hs_fetcher_has_definitions(
               o->fetcher) || /* only a snapshot notices missing definitions */
           owner_has_subscribers(o);
}

/* The daemon waits for a fleet member's first list and first link. */
static bool is_on_demand(const struct hs_owner *o, const struct hs_topo *t)
{
    return t->nodes_n > OWNER_SMALL_NODES && (t->has_list || !t->is_fleet) && !t->is_rejoining &&
           !is_followed(o);
}

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static bool is_large_fleet(const struct hs_owner *o)
{
    return o->seen != NULL && o->seen->is_fleet && o->seen->nodes_n > LARGE_FLEET_NODES;
}

/* The time at which the current snapshot becomes too old for readers. */
static int64_t outdated_ns(const struct hs_owner *o)
{
    const int64_t max_ns = FLEET_PACE_MS_MAX * OWNER_NS_PER_MS;
    int64_t pace = OWNER_PACE * o->publish_cost_ns;
    if (is_large_fleet(o))
        pace = hs_core_has_places(o->core) ? o->gap_ns : later(pace, o->gap_ns);
    else if (hs_core_has_places(o->core))
        pace = hs_min(pace, max_ns);
    return o->published_ns + (is_stale(o) ? pace : later(pace, OWNER_REFRESH_MS * OWNER_NS_PER_MS));
}

static int64_t publish_due_ns(const struct hs_owner *o)
{
    if (o->seen == NULL || (o->answers_show && is_stale(o)))
        return o->published_ns;
    if (o->answers_show)
        return outdated_ns(o);
    if (!is_on_demand(o, o->seen))
        return outdated_ns(o) + (is_stale(o) ? 0 : slack_ns(o));
    int64_t nodes = o->seen->nodes_n;
    int64_t ms = is_stale(o) && !hs_core_is_overloaded(o->core)
                     ? nodes * UNASKED_CHANGE_MS
                     : later(nodes * UNASKED_IDLE_MS, owner_show_after_ms(o));
    return later(outdated_ns(o), o->published_ns + ms * OWNER_NS_PER_MS);
}

static void set_refresh_time(struct hs_owner *o)
{
    int64_t at_ms = is_on_demand(o, o->seen) ? outdated_ns(o) / OWNER_NS_PER_MS + 1 : 0;
    if (atomic_load_explicit(&o->shown->refresh_at_ms, memory_order_relaxed) != at_ms)
        atomic_store_explicit(&o->shown->refresh_at_ms, at_ms, memory_order_relaxed);
}

/* The pause before the next snapshot. The pause ends when the next batch of news is due, so that
 * one turn reads, relays and publishes that batch. */
static int64_t gap_ns(const struct hs_owner *o)
{
    int64_t batch_ns = hs_core_news_at(o->core).ms * OWNER_NS_PER_MS - o->published_ns;
    return hs_min(later(batch_ns, GAP_MS * OWNER_NS_PER_MS), FLEET_PACE_MS_MAX * OWNER_NS_PER_MS);
}

/* Only a snapshot notices missing definitions, so their change has already waited for one batch. */
void owner_snapshot_soon(struct hs_owner *o)
{
    o->gap_ns = hs_min(o->gap_ns, SOON_MS * OWNER_NS_PER_MS);
}

static void tell_move(struct hs_owner *o, const struct hs_topo *t)
{
    if (strcmp(o->announced_ip, t->nodes[0].ip) == 0 && strcmp(o->local_ip, t->local_ip) == 0)
        return;
    memcpy(o->announced_ip, t->nodes[0].ip, HS_IP_LEN);
    memcpy(o->local_ip, t->local_ip, HS_IP_LEN);
    if (o->moved != NULL)
        o->moved(o->moved_ctx);
}

static void publish(struct hs_owner *o, int64_t from)
{
    bool changed = is_stale(o);
    owner_post_wakes(o); /* replies and relays do not wait for the snapshot */
    int64_t cpu_from = hs_clock_cpu_ns();
    struct hs_published *p = build(o, from);
    if (p == NULL) {
        o->published_ns = from + OWNER_RETRY_MS * OWNER_NS_PER_MS;
        return;
    }
    const struct hs_topo *topo = p->topo;
    hs_published_keep(p);
    if (!hs_snapshot_publish(o->snapshot, p)) {
        o->counters[HS_OWNER_NO_MEMORY]++;
        o->published_ns = from + OWNER_RETRY_MS * OWNER_NS_PER_MS;
        return;
    }
    o->shown = p;
    o->seen = topo;
    o->published_version = hs_core_version(o->core);
    o->published_stale = false;
    tell_move(o, topo);
    owner_tell_changed(o);
    owner_notes_flush(o);
    bool is_taken = o->take_routine != NULL && o->take_routine(o->take_routine_ctx, p);
    if (o->published != NULL && ((!is_taken && (changed || is_large_fleet(o))) ||
                                 from - o->shown_ns >= owner_show_after_ms(o) * OWNER_NS_PER_MS)) {
        hs_wake_post(o->published);
        o->shown_ns = from;
    }
    if (o->followed != NULL && changed)
        hs_wake_post(o->followed);
    hs_log_set_role((topo->nodes[0].flags & HS_NODE_SLAVE) != 0 ? 'S' : 'M');

    o->published_ns = hs_clock_ns();
    o->publish_cost_ns = hs_clock_cpu_ns() - cpu_from;
    o->gap_ns = gap_ns(o);
    o->postponed_ns = 0;
    o->counters[HS_OWNER_PUBLICATIONS]++;
    if ((uint64_t)o->publish_cost_ns > o->counters[HS_OWNER_PUBLISH_NS_MAX])
        o->counters[HS_OWNER_PUBLISH_NS_MAX] = (uint64_t)o->publish_cost_ns;
}

static bool postpones(struct hs_owner *o, int64_t now_ns)
{
    if (!is_large_fleet(o) || o->answers_show || !owner_views_are_busy(o))
        return false;
    o->postponed_ns = o->postponed_ns != 0 ? o->postponed_ns : now_ns;
    return now_ns - o->postponed_ns < POSTPONE_MS * OWNER_NS_PER_MS;
}

void owner_snapshot_if_due(struct hs_owner *o)
{
    int64_t from = hs_clock_ns();
    bool early = !is_stale(o) && o->ticked_at.ms == o->now.mono.ms;
    if (publish_due_ns(o) <= from + (early ? 2 * slack_ns(o) : 0) && !postpones(o, from))
        publish(o, from);
    if (o->shown != NULL)
        set_refresh_time(o);
}

int64_t owner_snapshot_next_ns(const struct hs_owner *o)
{
    int64_t publish = publish_due_ns(o), save = owner_save_due_ns(o);
    if (o->postponed_ns != 0)
        publish = later(publish, o->now_ns + POSTPONE_STEP_MS * OWNER_NS_PER_MS);
    return publish < save ? publish : save;
}
