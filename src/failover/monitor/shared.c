/* shared.c - what other threads ask of the monitor: its status, its counters and refreshes. */
#include "shared.h"

#include <string.h>

/* struct hs_monitor begins with its shared part. */
static struct shared *shared_of(struct hs_monitor *m)
{
    return (struct shared *)(void *)m;
}

struct hs_wake *hs_monitor_wake(struct hs_monitor *m)
{
    return &shared_of(m)->wake;
}

void hs_monitor_refresh(struct hs_monitor *m, const struct hs_node_id *id)
{
    struct shared *s = shared_of(m);
    atomic_fetch_add_explicit(&s->counters[HS_MONITOR_REFRESHES], 1, memory_order_relaxed);
    hs_lock_take(s->lock);
    struct refreshes *r = &s->refreshes;
    uint32_t i = 0;
    while (id != NULL && i < r->ids_n && memcmp(&r->ids[i], id, sizeof(*id)) != 0)
        i++;
    if (id == NULL || i == REFRESHES_MAX)
        r->any = true;
    else if (i == r->ids_n)
        r->ids[r->ids_n++] = *id;
    hs_lock_release(s->lock);
    hs_wake_force(&s->wake);
}

void hs_monitor_relocate(struct hs_monitor *m, const struct hs_node_id *id)
{
    struct shared *s = shared_of(m);
    hs_lock_take(s->lock);
    struct refreshes *r = &s->refreshes;
    if (r->lost_n < RELOCATIONS_MAX)
        r->lost[r->lost_n++] = *id;
    hs_lock_release(s->lock);
}

void hs_monitor_status(struct hs_monitor *m, struct hs_monitor_status *out)
{
    struct shared *s = shared_of(m);
    hs_lock_take(s->lock);
    *out = s->status;
    int64_t answered_at = s->answered_at;
    hs_lock_release(s->lock);
    out->age_ms = answered_at != 0 ? hs_clock().mono.ms - answered_at : -1;
}

uint64_t hs_monitor_counter(const struct hs_monitor *m, uint32_t i)
{
    HS_ASSERT(i < HS_MONITOR_COUNTERS);
    const struct shared *s = (const struct shared *)(const void *)m;
    return atomic_load_explicit(&s->counters[i], memory_order_relaxed);
}
