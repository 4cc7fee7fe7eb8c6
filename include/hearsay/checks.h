/* checks.h - checks this node's services by TCP or HTTP, and announces changes of the results.
 *
 * Threads: hs_checks_run() has a thread of its own, and runs all checks concurrently. The other
 *          functions may be called from any thread.
 * Bounds:  one connection per service, for at most 2 s and 4 MiB.
 */
#ifndef HEARSAY_CHECKS_H
#define HEARSAY_CHECKS_H

#include "hearsay/conf.h"
#include "hearsay/sync.h"

struct hs_checks;

struct hs_checks_conf {
    struct hs_snapshot *snapshot; /* holds a struct hs_published with this node's address */
    uint32_t reader;
    /* Receives the service list (format: services.h), which stays valid until a later call returns
     * true. If the callback returns false, it is called again soon. */
    bool (*announce)(void *ctx, const char *services);
    void *ctx;
};

/* NULL: no memory or no file descriptor. */
struct hs_checks *hs_checks_create(const struct hs_checks_conf *conf);
void hs_checks_destroy(struct hs_checks *k);
/* Replaces the services. A service whose name and port stay the same keeps its state. */
void hs_checks_configure(struct hs_checks *k, const struct hs_conf_services *services);
void hs_checks_run(struct hs_checks *k);
void hs_checks_stop(struct hs_checks *k);

#endif
