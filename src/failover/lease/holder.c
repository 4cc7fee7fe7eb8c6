/* holder.c - the state machine of an agent's lease for one local server (rules 1 to 4).
 *
 * A term begins with an offer and ends in IDLE. Its grantors and durations never change.
 *
 * Length: one state machine, whose transitions must be read together.
 */
#include "lease_int.h"

enum {
    RENEWALS = 5, /* per lease: three in a row may be lost */
    REPORT_MS = 1000,
    REPORT_EXIT_MS = 50,   /* guards act only on a recent report of an exit */
    EXIT_NEWS_MS = 5000,   /* after that, the closed sockets are the evidence */
    OFFERS = 2 * RENEWALS, /* then the offer is given up */
    OFFER_AGAIN_MS = 2000, /* after a failed offer */
    TERM_MS = 500,     /* between two offers, so that grantors that disagree cause no busy loop */
    EXTEND_MS = 500,   /* between two extensions of the fence */
    REFUSAL_MS = 1000, /* a promise that nobody releases lasts until the term ends */
    STALL_MS = 1000,   /* beyond one lease, which is longer than any timer of a fenced holder */
    CONFIRM_MS = 250,  /* well within the 2 s for which a new process refuses writes */
};

_Static_assert(RENEWALS < (int)HS_LEASE_TICKETS_MAX, "a ticket expires before its slot is reused");

struct ticket {
    uint64_t number;
    int64_t asked_at;
    uint32_t granted; /* bit per grantor */
};

/* The newest reply of one grantor. */
struct contact {
    uint64_t ticket, stamp;
    int64_t refusing_at; /* since when it has answered REVOKED; NEVER if it grants */
    uint32_t missed_n;   /* renewals that others have granted since its last grant */
};

struct hs_lease_holder {
    struct hs_lease_holder_conf conf;
    enum hs_lease_state state;
    int64_t now;
    struct hs_lease_actions *out; /* of the current step */

    bool has_server, is_stopping;
    struct hs_lease_server server;
    int64_t changed_at, report_at; /* the last change of `server`; the next report */
    struct advice advice;

    struct hs_lease_saved lease; /* in IDLE, `term` is the next term */
    uint64_t digest;             /* of the advice that the term follows */
    struct ticket tickets[HS_LEASE_TICKETS_MAX];
    uint64_t ticket, opened; /* the last that was issued; the last that opened the port */
    struct contact contacts[HS_LEASE_GRANTORS_MAX];
    uint32_t offers_n;
    uint32_t disarmed; /* bit per grantor */
    int64_t ask_at;    /* the next round of requests */
    int64_t offer_at;  /* the earliest next offer */
    int64_t open_until, fenced_until;
    bool is_unenforced;            /* the kernel may have lost the fence */
    uint32_t lost_tag;             /* of a restored term whose terms are lost */
    uint64_t run;                  /* the server's last known process */
    struct hs_lease_saved shelved; /* of a closed master whose port another node has taken */
    int64_t shelved_until;
    int64_t doubted_until; /* the master may have been replaced, although it has no fence */
    bool was_released;     /* the grantors have agreed to the end of the last fence */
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
                                  .shelved_until = NEVER,
                                  .doubted_until = NEVER,
                                  .lease.term = conf->first_term};
    return h;
}

/* Never 0. The holders of one agent use the same term numbers, so the tag includes the server. */
static uint32_t tag_of(const struct hs_lease_holder *h, uint64_t term)
{
    uint32_t top = 1u << (HS_LEASE_TAG_BITS - 1);
    return top | (uint32_t)((hs_hash(h->lease.server.hex, HS_ID_LEN) + term) % top);
}

static struct hs_lease_action *act(struct hs_lease_holder *h, enum hs_lease_action_type type)
{
    HS_ASSERT(h->out->n < HS_LEASE_ACTIONS_MAX);
    struct hs_lease_action *a = &h->out->v[h->out->n++];
    *a = (struct hs_lease_action){
        .type = type, .term_tag = h->lease.term != 0 ? tag_of(h, h->lease.term) : h->lost_tag};
    return a;
}

static void send_to(struct hs_lease_holder *h, hs_ix grantor)
{
    struct hs_lease_action *a = act(h, HS_LEASE_ACT_SEND);
    a->grantor = h->lease.terms.grantors[grantor];
    a->grantor_ix = grantor;
}

/* ---- transitions ---- */

#define TO(state) (1u << HS_LEASE_##state)

static const unsigned transitions[HS_LEASE_STATES] = {
    [HS_LEASE_IDLE] = TO(OFFERING) | TO(DISARMING),
    [HS_LEASE_OFFERING] = TO(IDLE) | TO(HELD),
    [HS_LEASE_HELD] = TO(IDLE) | TO(LAPSED) | TO(DISARMING),
    [HS_LEASE_LAPSED] = TO(IDLE) | TO(HELD) | TO(DISARMING),
    [HS_LEASE_DISARMING] = TO(IDLE),
};

static void enter(struct hs_lease_holder *h, enum hs_lease_state state, enum hs_lease_cause cause)
{
    HS_ASSERT((transitions[h->state] & 1u << state) != 0);
    struct hs_lease_action *a = act(h, HS_LEASE_ACT_NOTE);
    a->from = h->state;
    a->to = h->state = state;
    a->cause = cause;
}

static bool is_armed(const struct hs_lease_holder *h)
{
    return h->state == HS_LEASE_HELD || h->state == HS_LEASE_LAPSED;
}

static bool is_fenced(const struct hs_lease_holder *h)
{
    return is_armed(h) || h->state == HS_LEASE_DISARMING;
}

static bool has_lost_terms(const struct hs_lease_holder *h)
{
    return h->state == HS_LEASE_DISARMING && h->lease.term == 0;
}

static void doubt(struct hs_lease_holder *h)
{
    h->doubted_until = h->now + LEASE_DOUBT_MS;
}

static void end_term(struct hs_lease_holder *h, enum hs_lease_cause cause)
{
    if (is_fenced(h)) {
        act(h, HS_LEASE_ACT_LIFT);
        h->was_released = cause == HS_LEASE_CAUSE_GRANTED;
        if (cause == HS_LEASE_CAUSE_REOPENED || h->server.process != HS_LEASE_RUNNING)
            doubt(h);
    }
    if (cause == HS_LEASE_CAUSE_UNGRANTED)
        h->offer_at = h->now + OFFER_AGAIN_MS;
    h->report_at = h->now;
    h->lease.term = h->lease.term < h->conf.first_term ? h->conf.first_term : h->lease.term + 1;
    enter(h, HS_LEASE_IDLE, cause);
}

/* No guard relies on an offer, so an offer can end at once. */
static void disarm(struct hs_lease_holder *h, enum hs_lease_cause cause)
{
    if (h->state == HS_LEASE_OFFERING) {
        end_term(h, cause);
    } else if (is_armed(h)) {
        if (cause == HS_LEASE_CAUSE_UNADVISED) /* also after a failover that needs no revocation */
            doubt(h);
        h->disarmed = 0;
        h->ask_at = h->now;
        enter(h, HS_LEASE_DISARMING, cause);
    }
}

static void offer(struct hs_lease_holder *h, const struct hs_lease_terms *advised, uint64_t digest)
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
    enter(h, HS_LEASE_OFFERING, HS_LEASE_CAUSE_ADVISED);
    act(h, HS_LEASE_ACT_SAVE);
}

static void open_port(struct hs_lease_holder *h, const struct ticket *t)
{
    const struct hs_lease_terms *terms = &h->lease.terms;
    if (h->state == HS_LEASE_OFFERING)
        h->ask_at = h->now;
    h->doubted_until = NEVER;
    act(h, HS_LEASE_ACT_OPEN)->ticket = h->opened = t->number;
    h->open_until = t->asked_at + terms->lease_ms;
    if (h->now + terms->reopen_ms - h->fenced_until >= EXTEND_MS) {
        act(h, HS_LEASE_ACT_EXTEND)->ms = terms->reopen_ms;
        h->fenced_until = h->now + terms->reopen_ms;
        h->is_unenforced = false;
    }
    if (h->state != HS_LEASE_HELD)
        enter(h, HS_LEASE_HELD, HS_LEASE_CAUSE_GRANTED);
}

/* ---- events ---- */

static void on_advice(struct hs_lease_holder *h, const struct hs_lease_reply *r)
{
    lease_advice_record(&h->advice, r, h->now);
    if (h->state != HS_LEASE_IDLE || r->word != HS_LEASE_YES || h->now < h->offer_at ||
        h->is_stopping || h->server.role != HS_LEASE_MASTER ||
        h->server.fence != HS_LEASE_FENCE_READY)
        return;
    uint64_t digest = lease_digest(&r->terms);
    if (lease_is_advised(&h->advice, &r->terms, digest, h->now))
        offer(h, &r->terms, digest);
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
        disarm(h, HS_LEASE_CAUSE_UNADVISED);
    for (uint32_t i = 0; i < HS_LEASE_GRANTORS_MAX; i++)
        if (h->contacts[i].refusing_at != NEVER && h->now - h->contacts[i].refusing_at > REFUSAL_MS)
            disarm(h, HS_LEASE_CAUSE_GRANTOR);
    if (!counts_both_quorums(h))
        disarm(h, HS_LEASE_CAUSE_SILENT);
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
    if (h->state == HS_LEASE_OFFERING) {
        if (lease_can_grant_both_ways(terms, t->granted) && age_ms < terms->lease_ms / 2)
            open_port(h, t);
    } else if (lease_can_grant(terms, t->granted) && age_ms < terms->lease_ms) {
        open_port(h, t);
        review_terms(h);
    }
}

static void on_verdict(struct hs_lease_holder *h, const struct hs_lease_reply *r, hs_ix grantor)
{
    struct contact *c = &h->contacts[grantor];
    /* After a long pause the first reply only brings a new stamp, and clients are waiting. */
    if (h->state == HS_LEASE_LAPSED && r->word == HS_LEASE_WAIT && r->number > c->ticket &&
        h->now < h->ask_at)
        send_to(h, grantor);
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
            disarm(h, HS_LEASE_CAUSE_GRANTOR);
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
    if (r->word != HS_LEASE_NO || r->term == 0 || tag_of(h, r->term) != h->lost_tag)
        return;
    h->lease.term = r->term;
    h->lease.terms = r->terms;
    h->ask_at = h->now;
}

static void on_reply(struct hs_lease_holder *h, const struct hs_lease_reply *r)
{
    if (!is_same_id(&r->server, &h->lease.server))
        return;
    if (r->verb == HS_LEASE_REPORT) {
        if (has_lost_terms(h))
            recover_terms(h, r);
        if (!r->is_from_witness)
            on_advice(h, r);
        return;
    }
    hs_ix grantor = lease_position(&h->lease.terms, &r->from, r->is_from_witness);
    if (grantor == HS_NIL)
        return;
    if (h->state == HS_LEASE_OFFERING && r->verb == HS_LEASE_OFFER && r->term > h->lease.term) {
        h->lease.term = r->term; /* the wall clock was set back between two processes */
        end_term(h, HS_LEASE_CAUSE_UNGRANTED);
    } else if (r->term != h->lease.term) {
        return;
    } else if (h->state == HS_LEASE_DISARMING) {
        if (r->verb == HS_LEASE_DISARM && r->word == HS_LEASE_YES)
            h->disarmed |= 1u << grantor;
        if (lease_can_grant(&h->lease.terms, h->disarmed))
            end_term(h, HS_LEASE_CAUSE_GRANTED);
    } else if (h->state != HS_LEASE_IDLE) {
        on_verdict(h, r, grantor);
    }
}

static void fence_anew(struct hs_lease_holder *h)
{
    act(h, HS_LEASE_ACT_EXTEND)->ms = h->lease.terms.reopen_ms;
    h->fenced_until = h->now + h->lease.terms.reopen_ms;
}

/* After an ordinary crash the grantors answer at once, so the port gets time to stay open. */
static void ask_for_release(struct hs_lease_holder *h)
{
    if (h->state == HS_LEASE_OFFERING)
        end_term(h, HS_LEASE_CAUSE_RESTARTED);
    h->disarmed = 0;
    h->ask_at = h->now;
    h->open_until = h->now + (h->was_released ? CONFIRM_MS : 0);
    h->fenced_until = h->now + h->lease.terms.reopen_ms;
    h->is_unenforced = h->was_released;
    enter(h, HS_LEASE_DISARMING, HS_LEASE_CAUSE_RESTARTED);
}

/* A new process takes writes until its own node timeout has passed, so the fence starts anew. */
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
static void on_process(struct hs_lease_holder *h, int64_t age_ms)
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
    enter(h, HS_LEASE_DISARMING, HS_LEASE_CAUSE_RESTARTED);
    fence_anew(h);
}

static void on_server(struct hs_lease_holder *h, const struct hs_node_id *id,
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
        end_term(h, HS_LEASE_CAUSE_DEMOTED);
    if (is_other || s->role == HS_LEASE_REPLICA || s->fence == HS_LEASE_FENCE_NO)
        h->doubted_until = NEVER;
    if (s->run != 0 && h->run != 0 && s->run != h->run)
        on_restart(h);
    h->run = s->run != 0 ? s->run : h->run;
    if (s->fence != HS_LEASE_FENCE_READY)
        disarm(h, HS_LEASE_CAUSE_BROKEN);
    h->lease.server = *id;
    h->server = *s;
    h->has_server = true;
    h->changed_at = h->report_at = h->now;
    if (is_other)
        unshelve(h);
}

/* Without the saved terms no grantor can be asked, until a grantor has named them. */
static void on_restore(struct hs_lease_holder *h, const struct hs_lease_event *e)
{
    h->lease = e->saved != NULL ? *e->saved : (struct hs_lease_saved){0};
    h->lost_tag = e->term_tag;
    h->open_until = h->now + h->conf.lease_ms; /* at the latest */
    h->fenced_until = h->now + e->left_ms;
    enter(h, HS_LEASE_DISARMING, HS_LEASE_CAUSE_RESTORED);
}

static void on_doubt(struct hs_lease_holder *h, const struct hs_lease_saved *saved)
{
    h->lease.server = saved->server;
    h->lease.terms = saved->terms;
    doubt(h);
}

/* A flush loses the fence, and a saved ruleset brings an old fence back. */
static void on_rules(struct hs_lease_holder *h)
{
    h->is_unenforced = is_fenced(h);
    if (!is_fenced(h))
        act(h, HS_LEASE_ACT_LIFT);
}

/* ---- timers ---- */

/* The tickets may be lost too, so this waits until the port is due to close. The term's own
 * duration needs no new rule in the kernel, and expire() still lifts the fence on time. */
static void enforce_again(struct hs_lease_holder *h)
{
    if (!h->is_unenforced || !is_fenced(h) || h->now < h->open_until)
        return;
    uint32_t ms = h->lease.terms.reopen_ms;
    act(h, HS_LEASE_ACT_EXTEND)->ms = ms != 0 ? ms : (uint32_t)(h->fenced_until - h->now);
    h->is_unenforced = false;
}

/* The server may have been frozen too, and its own protection needs time in which it runs. */
static void outlast_stall(struct hs_lease_holder *h, int64_t stalled_ms)
{
    if (stalled_ms > h->conf.lease_ms + STALL_MS && hs_lease_holder_is_closed(h) &&
        h->lease.terms.reopen_ms != 0 && h->now < h->fenced_until + LEASE_DOUBT_MS)
        fence_anew(h);
}

static void expire(struct hs_lease_holder *h)
{
    if (is_fenced(h) && h->now >= h->fenced_until)
        end_term(h, HS_LEASE_CAUSE_REOPENED);
    else if (h->state == HS_LEASE_HELD && h->now >= h->open_until)
        enter(h, HS_LEASE_LAPSED, HS_LEASE_CAUSE_UNGRANTED);
}

static void ask(struct hs_lease_holder *h)
{
    const struct hs_lease_terms *terms = &h->lease.terms;
    if (h->state == HS_LEASE_OFFERING && h->offers_n++ == OFFERS) {
        end_term(h, HS_LEASE_CAUSE_UNGRANTED);
        return;
    }
    h->ask_at = h->now + h->conf.lease_ms / RENEWALS;
    if (h->state != HS_LEASE_DISARMING) {
        struct hs_lease_action *a = act(h, HS_LEASE_ACT_TICKET);
        a->ticket = ++h->ticket;
        a->ms = terms->lease_ms;
        h->tickets[h->ticket % HS_LEASE_TICKETS_MAX] =
            (struct ticket){.number = h->ticket, .asked_at = h->now};
    }
    for (uint32_t i = 0; i < terms->guards_n + terms->witnesses_n; i++)
        send_to(h, i);
}

static void report(struct hs_lease_holder *h)
{
    bool is_news = h->server.process != HS_LEASE_RUNNING && h->now - h->changed_at < EXIT_NEWS_MS;
    h->report_at = h->now + (is_news ? REPORT_EXIT_MS : REPORT_MS);
    act(h, HS_LEASE_ACT_REPORT);
}

void hs_lease_holder_step(struct hs_lease_holder *h, const struct hs_lease_event *e, hs_mono now,
                          struct hs_lease_actions *out)
{
    out->n = 0;
    h->out = out;
    int64_t stalled_ms = now.ms - h->now;
    h->now = now.ms;
    outlast_stall(h, stalled_ms);
    expire(h);
    switch (e->type) {
    case HS_LEASE_EV_TICK:
        break;
    case HS_LEASE_EV_SERVER:
        on_server(h, e->id, e->server);
        break;
    case HS_LEASE_EV_REPLY:
        on_reply(h, e->reply);
        break;
    case HS_LEASE_EV_RESTORE:
        on_restore(h, e);
        break;
    case HS_LEASE_EV_DOUBT:
        on_doubt(h, e->saved);
        break;
    case HS_LEASE_EV_PROCESS:
        on_process(h, e->age_ms);
        break;
    case HS_LEASE_EV_RULES:
        on_rules(h);
        break;
    case HS_LEASE_EV_STOP:
        h->is_stopping = true;
        h->report_at = h->now;
        disarm(h, HS_LEASE_CAUSE_STOP);
        break;
    }
    enforce_again(h);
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

/* ---- what the caller reads ---- */

void hs_lease_holder_request(const struct hs_lease_holder *h, const struct hs_lease_action *a,
                             struct hs_lease_request *out)
{
    *out = (struct hs_lease_request){
        .from = h->conf.self, .server = h->lease.server, .term = h->lease.term};
    if (a->type == HS_LEASE_ACT_REPORT) {
        out->verb = HS_LEASE_REPORT;
        out->state = h->server;
        out->is_leaving = h->is_stopping;
        if (has_lost_terms(h)) { /* advice would take the place of those terms in the reply */
            out->state.fence = HS_LEASE_FENCE_BROKEN;
            out->state.flaw = HS_LEASE_FLAW_TERMS;
        }
        return;
    }
    HS_ASSERT(a->type == HS_LEASE_ACT_SEND);
    out->is_for_witness = a->grantor_ix >= h->lease.terms.guards_n;
    if (has_lost_terms(h)) {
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
        out->verb = h->state == HS_LEASE_OFFERING ? HS_LEASE_OFFER : HS_LEASE_DISARM;
    }
}

const struct hs_lease_saved *hs_lease_holder_saved(const struct hs_lease_holder *h)
{
    return &h->lease;
}

enum hs_lease_state hs_lease_holder_state(const struct hs_lease_holder *h)
{
    return h->state;
}

bool hs_lease_holder_is_in_doubt(const struct hs_lease_holder *h)
{
    return h->now < h->doubted_until && (!h->has_server || h->server.fence != HS_LEASE_FENCE_NO);
}

bool hs_lease_holder_is_closed(const struct hs_lease_holder *h)
{
    return is_fenced(h) && h->now >= h->open_until;
}
