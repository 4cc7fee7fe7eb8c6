/* linger.h - the limits of broadcast-linger, and the periods in which a busy member works.
 *
 * The core decides whether the member is busy (overlay/tree/linger.c). A busy publisher sends its
 * own messages once per period, and a busy relay reads the links with broadcasts once per period.
 */
#ifndef HEARSAY_LINGER_H
#define HEARSAY_LINGER_H

#include <stdint.h>

enum {
    HS_LINGER_BYTES = 64 * 1024,
    HS_LINGER_MESSAGES = 256,
    /* An event's weight per ms of the period. Below a whole ms, so that the relays of one
     * busy publisher, which get one run per period, stay idle. */
    HS_BUSY_EVENT_US = 875,
    /* Links are read at least this often, because they carry heartbeats too, and because the waits
     * of all hops add up. */
    HS_READ_PAUSE_MS_MAX = 5,
    HS_READ_PAUSE_BYTES = 16 * 1024, /* this much unread data ends a link's pause */
};

static inline uint32_t hs_read_pause_ms(uint32_t linger_ms)
{
    return linger_ms < HS_READ_PAUSE_MS_MAX ? linger_ms : HS_READ_PAUSE_MS_MAX;
}

/* The end of the period that contains now_ms. Periods are counted back from the end of the busy
 * time, so all threads of a member agree on them. The member must be busy at now_ms, and the period
 * must be positive. */
static inline int64_t hs_period_end_ms(int64_t now_ms, int64_t busy_until_ms, uint32_t period_ms)
{
    return now_ms + 1 + (busy_until_ms - now_ms - 1) % period_ms;
}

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
