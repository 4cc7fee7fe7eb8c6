/* checks_int.h - the parts of a check: the connections, the damping and the schedule. */
#ifndef CHECKS_INT_H
#define CHECKS_INT_H

#include "hearsay/boot.h"
#include "hearsay/checks.h"

#include "hearsay/saved_file.h"
#include "hearsay/wire.h"

#include <limits.h>
#include <poll.h>
#include <string.h>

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
/* Whether damping_step() can continue from this state, which may come from a file. */
bool damping_is_valid(const struct damping *d);
/* Whether the latest probes count towards a threshold that they have not reached. */
bool damping_is_counting(const struct damping *d);
/* Whether the result stays while no probe can be sent. */
bool damping_keeps(const struct damping *d);

/* Makes the next result decide alone, and ends a state that damping_keeps(). */
void damping_lapse(struct damping *d);

/* ---- evidence.c: pure ---- */

/* The result of a probe whose resolver gave no answer, and which knows no earlier address. */
enum { CHECK_UNSENT = CHECK_RUNS - 1 };

/* Outlasts a restart of the resolver, and the 10 s in which glibc gives up on one name server. */
enum { STAND_IN_MS = 20000 };
enum { RETRY_MIN_MS = 250 };

/* How current the addresses of a probe are, from best to worst. */
enum addresses {
    ADDRESSES_CURRENT,
    ADDRESSES_REUSED,  /* an earlier probe has used them, and the look-up is still running */
    ADDRESSES_DOUBTED, /* the look-up has ended with a temporary error */
};

/* Whether the probe says something about the service as it is now. */
bool evidence_is_proof(uint16_t result, enum addresses addresses);
/* The result to apply. `unproved_ms` is the time since the first of the latest probes without a
 * proof. May end the state in *d. */
uint16_t evidence_weigh(struct damping *d, uint16_t result, enum addresses addresses,
                        int64_t unproved_ms);
/* The pause after a failed probe of a check that has been waiting this long for its first success.
 */
int64_t evidence_retry_ms(int64_t awaited_ms);

/* ---- lookups.c: host names, resolved on threads of their own ---- */

struct lookups;
struct lookup;

/* Each look-up adds 1 to the eventfd when it ends. Returns NULL without memory or a thread. */
struct lookups *lookups_create(int wake_fd);
/* Joins the running look-up of that name, or begins one. Returns NULL if memory is short. */
struct lookup *lookups_join(struct lookups *all, const char *name);
struct answer {
    const char *addresses; /* a list for CURLOPT_RESOLVE */
    uint64_t number;       /* rises with each look-up of any name */
    enum addresses state;  /* ADDRESSES_REUSED for any answer to an earlier look-up */
};

/* CHECK_RUNS, a failure, or HS_CHECK_PASSED with an answer. */
uint16_t lookups_result(const struct lookup *l, bool is_overdue, struct answer *answer);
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

/* The transfers of libcurl. libcurl costs nothing before the first transfer. */
struct transfers {
    bool has_closed; /* libcurl has closed a socket in its last call */
    void *multi;
    struct lookups *lookups;
    struct hs_check_tls *tls; /* or NULL */
};

enum probe_state {
    PROBE_IDLE,
    PROBE_CONNECTING,   /* a TCP check of a numeric address, on `fd` */
    PROBE_RESOLVING,    /* any other check waits for `lookup`, if its host is a name */
    PROBE_TRANSFERRING, /* and then runs in libcurl. A probe must not move meanwhile */
};

enum { PROBE_ERROR_SIZE = 256 }; /* as libcurl demands */

enum protocol { PROTOCOL_CONNECT, PROTOCOL_HTTP, PROTOCOL_GRPC };

/* What has arrived for one request. */
struct reply {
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
    bool may_use_loopback;  /* as the source of a bare connect to this host */
    int64_t loopback_until; /* mono ms at which such a connect is given up, or 0 */
    enum addresses addresses_state;
    uint64_t answer, used_answer; /* the newest of this probe, and of the earlier probes */
    size_t read_n;
    struct reply reply;
    struct hs_output output; /* the body of an HTTP reply, or else `error` */
    char error[PROBE_ERROR_SIZE];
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
/* The result of a probe whose time is over. */
uint16_t probe_time_out(const struct probe *p);
/* Whether the check goes to the instance's host, and names no host itself. */
bool probe_needs_host(struct hs_fields check);
void probe_close(struct probe *p, struct transfers *all);

uint16_t transfer_start(struct probe *p, struct transfers *all, struct hs_fields check,
                        const char *url, enum protocol protocol);
uint16_t transfer_continue(struct probe *p, struct transfers *all, struct hs_fields check);
/* Continues in PROBE_RESOLVING. An overdue probe takes the last addresses of its host. */
uint16_t transfer_resolve(struct probe *p, struct transfers *all, struct hs_fields check,
                          bool is_overdue);
/* The result that the reply's status has decided, or CHECK_RUNS while there is no status. */
uint16_t transfer_status(const struct probe *p);
void transfer_close(struct probe *p, struct transfers *all);
/* Like poll(). Also advances the transfers, and sets the code of each that has ended. */
void transfers_poll(struct transfers *all, struct pollfd *fds, uint32_t n, int timeout_ms);
void transfers_fini(struct transfers *all);

/* Sets the options of p->easy. `addresses` are those of the host, or NULL if the host needs no
 * look-up. False if out of memory. */
bool request_prepare(struct probe *p, const struct transfers *all, struct hs_fields check,
                     const char *addresses);
/* The check's own value of a field of struct hs_check_tls, or else the node's, or else NULL. */
const char *request_tls_field(const struct transfers *all, struct hs_fields check, const char *key);

/* sockets.c */
uint16_t sockets_result_of(int err); /* of the errno of a failed connection */
bool sockets_is_loop(int fd);
/* A non-blocking socket for a connection to that address, or -1 with errno. May set
 * p->loopback_until. */
struct sockaddr;
int sockets_open(struct probe *p, const struct sockaddr *to);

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
    bool is_inherited;                       /* the result is that of an earlier process */
    bool has_output;                         /* in the registry */
    bool is_flapping;                        /* the log has said so since the check last passed */
    int64_t started_at, next_at, timeout_at; /* mono ms */
    int64_t registered_at;                   /* as in struct hs_beat */
    int64_t
        awaited_at; /* mono ms of the start or registration if no probe has passed since, or 0 */
    int64_t unproved_at; /* mono ms of the first of the latest probes without a proof, or 0 */
    int64_t failing_at; /* mono ms since which the check is critical and no probe succeeded, or 0 */
    int64_t failed_ms;  /* that duration, only on its way to or from the file of results */
};

/* When the results were saved, and how much longer their process may have run without a save. */
struct results_date {
    struct hs_boot_time at;
    int64_t unsaved_ms;
};

/* The file of results. */
struct results {
    struct hs_saved_file file;
    char path[PATH_MAX];
    bool may_exist;  /* the file may have a result */
    bool is_dropped; /* a stop that is no restart saves no results */
    struct results_date inherited;
};

struct hs_checks {
    struct hs_checks_conf conf;
    struct hs_wake wake;
    atomic_bool ignores_probes, stop, restarts, has_moved;
    hs_mono deadline; /* written before `stop` */
    _Atomic uint32_t starved_n;
    _Atomic(struct hs_check_tls *) next_tls; /* for `transfers` */
    struct hs_registry *registry;
    /* The thread's own. */
    struct hs_definitions *all, *public, *member;
    uint64_t adopted;               /* the last change that `all` has */
    struct check *v[HS_CHECKS_MAX]; /* those of the member come first; copies have no entry */
    uint32_t n;
    struct transfers transfers;
    struct results results;
    bool must_announce;
    struct hs_offer announcements[2]; /* the receiver may still read the last one */
    uint32_t free_ix;
};

void schedule_log(struct check *c);
/* The check's program may be starting, so failed probes are repeated soon until one succeeds. */
void schedule_await(struct check *c, int64_t now);
/* Ends the result and the probe of each check that has probed another address of the member. */
void schedule_follow_move(struct hs_checks *k);
/* Starts, continues or ends the check's probe, or lets its TTL expire. */
void schedule_advance(struct hs_checks *k, struct check *c, bool is_ready, int64_t now);
/* The mono ms by which to call schedule_advance() again. */
int64_t schedule_next_at(const struct check *c);

/* ---- results_text.c: pure ---- */

enum { RESULTS_LINE_SIZE = 128, RESULTS_TEXT_SIZE = (2 * HS_CHECKS_MAX + 2) * RESULTS_LINE_SIZE };

/* Returns the length, or 0 if there is nothing to save. */
size_t results_text_write(struct check *const *all, uint32_t n, struct results_date date,
                          char text[RESULTS_TEXT_SIZE]);
/* Gives each probed check its saved state, if the text is from this boot and its process may have
 * run within the last `pause_ms`. Returns the date of such a text. */
struct results_date results_text_read(const char *text, struct hs_boot_time now, int64_t pause_ms,
                                      struct check *const *all, uint32_t n);

/* ---- results.c ---- */

void results_init(struct hs_checks *k);
void results_restore(struct hs_checks *k, uint32_t pause_ms);
void results_finish(struct hs_checks *k, bool keeps, hs_mono deadline);

#endif
