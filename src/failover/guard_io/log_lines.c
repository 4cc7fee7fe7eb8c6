/* log_lines.c - what the guard does, told to people: an event, a log line, a counter. */
#include "guard_io_int.h"

#include "hearsay/events.h"

#include <inttypes.h>
#include <stdarg.h>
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

/* An event about a master, with further fields. */
__attribute__((format(printf, 4, 5))) static void
about(struct hs_guard_io *p, enum hs_events_kind kind, const struct who *m, const char *fmt, ...)
{
    char text[HS_EVENTS_TEXT_MAX];
    va_list ap;
    int n =
        snprintf(text, sizeof(text), "node=%s name=- address=%s role=master ", m->id, m->address);
    va_start(ap, fmt);
    vsnprintf(text + n, sizeof(text) - (size_t)n, fmt, ap);
    va_end(ap);
    event(p, kind, text);
}

/* Reports what dates the master's outage. */
static void note_outage(struct hs_guard_io *p, const struct hs_guard_action *a,
                        enum hs_events_kind kind)
{
    if (p->conf.watch == NULL || a->master == HS_NIL)
        return;
    const struct hs_node_id *id = &hs_guard_node(p->guard, a->master)->id;
    if (kind == HS_EVENTS_GUARD_REPLACED)
        hs_events_note_replaced(p->conf.watch, id, a->after_ms);
    else if (kind == HS_EVENTS_GUARD_BACK)
        hs_events_note_alive(p->conf.watch, id);
    else
        hs_events_note_crash(p->conf.watch, id, a->after_ms);
}

static void told_steps(struct hs_guard_io *p, const struct hs_guard_action *a,
                       enum hs_events_kind kind, const char *last)
{
    struct who m = guard_io_who(p, a->master), r = guard_io_who(p, a->replica);
    about(p, kind, &m,
          "replica=%s replica_address=%s guards=%" PRIu32 " known_ms=%" PRId64 " agreed_ms=%" PRId64
          " told_ms=%" PRId64 " %s",
          r.id, r.address, a->guards_n, a->known_ms, a->agreed_ms, a->told_ms, last);
}

static const struct {
    const char *name, *text;
} evidence[] = {
    [HS_GUARD_BY_CRASH] = {"crash", "has crashed"},
    [HS_GUARD_BY_AGENT] = {"agent", "has crashed, as its agent reports"},
    [HS_GUARD_BY_LOST_DATA] = {"lost-data", "may have lost data"},
    [HS_GUARD_BY_REVOCATION] = {"revocation", "is unreachable, and its lease is revoked"},
    [HS_GUARD_BY_SILENCE] = {"silence", "is unreachable"},
};

static void told(struct hs_guard_io *p, const struct hs_guard_action *a, struct who m, struct who r)
{
    const char *how = a->hold == HS_GUARD_NO_RIGHTS ? "how=fail" : "how=force";
    told_steps(p, a, HS_EVENTS_GUARD_TOLD, a->acts ? how : "how=observe");
    if (a->acts)
        GUARD_IO_COUNT(p, TOLD);
    else
        GUARD_IO_COUNT(p, WOULD);
    hs_log(HS_LOG_WARNING,
           "Guard: master %s %s (confirmed after %" PRId64 " ms). %" PRIu32
           " guards agree (%" PRId64 " ms). %s replica %s (%" PRId64 " ms)%s",
           m.address, evidence[a->evidence].text, a->known_ms, a->guards_n, a->agreed_ms,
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
        note_outage(p, a, HS_EVENTS_GUARD_REPLACED);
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
    const struct hs_guard_reason *r = hs_guard_reason(a->hold);
    struct who m = guard_io_who(p, a->master), best = guard_io_who(p, a->replica);
    about(p, HS_EVENTS_GUARD_HELD, &m,
          "reason=%s after_ms=%" PRId64 " proof=%s outcome=%s replica=%s replica_address=%s",
          r->name, a->after_ms, r->proof, hs_guard_outcome_name(r->outcome), best.id, best.address);
    GUARD_IO_COUNT(p, HOLDS);
    hs_log(HS_LOG_WARNING, "Guard: no failover of master %s%s: %s%s%s", m.address,
           r->outcome == HS_GUARD_WAIT ? " yet" : "", r->text, r->remedy[0] != '\0' ? ". " : "",
           r->remedy);
    if (a->replica != HS_NIL)
        hs_log(
            HS_LOG_WARNING,
            "Guard: the rescue of master %s waits for replica %s, which may have the latest data",
            m.address, best.address);
}

static void dead(struct hs_guard_io *p, const struct hs_guard_action *a, struct who m)
{
    guard_io_crash_add(p, a);
    note_outage(p, a, HS_EVENTS_GUARD_DEAD);
    if (a->evidence == HS_GUARD_BY_REVOCATION) {
        about(p, HS_EVENTS_GUARD_REVOKED, &m, "known_ms=%" PRId64, a->after_ms);
        GUARD_IO_COUNT(p, REVOKED);
        return;
    }
    about(p, HS_EVENTS_GUARD_DEAD, &m, "known_ms=%" PRId64 " evidence=%s", a->after_ms,
          evidence[a->evidence].name);
    if (a->evidence == HS_GUARD_BY_AGENT)
        GUARD_IO_COUNT(p, EXITS_REPORTED);
}

void guard_io_note_cover(struct hs_guard_io *p, hs_ix master, const struct hs_guard_cover *c)
{
    struct who m = guard_io_who(p, master);
    if (c->cover == HS_LEASE_COVER_LEASED) {
        about(p, HS_EVENTS_GUARD_LEASED, &m, "lease_ms=%" PRIu32, c->lease_ms);
        return;
    }
    about(p, HS_EVENTS_GUARD_LEASED_OVER, &m, "reason=%s", hs_lease_cover_name(c->cover));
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
                 "%" PRIu32 " of %" PRIu32 " guards have no guard-zone: set it to the failure "
                 "domain of each guard",
                 z.unsaid, s.guards);
    else if (z.verdict == HS_GUARD_ZONES_CROWDED)
        snprintf(text, HS_GUARD_IO_ZONES_LEN,
                 "%" PRIu32 " of %" PRIu32 " guards are in zone %s: if that zone fails, there "
                 "is no quorum. Put each guard in a different zone",
                 z.crowd, s.guards, z.fullest);
    else
        snprintf(text, HS_GUARD_IO_ZONES_LEN, "no zone has a majority of the guards");
    return z.verdict == HS_GUARD_ZONES_FINE;
}

void guard_io_note(struct hs_guard_io *p, const struct hs_guard_action *a)
{
    char text[HS_GUARD_IO_ZONES_LEN];
    struct who m = guard_io_who(p, a->master), r = guard_io_who(p, a->replica);
    switch (a->note) {
    case HS_GUARD_NOTE_DEAD:
        dead(p, a, m);
        break;
    case HS_GUARD_NOTE_EMPTY:
        note_outage(p, a, HS_EVENTS_GUARD_EMPTY);
        about(p, HS_EVENTS_GUARD_EMPTY, &m, "known_ms=%" PRId64, a->after_ms);
        hs_log(HS_LOG_WARNING, "Guard: master %s restarted, and may lack data that a replica has",
               m.address);
        break;
    case HS_GUARD_NOTE_BACK:
        note_outage(p, a, HS_EVENTS_GUARD_BACK);
        about(p, HS_EVENTS_GUARD_BACK, &m, "after_ms=%" PRId64, a->after_ms);
        hs_log(HS_LOG_NOTICE, "Guard: master %s answered again after %" PRId64 " ms", m.address,
               a->after_ms);
        break;
    case HS_GUARD_NOTE_TOLD:
        told(p, a, m, r);
        break;
    case HS_GUARD_NOTE_REPLACED:
    case HS_GUARD_NOTE_LOST:
        ended(p, a, a->note == HS_GUARD_NOTE_REPLACED);
        break;
    case HS_GUARD_NOTE_HELD:
        held(p, a);
        break;
    case HS_GUARD_NOTE_STRANDED:
        about(p, HS_EVENTS_GUARD_STRANDED, &m, "replica=%s replica_address=%s", r.id, r.address);
        hs_log(HS_LOG_WARNING,
               "Guard: master %s is down. Its replica %s has data, but neither guards nor servers "
               "will promote it. Start the master, or accept that data with CLUSTER FAILOVER FORCE "
               "on the replica.",
               m.address, r.address);
        break;
    case HS_GUARD_NOTE_PAUSE:
        paused(p);
        break;
    case HS_GUARD_NOTE_RESUME:
        event(p, HS_EVENTS_GUARD_PAUSE_OVER, "left_s=0");
        hs_log(HS_LOG_NOTICE, "Guard: the pause has ended");
        break;
    case HS_GUARD_NOTE_ZONES:
        if (!hs_guard_io_zones(p, text)) /* they may have changed since */
            hs_log(HS_LOG_WARNING, "Guard: %s", text);
        break;
    case HS_GUARD_NOTE_SWITCHING:
        hs_log(HS_LOG_NOTICE, "Guard: switchover %s: promoting replica %s of master %s",
               a->is_unasked ? "because an expired lease cannot be revoked" : "requested",
               r.address, m.address);
        break;
    case HS_GUARD_NOTE_SWITCHED: /* switchover.c */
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
