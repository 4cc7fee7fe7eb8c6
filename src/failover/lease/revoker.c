/* revoker.c - the state machine by which a guard revokes one expired lease (rules 9 to 11).
 *
 * It keeps asking after it has enough promises, because a refusal shows that the holder is back.
 */
#include "lease_int.h"

enum {
    EAGER_MS = 200, /* the other grantors' clocks and disks are rarely further behind */
    ASK_EAGER_MS = 4,
    ASK_MS = 100,
    RELEASE_MS = 5000, /* then a grantor that has not answered keeps its promise */
    REST_MS = 200,     /* before the next attempt on the same lease */
};

static void enter(struct hs_lease_revoker *r, enum hs_lease_revoker_state state, hs_mono now)
{
    r->state = state;
    r->entered_at = r->due_at = now.ms;
}

static bool is_rested(const struct hs_lease_revoker *r, hs_mono now)
{
    return r->state == HS_LEASE_REVOKER_RELEASING && now.ms - r->entered_at >= REST_MS;
}

bool hs_lease_revoker_start(struct hs_lease_revoker *r, const struct hs_lease_armed *lease,
                            uint64_t run, uint64_t attempt, int64_t protect_ms, hs_mono now)
{
    bool is_busy =
        r->state != HS_LEASE_REVOKER_DONE && r->term == lease->term && !is_rested(r, now);
    if (is_busy || now.ms >= lease->fenced_until - protect_ms)
        return false;
    *r = (struct hs_lease_revoker){
        .server = *lease->server,
        .terms = *lease->terms,
        .term = lease->term,
        .run = run,
        .attempt = attempt,
        .order_until = lease->fenced_until - protect_ms,
        .fenced_until = lease->fenced_until,
    };
    enter(r, HS_LEASE_REVOKER_ASKING, now);
    return true;
}

static bool is_undecided(const struct hs_lease_revoker *r)
{
    return r->state == HS_LEASE_REVOKER_ASKING || r->state == HS_LEASE_REVOKER_REVOKED;
}

void hs_lease_revoker_cancel(struct hs_lease_revoker *r, hs_mono now)
{
    if (!is_undecided(r))
        return;
    r->agreed = r->cut_off = 0;
    enter(r, HS_LEASE_REVOKER_RELEASING, now);
}

static bool is_finished(const struct hs_lease_revoker *r, hs_mono now)
{
    if (r->state == HS_LEASE_REVOKER_ORDERED)
        return now.ms >= r->fenced_until;
    return is_rested(r, now) &&
           (r->agreed == lease_everyone(&r->terms) || now.ms - r->entered_at >= RELEASE_MS);
}

uint32_t hs_lease_revoker_step(struct hs_lease_revoker *r, hs_mono now)
{
    if (now.ms >= r->order_until)
        hs_lease_revoker_cancel(r, now);
    if (is_finished(r, now))
        enter(r, HS_LEASE_REVOKER_DONE, now);
    if (r->state == HS_LEASE_REVOKER_DONE || now.ms < r->due_at)
        return 0;
    bool is_waiting = r->state == HS_LEASE_REVOKER_ASKING ||
                      (r->state == HS_LEASE_REVOKER_REVOKED && r->cut_off != 0);
    bool is_eager = is_waiting && now.ms - r->entered_at < EAGER_MS;
    r->due_at = now.ms + (is_eager ? ASK_EAGER_MS : ASK_MS);
    if (r->state == HS_LEASE_REVOKER_ORDERED)
        return 0;
    bool asks_all = is_undecided(r) && !is_eager;
    return lease_everyone(&r->terms) & ~(asks_all ? 0 : r->agreed & ~r->cut_off);
}

static enum hs_lease_verb verb(const struct hs_lease_revoker *r)
{
    return r->state == HS_LEASE_REVOKER_RELEASING ? HS_LEASE_RELEASE : HS_LEASE_REVOKE;
}

void hs_lease_revoker_request(const struct hs_lease_revoker *r, const struct hs_node_id *self,
                              bool is_for_witness, struct hs_lease_request *out)
{
    *out = (struct hs_lease_request){
        .verb = verb(r),
        .is_for_witness = is_for_witness,
        .from = *self,
        .server = r->server,
        .term = r->term,
        .number = r->attempt,
        .stamp = r->run,
    };
}

void hs_lease_revoker_reply(struct hs_lease_revoker *r, const struct hs_lease_reply *reply,
                            hs_mono now)
{
    hs_ix grantor = hs_lease_position(&r->terms, &reply->from, reply->is_from_witness);
    if (grantor == HS_NIL || reply->verb != verb(r) || reply->term != r->term ||
        reply->number != r->attempt)
        return;
    uint32_t bit = 1u << grantor;
    r->refused = reply->word == HS_LEASE_NO ? r->refused | bit : r->refused & ~bit;
    r->cut_off = reply->is_cut_off ? r->cut_off | bit : r->cut_off & ~bit;
    if (reply->word == HS_LEASE_YES)
        r->agreed |= bit;
    if (!lease_can_revoke(&r->terms, ~r->refused))
        hs_lease_revoker_cancel(r, now);
    if (r->state == HS_LEASE_REVOKER_ASKING && lease_can_revoke(&r->terms, r->agreed))
        enter(r, HS_LEASE_REVOKER_REVOKED, now);
}

bool hs_lease_revoker_is_cut_off(const struct hs_lease_revoker *r, const struct hs_node_id *agent)
{
    hs_ix witness = hs_lease_position(&r->terms, agent, true);
    return witness != HS_NIL && (r->cut_off & 1u << witness) != 0;
}

bool hs_lease_revoker_may_order(const struct hs_lease_revoker *r, hs_mono now)
{
    return r->state == HS_LEASE_REVOKER_REVOKED && now.ms < r->order_until;
}

void hs_lease_revoker_order(struct hs_lease_revoker *r, hs_mono now)
{
    HS_ASSERT(hs_lease_revoker_may_order(r, now));
    enter(r, HS_LEASE_REVOKER_ORDERED, now);
}

void hs_lease_revoker_void(struct hs_lease_revoker *r, hs_mono now)
{
    if (r->state == HS_LEASE_REVOKER_ORDERED)
        enter(r, HS_LEASE_REVOKER_REVOKED, now);
}
