/* saturation.c - finds what has been at its limit since the last review: threads that have hardly
 * slept, and a client port without room. */
#include "daemon_int.h"

#include "hearsay/thread_load.h"

#include <string.h>
#include <time.h>

enum { SATURATED_PERCENT = 90, COUNTERS_MAX = 128 };

/* Returns 0 unless the thread is saturated. Updates *last_ns. */
static uint32_t saturation(int64_t *last_ns, int64_t busy_ns, int64_t interval_ns)
{
    int64_t percent = *last_ns == 0 ? 0 : 100 * (busy_ns - *last_ns) / interval_ns;

    *last_ns = busy_ns;
    return percent < SATURATED_PERCENT ? 0 : (uint32_t)hs_min(percent, 100);
}

static uint32_t running_percent(int64_t *last_ns, int64_t interval_ns)
{
    struct timespec now;

    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    int64_t ns = now.tv_sec * INT64_C(1000000000) + now.tv_nsec - *last_ns;

    *last_ns += ns;
    return (uint32_t)(100 * ns / interval_ns);
}

static void review_clients(struct daemon *d)
{
    const char *const *names;
    uint64_t values[COUNTERS_MAX];
    uint32_t i = 0, n = hs_net_counters(d->net, &names, values, COUNTERS_MAX);

    while (i < n && strcmp(names[i], "clients_refused") != 0)
        i++;
    HS_ASSERT(i < n);
    hs_status_set_refused_clients(d->status, values[i] - d->loads.refused_clients_n);
    d->loads.refused_clients_n = values[i];
}

void daemon_saturation_review(struct daemon *d)
{
    struct hs_reactor_load loads[HS_REACTORS_MAX];
    struct hs_health_threads found = {.reactors_n = hs_net_loads(d->net, loads),
                                      .is_inline = d->conf.inline_reactor};
    struct daemon_loads *last = &d->loads;
    int64_t interval_ns = hs_max(hs_clock_ns() - last->read_ns, 1);

    last->read_ns += interval_ns;
    found.running_percent = running_percent(&last->running_ns, interval_ns);
    found.owner_percent = saturation(&last->owner_ns, hs_thread_busy_ns(d->owner_tid), interval_ns);
    for (uint32_t r = 0; r < found.reactors_n; r++) {
        uint32_t percent = saturation(&last->reactors_ns[r], loads[r].busy_ns, interval_ns);
        found.saturated_n += percent > 0;
        if (percent > found.busiest_percent) {
            found.busiest = r;
            found.busiest_percent = percent;
        }
    }
    hs_status_set_threads(d->status, &found);
    review_clients(d);
}
