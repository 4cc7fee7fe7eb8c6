/* election.c - the state machine of a candidate, with the timing of Redis.
 *
 * A replica plans a start by its rank, takes a new epoch, requests votes, and takes over its
 * master's slots under that epoch once a majority has voted. The request leaves when the epoch is
 * on disk, and the announcement when the takeover is. The election_*.c files hold the ranking, and
 * three algorithms that keep simultaneous candidates apart.
 */
#include "cluster/calls.h"

enum { AUTH_MS_MIN = 2000 }; /* as in Redis */

static int64_t auth_timeout_ms(const struct hs_core *c)
{
    int64_t t = 2 * (int64_t)c->conf.node_timeout_ms;

    return t < AUTH_MS_MIN ? AUTH_MS_MIN : t;
}

/* The shard's other replicas need this node's replication offset to compute their ranks. */
static void send_offset_to_replicas(struct hs_core *c)
{
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i) && cold_of(c, i)->link_state == LINK_UP && core_can_ping(c) &&
            cold_of(c, i)->master == cold_of(c, SELF)->master)
            core_ping(c, i, HS_MSG_PONG);
}

static void plan(struct hs_core *c)
{
    bool manual = c->manual.end_at != 0;

    c->election.rank = manual ? 0 : core_our_rank(c);
    c->election.at = c->now.mono.ms + (manual ? 0 : core_rank_delay_ms(c, c->election.rank));
    c->election.votes_n = 0;
    c->election.asks_n = 0;
    c->election.phase = ELECTION_PLANNED; /* this abandons an epoch that is still being saved */
    c->election.ask_at = 0;
    struct hs_action *note =
        core_note(c, HS_NOTE_ELECTION_PLANNED, SELF, HS_NIL, c->election.at - c->now.mono.ms);
    if (note != NULL) {
        note->note.rank = c->election.rank;
        note->note.offset = cold_of(c, SELF)->repl_offset;
    }
    send_offset_to_replicas(c);
}

/* Moves the planned election earlier or later if this replica's rank has changed. */
static void replan(struct hs_core *c)
{
    bool waits = c->election.phase == ELECTION_PLANNED || c->election.phase == ELECTION_MISSED;
    uint32_t rank = core_our_rank(c);

    if (waits && c->manual.end_at == 0 && rank != c->election.rank) {
        c->election.at += ((int64_t)rank - (int64_t)c->election.rank) * ELECTION_RANK_MS;
        c->election.ask_at = 0; /* the new rank needs a new time slot */
        c->election.rank = rank;
    }
}

/* Picks and saves the election epoch: the next epoch, or a later one that avoids rivals. */
static void ask(struct hs_core *c)
{
    struct election *e = &c->election;

    HS_ASSERT(!i_am_master(c));
    HS_ASSERT(e->phase == ELECTION_PLANNED || e->phase == ELECTION_ASKED);
    e->phase = ELECTION_SAVING;
    e->at = later(e->at, c->now.mono.ms); /* a retry gets the whole timeout again */
    e->is_contested = false;
    e->is_forced = c->manual.end_at != 0;
    e->votes_n = 0;
    e->epoch = c->current_epoch + 1;
    e->held_until = c->now.mono.ms;
    core_round_take_epoch(c);
    core_relayed_take_epoch(c);
    c->current_epoch = e->epoch;
    core_want_sync(c);
    e->save_seq = c->saves.seq + 1;
    core_note(c, HS_NOTE_ELECTION_STARTED, SELF, HS_NIL, (int64_t)e->epoch);
}

static bool yields_to_sibling(const struct hs_core *c)
{
    return c->manual.end_at == 0 && c->now.mono.ms < c->election.shard_wait_until;
}

/* Requests votes for the saved epoch. If another candidate has meanwhile used that epoch or a later
 * epoch, the election would be lost, so this node plans another attempt instead. */
void core_election_request(struct hs_core *c)
{
    HS_ASSERT(c->election.phase == ELECTION_SAVING);
    HS_ASSERT(c->election.save_seq <= c->saves.done_seq);
    if (c->now.mono.ms < c->election.held_until || !core_may_be_candidate(c))
        return;
    bool is_overtaken =
        c->election.rival_epoch >= c->election.epoch || c->current_epoch > c->election.epoch;

    if ((is_overtaken && !c->election.has_shard_epoch) || yields_to_sibling(c)) {
        c->election.phase = ELECTION_PLANNED;
        c->election.ask_at = core_retry_at(c, c->now.mono.ms);
        return;
    }
    c->election.phase = ELECTION_ASKED;
    c->election.sent_at = c->now.mono.ms;
    c->election.master_epoch = core_epoch_of_master(c, SELF);
    c->election.master_ver = cold_of(c, cold_of(c, SELF)->master)->slots_ver;
    c->election.ask_at =
        core_retry_at(c, c->now.mono.ms + core_retry_backoff_ms(c, auth_timeout_ms(c))) +
        core_relayed_delay_ms(c);
    c->election.asks_n++;
    c->election.is_contested = core_election_is_relayed(c); /* a relay may lose votes */
    core_send_auth_request(c, c->election.epoch, c->election.is_forced, NIL16);
}

/* The epoch in which this node's mesh record requests votes; 0 for none. */
uint64_t core_election_asks(const struct hs_core *c)
{
    return c->election.phase == ELECTION_ASKED && core_may_be_candidate(c) ? c->election.epoch : 0;
}

/* Counts a vote. Relayed votes postpone the retry, because a new epoch would discard them. */
void core_election_got_vote(struct hs_core *c)
{
    HS_ASSERT(c->election.phase == ELECTION_ASKED);
    c->election.votes_n++;
    c->election.ask_at = later(c->election.ask_at, c->now.mono.ms + core_relayed_delay_ms(c));
    core_election(c);
}

/* A link to ix has come up, so ix may have missed the vote request. A repeated request is harmless,
 * because a voter votes once per epoch. It is useless once a later epoch exists. */
void core_resend_auth_request(struct hs_core *c, uint16_t ix)
{
    bool waits = c->election.phase == ELECTION_ASKED && core_may_be_candidate(c);

    if (waits && c->current_epoch == c->election.epoch && is_voter(c, ix) && !is_overlay(c, ix))
        core_send_auth_request(c, c->election.epoch, c->election.is_forced, ix);
}

/* When to take an epoch or to request votes. The time is exact, because the nodes of one host tick
 * at the same moment, and their requests would collide. */
int64_t core_election_at(const struct hs_core *c)
{
    const struct election *e = &c->election;
    bool waits = e->phase == ELECTION_PLANNED || (e->phase == ELECTION_ASKED && e->is_contested);
    bool is_held = e->phase == ELECTION_SAVING && e->save_seq <= c->saves.done_seq;

    if ((!waits && !is_held) || !core_may_be_candidate(c))
        return NEVER;
    if (is_held)
        return e->held_until;
    /* On a starved machine, the best replica's request can take longer than ELECTION_RANK_MS. */
    bool defers = e->rank > 0 && e->asks_n == 0;
    int64_t at = e->at + (defers ? core_relayed_delay_ms(c) : 0);

    return later(later(at, e->ask_at), c->manual.end_at == 0 ? e->shard_wait_until : 0);
}

/* Takes over the slots of this node's master. The caller has set the new config epoch. */
void core_promote(struct hs_core *c)
{
    uint16_t old = cold_of(c, SELF)->master;

    HS_ASSERT(!i_am_master(c));
    HS_ASSERT(old != NIL16);
    core_become_master(c);
    core_handover_inherit(c, old);
    c->offset_at = 0;
    c->manual.end_at = 0;
    core_succession_begin(c, old);
    core_want_sync(c);
    core_announce(c, true);
}

static void count(struct hs_core *c)
{
    if (c->election.votes_n < c->state.size / 2 + 1)
        return;
    HS_ASSERT(c->election.phase == ELECTION_ASKED);
    HS_ASSERT(c->election.save_seq <= c->saves.done_seq);
    if (cold_of(c, SELF)->config_epoch < c->election.epoch)
        core_node_epoch(c, SELF, c->election.epoch);
    core_note(c, HS_NOTE_ELECTION_WON, SELF, HS_NIL, (int64_t)c->election.epoch);
    core_promote(c);
}

static bool is_over(const struct hs_core *c)
{
    return c->election.phase == ELECTION_MISSED || c->election.phase == ELECTION_LOST;
}

/* The time since the planned start, or since the planned retry. */
static int64_t age_of(const struct election *e, int64_t now_ms)
{
    bool again = e->phase == ELECTION_PLANNED || (e->phase == ELECTION_ASKED && e->is_contested);

    return now_ms - (again ? later(e->at, e->ask_at) : e->at);
}

/* Voters refuse a request that predates the shard's latest slot move, and a manual failover has no
 * time to wait for a retry. */
static bool is_outdated(const struct hs_core *c)
{
    return c->election.phase == ELECTION_ASKED && c->manual.end_at != 0 &&
           (c->election.master_epoch != core_epoch_of_master(c, SELF) ||
            c->election.master_ver != cold_of(c, cold_of(c, SELF)->master)->slots_ver);
}

/* Runs on every tick, and when a vote arrives or a manual failover becomes ready. */
void core_election(struct hs_core *c)
{
    if (!core_may_be_candidate(c))
        return;
    /* A slow save must not time out a relayed election: the retry would need another save. */
    if (c->election.phase == ELECTION_SAVING && core_election_is_relayed(c))
        c->election.at = c->now.mono.ms;
    if (c->election.phase == ELECTION_NONE ||
        age_of(&c->election, c->now.mono.ms) > 2 * auth_timeout_ms(c))
        plan(c);
    replan(c);
    core_round_schedule(c);
    int64_t age_ms = age_of(&c->election, c->now.mono.ms);
    if (age_ms > auth_timeout_ms(c) && !is_over(c)) {
        c->election.phase = c->election.phase == ELECTION_PLANNED ? ELECTION_MISSED : ELECTION_LOST;
        core_note(c, HS_NOTE_ELECTION_EXPIRED, SELF, HS_NIL, (int64_t)c->election.epoch);
    }
    if (is_over(c))
        return; /* until the next attempt */
    count(c);
    if (c->now.mono.ms < core_election_at(c) && !is_outdated(c))
        return;
    if (c->election.phase == ELECTION_SAVING)
        core_election_request(c);
    else
        ask(c);
}
