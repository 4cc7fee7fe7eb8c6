/* exclusion.c - decides whether this node is outside its fleet, instead of merely cut off.
 *
 * Silence may end at any moment, and the repair buffer bridges it. A rejection recurs until an
 * operator acts. Only a whole round of the seeds decides, because the next seed may admit the node.
 *
 * An isolated node is rejected after a round in which a seed had other keys or another name. A
 * closed connection, or a reply without a record, must recur in two rounds, and counts only before
 * the first admission or after a removal. For a node without other seeds, the keys of its former
 * members count.
 *
 * A rejection ends with an admission, or when nobody has repeated it for REJECTION_MS.
 */
#include "fleet/fleet_calls.h"

enum { REJECTION_MS = 120000 }; /* outlasts a seed's restart, and a turn through the contacts */

/* Whether the node is the placeholder of a seed, or of a member that a seed has named. */
bool fleet_is_seed_attempt(const struct hs_core *c, uint16_t ix)
{
    const struct attempt *all = c->fleet.join.attempts;

    for (uint32_t i = 0; i < ATTEMPTS_MAX; i++)
        if (ix != SELF && all[i].node == ix)
            return all[i].kind != TARGET_CONTACT;
    return false;
}

static void reject(struct hs_core *c)
{
    if (!c->fleet.join.is_rejected)
        core_changed(c);
    c->fleet.join.is_rejected = true;
    c->fleet.join.rejected_at = c->now.mono.ms;
}

/* The address of a member that has left or failed may belong to any host by now. */
static bool is_at_awaited_address(const struct hs_core *c, uint16_t ix)
{
    struct address address = core_known_address(c, ix);

    for (const struct contact *k = c->contacts.v; k < c->contacts.v + c->contacts.n; k++)
        if (k->is_awaited && k->cport == address.cport && strcmp(k->ip, address.ip) == 0)
            return true;
    return false;
}

static bool was_admitted(const struct fleet *f)
{
    return f->joined_at != 0 && !f->was_removed;
}

/* Whether a member can still admit this node without a seed, because one of the two is in a
 * planned restart. False once a former member has refused this process's TLS handshake. */
static bool awaits_member(const struct fleet *f)
{
    if (f->was_removed || (f->restart.is_rejected && !was_admitted(f)))
        return false;
    return f->counts[MEMBER_RESTARTING] > 0 ||
           (f->restart.is_catching_up && f->counts[MEMBER_ALIVE] + f->counts[MEMBER_SUSPECT] > 0);
}

/* Call before the dial or the attempt at node `ix` ends. A proxy closes connections in a partition
 * too, so a member that has been admitted needs certain evidence, or its own removal. */
void core_fleet_rejected(struct hs_core *c, uint16_t ix, enum rejection rejection)
{
    struct fleet *f = &c->fleet;

    if (c->own.life != HS_LIFE_JOINING || (was_admitted(f) && rejection != REJECTION_CERTAIN))
        return;
    bool has_other_seeds = c->conf.has_seeds && !f->join.results.is_only_seed;

    if (fleet_is_seed_attempt(c, ix)) {
        f->join.rejection = rejection > f->join.rejection ? rejection : f->join.rejection;
        f->join.rejections_n++;
    } else if (!has_other_seeds && !was_admitted(f) && !awaits_member(f) &&
               rejection == REJECTION_CERTAIN && is_at_awaited_address(c, ix)) {
        reject(c); /* the former members stand in for the seeds */
    }
}

static bool is_at_seed(const struct join *j, const struct attempt *a)
{
    for (const struct hs_seed *s = j->seeds; s < j->seeds + j->seeds_n; s++)
        if (s->cport == a->target.cport && strcmp(s->ip, a->target.ip) == 0)
            return true;
    return false;
}

/* Whether a former member may still admit this new process. A round does not wait for the attempts
 * at contacts, and it skips a seed that is being tried as a contact. */
static bool awaits_contact(const struct hs_core *c)
{
    const struct join *j = &c->fleet.join;

    if (c->fleet.joined_at != 0 || c->now.mono.ms - c->state.started_at >= c->conf.node_timeout_ms)
        return false;
    for (const struct attempt *a = j->attempts; a < j->attempts + ATTEMPTS_MAX; a++)
        if (a->node != SELF && (is_at_seed(j, a) || is_at_awaited_address(c, a->node)))
            return true;
    return false;
}

/* A stale seed may belong to another fleet, so it takes most seeds to reject an admitted member. */
static bool are_enough(const struct fleet *f)
{
    return !awaits_member(f) &&
           (!was_admitted(f) || 2 * f->join.rejections_n + f->join.is_seed > f->join.seeds_n);
}

/* Call at the end of a round. A seed that is stopping closes a connection too, but not twice. */
void fleet_judge_round(struct hs_core *c)
{
    struct join *j = &c->fleet.join;
    bool is_turned_away = j->rejection != REJECTION_NONE && are_enough(&c->fleet) &&
                          !awaits_contact(c) && c->own.life == HS_LIFE_JOINING;

    if (is_turned_away && (j->rejection == REJECTION_CERTAIN || j->was_turned_away))
        reject(c);
    j->was_turned_away = is_turned_away;
    j->rejection = REJECTION_NONE;
    j->rejections_n = 0;
}

/* A silent seed prolongs a round, so a round that is under way may still repeat the rejection. */
void fleet_review_exclusion(struct hs_core *c)
{
    struct join *j = &c->fleet.join;

    if (j->is_rejected && j->round_at != NEVER && fleet_is_due(c, j->rejected_at + REJECTION_MS)) {
        j->is_rejected = false;
        core_changed(c);
    }
}

enum hs_exclusion hs_core_exclusion(const struct hs_core *c)
{
    if (!is_fleet(c) || c->fleet.is_stopping)
        return HS_INCLUDED;
    if (c->own.life == HS_LIFE_LEFT) /* without seeds, a reset gives a new fleet of one */
        return c->fleet.is_reset && !c->conf.has_seeds ? HS_INCLUDED : HS_EXCLUDED_LEFT;
    return c->fleet.join.is_rejected ? HS_EXCLUDED_REJECTED : HS_INCLUDED;
}
