/* join.c - `join`: a node finds its cluster by itself.
 *
 * A thread works in rounds with a growing pause. Each round resolves the names, asks every address
 * that is not a member yet (join_ask.c), and meets those that are safe to meet (join_plan.c).
 * Nodes that list each other end up in one cluster: of any two, the later one finds the other.
 *
 * The thread ends once the node is a member of a cluster, which for a watch-only node means a
 * cluster of servers. With `monitor` or `agent-for` it never ends, so that any two groups of guards
 * merge, and an agent that was forgotten returns. Nor does the thread of a named node end, so
 * that every split heals while a seed is reachable.
 */
#include "join_int.h"

#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

enum {
    FIRST_PAUSE_MS = 250,
    PAUSE_MAX_MS = 5000,
    NAMED_PAUSE_MS = 20000, /* on average, once a named node is a member */
    NAMED_STEP_MS = 5000,   /* between two checks whether it still is */
    MEMBER_PAUSE_MS = 200,  /* for each member, so a seed is asked at most five times a second */
    MEET_PAUSE_MS = 1000,   /* for a MEET to take effect */
    STEP_MS = 50,           /* between two checks of the view during a pause */
    MEMBER_ROUNDS_MAX = 8,  /* for seeds that answer and still do not become members */
    STOP_STEP_NS = 1000000,
};

static bool is_stopped(const struct join *j)
{
    return atomic_load(&j->d->join_stop);
}

static bool has_joined(const struct join *j)
{
    return !j->self.is_monitor && j->is_in_touch &&
           (j->self.is_named || !j->self.is_watch_only || j->self.is_settled ||
            join_view_has_slots(&j->self.view));
}

/* ---- one round ---- */

static void add_seed(struct join *j, const struct hs_conf_host *host, const struct addrinfo *a)
{
    char ip[HS_IP_LEN];
    if (getnameinfo(a->ai_addr, a->ai_addrlen, ip, sizeof(ip), NULL, 0, NI_NUMERICHOST) != 0)
        return;
    if (j->seeds_n == JOIN_SEEDS_MAX) {
        join_report(&j->reports, HS_LOG_NOTICE, host->name,
                    "only the first 128 addresses of join are used");
        return;
    }
    struct seed *s = &j->seeds[j->seeds_n++];
    *s = (struct seed){.name = host->name, .port = host->port, .verdict = JOIN_SILENT};
    memcpy(s->ip, ip, sizeof(ip));
    s->cport = host->bus_port != 0 || host->port > UINT16_MAX - BUS_PORT_OFFSET
                   ? host->bus_port
                   : (uint16_t)(host->port + BUS_PORT_OFFSET);
}

/* False if it is time to stop. The daemon may be half gone then: see daemon_join_stop(). */
static bool resolve(struct join *j, const struct hs_conf_host *host)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    char text[JOIN_WHY_LEN];
    atomic_store(&j->d->join_looks_up, true);
    int err = getaddrinfo(host->name, NULL, &hints, &found);
    atomic_store(&j->d->join_looks_up, false);
    bool goes_on = !is_stopped(j);
    if (goes_on && err != 0) {
        snprintf(text, sizeof(text), "cannot resolve the name: %s", gai_strerror(err));
        join_report(&j->reports, HS_LOG_WARNING, host->name, text);
    }
    for (const struct addrinfo *a = found; goes_on && err == 0 && a != NULL; a = a->ai_next)
        add_seed(j, host, a);
    if (err == 0)
        freeaddrinfo(found);
    return goes_on;
}

/* Loaded for each round that needs it, so that renewed certificates are used. */
static bool load_tls(struct join *j)
{
    const struct hs_conf *c = &j->d->conf;
    bool own = c->tls_client_cert_file[0] != '\0';
    char why[JOIN_WHY_LEN];
    if (!c->tls_cluster || j->asker.tls != NULL)
        return true;
    struct hs_remote_tls_conf conf = {
        .ca_file = c->tls_ca_cert_file[0] != '\0' ? c->tls_ca_cert_file : NULL,
        .ca_dir = c->tls_ca_cert_dir[0] != '\0' ? c->tls_ca_cert_dir : NULL,
        .cert_file = own ? c->tls_client_cert_file : c->tls_cert_file,
        .key_file = own ? c->tls_client_key_file : c->tls_key_file,
        .key_password = own ? c->tls_client_key_file_pass : c->tls_key_file_pass};
    j->asker.tls = hs_remote_tls_create(&conf, why, sizeof(why));
    if (j->asker.tls == NULL)
        join_report(&j->reports, HS_LOG_WARNING, "over TLS", why);
    return j->asker.tls != NULL;
}

/* A fleet member meets one seed per round, chosen at random. That spreads the joins over the seeds,
 * and the remaining seeds are usually members by the next round. */
static void ask_all(struct join *j)
{
    bool is_fleet = hs_conf_is_fleet(&j->d->conf);
    uint32_t first = is_fleet && j->seeds_n > 0 ? hs_prng_below(&j->prng, j->seeds_n) : 0;
    for (uint32_t i = 0; i < j->seeds_n && !is_stopped(j); i++) {
        struct seed *s = &j->seeds[(first + i) % j->seeds_n];
        if (s->verdict == JOIN_MEMBER || !load_tls(j) || !join_ask(&j->asker, s))
            continue;
        s->verdict = s->has_other_name ? JOIN_OTHER_NAME : JOIN_ASKED;
        if (!is_fleet)
            continue;
        join_read_view(j);
        if (s->verdict == JOIN_ASKED && !join_view_has_slots(&s->view))
            break;
    }
    if (j->asker.tls != NULL)
        hs_remote_tls_destroy(j->asker.tls);
    j->asker.tls = NULL;
}

static void order(const struct join *j, const struct hs_cmd *cmd)
{
    while (!hs_owner_order(j->d->owner, cmd) && !is_stopped(j))
        nanosleep(&(struct timespec){.tv_nsec = STOP_STEP_NS}, NULL);
}

static void forget_gone(const struct join *j)
{
    struct hs_node_id gone[JOIN_GONE_MAX];
    for (uint32_t i = 0, n = join_find_gone(j->d, gone); i < n; i++) {
        hs_log(HS_LOG_NOTICE,
               "join: forgetting node %.*s, which is not a guard and has been unreachable for "
               "several node timeouts.",
               HS_ID_LEN, gone[i].hex);
        order(j, &(struct hs_cmd){.type = HS_CMD_FORGET, .id = gone[i]});
    }
}

static void meet(struct join *j, const struct seed *s)
{
    struct hs_cmd cmd = {
        .type = HS_CMD_MEET, .port = s->port, .cport = s->cport, .is_automatic = true};
    memcpy(cmd.ip, s->ip, sizeof(cmd.ip));
    if (!j->self.is_monitor && join_is_binding(&j->self, s))
        j->chosen = s->id;
    order(j, &cmd);
}

static void act(struct join *j, const struct seed *s)
{
    char text[2 * JOIN_WHY_LEN];
    bool is_welcome = s->verdict == JOIN_MEET || s->verdict == JOIN_MEMBER;
    if (j->d->guard_io != NULL && is_welcome)
        hs_guard_io_seed(j->d->guard_io, s->ip, s->port);
    if (j->d->agent != NULL && is_welcome)
        hs_agent_seed(j->d->agent, s->ip, s->port);
    if (s->verdict == JOIN_MEET) {
        bool is_guess = s->why[0] != '\0';
        snprintf(j->reports.warning, sizeof(j->reports.warning),
                 "the seed %s:%u answers, but has not admitted this node. The seed must be able to "
                 "connect to this node's bus port, and needs room in its table",
                 s->ip, (unsigned)s->port);
        snprintf(text, sizeof(text), "meeting %s, bus port %u%s%s%s", s->ip, (unsigned)s->cport,
                 is_guess ? " (assumed, because " : "", s->why, is_guess ? ")" : "");
        join_report(&j->reports, HS_LOG_NOTICE, s->name, text);
        meet(j, s);
    } else if (s->verdict == JOIN_SILENT && s->why[0] != '\0') {
        snprintf(text, sizeof(text), "%s: %s", s->ip, s->why);
        join_report(&j->reports, HS_LOG_WARNING, s->name, text);
    } else if (s->verdict == JOIN_EMPTY) {
        snprintf(text, sizeof(text), "skipping %s:%u, which is not in a cluster with slots yet",
                 s->ip, (unsigned)s->port);
        join_report(&j->reports, HS_LOG_NOTICE, s->name, text);
    } else if (s->verdict != JOIN_SILENT && s->verdict != JOIN_MEMBER) {
        join_refuse(&j->reports, j->d->watch, j->seeds, s);
    }
}

/* Returns how many seeds are still to become members, or HS_NIL if it is time to stop. */
static uint32_t run_round(struct join *j)
{
    uint32_t pending = 0;
    j->reports.warning[0] = '\0';
    j->seeds_n = 0;
    for (uint32_t i = 0; i < j->d->conf.join_n; i++)
        if (!resolve(j, &j->d->conf.join[i]))
            return HS_NIL;
    join_read_view(j);
    if (j->is_departing)
        j->seeds_n = 0;
    ask_all(j);
    if (is_stopped(j))
        return HS_NIL;
    join_read_view(j); /* asking takes time, and other nodes may have met this one meanwhile */
    /* The view does not show the chosen cluster yet, so other clusters are not recognisable. */
    if (j->chosen.hex[0] != '\0' && !j->self.is_settled && j->has_handshake)
        return 1;
    join_plan(&j->self, j->seeds, j->seeds_n);
    for (uint32_t i = 0; i < j->seeds_n; i++) {
        act(j, &j->seeds[i]);
        pending += j->seeds[i].verdict == JOIN_MEET;
    }
    j->seeds_n = 0;
    hs_commands_set_join_error(j->d->admin, j->reports.warning);
    if (pending == 0 && j->reports.warning[0] == '\0' && !has_joined(j))
        order(j, &(struct hs_cmd){.type = HS_CMD_NO_SEED});
    return pending;
}

/* ---- the thread ---- */

/* Until the time is over or, if asked for, the node has joined. */
static void pause_for(struct join *j, int64_t ms, bool until_joined)
{
    int64_t until_ms = hs_clock().mono.ms + ms;
    for (; ms > 0 && !is_stopped(j) && !(until_joined && has_joined(j));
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
    if (has_joined(j) || is_stopped(j))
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
            hs_commands_set_join_error(j->d->admin, "");
            hs_log(HS_LOG_NOTICE, "join: joined a cluster of %" PRIu32 " nodes.", j->others + 1);
            return;
        }
        member_rounds += has_joined(j);
        forget_gone(j);
        pause_for(j, pause_ms, pending > 0 && !j->self.is_monitor && !has_joined(j));
        if (is_stopped(j))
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
    for (int64_t pause_ms = FIRST_PAUSE_MS; !is_stopped(j); pause_ms *= 2) {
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
                 !is_stopped(j));
        if (pending > 0)
            await_admission(j);
    }
}

static void *run(void *p)
{
    struct daemon *d = p;
    struct join *j = hs_reserve(sizeof(*j)); /* zeroed; only the seeds in use take memory */
    pthread_setname_np(pthread_self(), "join");
    if (j == NULL) {
        hs_log(HS_LOG_WARNING, "join: out of memory. Use CLUSTER MEET.");
        return NULL;
    }
    j->d = d;
    j->asker.conf = &d->conf;
    j->asker.stop = &d->join_stop;
    j->self.is_monitor = hs_conf_is_outside(&d->conf);
    j->self.is_watch_only = hs_conf_watches_only(&d->conf);
    j->self.is_named = d->conf.cluster_name[0] != '\0';
    j->asker.probe = d->keyring != NULL ? hs_keyring_probe(d->keyring) : NULL;
    hs_prng_seed(&j->prng, (uint64_t)hs_clock_ns());
    if (j->self.is_named)
        run_named(j);
    else if (!finds_old_cluster(j))
        run_rounds(j);
    hs_free(j);
    return NULL;
}

void daemon_join_start(struct daemon *d, uint32_t reader)
{
    if (d->conf.join_n == 0)
        daemon_join_warn(d);
    if (d->conf.join_n == 0 && (d->guard_io == NULL || d->conf.monitor_n == 0))
        return; /* a single guard has nobody to join, but has agents to forget */
    d->join_reader = reader;
    int err = -hs_wake_init(&d->join_wake);
    if (err == 0 && (err = pthread_create(&d->join_thread, NULL, run, d)) != 0)
        hs_wake_fini(&d->join_wake);
    d->join_started = err == 0;
    if (err != 0)
        hs_log(HS_LOG_WARNING, "join: cannot start a thread: %s. Use CLUSTER MEET.", strerror(err));
}

void daemon_join_stop(struct daemon *d)
{
    if (!d->join_started)
        return;
    atomic_store(&d->join_stop, true);
    hs_wake_force(&d->join_wake);
    while (pthread_tryjoin_np(d->join_thread, NULL) != 0) {
        /* A hung name server must not delay the exit. The thread touches nothing shared while it
         * resolves a name, and checks the stop flag afterwards. */
        if (atomic_load(&d->join_looks_up)) {
            pthread_detach(d->join_thread);
            break;
        }
        nanosleep(&(struct timespec){.tv_nsec = STOP_STEP_NS}, NULL);
    }
    hs_wake_fini(&d->join_wake);
}
