/* checks.h - runs the checks of the instances in this node's registry, and announces the results.
 *
 * Threads: hs_checks_run() has a thread of its own, and runs all checks concurrently. The other
 *          functions may be called from any thread, and never wait for a check or for the disk.
 * Bounds:  one connection per check, for at most its timeout and 4 MiB.
 */
#ifndef HEARSAY_CHECKS_H
#define HEARSAY_CHECKS_H

#include "hearsay/offer.h"
#include "hearsay/registry.h"

struct hs_checks;

struct hs_checks_conf {
    struct hs_snapshot *snapshot; /* holds a struct hs_published with this node's address */
    uint32_t reader;
    /* The announcement stays valid until a later call returns true. If the callback returns false,
     * it is called again soon. */
    bool (*announce)(void *ctx, const struct hs_offer *a);
    void *ctx;
    struct hs_wake *progress; /* for hs_registry_conf.progress */
    bool replaces_on_reuse;   /* for the registry too, like the next field */
    const char *(*why_narrow)(void *ctx, bool is_wide);
    /* Where the Consul API listens, for hs_registry_announce_api(). The list must outlast k. */
    const char *api_bind;
    uint16_t api_port; /* 0: no API */
    const char *stem;  /* the results are kept in STEM.results; NULL for no file. Must outlast k */
};

/* NULL: no memory or no file descriptor. */
struct hs_checks *hs_checks_create(const struct hs_checks_conf *conf);
void hs_checks_destroy(struct hs_checks *k);
/* The registry lasts as long as k, and the thread of the checks is its worker. */
struct hs_registry *hs_checks_registry(struct hs_checks *k);
/* Before the thread runs: announces the registry's instances, with the results of a previous
 * process that ended at most `pause_ms` ago. Blocks. Returns whether there are instances. */
bool hs_checks_resume(struct hs_checks *k, uint32_t pause_ms);
/* Must succeed before hs_checks_run(). Starts the thread that resolves host names. */
bool hs_checks_start_resolver(struct hs_checks *k);
void hs_checks_run(struct hs_checks *k);
/* Applies from the next request on. Copies the settings. False if out of memory. Any thread. */
bool hs_checks_set_tls(struct hs_checks *k, const struct hs_check_tls *tls);
/* Call before a stop closes any port, because a check can depend on this process. Any thread. */
void hs_checks_ignore_probes(struct hs_checks *k);
/* Only a restart leaves the results to the next process. The thread waits for the disk at most
 * until the deadline. */
void hs_checks_stop(struct hs_checks *k, bool restarts, hs_mono deadline);
/* Call from any thread, once the snapshot has another address of this node. */
void hs_checks_moved(struct hs_checks *k);
/* The checks whose last probe could not be sent. Any thread. */
uint32_t hs_checks_starved(const struct hs_checks *k);

#endif
