/* suspect.c - the state machine of a master under investigation.
 *
 * evidence.c and empty_restart.c decide when a state changes. Evidence is gathered in rounds: a
 * proven suspect keeps its state, but a failover needs a round that was completed recently.
 */
#include "guard_int.h"

enum {
    FRESH_MS = 200,          /* how long a completed round stays valid */
    FRESH_SILENCE_MS = 2000, /* longer for silence, which takes most of a second to show */
    CLOSING_MS = 60,         /* an exiting process may accept connections for this long */
    ACCEPTING_PROBE_MS = 25,
    SETTINGS_MS = 1000, /* between two reads of the replicas' settings */
};

#define TO(state) (1u << SUSPECT_##state)
#define BY_AGENT (TO(EXITED) | TO(REVOKED))

static const unsigned transitions[SUSPECT_STATES] = {
    [SUSPECT_NONE] = TO(UNRESPONSIVE) | TO(DISCONNECTED) | TO(RESTARTED),
    [SUSPECT_UNRESPONSIVE] = TO(NONE) | TO(UNREACHABLE) | TO(DISCONNECTED) | BY_AGENT,
    [SUSPECT_UNREACHABLE] = TO(NONE) | TO(CRASHED) | BY_AGENT,
    [SUSPECT_DISCONNECTED] = TO(NONE) | TO(CRASHED) | BY_AGENT,
    [SUSPECT_CRASHED] = TO(NONE) | BY_AGENT,
    [SUSPECT_RESTARTED] = TO(NONE) | TO(EMPTY),
    [SUSPECT_EMPTY] = TO(NONE),
    [SUSPECT_EXITED] = TO(NONE) | TO(REVOKED),
    [SUSPECT_REVOKED] = TO(NONE) | TO(EXITED),
};

/* The interval between probes, by the age of the round. */
static const struct {
    int64_t until_ms, interval_ms;
} paces[] = {{CLOSING_MS, 2}, {300, 10}, {GUARD_INVESTIGATE_MS, 100}, {INT64_MAX, 500}};

void guard_new_round(struct hs_guard *g, struct suspect *s)
{
    memset(s->ports, 0, sizeof(s->ports));
    s->round_at = s->next_probe_at = g->now;
    s->confirmed_at = NEVER;
}

static void open_suspect(struct hs_guard *g, hs_ix ix)
{
    struct suspect *s = &g->nodes[ix].suspect;
    int64_t unanswered_at = g->nodes[ix].master.unanswered_at;
    *s = (struct suspect){
        .list_ix = g->suspects_n,
        .began_at = g->now,
        .outage_at = unanswered_at != NEVER ? unanswered_at : g->now,
        .proven_at = NEVER,
        .fenced_offset = -1,
        .accepting_at = NEVER,
        .deferred_at = NEVER,
        .next_settings_at = g->now,
        .next_failover_at = g->now,
        .fence = {.poll_began_at = NEVER, .next_poll_at = NEVER, .next_script_at = NEVER},
    };
    guard_new_round(g, s);
    g->suspects[g->suspects_n++] = ix;
}

static void close_suspect(struct hs_guard *g, struct suspect *s)
{
    hs_ix last = g->suspects[--g->suspects_n];
    g->suspects[s->list_ix] = last;
    g->nodes[last].suspect.list_ix = s->list_ix;
    *s = (struct suspect){.began_at = NEVER, .outage_at = NEVER, .proven_at = NEVER};
}

void guard_suspect_enter(struct hs_guard *g, hs_ix ix, enum suspect_state state)
{
    struct suspect *s = &g->nodes[ix].suspect;
    HS_ASSERT(g->nodes[ix].is.kind == HS_GUARD_MASTER);
    HS_ASSERT((transitions[s->state] & 1u << state) != 0);
    if (s->state == SUSPECT_NONE)
        open_suspect(g, ix);
    else if (state == SUSPECT_NONE)
        close_suspect(g, s);
    s->state = state;
}

/* Ports can outlast their process and pass for a sign of life. The closed idle connection still
 * counts when they refuse later. */
void guard_suspect(struct hs_guard *g, hs_ix ix)
{
    const struct node *n = guard_node(g, ix, HS_GUARD_MASTER);
    if (n != NULL && !is_suspect(n))
        guard_suspect_enter(g, ix,
                            n->master.is_idle_closed ? SUSPECT_DISCONNECTED : SUSPECT_UNRESPONSIVE);
}

void guard_dismiss(struct hs_guard *g, hs_ix ix)
{
    if (is_suspect(&g->nodes[ix]))
        guard_suspect_enter(g, ix, SUSPECT_NONE);
}

void guard_acquit(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    if (n->crashed_at != NEVER)
        guard_note(g, HS_GUARD_NOTE_BACK, ix, HS_GUARD_IS_ALIVE);
    n->crashed_at = NEVER;
    n->master.acquitted_at = g->now;
    n->master.awaits_retry = false;
    guard_dismiss(g, ix);
}

void guard_confirm(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    n->suspect.confirmed_at = g->now;
    if (n->suspect.proven_at != NEVER)
        return;
    n->suspect.proven_at = g->now;
    if (is_restarted(n)) {
        guard_suspect_enter(g, ix, SUSPECT_EMPTY);
        guard_note(g, HS_GUARD_NOTE_EMPTY, ix, HS_GUARD_FREE);
        n->crashed_at = NEVER;
        return;
    }
    if (!is_proven_by_agent(n))
        guard_suspect_enter(g, ix, is_disconnected(n) ? SUSPECT_CRASHED : SUSPECT_UNREACHABLE);
    /* While the view lags behind a failover, the same crash is proven again. */
    if (n->crashed_at == NEVER) {
        n->crashed_at = n->suspect.outage_at;
        guard_note(g, HS_GUARD_NOTE_DEAD, ix, HS_GUARD_FREE);
    }
}

bool guard_is_confirmed(struct hs_guard *g, hs_ix ix)
{
    struct suspect *s = &g->nodes[ix].suspect;
    bool rests_on_silence = s->state == SUSPECT_UNREACHABLE || has_vanished(&g->nodes[ix]);
    int64_t fresh_ms = rests_on_silence ? FRESH_SILENCE_MS : FRESH_MS;
    HS_ASSERT(s->state != SUSPECT_NONE);
    if (g->now - s->confirmed_at <= fresh_ms)
        return true;
    if (s->confirmed_at != NEVER)
        guard_new_round(g, s);
    wake_at(g, g->now + 1);
    return false;
}

void guard_report_hold(struct hs_guard *g, hs_ix ix, enum hs_guard_hold why)
{
    struct suspect *s = &g->nodes[ix].suspect;
    _Static_assert(HS_GUARD_HOLDS <= 64, "holds_reported has a bit for each reason");
    uint64_t bit = UINT64_C(1) << why;
    s->hold = why;
    if ((s->holds_reported & bit) != 0 || !has_room(g, 1))
        return;
    s->holds_reported |= bit;
    guard_note(g, HS_GUARD_NOTE_HELD, ix, why);
    g->out->v[g->out->n - 1].replica = s->deferred_at == g->now ? s->better : HS_NIL;
}

static int64_t probe_interval_ms(const struct hs_guard *g, const struct node *n)
{
    const struct suspect *s = &n->suspect;
    uint32_t i = 0;
    if (s->accepting_at != NEVER && (!is_disconnected(n) || g->now - s->accepting_at >= CLOSING_MS))
        return ACCEPTING_PROBE_MS;
    while (g->now - s->round_at >= paces[i].until_ms)
        i++;
    return paces[i].interval_ms;
}

/* An absent replica may have returned a moment ago, before the guard's next regular attempt. */
static bool should_redial(const struct hs_guard *g, const struct suspect *s, struct node *replica)
{
    bool is_awaited = s->state == SUSPECT_EMPTY && replica->contact == CONTACT_DOWN;
    if (s->state == SUSPECT_UNRESPONSIVE || replica->contact == CONTACT_UP ||
        replica->replica.redialed_at >= (is_awaited ? g->now - GUARD_SLOW_REPLY_MS : s->began_at))
        return false;
    replica->replica.redialed_at = g->now;
    return true;
}

/* Reading the settings while the evidence is gathered keeps that read off the critical path. */
void guard_poll_replicas(struct hs_guard *g, hs_ix ix, enum hs_guard_action_type type)
{
    struct node *n = &g->nodes[ix];
    struct suspect *s = &n->suspect;
    bool is_in_doubt = s->hold == HS_GUARD_NO_ROUTE || s->hold == HS_GUARD_TOO_NEW ||
                       s->hold == HS_GUARD_MIGRATING || s->hold == HS_GUARD_UNREAD;
    bool with_settings =
        s->state != SUSPECT_UNRESPONSIVE && (g->now >= s->next_settings_at || is_in_doubt);
    if (with_settings)
        s->next_settings_at = g->now + SETTINGS_MS;
    for (hs_ix r = n->replicas; r != HS_NIL && has_room(g, 1); r = g->nodes[r].replica.next) {
        struct hs_guard_action *a = guard_act(g, type, r);
        a->with_settings = with_settings;
        a->reconnect = should_redial(g, s, &g->nodes[r]);
    }
    s->next_probe_at = g->now + probe_interval_ms(g, n);
}

bool hs_guard_is_empty(const struct hs_guard *g, hs_ix ix)
{
    HS_ASSERT(ix < g->nodes_n);
    return g->nodes[ix].suspect.state == SUSPECT_EMPTY;
}
