/* holder_step.c - one step of a holder: dispatches the event, and runs the timers. */
#include "holder.h"

enum {
    REPORT_MS = 1000,
    REPORT_EXIT_MS = 50,   /* guards act only on a recent report of an exit */
    EXIT_NEWS_MS = 5000,   /* after that, the closed sockets are the evidence */
    OFFERS = 2 * RENEWALS, /* then the offer is given up */
};

static void expire(struct hs_lease_holder *h)
{
    if (h->phase == HOLDER_HELD && h->now >= h->open_until)
        lease_enter(h, HOLDER_LAPSED, HS_LEASE_CAUSE_UNGRANTED);
    if (h->phase == HOLDER_DOUBTING && h->server.process != HS_LEASE_RUNNING)
        doubt(h);
    else if (h->phase == HOLDER_DOUBTING && h->now >= h->doubted_until)
        lease_enter(h, HOLDER_IDLE, HS_LEASE_CAUSE_GRANTED);
    if (!is_overdue(h))
        return;
    if (h->server.has_no_slots)
        lease_end_term(h, HS_LEASE_CAUSE_DEMOTED);
    else if (h->has_server && h->server.fence == HS_LEASE_FENCE_NO)
        lease_end_term(h, HS_LEASE_CAUSE_DISABLED);
    else
        lease_disarm(h, HS_LEASE_CAUSE_UNGRANTED);
}

/* The kernel's timeout is only for a dead agent. A flush loses the tickets too, so an extension
 * waits until the port is due to close. */
static void keep_closed(struct hs_lease_holder *h)
{
    if (!hs_lease_holder_is_closed(h) || h->now < h->extend_at)
        return;
    lease_act(h, HS_LEASE_ACT_EXTEND)->ms = h->lease.terms.reopen_ms;
    h->extend_at = h->now + EXTEND_MS;
}

static void check_invariants(const struct hs_lease_holder *h)
{
    HS_ASSERT((h->phase == HOLDER_RECOVERING) == (h->lease.term == 0));
    HS_ASSERT(h->phase == HOLDER_IDLE || h->lease.terms.reopen_ms > 0);
    HS_ASSERT(h->phase == HOLDER_IDLE || h->server.role != HS_LEASE_REPLICA);
    HS_ASSERT(!is_idle(h) || hs_lease_holder_is_in_doubt(h) == (h->phase != HOLDER_IDLE));
    HS_ASSERT(!is_armed(h) || (h->server.fence == HS_LEASE_FENCE_READY && !is_overdue(h)));
}

static void ask(struct hs_lease_holder *h)
{
    const struct hs_lease_terms *terms = &h->lease.terms;
    if (h->phase == HOLDER_OFFERING && h->offers_n++ == OFFERS) {
        lease_end_term(h, HS_LEASE_CAUSE_UNGRANTED);
        return;
    }
    h->ask_at = h->now + h->conf.lease_ms / RENEWALS;
    if (hs_lease_holder_state(h) != HS_LEASE_DISARMING) {
        struct hs_lease_action *a = lease_act(h, HS_LEASE_ACT_TICKET);
        a->ticket = ++h->ticket;
        a->ms = terms->lease_ms;
        h->tickets[h->ticket % HS_LEASE_TICKETS_MAX] =
            (struct ticket){.number = h->ticket, .asked_at = h->now};
    }
    for (uint32_t i = 0; i < terms->guards_n + terms->witnesses_n; i++)
        lease_send(h, i);
}

static void report(struct hs_lease_holder *h)
{
    bool is_news = h->server.process != HS_LEASE_RUNNING && h->now - h->changed_at < EXIT_NEWS_MS;
    h->report_at = h->now + (is_news ? REPORT_EXIT_MS : REPORT_MS);
    lease_act(h, HS_LEASE_ACT_REPORT);
}

void hs_lease_holder_step(struct hs_lease_holder *h, const struct hs_lease_event *e, hs_mono now,
                          struct hs_lease_actions *out)
{
    out->n = 0;
    h->out = out;
    h->now = now.ms;
    expire(h);
    switch (e->type) {
    case HS_LEASE_EV_TICK:
        break;
    case HS_LEASE_EV_SERVER:
        lease_on_server(h, e);
        break;
    case HS_LEASE_EV_REPLY:
        lease_on_reply(h, e->reply);
        break;
    case HS_LEASE_EV_RESTORE:
    case HS_LEASE_EV_ORPHAN:
        lease_on_restore(h, e);
        break;
    case HS_LEASE_EV_PROCESS:
        lease_on_process(h, e->age_ms);
        break;
    case HS_LEASE_EV_RULES:
        lease_on_rules(h);
        break;
    case HS_LEASE_EV_STOP:
        h->is_stopping = true;
        h->report_at = h->now;
        lease_disarm(h, HS_LEASE_CAUSE_STOP);
        break;
    }
    keep_closed(h);
    if (!is_idle(h) && h->now >= h->ask_at)
        ask(h);
    if (h->has_server && h->now >= h->report_at)
        report(h);
    check_invariants(h);
    h->out = NULL;
}

hs_mono hs_lease_holder_due(const struct hs_lease_holder *h)
{
    int64_t at = h->has_server ? h->report_at : h->now + REPORT_MS;
    if (!is_idle(h) && h->ask_at < at)
        at = h->ask_at;
    if (is_fenced(h) && h->now < h->open_until && h->open_until < at)
        at = h->open_until;
    return (hs_mono){at};
}
