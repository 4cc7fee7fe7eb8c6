/* admission.c - admits or refuses a peer by its cluster name and its kind.
 *
 * Every connection starts with a PING or a MEET, and each such header carries the cluster's name.
 * The header has a hash of the name. The hash has 31 bits, so two names collide with a chance of 1
 * in 2 billion.
 */
#include "cluster/calls.h"

/* After CLUSTER RESET, a named node stays out of its cluster until an operator's MEET. */
void cluster_keep_out(struct hs_core *c, bool stays_out)
{
    if (c->conf.cluster_name == 0 || stays_out == core_is_departing(c))
        return;
    c->own.life = stays_out ? HS_LIFE_LEFT : HS_LIFE_JOINING;
    if (!stays_out) {
        c->mesh.must_refute = true;
        c->mesh.own_at = c->now.mono.ms;
    }
    core_node_changed(c, SELF);
}

/* Whether the message is a MEET that no node marks as automatic, or answers an operator's MEET. */
static bool is_operators_meet(const struct hs_core *c, const struct link *link,
                              const struct message *m)
{
    if (!link->outbound)
        return m->type == HS_MSG_MEET && !core_has_ability(m, HS_NAMED_AUTOMATIC);
    return has_flag(c, link->node, HS_NODE_MEET) &&
           past_of(c, link->node)->meet == MEET_BY_OPERATOR;
}

static bool is_of_our_cluster(const struct hs_core *c, const struct message *m)
{
    uint32_t ours = c->conf.cluster_name, theirs = hs_get32(m->view->frame + HS_OFF_CLUSTER_NAME);

    if (ours == 0)
        return theirs == 0 || core_has_ability(m, HS_NAMED_ADMITS);
    return theirs == ours || (theirs == 0 && c->conf.admits_unnamed);
}

enum admission cluster_judge_header(struct hs_core *c, const struct link *link,
                                    const struct message *m)
{
    const uint8_t *frame = m->view->frame;
    bool is_automatic = core_has_ability(m, HS_NAMED_AUTOMATIC);

    if (!is_of_our_cluster(c, m))
        return REFUSED_NAME;
    if (hs_get32(frame + HS_OFF_CLUSTER_NAME) != 0 && (frame[HS_OFF_FLEET] & HS_FLEET_MEMBER) != 0)
        return REFUSED_KIND;
    if (is_operators_meet(c, link, m)) {
        core_blacklist_lift(c, m->sender);
        core_meeting_begin(c, m->sender);
    }
    if (c->conf.cluster_name == 0 || hs_wire_id_is_anonymous(m->sender))
        return ADMITTED;
    if (m->type == HS_MSG_MEET && !is_automatic)
        cluster_keep_out(c, false);
    if (core_is_departing(c) || core_is_banned(c, m) ||
        (is_automatic && !core_invitation_accept(c, m)))
        return REFUSED_QUIETLY;
    return ADMITTED;
}
