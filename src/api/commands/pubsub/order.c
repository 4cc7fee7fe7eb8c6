/* order.c - makes a session's changes of subscriptions wait for their position in the delivery log.
 *
 * The rule: a subscription gets every message between its two confirmations, and none afterwards.
 * That also holds across connections, although each reactor reads the log at its own pace. A change
 * therefore waits until its reactor has delivered all that the log had when the command arrived.
 * The change then runs between two series, which channels.c asserts. An idle node never waits.
 */
#include "commands_int.h"

struct hs_log_positions commands_order_positions(const struct reactor *r)
{
    return hs_net_log_positions(*r->admin->conf.net, (uint32_t)(r - r->admin->reactors));
}

static bool may_change_subscriptions(const struct session *s, const struct hs_arg *name)
{
    const struct commands_cmd *cmd = commands_find(name);

    return cmd != NULL && s->authenticated &&
           ((cmd->flags & SUBSCRIBES) != 0 ||
            ((cmd->flags & MAY_UNSUBSCRIBE) != 0 && commands_is_subscriber(s)));
}

static void join_line(struct session_line *line, struct session *s)
{
    struct session *before = TAILQ_LAST(line, session_line);

    while (before != NULL && !hs_position_has_reached(s->place.position, before->place.position))
        before = TAILQ_PREV(before, session_line, place.in_line);
    if (before == NULL)
        TAILQ_INSERT_HEAD(line, s, place.in_line);
    else
        TAILQ_INSERT_AFTER(line, before, s, place.in_line);
    s->place.state = PLACE_WAITS;
}

bool commands_order_holds(struct session *s, const struct hs_arg *name)
{
    struct place *p = &s->place;

    if (p->state == PLACE_IS_DUE) {
        p->state = PLACE_NONE;
        return false;
    }
    struct hs_log_positions at = commands_order_positions(s->reactor);

    if (at.reached == at.end || !may_change_subscriptions(s, name))
        return false;
    if (p->fed_n - (s->parser.len - s->parser.cmd) > p->covered_n) {
        p->covered_n = p->fed_n;
        p->position = at.end;
    }
    if (hs_position_has_reached(at.reached, p->position) &&
        !channels_are_amid(&s->reactor->channels))
        return false;
    join_line(&s->reactor->order.line, s);
    return true;
}

void commands_order_forget(struct session *s)
{
    if (s->place.state == PLACE_WAITS)
        TAILQ_REMOVE(&s->reactor->order.line, s, place.in_line);
    s->place.state = PLACE_NONE;
}
