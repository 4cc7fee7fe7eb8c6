/* leases.h - which masters a lease protects, for the dashboard and for /metrics. */
#ifndef HTTP_LEASES_H
#define HTTP_LEASES_H

#include "hearsay/dashboard.h"
#include "hearsay/guard_io.h"

enum { UNLEASED_MAX = 64 }; /* series of hearsay_guard_master_unleased */

struct metrics_unleased {
    struct hs_guard_node node;
    const char *reason;
};

/* Both functions list no master if `p` is NULL or no agent reports to the guard. */

/* Every master. The caller frees the result, which is NULL without memory. */
struct hs_dashboard_lease *metrics_leases(struct hs_guard_io *p, uint32_t *n);
/* The first masters without a lease. Returns their number. */
uint32_t metrics_unleased(struct hs_guard_io *p, struct metrics_unleased out[UNLEASED_MAX]);

#endif
