/* delay.c - this node's longest recent wait for CPU time.
 *
 * A node that waits for the CPU cannot tell whether a reply is late or unread. It also saves time
 * by sending its news in larger batches.
 */
#include "table/table.h"

enum {
    FREE_MS = 50,        /* ordinary scheduling delays */
    WAITS = 12,          /* a dial, its handshake and the first reply wait this often for the CPU */
    DECAY_PART = 6,      /* of the delay, */
    DECAY_MS = 1000,     /* which fades in this time */
    STEP_PART = 8,       /* of the node timeout, per wait; one pause proves no lasting shortage */
    SERIES_WAIT_MS = 10, /* several time slices of other threads */
    SERIES = 3,          /* such waits, at most this many node timeouts apart, show contention */
};

/* Records that a timer has run late, or that input was read late. Each step calls this. */
void core_delay_observe(struct hs_core *c, int64_t ms)
{
    struct delay *d = &c->delay;
    int64_t timeout_ms = c->conf.node_timeout_ms;

    for (; d->ms > 0 && c->now.mono.ms >= d->decays_at; d->decays_at += DECAY_MS)
        d->ms = d->ms * (DECAY_PART - 1) / DECAY_PART;
    if (d->ms == 0)
        d->decays_at = c->now.mono.ms + DECAY_MS;
    int64_t max_ms = sooner(d->ms + timeout_ms / STEP_PART, timeout_ms / 2);

    d->ms = later(d->ms, sooner(ms - FREE_MS, max_ms));
    if (ms < SERIES_WAIT_MS)
        return;
    d->series_n = c->now.mono.ms < d->series_until ? d->series_n + 1 : 1;
    d->series_until = c->now.mono.ms + SERIES * timeout_ms;
}

/* Whether this node keeps waiting for the CPU, if only briefly. */
bool core_delay_recurs(const struct hs_core *c)
{
    return c->delay.series_n >= SERIES && c->now.mono.ms < c->delay.series_until;
}

/* The time that the delay adds to a request. */
int64_t core_delay_margin_ms(const struct hs_core *c)
{
    return WAITS * c->delay.ms;
}
