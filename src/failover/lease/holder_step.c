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
    if (is_fenced(h) && h->now >= h->fenced_until)
        lease_end_term(h, HS_LEASE_CAUSE_REOPENED);
    else if (h->state == HS_LEASE_HELD && h->now >= h->open_until)
        lease_enter(h, HS_LEASE_LAPSED, HS_LEASE_CAUSE_UNGRANTED);
}

static void ask(struct hs_lease_holder *h)
{
    const struct hs_lease_terms *terms = &h->lease.terms;
    if (h->state == HS_LEASE_OFFERING && h->offers_n++ == OFFERS) {
        lease_end_term(h, HS_LEASE_CAUSE_UNGRANTED);
        return;
    }
    h->ask_at = h->now + h->conf.lease_ms / RENEWALS;
    if (h->state != HS_LEASE_DISARMING) {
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
    int64_t stalled_ms = now.ms - h->now;
    h->now = now.ms;
    lease_outlast_stall(h, stalled_ms);
    expire(h);
    switch (e->type) {
    case HS_LEASE_EV_TICK:
        break;
    case HS_LEASE_EV_SERVER:
        lease_on_server(h, e->id, e->server);
        break;
    case HS_LEASE_EV_REPLY:
        lease_on_reply(h, e->reply);
        break;
    case HS_LEASE_EV_RESTORE:
        lease_on_restore(h, e);
        break;
    case HS_LEASE_EV_DOUBT:
        lease_on_doubt(h, e->saved);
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
    lease_enforce_again(h);
    if (h->state != HS_LEASE_IDLE && h->now >= h->ask_at)
        ask(h);
    if (h->has_server && h->now >= h->report_at)
        report(h);
    h->out = NULL;
}

hs_mono hs_lease_holder_due(const struct hs_lease_holder *h)
{
    int64_t at = h->has_server ? h->report_at : h->now + REPORT_MS;
    if (h->state != HS_LEASE_IDLE && h->ask_at < at)
        at = h->ask_at;
    if ((h->state == HS_LEASE_HELD || (is_fenced(h) && h->is_unenforced)) && h->open_until < at)
        at = h->open_until;
    return (hs_mono){at};
}
