/* orders.c - the main thread's commands to the owner thread. */
#include "daemon_int.h"

#include "hearsay/deadline.h"

#include <time.h>

enum {
    STALL_MS = 14000, /* an owner that takes no order for this long counts as stalled */
    STEP_NS = 5000000,
};

static bool sleep_before(int64_t until_ms)
{
    nanosleep(&(struct timespec){.tv_nsec = STEP_NS}, NULL);
    return hs_clock().mono.ms < until_ms;
}

static bool order_before(struct daemon *d, const struct hs_cmd *cmd, int64_t until_ms)
{
    while (!hs_owner_order(d->owner, cmd))
        if (!sleep_before(until_ms))
            return false;
    return true;
}

bool daemon_order(struct daemon *d, const struct hs_cmd *cmd)
{
    return order_before(d, cmd, hs_clock().mono.ms + STALL_MS);
}

bool daemon_await_conf_order(struct daemon *d)
{
    int64_t until_ms = hs_clock().mono.ms + STALL_MS;
    while (hs_owner_has_conf_order(d->owner))
        if (!sleep_before(until_ms))
            return false;
    return true;
}

void daemon_leave(struct daemon *d)
{
    if (!hs_conf_is_fleet(&d->conf) || !d->owner_thread.is_started)
        return;
    hs_net_dismiss_clients(d->net);
    struct hs_cmd leave = {.type = HS_CMD_LEAVE, .is_stopping = true};
    struct hs_cmd restart = {.type = HS_CMD_RESTART,
                             .restart.grace_ms = d->grace_ms,
                             .restart.leaves_after_grace = d->stop == DAEMON_TERMINATES};
    int64_t until_ms = hs_clock().mono.ms + hs_deadline_share_ms(d->deadline, INT64_MAX);
    uint32_t leaves_n = hs_owner_leaves(d->owner);
    bool waits = order_before(d, d->grace_ms != 0 ? &restart : &leave, until_ms);
    while (waits && hs_owner_leaves(d->owner) == leaves_n)
        waits = sleep_before(until_ms);
}
