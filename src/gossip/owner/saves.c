/* saves.c - decides when to pass the core's state to the store thread.
 *
 * A save that blocks other work starts at once. Other saves are paced by their CPU time.
 *
 * In a large cluster, every change would make all members rewrite a large file simultaneously. A
 * deferrable save therefore waits for a quiet period, and a vote writes only the epochs. The period
 * grows with the size of the last saved file, so a node that has just joined saves at once.
 *
 * Up to 64 nodes, every save replaces nodes.conf. Above that size, only news about other nodes is
 * deferrable. A command, or a change of this node's role, epoch or slots, is saved at once. So are
 * the slots and the epoch of this node's master, because a promotion after a crash inherits them.
 */
#include "owner_int.h"

enum {
    DEFER_MS_PER_NODE = 10, /* mean delay of a save; saving takes about 1 us per node */
    DEFER_NODES_MAX = 2000,
    FLEET_DEFER_MS = 20000, /* fleet mode saves only contact addresses, which may be stale */
    DEFERRALS_MAX = 8,      /* longest deferral under constant change, in quiet periods */
    OVERLOAD_MS = 600000,   /* extra deferral under overload, since votes may need the disk */
};

/* The delay is jittered by a factor of 0.5 to 1.5, to spread the saves of members that share a
 * disk. A fleet member awaits no quiet, because its next start waits for members saved as alive. */
static void defer(struct hs_owner *o)
{
    uint32_t nodes = o->saved_nodes_n < DEFER_NODES_MAX ? o->saved_nodes_n : DEFER_NODES_MAX;
    bool is_fleet = hs_conf_is_fleet(&o->conf);
    uint32_t average_ms = is_fleet ? FLEET_DEFER_MS : nodes * DEFER_MS_PER_NODE;
    struct hs_prng prng;
    hs_prng_seed(&prng, (uint64_t)o->save_ns);
    int64_t quiet_ns = (average_ms / 2 + hs_prng_below(&prng, average_ms)) * OWNER_NS_PER_MS;
    if (o->save_deferred_ns == 0)
        o->save_latest_ns = o->now_ns + (is_fleet ? 1 : DEFERRALS_MAX) * quiet_ns;
    o->save_deferred_ns = o->now_ns + quiet_ns;
    if (o->save_deferred_ns > o->save_latest_ns)
        o->save_deferred_ns = o->save_latest_ns;
}

static void submit_epochs(struct hs_owner *o)
{
    uint64_t current, last_vote;
    hs_core_epochs(o->core, &current, &last_vote);
    hs_store_submit_epochs(o->store, current, last_vote, o->save_seq);
    o->save_given_seq = o->save_seq;
}

void owner_save_wanted(struct hs_owner *o, const struct hs_action *a)
{
    HS_ASSERT(a->save.seq >= o->save_seq);
    bool is_behind_prompt = o->save_pending && o->save_deferred_ns == 0;
    o->save_seq = a->save.seq;
    o->save_pending = true;
    bool is_small = o->saved_nodes_n <= OWNER_SMALL_NODES && !hs_conf_is_fleet(&o->conf);
    if (!a->save.is_deferrable || is_behind_prompt || is_small) {
        o->save_sync = o->save_sync || a->save.sync;
        o->save_deferred_ns = 0;
        return;
    }
    defer(o);
    if (a->save.sync)
        submit_epochs(o);
}

static struct hs_topo *freeze(struct hs_owner *o)
{
    uint32_t nodes, open, strings;
    hs_core_topo_need(o->core, &nodes, &open, &strings);
    struct hs_topo *t = hs_topo_create(nodes + HS_CONTACTS_MAX, open, strings);
    if (t == NULL) {
        o->counters[HS_OWNER_NO_MEMORY]++;
        return NULL;
    }
    hs_core_saved_topology(o->core, o->now, t);
    return t;
}

int64_t owner_save_due_ns(const struct hs_owner *o)
{
    if (!o->save_pending)
        return INT64_MAX;
    int64_t due_ns = o->save_sync ? o->save_ns : o->save_ns + OWNER_PACE * o->save_cost_ns;
    /* Do not defer after a failure: if the file was edited, a vote needs a full save. */
    if (o->save_deferred_ns == 0 || hs_store_failures(o->store) != o->save_failures)
        return due_ns;
    if (hs_core_is_overloaded(o->core))
        return o->save_deferred_ns + OVERLOAD_MS * OWNER_NS_PER_MS;
    return due_ns > o->save_deferred_ns ? due_ns : o->save_deferred_ns;
}

static bool submit(struct hs_owner *o, bool sync, bool is_last)
{
    int64_t cpu_from = hs_clock_cpu_ns();
    struct hs_topo *t = freeze(o);
    if (t == NULL) {
        o->save_ns = hs_clock_ns() + OWNER_RETRY_MS * OWNER_NS_PER_MS;
        return false;
    }
    if (is_last)
        t->last_stream = hs_core_last_stream(o->core);
    o->saved_nodes_n = t->nodes_n;
    o->save_deferred_ns = 0;
    o->save_failures = hs_store_failures(o->store);
    hs_store_submit(o->store, t, o->save_seq, sync);
    o->save_given_seq = o->save_seq;
    o->save_pending = false;
    o->save_sync = false;
    o->save_ns = hs_clock_ns();
    o->save_cost_ns = hs_clock_cpu_ns() - cpu_from;
    return true;
}

void owner_save_if_due(struct hs_owner *o)
{
    if (o->save_pending && owner_save_due_ns(o) <= hs_clock_ns())
        submit(o, o->save_sync, false);
}

bool owner_drain_is_unsaved(const struct hs_owner *o)
{
    return o->saved_seq < o->drain_seq;
}

bool owner_save_first(struct hs_owner *o)
{
    return submit(o, true, false);
}

void owner_save_last(struct hs_owner *o)
{
    if (!submit(o, true, true))
        hs_log(HS_LOG_WARNING, "The last state could not be saved: out of memory. The cluster "
                               "configuration file holds the previously saved state.");
}
