/* excluded.c - pub/sub on a member that is outside its fleet (enum hs_own_standing).
 *
 * After a leave no message arrives, so the member has no subscribers. Events still occur, and their
 * listeners stay.
 */
#include "commands_int.h"

#define HAS_LEFT "ERR this node has left its fleet"

void commands_publish_excluded(struct session *s, enum hs_cmd_err err)
{
    if (s->erred) /* the session counts only one failure */
        commands_cmdstats_failed_late(s);
    commands_error(
        s, "%s. The message was not published",
        err == HS_CMD_ERR_LEFT
            ? HAS_LEFT
            : "NOFLEET this node has not joined its fleet, and 'hearsayctl status' says why");
}

bool commands_awaits_messages(enum topic_kind kind, const char *name, size_t n)
{
    if (kind == TOPIC_PATTERN)
        return !commands_names_events(&(struct hs_arg){.p = name, .n = n});
    return kind == TOPIC_CHANNEL && !commands_is_event_channel(name, n);
}

bool commands_may_subscribe(struct call *c, enum topic_kind kind)
{
    for (size_t i = 1; i < c->argc && c->view->topo->standing == HS_OWN_LEFT; i++) {
        if (commands_awaits_messages(kind, c->argv[i].p, c->argv[i].n)) {
            commands_error(c->s, HAS_LEFT ", and gets no messages. Restart it to join again");
            return false;
        }
    }
    return true;
}

void commands_close_subscribers(struct reactor *r)
{
    const struct subscription *sub = NULL;

    while ((sub = channels_next_subscription(&r->channels, sub)) != NULL)
        if (commands_awaits_messages(sub->topic->kind, sub->topic->name, sub->topic->n))
            hs_client_kill(*r->admin->conf.net, sub->session->info.conn);
}
