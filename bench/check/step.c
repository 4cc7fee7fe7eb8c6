/* step.c - paces one rate of a check, and stops the load at the first clear miss.
 *
 * The rate rises evenly from 0 during the warm-up, and then stays constant. A last ask follows the
 * last message, and so confirms the whole load.
 */
#include "check.h"

#include <math.h>

enum {
    ASK_GAP_MS_MIN = 100, /* each ask wakes every member twice */
    /* An ask outlasts --within by this time, in which the trees route around a silent relay. The
     * members behind that relay are then not named. */
    REPAIR_MS = 2000,
    BACKLOG_MS_MIN = 1000, /* a shorter wait of a message may be a hiccup */
    FLUSH_MS = 100,        /* after the end, for the messages that were due last */
    PROBE_MS_FIRST = 25,
};

struct pace {
    int64_t began_ns, warm_ns, ends_ns;
    int64_t ask_ns, gap_ns;   /* when the next ask is due, and the time between two asks */
    uint64_t first_n, warm_n; /* messages that were accepted before began_ns and before warm_ns */
};

void step_reset(struct check *c, double rate)
{
    c->step = (struct step){.rate = rate, .confirmed_min = UNSET};
    c->missing.n = 0;
    histogram_clear(&c->timed);
}

uint32_t step_timeout_ms(const struct options *o)
{
    return o->within_ms + REPAIR_MS;
}

bool step_lacks_members(const struct check *c)
{
    return c->step.confirmed_min < c->expected_n;
}

bool step_is_late(const struct step *s)
{
    return 100 * s->late_n > s->timed_n;
}

/* Whether the step has missed, whatever its latencies are. */
static bool has_fault(const struct check *c)
{
    return c->state != CHECK_RUNNING || c->step.is_incomplete || c->step.is_behind ||
           c->step.refusal[0] != '\0' || step_lacks_members(c);
}

bool step_has_missed(const struct check *c)
{
    return has_fault(c) || step_is_late(&c->step);
}

/* Whether over 1 % of the asks are late, even if all further asks are prompt. */
static bool is_clearly_late(const struct check *c, const struct pace *p)
{
    uint64_t late_n = c->step.late_n,
             planned_n = (uint64_t)((p->ends_ns - p->warm_ns) / p->gap_ns) + 2;

    for (const struct asker *a = c->askers; a < c->askers + ASKERS; a++)
        late_n += a->kind == ASK_TIMED && c->now_ns - a->planned_ns > c->o->within_ms * NS_PER_MS;
    return 100 * late_n > planned_n;
}

static uint64_t count_due(const struct check *c, const struct pace *p, int64_t at_ns)
{
    double s = (double)(hs_min(at_ns, p->ends_ns) - p->began_ns) / 1e9;
    double warmup_s = c->o->warmup_ms / 1000.0;

    if (s <= 0)
        return 0;
    return (uint64_t)ceil(c->step.rate * (s < warmup_s ? s * s / warmup_s / 2 : s - warmup_s / 2));
}

/* The warm-up has one ask at a time, because open asks burden a fleet that is already slow. */
static void ask_if_due(struct check *c, struct pace *p)
{
    if (p->ask_ns > c->now_ns || p->ask_ns >= p->ends_ns)
        return;
    bool is_warmup = p->ask_ns < p->warm_ns;

    if ((is_warmup && c->open_n > 0) ||
        exchange_ask(c, is_warmup ? ASK_UNTIMED : ASK_TIMED, p->ask_ns, step_timeout_ms(c->o)))
        p->ask_ns += p->gap_ns;
}

/* Returns true if the target has accepted the load up to its end. */
static bool send_load(struct check *c, struct pace *p)
{
    int64_t backlog_ns = hs_max(c->o->within_ms, BACKLOG_MS_MIN) * NS_PER_MS;
    struct step *s = &c->step;

    while (exchange_is_running(c) && !has_fault(c) && !is_clearly_late(c, p)) {
        int64_t turn_ns = c->now_ns;
        c->phase = turn_ns < p->warm_ns ? "warming up" : "measuring";
        p->warm_n = turn_ns <= p->warm_ns ? c->accepted_n : p->warm_n;
        bool is_over =
            turn_ns > p->ends_ns + FLUSH_MS * NS_PER_MS && s->due_n == count_due(c, p, turn_ns);

        s->due_n = count_due(c, p, turn_ns);
        if (!is_over)
            exchange_publish(c, p->first_n + s->due_n);
        ask_if_due(c, p);
        exchange_wait(c);
        s->unsent_n = p->first_n + s->due_n - c->accepted_n;
        if (c->accepted_n == c->sent_n &&
            (is_over || (turn_ns >= p->ends_ns && s->unsent_n == 0))) {
            s->is_behind = 100 * s->unsent_n > s->due_n;
            return !s->is_behind;
        }
        s->is_behind = c->accepted_n - p->first_n < count_due(c, p, turn_ns - backlog_ns);
    }
    return false;
}

/* Asks with rising timeouts while the backlog drains. The last incomplete ask names the members
 * that caused the backlog. */
static void find_slowest(struct check *c)
{
    uint32_t timeout_ms = PROBE_MS_FIRST;
    int64_t until_ns = c->now_ns + c->o->loss_ms * NS_PER_MS;

    c->phase = "load stopped";
    c->probe = PROBE_UNSENT;
    while (exchange_is_running(c) && c->probe != PROBE_COMPLETE && !c->step.is_incomplete &&
           !step_lacks_members(c) && c->now_ns + timeout_ms * NS_PER_MS < until_ns) {
        if (c->probe == PROBE_UNSENT && exchange_ask(c, ASK_PROBE, c->now_ns, timeout_ms))
            c->probe = PROBE_OPEN;
        exchange_wait(c);
        if (c->probe == PROBE_INCOMPLETE) {
            c->probe = PROBE_UNSENT;
            timeout_ms *= 2;
        }
    }
}

static void ask_once(struct check *c, enum ask_kind kind, int64_t planned_ns, uint32_t timeout_ms)
{
    while (exchange_is_running(c) && !exchange_ask(c, kind, planned_ns, timeout_ms))
        exchange_wait(c);
}

static void await_asks(struct check *c)
{
    while (exchange_is_running(c) && c->open_n > 0)
        exchange_wait(c);
}

void step_ask_at_rest(struct check *c, uint32_t timeout_ms)
{
    int64_t until_ns = mono_ns() + timeout_ms * NS_PER_MS;

    c->phase = "no load";
    while (exchange_is_running(c) && c->accepted_n < c->sent_n && c->now_ns < until_ns)
        exchange_wait(c);
    c->step.due_n = c->step.unsent_n = c->sent_n - c->accepted_n;
    c->step.is_behind = c->step.unsent_n > 0 && exchange_is_running(c);
    c->now_ns = mono_ns();
    ask_once(c, ASK_UNTIMED, c->now_ns, timeout_ms);
    await_asks(c);
    if (c->step.refusal[0] != '\0') /* by the load of other publishers */
        find_slowest(c);
    await_asks(c);
}

void step_load(struct check *c)
{
    const struct options *o = c->o;
    struct step *s = &c->step;
    double own_s = proc_own_cpu_s();

    HS_ASSERT(c->accepted_n == c->sent_n);
    c->now_ns = mono_ns();
    struct pace p = {.began_ns = c->now_ns,
                     .warm_ns = c->now_ns + o->warmup_ms * NS_PER_MS,
                     .ends_ns = c->now_ns + (o->warmup_ms + o->duration_ms) * NS_PER_MS,
                     .ask_ns = c->now_ns,
                     .gap_ns = hs_max(ASK_GAP_MS_MIN, o->within_ms / (ASKERS - 2)) * NS_PER_MS,
                     .first_n = c->accepted_n,
                     .warm_n = c->accepted_n};
    bool is_sent = send_load(c, &p);

    s->measured_s = (double)hs_max(c->now_ns - p.warm_ns, 0) / 1e9;
    s->published_n = s->measured_s > 0 ? c->accepted_n - p.warm_n : 0;
    s->own_cpu_s = proc_own_cpu_s() - own_s;
    if (is_sent)
        ask_once(c, ASK_TIMED, p.ends_ns, step_timeout_ms(o));
    while (is_sent && exchange_is_running(c) && c->open_n > 0 && !is_clearly_late(c, &p))
        exchange_wait(c);
    if (has_fault(c) || is_clearly_late(c, &p))
        find_slowest(c);
    await_asks(c);
    s->latency = histogram_read(&c->timed);
}
