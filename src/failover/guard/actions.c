/* actions.c - the actions and notes that a step emits, and the words that users read in them. */
#include "guard_int.h"

uint32_t guard_failover_votes(const struct hs_guard *g)
{
    uint32_t n = 1;
    for (uint32_t i = 0; i < g->peers_n; i++)
        n += g->peers[i].has_granted;
    return n;
}

struct hs_guard_action *guard_act(struct hs_guard *g, enum hs_guard_action_type type, hs_ix node)
{
    HS_ASSERT(has_room(g, 1));
    struct hs_guard_action *a = &g->out->v[g->out->n++];
    *a = (struct hs_guard_action){
        .type = type, .node = node, .master = HS_NIL, .replica = HS_NIL, .acts = g->conf.acts};
    return a;
}

static int64_t elapsed_ms(int64_t from, int64_t to)
{
    return from != NEVER && to != NEVER ? to - from : 0;
}

void guard_note(struct hs_guard *g, enum hs_guard_note note, hs_ix master, enum hs_guard_hold hold)
{
    if (!has_room(g, 1))
        return;
    struct hs_guard_action *a = guard_act(g, HS_GUARD_ACT_NOTE, HS_NIL);
    a->note = note;
    a->hold = hold;
    a->master = master;
    if (master == HS_NIL)
        return;
    const struct suspect *s = &g->nodes[master].suspect;
    const struct failover *f = &g->failover;
    a->evidence = is_restarted(&g->nodes[master])   ? HS_GUARD_BY_LOST_DATA
                  : s->state == SUSPECT_REVOKED     ? HS_GUARD_BY_REVOCATION
                  : s->state == SUSPECT_EXITED      ? HS_GUARD_BY_AGENT
                  : s->state == SUSPECT_UNREACHABLE ? HS_GUARD_BY_SILENCE
                                                    : HS_GUARD_BY_CRASH;
    if (f->state == FAILOVER_IDLE || f->master != master) {
        a->after_ms = elapsed_ms(s->outage_at, g->now);
        a->known_ms = elapsed_ms(s->outage_at, s->proven_at);
        return;
    }
    a->replica = f->replica;
    a->guards_n = guard_failover_votes(g);
    a->after_ms = g->now - f->suspected_at;
    a->known_ms = f->proven_at - f->suspected_at;
    a->agreed_ms = a->told_ms = elapsed_ms(f->suspected_at, f->ordered_at);
}

const struct hs_guard_reason *hs_guard_reason(enum hs_guard_hold h)
{
    static const struct hs_guard_reason reasons[HS_GUARD_HOLDS] = {
#define X(constant, name, proof, outcome, severity, ...) \
    {name, proof, HS_GUARD_##outcome, HS_GUARD_##severity, __VA_ARGS__},
        HS_GUARD_REASON_TABLE(X)
#undef X
    };
    HS_ASSERT(h < HS_GUARD_HOLDS);
    return &reasons[h];
}

const char *hs_guard_hold_name(enum hs_guard_hold h)
{
    return hs_guard_reason(h)->name;
}

const char *hs_guard_outcome_name(enum hs_guard_outcome o)
{
    return o == HS_GUARD_PROMOTE ? "promote" : o == HS_GUARD_WAIT ? "wait" : "leave";
}
