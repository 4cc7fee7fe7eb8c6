/* answers.c - checks the promises of docs/reference/promises.md in every answer of every member.
 *
 * Each member is asked for each service, tag and member name, with and without its zone. The
 * shipped selection gives the answers, and answers.h has the truth.
 *
 * The page's exceptions are, in its order: the count of check_listed(), reach_lost_most() with
 * is_searching(), the start times of is_reached_for() and is_overdue(), a broken island, and
 * search_us with may_meet_without_seed().
 */
#include "sim_int.h"

#define FAILED_LEAVES_US (10 * SECOND)
#define LOST_LEAVES_US (15 * SECOND)
#define LARGE_SEARCH_US (40 * SECOND)
#define AVAILABLE_US (15 * SECOND)

enum { LARGE_FLEET_MIN = 101 };

static const struct query {
    const char *service, *tag;
} queries[QUERIES] = {
    {"web", NULL}, {"db", NULL}, {"db", "primary"}, {"db", "replica"}, {"job", NULL}};

/* The check of one member's topology. */
struct look {
    struct hs_sim *s;
    uint32_t host;
    const struct hs_topo *topo;
    const struct query *query;
};

void answers_start(struct hs_sim *s)
{
    enum { REPLACEMENTS_MAX = 4096 };
    struct answers *a = &s->answers;

    if (a->hosts != NULL || s->opts.reap_after_ms == 0)
        return;
    a->members_max = 2 * s->n + REPLACEMENTS_MAX;
    a->hosts = must(hs_reserve(s->n * sizeof(*a->hosts)));
    a->members = must(hs_reserve(a->members_max * sizeof(*a->members)));
    a->reaches = must(hs_reserve((size_t)s->n * a->members_max * sizeof(*a->reaches)));
    a->place = must(hs_reserve(a->members_max * sizeof(*a->place)));
    a->member_at = must(hs_reserve(s->core_opts.nodes_max * sizeof(*a->member_at)));
    a->listed_in = must(hs_reserve((size_t)s->n * INSTANCE_SLOTS * sizeof(*a->listed_in)));
    a->is_witness = must(hs_reserve((size_t)s->n * s->n * sizeof(*a->is_witness)));
    for (uint32_t i = 0; i < s->n; i++) /* the catalogs need the members' names from now on */
        snapshots_fini(&s->nodes[i].snapshots);
}

void answers_fini(struct answers *a)
{
    hs_free(a->hosts);
    hs_free(a->members);
    hs_free(a->reaches);
    hs_free(a->place);
    hs_free(a->member_at);
    hs_free(a->listed_in);
    hs_free(a->is_witness);
}

/* ---- the truth ---- */

/* If the time has not passed, the member is checked again when it has. */
static bool has_lasted(const struct look *k, int64_t since, int64_t us)
{
    int64_t *check_at = &k->s->nodes[k->host].fleet.check_at;

    if (k->s->now < since + us)
        *check_at = hs_min(*check_at, since + us);
    return k->s->now >= since + us;
}

/* In a large fleet, a small side waits before it suspects the members that it has not tried. */
static bool is_searching(const struct look *k)
{
    const struct answers_host *h = &k->s->answers.hosts[k->host];

    return k->s->n >= LARGE_FLEET_MIN && h->mass_losses_n > 0 &&
           !has_lasted(k, h->mass_losses[(h->mass_losses_n - 1) % MASS_LOSSES_MAX],
                       LARGE_SEARCH_US);
}

/* A new process takes its list from another member, for which a partition may have just healed. */
static bool is_reached_for(const struct look *k, uint32_t member, int64_t us)
{
    struct reach r = reach_of(k->s, k->host, member);
    const struct node *n = &k->s->nodes[k->s->answers.members[member].host];
    int64_t source_at = hs_min(k->s->nodes[k->host].fleet.started_at, k->s->healed_at);

    return r.kind == REACH_DIRECT && !is_searching(k) &&
           has_lasted(k, hs_max(r.since, hs_max(n->fleet.changed_at, source_at)),
                      us + k->s->answers.hosts[k->host].search_us);
}

static bool must_list(const struct look *k, uint32_t member)
{
    return is_reached_for(k, member, WORKS_US) || restarts_must_keep(k->s, k->host, member);
}

bool answers_must_list(struct hs_sim *s, uint32_t host, uint32_t member)
{
    return is_reached_for(&(struct look){.s = s, .host = host}, member, WORKS_US);
}

/* A member that is down announces no change of its instances. */
static bool has_worked(const struct look *k, uint32_t member, int64_t since)
{
    const struct node *n = &k->s->nodes[k->s->answers.members[member].host];

    return is_reached_for(k, member, WORKS_US) ? has_lasted(k, since, WORKS_US)
                                               : since + WORKS_US <= n->fleet.restart.announced_at;
}

/* A member can notice a loss only while it runs itself. Later news of the lost member, from across
 * a healed partition, restarts the time to notice. A planned restart extends no time of a loss
 * that the old process had to notice. */
static bool is_lost_for(const struct look *k, uint32_t member, int64_t us)
{
    struct reach r = reach_of(k->s, k->host, member);
    const struct node *own = &k->s->nodes[k->host];
    bool was_noticed = hs_max(r.since, own->fleet.restart.ran_since) + LOST_LEAVES_US <=
                           own->fleet.restart.announced_at &&
                       own->fleet.knows_since < own->fleet.started_at;
    int64_t runs_since = was_noticed ? own->fleet.restart.ran_since : own->fleet.started_at;

    return r.kind == REACH_LOST && has_lasted(k, r.heard_at, LOST_LEAVES_US) &&
           has_lasted(k, hs_max(r.since, hs_max(own->paused_until, runs_since)), us);
}

static bool is_wanted(const struct look *k, uint32_t slot, const struct instance *in)
{
    return in->state >= INSTANCE_DAMPED && is(instances_service(slot), k->query->service) &&
           (k->query->tag == NULL || (in->tag != NULL && is(in->tag, k->query->tag)));
}

static void fail(const struct look *k, const char *promise, const char *what, uint32_t host)
{
    const struct query *q = k->query;

    violation(k->s, k->host, "%s: its answer %s of host %u (%s%s%s)", promise, what, host,
              q != NULL && q->tag != NULL ? q->tag : "", q != NULL && q->tag != NULL ? "." : "",
              q != NULL ? q->service : "by name");
}

/* ---- names ---- */

static bool resolves(const struct look *k, uint32_t node)
{
    struct hs_query q = {.topo = k->topo};
    bool exists;

    q.members = hs_catalog_members(k->topo, k->topo->nodes[node].id.hex, HS_CATALOG_ID_LEN,
                                   &q.members_n, &exists);
    struct hs_selection answer = hs_select(&q);

    return answer.n == 1 && answer.v[0].ipv4 != 0 &&
           hs_selection_rank(&answer, &answer.v[0]) != HS_RANK_OMITTED;
}

static bool was_lost_with_most_anywhere(const struct hs_sim *s, uint32_t member)
{
    for (uint32_t host = 0; host < s->n; host++)
        if (reach_lost_most(s, host, member))
            return true;
    return false;
}

/* Whether a lost member should have been found silent, and then been kept for `kept_us`. A node
 * that was cut off has told nobody of its losses, so a healed partition restarts the times for
 * those. That excuses no node that has itself seen the loss from a majority. */
static bool is_overdue(const struct look *k, uint32_t member, int64_t kept_us)
{
    if (!is_lost_for(k, member, LOST_LEAVES_US))
        return false;
    struct reach r = reach_of(k->s, k->host, member);
    bool is_one_of_most = reach_lost_most(k->s, k->host, member);
    bool is_witness =
        !is_one_of_most && r.heard_at <= r.since && k->s->nodes[k->host].fleet.started_at < r.since;
    int64_t search_us = k->s->n >= LARGE_FLEET_MIN ? LARGE_SEARCH_US : LOST_LEAVES_US;
    int64_t us = is_one_of_most ? search_us + kept_us : LOST_LEAVES_US;

    return is_lost_for(k, member, us) && (is_witness || has_lasted(k, k->s->healed_at, us) ||
                                          !was_lost_with_most_anywhere(k->s, member));
}

/* Also maps the topology's nodes to members. Sets has_name for each node. */
static void check_names(const struct look *k, bool *has_name)
{
    struct answers *a = &k->s->answers;

    memset(a->place, 0xff, a->members_n * sizeof(*a->place));
    for (uint32_t node = 0; node < k->topo->nodes_n; node++) {
        const struct hs_topo_node *n = &k->topo->nodes[node];
        uint32_t member = a->member_at[node] =
            (n->flags & HS_NODE_HANDSHAKE) != 0 ? HS_NIL : reach_member(k->s, &n->id);
        has_name[node] = member != HS_NIL && resolves(k, node);
        if (member != HS_NIL)
            a->place[member] = node;
        if (member != HS_NIL && node > 0) {
            a->members[a->member_at[0]].has_joined = true;
            a->members[a->member_at[0]].knows_fleet |= k->topo->has_list;
            if (hs_topo_member_state(n) == HS_MEMBER_OK)
                reach_listed(k->s, k->host, member);
        }
        if (has_name[node] && is_overdue(k, member, k->s->conf.keep_ms * MS))
            fail(k, "nothing dead", "has the lost address", a->members[member].host);
    }
}

static void check_working_names(const struct look *k, const bool *has_name)
{
    const struct answers *a = &k->s->answers;

    for (uint32_t member = 0; member < a->members_n; member++) {
        uint32_t node = a->place[member], host = a->members[member].host;
        if (must_list(k, member) &&
            (node == HS_NIL || !has_name[node] ||
             addr_of_text(k->topo->nodes[node].ip) != k->s->nodes[host].addr))
            fail(k, "enough", "omits the working address", host);
    }
}

/* ---- services ---- */

static bool has_tag(const void *look, const struct hs_instance *in)
{
    const struct look *k = look;

    return hs_instance_has_tag(k->topo, in, k->query->tag, strlen(k->query->tag));
}

/* Returns how many listed instances work, or have stopped working too recently to be missed. */
static uint32_t check_listed(const struct look *k, const struct hs_selection *answer,
                             const bool *has_name)
{
    struct answers *a = &k->s->answers;
    uint32_t good_n = 0;

    for (const struct hs_instance *in = answer->v; in < answer->v + answer->n; in++) {
        if (hs_selection_rank(answer, in) == HS_RANK_OMITTED)
            continue;
        uint32_t member = a->member_at[in->node], slot = in->port - (uint32_t)FIRST_PORT;
        HS_ASSERT(member != HS_NIL && slot < INSTANCE_SLOTS);
        uint32_t host = a->members[member].host;
        const struct instance *truth = &a->hosts[host].instances[slot];
        bool is_reached = is_reached_for(k, member, FAILED_LEAVES_US);

        if (!has_name[in->node] && k->topo->nodes[in->node].ip[0] != '\0')
            fail(k, "closed", "has a name without an address", host);
        if (!is_wanted(k, slot, truth) && is_reached &&
            has_lasted(k, truth->works_at, FAILED_LEAVES_US))
            fail(k, "nothing dead", "has the failing instance", host);
        if (is_reached || restarts_must_keep(k->s, k->host, member))
            a->listed_in[(size_t)host * INSTANCE_SLOTS + slot] = a->checked_n;
        good_n += !is_overdue(k, member, 0) && !k->topo->nodes[in->node].is_kept;
    }
    return good_n;
}

/* Only an instance in the reserve may be missing, and only while the answer has as many others. */
static void check_omitted(const struct look *k, const struct hs_selection *answer, uint32_t good_n)
{
    const struct answers *a = &k->s->answers;
    uint32_t slots[SLOT_JOBS + JOBS_MAX], omitted_n = 0;

    for (uint32_t member = 0; member < a->members_n; member++) {
        uint32_t host = a->members[member].host, node = a->place[member];
        if (!must_list(k, member) ||
            (answer->zone != NULL && zone_of_host(k->s, host) != zone_of_host(k->s, k->host)))
            continue;
        for (uint32_t i = 0, n = instances_slots(&a->hosts[host], slots); i < n; i++) {
            const struct instance *in = &a->hosts[host].instances[slots[i]];
            if (a->listed_in[(size_t)host * INSTANCE_SLOTS + slots[i]] == a->checked_n ||
                !is_wanted(k, slots[i], in) || !has_worked(k, member, in->works_at))
                continue;
            bool is_reserve = (node != HS_NIL && k->topo->nodes[node].is_unstable) ||
                              in->state == INSTANCE_DAMPED ||
                              !has_worked(k, member, in->changed_at);

            if (!is_reserve || ++omitted_n > good_n)
                fail(k, "enough", "omits the passing instance", host);
        }
    }
}

static void check_query(const struct look *k, struct hs_zone_memory *memory, const bool *has_name)
{
    struct hs_selection answer =
        hs_select(&(struct hs_query){.topo = k->topo,
                                     .service = hs_catalog_find(k->topo, k->query->service),
                                     .filter = k->query->tag != NULL ? has_tag : NULL,
                                     .ctx = k,
                                     .zone_memory = memory,
                                     .now = clocks_now(k->s, k->host).mono});

    k->s->answers.checked_n++;
    check_omitted(k, &answer, check_listed(k, &answer, has_name));
}

/* ---- a member without a list ---- */

/* A member reaches the members that it lists, and the seeds. It misses at most the members that it
 * or another waiting member remembers. */
static void check_wait(const struct look *k)
{
    const struct answers *a = &k->s->answers;
    struct fleet_host *own = &k->s->nodes[k->host].fleet;
    uint32_t reached_n = 0, missed_n = own->remembered_n;
    bool reaches_list = false;

    for (uint32_t member = 0; member < a->members_n; member++) {
        const struct node *n = &k->s->nodes[a->members[member].host];
        enum reach_kind kind = reach_of(k->s, k->host, member).kind;
        if (kind != REACH_LOST && kind != REACH_NEVER && n->fleet.waits_since != NEVER)
            missed_n = (uint32_t)hs_max(missed_n, n->fleet.remembered_n);
        if (&n->fleet == own || !is_reached_for(k, member, 0) ||
            (a->place[member] == HS_NIL && n->addr >= FLEET_SEEDS))
            continue;
        reached_n++;
        reaches_list = reaches_list || n->fleet.waits_since == NEVER;
    }
    bool is_due = reaches_list || (reached_n > 0 && reached_n >= missed_n);

    own->due_since = is_due ? hs_min(own->due_since, k->s->now) : NEVER;
    own->check_at = k->s->now; /* the other members' lists count too */
    if (is_due && has_lasted(k, own->due_since, AVAILABLE_US))
        violation(k->s, k->host, "available: it gives no answer, although it reaches %s",
                  reaches_list ? "a member with a list" : "as many members as it misses");
    if (has_lasted(k, hs_max(own->waits_since, k->s->nodes[k->host].paused_until),
                   hs_max(k->s->conf.keep_ms * MS, AVAILABLE_US) + SECOND))
        violation(k->s, k->host, "available: it has given no answer for service-hold-time");
}

static void check_member(struct hs_sim *s, uint32_t i)
{
    struct fleet_host *own = &s->nodes[i].fleet;
    struct look k = {s, i, s->nodes[i].snapshots.seen, NULL};
    bool has_name[HS_NODES_MAX];

    own->check_at = NEVER;
    check_names(&k, has_name);
    own->waits_since = k.topo->has_list ? NEVER : hs_min(own->waits_since, s->now);
    if (!k.topo->has_list) {
        check_wait(&k);
        return;
    }
    own->due_since = NEVER;
    for (uint32_t q = 0; q < QUERIES; q++) {
        k.query = &queries[q];
        check_query(&k, NULL, has_name);
        if (s->opts.zones_n > 0)
            check_query(&k, &s->answers.hosts[i].zone_memories[q], has_name);
    }
    k.query = NULL;
    check_working_names(&k, has_name);
}

/* An answer can become wrong only if the topology or the truth changes, or if a time passes. A
 * check costs O(members), so a large fleet's members take turns. */
void answers_check(struct hs_sim *s)
{
    enum { CHECKS_PER_STEP = 100 };
    uint32_t turns_n = (s->n + CHECKS_PER_STEP - 1) / CHECKS_PER_STEP;

    reach_update(s);
    for (uint32_t i = (uint32_t)(s->now / FLEET_STEP_US % turns_n); i < s->n; i += turns_n) {
        struct node *n = &s->nodes[i];
        if (!n->running || s->now <= n->paused_until) {
            n->fleet.due_since = NEVER;
            continue;
        }
        uint64_t inputs = hs_wire_mix(s->answers.version, n->snapshots.seen->serial);

        if (inputs != n->fleet.checked || s->now >= n->fleet.check_at)
            check_member(s, i);
        n->fleet.checked = inputs;
        continuity_check(s, i);
    }
}
