/* counts.h - the rule of a fleet-wide count of subscribers.
 *
 * A count covers exactly the members that are `ok` when it replies. It is a series of asks
 * (asks.h), usually of one. An ask waits for each `ok` member until that member answers or stops
 * being `ok`. Its end compares the answers with the member list of that moment. If an `ok` member
 * has not answered, the count asks again.
 *
 * Two limits make every count end:
 * - A member can stay `ok` without ever answering. The count then fails, because it knows no
 * number.
 * - In a large fleet, a member may appear during every ask. After HS_COUNT_REPEATS_MAX further asks
 *   for such members, the count omits those that have appeared during the last ask.
 *
 * The functions are pure, so any thread may call them. They cannot fail, and allocate nothing.
 */
#ifndef HEARSAY_COUNTS_H
#define HEARSAY_COUNTS_H

#include "hearsay/base.h"

enum {
    /* Of the first ask, which may also build a tree, with several round trips between zones. */
    HS_COUNT_TIMEOUT_MS = 3000,
    HS_COUNT_PAUSE_MS = 100, /* before a silent member is asked again, as it may be overloaded */
    HS_COUNT_REPEATS_MAX = 3,
    /* A count fails after the longer of these times, by which a lost member is long suspected. */
    HS_COUNT_PATIENCE_MS = 30000,
    HS_COUNT_PATIENCE_TIMEOUTS = 10,
};

/* What the member list and the answers say about the members that are `ok` at the end of an ask. */
struct hs_count_cover {
    uint64_t subscribers_n; /* of the members that have answered */
    uint32_t silent_n;      /* members that were awaited in vain */
    uint32_t new_n;         /* processes that have joined or returned during the ask */
    uint32_t foreign_n;     /* Redis and Valkey servers, which cannot answer */
};

struct hs_count {
    int64_t asks_at, fails_at; /* monotonic ms */
    uint16_t timeout_ms;       /* of the next ask */
    uint8_t repeats_n;         /* for new members */
};

enum hs_count_step { HS_COUNT_REPLIES, HS_COUNT_ASKS_AGAIN, HS_COUNT_FAILS };

int64_t hs_count_patience_ms(int64_t node_timeout_ms);
struct hs_count hs_count_begin(hs_mono now, int64_t node_timeout_ms);
/* Call at the end of each ask. A further ask is due at `asks_at`. */
enum hs_count_step hs_count_next(struct hs_count *count, hs_mono now,
                                 const struct hs_count_cover *cover);

#endif
