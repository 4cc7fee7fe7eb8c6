/* wire_tree.h - the frames of the broadcast trees (docs/internals/mesh.md).
 * Part of wire.h, which states the rules for threads, errors and memory. */
#ifndef HEARSAY_WIRE_TREE_H
#define HEARSAY_WIRE_TREE_H

#include "hearsay/wire_read.h"

#define HS_TREE_NUMBER_MAX ((uint64_t)1 << 62) /* bounds positions and incarnations */

enum {
    HS_OFF_RUN_INCARNATION = 24,
    HS_RUN_HDR_LEN = 44,
    HS_RUN_COST = 512, /* overhead charged per message batch, to bound queue entries */
    HS_OFF_TREE_RECEIVED = 16,
    HS_OFF_TREE_FLAGS = 20,
    HS_TREE_HDR_LEN = 21,
    HS_TREE_LOWS = 4,
    HS_TREE_DIGEST_PARTS = 64, /* a stream belongs to the part of its key modulo this number */
    HS_ANNOUNCEMENT_MAX = 77,
    HS_PATH_UNKNOWN = 0,
    HS_PATH_PUBLISHER = 1,
};

/* The flags of a tree frame. */
enum {
    HS_TREE_RESET = 1,      /* the sender has forgotten the state of this link */
    HS_TREE_WANTED = 2,     /* the sender has chosen the receiver, a direct member, as a peer */
    HS_TREE_RECEIVING = 4,  /* a long frame from the receiver is still arriving */
    HS_TREE_KEY_SUMS = 8,   /* always set: announcements to the parent end with key_sum */
    HS_TREE_PATHS = 32,     /* announcements end with a path, or are short */
    HS_TREE_FULL = 64,      /* the sender has no room for the receiver, and ignores its frames */
    HS_TREE_SUPPLIED = 128, /* the sender hears of minor streams in its own zone */
};

/* The flags of an announcement. */
enum {
    HS_TREE_PARENT = 1,
    HS_TREE_RESEND = 2,
    HS_TREE_ORPHAN = 4,
    HS_TREE_ENDED = 8,       /* a later incarnation has replaced the stream */
    HS_TREE_TICKETS = 16,    /* the stream carries tickets instead of clients' messages */
    HS_TREE_SINCE_JOIN = 32, /* held_n counts the messages since the receiver became a member */
    HS_TREE_ASK = 64,        /* the sender wants the receiver's position at once */
    HS_TREE_IDLE = 128,      /* the sender holds no message, and sends idle_ms instead of held_n */
};

/* In a frame with HS_TREE_PATHS, combinations that are otherwise meaningless have these meanings. A
 * short announcement has only `key` and `next`. */
enum {
    HS_TREE_STANDBY = HS_TREE_RESEND, /* the sender wants each new position soon */
    /* Short: only the position has changed. The position 0 asks for a full announcement. */
    HS_TREE_BRIEF = HS_TREE_PARENT | HS_TREE_ORPHAN,
    HS_TREE_DIGEST =
        HS_TREE_BRIEF | HS_TREE_RESEND, /* short: `key` is a hash of the idle streams */
    /* Short: a run is on its way into the receiver's zone. `next` numbers the notices. */
    HS_TREE_NOTICE = HS_TREE_BRIEF | HS_TREE_ENDED,
    /* Short: `key` is a hash of all streams of the part `next`. HS_TREE_DIGEST follows. */
    HS_TREE_DIGEST_PART = HS_TREE_DIGEST | HS_TREE_ENDED,
    /* Short, to the publisher of the stream just announced: `key` is a hash of the sender's last
     * runs, which end at `next`. */
    HS_TREE_FINGERPRINT = HS_TREE_BRIEF | HS_TREE_TICKETS,
    /* Short: the sender has had every message from `next` up to its position. */
    HS_TREE_WITNESS = HS_TREE_BRIEF | HS_TREE_SINCE_JOIN,
};

/* A member's counts have a stream of their own, so that their loss is no loss of messages. The
 * stream's incarnations lie in a range that no clock reaches. */
#define HS_TREE_COUNTS_SPAN ((uint64_t)1 << 59)
#define HS_TREE_COUNTS_BASE (5 * HS_TREE_COUNTS_SPAN)

static inline bool hs_tree_has_counts(uint64_t incarnation)
{
    return incarnation - incarnation % HS_TREE_COUNTS_SPAN == HS_TREE_COUNTS_BASE;
}

/* A member's key plus this number is the key of its counts. That key lies one step behind the
 * member on the first ring (hs_wire_ring_distance()), so a node that takes it for a member's key
 * still finds the right gates. */
#define HS_TREE_COUNTS_STEP UINT64_C(0xf1de83e19937733d)

struct hs_run {
    uint64_t key, incarnation, first;
    uint64_t stable; /* a position that every member has reached; 0 if unknown or far behind */
    uint16_t messages_n;
    bool is_marked;
};

struct hs_announcement {
    uint64_t key, incarnation, next;
    uint64_t lows[HS_TREE_LOWS]; /* only with HS_TREE_PARENT */
    uint64_t key_sum;            /* sum of the keys of the nodes at lows[0], if has_key_sum */
    uint32_t held_n, age_ms;
    uint32_t idle_ms; /* time since the last message; only with HS_TREE_IDLE */
    uint32_t path;    /* from the publisher to the sender; a smaller number is a shorter path */
    uint8_t flags;
    bool has_key_sum; /* set with HS_TREE_PARENT in a frame that has HS_TREE_KEY_SUMS */
    bool has_path;    /* set in a frame that has HS_TREE_PATHS */
};

static inline bool hs_announcement_is_short(const struct hs_announcement *a)
{
    return a->has_path && (a->flags & HS_TREE_BRIEF) == HS_TREE_BRIEF;
}

/* A body is a message as frames carry it: two lengths, the channel and the message. */
uint32_t hs_wire_body_len(const struct hs_publish *p);
/* Reads a body of a checked frame, and returns its length. */
uint32_t hs_wire_read_body(const uint8_t *body, struct hs_publish *p);
/* The offset and the number of the bodies that fill the rest of a checked PUBLISH, PUBLISHSHARD or
 * run. The first skipped_n messages of a run are left out. */
uint32_t hs_wire_bodies(const struct hs_view *v, uint32_t skipped_n, uint32_t *messages_n);

void hs_wire_run(const struct hs_view *v, struct hs_run *run);
uint32_t hs_wire_build_run(uint8_t *dst, const struct hs_run *run,
                           const struct hs_publish *messages);

/* Walks a checked tree frame; *off starts as HS_TREE_HDR_LEN. False after the last announcement. */
bool hs_wire_announcement_next(const struct hs_view *v, uint32_t *off, struct hs_announcement *a);
uint32_t hs_wire_put_announcement(uint8_t *dst, const struct hs_announcement *a);
/* Completes a tree frame whose announcements follow HS_TREE_HDR_LEN bytes after dst. */
void hs_wire_finish_tree(uint8_t *dst, uint32_t received, uint8_t flags, uint32_t totlen);

#endif
