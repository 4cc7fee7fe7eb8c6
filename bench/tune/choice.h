/* choice.h - decides from the measured rounds which flags to recommend. No I/O and no clock. */
#ifndef HEARSAY_BENCH_CHOICE_H
#define HEARSAY_BENCH_CHOICE_H

#include "output/spread.h"

#include <stdbool.h>

/* The file as it is, two flags, and both flags together. */
enum { VARIANTS_MAX = 4 };

/* A smaller gain is not worth a line in the file. Both limits apply. */
#define GAIN_PERCENT_MIN 1.0 /* of a core */
#define GAIN_SHARE_MIN 0.1   /* of the CPU time without the flag */
/* A starved member does more work at each wake-up, which distorts a smaller gain. */
#define STARVED_GAIN_SHARE_MIN 0.5
/* A member with fewer threads must still have room for a burst. */
#define FEWER_THREADS_PERCENT_MAX 50.0

struct measured {
    uint32_t lines_n;         /* that it adds to the file; 0 only for the first variant */
    struct spread cpu;        /* in percent of a core */
    struct spread latency_us; /* each round's highest; infinite if the member fell behind */
    double wait_us;           /* that the lines add by definition, on any machine */
    bool has_fewer_threads;
};

enum machine {
    MACHINE_QUIET,
    MACHINE_BUSY,    /* it may explain a wide spread or a high latency, but no clear gain */
    MACHINE_STARVED, /* it distorts the CPU time too */
};

enum finding {
    FINDING_UNJUDGED,  /* the file as it is */
    FINDING_SAVES,     /* CPU time, beyond the spread */
    FINDING_RESCUES,   /* it keeps the limit that the file misses */
    FINDING_SURPASSED, /* by another variant */
    FINDING_NO_GAIN,
    FINDING_UNCLEAR, /* the spread can hide a gain, or can explain it */
    FINDING_WAITS,   /* wait_us alone reaches the limit */
    FINDING_TOO_SLOW,
    FINDING_NO_ROOM,
};

enum answer { ANSWER_ADD, ANSWER_KEEP, ANSWER_TOO_HIGH, ANSWER_TOO_BUSY };

struct choice {
    enum answer answer;
    uint32_t chosen; /* 0 unless the answer is ANSWER_ADD */
    enum finding findings[VARIANTS_MAX];
    uint32_t rivals[VARIANTS_MAX]; /* the variant against which each one was judged */
};

struct choice choice_make(const struct measured *variants, uint32_t n, double within_us,
                          enum machine machine);
/* The spread that the gain of `with` over `without` must exceed. */
double choice_spread(const struct measured *without, const struct measured *with);

#endif
