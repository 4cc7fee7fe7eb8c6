/* asks_int.h - the state of asks, and the functions that the module's files share.
 *
 * Every member produces items: its confirmation and its replies. Relays only carry items, and the
 * asker only counts them by member. An item may therefore be lost, repeated or rerouted.
 */
#ifndef HEARSAY_ASKS_INT_H
#define HEARSAY_ASKS_INT_H

#include "hearsay/asks.h"
#include "hearsay/core_asks.h"

#include <string.h>
#include <sys/queue.h>

enum {
    REPORT_BYTES_MAX = 256 * 1024, /* as for a run: a longer frame would delay heartbeats */
    BUCKETS = HS_ASKS_KEPT_MAX,
    NO_VALUE = 0xffff,
};

/* Memory with a common limit. */
struct budget {
    size_t bytes;
    const size_t *held_bytes; /* further memory outside the module, or NULL */
};

/* A growing array, whose memory counts in a budget. */
struct buffer {
    uint8_t *p;
    uint32_t n, max; /* bytes */
};

/* Replies. The list owns their bytes. */
struct values {
    struct buffer list;  /* of struct hs_ask_value */
    struct buffer index; /* open addressing: uint16_t places plus 1; only for values_intern() */
    uint32_t bytes_n;    /* of the values that are not cut */
};

/* The reminders that have wanted a member since it last responded. */
struct backoff {
    int64_t reminded_at;
    uint8_t reminders_n;
};

/* One process of a member, under one name. */
struct listener {
    struct hs_ask_member member;
    uint64_t key;
    uint32_t name_off;
    uint16_t previous; /* the place of the last listener with this key, plus 1 */
    /* What the reminders of all asks have learnt (reminders.c). */
    int64_t lost_at;            /* when a reminder last revealed a lost item */
    struct backoff backoffs[2]; /* for confirmations, and for replies */
};

/* An outcome is one byte, with what the asker knows of a listener. */
enum {
    OUTCOME_REASON = 0x0f, /* enum hs_ask_reason, unless the member has confirmed */
    OUTCOME_CONFIRMED = 0x10,
    OUTCOME_SETTLED = 0x20, /* the ask no longer waits for the member */
    OUTCOME_RETIRED = 0x40, /* the listener was outdated when the ask started */
    OUTCOME_UNASKED = 0x80, /* with the last two: the member had failed, and is only named */
};

/* The members that have not left, and their former processes. Asks share this list. */
struct audience {
    uint64_t version, changes_n; /* of the core, at the last refresh */
    uint32_t refs, n;
    uint32_t members_n, awaited_n; /* listeners that are not retired, and not settled */
    uint32_t unasked_n;
    struct buffer listeners, names;
    struct buffer outcomes; /* with which a new ask starts */
    struct buffer index;    /* open addressing by key: uint16_t places plus 1 */
    struct buffer places;   /* by the core's index: uint16_t places plus 1 */
};

enum { SUBSCRIBERS_MAX = 0xffffff }; /* far above the clients that a member can have */

/* The replies of a confirmed member. */
struct progress {
    uint64_t subscribers_n : 24, replies_n : 24;
    uint64_t process : 16; /* the low bits; outside a fleet, only the confirmation tells them */
};

struct mention {
    uint16_t value, member;
};

/* The asker's part of an ask. */
struct tally {
    void *tag;
    struct audience *audience;
    struct buffer outcomes; /* by place in the audience */
    struct buffer progress; /* by place; empty unless the ask wants replies, or is a count */
    struct values values;
    struct buffer counts;   /* a uint64_t for each value */
    struct buffer mentions; /* one (value, member) pair per reply */
    uint32_t members_n, confirmed_n, awaited_n, unasked_n;
    uint64_t subscribers_n;
    uint64_t reviewed_version;
    int64_t review_at;
    int64_t reminded_at, remind_at, remind_ms;
    int64_t backoff_until; /* no awaited member is due earlier, as of `losses_n` */
    uint64_t losses_n;
    bool is_truncated;
};

/* The part of any other member: the items on their way to the asker. */
struct relay {
    struct hs_link up; /* on which this round has arrived first */
    struct values values;
    struct buffer items;   /* encoded */
    int64_t held_at;       /* when the oldest of those items arrived */
    uint32_t forwarded_n;  /* bytes of values sent in this round */
    uint32_t reminded;     /* peers that have got this round's reminder */
    uint32_t finished;     /* peers that will report nothing more in this round */
    bool has_finished;     /* this member has sent its last report of this round */
    bool is_self_unwanted; /* the asker no longer waits for this member */
};

/* What this member itself has to say. */
struct own_part {
    struct values replies;
    struct buffer replied; /* a bitmap of the subscribers */
    int64_t replied_at;
    uint32_t subscribers_n;
    uint32_t told_n; /* items that were passed on: the confirmation, and then the replies */
    bool is_handed, is_lost;
};

struct ask {
    struct hs_ask_id id;
    uint64_t first_incarnation; /* of the ID that the caller knows */
    struct hs_ask_mark mark;
    uint8_t token[HS_ASK_TOKEN_LEN];
    uint8_t round;
    bool is_active;
    int64_t ends_at;
    struct own_part own;
    struct tally *tally; /* NULL unless this member asks */
    struct relay relay;
    LIST_ENTRY(ask) in_bucket;
    TAILQ_ENTRY(ask) in_active, in_relayed; /* in_active also links kept_asks.finished */
};

TAILQ_HEAD(ask_queue, ask);

/* Asks of other members. Their counts are kept apart, so that they displace no client's ask. */
struct kept_asks {
    struct ask_queue all;      /* oldest first */
    struct ask_queue finished; /* those that are not active */
    uint32_t n;
};

struct hs_asks {
    struct hs_asks_conf conf;
    struct hs_asks_counts counts;
    int64_t now_ms, due_ms;
    int64_t crowded_until;    /* asks of half-closed clients end until then */
    int64_t sweep_at;         /* when ended asks are next freed */
    int64_t forgotten_until;  /* the latest end of an ask that this member lacks for want of room */
    uint64_t local_n;         /* asks that no tree has carried */
    uint64_t members_version; /* rises when a listener retires */
    uint64_t losses_n;        /* that reminders have revealed */
    int64_t probed_at;        /* the last reminder without a known loss */
    struct budget own_budget, relay_budget;
    struct budget list_budget; /* what the numbers of members and of open asks bound */
    uint32_t open_n;           /* this member's asks, without its counts */
    struct audience *audience; /* the newest, or NULL */
    struct ask_queue active;   /* the asks with work, oldest first */
    struct kept_asks kept[2];  /* by is_count */
    LIST_HEAD(, ask) buckets[BUCKETS];
    uint32_t value_offs[HS_ASK_VALUES_MAX]; /* of the report that is being read */
    uint8_t frame[REPORT_BYTES_MAX];        /* that is being written */
};

static inline uint32_t values_count(const struct values *v)
{
    return v->list.n / (uint32_t)sizeof(struct hs_ask_value);
}

static inline struct hs_ask_value *values_at(const struct values *v, uint32_t place)
{
    return (struct hs_ask_value *)(void *)v->list.p + place;
}

static inline size_t budget_used(const struct budget *b)
{
    return b->bytes + (b->held_bytes != NULL ? *b->held_bytes : 0);
}

static inline struct budget *budget_of(struct hs_asks *a, const struct ask *ask)
{
    return ask->tally != NULL ? &a->own_budget : &a->relay_budget;
}

static inline int64_t ask_started_at(const struct ask *ask)
{
    return ask->ends_at - ask->mark.timeout_ms;
}

static inline struct listener *audience_at(const struct audience *u, uint32_t place)
{
    return (struct listener *)(void *)u->listeners.p + place;
}

static inline const char *audience_name(const struct audience *u, uint32_t place)
{
    return (const char *)u->names.p + audience_at(u, place)->name_off;
}

static inline struct progress *tally_progress(const struct tally *t, uint32_t place)
{
    return (struct progress *)(void *)t->progress.p + place;
}

/* The first awaited place from `place` on, or HS_NIL. Skips settled members eight at a time. */
static inline uint32_t tally_next_awaited(const struct tally *t, uint32_t place)
{
    const uint64_t settled = UINT64_MAX / 0xff * OUTCOME_SETTLED;

    while (place + 8 <= t->outcomes.n && (hs_get64(t->outcomes.p + place) & settled) == settled)
        place += 8;
    while (place < t->outcomes.n && (t->outcomes.p[place] & OUTCOME_SETTLED) != 0)
        place++;
    return place < t->outcomes.n ? place : HS_NIL;
}

static inline uint64_t *tally_count(const struct tally *t, uint32_t value)
{
    return (uint64_t *)(void *)t->counts.p + value;
}

/* buffer.c */
void *buffer_extend(struct budget *budget, struct buffer *b, uint32_t len);
void buffer_free(struct budget *budget, struct buffer *b);

/* values.c */
bool values_append(struct budget *budget, struct values *v, const struct hs_ask_value *value);
uint16_t values_intern(struct budget *budget, struct values *v, const struct hs_ask_value *value,
                       uint32_t bytes_max);
void values_free(struct budget *budget, struct values *v);

/* audience.c */
bool audience_refresh(struct hs_asks *a);
void audience_drop(struct hs_asks *a, struct audience *u);
uint32_t audience_find(const struct tally *t, uint64_t key);

/* tally.c */
struct tally *tally_create(struct hs_asks *a, struct hs_ask_mark mark, void *tag);
void tally_destroy(struct hs_asks *a, struct tally *t);
void tally_add(struct hs_asks *a, struct ask *ask, const struct hs_ask_item *item,
               const struct hs_ask_value *value);
int64_t tally_advance(struct hs_asks *a, struct ask *ask);

/* reminders.c */
void reminders_start(const struct hs_asks *a, struct tally *t, uint16_t timeout_ms);
void reminders_read(struct hs_asks *a, struct ask *ask, const struct hs_ask_item *item,
                    uint8_t round);
int64_t reminders_advance(struct hs_asks *a, struct ask *ask);

/* cover.c */
struct hs_count_cover cover_of(const struct hs_asks *a, const struct tally *t);

/* result.c */
struct hs_ask_result *result_create(struct tally *t);

/* relay.c */
void relay_add(struct hs_asks *a, struct ask *ask, const struct hs_ask_item *item,
               const struct hs_ask_value *value);
int64_t relay_advance(struct hs_asks *a, struct ask *ask, bool awaits_self);
uint32_t relay_remind(struct hs_asks *a, const uint8_t *reminder, uint32_t peers);
void relay_decline(struct hs_asks *a, struct hs_link link, const struct hs_ask_header *h,
                   bool has_skipped);
void relay_clear(struct hs_asks *a, struct relay *r);

/* table.c */
struct ask *table_find(struct hs_asks *a, const struct hs_ask_id *id);
struct ask *table_add(struct hs_asks *a, const struct hs_ask_id *id, struct hs_ask_mark mark,
                      const struct hs_publish *message, struct tally *tally);
void table_remove(struct hs_asks *a, struct ask *ask);
void table_activate(struct hs_asks *a, struct ask *ask, bool is_active);
void table_make_room(struct hs_asks *a);
void table_make_place(struct hs_asks *a, bool is_count);
int64_t table_sweep(struct hs_asks *a);

/* own_part.c */
void own_tell(struct hs_asks *a, struct ask *ask);
void own_repeat(struct hs_asks *a, struct ask *ask);
bool own_is_awaited(const struct ask *ask);

#endif
