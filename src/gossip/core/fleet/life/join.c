/* join.c - which seeds, referrals and contacts a fleet member tries, and when.
 *
 * A member keeps trying the seeds that it does not list, so a split heals while a seed is
 * reachable.
 *
 * Some member must find a new seed before that seed founds a list. That sets the pace of the
 * attempts, and of the look-ups of names (daemon/join/join_fleet.c). A seed that accepts the
 * connection and then hangs delays the next seed by a node timeout, or by 7 s with a key.
 */
#include "fleet/fleet_calls.h"

enum {
    FIRST_PAUSE_MS = 250,
    ISOLATED_PAUSE_MS_MAX = 3000, /* a host is listed within 10 s of reaching a seed */
    /* A seed that has lost its file must be found before it founds a list. A small fleet therefore
     * makes two rounds per second in total, and a large fleet five. */
    MEMBER_PAUSE_MS_MIN = 4000,
    SMALL_PAUSE_MS_MAX = 20000,
    SMALL_PAUSE_MS_PER_MEMBER = 500,
    LARGE_PAUSE_MS_PER_MEMBER = 200,
    CONNECT_PATIENCE_MS = 250, /* then the next seed is dialled too, as in Happy Eyeballs */
    REPLY_PATIENCE_MS = 7000,  /* an overloaded seed closes the connection after 5 s */
    ISOLATED_CONTACTS = 3,     /* parallel attempts */
    CONTACT_PAUSE_MS_MAX = 10000,
    CONTACT_PAUSE_MS_PER_MEMBER = 1000, /* so the whole fleet makes about one attempt a second */
    CONTACT_MS = 72 * 60 * 60 * 1000,   /* a partition over a weekend heals without a seed */
};

static bool has_new_seed(const struct join *j, const struct hs_cmd *cmd)
{
    for (const struct hs_seed *s = cmd->seeds.v; s < cmd->seeds.v + cmd->seeds.n; s++) {
        uint32_t i = 0;

        while (i < j->seeds_n &&
               (j->seeds[i].cport != s->cport || strcmp(j->seeds[i].ip, s->ip) != 0))
            i++;
        if (i == j->seeds_n)
            return true;
    }
    return false;
}

/* A new seed must be found before it founds a list. The members spread their rounds, so that the
 * seed gets about five connections per second. */
void core_fleet_set_seeds(struct hs_core *c, const struct hs_cmd *cmd)
{
    struct join *j = &c->fleet.join;

    HS_ASSERT(cmd->seeds.n <= HS_SEEDS_MAX);
    if (c->own.life == HS_LIFE_MEMBER && has_new_seed(j, cmd)) {
        uint32_t spread_ms = (c->fleet.counts[MEMBER_ALIVE] + 1) * LARGE_PAUSE_MS_PER_MEMBER;
        j->round_at = sooner(j->round_at, c->now.mono.ms + hs_prng_below(&c->prng, spread_ms));
    }
    j->seeds_n = cmd->seeds.n;
    for (uint32_t i = 0; i < cmd->seeds.n; i++)
        j->seeds[i] = cmd->seeds.v[i];
    j->knows_seeds = cmd->seeds.are_resolved;
    j->results = (struct hs_topo_seeds){.failures_n = j->results.failures_n};
    j->untried_n = 0;
    j->has_other_seed = true; /* the interrupted round proves nothing */
    if (c->own.life == HS_LIFE_JOINING)
        j->round_at = j->round_pause_ms = 0;
    fleet_review_soon(c);
}

static int64_t member_pause_ms(const struct hs_core *c)
{
    int64_t n = c->fleet.counts[MEMBER_ALIVE];

    return later(
        later(sooner(n * SMALL_PAUSE_MS_PER_MEMBER, SMALL_PAUSE_MS_MAX), MEMBER_PAUSE_MS_MIN),
        n * LARGE_PAUSE_MS_PER_MEMBER);
}

static bool is_listed(const struct hs_core *c, const struct hs_seed *s)
{
    for (uint16_t i = 1; i < c->nodes_hi && c->own.life == HS_LIFE_MEMBER; i++) {
        if (!is_used(c, i) || has_flag(c, i, HS_NODE_HANDSHAKE) || fleet_is_missing(c, i) ||
            fleet_may_have_returned(c, i))
            continue;
        struct address address = core_known_address(c, i);
        if (address.cport == s->cport && strcmp(address.ip, s->ip) == 0)
            return true;
    }
    return false;
}

/* Whether an attempt at a seed or a referral should get more time before the next one starts. A
 * host that has accepted the connection may only be short of CPU time for handshakes. */
static bool is_waiting(struct hs_core *c, bool *is_running)
{
    bool waits = false;

    for (uint32_t i = 0; i < ATTEMPTS_MAX; i++) {
        const struct attempt *a = &c->fleet.join.attempts[i];
        if (a->node == SELF || a->kind > TARGET_REFERRAL)
            continue;
        *is_running = true;
        bool is_connecting = cold_of(c, a->node)->link_state == LINK_CONNECTING;
        int64_t patience_ms =
            (is_connecting ? CONNECT_PATIENCE_MS : REPLY_PATIENCE_MS) + core_delay_margin_ms(c);
        waits |= !fleet_is_due(c, later(a->started_at + patience_ms, c->pause.pfail_after));
    }
    return waits;
}

static void try_next_seed(struct hs_core *c)
{
    struct join *j = &c->fleet.join;
    const struct hs_seed *s = &j->seeds[j->seed_ix++ % j->seeds_n];

    j->untried_n--;
    if (s->cport == c->conf.cport && strcmp(s->ip, c->conf.announce_ip) == 0) {
        j->is_seed = true;
        return;
    }
    j->results.has_failed[s - j->seeds] = false;
    if (s->cport == 0 || is_listed(c, s))
        j->has_other_seed = true;
    else if (!fleet_attempt_start(c, s, TARGET_SEED))
        j->has_other_seed |= !fleet_has_departed(c, s);
}

/* Hosts that do not answer can use up a round's attempts, so each group starts a round in turn. */
static uint32_t first_seed_ix(struct hs_core *c)
{
    struct join *j = &c->fleet.join;
    uint64_t group = (c->own.process + j->group_ix++) % (j->seeds[j->seeds_n - 1].group + 1U);
    uint32_t before_n = 0, n = 0;

    for (uint32_t i = 0; i < j->seeds_n; i++) {
        before_n += j->seeds[i].group < group;
        n += j->seeds[i].group == group;
    }
    return before_n + hs_prng_below(&c->prng, n);
}

/* A round tries one seed after the other, from a random seed on. */
static void try_seeds(struct hs_core *c)
{
    struct join *j = &c->fleet.join;
    bool is_member = c->own.life == HS_LIFE_MEMBER, is_running = false;

    if (is_member && c->fleet.list.table_at == 0)
        return; /* the table shows which seeds are members */
    j->referrals_n = is_member ? 0 : j->referrals_n;
    if (j->referrals_n == 0 && !fleet_is_due(c, j->seeds_at))
        return;
    if (j->round_at != NEVER && j->seeds_n > 0 && fleet_is_due(c, j->round_at)) {
        j->round_at = NEVER;
        j->has_other_seed = j->is_seed = false;
        j->untried_n = j->seeds_n;
        j->seed_ix = first_seed_ix(c);
    }
    while (j->referrals_n + j->untried_n > 0 && !is_waiting(c, &is_running))
        if (j->referrals_n > 0)
            fleet_attempt_start(c, &j->referrals[--j->referrals_n], TARGET_REFERRAL);
        else
            try_next_seed(c);
    is_waiting(c, &is_running);
    if (j->round_at != NEVER || is_running)
        return;
    /* A running fleet finds its seeds and its former members, but no other new node. */
    bool can_be_found = j->is_seed || c->contacts.n > 0;

    if (j->results.is_only_seed != (j->knows_seeds && !j->has_other_seed && can_be_found)) {
        j->results.is_only_seed = !j->results.is_only_seed;
        core_changed(c);
    }
    j->has_found_itself |= j->is_seed;
    j->round_pause_ms = sooner(later(2 * j->round_pause_ms, FIRST_PAUSE_MS), ISOLATED_PAUSE_MS_MAX);
    j->round_at =
        c->now.mono.ms + fleet_jitter(c, is_member ? member_pause_ms(c) : j->round_pause_ms);
    fleet_is_due(c, j->round_at);
}

/* Returns whether the contact was urgent. Members start at different contacts. */
static bool try_next_contact(struct hs_core *c)
{
    struct contact *next = NULL;

    for (uint32_t i = c->contacts.n; i-- > 0 && next == NULL;)
        if (c->contacts.v[i].is_urgent)
            next = &c->contacts.v[i];
    if (next == NULL)
        next = &c->contacts.v[(c->own.process + c->fleet.join.contact_ix++) % c->contacts.n];
    struct hs_seed target = {.port = next->port, .cport = next->cport};
    bool was_urgent = next->is_urgent;

    memcpy(target.ip, next->ip, HS_IP_LEN);
    next->is_urgent = false;
    fleet_attempt_start(c, &target, TARGET_CONTACT);
    return was_urgent;
}

static void try_contacts(struct hs_core *c)
{
    struct join *j = &c->fleet.join;
    int64_t beat_ms = core_mesh_beat_ms(c);
    bool is_isolated = c->own.life == HS_LIFE_JOINING, is_urgent = false;

    for (uint32_t i = c->contacts.n; i-- > 0 && c->own.life == HS_LIFE_MEMBER;)
        if (core_index_find(c, c->contacts.v[i].id.hex) != NIL16 ||
            c->now.mono.ms - c->contacts.v[i].added_at > CONTACT_MS)
            core_contact_drop(&c->contacts, i);
    for (uint32_t n = 0; n < (is_isolated ? ISOLATED_CONTACTS : 1) && n < c->contacts.n; n++)
        is_urgent = try_next_contact(c);
    if (is_urgent)
        j->contacts_pause_ms = beat_ms;
    else if (is_isolated)
        j->contacts_pause_ms = sooner(2 * j->contacts_pause_ms + beat_ms, CONTACT_PAUSE_MS_MAX);
    else
        j->contacts_pause_ms =
            CONTACT_PAUSE_MS_PER_MEMBER * later(c->fleet.counts[MEMBER_ALIVE] + 1, 3);
    j->contacts_at = c->now.mono.ms + fleet_jitter(c, j->contacts_pause_ms);
}

void fleet_review_join(struct hs_core *c)
{
    struct join *j = &c->fleet.join;

    fleet_review_attempts(c);
    if (core_is_departing(c))
        return;
    if (j->round_at != NEVER) /* the fleet may have shrunk */
        j->round_at = sooner(j->round_at, c->now.mono.ms + 2 * member_pause_ms(c));
    try_seeds(c);
    if (c->contacts.n > 0 && c->now.mono.ms >= j->contacts_at)
        try_contacts(c);
    fleet_start_meets(c);
}
