/* readiness.c - waits until a fleet member can answer, and then serves its queued clients and
 * tells systemd. */
#include "daemon_int.h"

enum {
    HOLD_MS = 8000, /* a whole fleet that has restarted at once has a list by then */
    HOLD_STEP_MS = 5,
    STEP_MS = 50,
    STATUS_MS = 1000,
    EXTEND_EVERY_MS = 10000,
};

/* A member that answers from its checkpoint is not ready, so that a bad key stops a rollout. */
enum readiness { LACKS_LIST, ANSWERS, IS_READY };

/* The owner takes this node's instances in its first turn, which follows its first snapshot. */
static enum readiness readiness_of(struct daemon *d)
{
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, daemon_reader(d, READER_MAIN));
    bool answers = !view->topo->is_fleet ||
                   (view->topo->has_list &&
                    (!d->server.has_instances || view->owner_counters[HS_OWNER_BATCHES] > 0));
    bool is_rejoining = view->topo->is_rejoining;

    hs_snapshot_end(d->snapshot, daemon_reader(d, READER_MAIN));
    return !answers ? LACKS_LIST : is_rejoining ? ANSWERS : IS_READY;
}

static bool is_founder(const struct daemon *d)
{
    return hs_conf_is_fleet(&d->conf) && d->conf.join_n == 0 && d->boot_nodes_n <= 1;
}

void daemon_announce_founding(const struct daemon *d)
{
    if (is_founder(d))
        hs_log(HS_LOG_NOTICE, "This member has no seeds, and knows no other member. It answers "
                              "within 5 s, in which a running fleet can find it.");
}

int daemon_serve_clients(struct daemon *d)
{
    int code = daemon_start_metrics(d);

    hs_net_admit_clients(d->net);
    code = code == DAEMON_OK ? daemon_plugins_start(d, HS_START_SERVE) : code;
    d->defers_clients = false;
    return code;
}

int daemon_readiness_review(struct daemon *d, int64_t *due_ms)
{
    int64_t now_ms = hs_clock().mono.ms;
    enum readiness readiness = readiness_of(d);
    bool answers = readiness != LACKS_LIST, is_ready = readiness == IS_READY;
    int code = DAEMON_OK;

    if (d->defers_clients && !answers && now_ms >= d->started_ms + HOLD_MS)
        hs_log(HS_LOG_WARNING,
               "This member has no member list after %d s, so its waiting clients get errors. "
               "Check the seeds and the network.",
               HOLD_MS / 1000);
    if (d->defers_clients && (answers || now_ms >= d->started_ms + HOLD_MS))
        code = daemon_serve_clients(d);
    if (is_ready && code == DAEMON_OK) {
        if (is_founder(d))
            hs_log(HS_LOG_NOTICE, "This member has the member list.");
        daemon_status_review(d, STATUS_BECOMES_READY);
    } else if (now_ms >= d->extends_ms) {
        d->extends_ms = now_ms + EXTEND_EVERY_MS;
        daemon_supervise_waiting(&d->conf, 3 * EXTEND_EVERY_MS);
    }
    if (!is_ready && now_ms >= d->status_due_ms) {
        d->status_due_ms = now_ms + STATUS_MS;
        daemon_status_review(d, STATUS_WAITS);
    }
    *due_ms = d->defers_clients                                              ? now_ms + HOLD_STEP_MS
              : !is_ready && (daemon_has_systemd(&d->conf) || is_founder(d)) ? now_ms + STEP_MS
                                                                             : INT64_MAX;
    return code;
}
