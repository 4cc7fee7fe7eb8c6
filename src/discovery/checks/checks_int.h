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
    uint32_t age;                 /* probes since `announced` last changed, not counting 429 */
    uint32_t successes, failures; /* the latest probes in a row; one of the two is 0 */
    uint32_t flaps;               /* failures without a stable period between them */
    bool is_damped;               /* `announced` is then HS_CHECK_FLAPS, or a warning */
};

/* Applies the result of one probe. Returns whether `announced` has changed. */
bool damping_step(struct damping *d, struct thresholds t, uint16_t result);
/* Whether the latest probes count towards a threshold that they have not reached. */
bool damping_is_counting(const struct damping *d);
/* Whether a result is a failure of the service: not a warning, and not a lack of evidence. */
bool damping_is_critical(uint16_t result);

/* ---- lookups.c: host names, resolved on threads of their own ---- */

enum { LOOKUP_ADDRESSES_SIZE = 512 }; /* further addresses of a name are not tried */

struct lookups;
struct lookup;

/* Joins the running look-up of that name, or begins one, which adds 1 to the eventfd when it ends.
 * Creates *all if it is NULL. Returns NULL if resources are short. */
struct lookup *lookups_join(struct lookups **all, const char *name, int wake_fd);
/* CHECK_RUNS, a failure, or HS_CHECK_PASSED with a list of addresses for CURLOPT_RESOLVE. */
uint16_t lookups_result(const struct lookup *l, const char **addresses);
void lookups_leave(struct lookup *l);
/* Does not wait for running look-ups. */
void lookups_destroy(struct lookups *all);

/* ---- grpc.c: pure ---- */

enum { GRPC_REQUEST_MAX = HS_GRPC_SERVICE_MAX + 8, GRPC_REPLY_MAX = 64 };

/* Writes the body of a health request, and returns its length. */
size_t grpc_request(const char *service, uint8_t out[GRPC_REQUEST_MAX]);
/* `status` is the value of the trailer grpc-status, or -1. */
uint16_t grpc_result(long status, const uint8_t *body, size_t n);

/* ---- probe.c, transfer.c and request.c: one run of a check ---- */

/* The transfers of libcurl. Starts zeroed, and costs nothing before the first transfer. */
struct transfers {
    void *multi;
    struct lookups *lookups;
    int wake_fd;
};

enum probe_state {
    PROBE_IDLE,
    PROBE_CONNECTING,   /* a TCP check of a numeric address, on `fd` */
    PROBE_RESOLVING,    /* any other check waits for `lookup`, if its host is a name */
    PROBE_TRANSFERRING, /* and then runs in libcurl. A probe must not move meanwhile */
};

enum protocol { PROTOCOL_CONNECT, PROTOCOL_HTTP, PROTOCOL_GRPC };

/* What has arrived for one request. */
struct reply {
    bool has_head; /* the headers have ended */
    long grpc_status;
    size_t body_n;
    uint8_t body[GRPC_REPLY_MAX]; /* its first bytes */
};

struct probe {
    enum probe_state state;
    enum protocol protocol;
    int fd;
    int code; /* the CURLcode of a transfer that has ended, or -1 */
    uint32_t redirects_n;
    bool is_get;      /* a redirect has dropped the method and the body */
    bool is_foreign;  /* a redirect has led to another host */
    bool uses_bundle; /* of authorities, instead of their directory. Outlasts the probe */
    bool has_tried_both;
    size_t read_n;
    struct reply reply;
    struct lookup *lookup;
    void *easy;
    struct Curl_URL *url;
    struct curl_slist *headers, *addresses, *route;
    char host[HS_ENDPOINT_TEXT_LEN]; /* of the URL */
    uint16_t port;
    char target[HS_ENDPOINT_TEXT_LEN]; /* the host and the port of the check, for the log */
};

/* Both return the result, or CHECK_RUNS. `host` and `port` are those of the instance. */
uint16_t probe_start(struct probe *p, struct transfers *all, struct hs_fields check,
                     const char *host, uint16_t port);
uint16_t probe_continue(struct probe *p, struct transfers *all, struct hs_fields check,
                        bool is_ready);
/* Whether the check goes to the instance's host, and names no host itself. */
bool probe_needs_host(struct hs_fields check);
void probe_close(struct probe *p, struct transfers *all);

uint16_t transfer_start(struct probe *p, struct transfers *all, struct hs_fields check,
                        const char *url, enum protocol protocol);
uint16_t transfer_continue(struct probe *p, struct transfers *all, struct hs_fields check);
void transfer_close(struct probe *p, struct transfers *all);
/* Like poll(). Also advances the transfers, and sets the code of each that has ended. */
void transfers_poll(struct transfers *all, struct pollfd *fds, uint32_t n, int timeout_ms);
void transfers_fini(struct transfers *all);

/* Sets the options of p->easy. `addresses` are those of the host, or NULL if the host needs no
 * look-up. False if out of memory. */
bool request_prepare(struct probe *p, struct hs_fields check, const char *addresses);

/* sockets.c */
uint16_t sockets_result_of(int err); /* of the errno of a failed connection */
bool sockets_is_loop(int fd);

/* ---- sections.c: pure ---- */

#define MEMBER "_member" /* the name of the definition that has the member's own checks */

struct composition {
    struct hs_field_buffer instances, member;
};

bool sections_find_instance(struct hs_fields all, const char *id, struct hs_fields *instance);
bool sections_find_check(struct hs_fields all, const char *id, struct hs_fields *check);
struct hs_fields sections_checks_of(struct hs_fields section);
/* Copies the fields before the first check, with another maintenance or with none. */
void sections_put_head(struct hs_field_buffer *b, struct hs_fields section,
                       const char *maintenance);
/* A hash of what a check's result is about: the check's ID and kind, the host and the port that the
 * check names, and the ID, address and port of its instance. The file of reports has this hash. */
uint64_t sections_target(struct hs_fields instance, struct hs_fields check);
void sections_begin_attachment(struct hs_field_buffer *b, const char *id, const char *maintenance);
/* Takes back the section at the offset `start` if it is an attachment without content. */
void sections_end(struct hs_field_buffer *b, uint32_t start);
void sections_compose(struct hs_fields all, struct composition *c);
/* Composes the sections. Returns NULL, or why they are invalid. */
const char *sections_check(const struct hs_field_buffer *all, struct composition *c);

/* ---- registry.c: the instances that the node should have ---- */

#define NO_CHECK "this node has no check with that ID"

struct beat {
    uint64_t check;        /* a hash of the check's ID */
    uint64_t target;       /* sections_target() */
    uint16_t result;       /* of a TTL check; for other checks, what applies before any probe */
    int64_t ttl_ms;        /* 0 for none */
    int64_t at;            /* mono ms of the last report, or of the registration */
    int64_t registered_at; /* mono ms of the last registration; 0 for a restored check */
    int64_t failing_at;    /* mono ms of the first of the latest failures, or 0 */
};

struct beats {
    uint32_t n;
    struct beat v[HS_CHECKS_MAX];
};

enum file_kind { FILE_SERVICES, FILE_REPORTS, FILE_KINDS };

/* The lock protects all fields. Callers of the registry_ functions hold it, except for restoring.
 */
struct registry {
    struct hs_lock *lock;
    uint64_t changes_n, last_to_save[FILE_KINDS]; /* the last change that each file needs */
    uint32_t interval_ms;
    bool has_started;          /* the first configuration is in effect */
    bool has_saved;            /* the file of reports existed at the start */
    bool has_lost_reports;     /* that file was damaged, or empty after a failed save */
    bool has_new_times;        /* that file lacks the time of a report */
    struct beats beats, saved; /* `saved` has the targets, results and times from that file */
    char drain_reason[HS_DRAIN_REASON_SIZE];
    struct hs_listing *member; /* as last announced */
    struct hs_field_buffer configured, registered, scratch;
    struct composition composition;
};

struct hs_checks_change registry_refusal(const char *why, bool is_unknown);
struct hs_checks_change registry_changed(struct hs_checks *k, bool saves_services,
                                         bool saves_reports);
struct hs_checks_change registry_deregister(struct hs_checks *k, const char *id);
/* Replaces the registered sections with checked sections. */
void registry_restore(struct hs_checks *k, struct hs_fields registered);

/* ---- beats.c: the caller holds the lock ---- */

struct beat *beats_find(struct beats *all, const char *check_id);
struct beat *beats_find_target(struct beats *all, uint64_t target);
bool beats_is_failing(const struct beat *b);
/* Gives every check in the sections a beat. The registered sections begin at `registered`. Returns
 * whether the file of reports may lack a TTL check. */
bool beats_renew(struct registry *r, struct hs_fields all, const char *registered);
/* Sets "result=" of each TTL check to its result. Blanks every other "result=", or all of them if
 * `all` is NULL. */
void beats_put_results(struct hs_field_buffer *fields, struct beats *all);
/* Restarts the check's TTL, if it has one. */
void beats_touch(struct hs_checks *k, struct beat *b);
/* Restarts the TTLs of these checks. Also restarts the times until deregistration, of these checks
 * and of all checks of the instance, which may be NULL. */
void beats_restart(struct hs_checks *k, const char *instance_id, struct hs_fields checks);
/* Lower for an instance that has been critical for longer. INT64_MAX if it is not critical. */
int64_t beats_eviction_rank(struct beats *all, struct hs_fields instance);

/* ---- conflicts.c: the caller holds the lock ---- */

/* The scratch buffer has valid configured sections. Appends what can stay of the registered
 * sections, and logs what cannot. */
void conflicts_put_registered(struct registry *r);

/* ---- reports.c: these functions take the lock ---- */

void reports_note(struct hs_checks *k, uint64_t target, int64_t failing_at);
/* For a TTL check. Marks the check as expired if its time has come, and returns the mono ms at
 * which to ask again. Ask again after each change of the registry too. */
int64_t reports_expire(struct hs_checks *k, uint64_t target, int64_t now);
/* Removes the instance of a check that has failed since *failing_at, and returns true. If the
 * instance was registered again meanwhile, or is configured, moves *failing_at on instead. */
bool reports_reap(struct hs_checks *k, const char *id, uint64_t target, int64_t *failing_at);

/* ---- registry_text.c: pure ---- */

#define REGISTRY_TEXT_SIZE(fields_n) (3 * (fields_n) + 64) /* with the first and the last line */

bool registry_text_needs_format_2(struct hs_fields f);
size_t registry_text_write(struct hs_fields f, char *text);
/* A NUL follows the n bytes. Returns NULL, or what is wrong at *line. Overwrites *c. */
const char *registry_text_read(const char *text, size_t n, struct hs_field_buffer *b,
                               struct composition *c, uint32_t *line);

/* ---- reports_text.c: pure ---- */

enum {
    REPORTS_LINE_SIZE = 64,
    REPORTS_TEXT_SIZE = (HS_CHECKS_MAX + 1) * REPORTS_LINE_SIZE + HS_DRAIN_REASON_SIZE,
};

size_t reports_text_write(const struct beats *all, const char *drain_reason, struct hs_now now,
                          char text[REPORTS_TEXT_SIZE]);
/* Reads what it can of a text that ends with a NUL. False if the text is damaged. */
bool reports_text_read(const char *text, struct hs_now now, struct beats *all,
                       char drain_reason[HS_DRAIN_REASON_SIZE]);

/* ---- registry_file.c ---- */

struct registry_file {
    char path[HS_PATH_MAX + 16]; /* "" if nothing is saved */
    struct hs_save *save;
    uint64_t saving;              /* the last change in that save */
    int64_t retry_at;             /* mono ms; 0 unless the last save has failed */
    _Atomic uint64_t saved, lost; /* the last changes whose save has succeeded, and has failed */
};

/* Collects finished saves, and begins the next saves. Returns the mono ms of the next call, unless
 * the thread is woken before. */
int64_t registry_file_advance(struct hs_checks *k, int64_t now);
/* Gives unsaved changes a moment to reach the disk. */
void registry_file_fini(struct hs_checks *k);

/* ---- checks.c and schedule.c ---- */

struct check {
    const struct hs_definition *instance;
    struct hs_fields fields;
    const char *id;
    uint64_t target;
    char own_ip[HS_IP_LEN]; /* the member's address in the last probe, if the check needs it */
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
    atomic_bool stop, has_moved;
    _Atomic uint64_t shown; /* the last change that the snapshot has */
    /* The thread's own. */
    struct hs_definitions *all, *public, *member;
    uint64_t adopted;               /* the last change that `all` has */
    struct check *v[HS_CHECKS_MAX]; /* those of the member come first; copies have no entry */
    uint32_t n;
    struct transfers transfers;
    bool must_announce;
    struct hs_offer announcements[2]; /* the receiver may still read the last one */
    uint32_t free_ix;
    struct registry_file files[FILE_KINDS];
    int64_t times_at;  /* mono ms from which new times alone cause a save */
    bool has_format_2; /* the file of registrations */
    struct registry registry;
};

void schedule_log(struct check *c);
/* Ends the result and the probe of each check that has probed another address of the member. */
void schedule_follow_move(struct hs_checks *k);
/* Starts, continues or ends the check's probe, or lets its TTL expire. */
void schedule_advance(struct hs_checks *k, struct check *c, bool is_ready, int64_t now);
/* The mono ms by which to call schedule_advance() again. */
int64_t schedule_next_at(const struct check *c);

#endif
