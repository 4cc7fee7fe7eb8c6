/* slack.h - what a reactor may put off until its next frame, to be woken less often.
 *
 * Where a frame comes every few milliseconds, what is due can be done in the turn of the next one.
 * That spares a wake-up; and a timer that ends before the kernel's own tick is written to the
 * hardware for every sleep, which is dear in a virtual machine.
 *
 * Where nothing comes but heartbeats of thousands of links, two of them share a turn. Whoever sends
 * one every few seconds is in no hurry; after anything else, nothing waits for a while.
 *
 * Bounds: if frames stop coming, something is done SLACK_MS late, or taken PAIR_MS late.
 */
#ifndef NET_SLACK_H
#define NET_SLACK_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SLACK_MS = 5,       /* more than a tick of a kernel with 250 Hz */
    SLACK_PAST_MS = 32, /* of so many milliseconds, */
    SLACK_BUSY_MS = 12, /* so many must have had a frame, */
    PAIR_BUSY_MS = 18,  /* and so many for the second of a pair to be there */
    PAIR_MS = 3,        /* within this time */
    RARE_MS = 2000,     /* between two frames of a link, if the second is a rare heartbeat */
    HURRY_MS = 100,     /* after anything else */
};

struct slack {
    int64_t frame_ms; /* when the last one came */
    int64_t hurry_ms; /* until when there are no pairs */
    uint32_t busy;    /* bit n: one came n ms before frame_ms */
};

static inline uint32_t slack_busy(const struct slack *s, int64_t now_ms)
{
    int64_t ms = now_ms - s->frame_ms;

    return ms < SLACK_PAST_MS ? s->busy << ms : 0;
}

/* A pair counts as two milliseconds, and a burst as no more. */
static inline void slack_frame_came(struct slack *s, int64_t now_ms)
{
    uint32_t busy = slack_busy(s, now_ms);

    s->busy = busy | (busy & 1) << 1 | 1;
    s->frame_ms = now_ms;
}

/* Something came that is no rare heartbeat. */
static inline void slack_hurry(struct slack *s, int64_t now_ms)
{
    s->hurry_ms = now_ms + HURRY_MS;
}

static inline int64_t slack_ms(const struct slack *s, int64_t now_ms)
{
    return __builtin_popcount(slack_busy(s, now_ms)) >= SLACK_BUSY_MS ? SLACK_MS : 0;
}

/* Only right after a frame: a wait that has brought none is not repeated. */
static inline bool slack_allows_pair(const struct slack *s, int64_t now_ms)
{
    return now_ms >= s->hurry_ms && now_ms == s->frame_ms &&
           __builtin_popcount(s->busy) >= PAIR_BUSY_MS;
}

#endif
