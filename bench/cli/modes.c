/* modes.c - the defaults of each mode, and the options that it does not accept. */
#include "options.h"

#include "hearsay/definitions.h"

#include <string.h>
#include <sys/stat.h>

enum {
    TOPOLOGY_CLIENTS = 16,
    FLEET_WARMUP_MS = 6000, /* until the first members are reaped, with the default node timeout */
    HEARTBEATS = 10,        /* per second; each one wakes the target */
    KILL_HEARTBEATS = 200,  /* these find the longest pause of the target's owner */
    STEP_WARMUP_MS = 500,
    STEP_MS = 2000,
    RAMP_CHURN_FIRST = 100, /* enough changes in one step for a 99th percentile */
    LOOKS_MIN = 10,         /* queries per --within; with fewer, a change mostly waits for one */
    TUNE_ROUNDS = 5,
    TUNE_WARMUP_MS = 1000,
    SUBSCRIBERS = 1000,
    CHANNEL_WINDOW =
        16,           /* messages per publisher and channel, so that a socket call carries many */
    CHECK_RATE = 100, /* harmless in production */
    CHECK_WITHIN_MS = 1000,       /* allows for distant zones */
    CHECK_STEP_MS = 5000,         /* send windows hide the overload of a shorter step */
    CLIENT_PUBLISHERS_MAX = 1000, /* each has a connection, unlike an emulated publisher */
    PAYLOAD_MAX = 4000,           /* two commands fit into a client's send buffer */
};

static void set_default(uint32_t *option, uint32_t value)
{
    if (*option == UNSET)
        *option = value;
}

static void set_default_rate(double *option, double value)
{
    if (*option == UNSET)
        *option = value;
}

static double default_queries(const struct options *o)
{
    if (o->ramp == RAMP_CHURN)
        return (double)hs_max(100, (LOOKS_MIN * 1000 - 1) / o->within_ms + 1);
    return o->ramp == RAMP_QUERIES ? 1000 : 100;
}

/* Members that publish make no changes by default, so that the CPU time has one cause. */
static void apply_load_defaults(struct options *o)
{
    bool is_fleet = o->mode == MODE_FLEET;

    if (!is_fleet && o->mode != MODE_CHECK)
        o->ramp = RAMP_NONE;
    if (o->has_asks)
        o->rate = o->asks;
    set_default(&o->within_ms, 250);
    set_default(&o->subscribers, is_fleet ? 0 : 16);
    set_default(&o->publishers, is_fleet ? 1 : 4);
    set_default_rate(&o->rate, !is_fleet || o->ramp == RAMP_RATE ? 1000 : 0);
    set_default_rate(&o->churn, o->ramp == RAMP_CHURN ? RAMP_CHURN_FIRST : o->rate > 0 ? 0 : 10);
    set_default_rate(&o->queries, default_queries(o));
    if (o->ramp != RAMP_NONE) {
        set_default(&o->warmup_ms, STEP_WARMUP_MS);
        set_default(&o->duration_ms, STEP_MS);
    }
}

bool mode_times_changes(const struct options *o)
{
    return o->queries * o->within_ms / 1000 >= LOOKS_MIN;
}

uint32_t ramp_max(enum ramp ramp)
{
    return ramp == RAMP_CHURN ? CHURN_MAX : ramp == RAMP_QUERIES ? QUERIES_MAX : RATE_MAX;
}

static void apply_client_defaults(struct options *o)
{
    if (o->mode == MODE_SUBSCRIBERS) {
        set_default(&o->subscribers, SUBSCRIBERS);
        set_default(&o->window,
                    (uint32_t)hs_min((int64_t)CHANNEL_WINDOW * o->channels, BROADCAST_WINDOW_MAX));
        set_default_rate(&o->rate, 0);
    } else if (o->mode == MODE_CHECK) {
        set_default(&o->window, 250);
        set_default(&o->within_ms, CHECK_WITHIN_MS);
        set_default_rate(&o->rate, CHECK_RATE);
        if (o->ramp != RAMP_NONE)
            set_default(&o->duration_ms, CHECK_STEP_MS);
    }
}

/* The load has the defaults of hearsayd --explain. The budget sets the duration. */
static void apply_tune_defaults(struct options *o)
{
    set_default(&o->rounds, TUNE_ROUNDS);
    set_default(&o->warmup_ms, TUNE_WARMUP_MS);
    set_default_rate(&o->churn, 10);
}

void mode_apply_defaults(struct options *o)
{
    bool clients = o->mode == MODE_TOPOLOGY || o->mode == MODE_PUBLISH;
    bool flood = o->mode == MODE_FLOOD || (o->mode == MODE_ECHO && !o->full_rate);

    if (o->tune != NULL)
        apply_tune_defaults(o);
    set_default(&o->rounds, 3);
    apply_client_defaults(o);
    apply_load_defaults(o);
    if (o->mode == MODE_ECHO && o->reply_len > 0 && o->links == UNSET)
        o->links = TOPOLOGY_CLIENTS;
    if (o->mode == MODE_ECHO && o->reply_len > 0 && o->window == UNSET)
        o->window = 1;
    if (o->mode == MODE_BROADCAST && o->window == UNSET)
        o->window = o->has_asks ? 1 : 250;
    if (o->mode == MODE_BROADCAST && o->messages > 0 && o->duration_ms == UNSET)
        o->duration_ms = DAY_MS;
    if (o->kill_percent == UNSET)
        o->kill_percent = o->mode == MODE_FLEET ? 0 : 33;
    if (o->heartbeats == UNSET)
        o->heartbeats = o->kill_percent > 0 ? KILL_HEARTBEATS : HEARTBEATS;
    if (o->warmup_ms == UNSET && o->mode == MODE_FLEET)
        o->warmup_ms = FLEET_WARMUP_MS;
    if (o->links == UNSET)
        o->links = flood                      ? 64
                   : o->mode == MODE_TOPOLOGY ? 0
                   : o->is_overlay            ? OVERLAY_RINGS
                                              : o->peers;
    if (o->links > o->peers)
        o->links = o->peers;
    if (o->window == UNSET)
        o->window = flood ? 4 : o->mode == MODE_PUBLISH ? 32 : 1;
    if (o->clients == UNSET || !clients)
        o->clients = o->mode == MODE_TOPOLOGY ? TOPOLOGY_CLIENTS : clients ? 4 : 0;
    if (o->duration_ms == UNSET) { /* twice what a storm should take; a silent one has no end */
        o->duration_ms = o->mode != MODE_STORM ? 10000
                         : o->silent           ? 3 * o->node_timeout_ms + 1000
                                               : 5 * o->node_timeout_ms + 10000;
    }
    if (o->warmup_ms == UNSET)
        o->warmup_ms = o->full_rate ? o->node_timeout_ms / 2 + 1000 : 2000;
}

static const char *fleet_conflict(const struct options *o)
{
    double first = o->ramp == RAMP_CHURN     ? o->churn
                   : o->ramp == RAMP_QUERIES ? o->queries
                                             : o->rate;

    if (o->threads > 1)
        return "fleet mode does not support --threads";
    if (o->publishers != UNSET && o->publishers > o->peers)
        return "--publishers must not exceed --peers";
    if (o->subscribers != UNSET && o->subscribers > 0 && o->payload_len < BROADCAST_PAYLOAD_MIN)
        return "--subscribers needs a --payload of at least 16 bytes";
    if (o->ramp == RAMP_NONE)
        return NULL;
    if (first == 0)
        return "--ramp starts at the rate of the option that it names, which must not be 0";
    if (o->ramp != RAMP_RATE && (o->services == 0 || o->queries == 0))
        return "--ramp churn and --ramp queries need --services and --queries of at least 1";
    if (o->kill_percent != UNSET && o->kill_percent > 0)
        return "--ramp does not support --kill";
    return NULL;
}

static const char *check_conflict(const struct options *o)
{
    if (o->port == 0 || o->compare[0] != NULL)
        return "check mode needs one member of a running fleet in --target, and no --compare";
    if (o->rate == 0)
        return "check mode needs a --rate above 0. --ramp rate finds the highest rate";
    if (o->ramp != RAMP_NONE && o->ramp != RAMP_RATE)
        return "check mode supports only --ramp rate";
    if (o->within_ms != UNSET && o->within_ms > CHECK_WITHIN_MS_MAX)
        return "check mode needs a --within of at most 60s";
    return o->duration_ms == 0 ? "check mode needs a --duration above 0" : NULL;
}

static const char *subscribers_conflict(const struct options *o)
{
    if (o->payload_len < BROADCAST_PAYLOAD_MIN)
        return "subscribers mode needs a --payload of at least 16 bytes";
    if (o->channels > (o->subscribers != UNSET ? o->subscribers : SUBSCRIBERS))
        return "--channels must not exceed --subscribers";
    return NULL;
}

static const char *tune_conflict(const struct options *o)
{
    if (o->mode != MODE_FLEET || o->compare[0] != NULL || o->echo_port != 0)
        return "--tune takes the load of fleet mode, and goes with no other mode or --compare";
    if (o->port != 0)
        return "--tune starts its own target, so omit --target";
    if (o->ramp != RAMP_NONE || (o->kill_percent != UNSET && o->kill_percent > 0))
        return "--tune measures a steady load, so omit --ramp and --kill";
    if (o->duration_ms == 0)
        return "--tune needs a --duration above 0";
    return o->rounds < 2 ? "--tune needs at least 2 --rounds to know the spread" : NULL;
}

bool options_compare_files(const struct options *o)
{
    for (uint32_t which = 0; which < 2 && o->compare[which] != NULL; which++) {
        const char *word = o->compare[which], *dot = strrchr(word, '.');
        struct stat st;
        bool is_data = stat(word, &st) == 0 && !S_ISDIR(st.st_mode) && (st.st_mode & S_IXUSR) == 0;

        if (is_data || (dot != NULL && strcmp(dot, ".json") == 0 && strchr(word, '{') == NULL))
            return true;
    }
    return false;
}

const char *mode_conflict(const struct options *o)
{
    bool has_only_clients =
        o->mode == MODE_BROADCAST || o->mode == MODE_SUBSCRIBERS || o->mode == MODE_CHECK;
    bool has_tls_option = o->tls.ca_file != NULL || o->tls.ca_dir != NULL || o->sni != NULL ||
                          o->tls.key_file != NULL || o->tls.is_insecure;

    if (o->tune != NULL && tune_conflict(o) != NULL)
        return tune_conflict(o);
    if (options_compare_files(o))
        return NULL;
    if (has_only_clients && o->subscribers == 0)
        return "--subscribers needs a number, 1 to 16000, in this mode";
    if (o->mode == MODE_BROADCAST && (o->port == 0 || o->compare[0] != NULL))
        return "broadcast mode needs one member of a running cluster in --target, and no --compare";
    if (o->mode == MODE_BROADCAST && o->payload_len < BROADCAST_PAYLOAD_MIN)
        return "broadcast mode needs a --payload of at least 16 bytes";
    if (o->mode == MODE_CHECK && check_conflict(o) != NULL)
        return check_conflict(o);
    if (o->mode == MODE_SUBSCRIBERS && subscribers_conflict(o) != NULL)
        return subscribers_conflict(o);
    if (!has_only_clients && o->mode != MODE_FLEET && o->payload_len > PAYLOAD_MAX)
        return "--payload needs a number, 1 to 4000, in this mode";
    if (o->mode != MODE_FLEET && o->publishers != UNSET && o->publishers > CLIENT_PUBLISHERS_MAX)
        return "--publishers needs a number, 1 to 1000, in this mode";
    if (!has_only_clients && o->window != UNSET && o->window > WINDOW_MAX)
        return "--window needs a number, 1 to 64, in this mode";
    if (o->port == 0 && !options_start_targets(o) && o->echo_port == 0)
        return "no target given. Name a fresh node with --target HOST:PORT";
    if (o->mode == MODE_FLEET && fleet_conflict(o) != NULL)
        return fleet_conflict(o);
    if (o->instance_tags > 0 && o->services == 0)
        return "--instance-tags needs --services of at least 1";
    if (o->host_services > 0 &&
        (o->services == 0 || o->services + o->host_services > HS_NARROW_INSTANCES_MAX))
        return "--host-services needs --services of at least 1, and the two may add up to 64";
    if (o->watchers > 0 && o->host_services == 0)
        return "--watchers needs --host-services of at least 1";
    if (o->suspect_percent > 0 && o->mode != MODE_FLOOD)
        return "--suspect needs --mode flood";
    if (o->is_overlay &&
        (o->mode == MODE_STORM || o->mode == MODE_ECHO || o->full_rate || o->suspect_percent > 0))
        return "storm mode, echo mode, --suspect and --full-rate need --peer-type redis";
    if (o->user != NULL && o->password == NULL)
        return "--user needs a password: set REDISCLI_AUTH or use --pass";
    if (has_tls_option && !o->use_tls && o->tls.cert_file == NULL)
        return "the TLS options need --tls for the client port, or --cert for the bus";
    if (o->mode == MODE_ECHO && (o->use_tls || o->tls.cert_file != NULL))
        return "echo mode does not support TLS";
    return NULL;
}
