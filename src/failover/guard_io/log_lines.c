/* log_lines.c - what the guard does, told to people: an event, a log line, a counter.
 */
#include "guard_io_int.h"

#include "hearsay/events.h"

#include <inttypes.h>
#include <stdio.h>

struct who guard_io_who(const struct hs_guard_io *p, hs_ix node)
{
    struct who w = {"-", "-"};
    if (node == HS_NIL)
        return w;
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    snprintf(w.id, sizeof(w.id), "%.*s", HS_ID_LEN, n->id.hex);
    snprintf(w.address, sizeof(w.address), "%s:%u", n->ip, n->port != 0 ? n->port : n->tls_port);
    return w;
}

static void event(struct hs_guard_io *p, enum hs_events_kind kind, const char *text)
{
    if (p->conf.watch != NULL)
        hs_events_tell(p->conf.watch, kind, text);
}

static void told_steps(struct hs_guard_io *p, const struct hs_guard_action *a,
                       enum hs_events_kind kind, const char *last)
{
    char text[HS_EVENTS_TEXT_MAX];
    struct who m = guard_io_who(p, a->master), r = guard_io_who(p, a->replica);
    snprintf(text, sizeof(text),
             "node=%s name=- address=%s role=master replica=%s replica_address=%s guards=%" PRIu32
             " known_ms=%" PRId64 " agreed_ms=%" PRId64 " told_ms=%" PRId64 " %s",
             m.id, m.address, r.id, r.address, a->guards_n, a->known_ms, a->agreed_ms, a->told_ms,
             last);
    event(p, kind, text);
}

static const char *proof(const struct hs_guard_action *a)
{
    if (a->is_revoked)
        return "is unreachable, and its lease is revoked";
    if (a->is_reported)
        return "has crashed, as its agent reports";
    return a->is_empty ? "has lost its data" : "has crashed";
}

static void told(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    struct who m = guard_io_who(p, a->master), r = guard_io_who(p, a->replica);
    const char *how = a->hold == HS_GUARD_NO_RIGHTS ? "how=fail" : "how=force";
    told_steps(p, a, HS_EVENTS_GUARD_TOLD, a->acts ? how : "how=observe");
    if (a->acts)
        GUARD_IO_COUNT(p, TOLD);
    else
        GUARD_IO_COUNT(p, WOULD);
    hs_log(HS_LOG_WARNING,
           "Guard: master %s %s (confirmed after %" PRId64 " ms). %" PRIu32
           " guards agree (%" PRId64 " ms). %s replica %s (%" PRId64 " ms)%s",
           m.address, proof(a), a->known_ms, a->guards_n, a->agreed_ms,
           a->acts ? "Promoting" : "Would promote", r.address, a->told_ms,
           a->acts ? "" : ", but this guard is in observe mode");
}

static void ended(struct hs_guard_io *p, const struct hs_guard_action *a, bool won)
{
    char last[32];
    struct who m = guard_io_who(p, a->master), r = guard_io_who(p, a->replica);
    snprintf(last, sizeof(last), "after_ms=%" PRId64, a->after_ms);
    told_steps(p, a, won ? HS_EVENTS_GUARD_REPLACED : HS_EVENTS_GUARD_LOST, last);
    if (a->master != HS_NIL && a->replica != HS_NIL)
        guard_io_order_add(p, &p->self, &hs_guard_node(p->guard, a->master)->id,
                           &hs_guard_node(p->guard, a->replica)->id);
    if (won) {
        GUARD_IO_COUNT(p, REPLACED);
        hs_log(HS_LOG_NOTICE, "Guard: replica %s replaced master %s in %" PRId64 " ms", r.address,
               m.address, a->after_ms);
    } else {
        GUARD_IO_COUNT(p, LOST);
        hs_log(HS_LOG_WARNING,
               "Guard: replica %s did not replace master %s within %" PRId64
               " ms. The servers' own failover applies.",
               r.address, m.address, a->after_ms);
    }
}

static void held(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    char text[HS_EVENTS_TEXT_MAX];
    struct who m = guard_io_who(p, a->master);
    snprintf(text, sizeof(text),
             "node=%s name=- address=%s role=master reason=%s after_ms=%" PRId64 " proof=%s", m.id,
             m.address, hs_guard_hold_name(a->hold), a->after_ms, hs_guard_hold_proof(a->hold));
    event(p, HS_EVENTS_GUARD_HELD, text);
    GUARD_IO_COUNT(p, HOLDS);
    hs_log(HS_LOG_WARNING, "Guard: no failover of master %s: %s", m.address,
           hs_guard_hold_text(a->hold));
}

static void stranded(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    char text[HS_EVENTS_TEXT_MAX];
    struct who m = guard_io_who(p, a->master), r = guard_io_who(p, a->replica);
    snprintf(text, sizeof(text),
             "node=%s name=- address=%s role=master replica=%s replica_address=%s", m.id, m.address,
             r.id, r.address);
    event(p, HS_EVENTS_GUARD_STRANDED, text);
    hs_log(HS_LOG_WARNING,
           "Guard: master %s is down. Its replica %s has data, but neither guards nor servers will "
           "promote it. Start the master, or accept that data with CLUSTER FAILOVER FORCE on the "
           "replica.",
           m.address, r.address);
}

static void simple(struct hs_guard_io *p, const struct hs_guard_action *a, enum hs_events_kind kind)
{
    char text[HS_EVENTS_TEXT_MAX];
    struct who m = guard_io_who(p, a->master);
    snprintf(text, sizeof(text), "node=%s name=- address=%s role=master %s=%" PRId64, m.id,
             m.address, kind == HS_EVENTS_GUARD_BACK ? "after_ms" : "known_ms", a->after_ms);
    event(p, kind, text);
    if (kind == HS_EVENTS_GUARD_BACK)
        hs_log(HS_LOG_NOTICE, "Guard: master %s answered again after %" PRId64 " ms", m.address,
               a->after_ms);
    else if (kind == HS_EVENTS_GUARD_EMPTY)
        hs_log(HS_LOG_WARNING,
               "Guard: master %s restarted without its data, which a replica still has", m.address);
}

static void dead(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    guard_io_crash_add(p, a);
    simple(p, a, a->is_revoked ? HS_EVENTS_GUARD_REVOKED : HS_EVENTS_GUARD_DEAD);
    if (a->is_revoked)
        GUARD_IO_COUNT(p, REVOKED);
    else if (a->is_reported)
        GUARD_IO_COUNT(p, EXITS_REPORTED);
}

void guard_io_note_cover(struct hs_guard_io *p, hs_ix master, const struct hs_guard_cover *c)
{
    char text[HS_EVENTS_TEXT_MAX];
    struct who m = guard_io_who(p, master);
    if (c->cover == HS_LEASE_COVER_LEASED) {
        snprintf(text, sizeof(text), "node=%s name=- address=%s role=master lease_ms=%" PRIu32,
                 m.id, m.address, c->lease_ms);
        event(p, HS_EVENTS_GUARD_LEASED, text);
        return;
    }
    snprintf(text, sizeof(text), "node=%s name=- address=%s role=master reason=%s", m.id, m.address,
             hs_lease_cover_name(c->cover));
    event(p, HS_EVENTS_GUARD_LEASED_OVER, text);
    hs_log(HS_LOG_NOTICE, "Guard: master %s no longer has a lease: %s", m.address,
           hs_lease_cover_text(c->cover));
}

static void paused(struct hs_guard_io *p)
{
    char text[HS_EVENTS_TEXT_MAX], reason[3 * HS_GUARD_REASON_LEN];
    struct hs_guard_state s;
    hs_guard_state(hs_guard_io_begin(p), hs_clock().mono, &s);
    hs_guard_io_end(p);
    hs_percent_encode(s.pause.reason[0] != '\0' ? s.pause.reason : "-", reason, sizeof(reason));
    snprintf(text, sizeof(text), "left_s=%" PRId64 " reason=%s", (s.pause.left_ms + 999) / 1000,
             reason);
    event(p, HS_EVENTS_GUARD_PAUSE, text);
    hs_log(HS_LOG_WARNING, "Guard: paused for %" PRId64 " s: %s", (s.pause.left_ms + 999) / 1000,
           s.pause.reason[0] != '\0' ? s.pause.reason : "no reason given");
}

bool hs_guard_io_zones(struct hs_guard_io *p, char text[HS_GUARD_IO_ZONES_LEN])
{
    struct hs_guard_zones z;
    struct hs_guard_state s;
    const struct hs_guard *g = hs_guard_io_begin(p);
    hs_guard_zones(g, &z);
    hs_guard_state(g, hs_clock().mono, &s);
    hs_guard_io_end(p);
    if (z.verdict == HS_GUARD_ZONES_UNSAID)
        snprintf(text, HS_GUARD_IO_ZONES_LEN,
                 "%" PRIu32 " of %" PRIu32
                 " guards have no guard-zone: set it to the failure domain "
                 "of each guard",
                 z.unsaid, s.guards);
    else if (z.verdict == HS_GUARD_ZONES_CROWDED)
        snprintf(text, HS_GUARD_IO_ZONES_LEN,
                 "%" PRIu32 " of %" PRIu32
                 " guards are in zone %s: if that zone fails, there is no "
                 "quorum. Put each guard in a different zone",
                 z.crowd, s.guards, z.fullest);
    else
        snprintf(text, HS_GUARD_IO_ZONES_LEN, "no zone has a majority of the guards");
    return z.verdict == HS_GUARD_ZONES_FINE;
}

static void zones(struct hs_guard_io *p)
{
    char text[HS_GUARD_IO_ZONES_LEN];
    if (!hs_guard_io_zones(p, text)) /* it may have changed since */
        hs_log(HS_LOG_WARNING, "Guard: %s", text);
}

void guard_io_note(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    switch (a->note) {
    case HS_GUARD_NOTE_DEAD:
        dead(p, a);
        break;
    case HS_GUARD_NOTE_EMPTY:
        simple(p, a, HS_EVENTS_GUARD_EMPTY);
        break;
    case HS_GUARD_NOTE_BACK:
        simple(p, a, HS_EVENTS_GUARD_BACK);
        break;
    case HS_GUARD_NOTE_TOLD:
        told(p, a);
        break;
    case HS_GUARD_NOTE_REPLACED:
    case HS_GUARD_NOTE_LOST:
        ended(p, a, a->note == HS_GUARD_NOTE_REPLACED);
        break;
    case HS_GUARD_NOTE_HELD:
        held(p, a);
        break;
    case HS_GUARD_NOTE_STRANDED:
        stranded(p, a);
        break;
    case HS_GUARD_NOTE_PAUSE:
        paused(p);
        break;
    case HS_GUARD_NOTE_RESUME:
        event(p, HS_EVENTS_GUARD_PAUSE_OVER, "left_s=0");
        hs_log(HS_LOG_NOTICE, "Guard: the pause has ended");
        break;
    case HS_GUARD_NOTE_ZONES:
        zones(p);
        break;
    case HS_GUARD_NOTE_AGREED:
    case HS_GUARD_NOTE_SWITCHING: /* see switchover.c */
    case HS_GUARD_NOTE_SWITCHED:
    case HS_GUARD_NOTES:
        break;
    }
}

void guard_io_note_denied(struct hs_guard_io *p, uint32_t servers)
{
    uint32_t before = atomic_load_explicit(&p->denied, memory_order_relaxed);
    if (before == 0 && servers > 0)
        hs_log(HS_LOG_WARNING,
               "Guard: servers refuse this guard's user. Failovers are slower until "
               "guard-auth-user, guard-auth-pass and the user's permissions are correct: %s",
               p->refusal);
    else if (before > 0 && servers == 0)
        hs_log(HS_LOG_NOTICE, "Guard: all servers accept this guard's user again");
    atomic_store_explicit(&p->denied, servers, memory_order_relaxed);
}
