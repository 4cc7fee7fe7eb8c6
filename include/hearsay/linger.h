/* linger.h - the limits of broadcast-linger, and its state per client (overlay/tree/linger.c). */
#ifndef HEARSAY_LINGER_H
#define HEARSAY_LINGER_H

#include <stdint.h>

enum { HS_LINGER_MS = 5, HS_LINGER_BYTES = 64 * 1024, HS_LINGER_MESSAGES = 256 };

/* How many messages of a steady stream share a frame. The rate is that of one publisher. */
static inline double hs_run_messages(double rate, double payload, uint32_t linger_ms)
{
    double n = rate * linger_ms / 1000;

    if (n > HS_LINGER_MESSAGES)
        n = HS_LINGER_MESSAGES;
    if (n * payload > HS_LINGER_BYTES)
        n = HS_LINGER_BYTES / payload;
    return n > 1 ? n : 1;
}

enum hs_wait_state {
    HS_WAIT_NONE,     /* the client's last message did not wait */
    HS_WAIT_BEGUN,    /* the client has been silent since its message began to wait */
    HS_WAIT_GATHERED, /* the client has published again during that wait */
};

/* Starts zeroed. Times are monotonic ms. */
struct hs_linger_client {
    int64_t published_at, waits_since, exempt_until;
    uint32_t batch; /* in which its message waits */
    enum hs_wait_state wait;
    uint16_t futile_n; /* consecutive waits that only delayed this client */
    uint16_t slow_n; /* consecutive gaps that were longer than a wait, since the exemption began */
};

#endif
