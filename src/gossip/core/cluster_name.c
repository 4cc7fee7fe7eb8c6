/* cluster_name.c - admits or refuses a peer by its cluster name and its kind.
 *
 * Every connection starts with a PING or a MEET, and each such header carries the cluster's name.
 * A named node reads nothing else on a link, and sends no gossip, until a header has passed.
 *
 * The header has a hash of the name. The hash has 31 bits, so two names collide with a chance of 1
 * in 2 billion.
 */
#include "core_int.h"

static bool has_bit(const struct message *m, uint8_t bit)
{
    return (hs_wire_marks(m->view->frame).abilities & bit) != 0;
}

/* Whether the message is a MEET that no node marks as automatic, or answers an operator's MEET. */
static bool is_operators_meet(const struct hs_core *c, const struct link *link,
                              const struct message *m)
{
    if (!link->outbound)
        return m->type == HS_MSG_MEET && !has_bit(m, HS_NAMED_AUTOMATIC);
    return has_flag(c, link->node, HS_NODE_MEET) &&
           past_of(c, link->node)->meet == MEET_BY_OPERATOR;
}

static bool is_of_our_cluster(const struct hs_core *c, const struct message *m)
{
    uint32_t ours = c->conf.cluster_name, theirs = hs_get32(m->view->frame + HS_OFF_CLUSTER_NAME);

    if (ours == 0)
        return theirs == 0 || has_bit(m, HS_NAMED_ADMITS);
    return theirs == ours || (theirs == 0 && c->conf.admits_unnamed && !is_fleet(c));
}

/* A member answers a stranger with the fleet's mark. CLUSTER MEET and the test of a half-open link
 * lack that mark, so the peer's record has the last word (core_fleet_is_foreign()). */
static bool may_be_fleet_member(const struct hs_core *c, const struct link *link,
                                const struct message *m)
{
    if (link->outbound && has_flag(c, link->node, HS_NODE_HANDSHAKE))
        return (m->view->frame[HS_OFF_FLEET] & HS_FLEET_MEMBER) != 0;
    return hs_wire_marks(m->view->frame).mesh == HS_MESH_SPARSE;
}

static enum admission judge_header(struct hs_core *c, const struct link *link,
                                   const struct message *m)
{
    if (!is_of_our_cluster(c, m))
        return REFUSED_NAME;
    if (!is_fleet(c) && is_operators_meet(c, link, m)) {
        core_blacklist_lift(c, m->sender);
        core_meeting_begin(c, m->sender);
    }
    if (c->conf.cluster_name == 0 || hs_wire_id_is_anonymous(m->sender))
        return ADMITTED;
    if (is_fleet(c) && !may_be_fleet_member(c, link, m))
        return REFUSED_KIND;
    if (m->type == HS_MSG_MEET && !has_bit(m, HS_NAMED_AUTOMATIC) && !c->fleet.is_stopping)
        core_life_event(c, LIFE_MEET);
    /* A banned node's PING is answered, so that the node learns of its removal. */
    bool is_banned = core_blacklisted(c, m->sender) && m->type != HS_MSG_PING &&
                     !core_blacklist_is_lifted(c, m->sender, 0);

    if ((c->own.life == HS_LIFE_LEFT && !c->fleet.is_stopping) || is_banned ||
        (has_bit(m, HS_NAMED_AUTOMATIC) && !is_fleet(c) && !core_invitation_accept(c, m)))
        return REFUSED_QUIETLY;
    return ADMITTED;
}

enum admission core_name_admits(struct hs_core *c, struct link *link, const struct message *m)
{
    if (m->type > HS_MSG_MEET)
        return link->is_admitted ? ADMITTED : REFUSED_QUIETLY;
    enum admission admission = judge_header(c, link, m);

    link->process = hs_get32(m->view->frame + HS_OFF_PROCESS);
    link->is_admitted = admission == ADMITTED;
    c->counters[COUNT_other_cluster] += admission == REFUSED_NAME || admission == REFUSED_KIND;
    return admission;
}
