/* recv_tags.c - how this node learns the tags of other members.
 *
 * An overlay member's tags are a part of its record. A direct member's headers carry only a stamp,
 * which changes with its tags. A node that sees a new stamp asks for the tags in a PING, and gets
 * them in the PONG. Heartbeats therefore do not grow, and servers that never ask never get tags.
 * All answers arrive on the asker's own connection, so an older answer cannot follow a newer one.
 */
#include "core_int.h"

/* The message's tags, or NULL if it has none. Malformed tags count as an empty set. */
static const char *tags_in(struct hs_core *c, const struct message *m)
{
    struct hs_ext ext;

    for (uint32_t off = m->view->ext_off; hs_wire_ext_next(m->view, &off, &ext);) {
        if (ext.type != HS_EXT_TAGS)
            continue;
        if (hs_tags_valid((const char *)ext.data, ext.len))
            return (const char *)ext.data;
        COUNT(c, tags_refused);
        return "";
    }
    return NULL;
}

void core_tags_read_record(struct hs_core *c, uint16_t ix, const struct message *m)
{
    const char *text = tags_in(c, m);

    core_tags_store(c, ix, text == NULL ? "" : text, 0);
    if (c->cold[ix].link_state == LINK_UP) /* the member may become direct again */
        c->links[c->cold[ix].outbound.ix].asked_stamp = 0;
}

/* Requests the tags once per stamp and link. A new link's first PONG triggers a retry. */
static void ask(struct hs_core *c, uint16_t ix, uint32_t stamp)
{
    const struct cold *n = &c->cold[ix];

    if (n->link_state != LINK_UP || c->links[n->outbound.ix].asked_stamp == stamp ||
        is_overlay(c, ix) || !core_can_ping(c))
        return;
    c->links[n->outbound.ix].asked_stamp = stamp;
    COUNT(c, tags_asked);
    core_ping_for_tags(c, ix);
}

/* Stores or requests the tags of a member without a mesh record, after its PING, PONG or MEET. */
void core_tags_read_header(struct hs_core *c, struct hs_link l, uint16_t ix,
                           const struct message *m)
{
    const struct link *link = core_link(c, l);
    uint32_t stamp = hs_get32(m->view->frame + HS_OFF_TAGS_STAMP) & HS_STAMP_MAX;
    bool is_answer = link != NULL && link->outbound && m->type == HS_MSG_PONG;

    if (stamp != 0 && stamp == core_tags_stamp(c, ix))
        return;
    const char *text = !is_answer ? NULL : stamp == 0 ? "" : tags_in(c, m);

    if (text != NULL)
        core_tags_store(c, ix, text, stamp);
    else if (stamp != 0)
        ask(c, ix, stamp);
}
