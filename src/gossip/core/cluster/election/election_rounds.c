/* election_rounds.c - time slots for the candidates of a mass failure in a full mesh.
 *
 * A voter of a full mesh accepts only ascending epochs, so simultaneous candidates defeat each
 * other. They therefore run in a round: each failed master has one time slot, in the order of IDs.
 * All candidates count the same masters, including those that are already replaced, and take the
 * time from the wall clock.
 *
 * A candidate derives its epoch from its time slot, and requests votes after a fixed delay.
 * Candidates that still collide retry after the round. For each better replica of its shard, a
 * replica waits two rounds, plus as many whole rounds as fit into 250 ms.
 */
#include "cluster/calls.h"

enum {
    CROWD_MIN = 8,       /* from this many failed masters, time slots beat random retries */
    CROWD_MS = 60000,    /* a master that failed longer ago has no active candidate */
    SLOT_MS = 4,         /* length of each failed master's time slot */
    ROUND_MS_MAX = 4000, /* time slots shrink to fit this limit */
    SLOT_EPOCHS = 256,   /* consecutive time slots with ascending epochs; a power of two */
    HELD_MS = 20,        /* delay between taking an epoch and requesting votes, for the save */
    RANK_GAP_MS = 250,   /* gap between ranks: a tick, a save and the network delay */
};

struct round {
    int64_t length_ms; /* 0 if there is no round */
    int64_t slot_ms;   /* offset of this shard's time slot within the round */
};

static struct round find_round(const struct hs_core *c)
{
    HS_ASSERT(cold_of(c, SELF)->master != NIL16);
    const struct hot *ours = &c->hot[cold_of(c, SELF)->master];
    int64_t failed_n = 0, before_n = 0;

    if (core_election_is_relayed(c))
        return (struct round){0};
    for (uint16_t i = 1; i < c->nodes_hi && core_digests(c); i++) {
        if (!is_used(c, i) || !has_flag(c, i, HS_NODE_FAIL) || !has_flag(c, i, HS_NODE_MASTER) ||
            c->now.mono.ms - past_of(c, i)->fail_at > CROWD_MS)
            continue;
        failed_n++;
        before_n += memcmp(c->hot[i].id.hex, ours->id.hex, HS_ID_LEN) < 0;
    }
    if (failed_n < CROWD_MIN || c->manual.end_at != 0)
        return (struct round){0};
    int64_t length_ms = sooner(failed_n * SLOT_MS, ROUND_MS_MAX);
    return (struct round){length_ms, before_n * length_ms / failed_n};
}

/* When the first candidates of this shard may start: all FAIL messages have arrived by then. */
static int64_t starts_at(const struct hs_core *c)
{
    return past_of(c, cold_of(c, SELF)->master)->fail_at + ELECTION_DELAY_MS;
}

/* When the first round ends; 0 if there is no round. */
int64_t core_round_ends_at(const struct hs_core *c)
{
    int64_t length_ms = find_round(c).length_ms;

    return length_ms == 0 ? 0 : starts_at(c) + length_ms;
}

/* Moves a planned first attempt into this shard's time slot. */
void core_round_schedule(struct hs_core *c)
{
    bool is_planned = c->election.phase == ELECTION_PLANNED && c->election.ask_at == 0;

    if (!is_planned || c->now.mono.ms < starts_at(c))
        return;
    struct round r = find_round(c);

    if (r.length_ms == 0)
        return;
    int64_t wait_ms = (r.slot_ms - c->now.wall.ms % r.length_ms + r.length_ms) % r.length_ms;
    /* A better replica may hear of FAIL later, miss this round, and need the next round. */
    int64_t rounds = 2 + RANK_GAP_MS / r.length_ms;

    c->election.at = c->election.ask_at =
        c->now.mono.ms + wait_ms + c->election.rank * rounds * r.length_ms;
}

/* Skips the epochs of earlier time slots, which this node may not have heard of yet. All candidates
 * hold their requests equally long, so voters get them in order whatever each save takes. */
void core_round_take_epoch(struct hs_core *c)
{
    struct election *e = &c->election;

    if (find_round(c).length_ms == 0)
        return;
    e->epoch += ((uint64_t)c->now.wall.ms / SLOT_MS - e->epoch) % SLOT_EPOCHS;
    e->held_until += HELD_MS;
}
