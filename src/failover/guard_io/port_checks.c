/* port_checks.c - limits the connection attempts that test the ports of suspect masters.
 *
 * The suspects share a budget evenly: the more there are, the longer each waits between two
 * attempts. One suspect never waits. Masters whose idle connection has closed have a larger budget
 * of their own, so stalled masters do not delay the proof of a crash.
 */
#include "guard_io_int.h"

enum {
    PORTS = 2,
    ACTIVE_MS = 1000, /* a master shares the budget this long after the guard's last request */
};

/* Connections per second. The guard probes one suspect at most every 2 ms. */
static const int64_t budgets[TRIAL_CLASSES] = {[TRIAL_STALLED] = 2000, [TRIAL_CLOSED] = 20000};

static bool is_active(const struct hs_guard_io *p, const struct lane *l)
{
    return l->trial_wanted_at != 0 && p->now - l->trial_wanted_at < ACTIVE_MS;
}

bool guard_io_trials_allow(struct hs_guard_io *p, hs_ix node)
{
    struct lane *l = &p->lanes[node];
    uint32_t *active_n = &p->trials_n[l->trial_class];
    *active_n += !is_active(p, l);
    l->trial_wanted_at = p->now;
    if (l->tries[0] != NULL && l->tries[1] != NULL)
        return false;
    if (p->now - l->tried_at < (int64_t)*active_n * PORTS * 1000 / budgets[l->trial_class]) {
        GUARD_IO_COUNT(p, DIALS_DEFERRED);
        return false;
    }
    l->tried_at = p->now;
    return true;
}

void guard_io_trials_classify(struct hs_guard_io *p, hs_ix node, enum trial_class class)
{
    struct lane *l = &p->lanes[node];
    p->trials_n[class] += l->trial_class != class && is_active(p, l);
    l->trial_class = class;
}

void guard_io_trials_count(struct hs_guard_io *p)
{
    memset(p->trials_n, 0, sizeof(p->trials_n));
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard); ix++)
        p->trials_n[p->lanes[ix].trial_class] += is_active(p, &p->lanes[ix]);
}
