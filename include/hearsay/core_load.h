/* core_load.h - whether a node is short of CPU time. core/load/lateness.c explains the states.
 * The rules of core.h for threads, errors and memory apply.
 */
#ifndef HEARSAY_CORE_LOAD_H
#define HEARSAY_CORE_LOAD_H

struct hs_core;

/* From best to worst. */
enum hs_load_state {
    HS_LOAD_NORMAL,
    HS_LOAD_CONTENDED,
    HS_LOAD_SLOW,
    HS_LOAD_STALLED,
    HS_LOAD_STATES
};

/* The state at the time of the last step. */
enum hs_load_state hs_core_load_state(const struct hs_core *c);

static inline const char *hs_load_state_name(enum hs_load_state state)
{
    static const char *const names[HS_LOAD_STATES] = {"normal", "contended", "slow", "stalled"};

    return names[state];
}

#endif
