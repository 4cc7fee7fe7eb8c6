/* load_log.c - logs the changes of the load state.
 *
 * A worse state is logged at once, and a better state only after a minute. A state that flaps thus
 * causes one line, and no minute has more than four.
 */
#include "load_log.h"

#include "hearsay/base.h"

enum { CALM_MS = 60000 };

void owner_load_log(struct load_log *log, enum hs_load_state state, int64_t now_ms)
{
    if (state < log->logged && now_ms - log->seen_at < CALM_MS)
        return;
    if (state > log->logged)
        hs_log(HS_LOG_NOTICE,
               "Load state: %s. This node's timers run late. If that lasts, check the CPU limit "
               "and the host's load.",
               hs_load_state_name(state));
    else if (state < log->logged)
        hs_log(HS_LOG_NOTICE, "Load state: %s. This node has not been %s for a minute.",
               hs_load_state_name(state), hs_load_state_name(log->logged));
    *log = (struct load_log){state, now_ms};
}
