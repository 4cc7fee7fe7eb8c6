/* idle.c - when the owner thread sleeps, and for how long.
 *
 * An inline reactor runs while the owner would sleep, and the thread sleeps in that reactor.
 */
#include "owner_int.h"

static bool has_work(struct hs_owner *o)
{
    if ((atomic_load(&o->stop) && !o->is_flushing) || owner_rewrites_ready(o) ||
        owner_publishes_ready(o) || owner_deliveries_must_retire(o) ||
        (!o->starved && (owner_order_waits(o) || hs_store_saved(o->store) != o->saved_seq)))
        return true;
    for (uint32_t r = 0; r < o->ports_n; r++) {
        struct owner_port *p = &o->ports[r];
        if (hs_chunk_ring_size(p->ends.chunks) > 0)
            return true;
        if (!o->starved && !owner_port_is_blocked(p) && hs_in_ring_size(p->ends.in) > 0)
            return true;
    }
    return false;
}

/* Whether the owner must poll, because reactors send no wake-up when they free space. */
static bool waits_for_room(const struct hs_owner *o)
{
    bool waits = o->starved || o->is_flushing || o->has_backlog ||
                 owner_deliveries_are_unannounced(o) ||
                 (o->publishes != NULL && !owner_publishes_await_cluster(o));
    for (uint32_t r = 0; r < o->ports_n; r++)
        waits = waits || owner_port_is_blocked(&o->ports[r]);
    return waits;
}

static int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* The time until the next tick or snapshot, rounded up to whole milliseconds. */
static int64_t idle_ms(const struct hs_owner *o)
{
    if (waits_for_room(o))
        return OWNER_STARVED_MS;
    int64_t copy_ms = (owner_snapshot_next_ns(o) + OWNER_NS_PER_MS - 1) / OWNER_NS_PER_MS;
    int64_t due_ms = sooner(hs_core_next_tick(o->core).ms, copy_ms);
    due_ms = sooner(due_ms, hs_fetcher_due_ms(o->fetcher));
    due_ms = sooner(due_ms, owner_ask_unpark_ms(o));
    due_ms = sooner(due_ms, owner_counts_due_ms(o));
    due_ms = sooner(due_ms, hs_asks_due_ms(o->asks));
    due_ms = sooner(due_ms, o->expires_ms != 0 ? o->expires_ms : INT64_MAX);
    return sooner(due_ms - hs_clock().mono.ms, OWNER_REST_MS);
}

/* An inline reactor gets its turn even if `ms` is 0, so that a busy owner cannot starve it. */
static void rest(struct hs_owner *o, int64_t ms)
{
    if (o->conf.inline_reactor)
        hs_inline_wait(o->net, ms);
    else if (ms > 0)
        hs_wake_park(o->wake, (int)ms);
    hs_doze_end(&o->wake->doze);
    if (o->conf.inline_reactor)
        hs_inline_work(o->net);
}

void owner_await_reactors(struct hs_owner *o)
{
    hs_doze_begin(&o->wake->doze);
    rest(o, OWNER_STARVED_MS);
}

/* Sending returns chunks, which can complete a PUBLISH. A second turn takes them at once, which
 * saves a system call. */
static void send_inline(struct hs_owner *o)
{
    hs_inline_work(o->net);
    if (!has_work(o))
        return;
    owner_turn(o);
    hs_inline_work(o->net);
}

void owner_idle(struct hs_owner *o)
{
    if (o->conf.inline_reactor)
        send_inline(o);
    int64_t news_ms = hs_core_news_at(o->core).ms - hs_clock().mono.ms;

    atomic_store_explicit(&o->wake->is_batching, news_ms > 0, memory_order_relaxed);
    hs_doze_begin(&o->wake->doze);
    int64_t ms = news_ms > 0 ? sooner(idle_ms(o), news_ms) : idle_ms(o);
    rest(o, ms > 0 && !has_work(o) ? ms : 0);
}
