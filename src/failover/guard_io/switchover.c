/* switchover.c - an operator's order that a master and its replica change places: from the client
 * that gives it to the guard, to the replica, and back as a sentence.
 *
 * One at a time. It is over when the client's thread has fetched how it ended, also if the
 * client is gone by then.
 */
#include "guard_io_int.h"

#include "hearsay/events.h"

#include <inttypes.h>
#include <stdio.h>

bool hs_guard_io_switched(struct hs_guard_io *p, bool *ok, char text[HS_GUARD_IO_SWITCHED_LEN])
{
    if (atomic_load(&p->switchover) != SWITCH_OVER)
        return false;
    *ok = p->has_switched;
    memcpy(text, p->switched, HS_GUARD_IO_SWITCHED_LEN);
    atomic_store(&p->switchover, SWITCH_FREE);
    return true;
}

void guard_io_refused(struct hs_guard_io *p, hs_ix replica, const char *why)
{
    p->clock_of = HS_NIL;
    snprintf(p->switch_refusal, sizeof(p->switch_refusal), "%s", why);
    guard_io_emit(p, replica, HS_GUARD_EV_REFUSED);
}

void guard_io_note_switched(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    char event[HS_EVENTS_TEXT_MAX], text[HS_GUARD_IO_SWITCHED_LEN];
    struct who m = guard_io_who(p, a->master), r = guard_io_who(p, a->replica);
    bool ok = a->hold == HS_GUARD_FREE;
    const char *said = a->hold == HS_GUARD_NOT_TAKEN ? p->switch_refusal : "";
    if (a->hold == HS_GUARD_TIMEOUT && !p->runs_out)
        said = "a stalled replica may still run the switchover when it resumes";
    p->clock_of = HS_NIL; /* it is not told any more */
    if (ok)
        snprintf(text, sizeof(text), "%s took over from %s in %" PRId64 " ms", r.address, m.address,
                 a->after_ms);
    else
        snprintf(text, sizeof(text), "no switchover of %s: %s%s%s", m.address,
                 hs_guard_reason(a->hold)->text, said[0] != '\0' ? ": " : "", said);
    hs_log(ok ? HS_LOG_NOTICE : HS_LOG_WARNING, "Guard: %s", text);
    snprintf(event, sizeof(event),
             "node=%s name=- address=%s role=master replica=%s replica_address=%s result=%s "
             "after_ms=%" PRId64,
             m.id, m.address, r.id, r.address, ok ? "ok" : hs_guard_hold_name(a->hold),
             a->after_ms);
    if (p->conf.watch != NULL)
        hs_events_tell(p->conf.watch, HS_EVENTS_GUARD_SWITCHOVER, event);
    if (ok)
        GUARD_IO_COUNT(p, SWITCHED);
    else
        GUARD_IO_COUNT(p, NOT_SWITCHED);
    if (a->is_unasked) /* no client waits for the result */
        return;
    p->has_switched = ok;
    memcpy(p->switched, text, sizeof(text));
    atomic_store(&p->switchover, SWITCH_OVER);
    if (p->conf.switched != NULL)
        p->conf.switched(p->conf.switched_ctx);
}
