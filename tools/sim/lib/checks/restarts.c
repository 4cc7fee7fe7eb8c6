/* restarts.c - decides which members have to keep a restarting member in their answers.
 *
 * A witness is a host that had to list the member when the restart began. That duty goes on until
 * the grace ends, or until the ordinary promises cover the next process. It holds beside all faults
 * that were in force before. A new fault ends it, unless the announcement has spread and the member
 * is still down: the fault may stop the announcement, or may hit the next process.
 *
 * A witness that starts again keeps its duty if its checkpoint or its peers tell it of the restart.
 * The peers do if all of them are witnesses, and if one peer has a list at all times.
 */
#include "sim_int.h"

#define SPREAD_US SECOND

/* Whether a process that `host` can reach, other than its own, knows of the restart of `member`. */
static bool is_remembered(const struct hs_sim *s, uint32_t host, uint32_t member)
{
    for (uint32_t i = 0; i < s->n; i++) {
        const struct node *n = &s->nodes[i];
        if (i != host && s->answers.is_witness[(size_t)i * s->n + member] && n->running &&
            !n->fleet.is_restarting && n->fleet.waits_since == NEVER && !net_blocked(s, host, i))
            return true;
    }
    return false;
}

void restarts_announced(struct hs_sim *s, uint32_t i,
                        bool (*must_list)(struct hs_sim *s, uint32_t host, uint32_t member))
{
    if (s->answers.hosts == NULL)
        return;
    uint32_t member = reach_member(s, &s->nodes[i].id);
    bool are_all_witnesses = true, has_paused_peer = false;

    for (uint32_t host = 0; host < s->n; host++) {
        bool is_witness = member != HS_NIL && host != i && must_list(s, host, member);

        s->answers.is_witness[(size_t)host * s->n + i] = is_witness;
        has_paused_peer |= s->now <= s->nodes[host].paused_until;
        are_all_witnesses &=
            is_witness || host == i || !s->nodes[host].running || net_blocked(s, host, i);
        if (s->answers.is_witness[(size_t)i * s->n + host] && !is_remembered(s, i, host))
            s->answers.hosts[host].has_only_witnesses = false;
    }
    s->answers.hosts[i].has_only_witnesses = are_all_witnesses;
    s->answers.hosts[i].had_paused_peer = has_paused_peer;
}

/* If the witness was down during the announcement, nobody may have heard the announcement. A member
 * that returns from a pause or a partition then takes the restart for a crash. */
static bool does_checkpoint_suffice(const struct hs_sim *s, uint32_t witness, uint32_t i)
{
    const struct fleet_host *own = &s->nodes[witness].fleet;
    const struct planned_restart *r = &s->nodes[i].fleet.restart;
    bool was_down = own->restart.exited_at < r->announced_at + SPREAD_US;

    return own->knows_since < r->announced_at &&
           !(was_down && (r->troubled_at != 0 || s->answers.hosts[i].had_paused_peer));
}

bool restarts_must_keep(const struct hs_sim *s, uint32_t host, uint32_t member)
{
    const struct answers_member *m = &s->answers.members[member];
    const struct node *n = &s->nodes[m->host];
    const struct planned_restart *r = &n->fleet.restart;
    int64_t grace_ends_at = r->announced_at + GRACE_US;

    if (!s->answers.is_witness[(size_t)host * s->n + m->host] ||
        memcmp(&n->id, &m->id, HS_ID_LEN) != 0)
        return false;
    if (s->nodes[host].fleet.started_at >= r->announced_at &&
        (r->troubled_at != 0 || !s->answers.hosts[m->host].has_only_witnesses) &&
        !does_checkpoint_suffice(s, host, m->host))
        return false;
    if (r->troubled_at != 0)
        return r->exited_at != 0 && r->troubled_at >= r->exited_at + SPREAD_US &&
               r->started_at == 0 && s->now < grace_ends_at;
    bool is_back = r->listed_at != 0 && r->listed_at + SPREAD_US <= grace_ends_at;

    return s->now < (is_back ? r->started_at + WORKS_US : grace_ends_at);
}
