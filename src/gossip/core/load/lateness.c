/* lateness.c - answers "is this node slow?"
 *
 * A node that waits for the CPU cannot tell a late reply from an unread reply. Each step therefore
 * measures one wait: the time since the requested tick, or since the reactors last read input. The
 * delay is the longest recent wait beyond 50 ms, up to half of the node timeout, and fades by a
 * sixth per second. A fleet's timeouts, the batches of updates and the trees' repairs all grow with
 * the delay.
 *
 * The load state is the first row that applies. T is the node timeout, 3 s in the examples.
 *
 *   stalled     A wait of over T/4 (750 ms), and over 500 ms, has ended within the last T/2. The
 *               node reads its input before it suspects a peer, unless that peer is silent for T
 *               plus four times the longest stall. A stalled node is slow too.
 *   slow        The delay (84 ms) adds T/3 or 1.5 s to a request. A fleet member appears unhealthy
 *               to its neighbours, and excuses verdicts against itself. If its waits recur, it
 *               dials one encrypted link at a time.
 *   contended   Waits of 10 ms have recurred while a fleet flooded many updates. Other members on
 *               this host may be stalled, so the member gives peers more time, and floods less.
 *   normal      Otherwise.
 *
 * A node that loses packets is not slow, but unhealthy (fleet/detector/own_health.c). One number
 * cannot say both, because a slow member must stay in the answers, and a lossy member must not.
 *
 * A reactor that is slow but never stops is not detected, and can cause false suspicions.
 */
#include "load/lateness.h"

enum {
    FREE_MS = 50,        /* ordinary scheduling delays */
    WAITS = 12,          /* a dial, its handshake and the first reply wait this often for the CPU */
    DECAY_PART = 6,      /* of the delay, */
    DECAY_MS = 1000,     /* which fades in this time */
    STEP_PART = 8,       /* of the node timeout, per wait; one pause proves no lasting shortage */
    SERIES_WAIT_MS = 10, /* several time slices of other threads */
    SERIES = 3,          /* such waits, at most this many node timeouts apart, show contention */
    SLOW_PART = 3,       /* a slow node's margin reaches this part of the node timeout, */
    SLOW_MS_MAX = 1500,  /* or this time; that is a fleet's heartbeat period */
    PAUSE_MS_MIN = 500,
    /* A stall of more than 1/4 of the node timeout, and of PAUSE_MS_MIN, postpones PFAIL. */
    PAUSE_TIMEOUT_PART = 4,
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

/* Whether this node keeps waiting for the CPU, if only briefly. The delay misses such waits, which
 * are the only warning when 1,000 processes with a key start on two cores. */
bool core_delay_recurs(const struct hs_core *c)
{
    return c->delay.series_n >= SERIES && c->now.mono.ms < c->delay.series_until;
}

/* The time that the delay adds to a request. */
int64_t core_delay_margin_ms(const struct hs_core *c)
{
    return WAITS * c->delay.ms;
}

static int64_t pause_ms(const struct hs_core *c)
{
    return later((int64_t)c->conf.node_timeout_ms / PAUSE_TIMEOUT_PART, PAUSE_MS_MIN);
}

static bool is_pause(const struct hs_core *c, int64_t ms)
{
    return ms > pause_ms(c);
}

/* Postpones PFAIL after a local stall, so that replies that arrived meanwhile are read first. */
static void delay_pfail(struct hs_core *c, int64_t ms)
{
    struct pause *p = &c->pause;

    p->longest_ms = later(ms, c->now.mono.ms - ms < p->pfail_after ? p->longest_ms : 0);
    p->pfail_after = c->now.mono.ms + (int64_t)c->conf.node_timeout_ms / 2;
}

static void note_pause(struct hs_core *c, int64_t ms)
{
    delay_pfail(c, ms);
    COUNT(c, resumed);
    core_note(c, HS_NOTE_RESUMED, HS_NIL, HS_NIL, ms);
}

/* Returns whether a timer that runs this late shows a stall of the process. */
bool core_notice_pause(struct hs_core *c, int64_t late_ms)
{
    if (!is_pause(c, late_ms))
        return false;
    c->pause.resumed_at = c->now.mono.ms;
    if (late_ms >= (int64_t)c->conf.node_timeout_ms)
        c->pause.absent_until = c->now.mono.ms;
    note_pause(c, late_ms);
    return true;
}

/* Detects stalled reactor threads. The stall is logged once, at its start, because it may never
 * end. Time within a stall of the whole process does not count again. Returns how late input is
 * read. */
int64_t core_notice_late_reads(struct hs_core *c, int64_t deaf_ms)
{
    int64_t ms = sooner(deaf_ms, c->now.mono.ms - c->pause.resumed_at);
    bool reads_late = is_pause(c, ms);

    if (reads_late && !c->pause.reads_late)
        note_pause(c, ms);
    else if (reads_late || c->pause.reads_late)
        delay_pfail(c, ms);
    c->pause.reads_late = reads_late;
    return ms - pause_ms(c) / 2; /* an idle reactor sleeps that long */
}

/* Call while floods are frequent. They do no harm if this node gets the CPU at once. */
void core_notice_floods(struct hs_core *c, int64_t duration_ms)
{
    if (core_delay_recurs(c))
        c->delay.contended_until = c->now.mono.ms + duration_ms;
}

/* Contention can continue while the node is in a worse state. */
bool core_is_contended(const struct hs_core *c)
{
    return c->now.mono.ms < c->delay.contended_until;
}

enum hs_load_state hs_core_load_state(const struct hs_core *c)
{
    if (c->now.mono.ms < c->pause.pfail_after)
        return HS_LOAD_STALLED;
    if (c->delay.ms > 0 &&
        core_delay_margin_ms(c) >= sooner(c->conf.node_timeout_ms / SLOW_PART, SLOW_MS_MAX))
        return HS_LOAD_SLOW;
    return core_is_contended(c) ? HS_LOAD_CONTENDED : HS_LOAD_NORMAL;
}
