/* fence_script.c - when to run the script that says whether a silent master's host is off.
 *
 * The script may power the host off to be sure. It therefore runs only if a failover would follow,
 * and only if a quorum of guards has failed to reach the master while no guard has succeeded.
 */
#include "guard_int.h"

enum {
    POLL_MS = 50,
    WITNESS_MS = 500, /* a peer needs this long to find out whether it reaches the master */
    SCRIPT_MS = 1000, /* between two runs of the script */
};

void guard_fence_answer(struct hs_guard *g, uint32_t peer, enum hs_guard_word word, hs_ix master)
{
    struct node *n = guard_node(g, master, HS_GUARD_MASTER);
    if (n == NULL || !is_suspect(n))
        return;
    struct fence *f = &n->suspect.fence;
    if (word == HS_GUARD_WORD_ALIVE) {
        f->poll_began_at = NEVER;
        f->witnesses = 0;
    } else if (word != HS_GUARD_WORD_HOLD && g->now - f->poll_began_at >= WITNESS_MS) {
        f->witnesses |= 1u << peer;
    }
}

void guard_fence(struct hs_guard *g, hs_ix ix)
{
    struct fence *f = &g->nodes[ix].suspect.fence;
    hs_ix replica;
    if (!g->conf.has_fence || !g->conf.acts || f->is_host_off || !has_room(g, HS_GUARDS_MAX + 1) ||
        !guard_may_proceed(g, guard_hold(g, ix, true, &replica)))
        return;
    /* Whatever interrupted the poll may have changed the answers. */
    if (f->poll_began_at == NEVER || g->now - f->next_poll_at > WITNESS_MS) {
        f->poll_began_at = g->now;
        f->witnesses = 0;
    }
    if (g->now >= f->next_poll_at) {
        f->next_poll_at = g->now + POLL_MS;
        for (uint32_t i = 0; i < g->peers_n; i++)
            guard_ask(g, &g->peers[i], HS_GUARD_GRANT, ix, HS_NIL);
    }
    wake_at(g, f->next_poll_at);
    if (g->now < f->next_script_at || g->now - f->poll_began_at < WITNESS_MS ||
        1 + (uint32_t)__builtin_popcount(f->witnesses) < guard_quorum(g))
        return;
    f->next_script_at = g->now + SCRIPT_MS;
    guard_act(g, HS_GUARD_ACT_FENCE, ix);
}
