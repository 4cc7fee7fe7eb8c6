/* announce.c - broadcasts a PONG after a change of our role, epoch or slots has been saved.
 *
 * Gossip does not carry those fields. Redis broadcasts only after a failover or an import. hearsayd
 * sends fewer heartbeats, so it also broadcasts after other operator commands.
 *
 * A role change is sent immediately. Slot changes are frequent during resharding, so they are
 * coalesced and rate-limited. Our replicas get every change, because they may have to take over.
 */
#include "cluster/calls.h"

enum { ANNOUNCED_MAX = 2000 }; /* PONGs per second, about 5 MB/s */

static int64_t pause_ms(const struct hs_core *c)
{
    return later(TICK_MS, (int64_t)c->nodes_n * 1000 / ANNOUNCED_MAX);
}

/* Schedules a broadcast for after this step's save. An urgent broadcast skips the rate limit. */
void core_announce(struct hs_core *c, bool is_urgent)
{
    struct announcement *a = &c->announcement;

    if (a->seq == 0 || is_urgent)
        a->seq = c->saves.seq + 1;
    a->is_urgent = a->is_urgent || is_urgent;
    a->is_news_to_shard = true;
}

/* Schedules a broadcast of state that does not wait for the disk, such as a failed service check.
 */
void core_announce_unsaved(struct hs_core *c)
{
    c->announcement.has_unsaved = true;
}

/* Broadcasts the newest members after a handshake. With random gossip alone, 30 nodes would need 20
 * s to discover each other. */
void core_introduce(struct hs_core *c)
{
    c->announcement.names_newest = true;
    core_announce(c, false);
}

/* Whether the new header is ready. A later save, such as that of a vote, can hold it back. */
static bool can_leave(struct hs_core *c)
{
    const struct announcement *a = &c->announcement;

    if (a->seq == 0 || a->seq > c->saves.done_seq)
        return false;
    core_hdr_refresh(c);
    return !c->hdr_due;
}

/* Sends a pending broadcast if it is due. Runs after each save and on every tick. */
void core_announce_due(struct hs_core *c)
{
    struct announcement *a = &c->announcement;

    if (!can_leave(c)) {
        if (a->has_unsaved && c->now.mono.ms >= a->next_at) {
            a->has_unsaved = false;
            a->next_at = c->now.mono.ms + pause_ms(c);
            core_pong_all(c, false, false); /* with the last durable header */
        }
        return;
    }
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

    return !a->has_unsaved && (a->seq == 0 || a->seq > c->saves.done_seq) ? NEVER : a->next_at;
}
