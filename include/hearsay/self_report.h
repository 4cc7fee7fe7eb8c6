/* self_report.h - what a fleet member tells the other members about itself, in its record.
 *
 * The text is the member's release, its node timeout in ms, and the codes of its own lasting
 * problems, with spaces between them. A reader ignores all words from the first malformed word, so
 * a later release can append other kinds of words.
 *
 * Threads: any; nothing is shared.
 * Memory:  results point into the text, or into the caller's memory.
 */
#ifndef HEARSAY_SELF_REPORT_H
#define HEARSAY_SELF_REPORT_H

#include "hearsay/topo.h"

enum { HS_SELF_REPORT_SIZE = HS_HOSTNAME_MAX + 1, HS_RELEASE_SIZE = 48, HS_PROBLEM_CODE_SIZE = 48 };

/* A member with a report gets a connection from another such member in each period. */
enum { HS_KNOCK_MS = 25000 };

#define HS_RELEASE_UNSTATED "1.10.0 or older"

/* The words have only letters, digits and the characters .+-~, so they need no escaping. */
struct hs_self_report {
    char release[HS_RELEASE_SIZE]; /* HS_RELEASE_UNSTATED for a member without a report */
    uint32_t node_timeout_ms;      /* 0 if unstated */
    const char *problems;          /* for hs_self_report_next() */
};

struct hs_self_report hs_self_report_of(const struct hs_topo_node *n);
/* Takes the next code. False after the last. */
bool hs_self_report_next(const char **problems, char code[HS_PROBLEM_CODE_SIZE]);
bool hs_self_report_has(const struct hs_topo_node *n, const char *code);

/* Whether the member's record is current enough to describe it. */
static inline bool hs_self_report_counts(const struct hs_topo_node *n)
{
    return (n->flags & HS_NODE_HANDSHAKE) == 0 && hs_topo_member_state(n) == HS_MEMBER_OK;
}

/* ---- the members that are up, grouped by a word of their reports ---- */

enum {
    HS_CENSUS_GROUPS_MAX = 32, /* further words count in `others_n` */
    HS_CENSUS_EXAMPLES = 3,
};

struct hs_census {
    uint32_t n, others_n;
    struct hs_census_group {
        char word[HS_RELEASE_SIZE];
        uint32_t members_n;
        uint16_t examples[HS_CENSUS_EXAMPLES]; /* the indexes of its first members */
    } groups[HS_CENSUS_GROUPS_MAX];
};

struct hs_fleet_census {
    struct hs_census releases, timeouts, problems;
    uint32_t drained_n;
};

/* Visits every node. Outside a fleet, all counts are 0. */
void hs_self_report_census(const struct hs_topo *t, struct hs_fleet_census *out);

#endif
