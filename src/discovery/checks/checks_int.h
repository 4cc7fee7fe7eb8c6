/* checks_int.h - the parts of a check: the registry, the connections and the damping. */
#ifndef CHECKS_INT_H
#define CHECKS_INT_H

#include "hearsay/checks.h"

#include <poll.h>

#define CHECK_RUNS UINT16_MAX /* in place of a result: the check has not ended yet */

/* ---- damping.c: pure ---- */

/* Probes in a row, or 0 for the default. A check with `fall` or `rise` is never damped. */
struct thresholds {
    uint32_t fall, rise, warn;
};

struct damping {
    uint16_t announced;           /* HS_CHECK_PASSED, or why the service fails */
    uint32_t age;                 /* probes since `announced` last changed */
    uint32_t successes, failures; /* the latest probes in a row; one of the two is 0 */
    uint32_t flaps;               /* failures without a stable period between them */
};

/* Applies the result of one probe. Returns whether `announced` has changed. */
bool damping_step(struct damping *d, struct thresholds t, uint16_t result);
/* Whether a result is a failure of the service: not a warning, and not a lack of evidence. */
bool damping_is_critical(uint16_t result);

/* ---- probe.c and transfer.c: one run of a check ---- */

/* The transfers of libcurl. Starts zeroed, and costs nothing before the first transfer. */
struct transfers {
    void *multi;
};

enum probe_state {
    PROBE_IDLE,
    PROBE_CONNECTING,   /* a TCP check of a numeric address, on `fd` */
    PROBE_TRANSFERRING, /* any other check, in libcurl. A probe must not move meanwhile */
};

struct probe {
    enum probe_state state;
    int fd;
    uint16_t result; /* of a transfer, or CHECK_RUNS */
    size_t read_n;
    void *easy;
    struct curl_slist *headers;
    char target[HS_ENDPOINT_TEXT_LEN]; /* the host and the port, for the log */
};

/* Both return the result, or CHECK_RUNS. `host` and `port` are those of the instance. */
uint16_t probe_start(struct probe *p, struct transfers *all, struct hs_fields check,
                     const char *host, uint16_t port);
/* Whether the check goes to the instance's host, and names no host itself. */
bool probe_needs_host(struct hs_fields check);
uint16_t probe_continue(struct probe *p, bool is_ready);
void probe_close(struct probe *p, struct transfers *all);

/* With `connects_only`, the check passes once the URL's host has accepted a connection. */
uint16_t transfer_start(struct probe *p, struct transfers *all, struct hs_fields check,
                        const char *url, bool connects_only);
void transfer_close(struct probe *p, struct transfers *all);
/* Like poll(). Also advances the transfers, and sets the result of each probe that has ended. */
void transfers_poll(struct transfers *all, struct pollfd *fds, uint32_t n, int timeout_ms);
void transfers_fini(struct transfers *all);

/* sockets.c */
uint16_t sockets_result_of(int err); /* of the errno of a failed connection */
bool sockets_is_loop(int fd);

/* ---- registry.c: the instances that the node should have ---- */

struct beat {
    uint64_t check;        /* a hash of the check's ID */
    int64_t at;            /* mono ms of the last report, or of the registration */
    int64_t registered_at; /* mono ms of the last registration; 0 for a restored check */
};

/* The lock protects all fields. */
struct registry {
    struct hs_lock *lock;
    uint64_t changes_n, last_to_save; /* last_to_save: the last change of `registered` */
    uint32_t interval_ms;
    struct beat beats[HS_CHECKS_MAX];
    uint32_t beats_n;
    struct hs_field_buffer configured, registered, scratch;
};

/* For a TTL check. Marks the check as expired if its time has come, and returns the mono ms at
 * which to ask again. */
int64_t registry_expire(struct hs_checks *k, const char *check_id, int64_t ttl_ms, int64_t now);
/* Removes the instance of a check that has failed since *failing_at. If the instance was registered
 * again meanwhile, moves *failing_at to that time instead. Returns whether it removed anything. */
bool registry_reap(struct hs_checks *k, const char *id, const char *check_id, int64_t *failing_at);
/* Replaces the registered instances. Returns NULL, or why they are invalid. */
const char *registry_restore(struct hs_checks *k, struct hs_fields registered);

/* ---- registry_file.c ---- */

struct registry_file {
    char path[HS_PATH_MAX + 16]; /* "" if nothing is saved */
    struct hs_save *save;
    uint64_t saving;              /* the last change in that save */
    int64_t retry_at;             /* mono ms, or 0 */
    _Atomic uint64_t saved, lost; /* the last changes whose save has succeeded, and has failed */
};

/* Collects a finished save, and begins the next save. */
void registry_file_advance(struct hs_checks *k, int64_t now);
/* Gives unsaved changes a moment to reach the disk. */
void registry_file_fini(struct hs_checks *k);

/* ---- announcement.c: pure ---- */

/* `public` has the public fields of all instances, and `results` one element for each check. The
 * announcement borrows `public`, and only if a plain list cannot describe the instances. */
void announcement_write(struct hs_checks_announcement *a, struct hs_definitions *public,
                        const uint16_t *results);

/* ---- checks.c ---- */

struct check {
    const struct hs_definition *instance;
    struct hs_fields fields;
    const char *id;
    int64_t interval_ms, ttl_ms, deregister_ms; /* the last two are 0 for none */
    struct thresholds thresholds;
    struct damping damping;
    struct probe probe;
    bool is_starved;                         /* the last run lacked descriptors or memory */
    bool is_flapping;                        /* the log has said so since the check last passed */
    int64_t started_at, next_at, timeout_at; /* mono ms */
    int64_t failing_at; /* mono ms since which the check is critical and no probe succeeded, or 0 */
};

struct hs_checks {
    struct hs_checks_conf conf;
    struct hs_wake wake;
    atomic_bool stop;
    _Atomic uint64_t shown; /* the last change that the snapshot has */
    /* The thread's own. */
    struct hs_definitions *all, *public;
    uint64_t adopted; /* the last change that `all` has */
    struct check *v[HS_CHECKS_MAX];
    uint32_t n;
    struct transfers transfers;
    bool must_announce;
    struct hs_checks_announcement announcements[2]; /* the receiver may still read the last one */
    uint32_t free_ix;
    struct registry_file file;
    struct registry registry;
};

#endif
