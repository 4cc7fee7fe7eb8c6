/* catch_up.c - the wait for lagging clients, with which a stop begins. */
#include "daemon_int.h"

#include <time.h>

enum {
    CATCH_UP_MS = 4000, /* leaves most of Docker's 10 s for the rest of the stop */
    STEP_NS = 5000000,  /* adds little to a stop */
};

void daemon_await_clients(struct daemon *d)
{
    int64_t until_ms = hs_clock().mono.ms + CATCH_UP_MS;

    if (!hs_net_has_stalled_clients(d->net) || daemon_signals_hurry(d))
        return;
    hs_log(HS_LOG_NOTICE,
           "Waiting up to %d ms for clients that lag. SIGINT or SHUTDOWN NOW ends this wait.",
           CATCH_UP_MS);
    while (hs_net_has_stalled_clients(d->net) && !daemon_signals_hurry(d)) {
        nanosleep(&(struct timespec){.tv_nsec = STEP_NS}, NULL);
        if (hs_clock().mono.ms < until_ms)
            continue;
        hs_log(HS_LOG_NOTICE,
               "Clients still lag after %d ms, and may lose their remaining output at this stop.",
               CATCH_UP_MS);
        return;
    }
}
