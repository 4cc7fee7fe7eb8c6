/* checks.h - this node's service instances: their registration, their checks and their results.
 *
 * Instances come from the configuration, or are registered at run time and kept in a file. A check
 * keeps its result through every change that keeps its target: its ID, kind, host and port, and the
 * ID, address and port of its instance.
 *
 * Threads: hs_checks_run() has a thread of its own, and runs all checks concurrently. The other
 *          functions may be called from any thread, and never wait for a check or for the disk.
 * Bounds:  one connection per check, for at most its timeout and 4 MiB.
 */
#ifndef HEARSAY_CHECKS_H
#define HEARSAY_CHECKS_H

#include "hearsay/conf.h"
#include "hearsay/offer.h"
#include "hearsay/sync.h"

struct hs_checks;

struct hs_checks_conf {
    struct hs_snapshot *snapshot; /* holds a struct hs_published with this node's address */
    uint32_t reader;
    /* The announcement stays valid until a later call returns true. If the callback returns false,
     * it is called again soon. */
    bool (*announce)(void *ctx, const struct hs_offer *a);
    void *ctx;
    struct hs_wake *progress; /* posted when hs_checks_progress() has news; may be NULL */
};

/* NULL: no memory or no file descriptor. */
struct hs_checks *hs_checks_create(const struct hs_checks_conf *conf);
void hs_checks_destroy(struct hs_checks *k);
/* Reads STEM.services and STEM.reports, which may be missing, and saves to them from now on. Call
 * it before any other change. On false, `why` names the file and the line. */
bool hs_checks_restore(struct hs_checks *k, const char *stem, char *why, size_t why_n);
void hs_checks_run(struct hs_checks *k);
void hs_checks_stop(struct hs_checks *k);
/* Call from any thread, once the snapshot has another address of this node. */
void hs_checks_moved(struct hs_checks *k);

/* ---- changes. A refused change has no effect. ---- */

struct hs_checks_change {
    const char *why; /* NULL if the change was accepted */
    bool is_unknown; /* refused, because no instance or check has that ID */
    uint64_t number; /* for hs_checks_progress() */
};

/* Replaces the configured instances. The first call completes the start. A section with an empty
 * service name adds checks to the instance with its ID, or to the member. */
struct hs_checks_change hs_checks_configure(struct hs_checks *k,
                                            const struct hs_conf_services *services);
/* Adds the one instance in `fields`, or replaces the registered instance with its ID. The instance
 * keeps its maintenance and the checks of hs_checks_add(), or all checks if `fields` has none.
 * The TTLs in `fields` and all times until deregistration start again.
 * On a full member, the instance replaces the longest-critical instances of its service. */
struct hs_checks_change hs_checks_register(struct hs_checks *k, struct hs_fields fields);
/* The same, but keeps only the checks in `fields`. */
struct hs_checks_change hs_checks_replace(struct hs_checks *k, struct hs_fields fields);
struct hs_checks_change hs_checks_deregister(struct hs_checks *k, const char *id);
/* Takes an instance out of rotation, or puts it back if `reason` is NULL. */
struct hs_checks_change hs_checks_maintain(struct hs_checks *k, const char *id, const char *reason);
/* Gives one check to an instance, or to the member if `instance_id` is "". A check of the member
 * applies to every instance. Replaces a check with the same ID. */
struct hs_checks_change hs_checks_add(struct hs_checks *k, const char *instance_id,
                                      struct hs_fields check);
/* Removes any check that is not in the configuration. */
struct hs_checks_change hs_checks_remove(struct hs_checks *k, const char *check_id);
/* Sets the result of a TTL check, and restarts its TTL. */
struct hs_checks_change hs_checks_report(struct hs_checks *k, const char *check_id,
                                         uint16_t result);

enum { HS_DRAIN_REASON_SIZE = 1024 };
#define HS_DRAIN_FIELD "drain-reason=" /* in each announced instance, after its other fields */
/* Keeps and announces why the member is drained, cut to size and made printable. "" for none. */
void hs_checks_explain_drain(struct hs_checks *k, const char *reason);
/* Returns `reason`. */
const char *hs_checks_drain_reason(struct hs_checks *k, char reason[HS_DRAIN_REASON_SIZE]);

/* The checks of the member as those of one definition, or NULL. The caller drops the listing. */
struct hs_listing *hs_checks_of_member(struct hs_checks *k);

enum hs_checks_progress {
    HS_CHANGE_PENDING,
    HS_CHANGE_DONE,    /* the change is in this node's snapshot, and on disk */
    HS_CHANGE_UNSAVED, /* the change is in the snapshot, but the save has failed and is retried */
};

/* Both need hs_checks_conf.progress. The first asks only for this node's snapshot. */
bool hs_checks_is_shown(const struct hs_checks *k, uint64_t number);
enum hs_checks_progress hs_checks_progress(struct hs_checks *k, uint64_t number);

#endif
