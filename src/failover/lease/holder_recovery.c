/* holder_recovery.c - keeps the fence right when the server changes or restarts, and when the agent
 * or the kernel loses its state (rules 12 to 14).
 */
#include "holder.h"

enum {
    CONFIRM_MS = 250, /* well within the 2 s for which a new process refuses writes */
    LOST_REOPEN_MS =
        34000, /* at least, for a fence without terms: the value with default settings */
};

/* The grantors normally answer at once, so the port may get time to stay open. */
static void ask_for_release(struct hs_lease_holder *h, int64_t open_ms)
{
    HS_ASSERT(!is_fenced(h));
    if (h->is_stopping)
        return;
    if (h->phase == HOLDER_OFFERING)
        lease_end_term(h, HS_LEASE_CAUSE_RESTARTED);
    h->open_until = h->extend_at = h->now + open_ms;
    h->fenced_until = h->now + h->lease.terms.reopen_ms;
    h->restarted_at = h->now;
    lease_enter(h, HOLDER_DISARMING, HS_LEASE_CAUSE_RESTARTED);
}

/* A new process accepts writes for one node timeout, even if it was replaced. */
void lease_on_process(struct hs_lease_holder *h, int64_t age_ms)
{
    if (is_fenced(h) && age_ms < h->lease.terms.reopen_ms)
        h->restarted_at = h->now;
    if (is_fenced(h) || !hs_lease_holder_is_in_doubt(h))
        return;
    if (age_ms < h->lease.terms.reopen_ms || (h->phase == HOLDER_ORPHANED && h->lease.is_fenced)) {
        ask_for_release(h, CONFIRM_MS);
    } else if (h->phase == HOLDER_ORPHANED) {
        doubt(h);
        lease_end_term(h, HS_LEASE_CAUSE_RESTORED);
    }
}

/* A displaced master can return, for example after a start in a wrong directory. */
static void change_node(struct hs_lease_holder *h, const struct hs_node_id *id)
{
    struct hs_lease_saved earlier = h->displaced;
    bool is_back = is_same_id(id, &earlier.server);
    if (h->phase != HOLDER_RECOVERING &&
        (hs_lease_holder_is_closed(h) || hs_lease_holder_is_in_doubt(h)))
        h->displaced = h->lease;
    else if (is_back)
        h->displaced = (struct hs_lease_saved){0};
    if (h->phase != HOLDER_IDLE)
        lease_end_term(h, HS_LEASE_CAUSE_DEMOTED);
    if (is_back && h->server.role == HS_LEASE_MASTER && h->server.fence != HS_LEASE_FENCE_NO) {
        h->lease = earlier;
        ask_for_release(h, 0);
    }
}

void lease_on_server(struct hs_lease_holder *h, const struct hs_lease_event *e)
{
    const struct hs_lease_server *s = e->server;
    h->server = *s;
    h->has_server = true;
    h->changed_at = h->report_at = h->now;
    if (h->lease.server.hex[0] != '\0' && !is_same_id(e->id, &h->lease.server))
        change_node(h, e->id);
    else if (h->phase != HOLDER_IDLE && s->role == HS_LEASE_REPLICA)
        lease_end_term(h, HS_LEASE_CAUSE_DEMOTED);
    else if (h->phase == HOLDER_ORPHANED)
        lease_on_process(h, e->age_ms);
    else if (s->run != 0 && h->run != 0 && s->run != h->run)
        lease_on_process(h, 0);
    h->lease.server = *e->id;
    h->run = s->run != 0 ? s->run : h->run;
    if (s->fence != HS_LEASE_FENCE_READY)
        lease_disarm(h, HS_LEASE_CAUSE_BROKEN);
}

void lease_on_restore(struct hs_lease_holder *h, const struct hs_lease_event *e)
{
    HS_ASSERT(!h->has_server);
    uint32_t ms = e->left_ms > LOST_REOPEN_MS ? e->left_ms : LOST_REOPEN_MS;
    h->lease = e->saved != NULL ? *e->saved : (struct hs_lease_saved){.terms.reopen_ms = ms};
    if (e->type == HS_LEASE_EV_ORPHAN) {
        lease_enter(h, HOLDER_ORPHANED, HS_LEASE_CAUSE_RESTORED);
        return;
    }
    h->lost_tag = e->term_tag;
    /* The earlier process's last ticket may still last, unless its fence is about to time out. */
    h->open_until = h->now + (e->left_ms > 2 * h->conf.lease_ms ? h->conf.lease_ms : 0);
    h->fenced_until = h->now + e->left_ms;
    lease_enter(h, e->saved != NULL ? HOLDER_DISARMING : HOLDER_RECOVERING,
                HS_LEASE_CAUSE_RESTORED);
}

/* A flush loses the fence, and a saved ruleset brings an old fence back. */
void lease_on_rules(struct hs_lease_holder *h)
{
    h->extend_at = h->now;
    if (!is_fenced(h))
        lease_act(h, HS_LEASE_ACT_LIFT);
}
