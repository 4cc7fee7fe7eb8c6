/* linger.h - the state of the rule that decides whether a published message waits for others. */
#ifndef HEARSAY_CORE_LINGER_H
#define HEARSAY_CORE_LINGER_H

#include "hearsay/linger.h"

#include <stdbool.h>

/* Times are monotonic ms. */
struct linger {
    int64_t sent_at, offered_at;
    int64_t credit_ms; /* grows with each message, and shrinks with time */
};

/* Whether a new message should wait until linger_ms after l->sent_at. */
bool linger_holds(struct linger *l, int64_t now, int64_t linger_ms);

#endif
