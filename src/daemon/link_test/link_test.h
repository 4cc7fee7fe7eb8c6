/* link_test.h - tests the connection to a peer on demand, for HEARSAY WHY.
 *
 * Each step excludes one layer: the route, the peer's kernel, its process, and the bus protocol.
 * The failure detector never sees a result.
 */
#ifndef HEARSAY_LINK_TEST_H
#define HEARSAY_LINK_TEST_H

#include "join/join_int.h"

enum link_cause {
    CAUSE_NONE,
    CAUSE_REFUSED,
    CAUSE_HUNG,
    CAUSE_DROPPED,
    CAUSE_REJECTED,
    CAUSE_NO_ROUTE,
    CAUSE_NO_HOST,
    CAUSE_SLOW_PATH,
    CAUSE_LARGE_PACKETS,
    CAUSE_HANDSHAKE,
    CAUSE_OTHER_NODE,
    CAUSE_UNTESTED,
};

enum { LINK_TEST_REPLY_MS = 2000 };

/* The input and the output of one test. */
struct link_probe {
    struct join_asker asker;
    struct hs_node_id id;
    char ip[HS_IP_LEN];
    uint16_t port;
    bool pings;             /* the peer is not ok */
    uint32_t round_trip_ms; /* of TCP's handshake */
    struct hs_link_test result;
};

/* causes.c: sets the result. `fmt` gives what the test has seen. */
void link_probe_end(struct link_probe *p, enum link_cause cause, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* steps.c: starts to connect. `source_ip` may be NULL. Returns the socket, or -1. */
int link_dial(const char *ip, uint16_t port, const char *source_ip, int *err);
/* steps.c: blocks for up to 12 s, and sets the result. */
void link_probe_run(struct link_probe *p);

#endif
