/* ignored.c - the modes in which each option has an effect. */
#include "options.h"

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
    TIMED_CLUSTER = STEADY | FLOOD | STORM | PUBLISH | TOPOLOGY,
    CLUSTER = TIMED_CLUSTER | JOIN, /* the peers have slots */
    EMULATED = CLUSTER | FLEET,
    /* These bits depend on further options. */
    FLEET_MESSAGES = 1 << MODES,
    FLEET_RAMP = FLEET_MESSAGES << 1,
    COMPARISON = FLEET_RAMP << 1,
};

/* Every mode uses the options that have no row. */
static const struct {
    const char *name;
    uint32_t users;
} uses[] = {
    {"bus-port", EMULATED},
    {"peer-port", EMULATED},
    {"target-pid", EMULATED | ECHO},
    {"cluster-key-file", EMULATED},
    {"peer-type", CLUSTER},
    {"peers", EMULATED | ECHO},
    {"links", CLUSTER | ECHO},
    {"window", FLOOD | PUBLISH | TOPOLOGY | ECHO | BROADCAST},
    {"publishers", BROADCAST | FLEET_MESSAGES},
    {"subscribers", BROADCAST},
    {"rate", BROADCAST | FLEET},
    {"messages", BROADCAST},
    {"loss-timeout", BROADCAST | FLEET | JOIN},
    {"services", FLEET | JOIN},
    {"instance-tags", FLEET | JOIN},
    {"churn", FLEET},
    {"queries", FLEET},
    {"idle-streams", FLEET},
    {"ramp", FLEET},
    {"within", FLEET_RAMP},
    {"heartbeats", FLEET},
    {"clients", PUBLISH | TOPOLOGY},
    {"threads", CLUSTER},
    {"duration", TIMED_CLUSTER | ECHO | BROADCAST | FLEET},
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
    {"payload", PUBLISH | BROADCAST | FLEET_MESSAGES},
    {"seed", EMULATED},
    {"rounds", COMPARISON},
    {"reply", ECHO},
};

bool mode_ignores(const struct options *o, const char *name)
{
    uint32_t run = o->echo_port != 0 ? ECHO : 1U << o->mode;

    run |= o->mode == MODE_FLEET && (o->rate > 0 || o->idle_streams > 0) ? FLEET_MESSAGES : 0;
    run |= o->ramp != RAMP_NONE ? FLEET_RAMP : 0;
    run |= o->compare[0] != NULL ? COMPARISON : 0;
    for (size_t i = 0; i < sizeof(uses) / sizeof(uses[0]); i++)
        if (strcmp(name, uses[i].name) == 0)
            return (uses[i].users & run) == 0;
    return false;
}
