/* check.h - check mode: judges a running fleet through one member.
 *
 * One connection publishes a paced load, and others send HEARSAY ASK beside it. An ask travels in
 * the same stream as the load, so its result shows when every member has all earlier messages.
 * Functions that return an int return 0, or the exit status 2 after printing the reason.
 */
#ifndef HEARSAY_BENCH_CHECK_H
#define HEARSAY_BENCH_CHECK_H

#include "bench.h"
#include "target/pipeline.h"

enum {
    EVIDENCE_LEN = 512,
    ASKERS = 12, /* connections with one ask each; a further ask waits, and that time counts */
    CHECK_PUBLISHER = ASKERS, /* its token; an asker's token is its index */
};

struct named_member {
    char name[HS_HOSTNAME_MAX + 1], zone[HS_HOSTNAME_MAX + 1];
    char reason[16]; /* why the member is missing; empty if it is up */
};

struct member_list {
    uint32_t n;
    struct named_member all[MEMBERS_MAX]; /* no node lists more; further members are omitted */
};

enum ask_kind {
    ASK_NONE,
    ASK_UNTIMED, /* before the measurement: only missing members count */
    ASK_TIMED,
    ASK_PROBE, /* after a miss: its short timeout singles out the slowest members */
};

enum probe_state {
    PROBE_UNSENT, /* also if backpressure has held it until its timeout */
    PROBE_OPEN,
    PROBE_INCOMPLETE,
    PROBE_COMPLETE,
};

struct asker {
    struct pipeline pipeline;
    enum ask_kind kind; /* of its open ask */
    int64_t planned_ns, sent_ns;
    uint32_t timeout_ms;
};

/* What one rate has shown. A run without --ramp has one step. */
struct step {
    double rate;
    uint64_t due_n, unsent_n; /* messages, with those of the warm-up */
    uint64_t published_n;     /* during the measurement */
    uint64_t timed_n, late_n; /* asks */
    uint32_t confirmed_min;   /* UNSET until an ask has a result */
    bool is_behind;           /* the target has not accepted the load */
    bool is_incomplete;       /* a member is missing, apart from probes */
    bool has_skipped;
    uint32_t probe_ms;                  /* the timeout of the last probe that has named members */
    char refusal[HS_SESSION_ERROR_LEN]; /* of an ask, because the target was overloaded */
    int64_t own_delay_ns;               /* the longest turn of the tool's event loop */
    double measured_s, own_cpu_s;
    struct histogram_copy latency;
};

enum check_state {
    CHECK_RUNNING,
    CHECK_BROKEN,  /* the target has closed a connection or is silent, which fails the check */
    CHECK_REFUSED, /* the target rejects a command, so the check cannot run */
};

struct check {
    const struct options *o;
    struct target target;
    enum check_state state;
    char error[ERROR_TEXT_MAX]; /* why the state has changed */
    char channel[24];
    int epoll_fd;
    struct pipeline publisher;
    struct asker askers[ASKERS];
    uint32_t open_n;             /* asks */
    enum probe_state probe;      /* of the latest probe */
    uint64_t sent_n, accepted_n; /* messages of the whole run */
    int64_t now_ns, progress_ns;
    const char *phase;
    struct step step;
    struct member_list listed;     /* the members that have not left, by name */
    uint32_t expected_n;           /* the fewest confirmations with which an ask passes */
    char not_joined[EVIDENCE_LEN]; /* why the target is no member of its fleet, or "" */
    char diagnosis[EVIDENCE_LEN];  /* what the target's status says about broadcasts, or "" */
    struct member_list missing;    /* of this step's worst ask, and failed members */
    struct histogram timed;        /* of this step */
    struct histogram plotted;      /* of the whole run */
    struct sampler sampler;
    struct result result;
    struct sample samples[SAMPLES_MAX];
};

/* ---- member_list.c ---- */

/* Takes the members from the field `nodes` of HEARSAY STATUS. */
void list_read_status(struct member_list *listed, struct hs_reply nodes);
/* Counts the members in the field `missing` of HEARSAY ASK that have this reason. */
uint32_t list_count_reason(struct hs_reply pairs, const char *reason);
/* Takes the members from that field, except those that have left. */
void list_read_missing(struct member_list *missing, struct hs_reply pairs);
/* Adds the listed members that have failed. Returns their number. */
uint32_t list_add_failed(struct member_list *missing, const struct member_list *listed);
/* Looks up the zones, and sorts by reason, zone and name. */
void list_group(struct member_list *missing, const struct member_list *listed);

/* ---- exchange.c ---- */

int exchange_open(struct check *c);
void exchange_close(struct check *c);
/* Keeps the first reason. */
void exchange_break(struct check *c, const char *why);
bool exchange_is_running(const struct check *c);
/* Sends messages until `until_n` are sent, as far as --window and the socket allow. */
void exchange_publish(struct check *c, uint64_t until_n);
/* False if all askers are busy. */
bool exchange_ask(struct check *c, enum ask_kind kind, int64_t planned_ns, uint32_t timeout_ms);
/* Waits for at most a millisecond, counts the replies, and shows the progress. */
void exchange_wait(struct check *c);

/* ---- step.c ---- */

void step_reset(struct check *c, double rate);
/* Waits for earlier messages, and asks all members once without a load. */
void step_ask_at_rest(struct check *c, uint32_t timeout_ms);
uint32_t step_timeout_ms(const struct options *o);
/* Sends the load until its end or the first clear miss, and waits for the open asks. */
void step_load(struct check *c);
bool step_lacks_members(const struct check *c);
bool step_is_late(const struct step *s);
bool step_has_missed(const struct check *c);

/* ---- verdict.c ---- */

void verdict_print_head(const struct check *c);
void verdict_print_step(const struct check *c, struct ramp_step step);
/* Reports the figures of `shown`, and the reasons of c->step. Returns the exit status. */
int verdict_write(struct check *c, const struct step *shown);

#endif
