/* stalls.c - notices when the emulated members were silent, because their thread did not run.
 *
 * The target rightly fails silent members, and misses the changes on the links that it has closed.
 * No answer can then be compared with the roster, until the audit has seen the two agree again.
 */
#include "fleet.h"

/* The limit is a third of the node timeout at most, so every silence that matters exceeds it. */
void stalls_notice(struct fleet *f, int64_t now_ns)
{
    struct fleet_result *r = &f->result->fleet;
    int64_t silent_ns = now_ns - f->awake_ns;

    f->awake_ns = now_ns;
    if (silent_ns <= f->beat_gap_ns)
        return;
    r->stalls_n++;
    r->stall_max_ms = (uint32_t)hs_max(r->stall_max_ms, silent_ns / NS_PER_MS);
    f->judge.is_suspended = true;
}
