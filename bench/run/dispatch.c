/* dispatch.c - chooses the kind of run for a mode and its target. */
#include "bench.h"

/* Whether the target is a fleet member. The run itself reports a target that does not answer. */
static bool has_fleet_target(const struct options *o)
{
    struct target t;
    bool is_fleet = target_open(&t, o) && target_is_fleet(&t);

    target_close(&t);
    return is_fleet;
}

int dispatch_run(const struct options *o, struct result *r, struct sample *samples)
{
    if (o->mode == MODE_ECHO)
        return echo_run(o, r);
    if (o->mode == MODE_SUBSCRIBERS)
        return subscribers_run(o, r, samples);
    bool is_fleet = o->mode == MODE_FLEET || (o->mode == MODE_JOIN && has_fleet_target(o));

    if (o->mode == MODE_JOIN && o->compare[0] == NULL)
        options_name_ignored(o, is_fleet ? TARGET_IN_FLEET : TARGET_IN_CLUSTER);
    return is_fleet ? fleet_run(o, r, samples) : run(o, r, samples);
}
