/* guard_check.c - HEARSAY GUARD CHECK: the health report as lines, the problems first.
 *
 * BAD means that clients fail, or that a failover could not happen now.
 */
#include "handlers.h"
#include "health/facts.h"

#include <inttypes.h>

#define CHECK_OK "ok   "

static const char *mark_of(enum hs_health_code code)
{
    enum hs_health_severity s = hs_health_severity(code);
    return s == HS_HEALTH_OUTAGE || s == HS_HEALTH_UNPROTECTED ? "BAD  " : "ok, but ";
}

/* The evidence may quote a server or a peer, which must not begin a line of its own. */
static void put_problem(struct hs_call *c, const struct hs_health_problem *p)
{
    char evidence[HS_HEALTH_TEXT_LEN];
    memcpy(evidence, p->evidence, sizeof(evidence));
    for (char *at = evidence; (at = strpbrk(at, "\r\n")) != NULL;)
        *at = ' ';
    hs_call_printf(c, "%s%s%s%s\r\n", mark_of(p->code), evidence, p->remedy[0] != '\0' ? ". " : "",
                   p->remedy);
}

static void put_problems(struct hs_call *c, const struct hs_health_report *r)
{
    uint32_t listed_n = 0;
    for (uint32_t i = 0; i < r->problems_n; i++) {
        const struct hs_health_problem *p = &r->problems[i];
        put_problem(c, p);
        listed_n++;
        if (i + 1 < r->problems_n && p[1].code == p->code)
            continue;
        if (r->counts[p->code] > listed_n)
            hs_call_printf(c, "%sand %" PRIu32 " more like these\r\n", mark_of(p->code),
                           r->counts[p->code] - listed_n);
        listed_n = 0;
    }
}

static void pass(struct hs_call *c, bool has_passed, const char *text)
{
    if (has_passed)
        hs_call_printf(c, CHECK_OK "%s\r\n", text);
}

/* A failover waits until a quorum has passed its grace. Without a quorum, the own grace counts. */
static uint32_t grace_in_force(const struct hs_health_guard *g)
{
    const struct hs_health_member *end = g->members + g->members_n;
    uint32_t graces[HS_GUARDS_MAX + 1] = {g->state.conf.restart_grace_ms}, n = 1;
    for (const struct hs_health_member *m = g->members; m < end; m++)
        if (m->is_guard && !m->is_self && m->peer.up && !m->peer.is_hindered)
            graces[n++] = m->peer.restart_grace_ms;
    uint32_t least = n < g->state.quorum ? graces[0] : UINT32_MAX;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t passed_n = 0;
        for (uint32_t j = 0; j < n; j++)
            passed_n += graces[j] <= graces[i];
        if (passed_n >= g->state.quorum && graces[i] < least)
            least = graces[i];
    }
    return least;
}

/* The other outcomes are problems. */
static void put_ready_shards(struct hs_call *c, const struct hs_status_report *h,
                             const struct hs_health_guard *g)
{
    const struct hs_topo *topo = h->facts.topo;
    char address[HS_HEALTH_ADDRESS_LEN];
    uint32_t n = 0;
    bool has_grace = grace_in_force(g) > 0;
    for (uint32_t ix = 0; ix < topo->nodes_n; ix++) {
        const struct hs_health_server *s = &g->servers[ix];
        if (!s->is_watched || topo->nodes[ix].slots_n == 0 ||
            (s->hold != HS_GUARD_FREE && s->hold != HS_GUARD_GRACE) || n++ >= HS_HEALTH_ALIKE_MAX)
            continue;
        /* With a grace of its own, this guard has already judged the master's persistence. */
        bool waits = has_grace && (g->state.conf.restart_grace_ms > 0 ? s->hold == HS_GUARD_GRACE
                                                                      : !s->io.health.is_volatile);
        hs_call_printf(c, CHECK_OK "master %s would be replaced %s\r\n",
                       hs_health_address(&topo->nodes[ix], address),
                       waits ? "after guard-restart-grace" : "at once");
    }
    if (n > HS_HEALTH_ALIKE_MAX)
        hs_call_printf(c, CHECK_OK "and %" PRIu32 " more like these\r\n", n - HS_HEALTH_ALIKE_MAX);
}

static void put_grace(struct hs_call *c, uint32_t grace_ms)
{
    if (grace_ms == 0)
        pass(c, true,
             "guard-restart-grace is 0: a restart can cause a failover, which can "
             "lose writes that no replica of the shard has confirmed");
    else
        hs_call_printf(c,
                       CHECK_OK "guard-restart-grace is %" PRIu32
                                ": a master with persistence has %g s to restart\r\n",
                       grace_ms, (double)grace_ms / 1000);
}

/* One line for each subject that the report examined without finding a problem. */
static void put_passed(struct hs_call *c, const struct hs_status_report *h,
                       const struct hs_health_guard *g)
{
    const uint32_t *n = h->report.counts;
    const uint64_t *v = g->values;
    uint64_t leased_n = v[HS_GUARD_IO_MASTERS_LEASED];
    if (h->facts.monitor != NULL && !h->report.is_stale)
        hs_call_printf(c, CHECK_OK "this guard monitors a cluster of %" PRIu32 " nodes\r\n",
                       h->monitor.nodes_n);
    pass(c, n[HS_HEALTH_GUARD_OFF] + n[HS_HEALTH_GUARD_OBSERVES] == 0,
         "this guard promotes replicas");
    pass(c, n[HS_HEALTH_NO_QUORUM] == 0, "a quorum of guards answers");
    pass(c, g->is_spread, g->zones);
    pass(c, g->state.guards > 1 && n[HS_HEALTH_GUARD_NEEDED] + n[HS_HEALTH_GUARD_DOWN] == 0,
         "the other guards answer and reach the servers");
    pass(c, n[HS_HEALTH_NO_VOTERS] == 0, "most masters answer");
    pass(c, n[HS_HEALTH_FEW_MASTERS] == 0, "there are enough masters");
    pass(c, v[HS_GUARD_IO_VOTERS_UP] > 0 && n[HS_HEALTH_DENIED] == 0,
         "no server refuses this guard's user");
    pass(c,
         v[HS_GUARD_IO_SHARDS] > 0 && n[HS_HEALTH_NO_CANDIDATE] + n[HS_HEALTH_LEFT_TO_SERVERS] == 0,
         "every shard has a replica that can be promoted");
    if (v[HS_GUARD_IO_READY] != 0 && g->mode == HS_GUARD_YES)
        put_ready_shards(c, h, g);
    put_grace(c, grace_in_force(g));
    pass(c, n[HS_HEALTH_PAUSED] == 0, "guards are not paused");
    pass(c, h->report.is_spread[HS_TOPO_HOSTS] && n[HS_HEALTH_SHARED_HOST] == 0,
         "no host has a whole shard, or half of the masters");
    pass(c, h->report.is_spread[HS_TOPO_ZONES] && n[HS_HEALTH_SHARED_ZONE] == 0,
         "no zone has a whole shard, or half of the masters");
    if (leased_n > 0)
        hs_call_printf(c,
                       CHECK_OK "a lease protects %s%" PRIu64
                                " master%s against power loss and partitions\r\n",
                       leased_n == v[HS_GUARD_IO_SHARDS] ? "all " : "", leased_n,
                       leased_n == 1 ? "" : "s");
}

void failover_guard_check(struct hs_call *c)
{
    hs_guard_io_recheck(hs_failover.guard);
    struct hs_status_report *h = hs_call_health(c);
    if (h == NULL)
        return;
    const struct hs_health_guard *g = failover_guard_of(&h->facts);
    const uint64_t *v = g->values;
    hs_call_printf(c,
                   "%" PRIu64 " of %" PRIu64 " guards answer, %" PRIu64 " have to agree; %" PRIu64
                   " of %" PRIu64 " masters answer; %" PRIu64 " of %" PRIu64
                   " shards have no replica that can be promoted\r\n",
                   v[HS_GUARD_IO_GUARDS_UP], v[HS_GUARD_IO_GUARDS_KNOWN],
                   v[HS_GUARD_IO_GUARDS_NEEDED], v[HS_GUARD_IO_VOTERS_UP],
                   v[HS_GUARD_IO_VOTERS_KNOWN], v[HS_GUARD_IO_SHARDS_BARE], v[HS_GUARD_IO_SHARDS]);
    put_problems(c, &h->report);
    put_passed(c, h, g);
    hs_status_end(h);
}
