/* problems.h - the problems of problems.def, as constants and as rows.
 *
 * Threads: any; the rows are constant.
 * Memory:  all texts are static.
 */
#ifndef HEARSAY_PROBLEMS_H
#define HEARSAY_PROBLEMS_H

#include <stdbool.h>
#include <stdint.h>

/* Severities, named for their consequence. The worst comes first. */
enum hs_health_severity {
    HS_HEALTH_OUTAGE,      /* clients fail, or this node cannot tell whether they do */
    HS_HEALTH_IMPAIRED,    /* clients are served, but a node is down or does not replicate */
    HS_HEALTH_UNPROTECTED, /* the guards could not fail over now */
    HS_HEALTH_ADVICE,
};

enum hs_health_code {
#define PROBLEM(constant, ...) HS_HEALTH_##constant,
#include "hearsay/problems.def"
    HS_HEALTH_CODES
};

const char *hs_health_code_name(enum hs_health_code c);
/* HS_HEALTH_CODES if this release lacks the code. */
enum hs_health_code hs_health_code_named(const char *name);
const char *hs_health_title(enum hs_health_code c);
const char *hs_health_remedy(enum hs_health_code c);
/* NULL unless the problem travels to the other members of a fleet. */
const char *hs_health_own_summary(enum hs_health_code c);
enum hs_health_severity hs_health_severity(enum hs_health_code c);
const char *hs_health_severity_name(enum hs_health_severity s);

/* HS_HEALTH_CODES for none. */
enum hs_health_code hs_health_hidden_by(enum hs_health_code c);
bool hs_health_needs_survey(enum hs_health_code c);
/* Whether the problem is a condition, which has events with its own name. */
bool hs_health_is_condition(enum hs_health_code c);

/* ---- whether a problem has lasted ---- */

struct hs_problem_delays {
    int64_t shows_ms, clears_ms;
};

struct hs_problem_delays hs_problem_delays(enum hs_health_code c, int64_t node_timeout_ms);

/* Starts zeroed. The times are monotonic ms: of the problem's first and last sighting. */
struct hs_problem_clock {
    int64_t from_ms, seen_ms;
    bool is_seen, is_shown;
};

/* Takes the result of one look at the problem. Returns whether is_shown has changed. */
bool hs_problem_step(struct hs_problem_clock *c, bool is_seen, int64_t now_ms,
                     struct hs_problem_delays delays);

/* ---- conditions: the problems that the event thread tracks over time ---- */

enum hs_condition_kind {
#define CONDITION(problem, ...) HS_CONDITION_##problem,
#include "hearsay/problems.def"
    HS_CONDITIONS
};

enum hs_cause {
    HS_CAUSE_NONE,
#define CAUSE(constant, ...) HS_CAUSE_##constant,
#include "hearsay/problems.def"
    HS_CAUSES
};

enum hs_condition_trait {
    HS_TRAIT_URGENT = 1,  /* its events run the notification script */
    HS_TRAIT_SUBJECT = 2, /* the problem belongs to the condition's node */
    HS_TRAIT_ZONAL = 4,   /* it concerns all members that share the links into that node's zone */
    HS_TRAIT_UNLOGGED = 8 /* the module that has found it writes the log line */
};

struct hs_condition_row {
    enum hs_health_code code;
    unsigned traits;
    const char *evidence; /* or NULL */
};

struct hs_cause_row {
    const char *name;
    const char *evidence, *remedy; /* each may be NULL */
};

const struct hs_condition_row *hs_condition_row(enum hs_condition_kind kind);
const struct hs_cause_row *hs_cause_row(enum hs_cause cause);

#endif
