/* linger.h - the default and the limits of broadcast-linger (overlay/tree/linger.c). */
#ifndef HEARSAY_LINGER_H
#define HEARSAY_LINGER_H

#include <stdint.h>

enum { HS_LINGER_MS = 0, HS_LINGER_BYTES = 64 * 1024, HS_LINGER_MESSAGES = 256 };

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

#endif
