/* moved_shards.c - ends the subscriptions to shard channels whose slot has moved away. */
#include "commands_int.h"

/* Ends one subscription, and tells its client, who is in no call of its own. */
static void end_shard(struct hs_commands *a, struct subscription *sub)
{
    struct session *s = sub->session;
    struct text text = {0};
    struct hs_resp_sink out = commands_text_sink(&text, s->sink.proto);
    hs_resp_push(&out, 3);
    hs_resp_bulk_str(&out, "sunsubscribe");
    hs_resp_bulk(&out, sub->topic->name, sub->topic->n);
    commands_unsubscribe(s, sub);
    hs_resp_int(&out, s->listening.kinds[TOPIC_SHARD].n);
    if (!text.failed)
        hs_client_push(*a->conf.net, s->info.conn, text.p, text.n);
    commands_text_free(&text);
}

static void end_shards_gone(struct hs_commands *a, struct channels *channels,
                            const struct hs_topo *topo)
{
    struct topic *next;
    for (struct topic *t = channels->kinds[TOPIC_SHARD].first; t != NULL; t = next) {
        next = t->next;
        uint16_t owner = topo->owner[commands_key_slot(t->name, t->n)];
        if (owner == 0 || (owner != HS_TOPO_NONE && owner == topo->nodes[0].master))
            continue;
        /* With its last subscription the topic is gone. */
        for (uint32_t left = t->listeners_n; left > 0; left--)
            end_shard(a, t->first);
    }
}

void commands_changed(void *ctx, uint32_t reactor)
{
    struct hs_commands *a = ctx;
    struct reactor *r = &a->reactors[reactor];
    const struct hs_published *view = hs_snapshot_begin(a->conf.snapshot, reactor);
    if (view != NULL && view->topo->version != r->slots_seen) {
        r->slots_seen = view->topo->version;
        end_shards_gone(a, &r->channels, view->topo);
    }
    hs_snapshot_end(a->conf.snapshot, reactor);
}
