/* census.c - compares each silence with the members that were reachable when it began (rule 6).
 *
 * Those members are the trusted members, and the members that have fallen silent with the suspect
 * or after it. Earlier losses do not count: they may never return.
 */
#include "fleet/fleet_calls.h"

enum {
    TOGETHER_TIMEOUTS = 2, /* a node finds the hosts of one loss within this time */
    RECOVERY_TIMEOUTS = 2, /* after a partition, links need this long to return */
};

/* Counts silent members from the newest loss backwards. */
struct count {
    uint32_t next; /* the suspects from this place on are counted */
    uint32_t silent_n;
};

static uint32_t count_from(const struct hs_core *c, struct count *n, int64_t from)
{
    const struct fleet *f = &c->fleet;

    while (n->next > 0 && past_of(c, f->suspects[n->next - 1])->lost_at >= from)
        n->silent_n += !f->members[f->suspects[--n->next]].is_gone;
    return n->silent_n;
}

/* Extends the count to the members that were lost with or after a loss at that time. */
static uint32_t count_since(const struct hs_core *c, struct count *n, int64_t lost_at)
{
    return count_from(c, n, lost_at - TOGETHER_TIMEOUTS * (int64_t)c->conf.node_timeout_ms);
}

/* Includes this node. */
uint32_t fleet_trusted_n(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;
    uint32_t n = 1 + f->counts[MEMBER_ALIVE] + f->counts[MEMBER_UNSTABLE];

    for (uint32_t i = 0; f->counts[MEMBER_UNSTABLE] > 0 && i < f->suspects_n; i++)
        n -= f->members[f->suspects[i]].state == MEMBER_UNSTABLE;
    return n;
}

/* Two reports are enough only if no third member could report. SELF stands for a new suspect. */
uint32_t fleet_quorum(const struct hs_core *c, uint16_t suspect)
{
    const struct fleet *f = &c->fleet;

    if (f->counts[MEMBER_ALIVE] + 1 >= QUORUM)
        return QUORUM;
    int64_t lost_at = suspect != SELF ? past_of(c, suspect)->lost_at : c->now.mono.ms;
    uint32_t silent_n = count_since(c, &(struct count){.next = f->suspects_n}, lost_at);
    bool is_silent = suspect != SELF && !f->members[suspect].is_gone;

    return fleet_trusted_n(c) + silent_n - is_silent < QUORUM ? QUORUM - 1 : QUORUM;
}

/* Most of these suspicions are refuted, above all those that have crossed a healed partition. */
static uint32_t count_fresh(const struct hs_core *c)
{
    struct count n = {.next = c->fleet.suspects_n};

    return count_from(c, &n, c->now.mono.ms - core_mesh_beat_ms(c));
}

/* Bad health explains only the silences that began with it or during it. */
static bool is_explained_by_health(const struct hs_core *c, const struct past *p)
{
    return c->fleet.health.is_unhealthy &&
           c->now.mono.ms < later(p->keeps_until, p->suspect_at + c->conf.node_timeout_ms);
}

/* Marks the suspects that are part of a split, and those whose silence may be this node's fault. */
void fleet_take_census(struct hs_core *c)
{
    struct fleet *f = &c->fleet;
    struct count n = {.next = f->suspects_n};
    int64_t now = c->now.mono.ms, timeout_ms = c->conf.node_timeout_ms;
    uint32_t trusted_n = fleet_trusted_n(c), fresh_n = count_fresh(c);

    for (uint32_t i = f->suspects_n; i-- > 0;) {
        struct past *p = edit_past(c, f->suspects[i]);
        uint32_t silent_n = count_since(c, &n, p->lost_at);
        if (silent_n >= trusted_n)
            p->split_at = now;
        if (silent_n - fresh_n > trusted_n + fresh_n)
            p->keeps_until = now + RECOVERY_TIMEOUTS * timeout_ms;
        else if (is_explained_by_health(c, p) &&
                 silent_n + trusted_n > 2) /* a pair has no majority */
            p->keeps_until = later(p->keeps_until, now + timeout_ms);
    }
    f->is_split = n.silent_n >= trusted_n;
    bool doubts_reach = c->own.hold_s != 0 && n.silent_n > 0;

    if (doubts_reach != f->doubts_reach)
        core_changed(c);
    f->doubts_reach = doubts_reach;
}

/* The suspect's silence is not reported before this time. */
int64_t fleet_reports_at(const struct hs_core *c, uint16_t ix)
{
    int64_t split_at = past_of(c, ix)->split_at;

    return split_at != 0 ? split_at + c->conf.node_timeout_ms : 0;
}
