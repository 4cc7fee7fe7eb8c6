/* orders.c - the main thread's commands to the owner thread. */
#include "daemon_int.h"

#include <time.h>

enum { WAIT_MS = 14000, STEP_NS = 5000000 }; /* a leave takes at most 12 s */

static bool sleep_before(int64_t until_ms)
{
    nanosleep(&(struct timespec){.tv_nsec = STEP_NS}, NULL);
    return hs_clock().mono.ms < until_ms;
}

bool daemon_order(struct daemon *d, const struct hs_cmd *cmd)
{
    int64_t until_ms = hs_clock().mono.ms + WAIT_MS;
    while (!hs_owner_order(d->owner, cmd))
        if (!sleep_before(until_ms))
            return false;
    return true;
}

/* CONFIG SET may have changed the settings. */
static struct hs_cmd last_command(struct daemon *d)
{
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, daemon_reader(d, READER_MAIN));
    struct hs_cmd restart = {.type = HS_CMD_RESTART,
                             .grace_ms = view->conf.restart_grace_ms,
                             .leaves_after_grace = d->stop == DAEMON_TERMINATES};
    bool restarts = d->stop == DAEMON_RESTARTS ||
                    (d->stop == DAEMON_TERMINATES && view->conf.restart_on_terminate);
    hs_snapshot_end(d->snapshot, daemon_reader(d, READER_MAIN));
    return restarts ? restart : (struct hs_cmd){.type = HS_CMD_LEAVE, .is_stopping = true};
}

void daemon_leave(struct daemon *d)
{
    if (!hs_conf_is_fleet(&d->conf) || !d->owner_started)
        return;
    hs_net_dismiss_clients(d->net);
    struct hs_cmd cmd = last_command(d);
    int64_t until_ms = hs_clock().mono.ms + WAIT_MS;
    uint32_t leaves_n = hs_owner_leaves(d->owner);
    bool waits = daemon_order(d, &cmd);
    while (waits && hs_owner_leaves(d->owner) == leaves_n)
        waits = sleep_before(until_ms);
    d->grace_ms = cmd.type == HS_CMD_RESTART ? (uint32_t)cmd.grace_ms : 0;
}
