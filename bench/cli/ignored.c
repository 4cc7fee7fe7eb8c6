/* ignored.c - finds the options of the command line that have no effect on the run. */
#include "options.h"
#include "uses.h"

#include <stdio.h>
#include <string.h>

static uint32_t bits_of(const struct options *o, enum target_kind target)
{
    uint32_t bits = o->tune != NULL ? TUNE : 1U << o->mode;

    if (options_compare_files(o))
        return SAVED_RESULTS;
    if (o->mode == MODE_JOIN && target != TARGET_IN_CLUSTER)
        bits = target == TARGET_IN_FLEET ? FLEET_JOIN : JOIN | FLEET_JOIN;
    bits |= o->mode == MODE_FLEET && (o->rate > 0 || o->idle_streams > 0) ? FLEET_MESSAGES : 0;
    bits |= o->mode == MODE_FLEET && o->services > 0 ? FLEET_QUERIES : 0;
    bits |= o->mode == MODE_BROADCAST && !o->has_asks ? PUBLISHES : 0;
    return bits | (o->compare[0] != NULL ? COMPARISON : o->tune == NULL ? OWN_TARGET : 0);
}

bool mode_ignores(const struct options *o, enum target_kind target, const char *name)
{
    uint32_t bits = bits_of(o, target);

    if (o->echo_port != 0)
        return strcmp(name, "echo") != 0 && strcmp(name, "reply") != 0;
    for (const struct use *u = option_uses; u->name != NULL; u++)
        if (strcmp(name, u->name) == 0 && (u->users & bits) != 0)
            return false;
    return true;
}

void options_name_ignored(const struct options *o, enum target_kind target)
{
    const char *mode = o->tune != NULL ? "tune"
                       : options_compare_files(o)
                           ? "compare"
                           : mode_name(o->echo_port != 0 ? MODE_ECHO : o->mode);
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
