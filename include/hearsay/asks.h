/* asks.h - broadcasts that are confirmed and answered.
 *
 * The module reads a core's members and trees, changes neither, and collects for each ask which
 * members have handed its message to their subscribers. It has no clock, thread or I/O, so the
 * daemon and the simulator both run it.
 *
 * Each member writes its own items: one confirmation, once all its reactors have queued the message
 * for their subscribers, and its numbered replies. An item names the member and its process. Relays
 * only carry items, and the asker counts them by member. A lost item can thus only make a member
 * missing, and a repeated item changes nothing. An item has 18 bytes. Sums would be shorter, but
 * could neither name a member nor survive a change of parent.
 *
 * Items travel to the asker in reports, and in rounds:
 * 1. Round 0 follows the publisher's tree.
 * 2. If members are still awaited and items have stopped arriving, the asker starts the next round
 *    with a reminder. The reminder crosses every link, and so finds a way around dead and frozen
 *    relays.
 * 3. Each awaited member sends a notice with the number of items that it had sent, and then those
 *    items again. A member that has passed the message without delivering it reports `skipped`.
 *
 * A healthy ask costs one report per member, and the asker receives one report per child. A
 * reminder costs two small frames per link, also between zones.
 *
 * Threads: a struct hs_asks belongs to the thread of its core.
 * Errors:  without memory, a member stays silent and is named as missing. It is never miscounted.
 * Memory:  this member's asks and other members' asks have separate limits, and each group has
 *          HS_ASKS_BYTES_MAX for replies. An open ask also takes 1 byte per member, or 9 with
 *          replies, which does not count towards that limit. So does the ask of a count. Counts
 *          never take the places of other asks, and the caller limits its own counts.
 */
#ifndef HEARSAY_ASKS_H
#define HEARSAY_ASKS_H

#include "hearsay/core.h"
#include "hearsay/counts.h"

enum {
    HS_ASK_TIMEOUT_MS = 5000,
    HS_ASK_TIMEOUT_MS_MAX = 60000, /* the time for which the trees repair a message */
    HS_ASKS_OPEN_MAX = 1024,       /* of this member's clients; a further ask is refused */
    HS_ASKS_KEPT_MAX = 4096,       /* of other members, and as many counts; the oldest is dropped */
    HS_ASKS_BYTES_MAX = 64 << 20,
    HS_ASKS_ROOMY_BYTES = HS_ASKS_BYTES_MAX / 4 * 3, /* the rest is for the kept asks' replies */
    HS_ASK_LINGER_MS = 1000, /* the ask of a half-closed client lasts this long in a full table */
    /* A result is truncated beyond these limits. */
    HS_ASK_RESULT_BYTES_MAX = 4 << 20,       /* of the distinct values */
    HS_ASK_RESULT_VALUES_MAX = HS_NODES_MAX, /* one for each member of the largest fleet */
    HS_ASK_RESULT_NAMES_MAX = 2 * HS_NODES_MAX,
};

enum hs_ask_reason {
    HS_MISSING_TIMEOUT,
    HS_MISSING_FAILED,
    HS_MISSING_LEFT,
    HS_MISSING_RESTARTED,
    HS_MISSING_SKIPPED,
    HS_MISSING_UNSUPPORTED,
    HS_MISSING_REASONS,
};

struct hs_ask_absentee {
    const char *name; /* the node name, else the host name, else the ID */
    enum hs_ask_reason reason;
};

/* A confirmed member whose subscribers owe replies. */
struct hs_ask_debtor {
    const char *name;
    uint32_t owed_n;
};

struct hs_ask_answer {
    const uint8_t *bytes;
    const char *const *names; /* of the members with this reply, each once */
    uint32_t len, names_n;
    uint64_t count;
};

/* One block, which its receiver frees with hs_free(). */
struct hs_ask_result {
    size_t size; /* of the block */
    uint64_t subscribers_n;
    uint32_t members_n, confirmed_n, answers_n, unanswered_n, unasked_n;
    bool is_truncated;
    const struct hs_ask_absentee *missing; /* members_n - confirmed_n */
    const struct hs_ask_answer *answers;   /* the most frequent first */
    const struct hs_ask_debtor *unanswered;
    const char *const *unasked; /* the members that had failed before the ask */
};

struct hs_asks_counts {
    uint64_t started, incomplete, truncated, reminders; /* of this member's own asks */
    uint64_t reports;                                   /* frames received for those asks */
    uint64_t evicted; /* other members' asks, dropped before this member's part was done */
};

/* No callback may call this module or step the core. */
struct hs_asks_conf {
    const struct hs_core *core;
    /* The frame is borrowed, and may be lost. */
    void (*send)(void *ctx, struct hs_link link, const uint8_t *frame, uint32_t len);
    /* Ends an ask of this member. `result` is NULL if memory has run out. */
    void (*finish)(void *ctx, void *tag, struct hs_ask_result *result);
    void *ctx;
    /* Whether the client of an open ask has gone. If the table is full, a client that has only
     * closed its sending side counts too. May be NULL. */
    bool (*is_abandoned)(const void *tag, bool is_full);
    /* The size of the results that the caller still holds. They count as replies. May be NULL. */
    const size_t *held_bytes;
    /* Replaces `finish` for the ask of a count. May be NULL if this member never counts. */
    void (*finish_count)(void *ctx, void *tag, const struct hs_count_cover *cover);
};

struct hs_asks;

struct hs_asks *hs_asks_create(const struct hs_asks_conf *conf);
/* Drops the open asks without a callback. */
void hs_asks_destroy(struct hs_asks *a);
const struct hs_asks_counts *hs_asks_counts(const struct hs_asks *a);
const char *hs_ask_reason_name(enum hs_ask_reason reason);

/* Whether hs_asks_start() may follow for an ask that is no count. */
bool hs_asks_have_room(const struct hs_asks *a);
/* Call right after the step of a command that has `ask` set. `finish` gets the tag exactly once.
 * Returns the ID for hs_asks_handed(). */
struct hs_ask_id hs_asks_start(struct hs_asks *a, hs_mono now, const struct hs_cmd *cmd, void *tag);
/* Call after a step that has caused HS_ACT_ASK or HS_ACT_ASK_COPY. Returns true if the step has
 * delivered an ask, and then sets the ID for hs_asks_handed(). */
bool hs_asks_receive(struct hs_asks *a, hs_mono now, const struct hs_event *ev,
                     const struct hs_action *action, struct hs_ask_id *id);
/* This member has handed the message to all its subscribers, or has lost it for some. */
void hs_asks_handed(struct hs_asks *a, hs_mono now, const struct hs_ask_id *id,
                    uint32_t subscribers_n, bool is_lost);
/* A reply of at most HS_ASK_VALUE_MAX bytes. False if no question with this token awaits a reply.
 * If `value` is NULL, the call only tests that. Each subscriber's token takes one reply. */
bool hs_asks_reply(struct hs_asks *a, hs_mono now, const uint8_t token[HS_ASK_TOKEN_LEN],
                   const uint8_t *value, uint32_t len);

/* Sends what is due, and finishes asks. Call after each batch of steps and calls. */
void hs_asks_advance(struct hs_asks *a, hs_mono now);
/* When the next call is due without an event, as of the last call; INT64_MAX for never. */
int64_t hs_asks_due_ms(const struct hs_asks *a);
/* Finishes this member's asks with what they have. */
void hs_asks_stop(struct hs_asks *a);

#endif
