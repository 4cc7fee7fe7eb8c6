/* slotless.c - FAIL in a cluster without slots (docs/internals/mesh.md).
 *
 * Such a cluster has no voters, and its verdicts start no failover. Every member therefore reports
 * its own failed probes, and a few reports make a verdict. Reports travel as they do among voters.
 */
#include "cluster/calls.h"

enum {
    CONFIRMATIONS = 3,     /* reports for FAIL; two members may share a bad path or host */
    CONFIRMATIONS_MIN = 2, /* reports for FAIL if only two members answer */
    PROBERS = 5,           /* probers per suspect in the sparse mesh; two may be slow */
    LATE_PART = 4,         /* a member is silent if its reply takes 1/4 of the node timeout */
    RECOVERY_TIMEOUTS = 2, /* node timeouts: 1 for a connection attempt, 1/2 for backoff */
    SURVEY_NODES = 256,    /* the survey interval grows by a tick per this many members */
};

/* Records whether the sender's header has HS_ABLE_SLOTLESS. */
void core_slotless_header(struct hs_core *c, uint16_t ix, const struct message *m)
{
    bool is_marked = (hs_wire_marks(m->view->frame).abilities & HS_ABLE_SLOTLESS) != 0;

    if (is_slotless(c) && cold_of(c, ix)->needs_voters == is_marked)
        core_changed(c);
    edit_cold(c, ix)->confirms = is_marked;
    edit_cold(c, ix)->needs_voters = !is_marked;
}

bool core_is_silent(const struct hs_core *c, uint16_t ix)
{
    int64_t pinged_at = c->hot[ix].ping_sent;

    if (is_overlay(c, ix))
        return !core_mesh_is_alive(c, ix) || c->mesh.entries[ix].is_unanswered;
    return has_flag(c, ix, HS_NODE_PFAIL) ||
           (pinged_at != 0 && c->now.mono.ms - pinged_at > c->conf.node_timeout_ms / LATE_PART);
}

struct census {
    uint32_t answering_n, silent_n;
    uint32_t reporters_n; /* answering members whose reports count */
    bool needs_voters;    /* some member does not follow the slotless rule */
};

/* Members that are FAIL or refuse connections count as neither answering nor silent. */
static struct census take_census(const struct hs_core *c)
{
    struct census n = {0};

    for (uint32_t i = 0; i < c->members.n; i++) {
        uint16_t ix = c->members.nodes[i];
        if (has_flag(c, ix, HS_NODE_FAIL))
            continue;
        n.needs_voters = n.needs_voters || !core_slotless_covers(c, ix);
        if (core_is_refused(c, ix))
            continue;
        bool answers = ix == SELF || !core_is_silent(c, ix);
        n.answering_n += answers;
        n.silent_n += !answers;
        n.reporters_n += answers && core_slotless_covers(c, ix);
    }
    return n;
}

static uint32_t quorum_of(const struct census *n)
{
    return n->reporters_n < CONFIRMATIONS ? CONFIRMATIONS_MIN : CONFIRMATIONS;
}

/* If half of the members are silent, this node may itself be partitioned. It then declares no
 * silent member FAIL until its links have had time to recover. */
void core_slotless_survey(struct hs_core *c)
{
    struct slotless *s = &c->slotless;
    int64_t now = c->now.mono.ms;

    if (!is_slotless(c) || c->cache.pfail_n == 0 || now < s->survey_at)
        return;
    struct census n = take_census(c);

    s->survey_at = now + (int64_t)TICK_MS * (1 + c->members.n / SURVEY_NODES);
    s->quorum = quorum_of(&n);
    if (n.silent_n >= n.answering_n)
        s->cut_off_until = s->survey_at + RECOVERY_TIMEOUTS * (int64_t)c->conf.node_timeout_ms;
    if (n.silent_n > n.answering_n)
        s->keeps_until = s->cut_off_until;
}

/* How many of the members that precede this node in ID order it must probe when suspected. */
static uint32_t count_probed(const struct hs_core *c, uint32_t own_rank)
{
    uint32_t n = 1;

    for (uint32_t alive_n = 0; n < c->members.n; n++) {
        uint16_t ix = c->members.nodes[(own_rank + c->members.n - n) % c->members.n];
        alive_n += is_overlay(c, ix) && core_mesh_is_alive(c, ix);
        if (alive_n == PROBERS)
            break;
    }
    return n;
}

/* A suspect in the overlay is probed by the living members that follow it in the order of IDs, so
 * its failure costs a few connections in a cluster of any size. */
bool core_slotless_probes(const struct hs_core *c, uint16_t ix, struct review *r)
{
    if (!is_slotless(c))
        return false;
    if (r->probed_n == 0)
        r->probed_n = count_probed(c, r->own_rank);
    return (r->own_rank + c->members.n - core_member_rank(c, ix)) % c->members.n <= r->probed_n;
}

void core_slotless_show(const struct hs_core *c, struct hs_topo *t)
{
    struct census n = is_slotless(c) ? take_census(c) : (struct census){0};

    t->expects_slots = n.needs_voters;
    t->confirmations = is_slotless(c) ? quorum_of(&n) : 0;
}
