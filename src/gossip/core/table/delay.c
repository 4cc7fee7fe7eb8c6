/* delay.c - this node's longest recent wait for CPU time.
 *
 * A node that waits for the CPU cannot tell whether a reply is late or unread. It also saves time
 * by sending its news in larger batches.
 */
#include "table/table.h"

enum {
    FREE_MS = 50,    /* ordinary scheduling delays */
    WAITS = 12,      /* a dial, its handshake and the first reply wait this often for the CPU */
    DECAY_PART = 6,  /* of the delay, */
    DECAY_MS = 1000, /* which fades in this time */
    STEP_PART = 8,   /* of the node timeout, per wait; one pause proves no lasting shortage */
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
}

/* The time that the delay adds to a request. */
int64_t core_delay_margin_ms(const struct hs_core *c)
{
    return WAITS * c->delay.ms;
}
