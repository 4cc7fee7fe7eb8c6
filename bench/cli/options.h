/* options.h - the command line of hearsay-bench. */
#ifndef HEARSAY_BENCH_OPTIONS_H
#define HEARSAY_BENCH_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "hearsay/client.h"

enum {
    PEERS_MAX = 16000,   /* a slot for each, and below the largest table of any server */
    MEMBERS_MAX = 16384, /* the largest table of hearsayd */
    THREADS_MAX = 64,
    WINDOW_MAX = 64, /* requests in flight on one connection */
    BROADCAST_PAYLOAD_MIN = 16,
    BROADCAST_WINDOW_MAX = 8192, /* half of the messages that the tool remembers */
    CHECK_WITHIN_MS_MAX = 60000, /* the longest timeout of an ask */
    DAY_MS = 86400000,
    ROUNDS_MAX = 100,
    OPTIONS_MAX = 80,
    CHURN_MAX = 100000,
    QUERIES_MAX = 1000000,
    RATE_MAX = 100000000,
    OVERLAY_RINGS = 3, /* a hearsayd node has a predecessor and a successor on each ring */
    HOST_MAX = 256,    /* the longest DNS name, with its NUL */
};

#define UNSET UINT32_MAX

enum mode {
    MODE_STEADY,
    MODE_FLOOD,
    MODE_STORM,
    MODE_PUBLISH,
    MODE_TOPOLOGY,
    MODE_JOIN,
    MODE_ECHO,
    MODE_BROADCAST,
    MODE_FLEET,
    MODE_SUBSCRIBERS,
    MODE_CHECK,
    MODES
};

enum ramp { RAMP_NONE, RAMP_CHURN, RAMP_QUERIES, RAMP_RATE, RAMPS };

struct options {
    char host[HOST_MAX]; /* a name or a numeric address */
    uint32_t port;
    uint32_t bus_port;   /* 0: the port that the target announces */
    uint32_t target_pid; /* 0: found through the listening port */
    uint32_t peer_port;  /* the first bus port of peers that share an address */
    const char *user, *password, *sni;
    bool use_tls; /* on the client port */
    struct hs_remote_tls_conf tls;
    enum mode mode;
    bool is_overlay; /* the peers are hearsayd nodes in a sparse mesh, not Redis servers */
    uint32_t peers, threads;
    uint32_t links, window, clients;
    uint32_t warmup_ms, duration_ms, node_timeout_ms, form_ms;
    uint32_t kill_percent, suspect_percent;
    uint32_t publishers, subscribers, loss_ms; /* broadcast, and in part fleet */
    double rate; /* 0: no limit in broadcast mode, and no messages in a fleet */
    double asks; /* broadcast: the rate of HEARSAY ASK, which replaces PUBLISH */
    bool has_asks;
    uint32_t channels;            /* subscribers */
    uint32_t members;             /* check; 0: all that have not left */
    uint32_t messages;            /* broadcast; 0: no limit */
    double churn, queries;        /* fleet */
    uint32_t service_size, zones; /* fleet */
    uint32_t services, host_services, watchers, instance_tags, heartbeats; /* fleet */
    uint32_t idle_streams, within_ms, linger_ms;                           /* fleet */
    bool allows_restarts, loses_no_hosts;                                  /* fleet */
    enum ramp ramp;
    const char *key_file; /* the shared key of the bus */
    uint64_t seed;
    bool full_rate, silent, fragmented, light, answer, progress;
    const char *command; /* topology: SLOTS, SHARDS or NODES */
    const char *payload; /* publish */
    uint32_t payload_len;
    const char *json, *plot;
    const char *compare[2]; /* if set, the tool starts and stops the targets itself */
    const char *tune;       /* the configuration file; the mode is then MODE_FLEET */
    uint32_t rounds, budget_ms;
    char *const *words;             /* the command line without its secrets, up to a NULL */
    uint32_t echo_port;             /* if not 0, run as the echo server */
    uint32_t reply_len;             /* of the echo server's replies; 0: as long as the request */
    const char *given[OPTIONS_MAX]; /* the names of the options on the command line, and NULLs */
};

/* Parses argv. Returns false if there is nothing to run, with *status for exit(). */
bool options_parse(struct options *o, int argc, char **argv, int *status);
/* The topic is a mode, "tune", "compare", "all", or NULL for the overview. False if unknown. */
bool help_print(const char *topic);
const char *mode_name(enum mode m);
/* What is wrong with the combination of options, or NULL. */
const char *mode_conflict(const struct options *o);
void mode_apply_defaults(struct options *o);
uint32_t ramp_max(enum ramp ramp);
/* Whether the queries are frequent enough to compare the delay of a change with --within. */
bool mode_times_changes(const struct options *o);

/* Whether the tool starts its own targets, and discards them. */
static inline bool options_start_targets(const struct options *o)
{
    return o->compare[0] != NULL || o->tune != NULL;
}

/* Whether --compare names saved results in place of commands. */
bool options_compare_files(const struct options *o);

/* The names of options lack the dashes. */
bool options_has(const struct options *o, const char *name);
/* The target decides what join mode does. */
enum target_kind { TARGET_UNKNOWN, TARGET_IN_CLUSTER, TARGET_IN_FLEET };
/* Whether the run has no use for the option. */
bool mode_ignores(const struct options *o, enum target_kind target, const char *name);
/* Names those options of the command line on standard error. */
void options_name_ignored(const struct options *o, enum target_kind target);

#endif
