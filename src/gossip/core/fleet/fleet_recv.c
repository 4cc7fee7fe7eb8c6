/* fleet_recv.c - admits the sender of a frame, and dispatches the frame by type.
 *
 * A link starts with a hello (hello.c). All later frames belong to the overlay.
 */
#include "fleet/fleet_calls.h"

/* A member answers a stranger with the fleet's mark. In 2.0.0, some requests lack that mark, so the
 * peer's record has the last word (recv_items.c). */
static bool may_be_member(const struct hs_core *c, const struct link *link, const struct message *m)
{
    if (m->view->frame[HS_OFF_MODE] == HS_MODE_MONITOR)
        return false;
    if (link->outbound && is_join_attempt(c, link->node))
        return (m->view->frame[HS_OFF_FLEET] & HS_FLEET_MEMBER) != 0;
    return hs_wire_marks(m->view->frame).mesh == HS_MESH_SPARSE;
}

static enum admission judge_header(struct hs_core *c, const struct link *link,
                                   const struct message *m)
{
    if (hs_get32(m->view->frame + HS_OFF_CLUSTER_NAME) != c->conf.cluster_name)
        return REFUSED_NAME;
    if (!may_be_member(c, link, m))
        return REFUSED_KIND;
    if (c->fleet.is_stopping)
        return core_is_banned(c, m) ? REFUSED_QUIETLY : ADMITTED;
    if (m->type == HS_MSG_MEET && !core_has_ability(m, HS_NAMED_AUTOMATIC))
        core_life_event(c, LIFE_MEET);
    return c->own.life == HS_LIFE_LEFT || core_is_banned(c, m) ? REFUSED_QUIETLY : ADMITTED;
}

static bool admits(struct hs_core *c, struct hs_link l, const struct message *m)
{
    struct link *link = core_link(c, l);
    enum admission admission = judge_header(c, link, m);

    core_admit(c, link, m, admission);
    if (admission == ADMITTED)
        return true;
    if (link->outbound && is_join_attempt(c, link->node))
        core_fleet_attempt_failed(c, link->node, HS_DIAL_REFUSED);
    else if (link->outbound)
        core_fleet_wrong_id(c, link->node, m);
    else if (admission == REFUSED_NAME && core_tells_name(m))
        fleet_answer_outsider(c, l, m);
    return false;
}

/* `join` asks like this who runs at an address. The probe may come over loopback, so it must not
 * set this node's address. */
static bool is_probe(const struct hs_core *c, const struct link *link, const struct message *m)
{
    return m->type == HS_MSG_PING && !link->outbound && hs_wire_id_is_anonymous(m->sender) &&
           !may_be_member(c, link, m) &&
           hs_get32(m->view->frame + HS_OFF_CLUSTER_NAME) == c->conf.cluster_name;
}

/* A node that joins is no stranger, unless it is banned or has this node's ID. */
static bool is_joiner(struct hs_core *c, const struct link *link, const struct message *m)
{
    bool has_own_id = memcmp(m->sender, c->hot[SELF].id.hex, HS_ID_LEN) == 0;

    return !core_blacklisted(c, m->sender) && (!has_own_id || link->process == c->own.process);
}

static void recv_hello(struct hs_core *c, struct hs_link l, const struct message *m)
{
    const struct link *link = core_link(c, l);

    if (is_probe(c, link, m)) {
        fleet_answer_outsider(c, l, m);
        return;
    }
    if (!admits(c, l, m))
        return;
    uint16_t ix = core_sender_of(c, l, m);

    if (ix != NIL16) {
        edit_cold(c, ix)->data_received[link->outbound] = c->now.mono.ms;
        core_reconnect_now(c, ix);
    } else if (!is_joiner(c, link, m)) {
        core_stranger(c, l, m);
    }
    core_fleet_read_hello(c, l, ix != NIL16 && core_fleet_covers(c, ix) ? ix : NIL16, m);
}

static void recv_overlay(struct hs_core *c, const struct hs_event *ev, const struct message *m)
{
    uint16_t ix = core_sender_of(c, ev->recv.link, m);

    if (m->type == HS_MSG_MESH && (ix == NIL16 || core_link(c, ev->recv.link)->node != ix))
        ix = fleet_recv_introduction(c, ev);
    if (core_link(c, ev->recv.link) != NULL && core_recv_overlay(c, ix, ev))
        fleet_recv_mesh(c, ix, ev);
}

void fleet_recv(struct hs_core *c, const struct hs_event *ev)
{
    struct message m;

    if (!core_open_frame(c, ev, &m))
        return;
    const struct link *link = core_link(c, ev->recv.link);
    bool is_light = (m.view->marks & HS_VIEW_LIGHT) != 0;

    if (core_has_wrong_id(c, link, &m))
        core_fleet_wrong_id(c, link->node, &m);
    else if (!is_light && m.type <= HS_MSG_MEET)
        recv_hello(c, ev->recv.link, &m);
    else if (link->is_admitted && is_light && hs_wire_is_overlay(m.type))
        recv_overlay(c, ev, &m);
    else if (link->is_admitted)
        COUNT(c, unknown_type);
}
