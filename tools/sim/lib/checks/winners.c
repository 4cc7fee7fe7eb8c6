/* winners.c - a won election stays won.
 *
 * A promoted replica may follow the master that it replaced only if that master has been promoted
 * again since. Otherwise the winner's store would discard the writes that it has taken.
 */
#include "sim_int.h"

static void promoted(struct hs_sim *s, uint32_t i)
{
    struct tenure *t = &s->checks.promises[i].tenure;

    t->promoted_at = s->now;
    t->life = s->nodes[i].life;
    t->is_winner = view_of(s, i)->nodes_n > 1; /* a reset also makes a master */
}

static void demoted(struct hs_sim *s, uint32_t i)
{
    struct tenure *t = &s->checks.promises[i].tenure;
    uint32_t master = view_master_of(s, i);

    if (t->is_winner && t->life == s->nodes[i].life && master != HS_NIL && master == t->master &&
        s->checks.promises[master].tenure.promoted_at < t->promoted_at)
        violation(s, i, "replaced node %u, which has taken the shard back without an election",
                  master);
    t->is_winner = false;
    t->master = master;
}

void winners_note(struct hs_sim *s, uint32_t i, const struct hs_action *a)
{
    if (s->opts.reap_after_ms != 0 || memcmp(&a->note.id, &s->nodes[i].id, sizeof(a->note.id)) != 0)
        return;
    if (a->note.what == HS_NOTE_ROLE_MASTER)
        promoted(s, i);
    else
        demoted(s, i);
}
