/* counts.h - the fleet-wide counts of this member's clients (counts.c). */
#ifndef HEARSAY_OWNER_COUNTS_H
#define HEARSAY_OWNER_COUNTS_H

#include "count_pace.h"

#include "hearsay/counts.h"
#include "hearsay/owner.h"

struct count;

/* Starts zeroed. */
struct owner_counts {
    struct hs_request *first, *last; /* the requests with channels that have not begun */
    struct count *repeats;           /* the counts that ask again, the soonest first */
    uint32_t open_n;                 /* counts that have begun */
    size_t open_bytes;               /* of their channels' names */
    bool is_held;                    /* the next ask has had to wait for its turn */
    struct count_pace pace;
};

/* Takes a request of PUBSUB NUMSUB. */
void owner_count(struct hs_owner *o, struct hs_request *req);
/* Starts the asks that are due. */
void owner_counts_resume(struct hs_owner *o);
/* When owner_counts_resume() may next have work, in monotonic ms; INT64_MAX for never. */
int64_t owner_counts_due_ms(const struct hs_owner *o);
/* hs_asks_conf.finish_count */
void owner_count_asked(void *owner, void *tag, const struct hs_count_cover *cover);
/* Answers all requests. Call after hs_asks_stop(). */
void owner_counts_abandon(struct hs_owner *o);

/* pubsub.c */
/* Whether the reactors and the links take an ask now. */
bool owner_takes_count(const struct hs_owner *o);
/* Publishes the ask of a count. False if no send buffer has room. */
bool owner_publish_count(struct hs_owner *o, const struct hs_cmd *cmd, struct count *count);

#endif
