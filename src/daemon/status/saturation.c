/* saturation.c - finds what has been at its limit since the last review: threads that have hardly
 * slept, and a client port without room. */
#include "daemon_int.h"

#include "hearsay/thread_load.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

enum { SATURATED_PERCENT = 90, STARVED_PERCENT = 20, COUNTERS_MAX = 128 };

/* A percentage is 0 for a thread that is not saturated. */
struct threads {
    uint32_t owner_percent;
    uint32_t reactors_n, saturated_n, busiest, busiest_percent;
    uint32_t running_percent; /* of one core, for the whole process */
    bool is_inline;
};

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
    uint64_t refused_n = values[i] - d->loads.refused_clients_n;

    hs_problem_observe(
        d->status,
        (struct hs_observation){.code = HS_HEALTH_CLIENTS_REFUSED, .is_seen = refused_n > 0},
        "this node has just refused %" PRIu64 " client%s, because it has too many", refused_n,
        refused_n == 1 ? "" : "s");
    d->loads.refused_clients_n = values[i];
}

/* NULL for the problem's own remedy. */
static const char *remedy_for_reactors(const struct threads *t)
{
    if (t->is_inline)
        return "Set 'inline-reactor no', and give the node a free core for each thread";
    if (t->saturated_n * 2 <= t->reactors_n)
        return "Spread the load over more connections, because one reactor serves each connection";
    return NULL;
}

static void observe_threads(struct hs_status *s, const struct threads *t)
{
    bool is_starved =
        (t->saturated_n > 0 || t->owner_percent > 0) && t->running_percent < STARVED_PERCENT;

    hs_problem_observe(
        s, (struct hs_observation){.code = HS_HEALTH_CPU_STARVED, .is_seen = is_starved},
        "this node has been ready to run almost all the time, but has got only %u %% of a core",
        t->running_percent);
    hs_problem_observe(s,
                       (struct hs_observation){.code = HS_HEALTH_REACTOR_SATURATED,
                                               .is_seen = t->saturated_n > 0,
                                               .remedy = remedy_for_reactors(t)},
                       "reactor-%u is busy for %u %% of the time (saturated reactors: %u of %u)",
                       t->busiest, t->busiest_percent, t->saturated_n, t->reactors_n);
    hs_problem_observe(
        s,
        (struct hs_observation){.code = HS_HEALTH_OWNER_SATURATED, .is_seen = t->owner_percent > 0},
        "the owner thread is busy for %u %% of the time", t->owner_percent);
}

void daemon_saturation_review(struct daemon *d)
{
    struct hs_reactor_load loads[HS_REACTORS_MAX];
    struct threads found = {.reactors_n = hs_net_loads(d->net, loads),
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
    observe_threads(d->status, &found);
    review_clients(d);
}
