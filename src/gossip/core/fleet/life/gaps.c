/* gaps.c - finds the times in which this member's subscribers may have lost messages.
 *
 * The trees count a loss when they learn a later position. No such position may ever come from a
 * publisher that is lost, or across a partition. The life cycle reports those times without a
 * count.
 *
 * In a fleet, an incarnation's low 16 bits name its process. A stream is open until that process
 * writes its final record. A possible loss is reported in these cases:
 * - A publisher fails: a member with an open stream leaves the answers, as `fail` or after a
 *   silence without a verdict. A stream that arrives after the verdict counts too.
 * - A publisher returns. The first message of a process saves hearsayStream with the count 0, and a
 *   stop that the fleet has heard replaces that mark. The next process's record says which of the
 *   two it has found. If it has found neither, each member checks for an open stream.
 * - This member is cut off or unjoined (own_standing.c).
 * - Two sides meet again: the first member returns that this node has reaped while it was cut off
 *   or stalled.
 */
#include "fleet/fleet_calls.h"

/* Call after each change of a member's state. A pair has no verdicts, so a silence counts too. */
void fleet_gaps_state(struct hs_core *c, uint16_t ix, enum member_state old)
{
    enum member_state state = c->fleet.members[ix].state;
    bool is_lost = state == MEMBER_FAILED || state == MEMBER_SILENT;

    if (is_lost || !member_may_be_listed(old))
        core_tree_publisher_absent(c, ix, member_may_be_listed(state));
    if (is_lost && member_may_be_listed(old) && core_tree_has_open_stream(c, ix))
        core_tree_may_have_missed(c, ix);
}

/* A final record can be overtaken, so the next process's word counts first. 1.10.0 says nothing,
 * and neither does a process without its nodes.conf. */
static bool follows_open_stream(const struct hs_core *c, uint16_t ix,
                                const struct hs_life_ext *life)
{
    if (life->predecessor == HS_PREDECESSOR_UNKNOWN)
        return core_tree_has_open_stream(c, ix);
    return life->predecessor == HS_PREDECESSOR_INTERRUPTED && core_list_is_complete(c);
}

/* Call before a member's new record is applied. A publisher behind a partition keeps acknowledging
 * messages after its verdict, so its return is reported as well. The first table after this node's
 * own start shows only what happened before it had subscribers. */
void fleet_gaps_record(struct hs_core *c, uint16_t ix, const struct hs_life_ext *life)
{
    struct fleet *f = &c->fleet;

    if (f->was_apart && f->members[ix].state == MEMBER_UNKNOWN &&
        core_is_contact(c, (const uint8_t *)c->hot[ix].id.hex)) {
        f->was_apart = false;
        core_tree_may_have_missed(c, NIL16);
    }
    if (life->process != c->mesh.entries[ix].process && !f->restart.is_catching_up &&
        follows_open_stream(c, ix, life))
        core_tree_may_have_missed(c, ix);
}
