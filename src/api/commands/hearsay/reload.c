/* reload.c - keeps the outcome of the last SIGHUP for the health report. */
#include "commands_int.h"

void hs_commands_set_reload(struct hs_commands *a, const struct hs_commands_reload *outcome)
{
    hs_lock_take(a->join_lock);
    a->reload = *outcome;
    hs_lock_release(a->join_lock);
}
