/* holder_recovery.c - keeps the fence right when the server changes or restarts, and when the agent
 * or the kernel loses its state (rules 12 to 16).
 */
#include "holder.h"

enum {
    STALL_MS = 1000,  /* beyond one lease, which is longer than any timer of a fenced holder */
    CONFIRM_MS = 250, /* well within the 2 s for which a new process refuses writes */
};

static void fence_anew(struct hs_lease_holder *h)
{
    lease_act(h, HS_LEASE_ACT_EXTEND)->ms = h->lease.terms.reopen_ms;
    h->fenced_until = h->now + h->lease.terms.reopen_ms;
}

/* After an ordinary crash the grantors answer at once, so the port gets time to stay open. */
static void ask_for_release(struct hs_lease_holder *h)
{
    if (h->state == HS_LEASE_OFFERING)
        lease_end_term(h, HS_LEASE_CAUSE_RESTARTED);
    h->disarmed = 0;
    h->ask_at = h->now;
    h->open_until = h->now + (h->was_released ? CONFIRM_MS : 0);
    h->fenced_until = h->now + h->lease.terms.reopen_ms;
    h->is_unenforced = h->was_released;
    lease_enter(h, HS_LEASE_DISARMING, HS_LEASE_CAUSE_RESTARTED);
}

/* A restarted server accepts writes for one node timeout, so the fence's timeout is reset. */
static void on_restart(struct hs_lease_holder *h)
{
    if (h->lease.terms.reopen_ms == 0)
        return;
    if (!is_fenced(h) && hs_lease_holder_is_in_doubt(h) && !h->is_stopping)
        ask_for_release(h);
    if (hs_lease_holder_is_closed(h) || (h->state == HS_LEASE_DISARMING && !h->is_unenforced))
        fence_anew(h);
}

/* A process needs no new fence if it will have run for a whole fence when the port opens. */
void lease_on_process(struct hs_lease_holder *h, int64_t age_ms)
{
    int64_t left_ms = is_fenced(h) ? h->fenced_until - h->now : 0;
    if (age_ms + left_ms < h->lease.terms.reopen_ms)
        on_restart(h);
}

/* A master that may have been replaced returns, for example after a start in a wrong directory. */
static void unshelve(struct hs_lease_holder *h)
{
    if (h->now >= h->shelved_until || !is_same_id(&h->lease.server, &h->shelved.server))
        return;
    h->shelved_until = NEVER;
    if (h->server.role != HS_LEASE_MASTER || h->server.fence == HS_LEASE_FENCE_NO || h->is_stopping)
        return;
    h->lease = h->shelved;
    h->disarmed = 0;
    h->ask_at = h->open_until = h->now;
    lease_enter(h, HS_LEASE_DISARMING, HS_LEASE_CAUSE_RESTARTED);
    fence_anew(h);
}

void lease_on_server(struct hs_lease_holder *h, const struct hs_node_id *id,
                     const struct hs_lease_server *s)
{
    bool is_other = h->lease.server.hex[0] != '\0' && !is_same_id(id, &h->lease.server);
    bool is_closed = hs_lease_holder_is_closed(h);
    if (is_other && (is_closed || hs_lease_holder_is_in_doubt(h)) &&
        h->lease.terms.reopen_ms != 0) {
        h->shelved = h->lease;
        h->shelved_until = is_closed ? h->fenced_until + LEASE_DOUBT_MS : h->doubted_until;
    }
    if (h->state != HS_LEASE_IDLE && (is_other || s->role == HS_LEASE_REPLICA))
        lease_end_term(h, HS_LEASE_CAUSE_DEMOTED);
    if (is_other || s->role == HS_LEASE_REPLICA || s->fence == HS_LEASE_FENCE_NO)
        h->doubted_until = NEVER;
    if (s->run != 0 && h->run != 0 && s->run != h->run)
        on_restart(h);
    h->run = s->run != 0 ? s->run : h->run;
    if (s->fence != HS_LEASE_FENCE_READY)
        lease_disarm(h, HS_LEASE_CAUSE_BROKEN);
    h->lease.server = *id;
    h->server = *s;
    h->has_server = true;
    h->changed_at = h->report_at = h->now;
    if (is_other)
        unshelve(h);
}

/* Without the saved terms no grantor can be asked, until a grantor has named them. */
void lease_on_restore(struct hs_lease_holder *h, const struct hs_lease_event *e)
{
    h->lease = e->saved != NULL ? *e->saved : (struct hs_lease_saved){0};
    h->lost_tag = e->term_tag;
    h->open_until = h->now + h->conf.lease_ms; /* at the latest */
    h->fenced_until = h->now + e->left_ms;
    lease_enter(h, HS_LEASE_DISARMING, HS_LEASE_CAUSE_RESTORED);
}

void lease_on_doubt(struct hs_lease_holder *h, const struct hs_lease_saved *saved)
{
    h->lease.server = saved->server;
    h->lease.terms = saved->terms;
    doubt(h);
}

/* A flush loses the fence, and a saved ruleset brings an old fence back. */
void lease_on_rules(struct hs_lease_holder *h)
{
    h->is_unenforced = is_fenced(h);
    if (!is_fenced(h))
        lease_act(h, HS_LEASE_ACT_LIFT);
}

/* The tickets may be lost too, so this waits until the port is due to close. The term's own
 * duration needs no new rule in the kernel, and expire() still lifts the fence on time. */
void lease_enforce_again(struct hs_lease_holder *h)
{
    if (!h->is_unenforced || !is_fenced(h) || h->now < h->open_until)
        return;
    uint32_t ms = h->lease.terms.reopen_ms;
    lease_act(h, HS_LEASE_ACT_EXTEND)->ms = ms != 0 ? ms : (uint32_t)(h->fenced_until - h->now);
    h->is_unenforced = false;
}

/* The server may have been frozen too, and its own protection needs time in which it runs. */
void lease_outlast_stall(struct hs_lease_holder *h, int64_t stalled_ms)
{
    if (stalled_ms > h->conf.lease_ms + STALL_MS && hs_lease_holder_is_closed(h) &&
        h->lease.terms.reopen_ms != 0 && h->now < h->fenced_until + LEASE_DOUBT_MS)
        fence_anew(h);
}
