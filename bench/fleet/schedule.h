/* schedule.h - the seeded changes of an emulated fleet. No I/O and no clock.
 *
 * Every decision depends only on the seed and on planned times, never on the target. A slow target
 * therefore gets the same load as a fast one.
 */
#ifndef HEARSAY_BENCH_SCHEDULE_H
#define HEARSAY_BENCH_SCHEDULE_H

#include "roster.h"

enum change_kind {
    CHANGE_JOIN,
    CHANGE_LEAVE,
    CHANGE_CRASH,
    CHANGE_LOSS,
    CHANGE_CHECK,
    CHANGE_TAG,
    CHANGE_REGISTRATION, /* or a deregistration, of the member's last instance */
    CHANGES_PLANNED,
    CHANGE_VERDICT = CHANGES_PLANNED, /* the observers declare a crashed or lost member failed */
};

struct change {
    enum change_kind kind;
    uint32_t place;
    int64_t planned_ns;
};

struct schedule {
    struct roster *roster;
    struct hs_prng prng;
    uint32_t peers_n; /* joins restore this many living members */
    uint32_t flaky_n; /* only the places below this number change their check results */
    double rate;
    bool loses_no_hosts;
    int64_t turnover_gap_ns;                   /* at least, between two joins or departures */
    int64_t crash_verdict_ns, loss_verdict_ns; /* delays after the departure */
    bool has_turnover;                         /* false: no member joins or departs */
    int64_t turnover_ns;                       /* no member joins or departs before this time */
    int64_t began_ns;                          /* 0: stopped */
    uint64_t planned_n;                        /* since began_ns */
    /* A ring of places. It holds the free places, and behind them the members that are down in the
     * order of their departure. The other fields are positions in it, which only grow. */
    uint32_t *queue;
    uint64_t free_at, reap_at, crash_at, loss_at, end;
};

/* The caller has set the fields up to loss_verdict_ns, except prng and flaky_n. The places from
 * peers_n on are free. False: out of memory. */
bool schedule_init(struct schedule *s, uint64_t seed);
void schedule_fini(struct schedule *s);
/* Call while the schedule is stopped. */
void schedule_set_rate(struct schedule *s, double rate);
void schedule_start(struct schedule *s, int64_t now_ns, bool has_turnover);
/* Plans no further changes. Verdicts and reaping continue. */
void schedule_stop(struct schedule *s);
/* Applies the next due change to the roster, and describes it. False if nothing is due. */
bool schedule_next(struct schedule *s, int64_t now_ns, struct change *c);
/* When the next change, verdict or removal is due; INT64_MAX for never. */
int64_t schedule_due_ns(const struct schedule *s);
/* Crashes a member outside the plan. False if the member is down already, or is a relay. */
bool schedule_crash(struct schedule *s, uint32_t place, int64_t now_ns);
bool schedule_has_verdicts(const struct schedule *s);

#endif
