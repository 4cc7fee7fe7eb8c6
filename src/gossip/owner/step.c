/* step.c - runs one event through the core, and dispatches the resulting actions.
 *
 * A step encodes its output into a chunk, so it can run only while a chunk has room.
 */
#include "owner_int.h"

static struct hs_chunk *take_chunk(struct hs_owner *o)
{
    return owner_chunks_take(&o->chunks, hs_core_bytes_need(o->core));
}

struct step_result owner_step_unrelayed(struct hs_owner *o, const struct hs_event *ev)
{
    struct hs_chunk *chunk = take_chunk(o);
    HS_ASSERT(chunk != NULL);
    return owner_step_into(o, chunk, ev);
}

void owner_step(struct hs_owner *o, const struct hs_event *ev)
{
    struct step_result r = owner_step_unrelayed(o, ev);
    owner_relay(o, &r);
}

struct step_result owner_step_into(struct hs_owner *o, struct hs_chunk *chunk,
                                   const struct hs_event *ev)
{
    o->acts.bytes = chunk->bytes + chunk->used;
    o->acts.bytes_max = chunk->size - chunk->used;
    int64_t from = o->in_frames ? o->stepped_ns : hs_clock_ns();
    hs_core_step(o->core, ev, o->now, &o->acts);
    struct step_result r = owner_dispatch(o, chunk);
    owner_chunks_filled(chunk, o->acts.bytes_n);
    if (ev->type == HS_EV_COMMAND && ev->cmd->type == HS_CMD_DRAIN)
        o->drain_seq = o->save_seq;

    o->stepped_ns = hs_clock_ns();
    uint64_t ns = (uint64_t)(o->stepped_ns - from);
    o->counters[HS_OWNER_STEPS]++;
    hs_histogram_add(&o->histograms[HS_OWNER_STEP_NS], ns);
    if (ns > o->counters[HS_OWNER_STEP_NS_MAX])
        o->counters[HS_OWNER_STEP_NS_MAX] = ns;
    return r;
}

/* Also tells the core of connects that could not be queued, before any other event can run. */
bool owner_may_step(struct hs_owner *o)
{
    bool room = take_chunk(o) != NULL;
    while (room && o->undialed_n > 0) {
        o->undialed_n--;
        struct hs_event ev = {.type = HS_EV_DIAL_FAILED,
                              .dial_failed.dial = o->undialed[o->undialed_n]};
        owner_step(o, &ev);
        room = take_chunk(o) != NULL;
    }
    if (!room && !o->starved)
        o->counters[HS_OWNER_CHUNK_WAITS]++;
    o->starved = !room;
    return room;
}
