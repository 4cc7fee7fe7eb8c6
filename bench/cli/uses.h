/* uses.h - the options and the lines of the reports, each with the runs that it applies to. */
#ifndef HEARSAY_BENCH_USES_H
#define HEARSAY_BENCH_USES_H

#include "options.h"

enum {
    STEADY = 1 << MODE_STEADY,
    FLOOD = 1 << MODE_FLOOD,
    STORM = 1 << MODE_STORM,
    PUBLISH = 1 << MODE_PUBLISH,
    TOPOLOGY = 1 << MODE_TOPOLOGY,
    JOIN = 1 << MODE_JOIN,
    ECHO = 1 << MODE_ECHO,
    BROADCAST = 1 << MODE_BROADCAST,
    FLEET = 1 << MODE_FLEET,
    SUBSCRIBERS = 1 << MODE_SUBSCRIBERS,
    CHECK = 1 << MODE_CHECK,
    TUNE = 1 << MODES, /* in place of FLEET */
    /* These bits depend on the target or on further options. */
    FLEET_JOIN = TUNE << 1, /* in place of JOIN */
    FLEET_MESSAGES = FLEET_JOIN << 1,
    FLEET_QUERIES = FLEET_MESSAGES << 1,
    PUBLISHES = FLEET_QUERIES << 1, /* broadcast mode without --asks */
    COMPARISON = PUBLISHES << 1,
    SAVED_RESULTS = COMPARISON << 1, /* in place of all other bits */
    OWN_TARGET = SAVED_RESULTS << 1, /* the user has started it */

    CLIENTS = BROADCAST | SUBSCRIBERS | CHECK, /* the tool emulates no peers */
    TIMED_CLUSTER = STEADY | FLOOD | STORM | PUBLISH | TOPOLOGY,
    CLUSTER = TIMED_CLUSTER | JOIN, /* the peers have slots */
    EMULATED = CLUSTER | FLEET | FLEET_JOIN,
    FLEET_LOAD = FLEET | TUNE,
    ALL_MODES = EMULATED | CLIENTS | ECHO | TUNE,
};

struct use {
    const char *name;
    const char *more; /* an option's value, or a line's fields in the JSON */
    uint32_t users;
    const char *text;
};

/* An option has a row for each of its meanings, and those rows are adjacent. A run ignores an
 * option that has no row for it. Both lists end with a row without a name. */
extern const struct use option_uses[];
extern const struct use line_uses[];

#endif
