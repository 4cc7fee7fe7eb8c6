/* wire_ask.h - the frames of asks (asks.h). docs/internals/protocol.md has their layout. Part of
 * wire.h, which states the rules for threads, errors and memory.
 */
#ifndef HEARSAY_WIRE_ASK_H
#define HEARSAY_WIRE_ASK_H

#include "hearsay/wire_read.h"

enum {
    HS_ASK_HDR_LEN = 44,
    HS_ASK_WANTED_LEN = 128, /* of a reminder's bitmap */
    HS_ASK_REMINDER_LEN = HS_ASK_HDR_LEN + HS_ASK_WANTED_LEN,
    HS_ASK_VALUE_HDR_LEN = 12,
    HS_ASK_ITEM_LEN = 18,
    HS_ASK_VALUES_MAX = 4096,     /* in one report */
    HS_ASK_VALUE_MAX = 64 * 1024, /* bytes of one reply */
    HS_ASK_TOKEN_LEN = 16,        /* characters of the ID that precedes a question */
};

/* An ask is a message in its publisher's stream. */
struct hs_ask_id {
    uint64_t key, incarnation, number;
};

/* Makes the only message of a run an ask. */
struct hs_ask_mark {
    uint16_t timeout_ms; /* 0: the run is no ask */
    bool wants_replies;
    bool is_count; /* follows from the run's stream (counts.h) */
};

struct hs_ask_header {
    struct hs_ask_id id;
    uint8_t round;     /* 0 for the message itself, and one more for each reminder */
    bool is_reminder;  /* otherwise the frame is a report */
    bool is_last;      /* the sender of this report awaits nothing more in this round */
    uint16_t values_n; /* of a report */
};

struct hs_ask_value {
    const uint8_t *bytes; /* NULL if a limit has cut the value, so that only its hash travels */
    uint64_t hash;
    uint32_t len;
};

/* The values of hs_ask_item.value that are no index. */
enum { HS_ASK_SKIPPED = 0xfffe, HS_ASK_CONFIRMED = 0xffff };

/* A member's confirmation, its admission of a loss, or one of its replies. A confirmation with the
 * complement of the member's key is a notice: the member had sent `number` items before a reminder.
 */
struct hs_ask_item {
    uint64_t key;
    uint32_t process;
    uint32_t number; /* a confirmation's subscribers; a reply's number at its member, from 0 */
    uint16_t value;  /* a reply's index into the values of the report */
};

/* These take the frame of a run. */
void hs_wire_mark_ask(uint8_t *run, struct hs_ask_mark mark);
struct hs_ask_mark hs_wire_ask_mark(const uint8_t *run);

/* Turns the asker's ID into the ID for a member's subscriber. A malformed ID stays as it is. */
void hs_wire_ask_token_assign(uint8_t token[HS_ASK_TOKEN_LEN], uint32_t subscriber);
/* The subscriber to which `token` would be assigned, or UINT32_MAX. */
uint32_t hs_wire_ask_token_subscriber(const uint8_t asked[HS_ASK_TOKEN_LEN],
                                      const uint8_t token[HS_ASK_TOKEN_LEN]);

/* In a checked report, the values start at HS_ASK_HDR_LEN, and items fill the rest. The readers and
 * writers of a value return its length in the frame. */
struct hs_ask_header hs_wire_ask_header(const struct hs_view *v);
uint32_t hs_wire_read_ask_value(const uint8_t *p, struct hs_ask_value *value);
struct hs_ask_item hs_wire_ask_item(const uint8_t *p);
uint32_t hs_wire_put_ask_value(uint8_t *dst, const struct hs_ask_value *value);
void hs_wire_put_ask_item(uint8_t *dst, const struct hs_ask_item *item);
/* Completes a frame whose body follows HS_ASK_HDR_LEN bytes after dst. */
void hs_wire_finish_ask(uint8_t *dst, const struct hs_ask_header *h, uint32_t totlen);

/* A reminder's bitmap has a bit for each member that must report again. Members share bits. */
void hs_wire_ask_want(uint8_t wanted[HS_ASK_WANTED_LEN], uint64_t key);
bool hs_wire_ask_wants(const uint8_t wanted[HS_ASK_WANTED_LEN], uint64_t key);

#endif
