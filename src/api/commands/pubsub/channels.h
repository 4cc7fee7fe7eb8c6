/* channels.h - who listens to what.
 *
 * A topic is a channel or a pattern that somebody listens to; a subscription
 * joins it to a session. Each reactor has its own set with the sessions it
 * holds, so a delivery touches nothing shared. One more set, of counts only
 * and behind a lock, is the directory that PUBSUB reads.
 */
#ifndef COMMANDS_CHANNELS_H
#define COMMANDS_CHANNELS_H

#include "patterns.h"

enum topic_kind { TOPIC_CHANNEL, TOPIC_PATTERN, TOPIC_SHARD, TOPIC_EVENTS, TOPIC_KINDS };

struct session;
struct subscription;

/* Something in a hash table, found by what its user compares. */
struct entry {
    struct entry *next;
    uint64_t hash;
};

struct table {
    struct entry **buckets;
    uint32_t buckets_n, n;
};

struct topic {
    struct entry entry;
    struct topic *prev, *next;         /* of its kind; a pattern's are the index's */
    struct subscription *first, *last; /* of this reactor; none in the directory */
    union {
        uint64_t rank;     /* of a pattern: lower for an older pattern */
        uint64_t digest;   /* of a service's channel: at the last message, or else 0 */
        uint32_t moved_at; /* the position in the delivery log, if has_moved */
    };
    uint32_t n;
    /* These fields share a word, because a larger topic would lower the limit on subscriptions. */
    uint32_t listeners_n : 28;
    uint32_t kind : 2;     /* enum topic_kind */
    bool has_moved : 1;    /* a shard channel whose slot has left this shard */
    bool is_by_suffix : 1; /* a pattern whose anchor is its suffix */
    char name[];
};

struct topics {
    struct table by_name;
    struct topic *first, *last; /* the channels of services, then oldest first; NULL for patterns */
};

struct subscription {
    struct entry entry;
    struct topic *topic;
    struct session *session;
    struct subscription *prev, *next;           /* of the topic */
    struct subscription *mine_prev, *mine_next; /* of the session and kind */
    struct subscription *again_next;            /* in the next pass of the fan-out */
};

/* What one session listens to, oldest first. */
struct listening {
    struct {
        struct subscription *first, *last;
        uint32_t n;
    } kinds[TOPIC_KINDS];
    uint32_t matches_n; /* its subscriptions in the later passes of the fan-out */
};

/* The progress of one series of messages (fanout.c). */
struct fanout {
    struct subscription *next;                     /* of a matching topic, or NULL */
    struct subscription *again_first, *again_last; /* those that need a further pass */
    uint32_t pass;
    bool is_running;
};

struct channels {
    struct fanout fanout;
    uint32_t filter[HS_CHANNEL_CLASSES]; /* topics other than patterns, by hs_channel_class() */
    uint64_t seed;                       /* so that nobody can choose names that collide */
    struct topics kinds[TOPIC_KINDS];
    struct table subscriptions; /* by topic and session */
    uint32_t n;
    struct patterns patterns;     /* empty in the directory */
    struct pattern_search search; /* of the fan-out */
};

/* While a series is under way, no subscription to messages may begin or end. */
static inline bool channels_are_amid(const struct channels *c)
{
    return c->fanout.is_running;
}

bool channels_is_of_service(const struct topic *t);

void channels_init(struct channels *c, uint64_t seed);
/* Nobody listens any more: only the tables are left. */
void channels_fini(struct channels *c);

struct topic *channels_find(const struct channels *c, enum topic_kind kind, const char *name,
                            size_t n);
/* One more or less listener, without a session: for the directory. False: no memory. */
bool channels_count_up(struct channels *c, enum topic_kind kind, const char *name, size_t n);
void channels_count_down(struct channels *c, enum topic_kind kind, const char *name, size_t n);

struct subscription *channels_subscription(const struct channels *c, enum topic_kind kind,
                                           const struct session *s, const char *name, size_t n);
/* Walks all subscriptions in no order, from NULL until it returns NULL. */
const struct subscription *channels_next_subscription(const struct channels *c,
                                                      const struct subscription *sub);
/* NULL: no memory. Not subscribed yet. */
struct subscription *channels_subscribe(struct channels *c, enum topic_kind kind, struct session *s,
                                        struct listening *mine, const char *name, size_t n);
void channels_unsubscribe(struct channels *c, struct listening *mine, struct subscription *sub);

#endif
