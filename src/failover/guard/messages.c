/* messages.c - the protocol between guards: questions that arrive, and answers to our own.
 *
 * One GRANT question asks both "is this master dead?" and "may I act?".
 */
#include "guard_int.h"

enum { FOREIGN_REPLIES = 3 }; /* a single reply of "another cluster" may come from a lagging view */

/* ---- questions from other guards ---- */

/* The question starts an investigation if there is none. */
static enum hs_guard_word opinion_on(struct hs_guard *g, hs_ix master, hs_ix replica)
{
    const struct node *n = guard_node(g, master, HS_GUARD_MASTER);
    if (n == NULL || is_stalled(g))
        return HS_GUARD_WORD_UNSURE;
    if (!is_suspect(n) && g->now - n->master.acquitted_at < GUARD_TICK_MS)
        return HS_GUARD_WORD_ALIVE;
    guard_suspect(g, master);
    /* The asker may have a shorter grace, or know less. */
    const struct node *r = guard_node(g, replica, HS_GUARD_REPLICA);
    if (r != NULL && !is_restarted(n) && r->replica.damage.kind > HS_GUARD_DOUBTED)
        return HS_GUARD_WORD_HOLD; /* no majority outweighs a proof */
    if (guard_objects(g, n, r))
        return HS_GUARD_WORD_UNSURE;
    return guard_is_confirmed(g, master) ? HS_GUARD_WORD_AGREE : HS_GUARD_WORD_UNSURE;
}

/* A request without a replica is a fence poll and takes no lease. There UNSURE means "I cannot
 * reach the master either", and HOLD means "I do not know yet". */
static enum hs_guard_word answer_fence_poll(const struct hs_guard *g, hs_ix master,
                                            enum hs_guard_word opinion)
{
    if (opinion == HS_GUARD_WORD_ALIVE)
        return opinion;
    bool is_gone =
        opinion == HS_GUARD_WORD_AGREE || (master != HS_NIL && is_silent(&g->nodes[master]));
    return is_gone ? HS_GUARD_WORD_UNSURE : HS_GUARD_WORD_HOLD;
}

/* Of two guards that request leases at the same time, the lower-ranked one gives way. */
static void yield_to(struct hs_guard *g, hs_ix asker)
{
    const struct peer *p = guard_peer(g, asker);
    if (p != NULL && guard_precedes_us(g, p))
        guard_failover_cancel(g);
}

static enum hs_guard_word answer_grant(struct hs_guard *g, hs_ix asker, hs_ix master,
                                       const struct hs_node_id *replica)
{
    bool is_renewal =
        !guard_lease_is_taken(g, asker) && g->lease.holder == asker && g->lease.master == master;
    if (!is_renewal) {
        if (guard_is_paused(g) || guard_is_rate_limited(g) ||
            (master != HS_NIL && g->now < g->nodes[master].unblocked_at))
            return HS_GUARD_WORD_HOLD;
        enum hs_guard_word opinion = opinion_on(g, master, hs_guard_find(g, replica));
        if (replica->hex[0] == '\0')
            return answer_fence_poll(g, master, opinion);
        if (opinion != HS_GUARD_WORD_AGREE)
            return opinion;
        yield_to(g, asker);
        if (guard_lease_is_taken(g, asker))
            return HS_GUARD_WORD_TAKEN;
    }
    guard_lease_grant(g, asker, master);
    return HS_GUARD_WORD_AGREE;
}

/* Guards in one gossip cluster may monitor different clusters. MEET therefore names a server of
 * the asker's cluster: OK if this guard knows that server, HOLD if not, UNSURE if either guard has
 * no view yet. */
static enum hs_guard_word answer_meet(const struct hs_guard *g, const struct hs_guard_question *q)
{
    if (!g->is_monitoring)
        return HS_GUARD_WORD_OK;
    if (q->master.hex[0] == '\0' || g->members_n == 0)
        return HS_GUARD_WORD_UNSURE;
    return hs_guard_find(g, &q->master) != HS_NIL ? HS_GUARD_WORD_OK : HS_GUARD_WORD_HOLD;
}

static void on_failover_ended(struct hs_guard *g, enum hs_guard_verb verb, hs_ix master)
{
    if (verb == HS_GUARD_DONE)
        guard_record_failover(g, master, guard_block_ms(g));
    else
        guard_record_retry(g, master);
    if (g->failover.master == master)
        guard_failover_cancel(g);
}

void guard_asked(struct hs_guard *g, const struct hs_guard_event *e)
{
    const struct hs_guard_question *q = e->question;
    struct hs_guard_answer *a = e->answer;
    hs_ix asker = hs_guard_find(g, &q->asker);
    hs_ix master = hs_guard_find(g, &q->master);
    bool is_meet = q->verb == HS_GUARD_MEET;
    *a = (struct hs_guard_answer){.word = is_meet ? answer_meet(g, q) : HS_GUARD_WORD_OK,
                                  .acts = g->conf.acts,
                                  .restart_grace_ms = g->conf.restart_grace_ms,
                                  .guards = 1 + g->peers_n};
    memcpy(a->zone, g->conf.zone, sizeof(a->zone));
    if (g->self != HS_NIL)
        a->id = g->nodes[g->self].is.id;
    if (g->self == HS_NIL || guard_node(g, asker, HS_GUARD_OTHER) == NULL) {
        if (!is_meet) /* an unknown node */
            a->word = HS_GUARD_WORD_HOLD;
        return;
    }
    if (!g->is_monitoring || master != HS_NIL || guard_peer(g, asker) != NULL)
        guard_pause_merge(g, &q->pause);
    if (is_meet) {
        a->is_hindered = !guard_has_voters(g);
        if (guard_peer(g, asker) != NULL)
            guard_adopt_damage(g, guard_node(g, hs_guard_find(g, &q->replica), HS_GUARD_REPLICA));
    } else if (q->verb == HS_GUARD_GRANT) {
        a->word = answer_grant(g, asker, master, &q->replica);
    } else {
        if (master != HS_NIL)
            on_failover_ended(g, q->verb, master);
        guard_lease_free(g, asker);
    }
    guard_pause_get(g, &a->pause);
}

/* ---- answers from other guards ---- */

/* The quorum changes, and the fence polls name peers by position, so both start again. */
void guard_peer_remove(struct hs_guard *g, hs_ix node)
{
    struct peer *p = guard_peer(g, node);
    if (p == NULL)
        return;
    guard_failover_cancel(g);
    for (uint32_t i = 0; i < g->suspects_n; i++)
        g->nodes[g->suspects[i]].suspect.fence.witnesses = 0;
    *p = g->peers[--g->peers_n];
}

static void on_foreign_reply(struct hs_guard *g, struct peer *p)
{
    p->is.up = false;
    if (++p->foreign_n == FOREIGN_REPLIES)
        guard_peer_remove(g, p->is.node);
}

void guard_peer_event(struct hs_guard *g, const struct hs_guard_event *e)
{
    struct node *n = guard_node(g, e->node, HS_GUARD_OTHER);
    if (n == NULL)
        return;
    n->contact = CONTACT_UP;
    n->answered_at = g->now;
    if (e->type == HS_GUARD_EV_NOGUARD) {
        guard_peer_remove(g, e->node);
        return;
    }
    n->report.is_denied = false; /* it is no server */
    const struct hs_guard_answer *a = e->answer;
    struct peer *p = guard_peer(g, e->node);
    bool is_meet = e->verb == HS_GUARD_MEET;
    if (p == NULL && is_meet && a->word == HS_GUARD_WORD_OK)
        p = guard_peer_add(g, e->node);
    if (p == NULL)
        return;
    if (is_meet && a->word == HS_GUARD_WORD_HOLD) {
        on_foreign_reply(g, p);
        return;
    }
    p->is.up = true;
    p->heard_at = g->now;
    p->is.acts = a->acts;
    p->is.guards_n = a->guards;
    memcpy(p->zone, a->zone, sizeof(p->zone));
    guard_pause_merge(g, &a->pause);
    if (is_meet) {
        p->is.is_hindered = a->is_hindered;
        p->is.restart_grace_ms = a->restart_grace_ms;
        p->foreign_n = 0;
    } else if (e->verb == HS_GUARD_GRANT) {
        guard_fence_answer(g, (uint32_t)(p - g->peers), a->word, e->master);
        guard_failover_answer(g, p, a->word, e->master);
    }
}
