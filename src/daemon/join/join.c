/* join.c - `join`: a node finds its cluster by itself.
 *
 * A thread works in rounds with a growing pause. Each round resolves the names, asks every address
 * that is not a member yet (join_ask.c), and meets those that are safe to meet (join_plan.c).
 * Nodes that list each other end up in one cluster: of any two, the later one finds the other.
 *
 * The thread ends once the node is a member of a cluster, which for a watch-only node means a
 * cluster of servers. With `monitor` or `agent-for` it never ends, so that any two groups of guards
 * merge, and an agent that was forgotten returns. Nor does the thread of a named node end, so
 * that every split heals while a seed is reachable. A fleet member's thread is in join_fleet.c.
 */
#include "join_int.h"

#include <inttypes.h>
#include <string.h>

enum {
    FIRST_PAUSE_MS = 250,
    PAUSE_MAX_MS = 5000,
    NAMED_PAUSE_MS = 20000, /* on average, once a named node is a member */
    NAMED_STEP_MS = 5000,   /* between two checks whether it still is */
    MEMBER_PAUSE_MS = 200,  /* for each member, so a seed is asked at most five times a second */
    MEET_PAUSE_MS = 1000,   /* for a MEET to take effect */
    STEP_MS = 50,           /* between two checks of the view during a pause */
    MEMBER_ROUNDS_MAX = 8,  /* for seeds that answer and still do not become members */
    LOOKUP_MS = 1000,       /* the longest wait for a name while other seeds have an address */
    LOOKUP_STEP_MS = 5,
};

static bool has_joined(const struct join *j)
{
    return !j->self.is_monitor && j->is_in_touch &&
           (j->self.is_named || !j->self.is_watch_only || j->self.is_settled ||
            join_view_has_slots(&j->self.view));
}

static void forget_gone(const struct join *j)
{
    struct hs_node_id gone[JOIN_GONE_MAX];
    for (uint32_t i = 0, n = join_find_gone(j->d, gone); i < n; i++) {
        hs_log(HS_LOG_NOTICE,
               "join: forgetting node %.*s, which is not a guard and has been unreachable for "
               "several node timeouts.",
               HS_ID_LEN, gone[i].hex);
        join_order(j, &(struct hs_cmd){.type = HS_CMD_FORGET, .id = gone[i]});
    }
}

/* Returns how many seeds are still to become members, or HS_NIL if it is time to stop. */
static uint32_t run_round(struct join *j)
{
    int64_t until_ms = hs_clock().mono.ms + LOOKUP_MS;
    bool is_complete;
    join_names_look_up(j);
    while (!(is_complete = join_names_collect(j)) && !join_is_stopped(j) &&
           (j->seeds_n == 0 || hs_clock().mono.ms < until_ms))
        hs_wake_wait(&j->d->join_wake, LOOKUP_STEP_MS);
    uint32_t pending = join_round(j);
    if (pending == 0 && is_complete && j->reports.warning[0] == '\0' && !has_joined(j))
        join_order(j, &(struct hs_cmd){.type = HS_CMD_NO_SEED});
    return pending;
}

/* ---- the thread ---- */

/* Until the time is over or, if asked for, the node has joined. */
static void pause_for(struct join *j, int64_t ms, bool until_joined)
{
    int64_t until_ms = hs_clock().mono.ms + ms;
    for (; ms > 0 && !join_is_stopped(j) && !(until_joined && has_joined(j));
         ms = until_ms - hs_clock().mono.ms) {
        hs_wake_wait(&j->d->join_wake, until_joined ? STEP_MS : (int)ms);
        if (until_joined)
            join_read_view(j);
    }
}

/* A former member tries the addresses in nodes.conf first. True if there is nothing left to do. */
static bool finds_old_cluster(struct join *j)
{
    join_read_view(j);
    if (j->self.is_monitor || j->d->boot_nodes_n == 1)
        return false;
    j->self.is_settled = j->self.is_settled || !j->self.is_watch_only;
    if (!j->self.is_settled && !join_view_has_slots(&j->self.view))
        return false; /* it had met other guards only */
    pause_for(j, j->d->conf.node_timeout_ms, true);
    if (has_joined(j) || join_is_stopped(j))
        return true;
    hs_log(HS_LOG_NOTICE, "join: the cluster in nodes.conf does not answer at its old addresses. "
                          "Trying the join addresses.");
    return false;
}

static void run_rounds(struct join *j)
{
    int64_t pause_ms = FIRST_PAUSE_MS;
    for (uint32_t member_rounds = 0; member_rounds < MEMBER_ROUNDS_MAX;) {
        uint32_t pending = run_round(j);
        if (pending == HS_NIL)
            return;
        if (has_joined(j) && pending == 0) {
            hs_status_set_join_error(j->d->status, "");
            hs_log(HS_LOG_NOTICE, "join: joined a cluster of %" PRIu32 " nodes.", j->others + 1);
            return;
        }
        member_rounds += has_joined(j);
        forget_gone(j);
        pause_for(j, pause_ms, pending > 0 && !j->self.is_monitor && !has_joined(j));
        if (join_is_stopped(j))
            return;
        pause_ms = 2 * pause_ms < PAUSE_MAX_MS ? 2 * pause_ms : PAUSE_MAX_MS;
    }
    hs_log(HS_LOG_WARNING, "join: this node has joined a cluster, but some seeds answer without "
                           "becoming members. Check their logs.");
}

static int64_t jitter(struct join *j, int64_t ms)
{
    return ms / 2 + hs_prng_below(&j->prng, (uint32_t)ms);
}

/* A seed that hundreds of nodes join at once is slow. Further requests would make it slower. */
static void await_admission(struct join *j)
{
    for (int64_t ms = 0; ms < NAMED_PAUSE_MS && !has_joined(j) && j->is_meeting;
         ms += MEET_PAUSE_MS) {
        pause_for(j, MEET_PAUSE_MS, false);
        join_read_view(j);
    }
}

/* Seeds that have lost their files must be found before they serve a short member list. Even a
 * small cluster therefore makes about two rounds per second in total. */
static int64_t member_pause_ms(const struct join *j)
{
    enum { MIN_MS = 4000, PER_MEMBER_MS = 500 };
    int64_t ms = (int64_t)j->others * PER_MEMBER_MS;
    return ms < MIN_MS ? MIN_MS : ms > NAMED_PAUSE_MS ? NAMED_PAUSE_MS : ms;
}

/* The pause grows even while the node is a member, because seeds often start a little later. */
static void run_named(struct join *j)
{
    bool was_joined = false;
    for (int64_t pause_ms = FIRST_PAUSE_MS; !join_is_stopped(j); pause_ms *= 2) {
        uint32_t pending = run_round(j);
        if (pending == HS_NIL)
            return;
        if (has_joined(j) && !was_joined)
            hs_log(HS_LOG_NOTICE, "join: joined the cluster '%s'.", j->d->conf.cluster_name);
        was_joined = has_joined(j);
        forget_gone(j);
        int64_t max_ms = was_joined ? member_pause_ms(j) : PAUSE_MAX_MS;
        bool is_complete = was_joined && j->reports.warning[0] == '\0';
        pause_ms = pause_ms > max_ms || is_complete ? max_ms : pause_ms;
        if (pending > 0 && pause_ms < MEET_PAUSE_MS)
            pause_ms = MEET_PAUSE_MS;
        int64_t left_ms = jitter(j, pause_ms);
        if (was_joined && pause_ms < (int64_t)j->others * MEMBER_PAUSE_MS)
            left_ms = hs_prng_below(&j->prng, 2 * j->others * MEMBER_PAUSE_MS);
        uint32_t others = j->others;
        do {
            pause_for(j, left_ms < NAMED_STEP_MS ? left_ms : NAMED_STEP_MS, false);
            left_ms -= NAMED_STEP_MS;
            join_read_view(j);
        } while (left_ms > 0 && 2 * j->others >= others && has_joined(j) == was_joined &&
                 !join_is_stopped(j));
        if (pending > 0)
            await_admission(j);
    }
}

static void *run(void *p)
{
    struct join *j = p;
    struct daemon *d = j->d;
    j->asker.conf = &d->conf;
    j->asker.stop = &d->join_stop;
    j->asker.source_ip = daemon_source_address(d);
    j->self.is_monitor = hs_conf_is_outside(&d->conf);
    j->self.is_watch_only = hs_conf_watches_only(&d->conf);
    j->self.is_named = d->conf.cluster_name[0] != '\0';
    j->asker.probe = d->keyring != NULL ? hs_keyring_probe(d->keyring) : NULL;
    hs_prng_seed(&j->prng, (uint64_t)hs_clock_ns());
    if (hs_conf_is_fleet(&d->conf))
        join_fleet_run(j);
    else if (j->self.is_named)
        run_named(j);
    else if (!finds_old_cluster(j))
        run_rounds(j);
    join_names_release(j);
    hs_free(j);
    return NULL;
}

int daemon_join_start(struct daemon *d, uint32_t reader)
{
    if (d->conf.join_n == 0)
        daemon_join_warn(d);
    if (d->conf.join_n == 0 && !hs_conf_is_fleet(&d->conf) &&
        (d->conf.guard == HS_GUARD_NO || d->conf.monitor_n == 0))
        return DAEMON_OK; /* a single guard has nobody to join, but has agents to forget */
    d->join_reader = reader;
    struct join *j = hs_reserve(sizeof(*j)); /* zeroed; only the seeds in use take memory */
    if (j == NULL)
        return daemon_fail(d, DAEMON_REFUSED, "Cannot start the thread 'join': no memory.");
    j->d = d;
    int err = -hs_wake_init(&d->join_wake);
    int code = err == 0 ? hs_server_start_thread(&d->server, &d->join_thread, "join", run, j)
                        : daemon_fail(d, DAEMON_REFUSED, "Cannot start the thread 'join': %s.",
                                      strerror(err));
    if (code == DAEMON_OK)
        return DAEMON_OK;
    if (err == 0)
        hs_wake_fini(&d->join_wake);
    hs_free(j);
    return code;
}

void daemon_join_stop(struct daemon *d)
{
    if (!d->join_thread.is_started)
        return;
    atomic_store(&d->join_stop, true);
    hs_wake_force(&d->join_wake);
    hs_server_join_thread(&d->join_thread);
    hs_wake_fini(&d->join_wake);
}
