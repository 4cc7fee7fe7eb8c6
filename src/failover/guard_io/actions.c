/* actions.c - what the guard wants done.
 */
#include "guard_io_int.h"

static bool is_old(const struct hs_probe *p)
{
    return hs_clock().mono.ms - p->decided > HS_GUARD_ORDER_MS;
}

/* A process that got no core meanwhile, or whose log could not be written, may know of a
 * master that is back. */
static bool is_late(struct hs_probe *p, hs_ix replica)
{
    struct event e = {.e = {.type = HS_GUARD_EV_LATE, .node = replica}};
    p->is_late = is_old(p);
    if (p->is_late)
        probe_tell(p, &e);
    return p->is_late;
}

/* The promoted replica is the first server to know its new epoch. */
static void refresh_after(struct hs_probe *p, const struct hs_guard_action *a)
{
    if (a->note == HS_GUARD_NOTE_REPLACED || a->note == HS_GUARD_NOTE_SWITCHED)
        probe_refresh(p, a->replica);
    else if (a->note == HS_GUARD_NOTE_EMPTY || a->note == HS_GUARD_NOTE_LOST)
        probe_refresh(p, HS_NIL);
}

void probe_act(struct hs_probe *p, const struct hs_guard_action *a)
{
    static const char stood_still[] = "this guard stalled and did not send the command";
    switch (a->type) {
    case HS_GUARD_ACT_TRY:
        probe_try(p, a->node);
        break;
    case HS_GUARD_ACT_INFO:
    case HS_GUARD_ACT_DATA:
        if (!a->reconnect || !probe_reconnect(p, a->node))
            probe_inquire(p, a);
        break;
    case HS_GUARD_ACT_PING:
        probe_ask_ping(p, a->node);
        break;
    case HS_GUARD_ACT_ASK:
        probe_ask_guard(p, a);
        break;
    case HS_GUARD_ACT_ORDER:
        if (!is_late(p, a->node))
            probe_order(p, a->node);
        break;
    case HS_GUARD_ACT_FAIL:
        if (!is_late(p, a->node))
            probe_fail(p, a->master);
        break;
    case HS_GUARD_ACT_SWITCH:
        if (is_old(p))
            probe_refused(p, a->node, stood_still, strlen(stood_still));
        else
            probe_switch(p, a->node);
        break;
    case HS_GUARD_ACT_LEASE:
        probe_lease_send(p, a);
        break;
    case HS_GUARD_ACT_FENCE:
        probe_fence(p, a->node);
        break;
    case HS_GUARD_ACT_NOTE:
        refresh_after(p, a);
        if (a->note == HS_GUARD_NOTE_SWITCHING)
            probe_note_switching(p, a);
        else if (a->note == HS_GUARD_NOTE_SWITCHED)
            probe_note_switched(p, a);
        else if (a->note != HS_GUARD_NOTE_TOLD || !p->is_late)
            probe_note(p, a);
    }
}

void probe_decide(struct hs_probe *p, const struct hs_guard_event *e)
{
    hs_lock_take(p->lock);
    hs_mono now = hs_clock().mono;
    hs_guard_step(p->guard, e, now, &p->actions);
    hs_lock_release(p->lock);
    p->decided = now.ms;
    p->is_late = false;
}

void probe_act_all(struct hs_probe *p)
{
    for (uint32_t i = 0; i < p->actions.n; i++)
        probe_act(p, &p->actions.v[i]);
    p->actions.n = 0;
}
