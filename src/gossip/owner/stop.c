/* stop.c - shutdown: saves the state and stops the reactors.
 *
 * A reactor gets HS_OUT_STOP after all its pending replies. OWNER_STOP_MS bounds the wait for
 * replies and chunk references, so that a hung reactor cannot keep the process alive.
 */
#include "owner_int.h"

#include "hearsay/deadline.h"

#include <unistd.h>

static int64_t wait_ms_of(const struct hs_owner *o, int64_t own_limit_ms)
{
    hs_mono deadline = {atomic_load(&o->deadline_ms)};

    return deadline.ms != 0 ? hs_deadline_share_ms(deadline, own_limit_ms) : own_limit_ms;
}

static void refuse(struct owner_port *p, struct hs_request *req)
{
    owner_request_refuse(req);
    owner_port_reply(p, req);
}

/* Discards input that arrives after the stop, and refuses new requests. */
static void discard(struct owner_port *p)
{
    struct hs_in in;
    while (hs_in_ring_pop(p->ends.in, &in)) {
        if (in.kind == HS_IN_FRAME)
            owner_give_back_frame(p, in.frame.memory);
        else if (in.kind == HS_IN_REQUEST)
            refuse(p, in.request.ptr);
        else if (in.kind == HS_IN_ACCEPTED)
            close(in.accepted.fd);
        hs_free(hs_in_about(&in));
        p->dirty = true;
    }
}

/* Answers SHUTDOWN, and refuses all other unfinished requests except a running rewrite. */
static void answer_all(struct hs_owner *o)
{
    while (o->shutdowns != NULL) {
        struct hs_request *req = o->shutdowns;
        o->shutdowns = req->next;
        owner_answer(o, req);
    }
    owner_commands_abandon(o);
    owner_publishes_abandon(o);
    hs_asks_stop(o->asks);
    owner_counts_abandon(o);
    owner_rewrites_abandon(o);
    owner_answers_flush(o);
}

static void tell_stop(struct owner_port *p)
{
    struct hs_out out = {.kind = HS_OUT_STOP};
    p->stop_told = owner_port_push(p, &out);
    HS_ASSERT(p->stop_told);
}

static bool is_settled(struct hs_owner *o)
{
    bool settled =
        owner_chunks_out(&o->chunks) + owner_caches_out(&o->caches) == 0 && o->rewrites == NULL;
    settled = settled && o->acts.lent_blocks == 0;
    for (uint32_t r = 0; r < o->ports_n; r++)
        settled = settled && o->ports[r].stop_told && !owner_port_is_blocked(&o->ports[r]);
    return settled;
}

void owner_flush_stream(struct hs_owner *o)
{
    int64_t wait_ms = wait_ms_of(o, OWNER_FLUSH_MS);
    int64_t until = hs_clock_ns() + wait_ms * OWNER_NS_PER_MS;

    if (hs_core_is_flushed(o->core))
        return;
    o->is_flushing = true;
    if (owner_may_step(o))
        owner_step(o, &(struct hs_event){.type = HS_EV_COMMAND,
                                         .cmd = &(struct hs_cmd){.type = HS_CMD_FLUSH}});
    while (!hs_core_is_flushed(o->core) && hs_clock_ns() < until) {
        owner_turn(o);
        owner_idle(o);
    }
    if (!hs_core_is_flushed(o->core))
        hs_log(HS_LOG_WARNING,
               "Other nodes did not confirm the last published messages within %d ms. Their "
               "subscribers may miss those messages.",
               (int)wait_ms);
}

void owner_wind_down(struct hs_owner *o)
{
    owner_save_last(o);
    answer_all(o);
    int64_t until = hs_clock_ns() + wait_ms_of(o, OWNER_STOP_MS) * OWNER_NS_PER_MS;
    for (;;) {
        bool late = hs_clock_ns() >= until;
        owner_deliveries_announce(o);
        owner_take_back_chunks(o);
        owner_rewrites_take(o);
        owner_answers_flush(o); /* replies to PUBLISH requests that have just completed */
        for (uint32_t r = 0; r < o->ports_n; r++) {
            struct owner_port *p = &o->ports[r];
            bool answered = p->replies == NULL && o->log.first == NULL;
            if (!p->stop_told && (answered || late))
                tell_stop(p);
            if (p->stop_told)
                discard(p);
        }
        owner_post_wakes(o);
        if (is_settled(o) || late)
            return;
        owner_await_reactors(o);
    }
}

void hs_owner_limit_stop(struct hs_owner *o, hs_mono deadline)
{
    atomic_store(&o->deadline_ms, deadline.ms);
}

void hs_owner_stop(struct hs_owner *o)
{
    atomic_store(&o->stop, true);
    hs_wake_force(o->wake);
}
