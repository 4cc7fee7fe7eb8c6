/* election_state.h - the state of votes, elections and manual failovers. */
#ifndef HEARSAY_CORE_ELECTION_STATE_H
#define HEARSAY_CORE_ELECTION_STATE_H

#include "hearsay/base.h"

/* A vote that waits for the save `seq`. */
struct vote_pending {
    uint64_t seq, epoch;
    uint16_t node, gen;
    uint32_t padding; /* see hs_core_check_same() */
};

/* This node's votes (recv_auth_request.c), which are sent once they are on disk (saves.c). */
enum { VOTES_PENDING_MAX = 28 };
struct vote {
    uint64_t last_epoch;
    uint32_t pending_n;
    struct vote_pending pending[VOTES_PENDING_MAX];
};

/* The phases of this replica's election (election.c):
 *
 * NONE -> PLANNED -> SAVING -> ASKED -> NONE (promoted)
 *
 * SAVING -> PLANNED       a rival requested votes in our epoch or a later epoch
 * ASKED -> SAVING         a retry with a new epoch after a collision, or after a slot has moved
 * PLANNED -> MISSED       timeout
 * SAVING, ASKED -> LOST   timeout
 * any -> PLANNED          after twice the timeout, if the master is still FAIL
 * any -> NONE             our role or our master has changed
 */
enum election_phase {
    ELECTION_NONE,
    ELECTION_PLANNED, /* the election starts at election.at */
    ELECTION_MISSED,  /* timed out before requesting votes */
    ELECTION_SAVING,  /* waiting for save_seq to persist the epoch */
    ELECTION_ASKED,   /* votes are counted */
    ELECTION_LOST,
};

/* A candidate's first request follows its master's FAIL by these times, as in Redis. */
enum {
    ELECTION_DELAY_MS = 500,  /* lets FAIL reach the voters */
    ELECTION_JITTER_MS = 500, /* the largest random addition */
    ELECTION_RANK_MS = 1000,  /* added for each replica with a better rank */
};

struct election {
    enum election_phase phase;
    bool has_shard_epoch; /* see core_relayed_take_epoch() */
    bool is_forced;       /* a manual failover */
    bool is_contested;    /* rival elections may take the votes, so retry at `ask_at` */
    int64_t at;           /* mono ms of the planned or actual start */
    uint64_t epoch;
    uint64_t save_seq;
    int64_t held_until;    /* mono ms before which the new epoch is not sent */
    uint64_t master_epoch; /* the master's config epoch at the last request */
    uint32_t master_ver;   /* and its slots_ver */
    uint64_t rival_epoch;  /* the highest epoch in another candidate's request */
    uint32_t votes_n, rank;
    uint32_t asks_n;          /* vote requests sent */
    int64_t sent_at;          /* mono ms of the last request */
    int64_t ask_at;           /* mono ms of the earliest next request */
    int64_t shard_wait_until; /* mono ms until which another replica of the shard has its turn */
};

/* A manual failover, on the replica or on its master (manual_failover.c). */
struct manual {
    int64_t end_at;   /* mono ms of the timeout; 0 if no failover is running */
    int64_t offset;   /* on the replica: the offset to reach; -1 if unknown */
    uint16_t replica; /* on the master: the requesting replica */
    bool can_start;
};

/* A master's relation to the masters before and after it in its shard (succession.c). */
struct succession {
    int64_t
        challenged_at;   /* mono ms a replica last requested votes or claimed slots; 0 for never */
    int64_t promoted_at; /* mono ms of the promotion; 0 once the predecessor has stepped down */
    uint16_t predecessor, predecessor_gen;
    uint32_t padding; /* see hs_core_check_same() */
};

#endif
