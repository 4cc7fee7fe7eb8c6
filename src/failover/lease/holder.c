/* holder.c - the state machine of an agent's lease for one local server (rules 1 to 4).
 *
 * A term begins with an offer and ends in IDLE or DOUBTING. Its grantors and durations never
 * change.
 */
#include "holder.h"

enum {
    OFFER_AGAIN_MS = 2000, /* after a failed offer */
    TERM_MS = 500, /* between two offers, so that grantors that disagree cause no busy loop */
};

size_t hs_lease_holder_size(void)
{
    return sizeof(struct hs_lease_holder);
}

struct hs_lease_holder *hs_lease_holder_init(void *memory, const struct hs_lease_holder_conf *conf,
                                             hs_mono now)
{
    HS_ASSERT(conf->lease_ms >= RENEWALS);
    HS_ASSERT(conf->lease_ms <= HS_LEASE_MS_MAX);
    struct hs_lease_holder *h = memory;
    *h = (struct hs_lease_holder){.conf = *conf,
                                  .now = now.ms,
                                  .ask_at = now.ms,
                                  .offer_at = now.ms,
                                  .open_until = NEVER,
                                  .extend_at = NEVER,
                                  .restarted_at = NEVER,
                                  .doubted_until = NEVER,
                                  .lease.term = conf->first_term};
    return h;
}

/* Never 0. The holders of one agent use the same term numbers, so the tag includes the server. */
uint32_t lease_tag(const struct hs_lease_holder *h, uint64_t term)
{
    uint32_t top = 1u << (HS_LEASE_TAG_BITS - 1);
    return top | (uint32_t)((hs_hash(h->lease.server.hex, HS_ID_LEN) + term) % top);
}

struct hs_lease_action *lease_act(struct hs_lease_holder *h, enum hs_lease_action_type type)
{
    HS_ASSERT(h->out->n < HS_LEASE_ACTIONS_MAX);
    struct hs_lease_action *a = &h->out->v[h->out->n++];
    *a = (struct hs_lease_action){
        .type = type, .term_tag = h->lease.term != 0 ? lease_tag(h, h->lease.term) : h->lost_tag};
    return a;
}

void lease_send(struct hs_lease_holder *h, hs_ix grantor)
{
    struct hs_lease_action *a = lease_act(h, HS_LEASE_ACT_SEND);
    a->grantor = h->lease.terms.grantors[grantor];
    a->grantor_ix = grantor;
}

/* ---- transitions ---- */

#define TO(phase) (1u << HOLDER_##phase)
#define TO_END (TO(IDLE) | TO(DOUBTING))

static const struct {
    enum hs_lease_state state;
    unsigned next;
} phases[HOLDER_PHASES] = {
    [HOLDER_IDLE] = {HS_LEASE_IDLE, TO(ORPHANED) | TO(OFFERING) | TO(DISARMING) | TO(RECOVERING)},
    [HOLDER_DOUBTING] = {HS_LEASE_IDLE, TO(IDLE) | TO(OFFERING) | TO(DISARMING)},
    [HOLDER_ORPHANED] = {HS_LEASE_IDLE, TO_END | TO(DISARMING)},
    [HOLDER_OFFERING] = {HS_LEASE_OFFERING, TO_END | TO(HELD)},
    [HOLDER_HELD] = {HS_LEASE_HELD, TO_END | TO(LAPSED) | TO(DISARMING)},
    [HOLDER_LAPSED] = {HS_LEASE_LAPSED, TO_END | TO(HELD) | TO(DISARMING)},
    [HOLDER_DISARMING] = {HS_LEASE_DISARMING, TO_END},
    [HOLDER_RECOVERING] = {HS_LEASE_DISARMING, TO(IDLE) | TO(DISARMING)},
};

void lease_enter(struct hs_lease_holder *h, enum holder_phase phase, enum hs_lease_cause cause)
{
    HS_ASSERT((phases[h->phase].next & 1u << phase) != 0);
    if (phases[phase].state != phases[h->phase].state) {
        struct hs_lease_action *a = lease_act(h, HS_LEASE_ACT_NOTE);
        a->from = phases[h->phase].state;
        a->to = phases[phase].state;
        a->cause = cause;
    }
    if (phase == HOLDER_DISARMING) {
        h->disarmed = h->objections = 0;
        h->ask_at = h->now;
    }
    h->phase = phase;
}

void lease_end_term(struct hs_lease_holder *h, enum hs_lease_cause cause)
{
    if (is_fenced(h))
        lease_act(h, HS_LEASE_ACT_LIFT);
    if (cause == HS_LEASE_CAUSE_DEMOTED || cause == HS_LEASE_CAUSE_DISABLED)
        h->doubted_until = NEVER;
    else if (h->phase == HOLDER_DISARMING && h->server.process != HS_LEASE_RUNNING)
        doubt(h);
    if (cause == HS_LEASE_CAUSE_UNGRANTED)
        h->offer_at = h->now + OFFER_AGAIN_MS;
    h->report_at = h->now;
    h->lease.term = h->lease.term < h->conf.first_term ? h->conf.first_term : h->lease.term + 1;
    lease_enter(h, h->now < h->doubted_until ? HOLDER_DOUBTING : HOLDER_IDLE, cause);
}

/* No guard relies on an offer, so an offer can end at once. */
void lease_disarm(struct hs_lease_holder *h, enum hs_lease_cause cause)
{
    if (h->phase == HOLDER_OFFERING) {
        lease_end_term(h, cause);
    } else if (is_armed(h)) {
        /* A failover after a crash needs no revocation, and the agent may not see the crash. */
        if (cause == HS_LEASE_CAUSE_UNADVISED || h->server.flaw == HS_LEASE_FLAW_LOGIN)
            doubt(h);
        lease_enter(h, HOLDER_DISARMING, cause);
    }
}

void lease_offer(struct hs_lease_holder *h, const struct hs_lease_terms *advised, uint64_t digest)
{
    h->lease.terms = *advised;
    h->lease.terms.lease_ms = h->conf.lease_ms;
    h->lease.terms.reopen_ms += 2 * h->conf.lease_ms; /* guards wait out the lease first */
    h->digest = digest;
    h->offers_n = 0;
    h->ask_at = h->now;
    h->offer_at = h->now + TERM_MS;
    h->opened = h->ticket;
    h->fenced_until = NEVER;
    for (uint32_t i = 0; i < HS_LEASE_GRANTORS_MAX; i++)
        h->contacts[i] = (struct contact){.refusing_at = NEVER};
    lease_enter(h, HOLDER_OFFERING, HS_LEASE_CAUSE_ADVISED);
    lease_act(h, HS_LEASE_ACT_SAVE);
}

void lease_open_port(struct hs_lease_holder *h, const struct ticket *t)
{
    const struct hs_lease_terms *terms = &h->lease.terms;
    if (h->phase == HOLDER_OFFERING)
        h->ask_at = h->now;
    h->doubted_until = NEVER;
    lease_act(h, HS_LEASE_ACT_OPEN)->ticket = h->opened = t->number;
    h->open_until = t->asked_at + terms->lease_ms;
    if (h->now + terms->reopen_ms - h->fenced_until >= EXTEND_MS) {
        lease_act(h, HS_LEASE_ACT_EXTEND)->ms = terms->reopen_ms;
        h->fenced_until = h->now + terms->reopen_ms;
    }
    if (h->phase != HOLDER_HELD)
        lease_enter(h, HOLDER_HELD, HS_LEASE_CAUSE_GRANTED);
}

/* ---- what the caller reads ---- */

void hs_lease_holder_request(const struct hs_lease_holder *h, const struct hs_lease_action *a,
                             struct hs_lease_request *out)
{
    *out = (struct hs_lease_request){
        .from = h->conf.self, .server = h->lease.server, .term = h->lease.term};
    if (a->type == HS_LEASE_ACT_REPORT) {
        out->verb = HS_LEASE_REPORT;
        out->state = h->server;
        out->number = is_overdue(h) ? (uint64_t)(h->now - h->fenced_until) : 0;
        out->is_leaving = h->is_stopping;
        if (h->phase ==
            HOLDER_RECOVERING) { /* advice would take the place of those terms in the reply */
            out->state.fence = HS_LEASE_FENCE_BROKEN;
            out->state.flaw = HS_LEASE_FLAW_TERMS;
        }
        return;
    }
    HS_ASSERT(a->type == HS_LEASE_ACT_SEND);
    out->is_for_witness = a->grantor_ix >= h->lease.terms.guards_n;
    if (h->phase == HOLDER_RECOVERING) {
        out->verb = HS_LEASE_REPORT;
        return;
    }
    out->terms = h->lease.terms;
    out->number = h->ticket;
    if (is_armed(h)) {
        out->verb = HS_LEASE_RENEW;
        out->stamp = h->contacts[a->grantor_ix].stamp;
        out->fenced_ms = (uint32_t)(h->fenced_until - h->now);
    } else {
        out->verb = h->phase == HOLDER_OFFERING ? HS_LEASE_OFFER : HS_LEASE_DISARM;
        out->has_restarted = out->verb == HS_LEASE_DISARM && has_restarted(h);
    }
}

const struct hs_lease_saved *hs_lease_holder_saved(const struct hs_lease_holder *h)
{
    return &h->lease;
}

enum hs_lease_state hs_lease_holder_state(const struct hs_lease_holder *h)
{
    return phases[h->phase].state;
}

bool hs_lease_holder_is_in_doubt(const struct hs_lease_holder *h)
{
    return h->phase == HOLDER_ORPHANED || h->now < h->doubted_until;
}

bool hs_lease_holder_is_closed(const struct hs_lease_holder *h)
{
    return is_fenced(h) && h->now >= h->open_until;
}

hs_mono hs_lease_holder_closes_at(const struct hs_lease_holder *h)
{
    enum { EARLY_PART = 5 }; /* the kernel's tickets can end a fifth of the lease early */
    return (hs_mono){h->phase == HOLDER_HELD ? h->open_until - h->conf.lease_ms / EARLY_PART : 0};
}
