/* ignored.c - the modes in which each option has an effect. */
#include "options.h"

#include <stdio.h>
#include <string.h>

enum {
    STEADY = 1 << MODE_STEADY,
    FLOOD = 1 << MODE_FLOOD,
    STORM = 1 << MODE_STORM,
    PUBLISH = 1 << MODE_PUBLISH,
    TOPOLOGY = 1 << MODE_TOPOLOGY,
    JOIN = 1 << MODE_JOIN,
    ECHO = 1 << MODE_ECHO,
    BROADCAST = 1 << MODE_BROADCAST,
    FLEET = 1 << MODE_FLEET,
    SUBSCRIBERS = 1 << MODE_SUBSCRIBERS,
    CHECK = 1 << MODE_CHECK,
    CLIENTS = BROADCAST | SUBSCRIBERS | CHECK, /* the tool emulates no peers */
    TIMED_CLUSTER = STEADY | FLOOD | STORM | PUBLISH | TOPOLOGY,
    /* These bits depend on the target or on further options. */
    FLEET_JOIN = 1 << MODES, /* in place of JOIN */
    FLEET_MESSAGES = FLEET_JOIN << 1,
    FLEET_QUERIES = FLEET_MESSAGES << 1,
    PUBLISHES = FLEET_QUERIES << 1, /* broadcast mode without --asks */
    COMPARISON = PUBLISHES << 1,
    OWN_TARGET = COMPARISON << 1,   /* no comparison */
    CLUSTER = TIMED_CLUSTER | JOIN, /* the peers have slots */
    EMULATED = CLUSTER | FLEET | FLEET_JOIN,
};

/* Every mode uses the options that have no row. */
static const struct {
    const char *name;
    uint32_t users;
} uses[] = {
    {"pass", EMULATED | CLIENTS},
    {"pass-file", EMULATED | CLIENTS},
    {"user", EMULATED | CLIENTS},
    {"target", OWN_TARGET},
    {"bus-port", EMULATED},
    {"peer-port", EMULATED},
    {"target-pid", EMULATED | ECHO | SUBSCRIBERS},
    {"cluster-key-file", EMULATED},
    {"peer-type", CLUSTER},
    {"peers", EMULATED | ECHO},
    {"nodes", EMULATED | ECHO},
    {"links", CLUSTER | FLEET_JOIN | ECHO},
    {"window", FLOOD | PUBLISH | TOPOLOGY | ECHO | CLIENTS},
    {"publishers", BROADCAST | FLEET_MESSAGES | SUBSCRIBERS},
    {"subscribers", BROADCAST | SUBSCRIBERS},
    {"channels", SUBSCRIBERS},
    {"members", CHECK},
    {"rate", PUBLISHES | FLEET | SUBSCRIBERS | CHECK},
    {"asks", BROADCAST},
    {"messages", BROADCAST},
    {"loss-timeout", CLIENTS | FLEET | FLEET_JOIN},
    {"services", FLEET | FLEET_JOIN},
    {"service-size", FLEET | FLEET_JOIN},
    {"zones", FLEET | FLEET_JOIN},
    {"host-services", FLEET | FLEET_JOIN},
    {"instance-tags", FLEET | FLEET_JOIN},
    {"watchers", FLEET},
    {"churn", FLEET},
    {"queries", FLEET_QUERIES},
    {"idle-streams", FLEET},
    {"broadcast-linger", FLEET},
    {"no-lost-hosts", FLEET},
    {"allow-restarts", FLEET},
    {"ramp", FLEET | CHECK},
    {"within", FLEET | BROADCAST | CHECK},
    {"heartbeats", FLEET},
    {"clients", PUBLISH | TOPOLOGY},
    {"threads", CLUSTER | SUBSCRIBERS},
    {"warmup", CLUSTER | ECHO | CLIENTS | FLEET},
    {"duration", TIMED_CLUSTER | ECHO | CLIENTS | FLEET},
    {"form-timeout", EMULATED},
    {"node-timeout", CLUSTER | ECHO},
    {"full-rate", CLUSTER | ECHO},
    {"kill", STORM | FLEET},
    {"silent", STORM},
    {"suspect", FLOOD},
    {"fragmented", CLUSTER},
    {"light", PUBLISH},
    {"answer", CLUSTER},
    {"command", TOPOLOGY},
    {"payload", PUBLISH | CLIENTS | FLEET_MESSAGES},
    {"seed", EMULATED},
    {"rounds", COMPARISON},
    {"reply", ECHO},
};

static uint32_t bits_of(const struct options *o, enum target_kind target)
{
    uint32_t bits = 1U << o->mode;

    if (o->mode == MODE_JOIN && target != TARGET_IN_CLUSTER)
        bits = target == TARGET_IN_FLEET ? FLEET_JOIN : JOIN | FLEET_JOIN;
    bits |= o->mode == MODE_FLEET && (o->rate > 0 || o->idle_streams > 0) ? FLEET_MESSAGES : 0;
    bits |= o->mode == MODE_FLEET && o->services > 0 ? FLEET_QUERIES : 0;
    bits |= o->mode == MODE_BROADCAST && !o->has_asks ? PUBLISHES : 0;
    return bits | (o->compare[0] != NULL ? COMPARISON : OWN_TARGET);
}

bool mode_ignores(const struct options *o, enum target_kind target, const char *name)
{
    if (o->echo_port != 0)
        return strcmp(name, "echo") != 0 && strcmp(name, "reply") != 0;
    for (size_t i = 0; i < sizeof(uses) / sizeof(uses[0]); i++)
        if (strcmp(name, uses[i].name) == 0)
            return (uses[i].users & bits_of(o, target)) == 0;
    return false;
}

bool options_has(const struct options *o, const char *name)
{
    for (size_t i = 0; i < OPTIONS_MAX; i++)
        if (o->given[i] != NULL && strcmp(name, o->given[i]) == 0)
            return true;
    return false;
}

void options_name_ignored(const struct options *o, enum target_kind target)
{
    const char *mode = mode_name(o->echo_port != 0 ? MODE_ECHO : o->mode);
    bool has_any = false;

    for (size_t i = 0; i < OPTIONS_MAX; i++) {
        if (o->given[i] == NULL || !mode_ignores(o, target, o->given[i]))
            continue;
        if (!has_any)
            fprintf(stderr, "hearsay-bench: this run in %s mode ignores", mode);
        fprintf(stderr, "%s --%s", has_any ? "," : "", o->given[i]);
        has_any = true;
    }
    if (has_any)
        fputs(". See --help.\n", stderr);
}
