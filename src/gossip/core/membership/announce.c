/* announce.c - a change of our own header, told to everybody at once.
 *
 * Only a node's own header has its role, epoch and slots, and hearsayds exchange few messages. So
 * after a change all get a PONG, once it is saved. Stock servers do that after a failover and an
 * import; here an operator's other orders count, too, or a cluster that is being formed would
 * wait for heartbeats.
 *
 * A new role is told in that moment. Slots may change thousands of times in a minute, when a tool
 * moves one after the other: then a PONG has many changes, and all together are ANNOUNCED_MAX a
 * second at most. Only our replicas, which may have to take our place, are told each time.
 */
#include "core_int.h"

enum { ANNOUNCED_MAX = 2000 }; /* PONGs a second: 5 MB */

static int64_t pause_ms(const struct hs_core *c)
{
    return later(TICK_MS, (int64_t)c->nodes_n * 1000 / ANNOUNCED_MAX);
}

/* What this step saves is for everybody to know; at once if it is urgent. */
void core_announce(struct hs_core *c, bool is_urgent)
{
    struct announcement *a = &c->announcement;

    if (a->seq == 0 || is_urgent)
        a->seq = c->saves.seq + 1;
    a->is_urgent = a->is_urgent || is_urgent;
    a->is_news_to_shard = true;
}

/* Somebody has shaken hands with us, and the others do not know each other: a PONG that names the
 * newest members, so all there are in a small cluster, goes to them all. By chance 30 nodes need
 * 20 s for that. */
void core_introduce(struct hs_core *c)
{
    c->announcement.names_newest = true;
    core_announce(c, false);
}

/* A save may hold the header back (a vote for somebody else, when many masters fail at once):
 * sent before it, the PONG would have the old one. */
static bool can_leave(struct hs_core *c)
{
    const struct announcement *a = &c->announcement;

    if (a->seq == 0 || a->seq > c->saves.done_seq)
        return false;
    core_hdr_refresh(c);
    return !c->hdr_due;
}

/* After a save, and in every tick. */
void core_announce_due(struct hs_core *c)
{
    struct announcement *a = &c->announcement;

    if (!can_leave(c))
        return;
    if (a->is_urgent || c->now.mono.ms >= a->next_at) {
        bool names_newest = a->names_newest;
        *a = (struct announcement){.next_at = c->now.mono.ms + pause_ms(c)};
        core_pong_all(c, false, names_newest);
    } else if (a->is_news_to_shard) {
        a->is_news_to_shard = false;
        core_pong_all(c, true, false);
    }
}

int64_t core_announce_at(const struct hs_core *c)
{
    const struct announcement *a = &c->announcement;

    return a->seq == 0 || a->seq > c->saves.done_seq ? NEVER : a->next_at;
}
