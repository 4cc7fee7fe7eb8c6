/* settle.c - applies the notices and commands whose position a reactor has reached. */
#include "commands_int.h"

enum { SLICE_NS = 1000000 };

static struct session *first_due(const struct log_waits *o, uint32_t reached)
{
    struct session *s = TAILQ_FIRST(&o->line);

    return s != NULL && hs_position_has_reached(reached, s->place.position) ? s : NULL;
}

static void resume_sessions(struct reactor *r, uint32_t reached)
{
    int64_t until_ns = hs_clock_ns() + SLICE_NS;
    struct session *s;

    while ((s = first_due(&r->order, reached)) != NULL) {
        commands_order_forget(s);
        s->place.state = PLACE_IS_DUE;
        hs_client_answer(*r->admin->conf.net, s->info.conn, NULL);
        if (hs_clock_ns() >= until_ns)
            return;
    }
}

/* One slice of work ends the reactor's slice of deliveries, so that heartbeats get their turn. */
enum hs_settlement commands_settle(void *ctx, uint32_t reactor)
{
    struct hs_commands *a = ctx;
    struct reactor *r = &a->reactors[reactor];
    const struct log_waits *o = &r->order;
    uint32_t reached = commands_order_positions(r).reached;

    HS_ASSERT(!channels_are_amid(&r->channels));
    commands_departed_turn(a, reactor);
    commands_moved_shards_end(r, reached);
    commands_service_changes_deliver(r);
    if (!commands_events_deliver(r, reached) || r->departed != NULL)
        return HS_SETTLE_AGAIN;
    if (first_due(o, reached) != NULL) {
        resume_sessions(r, reached);
        return HS_SETTLE_AGAIN;
    }
    return o->event.waits || o->moved_shard.waits || !TAILQ_EMPTY(&o->line) ? HS_SETTLE_LATER
                                                                            : HS_SETTLED;
}
