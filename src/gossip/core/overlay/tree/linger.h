/* linger.h - the state of the rule that decides whether a published message waits for others. */
#ifndef HEARSAY_CORE_LINGER_H
#define HEARSAY_CORE_LINGER_H

#include "hearsay/linger.h"

#include <stdbool.h>

/* Times are monotonic ms. */
struct linger {
    int64_t sent_at, offered_at;
    int64_t credit_ms;           /* grows with each message, and shrinks with time */
    uint32_t batch;              /* counts the sent batches */
    int64_t expired_at;          /* when a batch last waited for the whole time */
    struct hs_linger_client all; /* all clients, taken as one */
};

/* Whether the client's message should wait until linger_ms after l->sent_at. */
bool linger_holds(struct linger *l, struct hs_linger_client *client, int64_t now,
                  int64_t linger_ms);
void linger_sent(struct linger *l, int64_t now, int64_t linger_ms);

#endif
