/* holder_replies.c - how a holder counts the advice, grants and refusals of its grantors. */
#include "holder.h"

enum { REFUSAL_MS = 1000 }; /* a promise that nobody releases lasts until the term ends */

static void on_advice(struct hs_lease_holder *h, const struct hs_lease_reply *r)
{
    lease_advice_record(&h->advice, r, h->now);
    if (!is_idle(h) || r->word != HS_LEASE_YES || r->terms.reopen_ms > INT32_MAX ||
        h->now < h->offer_at || h->is_stopping || h->server.role != HS_LEASE_MASTER ||
        h->server.fence != HS_LEASE_FENCE_READY)
        return;
    uint64_t digest = lease_digest(&r->terms);
    if (lease_is_advised(&h->advice, &r->terms, digest, h->now))
        lease_offer(h, &r->terms, digest);
}

/* With a silent grantor, one more failure could close the port although no failover can follow. */
static bool counts_both_quorums(struct hs_lease_holder *h)
{
    uint32_t heard = 0;
    for (uint32_t i = 0; i < HS_LEASE_GRANTORS_MAX; i++)
        heard |= (uint32_t)(h->contacts[i].missed_n++ < RENEWALS) << i;
    return lease_can_grant_both_ways(&h->lease.terms, heard);
}

/* A new term is only begun right after a grant, when the port stays open for longest. */
static void review_terms(struct hs_lease_holder *h)
{
    if (!lease_is_advised(&h->advice, &h->lease.terms, h->digest, h->now))
        lease_disarm(h, HS_LEASE_CAUSE_UNADVISED);
    for (uint32_t i = 0; i < HS_LEASE_GRANTORS_MAX; i++)
        if (h->contacts[i].refusing_at != NEVER && h->now - h->contacts[i].refusing_at > REFUSAL_MS)
            lease_disarm(h, HS_LEASE_CAUSE_GRANTOR);
    if (!counts_both_quorums(h))
        lease_disarm(h, HS_LEASE_CAUSE_SILENT);
}

/* Arming needs both quorums and a prompt reply, so that no single failure closes the port. */
static void on_grant(struct hs_lease_holder *h, uint64_t number, hs_ix grantor)
{
    const struct hs_lease_terms *terms = &h->lease.terms;
    struct ticket *t = &h->tickets[number % HS_LEASE_TICKETS_MAX];
    if (t->number != number || number <= h->opened)
        return;
    t->granted |= 1u << grantor;
    int64_t age_ms = h->now - t->asked_at;
    if (h->phase == HOLDER_OFFERING) {
        if (lease_can_grant_both_ways(terms, t->granted) && age_ms < terms->lease_ms / 2)
            lease_open_port(h, t);
    } else if (lease_can_grant(terms, t->granted) && age_ms < terms->lease_ms) {
        lease_open_port(h, t);
        review_terms(h);
    }
}

static void on_verdict(struct hs_lease_holder *h, const struct hs_lease_reply *r, hs_ix grantor)
{
    struct contact *c = &h->contacts[grantor];
    /* After a long pause the first reply only brings a new stamp, and clients are waiting. */
    if (h->phase == HOLDER_LAPSED && r->word == HS_LEASE_WAIT && r->number > c->ticket &&
        h->now < h->ask_at)
        lease_send(h, grantor);
    if (r->number >= c->ticket) {
        c->ticket = r->number;
        c->stamp = r->stamp;
        if (r->word != HS_LEASE_REVOKED)
            c->refusing_at = NEVER;
        else if (c->refusing_at == NEVER)
            c->refusing_at = h->now;
    }
    if (r->word == HS_LEASE_NO || r->is_leaving) {
        if (is_armed(h))
            lease_disarm(h, HS_LEASE_CAUSE_GRANTOR);
    } else if (r->word == HS_LEASE_YES) {
        c->missed_n = 0;
        on_grant(h, r->number, grantor);
    }
}

/* A guard that has restarted knows no term, but it names the agents that may be its witnesses. */
static void note_witnesses(struct hs_lease_holder *h, const struct hs_lease_terms *named)
{
    struct hs_lease_terms *t = &h->lease.terms;
    t->witnesses_n = named->witnesses_n;
    memcpy(t->grantors, named->grantors + named->guards_n, t->witnesses_n * sizeof(*t->grantors));
}

/* A grantor may remember an older term, and ending that one would lift the fence of the current
 * term. The tag in the kernel tells them apart. */
static void recover_terms(struct hs_lease_holder *h, const struct hs_lease_reply *r)
{
    if (r->term == 0 && r->terms.witnesses_n > 0)
        note_witnesses(h, &r->terms);
    if (r->word != HS_LEASE_NO || r->term == 0 || r->terms.reopen_ms == 0 ||
        lease_tag(h, r->term) != h->lost_tag)
        return;
    h->lease.term = r->term;
    h->lease.terms = r->terms;
    lease_enter(h, HOLDER_DISARMING, HS_LEASE_CAUSE_RESTORED);
}

/* After a restart, the guards get one round to object. */
static void on_disarmed(struct hs_lease_holder *h, enum hs_lease_word word, uint32_t bit)
{
    bool is_repeated = (h->disarmed & bit) != 0;
    h->disarmed |= word == HS_LEASE_YES ? bit : 0;
    h->objections = word == HS_LEASE_WAIT ? h->objections | bit : h->objections & ~bit;
    bool is_agreed = h->disarmed == lease_everyone(&h->lease.terms) || is_repeated;
    if (lease_can_grant(&h->lease.terms, h->disarmed) &&
        (!has_restarted(h) || (is_agreed && h->objections == 0)))
        lease_end_term(h, HS_LEASE_CAUSE_GRANTED);
}

void lease_on_reply(struct hs_lease_holder *h, const struct hs_lease_reply *r)
{
    if (!is_same_id(&r->server, &h->lease.server))
        return;
    if (r->verb == HS_LEASE_REPORT) {
        if (h->phase == HOLDER_RECOVERING)
            recover_terms(h, r);
        if (r->is_unreplaced && is_overdue(h) && (r->term == h->lease.term || h->lease.term == 0))
            lease_end_term(h, HS_LEASE_CAUSE_UNREPLACED);
        if (!r->is_from_witness)
            on_advice(h, r);
        return;
    }
    hs_ix grantor = hs_lease_position(&h->lease.terms, &r->from, r->is_from_witness);
    if (grantor == HS_NIL || h->phase == HOLDER_RECOVERING)
        return;
    if (h->phase == HOLDER_OFFERING && r->verb == HS_LEASE_OFFER && r->term > h->lease.term) {
        h->lease.term = r->term; /* the wall clock was set back between two processes */
        lease_end_term(h, HS_LEASE_CAUSE_UNGRANTED);
    } else if (r->term != h->lease.term) {
        return;
    } else if (h->phase == HOLDER_DISARMING) {
        if (r->verb == HS_LEASE_DISARM)
            on_disarmed(h, r->word, 1u << grantor);
    } else if (!is_idle(h)) {
        on_verdict(h, r, grantor);
    }
}
