/* actions.c - what the guard wants done. */
#include "guard_io_int.h"

/* A process that got no core meanwhile, or whose log could not be written, may know of a
 * master that is back. */
static bool is_old(const struct hs_guard_io *p)
{
    return hs_clock().mono.ms - p->decided > HS_GUARD_ORDER_MS;
}

/* The promoted replica is the first server to know its new epoch. */
static void refresh_after(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    if (a->note == HS_GUARD_NOTE_REPLACED || a->note == HS_GUARD_NOTE_SWITCHED)
        guard_io_refresh(p, a->replica);
    else if (a->note == HS_GUARD_NOTE_EMPTY || a->note == HS_GUARD_NOTE_LOST)
        guard_io_refresh(p, HS_NIL);
}

void guard_io_act(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    switch (a->type) {
    case HS_GUARD_ACT_TRY:
        guard_io_try(p, a->node);
        break;
    case HS_GUARD_ACT_INFO:
    case HS_GUARD_ACT_DATA:
        if (!a->reconnect || !guard_io_reconnect(p, a->node))
            guard_io_inquire(p, a);
        break;
    case HS_GUARD_ACT_PING:
        guard_io_ask_once(p, a->node, ASKED_PING);
        break;
    case HS_GUARD_ACT_ASK:
        guard_io_ask_guard(p, a);
        break;
    case HS_GUARD_ACT_ORDER:
    case HS_GUARD_ACT_FAIL:
        p->is_late = is_old(p) || (a->type == HS_GUARD_ACT_ORDER && !guard_io_order(p, a->node));
        if (p->is_late)
            guard_io_emit(p, a->node, HS_GUARD_EV_LATE);
        else if (a->type == HS_GUARD_ACT_FAIL)
            guard_io_fail(p, a->master);
        break;
    case HS_GUARD_ACT_SWITCH:
        if (is_old(p))
            guard_io_refused(p, a->node, "this guard stalled and did not send the command");
        else
            guard_io_switch(p, a->node);
        break;
    case HS_GUARD_ACT_LEASE:
        guard_io_lease_send(p, a);
        break;
    case HS_GUARD_ACT_FENCE:
        guard_io_fence(p, a->node);
        break;
    case HS_GUARD_ACT_NOTE:
        refresh_after(p, a);
        if (a->note == HS_GUARD_NOTE_SWITCHED)
            guard_io_note_switched(p, a);
        else if (a->note != HS_GUARD_NOTE_TOLD || !p->is_late)
            guard_io_note(p, a);
    }
}

void guard_io_decide(struct hs_guard_io *p, const struct hs_guard_event *e)
{
    hs_lock_take(p->lock);
    hs_mono now = hs_clock().mono;
    hs_guard_step(p->guard, e, now, &p->actions);
    hs_lock_release(p->lock);
    p->decided = now.ms;
    p->is_late = false;
}

void guard_io_act_all(struct hs_guard_io *p)
{
    for (uint32_t i = 0; i < p->actions.n; i++)
        guard_io_act(p, &p->actions.v[i]);
    p->actions.n = 0;
}
