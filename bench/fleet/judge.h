/* judge.h - compares the target's answers about a service with the roster. No I/O and no clock.
 *
 * After a change, answers may show the member either way until one of them shows the change. That
 * moment gives the change's latency. Every later answer must agree with the roster.
 */
#ifndef HEARSAY_BENCH_JUDGE_H
#define HEARSAY_BENCH_JUDGE_H

#include "output/histogram.h"
#include "schedule.h"

enum certainty {
    SURE,
    UNDECIDED, /* down, and waiting for its verdict */
    AWAITED,   /* no answer has shown the change yet */
    BLURRED,   /* changed again while awaited, so no answer tells which change the target has */
};

struct expectation {
    enum certainty certainty;
    uint32_t service; /* whose answers show the awaited change */
    bool is_queued;
    bool is_timed;    /* the latency counts */
    int64_t since_ns; /* SURE: only later queries are judged. AWAITED: the planned time */
};

struct judge {
    const struct roster *roster;
    struct expectation *expected; /* by place */
    uint32_t *queue;              /* a ring of places that may be awaited */
    uint64_t head, tail;
    uint32_t awaited_n;
    bool is_suspended; /* answers may differ from the roster (stalls.c) */
    struct histogram visible;
};

struct question {
    uint32_t service;
    enum track track;
};

struct verdict {
    uint32_t shown_n;     /* awaited changes that the answer shows */
    uint32_t wrong_place; /* a member that the answer has wrong, or HS_NIL */
};

/* No member is judged before its first change or judge_settle().
 * False: out of memory. Call judge_fini() in either case. */
bool judge_init(struct judge *j, const struct roster *r);
void judge_fini(struct judge *j);
void judge_change(struct judge *j, const struct change *c, bool is_timed);
/* `slots` has a bit for each instance in the answer to a query that was sent at asked_ns. */
struct verdict judge_answer(struct judge *j, struct question q, uint32_t slots, int64_t asked_ns,
                            int64_t now_ns);
/* Each call returns the next place with an awaited change, in turn. HS_NIL if there is none. */
uint32_t judge_next_awaited(struct judge *j);
/* Stops waiting for the change, and judges no further answer about the member. */
void judge_give_up(struct judge *j, uint32_t place);
/* Declares that the target has every change. */
void judge_settle(struct judge *j, int64_t now_ns);

#endif
