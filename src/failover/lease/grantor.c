/* grantor.c - grants leases, and promises guards to stop granting them (rules 5 to 8).
 *
 * There is one record per master, about its highest known term. Only promises are saved. A grantor
 * that has restarted promises nothing until it has heard a new renewal.
 */
#include "lease_int.h"

enum {
    DRIFT_DIVISOR = 20, /* clock rates may differ by 5 % */
    MARGIN_MS = 25,     /* kernel timeouts are rounded to ticks of up to 10 ms */
    STAMP_LEASES = 2,   /* an older stamp shows that the holder does not hear this grantor */
};

/* Within a term, the phase only moves forward, until the record is old. */
enum phase { PHASE_FREE, PHASE_OFFERED, PHASE_ARMED, PHASE_DISARMED };

/* The latest attempt of one guard to revoke the lease. */
struct claim {
    uint64_t run, attempt;
};

struct record {
    enum phase phase;
    struct hs_node_id server;
    uint64_t term;
    struct hs_lease_terms terms;
    int64_t heard_at, fenced_until;
    int64_t kept_until; /* then the record is forgotten */

    bool is_promised;
    bool is_orphaned; /* some guard may rely on the promise, and can no longer release it */
    uint32_t claimed; /* bit per guard that relies on the promise */
    struct claim claims[HS_LEASE_GUARDS_MAX];
    int64_t promised_until;
    uint64_t version; /* the first that contains the promise */
};

struct hs_lease_grantor {
    uint64_t epoch; /* a stamp is this number plus the time */
    int64_t started_at, now, sweep_at;
    bool is_leaving;
    uint64_t version, saved_version;
    uint32_t promises_n;
    uint32_t records_n, records_max;
    uint64_t *keys; /* the start of each record's ID, which keeps a search in few cache lines */
    struct record records[];
};

size_t hs_lease_grantor_size(uint32_t masters_max)
{
    return sizeof(struct hs_lease_grantor) +
           masters_max * (sizeof(struct record) + sizeof(uint64_t));
}

/* The multiplication moves similar seeds far apart. */
struct hs_lease_grantor *hs_lease_grantor_init(void *memory, uint32_t masters_max, uint64_t seed,
                                               hs_mono now)
{
    struct hs_lease_grantor *g = memory;
    *g = (struct hs_lease_grantor){
        .epoch = (2 * seed + 1) * 0x9e3779b97f4a7c15u,
        .started_at = now.ms,
        .now = now.ms,
        .records_max = masters_max,
        .keys = (uint64_t *)(void *)&g->records[masters_max],
    };
    return g;
}

/* ---- records ---- */

static uint64_t key_of(const struct hs_node_id *id)
{
    uint64_t key;
    memcpy(&key, id->hex, sizeof(key));
    return key;
}

hs_ix hs_lease_grantor_find(const struct hs_lease_grantor *g, const struct hs_node_id *server)
{
    uint64_t key = key_of(server);
    for (hs_ix ix = 0; ix < g->records_n; ix++)
        if (g->keys[ix] == key && g->records[ix].phase != PHASE_FREE &&
            is_same_id(&g->records[ix].server, server))
            return ix;
    return HS_NIL;
}

static void set_promise(struct hs_lease_grantor *g, struct record *r, bool is_promised)
{
    if (r->is_promised == is_promised)
        return;
    r->is_promised = is_promised;
    r->is_orphaned = false;
    r->claimed = 0;
    r->version = ++g->version;
    g->promises_n = is_promised ? g->promises_n + 1 : g->promises_n - 1;
}

static void begin_term(struct hs_lease_grantor *g, struct record *r, struct hs_node_id server,
                       uint64_t term)
{
    set_promise(g, r, false);
    *r = (struct record){.phase = PHASE_OFFERED,
                         .server = server,
                         .term = term,
                         .heard_at = NEVER,
                         .fenced_until = NEVER,
                         .kept_until = g->now + (int64_t)STAMP_LEASES * HS_LEASE_MS_MAX};
}

/* NULL if the table is full. */
static struct record *add(struct hs_lease_grantor *g, const struct hs_node_id *server,
                          uint64_t term)
{
    hs_ix ix = 0;
    while (ix < g->records_n && g->records[ix].phase != PHASE_FREE)
        ix++;
    if (ix == g->records_max)
        return NULL;
    g->records_n += ix == g->records_n;
    g->keys[ix] = key_of(server);
    begin_term(g, &g->records[ix], *server, term);
    return &g->records[ix];
}

/* A replaced master may return at any time, so a promise lasts for as long as there is room. */
static void advance(struct hs_lease_grantor *g, hs_mono now)
{
    struct record *oldest = NULL;
    g->now = now.ms > g->now ? now.ms : g->now;
    if (g->now < g->sweep_at)
        return;
    g->sweep_at = g->now + 1000;
    for (struct record *r = g->records; r < g->records + g->records_n; r++) {
        bool is_old = r->is_promised && g->now >= r->promised_until;
        if (is_old && (oldest == NULL || r->promised_until < oldest->promised_until))
            oldest = r;
        if (g->now >= r->kept_until && (!r->is_promised || is_old))
            r->phase = r->is_promised ? PHASE_OFFERED : PHASE_FREE;
    }
    if (oldest != NULL && g->promises_n > HS_LEASE_PROMISES_MAX / 2)
        set_promise(g, oldest, false);
}

static int64_t expiry(const struct record *r)
{
    return r->heard_at + r->terms.lease_ms + r->terms.lease_ms / DRIFT_DIVISOR + MARGIN_MS;
}

/* ---- the holder's requests ---- */

/* The stamp shows that the request was made after that time, by this grantor's own clock. */
static enum hs_lease_word renew(struct hs_lease_grantor *g, struct record *r,
                                const struct hs_lease_request *q)
{
    uint64_t age_ms = g->epoch + (uint64_t)g->now - q->stamp;
    if (age_ms > (uint64_t)STAMP_LEASES * q->terms.lease_ms ||
        age_ms > (uint64_t)(g->now - g->started_at))
        return HS_LEASE_WAIT;
    r->phase = PHASE_ARMED;
    r->terms = q->terms;
    r->heard_at = g->now;
    r->fenced_until = g->now - (int64_t)age_ms + q->fenced_ms;
    return r->is_promised ? HS_LEASE_REVOKED : HS_LEASE_YES;
}

static enum hs_lease_word answer_holder(struct hs_lease_grantor *g, struct record *r,
                                        const struct hs_lease_request *q)
{
    if (q->term > r->term)
        begin_term(g, r, q->server, q->term);
    if (q->term < r->term)
        return q->verb == HS_LEASE_DISARM ? HS_LEASE_YES : HS_LEASE_NO;
    r->kept_until = g->now + q->terms.reopen_ms;
    if (q->verb == HS_LEASE_OFFER)
        return r->phase == PHASE_OFFERED && !r->is_promised ? HS_LEASE_YES : HS_LEASE_WAIT;
    if (q->verb == HS_LEASE_RENEW)
        return r->phase == PHASE_DISARMED ? HS_LEASE_NO : renew(g, r, q);
    if (r->is_promised) {
        r->heard_at = g->now; /* guards that have sent no order give way */
        return HS_LEASE_REVOKED;
    }
    r->phase = PHASE_DISARMED;
    return HS_LEASE_YES;
}

void hs_lease_grantor_report(struct hs_lease_grantor *g, const struct hs_node_id *server,
                             uint64_t term)
{
    hs_ix ix = hs_lease_grantor_find(g, server);
    if (ix != HS_NIL && term > g->records[ix].term)
        begin_term(g, &g->records[ix], *server, term);
}

/* ---- the guards' requests ---- */

static enum hs_lease_word revoke(struct hs_lease_grantor *g, struct record *r, hs_ix guard,
                                 const struct hs_lease_request *q)
{
    struct claim *c = &r->claims[guard];
    bool is_claimed = (r->claimed & 1u << guard) != 0;
    bool is_released = c->run == q->stamp && q->number < c->attempt + !is_claimed;
    if (is_released || g->now - r->heard_at < r->terms.lease_ms / 2 ||
        (!r->is_promised && g->promises_n == HS_LEASE_PROMISES_MAX))
        return HS_LEASE_NO;
    if (g->now < expiry(r))
        return HS_LEASE_WAIT;
    set_promise(g, r, true);
    r->is_orphaned |= is_claimed && c->run != q->stamp;
    r->claimed |= 1u << guard;
    *c = (struct claim){.run = q->stamp, .attempt = q->number};
    r->promised_until = g->now + r->terms.reopen_ms;
    return g->saved_version >= r->version ? HS_LEASE_YES : HS_LEASE_WAIT;
}

/* A release frees only what the same process of the same guard claimed no later. */
static void release(struct hs_lease_grantor *g, struct record *r, hs_ix guard,
                    const struct hs_lease_request *q)
{
    struct claim *c = &r->claims[guard];
    bool is_claimed = (r->claimed & 1u << guard) != 0;
    if (c->run == q->stamp ? q->number < c->attempt : is_claimed)
        return;
    *c = (struct claim){.run = q->stamp, .attempt = q->number};
    r->claimed &= ~(1u << guard);
    if (r->claimed == 0 && !r->is_orphaned)
        set_promise(g, r, false);
}

static enum hs_lease_word answer_guard(struct hs_lease_grantor *g, struct record *r,
                                       const struct hs_lease_request *q)
{
    bool is_armed = r != NULL && r->term == q->term && r->phase == PHASE_ARMED;
    hs_ix guard = is_armed ? hs_lease_position(&r->terms, &q->from, false) : HS_NIL;
    if (q->verb == HS_LEASE_REVOKE)
        return guard != HS_NIL ? revoke(g, r, guard, q) : HS_LEASE_NO;
    if (guard != HS_NIL)
        release(g, r, guard, q);
    return HS_LEASE_YES;
}

void hs_lease_grantor_ask(struct hs_lease_grantor *g, const struct hs_node_id *self,
                          const struct hs_lease_request *q, hs_mono now, struct hs_lease_reply *out)
{
    advance(g, now);
    *out = (struct hs_lease_reply){
        .verb = q->verb,
        .is_from_witness = q->is_for_witness,
        .from = *self,
        .server = q->server,
        .term = q->term,
        .number = q->number,
        .word = HS_LEASE_NO,
        .stamp = g->epoch + (uint64_t)g->now,
        .is_leaving = g->is_leaving,
    };
    hs_ix ix = hs_lease_grantor_find(g, &q->server);
    struct record *r = ix != HS_NIL ? &g->records[ix] : NULL;
    if (q->verb == HS_LEASE_REVOKE || q->verb == HS_LEASE_RELEASE) {
        out->word = answer_guard(g, r, q);
        return;
    }
    if (q->verb == HS_LEASE_REPORT) {
        if (q->term == 0 && r != NULL && r->terms.guards_n > 0) {
            out->term = r->term;
            out->terms = r->terms;
        }
        return;
    }
    if (r == NULL)
        r = add(g, &q->server, q->term);
    if (r == NULL)
        return;
    out->word = answer_holder(g, r, q);
    if (q->verb == HS_LEASE_OFFER)
        out->term = r->term;
}

/* ---- stopping and restarting ---- */

void hs_lease_grantor_leave(struct hs_lease_grantor *g)
{
    g->is_leaving = true;
}

bool hs_lease_grantor_is_needed(const struct hs_lease_grantor *g, hs_mono now)
{
    for (const struct record *r = g->records; r < g->records + g->records_n; r++)
        if (r->phase == PHASE_ARMED && now.ms < expiry(r))
            return true;
    return false;
}

uint64_t hs_lease_grantor_unsaved(const struct hs_lease_grantor *g)
{
    return g->version > g->saved_version ? g->version : 0;
}

uint32_t hs_lease_grantor_promises(const struct hs_lease_grantor *g,
                                   struct hs_lease_promise out[HS_LEASE_PROMISES_MAX])
{
    uint32_t n = 0;
    for (const struct record *r = g->records; r < g->records + g->records_n; r++)
        if (r->is_promised)
            out[n++] = (struct hs_lease_promise){r->server, r->term, r->terms.reopen_ms};
    HS_ASSERT(n == g->promises_n);
    return n;
}

void hs_lease_grantor_saved(struct hs_lease_grantor *g, uint64_t version)
{
    HS_ASSERT(version <= g->version);
    g->saved_version = version;
}

void hs_lease_grantor_restore(struct hs_lease_grantor *g, const struct hs_lease_promise *p,
                              hs_mono now)
{
    advance(g, now);
    if (g->promises_n == HS_LEASE_PROMISES_MAX || hs_lease_grantor_find(g, &p->server) != HS_NIL)
        return;
    struct record *r = add(g, &p->server, p->term);
    if (r == NULL)
        return;
    set_promise(g, r, true);
    r->is_orphaned = true;
    r->terms.reopen_ms = p->ms;
    r->promised_until = g->now + p->ms;
    g->saved_version = g->version;
}

/* ---- what a guard reads ---- */

uint32_t hs_lease_grantor_n(const struct hs_lease_grantor *g)
{
    return g->records_n;
}

bool hs_lease_grantor_armed(const struct hs_lease_grantor *g, hs_ix ix, struct hs_lease_armed *out)
{
    if (ix >= g->records_n || g->records[ix].phase != PHASE_ARMED)
        return false;
    const struct record *r = &g->records[ix];
    *out = (struct hs_lease_armed){
        .server = &r->server,
        .terms = &r->terms,
        .term = r->term,
        .heard_at = r->heard_at,
        .expires_at = expiry(r),
        .fenced_until = r->fenced_until,
    };
    return true;
}
