/* restarts.c - decides which members have to keep a restarting member in their answers.
 *
 * A witness is a host that had to list the member when the restart began. That duty goes on until
 * the grace ends, or until the ordinary promises cover the next process. It holds beside all faults
 * that were in force before. A new fault ends it, unless the announcement has spread and the member
 * is still down: the fault may stop the announcement, or may hit the next process.
 *
 * A witness's own planned restart does not end its duty. If the witness was down during the
 * announcement, nobody may have heard it. A member that returns from a pause or a partition then
 * takes the restart for a crash, so that duty needs a fleet without such members.
 */
#include "sim_int.h"

#define SPREAD_US SECOND

void restarts_announced(struct hs_sim *s, uint32_t i,
                        bool (*must_list)(struct hs_sim *s, uint32_t host, uint32_t member))
{
    if (s->answers.hosts == NULL)
        return;
    uint32_t member = reach_member(s, &s->nodes[i].id);

    s->answers.hosts[i].had_paused_peer = false;
    for (uint32_t host = 0; host < s->n; host++) {
        s->answers.hosts[i].had_paused_peer |= s->now <= s->nodes[host].paused_until;
        s->answers.is_witness[(size_t)host * s->n + i] =
            member != HS_NIL && host != i && must_list(s, host, member);
    }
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
    const struct fleet_host *own = &s->nodes[host].fleet;
    bool was_down =
        own->started_at >= r->announced_at && own->restart.exited_at < r->announced_at + SPREAD_US;

    if (own->knows_since >= r->announced_at ||
        (was_down && (r->troubled_at != 0 || s->answers.hosts[m->host].had_paused_peer)))
        return false;
    if (r->troubled_at != 0)
        return r->exited_at != 0 && r->troubled_at >= r->exited_at + SPREAD_US &&
               r->started_at == 0 && s->now < grace_ends_at;
    bool is_back = r->listed_at != 0 && r->listed_at + SPREAD_US <= grace_ends_at;

    return s->now < (is_back ? r->started_at + WORKS_US : grace_ends_at);
}
