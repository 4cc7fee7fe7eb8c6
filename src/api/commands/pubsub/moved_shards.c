/* moved_shards.c - ends the subscriptions to shard channels whose slot has moved away.
 *
 * The subscribers first get the messages that the delivery log had at the time of the move.
 */
#include "commands_int.h"

/* Ends one subscription, and tells its client, who is in no call of its own. */
static void end_shard(struct hs_commands *a, struct subscription *sub)
{
    struct session *s = sub->session;
    struct hs_buffer text = {0};
    struct hs_resp_sink out = commands_text_sink(&text, s->sink.proto);
    hs_resp_push(&out, 3);
    hs_resp_bulk_str(&out, "sunsubscribe");
    hs_resp_bulk(&out, sub->topic->name, sub->topic->n);
    commands_unsubscribe(s, sub);
    hs_resp_int(&out, s->listening.kinds[TOPIC_SHARD].n);
    if (!text.failed)
        hs_client_push(*a->conf.net, s->info.conn, text.p, text.n);
    hs_buffer_free(&text);
}

static void await_position(struct notice *n, uint32_t position)
{
    if (!n->waits || hs_position_has_reached(n->position, position))
        *n = (struct notice){true, position};
}

void commands_moved_shards_end(struct reactor *r, uint32_t reached)
{
    struct notice *first = &r->order.moved_shard;

    if (!first->waits || !hs_position_has_reached(reached, first->position))
        return;
    first->waits = false;
    for (struct topic *next, *t = r->channels.kinds[TOPIC_SHARD].first; t != NULL; t = next) {
        next = t->next;
        if (!t->has_moved)
            continue;
        if (!hs_position_has_reached(reached, t->moved_at)) {
            await_position(first, t->moved_at);
            continue;
        }
        /* With its last subscription the topic is gone. */
        for (uint32_t left = t->listeners_n; left > 0; left--)
            end_shard(r->admin, t->first);
    }
}

static void mark_moved(struct reactor *r, const struct hs_topo *topo)
{
    for (struct topic *t = r->channels.kinds[TOPIC_SHARD].first; t != NULL; t = t->next) {
        uint16_t owner = topo->owner[commands_key_slot(t->name, t->n)];
        if (t->has_moved || owner == 0 || (owner != HS_TOPO_NONE && owner == topo->nodes[0].master))
            continue;
        t->has_moved = true;
        t->moved_at = commands_order_positions(r).end;
        await_position(&r->order.moved_shard, t->moved_at);
    }
}

void commands_changed(void *ctx, uint32_t reactor)
{
    struct hs_commands *a = ctx;
    struct reactor *r = &a->reactors[reactor];
    const struct hs_published *view = hs_snapshot_begin(a->conf.snapshot, reactor);
    r->has_new_snapshot = true;
    if (view != NULL && view->topo->version != r->slots_seen) {
        r->slots_seen = view->topo->version;
        mark_moved(r, view->topo);
    }
    if (view != NULL && view->topo->standing == HS_OWN_LEFT)
        commands_close_subscribers(r);
    hs_snapshot_end(a->conf.snapshot, reactor);
}
