/* report.h - the health report of the node that was asked, as hearsayctl holds it. */
#ifndef HEARSAYCTL_REPORT_H
#define HEARSAYCTL_REPORT_H

#include "ctl.h"

#include "hearsay/health.h"

enum { WORD_LEN = 32, NAME_LEN = 256 };

struct problem {
    char code[WORD_LEN], node[HS_ID_LEN + 1]; /* node is "" if there is no single subject */
    enum hs_health_severity severity;
    char evidence[HS_HEALTH_TEXT_LEN], remedy[HS_HEALTH_TEXT_LEN];
    int64_t count; /* of all problems with this code, listed or not */
};

/* A guard or an agent. */
struct peer {
    char id[HS_ID_LEN + 1], name[NAME_LEN], ip[HS_IP_LEN], address[ADDRESS_LEN];
    uint16_t port;
    char role[WORD_LEN], state[WORD_LEN];
    int64_t servers;
};

struct failover {
    char guard[HS_ID_LEN + 1], master[HS_ID_LEN + 1], replica[HS_ID_LEN + 1];
    int64_t ago_ms;
};

struct report {
    bool is_present; /* Redis and Valkey send none */
    enum hs_health_verdict verdict;
    char scope[WORD_LEN], summary[HS_HEALTH_TEXT_LEN];
    int64_t slots_served, bare_shards;
    struct problem *problems;
    struct peer *peers;
    struct failover *failovers;
    uint32_t problems_n, peers_n, failovers_n;
};

/* From the reply to HEARSAY STATUS. */
void report_parse(struct report *r, const struct server *s, struct hs_reply status);
/* Sets only the problems, from the array of that name. */
void report_parse_problems(struct report *r, struct hs_reply problems);
/* Prints the key "problems" and its array. */
void report_json_problems(const struct report *r);
void report_free(struct report *r);
/* Ends the line of a problem. Each command in the remedy gets the connection options of this call.
 */
void report_say_remedy(enum colour colour, const char *remedy);

#endif
