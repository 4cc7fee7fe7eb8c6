/* core_action.h - the output of a step of the core (core.h), with one struct per kind.
 *
 * Threads: an action belongs to the core's thread.
 * Memory:  an offset indexes the step's hs_actions.bytes, unless its comment names another buffer.
 */
#ifndef HEARSAY_CORE_ACTION_H
#define HEARSAY_CORE_ACTION_H

#include "hearsay/core_event.h"
#include "hearsay/topo.h"

enum hs_action_type {
    HS_ACT_CONNECT,
    HS_ACT_CLOSE,
    HS_ACT_SEND,
    HS_ACT_SAVE,
    HS_ACT_REPLY,
    HS_ACT_DELIVER,
    HS_ACT_RELAY,
    HS_ACT_STORE,
    HS_ACT_DEFINITIONS, /* a member has sent the event's frame, whose item is for the caller */
    HS_ACT_ASK, /* the event's frame is HS_MSG_ASK, or a run with an ask that this step delivers */
    HS_ACT_ASK_COPY, /* the event's frame is a run with an ask that this node has passed */
    HS_ACT_MISSED,
    HS_ACT_OWN_GAP, /* this fleet member has lost messages that others got; precedes later ones */
    HS_ACT_LEFT,    /* this node has finished its leave, or has announced its restart */
    HS_ACT_RENEW_NONCE, /* this clone has a new ID, and must no longer take its twin for itself */
    HS_ACT_NOTE,
};

enum hs_note {
    HS_NOTE_NODE_ADDED,     /* node; other: the gossip's sender, or HS_NIL for MEET */
    HS_NOTE_HANDSHAKE_DONE, /* node */
    HS_NOTE_HANDSHAKE_TIMEOUT,
    HS_NOTE_MEET_UNANSWERED, /* a MEET command timed out: IP at off, port; number: ms */
    HS_NOTE_PFAIL,           /* node */
    HS_NOTE_PFAIL_CLEARED,
    HS_NOTE_REPORTED,       /* node; other: the voter that reported its failure */
    HS_NOTE_REPORT_DROPPED, /* node; other: the voter that withdrew its report */
    HS_NOTE_FAIL,           /* node; other: FAIL's sender, HS_NIL if local; number: reports */
    HS_NOTE_FAIL_CLEARED,
    HS_NOTE_STATE_OK,
    HS_NOTE_STATE_FAIL,       /* number: 0 slots uncovered, 1 minority, 2 a store in doubt */
    HS_NOTE_ADDRESS_CHANGED,  /* node */
    HS_NOTE_ID_MISMATCH,      /* node: another id answered at its address */
    HS_NOTE_ROLE_MASTER,      /* node */
    HS_NOTE_ROLE_REPLICA,     /* node; other: its master */
    HS_NOTE_SLOTS_MOVED,      /* node: the new owner; number: how many */
    HS_NOTE_EPOCH_COLLISION,  /* number: this node's new epoch; other: the colliding master */
    HS_NOTE_EPOCH_BUMPED,     /* number: the new epoch */
    HS_NOTE_FORGOTTEN,        /* id; other: the sender, or HS_NIL for a command */
    HS_NOTE_TABLE_FULL,       /* id: a node that was not added */
    HS_NOTE_BAD_SENDER,       /* a frame that was ignored; number: its type */
    HS_NOTE_OWN_ADDRESS,      /* this node has learned its own IP address */
    HS_NOTE_VOTE_GRANTED,     /* node, number: epoch */
    HS_NOTE_VOTE_REFUSED,     /* node, number: enum hs_refusal */
    HS_NOTE_ELECTION_PLANNED, /* number: delay in ms; rank, offset */
    HS_NOTE_ELECTION_STARTED, /* number: epoch */
    HS_NOTE_ELECTION_EXPIRED,
    HS_NOTE_ELECTION_WON, /* number: epoch */
    HS_NOTE_MF_STARTED,   /* other: replica asking for manual failover; HS_NIL: a command */
    HS_NOTE_MF_ABORTED,
    HS_NOTE_STORE_BEHIND, /* number: the offset of this master's store */
    HS_NOTE_STORE_AHEAD,  /* node: the master that this node replaces; number: that node's offset */
    HS_NOTE_UPDATE_SENT,  /* node: the receiver; other: the slot owner */
    HS_NOTE_RESUMED,      /* number: ms that the process or its reads stalled */
    HS_NOTE_MISSED,       /* id and number: as in HS_ACT_MISSED */
    HS_NOTE_MEMBER_LEFT,  /* node */
    HS_NOTE_REAPED,       /* id */
    HS_NOTE_LEFT,      /* this node has left; other and number: itself and its grace, to restart */
    HS_NOTE_UNLISTED,  /* the fleet has removed this node, which joins again */
    HS_NOTE_CLONED,    /* id: the new ID of this node */
    HS_NOTE_GHOST,     /* id: a member from nodes.conf that the cluster has removed */
    HS_NOTE_UNSTABLE,  /* node, which may be this node; number: seconds of its hold */
    HS_NOTE_THROTTLED, /* this node's changes begin to wait; number: fleet-change-rate */
    HS_NOTE_UNTHROTTLED,
    HS_NOTE_STEADY,          /* the hold of this node has ended */
    HS_NOTE_RESTARTS,        /* node; number: ms left of its grace */
    HS_NOTE_NOT_RESTARTED,   /* node: its grace has ended */
    HS_NOTE_EARLIER_SKIPPED, /* a stream was joined after messages that may postdate this start */
    HS_NOTE_MAY_HAVE_MISSED, /* id: as in HS_ACT_MISSED, for an unknown number of messages */
    HS_NOTE_COPIED,          /* this process was cloned or reverted, and takes a new number */
    HS_NOTES,
};

/* Why a vote was refused, in the order of the checks. */
enum hs_refusal {
    HS_REFUSAL_NONE,
    HS_REFUSAL_NOT_A_VOTER,
    HS_REFUSAL_OLD_EPOCH,
    HS_REFUSAL_VOTED_IN_EPOCH,
    HS_REFUSAL_NOT_A_REPLICA,
    HS_REFUSAL_MASTER_NOT_FAILED,
    HS_REFUSAL_VOTED_FOR_SHARD,
    HS_REFUSAL_SLOT_EPOCH,
    HS_REFUSAL_BUSY, /* too many votes wait for the disk */
    HS_REFUSALS,
};

/* HS_EV_LINK_UP or HS_EV_DIAL_FAILED follows. */
struct hs_act_connect {
    struct hs_dial dial;
    uint32_t ip_off, ip_size;
    uint16_t port;
};

/* Several actions may share their bytes. */
struct hs_act_send {
    struct hs_link link;
    uint32_t off, len;
    struct hs_outline *outline; /* or NULL; lists the pieces, at off and in the lent gossip cache */
    uint32_t messages_n;        /* of pub/sub */
    bool control;               /* overtakes queued pub/sub on the same link */
};

/* The caller writes the topology, and then reports HS_EV_SAVED. */
struct hs_act_save {
    uint64_t seq;
    bool sync; /* otherwise, fsync is optional */
    /* Only the two epochs and other nodes have changed. The topology may be written seconds later,
     * and sync applies only to hs_core_epochs(). */
    bool is_deferrable;
};

/* A command's outcome. */
struct hs_act_reply {
    uint64_t token;
    int64_t number;
    uint16_t err; /* enum hs_cmd_err */
};

/* The caller passes the messages in the event's frame to its subscribers. */
struct hs_act_deliver {
    uint32_t skipped_n; /* leading messages that were already delivered */
    bool sharded;
};

/* A run in hs_core_runs(), valid until the next step or while its block is lent. The core repairs
 * its loss. */
struct hs_act_relay {
    struct hs_link link;
    uint32_t off, len, messages_n;
    bool is_backlog; /* the run is old, so the peer is catching up */
};

/* This node's subscribers will never get these messages. */
struct hs_act_missed {
    struct hs_node_id publisher; /* zeros if unknown */
    uint64_t messages_n;         /* 0: any number of messages may be lost, or none */
};

/* A log line, which causes nothing. A step drops the notes beyond its limit. */
struct hs_act_note {
    uint8_t what;         /* enum hs_note */
    hs_ix node, other;    /* the nodes concerned, or HS_NIL */
    struct hs_node_id id; /* also identifies a node that is not in the node table */
    int64_t number;
    uint32_t ip_off, ip_size; /* MEET_UNANSWERED, with the port */
    uint16_t port;
    uint32_t rank; /* ELECTION_PLANNED, with the replication offset */
    int64_t offset;
};

struct hs_action {
    uint8_t type; /* enum hs_action_type */
    union {
        struct hs_act_connect connect;
        struct hs_link close; /* the core ignores the HS_EV_LINK_DOWN that follows */
        struct hs_act_send send;
        struct hs_act_save save;
        struct hs_act_reply reply;
        struct hs_act_deliver deliver;
        struct hs_act_relay relay;
        uint32_t store_off; /* where in hs_core_runs() the caller must copy the event's frame */
        uint32_t ask_peer;  /* the sender's index among the peers */
        struct hs_act_missed missed;
        struct hs_node_id new_id; /* HS_ACT_RENEW_NONCE */
        struct hs_act_note note;
    };
};

#endif
