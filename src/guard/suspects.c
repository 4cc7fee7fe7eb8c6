/* suspects.c - the masters on which there was a sign of trouble.
 */
#include "guard_int.h"

void guard_suspect(struct hs_guard *g, hs_ix ix)
{
    struct node *n = guard_node(g, ix, HS_GUARD_MASTER);
    if (n == NULL || n->suspect != HS_NIL)
        return;
    n->suspect = g->suspects_n;
    g->suspects[g->suspects_n++] = ix;
    /* Ports that went on accepting for a while had been taken for life. */
    bool is_cut = n->cut != 0 && g->now - n->cut < GUARD_LOOK_MS;
    n->look = (struct look){.since = g->now, .ended = is_cut ? g->now : 0};
}

void guard_clear(struct hs_guard *g, hs_ix ix)
{
    struct node *n = &g->nodes[ix];
    if (n->suspect == HS_NIL || n->is.kind == HS_GUARD_NOBODY)
        return;
    hs_ix last = g->suspects[--g->suspects_n];
    g->suspects[n->suspect] = last;
    g->nodes[last].suspect = n->suspect;
    n->suspect = HS_NIL;
    n->look = (struct look){0};
}

bool hs_guard_incident(const struct hs_guard *g, hs_ix ix, struct hs_guard_incident *out)
{
    HS_ASSERT(ix < g->nodes_n);
    const struct node *n = &g->nodes[ix];
    *out = (struct hs_guard_incident){.since = {n->crashed_at}, .hold = n->look.held};
    if (n->crashed_at != 0)
        out->verdict =
            n->is.kind == HS_GUARD_MASTER ? HS_GUARD_VERDICT_CRASHED : HS_GUARD_VERDICT_REPLACED;
    return out->verdict != HS_GUARD_VERDICT_NONE;
}

const char *hs_guard_verdict_name(enum hs_guard_verdict v)
{
    static const char *const names[] = {"none",  "suspect",      "crashed",
                                        "empty", "failing-over", "replaced"};
    HS_ASSERT(v <= HS_GUARD_VERDICT_REPLACED);
    return names[v];
}
