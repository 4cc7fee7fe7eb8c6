/* cpu.c - shortages of CPU time: a limit on a node's own processor, or a shared processor.
 *
 * A limit works like a cgroup's quota. The node runs at full speed, and then waits until its work
 * is paid for. The costs below were fitted to real members with a key.
 *
 * Every event of a starved node adds a fixed cost to the shared processor's backlog. The node waits
 * for that backlog to drain. A starved node counts as healthy, so a FAIL mark on it is a false
 * failure, unless one wait has lasted for a whole node timeout.
 *
 * Either way, a node that wakes up handles all its events in one batch. The delay therefore grows
 * with the work that the protocol causes.
 */
#include "sim_int.h"

enum {
    WAKE_US = 170,      /* two threads wake up with cold caches */
    STEP_US = 15,       /* of the core */
    SEND_US = 35,       /* a frame is encrypted and sent */
    CONNECT_US = 150,   /* a socket is opened and closed */
    BYTES_PER_US = 150, /* of a received frame */
    PERIOD_US = 100000, /* of the quota; unused time does not carry over */
};

/* Starvation ends only when the backlog has drained, so the rest of the scenario waits for that. */
void cpu_recover(struct hs_sim *s)
{
    int64_t backlog_us = (s->cpu_free_at - s->now + MS - 1) / MS * MS; /* runs end on whole ms */

    for (uint32_t i = 0; i < s->n; i++)
        if (s->nodes[i].event_cost_us != 0)
            return;
    if (backlog_us <= 0)
        return;
    s->postponed_us += backlog_us;
    s->end_at += backlog_us;
    s->cpu_free_at = s->now;
}

/* "starve SET by TIME" */
bool cpu_starve(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    int64_t cost_us;

    if (w->n < 4 || !words_time(w->w[w->n - 1], &cost_us) || !sets_read(s, w->w + 1, w->n - 3, set))
        return false;
    for (uint32_t i = 0; i < s->n; i++)
        if (set[i] != 0)
            s->nodes[i].event_cost_us = cost_us;
    cpu_recover(s);
    return true;
}

static void wake_when_free(struct hs_sim *s, uint32_t i)
{
    event_push(s, event_take(s, EV_WAKE, i), hs_max(s->nodes[i].cpu.free_at, s->now));
}

static int64_t us_per_second(const struct processor *p)
{
    return p->limit_us != 0 ? p->limit_us : SECOND;
}

/* "limit SET to TIME" is CPU time per second. A limit of 0 lifts the limit. */
bool cpu_limit(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    int64_t limit_us;

    if (!words_time(w->w[w->n - 1], &limit_us) || !sets_read(s, w->w + 1, w->n - 3, set))
        return false;
    for (uint32_t i = 0; i < s->n; i++) {
        struct processor *p = &s->nodes[i].cpu;
        if (set[i] == 0)
            continue;
        int64_t owed_us = hs_max(p->free_at - s->now, 0) * us_per_second(p) / SECOND;

        p->limit_us = limit_us;
        p->free_at = s->now + owed_us * SECOND / us_per_second(p);
        if (p->waiting_n > 0)
            wake_when_free(s, i);
    }
    return true;
}

static void share(struct hs_sim *s, uint32_t i, int64_t us)
{
    struct node *n = &s->nodes[i];

    s->cpu_free_at = hs_max(s->cpu_free_at, s->now) + us;
    if (n->paused_until >= s->now)
        return;
    n->paused_until = s->cpu_free_at;
    if (n->paused_until - s->now >= (int64_t)s->opts.node_timeout_ms * MS)
        checks_sick_until(s, i, n->paused_until);
}

/* Charges an event of a starved node. The node may have to wait for the processor afterwards. */
void cpu_charge(struct hs_sim *s, struct event *e)
{
    int64_t cost_us = s->nodes[e->node].event_cost_us;

    if (cost_us == 0 || e->is_charged)
        return;
    e->is_charged = true;
    share(s, e->node, cost_us);
}

/* Charges a long computation, which takes time also without a limit. */
void cpu_spend(struct hs_sim *s, uint32_t i, int64_t us)
{
    struct node *n = &s->nodes[i];
    struct processor *p = &n->cpu;

    p->used_us += us;
    if (n->event_cost_us != 0) {
        s->cpu_free_at = hs_max(s->cpu_free_at, s->now) + us;
        n->paused_until = hs_max(n->paused_until, s->cpu_free_at);
        return;
    }
    p->free_at = hs_max(p->free_at, s->now - (p->limit_us != 0 ? PERIOD_US : 0)) +
                 us * SECOND / us_per_second(p);
}

/* Charges a step of the core, and its actions. Without a limit, that work takes no time. */
void cpu_charge_step(struct hs_sim *s, uint32_t i, const struct hs_event *ev)
{
    struct processor *p = &s->nodes[i].cpu;
    int64_t us = STEP_US + (p->worked_at != s->now ? WAKE_US : 0);

    p->worked_at = s->now;
    if (ev->type == HS_EV_RECV)
        us += ev->recv.msg->len / BYTES_PER_US;
    for (const struct hs_action *a = s->acts.v; a < s->acts.v + s->acts.n; a++) {
        us += a->type == HS_ACT_SEND || a->type == HS_ACT_RELAY ? SEND_US : 0;
        us += a->type == HS_ACT_CONNECT ? CONNECT_US : 0;
    }
    if (p->limit_us != 0)
        cpu_spend(s, i, us);
    else
        p->used_us += us;
}

/* Returns whether the event has to wait for the node's own processor. EV_WAKE ends the wait. */
bool cpu_holds(struct hs_sim *s, uint32_t ev)
{
    uint32_t i = event_at(s, ev)->node;
    struct processor *p = &s->nodes[i].cpu;

    if (p->waiting_n == 0 && p->free_at <= s->now)
        return false;
    event_at(s, ev)->next = HS_NIL;
    if (p->waiting_n++ == 0) {
        p->first = ev;
        wake_when_free(s, i);
    } else {
        event_at(s, p->last)->next = ev;
    }
    p->last = ev;
    return true;
}

/* Returns the first of the waiting events, which `next` links, or HS_NIL if the wait goes on. */
uint32_t cpu_release(struct hs_sim *s, uint32_t i)
{
    struct processor *p = &s->nodes[i].cpu;

    if (p->waiting_n == 0)
        return HS_NIL;
    if (p->free_at > s->now) {
        wake_when_free(s, i);
        return HS_NIL;
    }
    p->waiting_n = 0;
    return p->first;
}

void cpu_stopped(struct hs_sim *s, uint32_t i)
{
    struct processor *p = &s->nodes[i].cpu;

    for (; p->waiting_n > 0; p->waiting_n--) {
        uint32_t ev = p->first;

        p->first = event_at(s, ev)->next;
        event_drop(s, ev);
    }
    p->free_at = s->now;
}
