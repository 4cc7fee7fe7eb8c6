/* fence_verifier.c - the thread that verifies and repairs the nftables table, and sets its
 * exemptions.
 *
 * A transaction waits for those of other programs, which can take seconds on a Kubernetes node.
 *
 * The thread reads the nftables generation every second, and checks a hash of the table after any
 * change. On a mismatch, the agent ends its leases, emits +agent-rules-lost and reinstalls the
 * table. While a lease is expired or ending, the agent adds the pin (fence.h). A stopping agent
 * leaves its table if it cannot end its leases within 2 s.
 */
#include "agent_int.h"

enum {
    VERIFY_MS = 1000,
    REPAIR_PAUSE_MS = 250, /* so that a program that keeps deleting the table costs little */
    PIN_AFTER_MS = 50,     /* most leases end within a round trip, and need no pin */
};

/* Until a server has answered, the exemptions that an earlier process has left are the best. */
static void exempt(struct hs_agent *a)
{
    struct exemption v[HS_AGENT_FOR_MAX] = {0};
    bool is_any_known = false;
    hs_lock_take(a->lock);
    for (uint32_t i = 0; i < a->servers_n; i++) {
        const struct facts *f = &a->servers[i].facts;
        is_any_known = is_any_known || f->id.hex[0] != '\0';
        v[i].ports = f->ports;
        v[i].guards = a->servers[i].guards;
        v[i].binds = f->binds;
        v[i].connections = f->replication;
    }
    hs_lock_release(a->lock);
    if (is_any_known)
        fence_exempt(a->fence, v); /* after a failure, the verification fails too */
}

static void tell(struct hs_agent *a, enum hs_events_kind kind)
{
    hs_events_tell_fields(a->conf.watch, kind,
                          &(struct hs_log_field){"table", fence_table(a->fence)}, 1);
}

static void pause_until(struct hs_agent *a, int64_t until)
{
    int64_t left;
    while (!atomic_load(&a->is_stopped) && (left = until - hs_clock().mono.ms) > 0)
        hs_wake_wait(&a->keeper.wake, (int)left);
}

static void repair(struct hs_agent *a)
{
    const char *table = fence_table(a->fence);
    int err, reported = 0;
    AGENT_COUNT(a, RULES_LOST);
    hs_log(HS_LOG_WARNING,
           "Agent: another program changed or removed the nftables table 'inet %s'. No local "
           "master is protected until the table is restored.",
           table);
    tell(a, HS_EVENTS_AGENT_RULES_LOST);
    while ((err = fence_repair(a->fence)) != 0) {
        if (err != reported)
            hs_log(HS_LOG_WARNING, "Agent: cannot restore the nftables table 'inet %s': %s.", table,
                   strerror(-err));
        reported = err;
        pause_until(a, hs_clock().mono.ms + VERIFY_MS);
        if (atomic_load(&a->is_stopped))
            return;
    }
    atomic_fetch_add(&a->rules_epoch, 1);
    atomic_fetch_add(&a->installs_n, 1);
    agent_announce(a);
    hs_log(HS_LOG_NOTICE, "Agent: restored the nftables table 'inet %s'.", table);
    tell(a, HS_EVENTS_AGENT_RULES_LOST_OVER);
    pause_until(a, hs_clock().mono.ms + REPAIR_PAUSE_MS);
}

static bool is_any_closing(struct hs_agent *a)
{
    for (uint32_t i = 0; i < a->servers_n; i++)
        if (atomic_load(&a->servers[i].is_closing))
            return true;
    return false;
}

/* Pins the table while a port may be closed. `pin_at` is 0 while none is. Returns how long the
 * caller may sleep. */
static int follow_leases(struct hs_agent *a, int64_t *pin_at)
{
    int64_t now = hs_clock().mono.ms;
    if (!is_any_closing(a)) {
        *pin_at = 0;
        fence_unpin(a->fence);
    } else if (*pin_at == 0) {
        *pin_at = now + PIN_AFTER_MS;
    } else if (now >= *pin_at && fence_pin(a->fence)) {
        atomic_fetch_add(&a->installs_n, 1);
        hs_wake_force(&a->leases.wake);
    }
    return *pin_at > now ? (int)(*pin_at - now) : VERIFY_MS;
}

static bool retire(struct hs_agent *a)
{
    fence_unpin(a->fence);
    if (fence_remove(a->fence) != 0)
        return false;
    hs_log(HS_LOG_NOTICE, "Agent: removed the nftables table 'inet %s' of an earlier agent.",
           fence_table(a->fence));
    return true;
}

void *keeper_run(void *agent)
{
    struct hs_agent *a = agent;
    int64_t pin_at = 0;
    while (!atomic_load(&a->is_stopped)) {
        if (!a->wants_leases && !is_any_closing(a) && retire(a))
            break;
        exempt(a);
        int sleep_ms = follow_leases(a, &pin_at);
        if (!fence_verify(a->fence))
            agent_lose_rules(a);
        if ((atomic_load(&a->rules_epoch) & 1) != 0)
            repair(a);
        else
            hs_wake_wait(&a->keeper.wake, sleep_ms);
    }
    return NULL;
}
