/* result.h - the figures of a run, and their reports as text, JSON and a plot. */
#ifndef HEARSAY_BENCH_RESULT_H
#define HEARSAY_BENCH_RESULT_H

#include <stdio.h>

#include "cli/options.h"
#include "fleet_figures.h"
#include "hearsay/json.h"
#include "histogram.h"
#include "os/sys.h"
#include "spread.h"
#include "units.h"

enum {
    SAMPLE_MS = 100,     /* the period of Redis's cluster timer */
    SAMPLES_MAX = 36000, /* a plot omits later samples */
    VERSION_TEXT_SIZE = 80,
    FLAGS_TEXT_SIZE = 4096,
};

enum count {
    N_RX, /* messages */
    N_TX,
    N_RX_BYTES,
    N_TX_BYTES,
    N_RX_ENTRIES,
    N_TX_ENTRIES,
    N_ANSWERED,  /* PINGs that the target answered */
    N_PINGED,    /* PINGs of the target */
    N_PUBLISHED, /* messages that reached a peer */
    N_UPDATES,
    N_FAILS,   /* FAIL frames */
    N_REPLIES, /* of the client port */
    N_REPLY_BYTES,
    N_ASKED, /* commands on the client ports of peers */
    N_ACCEPTED,
    N_FORMED,      /* peers the target has connected to and pinged */
    N_LINKED,      /* outbound links that got a reply */
    N_CLOSED,      /* links the target closed */
    N_TLS_FAILED,  /* handshakes */
    N_UNSENT,      /* requests that were due, and that the tool could not send */
    N_UNANSWERED,  /* queries about services that got no reply, or an error */
    N_CHANGES,     /* of a fleet; joins in join mode */
    N_OVERDUE,     /* changes that no answer has shown within --loss-timeout */
    N_MESSAGES,    /* that members of a fleet have published */
    N_DEFINITIONS, /* requests for them that members have answered */
    N_ACCUSED,     /* living members of a fleet that the target has suspected */
    N_REFERRED,    /* joiners that the target has sent to another member */
    N_RETRIES,     /* of joins */
    N_CPU_NS,      /* of the worker's thread */
    COUNTS,
};

#define NEAR_LIMIT 0.85 /* of a core: above this, the load generator may limit the result */
/* Less foreign load is within the error of the kernel's accounting. */
#define OTHER_CORES_MIN 0.25

struct sample {
    float at_s, rate;
    float p50_us, p99_us;          /* 0 if nothing was timed */
    float cpu_percent, memory_mib; /* of the target; NAN if unknown */
};

struct result {
    double form_s, measured_s, last_fail_s;
    bool is_complete;  /* the figures are valid, even if the cleanup failed */
    bool target_known; /* the target's CPU time and memory were measured */
    bool is_from_info; /* they come from INFO, because no local process was found */
    bool is_bus_tls;
    uint64_t counts[COUNTS], faults;
    uint64_t formed, linked, accept_max, failed_n, suspected_n, killed_n, told_n;
    double p50_us, p90_us, p99_us, p999_us, max_us;
    struct histogram_copy latency;
    char target_version[VERSION_TEXT_SIZE]; /* with the server's name; empty if unknown */
    char target_flags[FLAGS_TEXT_SIZE];     /* a JSON object; empty if unknown */
    pid_t plotted_pid;                      /* the process that the samples describe, or 0 */
    double late_p999_us, late_max_us;       /* of this tool's heartbeats */
    double target_cpu_s, target_user_s, target_system_s, own_cpu_s, busiest, others;
    double form_cpu_s, owner_cpu_s;
    double waiting; /* threads of the target and the tool that waited for a core, on average */
    uint64_t rss_kb, peak_kb;
    uint32_t samples_n;
    bool is_fleet; /* the latencies are those of changes or joins */
    struct fleet_result fleet;
    struct relay_result relay;
    struct ramp_result ramp;
    struct {
        uint64_t lost_n, out_of_order_n, failed_n;
    } clients; /* of subscribers mode, with the warm-up */
};

struct sampler {
    struct sample *samples; /* SAMPLES_MAX */
    struct sample latest;
    struct histogram_copy last;
    int64_t began_ns, last_ns;
    uint64_t last_n;
    double cpu_s; /* of the target, at cpu_ns */
    int64_t cpu_ns;
};

/* Adds a sample for the time since the last sample. `all` and `n` are running totals. */
void sampler_add(struct sampler *s, struct result *r, const struct histogram_copy *all, uint64_t n,
                 int64_t now_ns);

/* Where the text goes: standard output, unless the JSON goes there. */
FILE *report_stream(const struct options *o);
void report_text(FILE *f, const struct options *o, const struct result *r);
/* Writes the run's whole JSON object. */
void report_json(struct hs_buffer *out, const struct options *o, const struct result *r);
/* The parts that all modes share. */
void report_latency(FILE *f, const char *title, const struct result *r);
void report_unsent(FILE *f, const struct result *r);
/* Opens the object, with the command line and the machine. `r` is NULL for several runs. */
void report_json_begin(struct hs_buffer *out, const struct options *o, const struct result *r);
/* NAN and infinity become null. */
void report_json_number(struct hs_buffer *out, const char *key, double v);
void report_json_spread(struct hs_buffer *out, const char *key, struct spread s);
/* Copies a value that is JSON already. An empty text becomes null. */
void report_json_copy(struct hs_buffer *out, const char *key, const char *text, size_t n);
void report_json_histogram(struct hs_buffer *out, const char *prefix,
                           const struct histogram_copy *h);
/* The percentiles, and the histogram. */
void report_json_latency(struct hs_buffer *out, const char *prefix, const struct histogram_copy *h);
void report_json_limit(struct hs_buffer *out, enum limit limit);
void report_json_ramp(struct hs_buffer *out, const struct ramp_result *ramp);
/* Writes the text to the file of --json, and frees it. False after printing the reason. */
bool report_json_save(struct hs_buffer *out, const struct options *o);
/* The lines and fields that only a fleet has. */
void report_fleet_text(FILE *f, const struct options *o, const struct result *r);
void report_fleet_json(struct hs_buffer *out, const struct options *o, const struct result *r);
bool report_svg(const struct options *o, const struct result *r, const struct sample *samples);
/* The mode's unit of work (PINGs, replies or deliveries), its rate, and its cost to the target. */
const char *result_unit(const struct options *o, const struct result *r);
/* The latency of that unit, and its name in the report. */
const struct histogram_copy *result_latency(const struct options *o, const struct result *r);
const char *result_latency_name(const struct options *o, const struct result *r);
const char *result_change_name(const struct result *r);
double result_rate(const struct options *o, const struct result *r);
double result_cost_us(const struct options *o, const struct result *r);
/* The target's CPU time beyond that of a fleet at rest, for each of the counted events. */
double result_cost_each_us(const struct result *r, enum count c);
double result_per_s(const struct result *r, enum count c);
/* Whether more than 1 % of the queries stayed unanswered, which fails the run. */
bool result_lacks_answers(const struct result *r);
/* Whether other programs took CPU time for which the target or the tool was waiting. */
bool cores_are_starved(double others, double waiting);
/* Whether no step of a ramp has held, or another run has missed a --within of the command line. */
bool result_misses_deadline(const struct options *o, const struct result *r);
void result_set_latencies(struct result *r, const struct histogram_copy *h);
/* Sets the CPU times of a period of r->measured_s. busy_s is the time of all cores. */
void result_set_usage(struct result *r, const struct usage *before, const struct usage *after,
                      double own_s, double busy_s);
enum count result_counts(const struct options *o, const struct result *r);

#endif
