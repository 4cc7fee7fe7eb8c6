/* failover.c - the state machine of a failover: get a quorum of leases, promote the candidate,
 * wait for its election. The cluster runs one failover at a time.
 */
#include "guard_int.h"

enum {
    RANK_MS = 25,          /* head start of each guard over the next */
    ASK_MS = 2,            /* between requests to a guard that is still unsure */
    REQUEST_MS = 60,       /* without a quorum by then, another guard gets to try */
    RENEW_MS = 150,        /* between lease renewals during the election */
    INFO_AGE_MS = 50,      /* the oldest INFO of the candidate that an order may rest on */
    SETTINGS_AGE_MS = 250, /* the same for its settings */
    EAGER_MS = 200,        /* most holds and elections end sooner, so polls are faster until then */
    POLL_EAGER_MS = 3,
    POLL_MS = 20,
    RETRY_EAGER_MS = 2,
    RETRY_MS = 10,
    RETRY_REFUSED_MS = 1000,
};

static void enter(struct hs_guard *g, enum failover_state state)
{
    enum failover_state old = g->failover.state;
    HS_ASSERT(state != old);
    HS_ASSERT(state != FAILOVER_REQUESTING || old == FAILOVER_IDLE);
    HS_ASSERT(state != FAILOVER_PROMOTING || old == FAILOVER_REQUESTING);
    g->failover.state = state;
    if (state != FAILOVER_IDLE)
        return;
    guard_lease_free(g, g->self);
    for (uint32_t i = 0; i < g->peers_n; i++)
        g->peers[i].has_replied = g->peers[i].has_granted = false;
}

/* The leases are released in the next step that can send. */
static void abandon(struct hs_guard *g)
{
    for (uint32_t i = 0; i < g->peers_n; i++)
        g->peers[i].is_release_due |= g->peers[i].has_granted;
    enter(g, FAILOVER_IDLE);
}

void guard_failover_cancel(struct hs_guard *g)
{
    if (g->failover.state == FAILOVER_REQUESTING)
        abandon(g);
}

void guard_failover_forget(struct hs_guard *g, hs_ix ix)
{
    const struct failover *f = &g->failover;
    if (f->state != FAILOVER_IDLE && (ix == f->master || ix == f->replica || ix == g->self))
        abandon(g);
}

/* A hold is reported only if it lasts, because a missing reply usually arrives in a moment. */
static void hold(struct hs_guard *g, hs_ix master, enum hs_guard_hold why)
{
    struct suspect *s = &g->nodes[master].suspect;
    if (!is_proven(&g->nodes[master]))
        return;
    bool is_young = g->now - s->proven_at < EAGER_MS;
    s->next_failover_at = g->now + (is_young ? RETRY_EAGER_MS : RETRY_MS);
    s->hold = why;
    guard_defer_rescue(g, master);
    if (hs_guard_reason(why)->outcome == HS_GUARD_WAIT && why != HS_GUARD_GRACE)
        g->nodes[master].master.awaited_at = g->now;
    if (!is_young && why != HS_GUARD_REPLACED)
        guard_report_hold(g, master, why);
}

static void retry_in(struct hs_guard *g, int64_t delay_ms)
{
    g->nodes[g->failover.master].suspect.next_failover_at = g->now + delay_ms;
    abandon(g);
}

static void back_off(struct hs_guard *g)
{
    retry_in(g, RANK_MS * (1 + (int64_t)guard_rank(g)));
}

/* ---- FAILOVER_REQUESTING ---- */

static void order(struct hs_guard *g, enum hs_guard_hold how)
{
    struct failover *f = &g->failover;
    enter(g, FAILOVER_PROMOTING);
    guard_revocation_order(g);
    f->ordered_at = f->polled_at = f->asked_at = g->now;
    if (g->conf.acts)
        guard_act(g, how == HS_GUARD_NO_RIGHTS ? HS_GUARD_ACT_FAIL : HS_GUARD_ACT_ORDER, f->replica)
            ->master = f->master;
    guard_note(g, HS_GUARD_NOTE_TOLD, f->master, how);
    if (!g->conf.acts) /* an observer must not hold up the guards that act */
        retry_in(g, guard_block_ms(g));
}

/* Whether the candidate's role, master, offset and settings are current. If not, asks for them.
 * Gossip and periodic polls can be seconds behind an operator's change. */
static bool refresh_candidate(struct hs_guard *g)
{
    struct failover *f = &g->failover;
    const struct report *r = &g->nodes[f->replica].report;
    bool needs_settings = r->settings_at != NEVER &&
                          r->settings_at < hs_max(f->suspected_at, g->now - SETTINGS_AGE_MS);
    if (r->is_denied || (!needs_settings && g->now - r->info_at <= INFO_AGE_MS))
        return true;
    if (g->now - f->polled_at >= POLL_MS) {
        f->polled_at = g->now;
        guard_act(g, HS_GUARD_ACT_INFO, f->replica)->with_settings = needs_settings;
    }
    return false;
}

static bool have_all_replied(const struct hs_guard *g)
{
    for (uint32_t i = 0; i < g->peers_n; i++)
        if (g->peers[i].is.up && !g->peers[i].has_replied)
            return false;
    return true;
}

static void ask_for_leases(struct hs_guard *g, bool is_renewal)
{
    struct failover *f = &g->failover;
    f->asked_at = g->now;
    for (uint32_t i = 0; i < g->peers_n; i++)
        if (g->peers[i].has_granted == is_renewal)
            guard_ask(g, &g->peers[i], HS_GUARD_GRANT, f->master, f->replica);
}

static void request(struct hs_guard *g)
{
    struct failover *f = &g->failover;
    enum hs_guard_hold why = guard_hold(g, f->master, false, &f->replica);
    if (!guard_may_proceed(g, why)) {
        hold(g, f->master, why);
        abandon(g);
        return;
    }
    bool is_fresh = refresh_candidate(g);
    bool has_quorum = guard_failover_votes(g) >= guard_quorum(g);
    bool is_slow = has_quorum || !have_all_replied(g);
    if (has_quorum && is_fresh && (have_all_replied(g) || g->now - f->began_at >= GUARD_REPLY_MS)) {
        order(g, why);
    } else if (g->now - f->began_at > (is_slow ? GUARD_SLOW_REPLY_MS : REQUEST_MS)) {
        hold(g, f->master, has_quorum ? HS_GUARD_NO_ANSWER : HS_GUARD_NO_GUARDS);
        back_off(g);
    } else {
        if (g->now - f->asked_at >= ASK_MS)
            ask_for_leases(g, false);
        wake_at(g, f->asked_at + ASK_MS);
    }
}

void guard_failover_answer(struct hs_guard *g, struct peer *p, enum hs_guard_word word,
                           hs_ix master)
{
    const struct failover *f = &g->failover;
    if (f->state == FAILOVER_IDLE)
        p->is_release_due |= word == HS_GUARD_WORD_AGREE; /* too late to be of use */
    if (f->state != FAILOVER_REQUESTING || f->master != master)
        return;
    p->has_replied = true;
    if (word == HS_GUARD_WORD_AGREE) {
        p->has_granted = true;
    } else if (word != HS_GUARD_WORD_UNSURE && word != HS_GUARD_WORD_TAKEN) {
        hold(g, master, word == HS_GUARD_WORD_ALIVE ? HS_GUARD_IS_ALIVE : HS_GUARD_NO_GUARDS);
        back_off(g);
    } else if (word == HS_GUARD_WORD_TAKEN && guard_failover_votes(g) < guard_quorum(g)) {
        back_off(g);
    }
}

/* ---- FAILOVER_PROMOTING ---- */

void guard_failover_event(struct hs_guard *g, const struct hs_guard_event *e)
{
    const struct failover *f = &g->failover;
    if (f->state != FAILOVER_PROMOTING || f->replica != e->node ||
        (e->type == HS_GUARD_EV_ORDERED && e->ok))
        return;
    if (e->type == HS_GUARD_EV_LATE) {
        bool is_gone = g->nodes[f->replica].contact == CONTACT_DOWN;
        hold(g, f->master, is_gone ? HS_GUARD_NO_ANSWER : HS_GUARD_STALLED);
        abandon(g);
    } else if (!g->is_monitoring && is_proven(&g->nodes[f->master]) &&
               !is_restarted(&g->nodes[f->master])) {
        guard_act(g, HS_GUARD_ACT_FAIL, f->replica)->master = f->master;
    } else { /* FAIL needs a member as its sender, and a master that is not running */
        if (is_suspect(&g->nodes[f->master]))
            guard_report_hold(g, f->master, HS_GUARD_NOT_TAKEN);
        retry_in(g, RETRY_REFUSED_MS);
    }
}

static void finish(struct hs_guard *g, bool has_won)
{
    const struct failover *f = &g->failover;
    const struct node *r = &g->nodes[f->replica];
    bool can_retry = !has_won && r->is.kind == HS_GUARD_REPLICA && r->report.info.restarts_a_vote;
    guard_note(g, has_won ? HS_GUARD_NOTE_REPLACED : HS_GUARD_NOTE_LOST, f->master, HS_GUARD_FREE);
    if (can_retry)
        guard_record_retry(g, f->master);
    else
        guard_record_failover(
            g, f->master, has_won ? guard_block_ms(g) : GUARD_RETRY_TIMEOUTS * g->node_timeout_ms);
    for (uint32_t i = 0; i < g->peers_n; i++)
        guard_ask(g, &g->peers[i], can_retry ? HS_GUARD_RELEASE : HS_GUARD_DONE, f->master,
                  f->replica);
    enter(g, FAILOVER_IDLE);
}

/* After the FAIL fallback, the servers choose the replica. */
static hs_ix find_winner(const struct hs_guard *g)
{
    const struct failover *f = &g->failover;
    if (g->nodes[f->master].is.kind != HS_GUARD_MASTER)
        for (hs_ix ix = 0; ix < g->nodes_n; ix++)
            if (g->nodes[ix].is.kind == HS_GUARD_MASTER && g->nodes[ix].is.master == f->master)
                return ix;
    return f->replica;
}

static void await_election(struct hs_guard *g)
{
    struct failover *f = &g->failover;
    f->replica = find_winner(g);
    const struct node *r = &g->nodes[f->replica];
    int64_t poll_ms = g->now - f->ordered_at < EAGER_MS ? POLL_EAGER_MS : POLL_MS;
    if (r->is.kind == HS_GUARD_MASTER ||
        (r->report.info_at >= f->ordered_at && !r->report.info.is_replica)) {
        finish(g, true);
        return;
    }
    if (g->now - f->ordered_at > GUARD_ELECTION_MS || r->is.kind != HS_GUARD_REPLICA) {
        finish(g, false);
        return;
    }
    if (g->now - f->polled_at >= poll_ms) {
        f->polled_at = g->now;
        guard_act(g, HS_GUARD_ACT_INFO, f->replica);
    }
    if (g->now - f->asked_at >= RENEW_MS) {
        guard_lease_grant(g, g->self, f->master);
        ask_for_leases(g, true);
    }
    wake_at(g, f->polled_at + poll_ms);
}

/* ---- FAILOVER_IDLE ---- */

/* Of the masters that can be failed over now, the one that was proven dead first. */
static hs_ix next_master(struct hs_guard *g)
{
    int64_t head_start_ms = (int64_t)RANK_MS * guard_rank(g);
    hs_ix best = HS_NIL;
    for (uint32_t i = 0; i < g->suspects_n; i++) {
        hs_ix ix = g->suspects[i], replica;
        const struct suspect *s = &g->nodes[ix].suspect;
        if (!is_proven(&g->nodes[ix]) ||
            (best != HS_NIL && g->nodes[best].suspect.proven_at <= s->proven_at))
            continue;
        int64_t start_at =
            hs_max(s->next_failover_at, hs_max(s->proven_at, g->lease.freed_at) + head_start_ms);
        if (g->now < start_at) {
            wake_at(g, start_at);
            continue;
        }
        enum hs_guard_hold why = guard_hold(g, ix, false, &replica);
        if (!guard_may_proceed(g, why))
            hold(g, ix, why);
        else if (guard_is_confirmed(g, ix))
            best = ix;
    }
    return best;
}

static void begin(struct hs_guard *g)
{
    if (g->self == HS_NIL || is_stalled(g))
        return;
    if (guard_lease_is_taken(g, g->self)) {
        wake_at(g, g->lease.expires_at);
        return;
    }
    hs_ix master = next_master(g);
    if (master == HS_NIL)
        return;
    if (!has_room(g, GUARD_FAILOVER_ROOM)) { /* the notes about other masters used it up */
        wake_at(g, g->now);
        return;
    }
    struct suspect *s = &g->nodes[master].suspect;
    s->hold = HS_GUARD_FREE;
    g->failover = (struct failover){
        .master = master,
        .replica = HS_NIL,
        .suspected_at = s->outage_at,
        .proven_at = s->proven_at,
        .began_at = g->now,
        .asked_at = NEVER,
        .polled_at = NEVER,
        .ordered_at = NEVER,
    };
    enter(g, FAILOVER_REQUESTING);
    guard_lease_grant(g, g->self, master);
    request(g);
}

void guard_failover_step(struct hs_guard *g)
{
    if (!has_room(g, GUARD_FAILOVER_ROOM)) {
        wake_at(g, g->now);
        return;
    }
    for (uint32_t i = 0; i < g->peers_n; i++) {
        if (g->peers[i].is_release_due)
            guard_ask(g, &g->peers[i], HS_GUARD_RELEASE, HS_NIL, HS_NIL);
        g->peers[i].is_release_due = false;
    }
    if (g->failover.state == FAILOVER_PROMOTING)
        await_election(g);
    else if (g->failover.state == FAILOVER_REQUESTING)
        request(g);
    if (g->failover.state == FAILOVER_IDLE && g->suspects_n > 0)
        begin(g);
}
