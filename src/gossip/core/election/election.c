/* election.c - a replica of a failed master asks for its place.
 *
 * Plan a start (a delay, longer for those with older data), raise the epoch,
 * ask everybody, count the voters' answers, and with a majority take over the
 * slots under that epoch. What has to be on disk first is awaited like every
 * such change: the request leaves when the epoch is durable, the announcement
 * when the takeover is.
 *
 * Length: one state machine, with the rules that keep candidates out of each other's way.
 */
#include "core_int.h"

enum {
    DELAY_MS = 500,        /* lets FAIL reach the voters, */
    DELAY_SPREAD_MS = 500, /* and keeps replicas from asking at once */
    RANK_MS = 1000,
    AUTH_MS_MIN = 2000,
    CROWD_PART = 30,      /* of a node timeout, spreads requests */
    AGAIN_MS = 1000,      /* until we ask again, if others were in our way; longer each time, */
    CROWD_AGAIN_MS = 250, /* and sooner where that is likely */
    CROWD_MIN = 8,        /* so many masters that failed have an order, in which */
    TURN_MS = 4,          /* each one's replica takes an epoch, */
    HELD_MS = 20,         /* and asks so much later, when a save is done; */
    EPOCH_TURNS = 256,    /* so many in a row have epochs in their order (a power of two); */
    LATE_MS = 300, /* those who were in each other's way ask within so long after the round, */
    ROUND_MS_MAX = 4000, /* and all of them have so long; */
    RANK_GAP_MS = 250,   /* a tick, a save, and the way; */
    CROWD_MS = 60000,    /* who failed longer ago is in nobody's way */
    SHARD_MS = 5000,
    REPL_PING_MS = 10000, /* stock servers' default repl-ping-replica-period */
};

static int64_t auth_timeout_ms(const struct hs_core *c)
{
    int64_t t = 2 * (int64_t)c->conf.node_timeout_ms;

    return t < AUTH_MS_MIN ? AUTH_MS_MIN : t;
}

/* Since the fronted store last reported its position. Where none ever did, we have
 * nothing: good enough for a master that has nothing either, but one with data may
 * come back with it, and so may one that we have not heard in this life. */
static bool data_is_fresh(const struct hs_core *c)
{
    uint16_t master = c->cold[SELF].master;
    int64_t t = c->conf.node_timeout_ms;
    int64_t age_ms = c->now.mono.ms - c->offset_at;

    if (c->conf.replica_validity_factor == 0)
        return true;
    if (c->offset_at == 0)
        return last_data_received(c, master) != 0 && c->cold[master].repl_offset == 0;
    age_ms -= age_ms > t ? t : 0;
    return age_ms <= REPL_PING_MS + t * c->conf.replica_validity_factor;
}

/* Newer data, or the same data and a smaller ID. */
static bool is_better_placed(const struct hs_core *c, uint16_t ix)
{
    int64_t theirs = c->cold[ix].repl_offset, ours = c->cold[SELF].repl_offset;

    return theirs > ours ||
           (theirs == ours && memcmp(c->hot[ix].id.hex, c->hot[SELF].id.hex, HS_ID_LEN) < 0);
}

/* How many other replicas of our master are better placed. */
static uint32_t rank_of_us(const struct hs_core *c)
{
    uint16_t master = c->cold[SELF].master;
    uint32_t rank = 0;

    for (uint16_t i = 1; i < c->nodes_hi; i++)
        rank += c->cold[i].master == master && is_used(c, i) &&
                !has_flag(c, i, HS_NODE_NOFAILOVER) && is_better_placed(c, i);
    return rank;
}

static bool may_start_election(const struct hs_core *c)
{
    uint16_t master = c->cold[SELF].master;
    bool manual = c->manual.end_at != 0 && c->manual.can_start;

    if (i_am_master(c) || master == NIL16 || (c->cold[master].slots_n == 0 && !manual))
        return false; /* nobody misses a master without slots, but an operator may */
    return manual ||
           (has_flag(c, master, HS_NODE_FAIL) && !c->conf.replica_no_failover && data_is_fresh(c));
}

/* Our position, to those who compare theirs with it. */
static void send_offset_to_replicas(struct hs_core *c)
{
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i) && c->cold[i].link_state == LINK_UP && core_can_ping(c) &&
            c->cold[i].master == c->cold[SELF].master)
            core_ping(c, i, HS_MSG_PONG);
}

static int64_t delay_ms(struct hs_core *c, uint32_t rank)
{
    return DELAY_MS + hs_prng_below(&c->prng, DELAY_SPREAD_MS) + (int64_t)rank * RANK_MS;
}

static void plan(struct hs_core *c)
{
    bool manual = c->manual.end_at != 0;

    c->election.rank = manual ? 0 : rank_of_us(c);
    c->election.at = c->now.mono.ms + (manual ? 0 : delay_ms(c, c->election.rank));
    c->election.votes_n = 0;
    c->election.asks_n = 0;
    c->election.phase = ELECTION_PLANNED; /* an epoch that is not on disk by now is an old one */
    c->election.ask_at = 0;
    struct hs_action *note =
        core_note(c, HS_NOTE_ELECTION_PLANNED, SELF, HS_NIL, c->election.at - c->now.mono.ms);
    if (note != NULL) {
        note->rank = c->election.rank;
        note->offset = c->cold[SELF].repl_offset;
    }
    send_offset_to_replicas(c);
}

/* A better placed replica moves our start, in either direction. */
static void replan(struct hs_core *c)
{
    bool waits = c->election.phase == ELECTION_PLANNED || c->election.phase == ELECTION_MISSED;
    uint32_t rank = rank_of_us(c);

    if (waits && c->manual.end_at == 0 && rank != c->election.rank) {
        c->election.at += ((int64_t)rank - (int64_t)c->election.rank) * RANK_MS;
        c->election.ask_at = 0; /* it has another turn */
        c->election.rank = rank;
    }
}

/* ---- among others ---- */

/* Many masters that fail at once have as many candidates, and nobody has two votes in an
 * epoch. Stock servers repeat a lost election after four node timeouts, when their voters
 * are free again. Hearsayds that send each other digests (digest.c) do so
 * after a second. */

/* So long a shard is left to the replica that asked last, by its voters and by its other
 * replicas: if two of them had some of the votes, neither would win. Each request begins
 * it anew, and their pauses grow beyond it, so the others have their turn. */
int64_t core_shard_wait_ms(const struct hs_core *c)
{
    return sooner(SHARD_MS, c->conf.node_timeout_ms) + core_mesh_slack_ms(c);
}

/* Who takes an epoch while somebody else's is being saved has to take another one. So where
 * hundreds fail at once their replicas have turns, in the order of their masters' ids: a
 * round, in which each asks once. All count the same masters, those that are replaced by now
 * too, and have the moment from the wall clock. */
struct crowd {
    int64_t round_ms; /* 0: there is none */
    int64_t place_ms; /* our master's turn, from a round's beginning */
};

static struct crowd crowd(const struct hs_core *c)
{
    const struct hot *ours = &c->hot[c->cold[SELF].master];
    int64_t failed_n = 0, before_n = 0;

    if (core_mesh_relays_election(c))
        return (struct crowd){0};
    for (uint16_t i = 1; i < c->nodes_hi && core_digests(c); i++) {
        if (!is_used(c, i) || !has_flag(c, i, HS_NODE_FAIL) || !has_flag(c, i, HS_NODE_MASTER) ||
            c->now.mono.ms - c->past[i].fail_at > CROWD_MS)
            continue;
        failed_n++;
        before_n += memcmp(c->hot[i].id.hex, ours->id.hex, HS_ID_LEN) < 0;
    }
    if (failed_n < CROWD_MIN || c->manual.end_at != 0)
        return (struct crowd){0};
    int64_t round_ms = sooner(failed_n * TURN_MS, ROUND_MS_MAX);
    return (struct crowd){round_ms, before_n * round_ms / failed_n};
}

/* Over the sparse mesh, candidates of different shards take different epochs instead of turns. */
static bool has_shard_epoch(const struct hs_core *c)
{
    return core_mesh_relays_election(c) && c->voters_down_n > 1 && c->manual.end_at == 0;
}

/* Those whose turn came before ours have taken epochs that we do not know yet. The wall clock
 * counts the turns, so we leave theirs out; and as all hold their requests for the same time,
 * voters get them in this order, however long each one's save takes. */
static void take_epoch(struct hs_core *c)
{
    bool has_turn = crowd(c).round_ms != 0;
    uint64_t epoch = c->current_epoch + 1;

    if (has_turn)
        epoch += ((uint64_t)c->now.wall.ms / TURN_MS - epoch) % EPOCH_TURNS;
    c->election.has_shard_epoch = has_shard_epoch(c);
    if (c->election.has_shard_epoch)
        epoch = core_mesh_shard_epoch(c);
    c->election.epoch = c->current_epoch = epoch;
    c->election.held_until = c->now.mono.ms + (has_turn ? HELD_MS : 0);
}

static void ask(struct hs_core *c)
{
    c->election.phase = ELECTION_SAVING;
    c->election.at = later(c->election.at, c->now.mono.ms); /* or others in its way would end it */
    c->election.is_crowded = false;
    c->election.votes_n = 0;
    take_epoch(c);
    c->election.is_forced = c->manual.end_at != 0;
    core_want_sync(c);
    c->election.save_seq = c->saves.seq + 1;
    core_note(c, HS_NOTE_ELECTION_STARTED, SELF, HS_NIL, (int64_t)c->election.epoch);
}

/* Since when the replicas of our master ask. */
static int64_t asks_from(const struct hs_core *c)
{
    return c->past[c->cold[SELF].master].fail_at + DELAY_MS;
}

/* A moment of our own: those who met somebody in their epoch would all meet again. It is after
 * the round, in which it would be somebody else's turn. */
static int64_t next_attempt_at(struct hs_core *c, int64_t at)
{
    struct crowd w = crowd(c);
    int64_t spread_ms = w.round_ms != 0 ? LATE_MS : c->conf.node_timeout_ms / CROWD_PART;

    return later(at, w.round_ms != 0 ? asks_from(c) + w.round_ms : at) +
           hs_prng_below(&c->prng, (uint32_t)spread_ms + 1);
}

/* All FAIL messages have come by now: our first attempt has a turn, too. */
static void take_turn(struct hs_core *c)
{
    bool waits = c->election.phase == ELECTION_PLANNED && c->election.ask_at == 0;
    struct crowd w = {0};

    if (waits && c->now.mono.ms >= asks_from(c))
        w = crowd(c);
    if (w.round_ms == 0)
        return;
    int64_t wait_ms = (w.place_ms - c->now.wall.ms % w.round_ms + w.round_ms) % w.round_ms;
    /* A worse placed replica leaves the better ones time: they may hear of FAIL a little later,
     * miss this round for that, and have to be heard in the next. */
    int64_t rounds = 2 + RANK_GAP_MS / w.round_ms;
    c->election.at = c->election.ask_at =
        c->now.mono.ms + wait_ms + c->election.rank * rounds * w.round_ms;
}

/* Somebody else asks for votes. In our epoch or a later one, and just after us, it takes
 * some of ours. */
void core_election_rival(struct hs_core *c, uint16_t ix, uint64_t epoch)
{
    uint16_t master = c->cold[SELF].master;

    c->election.rival_epoch = epoch > c->election.rival_epoch ? epoch : c->election.rival_epoch;
    if (!core_digests(c) && !c->mesh.is_sparse)
        return;
    if (c->election.phase == ELECTION_ASKED && epoch >= c->election.epoch &&
        c->now.mono.ms - c->election.sent_at < AGAIN_MS / 2)
        c->election.is_crowded = true;
    if (master == NIL16 || c->cold[ix].master != master)
        return;
    bool have_crossed = core_mesh_relays_election(c) && c->election.phase == ELECTION_ASKED;

    if (have_crossed && (c->manual.end_at != 0 || !is_better_placed(c, ix)))
        return;
    if (have_crossed) { /* withdrawing releases our voters (rule 28) */
        c->election.phase = ELECTION_PLANNED;
        c->election.votes_n = 0;
    }
    if (core_mesh_relays_election(c) || c->voters_down_n > 1)
        c->election.shard_wait_until =
            c->now.mono.ms + core_shard_wait_ms(c) + delay_ms(c, rank_of_us(c));
}

static bool is_shard_turn_of_other(const struct hs_core *c)
{
    return c->manual.end_at == 0 && c->now.mono.ms < c->election.shard_wait_until;
}

/* Doubles, or who has slow voters would never wait for them to the end. */
static int64_t pause_ms(const struct hs_core *c)
{
    int64_t ms = crowd(c).round_ms != 0 ? CROWD_AGAIN_MS : AGAIN_MS;

    for (uint32_t k = 0; k < c->election.asks_n && ms < auth_timeout_ms(c); k++)
        ms *= 2;
    return sooner(ms, auth_timeout_ms(c));
}

/* The epoch is durable, and everybody may hear of it, unless somebody asked in it or a
 * later one meanwhile: that election would be lost, so we take another epoch, a little
 * later. If others were in its way all the same, we ask again. */
void core_election_request(struct hs_core *c)
{
    if (c->now.mono.ms < c->election.held_until || !may_start_election(c))
        return;
    bool is_overtaken =
        c->election.rival_epoch >= c->election.epoch || c->current_epoch > c->election.epoch;

    if ((is_overtaken && !c->election.has_shard_epoch) || is_shard_turn_of_other(c)) {
        c->election.phase = ELECTION_PLANNED;
        c->election.ask_at = next_attempt_at(c, c->now.mono.ms);
    } else {
        c->election.phase = ELECTION_ASKED;
        c->election.sent_at = c->now.mono.ms;
        c->election.ask_at = next_attempt_at(c, c->election.sent_at + pause_ms(c));
        c->election.asks_n++;
        if (core_mesh_relays_election(c)) { /* a relay may lose votes */
            c->election.is_crowded = true;
            c->election.ask_at += core_mesh_patience_ms(c);
        }
        core_send_auth_request(c, c->election.epoch, c->election.is_forced, NIL16);
    }
}

/* The epoch in which our record requests votes; 0 for none. */
uint64_t core_election_asks(const struct hs_core *c)
{
    return c->election.phase == ELECTION_ASKED && may_start_election(c) ? c->election.epoch : 0;
}

/* While relayed votes keep arriving, a new epoch would only discard them. */
void core_election_got_vote(struct hs_core *c)
{
    c->election.votes_n++;
    if (core_mesh_relays_election(c))
        c->election.ask_at = later(c->election.ask_at, c->now.mono.ms + core_mesh_patience_ms(c));
    core_election(c);
}

/* We are connected to ix, and may not have been when we asked: its vote may be the one
 * that is missing. Who has heard us already has no other one in that epoch. If there is a
 * later one by now, everybody refuses ours. */
void core_resend_auth_request(struct hs_core *c, uint16_t ix)
{
    bool waits = c->election.phase == ELECTION_ASKED && may_start_election(c);

    if (waits && c->current_epoch == c->election.epoch && is_voter(c, ix) && !is_overlay(c, ix))
        core_send_auth_request(c, c->election.epoch, c->election.is_forced, ix);
}

/* When an epoch is to be taken, or told: to the millisecond, since the ticks of nodes on one host
 * come at the same time, and so would their requests. */
int64_t core_election_at(const struct hs_core *c)
{
    const struct election *e = &c->election;
    bool waits = e->phase == ELECTION_PLANNED || (e->phase == ELECTION_ASKED && e->is_crowded);
    bool is_held = e->phase == ELECTION_SAVING && e->save_seq <= c->saves.done_seq;

    if ((!waits && !is_held) || !may_start_election(c))
        return NEVER;
    if (is_held)
        return e->held_until;
    /* On a starved machine, the best replica's request can take longer than RANK_MS. */
    bool defers = e->rank > 0 && e->asks_n == 0 && core_mesh_relays_election(c);
    int64_t at = e->at + (defers ? core_mesh_patience_ms(c) : 0);

    return later(later(at, e->ask_at), c->manual.end_at == 0 ? e->shard_wait_until : 0);
}

/* ---- the election ---- */

/* We take the place of our master, under an epoch that is ours. */
void core_promote(struct hs_core *c)
{
    uint16_t old = c->cold[SELF].master;

    core_become_master(c);
    core_slots_move(c, old, SELF);
    c->offset_at = 0;
    c->manual.end_at = 0;
    core_want_sync(c);
    core_announce(c, true);
}

static void count(struct hs_core *c)
{
    if (c->election.votes_n < c->state.size / 2 + 1)
        return;
    if (c->cold[SELF].config_epoch < c->election.epoch)
        core_node_epoch(c, SELF, c->election.epoch);
    core_note(c, HS_NOTE_ELECTION_WON, SELF, HS_NIL, (int64_t)c->election.epoch);
    core_promote(c);
}

static bool is_over(const struct hs_core *c)
{
    return c->election.phase == ELECTION_MISSED || c->election.phase == ELECTION_LOST;
}

/* Since it was to begin, or to go on after others were in its way. */
static int64_t age_of(const struct election *e, int64_t now_ms)
{
    bool again = e->phase == ELECTION_PLANNED || (e->phase == ELECTION_ASKED && e->is_crowded);

    return now_ms - (again ? later(e->at, e->ask_at) : e->at);
}

/* Every tick, and at once when a vote arrives or a manual failover is ready. */
void core_election(struct hs_core *c)
{
    if (!may_start_election(c))
        return;
    if (c->election.phase == ELECTION_NONE ||
        age_of(&c->election, c->now.mono.ms) > 2 * auth_timeout_ms(c))
        plan(c);
    replan(c);
    take_turn(c);
    int64_t age_ms = age_of(&c->election, c->now.mono.ms);
    if (age_ms > auth_timeout_ms(c) && !is_over(c)) {
        c->election.phase = c->election.phase == ELECTION_PLANNED ? ELECTION_MISSED : ELECTION_LOST;
        core_note(c, HS_NOTE_ELECTION_EXPIRED, SELF, HS_NIL, (int64_t)c->election.epoch);
    }
    if (is_over(c))
        return; /* until the next attempt */
    count(c);
    if (c->now.mono.ms < core_election_at(c))
        return;
    if (c->election.phase == ELECTION_SAVING)
        core_election_request(c);
    else
        ask(c);
}
