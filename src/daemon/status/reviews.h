/* reviews.h - what the main thread looks at regularly, while it waits for a signal. */
#ifndef HEARSAY_DAEMON_REVIEWS_H
#define HEARSAY_DAEMON_REVIEWS_H

#include "hearsay/conf.h"
#include "hearsay/health.h"
#include "hearsay/reactor.h"
#include "hearsay/self_report.h"

struct daemon;

/* The threads' busy times at the last review (saturation.c). */
struct daemon_loads {
    int64_t read_ns, running_ns, owner_ns, reactors_ns[HS_REACTORS_MAX];
    uint64_t refused_clients_n;
};

struct self_report {
    char texts[2][HS_SELF_REPORT_SIZE]; /* lent to the owner thread */
    uint32_t orders_n;
};

enum { KNOCK_FAILURES_MAX = 3 };

struct knock {
    bool is_open;
    int fd, error; /* of connect(); the descriptor is -1 if the knock has failed at once */
    int64_t due_ms, round_ms; /* the next step, and the next knock at the ring's next member */
    uint32_t failures_n;      /* in a row, up to the maximum */
    struct hs_node_id tried[KNOCK_FAILURES_MAX - 1]; /* the latest members, the newest first */
};

/* self_report.c. The first completes d->boot. */
void daemon_self_report_begin(struct daemon *d);
void daemon_self_report_review(struct daemon *d);
/* knock.c. Returns the time of the next review. */
int64_t daemon_knock_review(struct daemon *d);

/* saturation.c */
void daemon_saturation_review(struct daemon *d);

/* throttling.c. Returns the time of the next review. */
int64_t daemon_throttling_review(struct daemon *d);

#endif
