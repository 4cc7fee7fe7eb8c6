/* recv_tags.c - how this node learns the tags of other members.
 *
 * An overlay member's tags are a part of its record. A direct member's headers carry only a stamp,
 * which changes with its tags. A node that sees a new stamp asks for the tags in a PING, and gets
 * them in the PONG. Heartbeats therefore do not grow, and servers that never ask never get tags.
 * All answers arrive on the asker's own connection, so an older answer cannot follow a newer one.
 */
#include "cluster/calls.h"

/* `data` has n bytes: valid tags, and any services. */
static void store(struct hs_core *c, uint16_t ix, const char *data, uint32_t n, uint32_t stamp)
{
    core_tags_store(c, ix, data, stamp);
    core_services_read(c, ix, data + core_tags_size(c, ix), n - core_tags_size(c, ix));
}

/* False if the message has no tags. Malformed tags count as an empty set. */
static bool read_extension(struct hs_core *c, uint16_t ix, const struct message *m, uint32_t stamp)
{
    struct hs_ext ext;

    for (uint32_t off = m->view->ext_off; hs_wire_ext_next(m->view, &off, &ext);) {
        if (ext.type != HS_EXT_TAGS)
            continue;
        if (hs_tags_valid((const char *)ext.data, ext.len)) {
            store(c, ix, (const char *)ext.data, ext.len, stamp);
        } else {
            COUNT(c, tags_refused);
            store(c, ix, "", 1, stamp);
        }
        return true;
    }
    return false;
}

void core_tags_read_record(struct hs_core *c, uint16_t ix, const struct message *m)
{
    if (!core_texts_are_in_record(c, ix) && !read_extension(c, ix, m, 0))
        store(c, ix, "", 1, 0);
    if (cold_of(c, ix)->link_state == LINK_UP) /* the member may become direct again */
        c->links[cold_of(c, ix)->outbound.ix].asked_stamp = 0;
}

/* Requests the tags once per stamp and link. A new link's first PONG triggers a retry. */
static void ask(struct hs_core *c, uint16_t ix, uint32_t stamp)
{
    const struct cold *n = cold_of(c, ix);

    if (n->link_state != LINK_UP || c->links[n->outbound.ix].asked_stamp == stamp ||
        is_overlay(c, ix) || !core_can_ping(c))
        return;
    c->links[n->outbound.ix].asked_stamp = stamp;
    c->links[n->outbound.ix].is_hearsay = true; /* the stamp shows it; a folded PING cannot ask */
    COUNT(c, tags_asked);
    core_ping_for_tags(c, ix);
}

/* Stores or requests the tags of a member without a mesh record, after its PING, PONG or MEET. */
void core_tags_read_header(struct hs_core *c, struct hs_link l, uint16_t ix,
                           const struct message *m)
{
    const struct link *link = core_link(c, l);
    uint32_t stamp = hs_wire_marks(m->view->frame).tags_stamp & HS_STAMP_MAX;
    bool is_answer = link != NULL && link->outbound && m->type == HS_MSG_PONG;

    if (stamp != 0 && stamp == core_tags_stamp(c, ix))
        return;
    if (stamp == 0 && is_answer)
        store(c, ix, "", 1, 0);
    else if (stamp != 0 && !(is_answer && read_extension(c, ix, m, stamp)))
        ask(c, ix, stamp);
}
