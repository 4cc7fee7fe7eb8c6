/* reach.c - which members each host can reach, and since when.
 *
 * The running hosts form islands, between which no packet passes. In a whole island, every host
 * reaches every other host. In any other island, a member may be failed for some hosts and alive
 * for others, so reach there counts as partial.
 */
#include "sim_int.h"

enum {
    SEARCHED_PER_S = 32, /* missing members that a member dials */
    LOST_MAX = 100000,   /* of a million packets, on a path that works */
};

struct island {
    uint32_t first; /* the lowest host of the island; HS_NIL for a host that is stopped or paused */
    bool is_broken; /* of the first host: the island is not whole */
    bool has_seed;  /* of the first host: the island has a seed that every host can dial */
    bool is_walled; /* a firewall blocks some host's connections to this host */
};

static bool is_awake(const struct hs_sim *s, uint32_t i)
{
    return s->nodes[i].running && s->now >= s->nodes[i].paused_until;
}

static bool is_open(const struct hs_sim *s, uint32_t a, uint32_t b)
{
    return !net_blocked(s, a, b) && !net_blocked(s, b, a);
}

static bool works(const struct hs_sim *s, uint32_t a, uint32_t b)
{
    int64_t trip_us = net_amount(s, RULE_SLOW, a, b) + net_amount(s, RULE_SLOW, b, a);

    return is_open(s, a, b) && net_amount(s, RULE_LOSSY, a, b) <= LOST_MAX &&
           trip_us <= s->opts.node_timeout_ms * MS / 4;
}

static void spread(const struct hs_sim *s, struct island *all, uint32_t *queue, uint32_t first)
{
    uint32_t queued_n = 0;

    queue[queued_n++] = all[first].first = first;
    for (uint32_t k = 0; k < queued_n; k++)
        for (uint32_t b = first + 1; b < s->n; b++)
            if (all[b].first == HS_NIL && is_awake(s, b) &&
                (!net_blocked(s, queue[k], b) || !net_blocked(s, b, queue[k]))) {
                all[b].first = first;
                queue[queued_n++] = b;
            }
}

static struct island *find_islands(const struct hs_sim *s)
{
    struct island *all = must(hs_alloc(s->n * sizeof(*all)));
    uint32_t *queue = must(hs_alloc(s->n * sizeof(*queue)));

    for (uint32_t i = 0; i < s->n; i++)
        all[i].first = HS_NIL;
    for (uint32_t i = 0; i < s->n; i++)
        if (all[i].first == HS_NIL && is_awake(s, i))
            spread(s, all, queue, i);
    for (uint32_t a = 0; s->rules_n > 0 && a < s->n; a++) {
        for (uint32_t b = 0; all[a].first != HS_NIL && b < s->n; b++) {
            all[all[a].first].is_broken |=
                a != b && all[a].first == all[b].first && !works(s, a, b);
            for (enum rule_kind kind = RULE_FIREWALL; kind <= RULE_SHED; kind++)
                all[b].is_walled |= a != b && net_amount(s, kind, a, b) != 0;
        }
    }
    for (uint32_t i = 0; i < s->n; i++) {
        if (all[i].first == HS_NIL)
            continue;
        all[all[i].first].has_seed |= s->nodes[i].addr < FLEET_SEEDS && !all[i].is_walled;
        all[all[i].first].is_broken |= s->nodes[i].event_cost_us != 0;
    }
    hs_free(queue);
    return all;
}

/* Other members may have missed a new address, and a firewall stops their dials. A host must not
 * dial a member that has left, until that host has seen the member return. */
static bool is_findable(const struct hs_sim *s, const struct island *all,
                        const struct answers_member *m, const struct answers_member *by)
{
    return s->nodes[m->host].running && s->nodes[m->host].addr == m->first_addr &&
           !all[m->host].is_walled &&
           !reach_of(s, by->host, (uint32_t)(m - s->answers.members)).has_left;
}

static bool may_meet_without_seed(const struct hs_sim *s, const struct island *all,
                                  const struct answers_member *a, const struct answers_member *b)
{
    return a->knows_fleet && b->knows_fleet &&
           (is_findable(s, all, a, b) || is_findable(s, all, b, a));
}

/* A stopped host goes on reaching members, so the first list of its next process must be true. */
static enum reach_kind kind_of(struct hs_sim *s, const struct island *all, uint32_t i,
                               const struct answers_member *m)
{
    const struct node *n = &s->nodes[m->host];
    const struct island *to = &all[m->host];

    if (to->first == HS_NIL || memcmp(&n->id, &m->id, HS_ID_LEN) != 0)
        return REACH_LOST;
    if (is_awake(s, i) ? all[i].first != to->first : !is_open(s, i, m->host))
        return REACH_LOST;
    bool is_paused = s->nodes[i].running && !is_awake(s, i);
    bool may_meet =
        all[to->first].has_seed ||
        may_meet_without_seed(s, all, m, &s->answers.members[reach_member(s, &s->nodes[i].id)]);

    return is_paused || !may_meet || all[to->first].is_broken || to->is_walled ||
                   !n->fleet.is_configured || n->fleet.is_leaving
               ? REACH_PARTIAL
               : REACH_DIRECT;
}

/* The kernel of a paused host delivers what the process has sent into a partition. */
static bool has_paused_behind_partition(const struct hs_sim *s, uint32_t i, uint32_t member)
{
    uint32_t host = s->answers.members[member].host;
    int64_t lost_at = reach_of(s, i, member).since;

    return s->nodes[host].running && !is_awake(s, host) && is_open(s, i, host) &&
           lost_at < s->healed_at && lost_at < reach_of(s, host, member).heard_at;
}

static void update_host(struct hs_sim *s, const struct island *all, uint32_t i)
{
    struct answers *a = &s->answers;
    struct answers_host *h = &a->hosts[i];
    bool has_seed = all[i].first != HS_NIL && all[all[i].first].has_seed;
    uint32_t lost_n = 0;

    for (uint32_t m = 0; m < a->members_n; m++) {
        struct reach *r = &a->reaches[(size_t)i * a->members_max + m];
        enum reach_kind kind = kind_of(s, all, i, &a->members[m]);
        if (h->was_awake && (r->kind == REACH_DIRECT || r->kind == REACH_PARTIAL))
            r->heard_at = s->now;
        if (kind != r->kind && (r->kind != REACH_NEVER || kind != REACH_LOST))
            *r = (struct reach){s->now, r->heard_at, kind, r->has_left};
        if (kind == REACH_LOST && has_paused_behind_partition(s, i, m))
            r->heard_at = hs_max(r->heard_at, s->healed_at);
        lost_n += kind == REACH_LOST;
    }
    h->search_us = has_seed ? 0 : lost_n / SEARCHED_PER_S * SECOND;
    h->was_awake = is_awake(s, i);
}

/* A member that has not joined is no evidence for anybody. */
static void note_mass_loss(struct hs_sim *s, uint32_t i)
{
    const struct answers *a = &s->answers;
    struct answers_host *h = &a->hosts[i];
    uint32_t reached_n = 0, lost_n = 0;

    for (uint32_t m = 0; m < a->members_n; m++) {
        struct reach r = reach_of(s, i, m);
        reached_n +=
            (r.kind == REACH_DIRECT || r.kind == REACH_PARTIAL) && a->members[m].has_joined;
        int64_t lost_at = hs_max(r.since, r.heard_at);
        lost_n += (r.kind == REACH_LOST || r.kind == REACH_NEVER) && lost_at > 0 &&
                  s->now - lost_at <= TOGETHER_US;
    }
    if (lost_n > reached_n)
        h->mass_losses[h->mass_losses_n++ % MASS_LOSSES_MAX] = s->now;
}

/* When two islands join, each learns what the other has last heard of a lost member. */
static void share_news(const struct hs_sim *s, const struct island *all)
{
    const struct answers *a = &s->answers;

    for (uint32_t pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < s->n; i++) {
            for (uint32_t m = 0; all[i].first != HS_NIL && m < a->members_n; m++) {
                struct reach *own = &a->reaches[(size_t)i * a->members_max + m];
                struct reach *first = &a->reaches[(size_t)all[i].first * a->members_max + m];
                own->heard_at = first->heard_at = hs_max(own->heard_at, first->heard_at);
            }
        }
    }
}

uint32_t reach_member(struct hs_sim *s, const struct hs_node_id *id)
{
    return fleet_id_of(s, id)->member - 1;
}

static uint64_t hash_faults(const struct hs_sim *s)
{
    uint64_t hash = s->rule_changes_n;

    for (const struct node *n = s->nodes; n < s->nodes + s->n; n++)
        hash = hs_wire_mix(
            hs_wire_mix(hash, hs_hash(&n->id, HS_ID_LEN) + n->addr + (uint64_t)n->event_cost_us),
            (uint64_t)n->life << 3 | (uint64_t)(s->now < n->paused_until) << 2 |
                (uint64_t)n->fleet.is_configured << 1 | n->fleet.is_leaving);
    return hash;
}

static void note_leave(struct hs_sim *s, uint32_t member)
{
    for (uint32_t i = 0; i < s->n; i++)
        s->answers.reaches[(size_t)i * s->answers.members_max + member].has_left = true;
}

/* The host lists the member as ok. A list from before the leave may still arrive, so that counts
 * only while the member's new process has been reachable for the time of "enough". */
void reach_listed(struct hs_sim *s, uint32_t host, uint32_t member)
{
    struct reach *r = &s->answers.reaches[(size_t)host * s->answers.members_max + member];

    if (!r->has_left || r->kind != REACH_DIRECT || s->now - r->since < WORKS_US)
        return;
    r->has_left = false;
    s->answers.faults_hash = 0;
}

void reach_update(struct hs_sim *s)
{
    struct answers *a = &s->answers;
    uint64_t hash = hash_faults(s);

    for (uint32_t m = 0; m < a->members_n; m++)
        hash += (uint64_t)a->members[m].has_joined + a->members[m].knows_fleet;
    if (hash == a->faults_hash)
        return;
    a->faults_hash = hash;
    a->version++;
    for (uint32_t i = 0; i < s->n; i++) {
        if (reach_member(s, &s->nodes[i].id) == HS_NIL) {
            HS_ASSERT(a->members_n < a->members_max);
            a->members[a->members_n].id = s->nodes[i].id;
            a->members[a->members_n].first_addr = s->nodes[i].addr;
            fleet_id_of(s, &s->nodes[i].id)->member = ++a->members_n;
        }
        struct answers_member *m = &a->members[reach_member(s, &s->nodes[i].id)];

        m->host = i;
        if (s->nodes[i].fleet.is_leaving && !s->nodes[i].fleet.is_restarting)
            note_leave(s, (uint32_t)(m - a->members));
    }
    struct island *all = find_islands(s);

    for (uint32_t i = 0; i < s->n; i++)
        update_host(s, all, i);
    share_news(s, all);
    for (uint32_t i = 0; i < s->n; i++)
        note_mass_loss(s, i);
    hs_free(all);
}

struct reach reach_of(const struct hs_sim *s, uint32_t host, uint32_t member)
{
    return s->answers.reaches[(size_t)host * s->answers.members_max + member];
}

static bool are_together(int64_t a, int64_t b)
{
    return a >= b - TOGETHER_US && a <= b + TOGETHER_US;
}

/* Whether the host lost the member together with most members. Later news of the member, from
 * another island, dates its loss a second time. */
bool reach_lost_most(const struct hs_sim *s, uint32_t host, uint32_t member)
{
    const struct answers_host *h = &s->answers.hosts[host];
    struct reach r = reach_of(s, host, member);

    for (uint32_t k = 0; k < h->mass_losses_n && k < MASS_LOSSES_MAX; k++)
        if (are_together(h->mass_losses[k], r.since) ||
            are_together(h->mass_losses[k], hs_max(r.since, r.heard_at)))
            return true;
    return false;
}
