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

/* A growing array, whose memory counts in hs_asks.bytes. */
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

struct listener {
    struct hs_ask_member member;
    uint64_t key;
    uint32_t name_off;
};

/* The members that were up at one version of the core. Asks share this list. */
struct audience {
    uint64_t version;
    uint32_t refs, n, index_mask;
    struct buffer listeners, names;
    struct buffer index; /* open addressing by key: uint16_t places plus 1 */
};

/* What the asker knows of one member of the audience. */
struct outcome {
    uint32_t process, subscribers_n, replies_n;
    uint8_t reason; /* enum hs_ask_reason, unless is_confirmed */
    bool is_confirmed;
    bool is_settled; /* the ask no longer waits for this member */
};

struct mention {
    uint16_t value, member;
};

/* The asker's part of an ask. */
struct tally {
    void *tag;
    struct audience *audience;
    struct buffer outcomes; /* by place in the audience */
    struct values values;
    struct buffer counts;   /* a uint64_t for each value */
    struct buffer mentions; /* one (value, member) pair per reply */
    uint32_t awaited_n;
    uint64_t reviewed_version;
    int64_t review_at, remind_at, remind_ms;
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
    TAILQ_ENTRY(ask) in_active, in_relayed;
};

TAILQ_HEAD(ask_queue, ask);

struct hs_asks {
    struct hs_asks_conf conf;
    struct hs_asks_counts counts;
    int64_t now_ms, due_ms;
    int64_t sweep_at;        /* when ended asks are next freed */
    int64_t forgotten_until; /* the latest end of an ask that this member lacks for want of room */
    uint64_t local_n;        /* asks that no tree has carried */
    size_t bytes;
    uint32_t n, open_n;
    struct audience *audience; /* the newest, or NULL */
    struct ask_queue active;   /* the asks with work, oldest first */
    struct ask_queue relayed;  /* the asks of other members, oldest first */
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

static inline const struct listener *audience_at(const struct audience *u, uint32_t place)
{
    return (const struct listener *)(const void *)u->listeners.p + place;
}

static inline struct outcome *tally_outcome(const struct tally *t, uint32_t place)
{
    return (struct outcome *)(void *)t->outcomes.p + place;
}

static inline uint64_t *tally_count(const struct tally *t, uint32_t value)
{
    return (uint64_t *)(void *)t->counts.p + value;
}

/* buffer.c */
void *buffer_extend(struct hs_asks *a, struct buffer *b, uint32_t len);
void buffer_free(struct hs_asks *a, struct buffer *b);

/* values.c */
bool values_append(struct hs_asks *a, struct values *v, const struct hs_ask_value *value);
uint16_t values_intern(struct hs_asks *a, struct values *v, const struct hs_ask_value *value,
                       uint32_t bytes_max);
void values_free(struct hs_asks *a, struct values *v);

/* audience.c */
struct audience *audience_take(struct hs_asks *a);
void audience_drop(struct hs_asks *a, struct audience *u);
uint32_t audience_find(const struct audience *u, uint64_t key);

/* tally.c */
struct tally *tally_create(struct hs_asks *a, uint16_t timeout_ms, void *tag);
void tally_destroy(struct hs_asks *a, struct tally *t);
void tally_add(struct hs_asks *a, struct ask *ask, const struct hs_ask_item *item,
               const struct hs_ask_value *value);
int64_t tally_advance(struct hs_asks *a, struct ask *ask);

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
bool table_make_room(struct hs_asks *a);
int64_t table_sweep(struct hs_asks *a);

/* own_part.c */
void own_tell(struct hs_asks *a, struct ask *ask);
bool own_is_awaited(const struct ask *ask);

#endif
