/* registry.h - this node's own service instances, from the configuration and from registrations.
 *
 * Registrations and the reports of TTL checks are kept in files. A check keeps its result through
 * every change that keeps its target: its ID, kind, host and port, and the ID, address and port of
 * its instance. One thread, the worker, runs the checks and begins the saves (checks.h).
 *
 * Threads: any thread may call these functions, apart from those of the worker. No change waits
 *          for a check or for the disk.
 * Errors:  by value.
 */
#ifndef HEARSAY_REGISTRY_H
#define HEARSAY_REGISTRY_H

#include "hearsay/definitions.h"
#include "hearsay/sync.h"

struct hs_registry;

struct hs_registry_conf {
    struct hs_wake *work;     /* posted for the worker; NULL if there is no worker */
    struct hs_wake *progress; /* posted when hs_registry_progress() has news; may be NULL */
    bool replaces_on_reuse;   /* service-replace-on-reuse */
    /* Asked under the registry's lock before a change goes beyond hs_definitions_are_narrow(), or
     * adds an instance to a node that `is_wide` already. Returns NULL, or a refusal that begins
     * with HS_NARROW_LIMIT. A start is never refused. The callback may be NULL. */
    const char *(*why_narrow)(void *ctx, bool is_wide);
    void *ctx;
};

/* NULL: no memory. */
struct hs_registry *hs_registry_create(const struct hs_registry_conf *conf);
void hs_registry_destroy(struct hs_registry *r);
/* Reads STEM.services and STEM.reports, which may be missing, and saves to them from now on. Call
 * it before any other change. On false, `why` names the file and the line. */
bool hs_registry_restore(struct hs_registry *r, const char *stem, char *why, size_t why_n);

/* ---- changes. A refused change has no effect. ---- */

struct hs_registry_change {
    const char *why; /* NULL if the change was accepted */
    bool is_unknown; /* refused, because no instance or check has that ID */
    uint64_t number; /* for hs_registry_ticket() */
};

/* Replaces the configured instances. The first call completes the start. A section with an empty
 * service name adds checks to the instance with its ID, or to the member. `interval_ms` is
 * the default interval of all checks. */
struct hs_registry_change hs_registry_configure(struct hs_registry *r,
                                                const struct hs_field_buffer *sections,
                                                uint32_t interval_ms);
/* Adds the one instance in `fields`, or replaces the registered instance with its ID. The instance
 * keeps its maintenance, and each check whose ID is not in `fields`.
 * The TTLs in `fields` and all times until deregistration start again.
 * On a full member, the instance replaces the longest-critical instances of its service.
 * With replaces_on_reuse, an instance that is new at its address and port replaces the failing
 * instances there. */
struct hs_registry_change hs_registry_register(struct hs_registry *r, struct hs_fields fields);
/* The same, but keeps only the checks in `fields`. */
struct hs_registry_change hs_registry_replace(struct hs_registry *r, struct hs_fields fields);
struct hs_registry_change hs_registry_deregister(struct hs_registry *r, const char *id);
/* Takes an instance out of rotation, or puts it back if `reason` is NULL. */
struct hs_registry_change hs_registry_maintain(struct hs_registry *r, const char *id,
                                               const char *reason);
/* Gives one check to an instance, or to the member if `instance_id` is "". A check of the member
 * applies to every instance. Replaces a check with the same ID. */
struct hs_registry_change hs_registry_add(struct hs_registry *r, const char *instance_id,
                                          struct hs_fields check);
/* Removes any check that is not in the configuration. */
struct hs_registry_change hs_registry_remove(struct hs_registry *r, const char *check_id);
/* Sets the result of a TTL check, and restarts its TTL. */
struct hs_registry_change hs_registry_report(struct hs_registry *r, const char *check_id,
                                             uint16_t result);

/* Keeps the output of a check until its next output, or until it gets another target. */
void hs_registry_set_output(struct hs_registry *r, const char *check_id, const struct hs_output *o);
/* Returns `text`, which is empty for an unknown check. */
const char *hs_registry_output(struct hs_registry *r, const char *check_id,
                               char text[HS_OUTPUT_SIZE]);

/* Announces HS_API_SERVICE with this port, or with 0 withdraws it. It gives way to an instance with
 * its ID, and to the node's limits. */
void hs_registry_announce_api(struct hs_registry *r, uint16_t port);

/* The IDs of two instances at one address and port. The check of `kept` had an outage just before
 * another instance registered there, so `kept` may lead to the wrong program. */
struct hs_registry_contest {
    char kept[HS_INSTANCE_ID_SIZE], newer[HS_INSTANCE_ID_SIZE];
};

/* False if there is no such pair. A new registration of `kept` settles the contest. */
bool hs_registry_find_contest(struct hs_registry *r, struct hs_registry_contest *c);

enum { HS_DRAIN_REASON_SIZE = 1024 };
/* Keeps and announces why the member is drained, cut to size and made printable. "" for none. */
void hs_registry_explain_drain(struct hs_registry *r, const char *reason);
/* Returns `reason`. */
const char *hs_registry_drain_reason(struct hs_registry *r, char reason[HS_DRAIN_REASON_SIZE]);

/* The checks of the member as those of one definition, or NULL. The caller drops the listing. */
struct hs_listing *hs_registry_member_checks(struct hs_registry *r);
/* Rises after each change of that listing, which also posts hs_registry_conf.progress. */
uint64_t hs_registry_member_version(const struct hs_registry *r);

enum hs_registry_progress {
    HS_CHANGE_PENDING,
    HS_CHANGE_DONE,    /* the change is in this node's snapshot, and on disk */
    HS_CHANGE_UNSAVED, /* the change is in the snapshot, but the save has failed and is retried */
};

/* The saves that one change needs. Later changes add nothing to them. */
struct hs_registry_ticket {
    uint64_t number;
    uint64_t to_save[2]; /* for each file */
};

/* Call it before the next change. */
struct hs_registry_ticket hs_registry_ticket(struct hs_registry *r, uint64_t number);
/* Both need hs_registry_conf.progress. The first asks only for this node's snapshot. */
bool hs_registry_is_shown(const struct hs_registry *r, uint64_t number);
enum hs_registry_progress hs_registry_progress(const struct hs_registry *r,
                                               struct hs_registry_ticket ticket);

/* ---- the worker ---- */

#define HS_REGISTRY_MEMBER "_member" /* the name of the definition with the member's own checks */

/* What the registry knows about a check apart from its definition. */
struct hs_beat {
    uint64_t check;        /* a hash of the check's ID */
    uint64_t target;       /* sections_target() */
    uint16_t result;       /* of a TTL check; for other checks, what applies before any probe */
    int64_t ttl_ms;        /* 0 for none */
    int64_t at;            /* mono ms of the last report, or of the registration */
    int64_t registered_at; /* mono ms of the last registration; 0 for a restored check */
    int64_t failing_at;    /* mono ms of the first of the latest failures, or 0 */
    bool has_passed;       /* a probe has succeeded since the last registration */
    int64_t doubted_until; /* mono ms until which a recovery may be due to another program */
    bool is_contested;     /* another instance has come to the address and port in that time */
    uint64_t departed;     /* a hash of the ID that has last left the address and port, or 0 */
};

struct hs_beats {
    uint32_t n;
    struct hs_beat v[HS_CHECKS_MAX];
};

struct hs_beat *hs_beats_find(struct hs_beats *all, const char *check_id);

/* The caller drops the definitions. Each is NULL if memory was short. */
struct hs_registry_state {
    uint64_t number;               /* of the last change */
    uint32_t interval_ms;          /* the default of the checks */
    struct hs_definitions *all;    /* the instances with all their fields */
    struct hs_definitions *public; /* the instances as the other members get them */
    struct hs_definitions *member; /* the checks of the member */
    struct hs_beats beats;
};

/* Returns false, and leaves *s alone, if `known` is the number of the last change. */
bool hs_registry_read(struct hs_registry *r, uint64_t known, struct hs_registry_state *s);
/* Sets the result of hs_registry_member_checks(). `l` may be NULL. */
void hs_registry_set_member_checks(struct hs_registry *r, struct hs_listing *l);
/* Call once this node's snapshot has the changes up to that number. */
void hs_registry_set_shown(struct hs_registry *r, uint64_t number);

/* hs_registry_set_output() for a probe, whose check may have got another target meanwhile. */
void hs_registry_note_output(struct hs_registry *r, uint64_t target, const struct hs_output *o);
/* Sets hs_beat.has_passed. */
void hs_registry_note_pass(struct hs_registry *r, uint64_t target);
/* Sets hs_beat.failing_at. */
void hs_registry_note_failure(struct hs_registry *r, uint64_t target, int64_t failing_at);
/* The mono ms at which a client last registered the check with this process, or 0. */
int64_t hs_registry_registered_at(struct hs_registry *r, uint64_t target);
/* Reports may wait in a socket until the mono ms `until`. Meanwhile each TTL is `ms` longer. */
void hs_registry_await_reports(struct hs_registry *r, int64_t ms, int64_t until);
/* For a TTL check. Marks the check as expired if its time has come, and returns the mono ms at
 * which to ask again. Ask again after each change of the registry too. */
int64_t hs_registry_expire(struct hs_registry *r, uint64_t target, int64_t now);
/* Removes the instance of a check that has failed since *failing_at, and returns true. If the
 * instance was registered again meanwhile, or is configured, moves *failing_at on instead. */
bool hs_registry_reap(struct hs_registry *r, const char *id, uint64_t target, int64_t *failing_at);

/* Collects finished saves, and begins the next saves. Returns the mono ms of the next call, unless
 * the worker is woken before. */
int64_t hs_registry_save(struct hs_registry *r, int64_t now);
/* Saves what is unsaved, and waits for the disk at most until the deadline. */
void hs_registry_finish_saves(struct hs_registry *r, hs_mono deadline);

#endif
