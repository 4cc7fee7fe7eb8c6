/* join.c - `join`: a node finds its cluster by itself.
 *
 * A thread works in rounds with a growing pause. Each round resolves the names, asks every address
 * that is not a member yet (join_ask.c), and meets those that are safe to meet (join_plan.c).
 * Nodes that list each other end up in one cluster: of any two, the later one finds the other.
 *
 * The thread ends once the node is a member of a cluster, which for a watch-only node means a
 * cluster of servers. With `monitor` or `agent-for` it never ends, so that any two groups of guards
 * merge, and an agent that was forgotten returns.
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
    STEP_MS = 50,          /* between two checks of the view during a pause */
    MEMBER_ROUNDS_MAX = 8, /* for seeds that answer and still do not become members */
    STOP_STEP_NS = 1000000,
};

/* The thread's own state. */
struct join {
    struct daemon *d;
    struct join_asker asker;
    struct joiner self;
    uint32_t others; /* members besides this node */
    bool is_in_touch, has_handshake;
    struct hs_node_id chosen; /* the last seed met that settles this node; zeros for none */
    struct seed seeds[JOIN_SEEDS_MAX];
    uint32_t seeds_n;
    struct join_reports reports;
};

static bool is_stopped(const struct join *j)
{
    return atomic_load(&j->d->join_stop);
}

/* ---- this node's view ---- */

/* With tls-cluster-verify-node-id a peer accepts only the id in this node's certificate. */
static void build_ping(struct join *j, const struct hs_topo *t)
{
    struct hs_hdr h = {.myip = "", .flags = HS_NODE_MASTER, .state = 1};
    const struct hs_topo_node *self = &t->nodes[0];
    memset(h.sender.hex, '0', sizeof(h.sender.hex));
    if (j->d->conf.tls_cluster && j->d->conf.verify_node_id) {
        h.sender = self->id;
        h.flags = self->flags;
        h.slaveof = self->master == HS_TOPO_NONE ? NULL : &t->nodes[self->master].id;
    }
    hs_wire_build_hdr(j->asker.ping, &h);
    j->asker.ping[HS_OFF_MODE] = j->self.is_monitor ? HS_MODE_MONITOR : HS_MODE_MEMBER;
    hs_wire_finish(j->asker.ping, HS_MSG_PING, 0, 0, HS_HDR_LEN);
}

/* A seed that is a member but marked down has moved, or another node has its address. A guard that
 * has forgotten this node still answers its pings, but opens no link of its own. */
static void mark_members(struct join *j, const struct hs_topo_node *n)
{
    bool is_up = n->link_to_ms != 0 || (n->flags & HS_NODE_MYSELF) != 0;
    bool is_one_way = j->self.is_monitor && n->mesh == HS_TOPO_FULL_MESH && n->link_to_ms != 0 &&
                      n->link_from_ms == 0;
    if ((n->flags & (HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOADDR)) != 0 || is_one_way)
        return;
    for (struct seed *s = j->seeds; s < j->seeds + j->seeds_n; s++) {
        bool is_there =
            is_up && strcmp(n->ip, s->ip) == 0 && (n->port == s->port || n->tls_port == s->port);
        /* A sparse node probes few members, so it may take long to mark a moved seed down. */
        if (n->mesh != HS_TOPO_FULL_MESH && !j->is_in_touch && strcmp(n->ip, s->ip) != 0)
            continue;
        if (is_there || (s->verdict == JOIN_ASKED && memcmp(&n->id, &s->id, HS_ID_LEN) == 0))
            s->verdict = JOIN_MEMBER;
    }
}

static void read_topo(struct join *j, const struct hs_topo *t)
{
    bool has_link = false, has_link_to_slots = false;
    memset(&j->self.view, 0, sizeof(j->self.view));
    j->others = 0;
    j->has_handshake = false;
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        if ((n->flags & HS_NODE_HANDSHAKE) != 0) {
            j->has_handshake = true;
            continue;
        }
        j->others += i > 0;
        has_link = has_link || n->link_to_ms != 0;
        bool leads_to_slots = n->slots_n > 0 || n->mesh != HS_TOPO_FULL_MESH;
        has_link_to_slots = has_link_to_slots || (n->link_to_ms != 0 && leads_to_slots);
        if ((n->flags & HS_NODE_SLAVE) != 0 || memcmp(&n->id, &j->chosen, HS_ID_LEN) == 0)
            j->self.is_settled = true;
        join_view_add(&j->self.view, n->id.hex);
        mark_members(j, n);
    }
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        if (t->owner[slot] != HS_TOPO_NONE)
            hs_slot_set(j->self.view.slots, slot);
    /* Guards reach each other even when they have lost every server. */
    j->is_in_touch = t->slots_assigned > t->nodes[0].slots_n ? has_link_to_slots : has_link;
    build_ping(j, t);
}

static void read_view(struct join *j)
{
    const struct hs_published *view = hs_snapshot_begin(j->d->snapshot, j->d->join_reader);
    read_topo(j, view->topo);
    hs_snapshot_end(j->d->snapshot, j->d->join_reader);
}

static bool has_joined(const struct join *j)
{
    return !j->self.is_monitor && j->is_in_touch &&
           (!j->self.is_watch_only || j->self.is_settled || join_view_has_slots(&j->self.view));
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

static void ask_all(struct join *j)
{
    for (struct seed *s = j->seeds; s < j->seeds + j->seeds_n && !is_stopped(j); s++)
        if (s->verdict != JOIN_MEMBER && load_tls(j) && join_ask(&j->asker, s))
            s->verdict = JOIN_ASKED;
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
    struct hs_cmd cmd = {.type = HS_CMD_MEET, .port = s->port, .cport = s->cport};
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
    j->seeds_n = 0;
    for (uint32_t i = 0; i < j->d->conf.join_n; i++)
        if (!resolve(j, &j->d->conf.join[i]))
            return HS_NIL;
    read_view(j);
    ask_all(j);
    if (is_stopped(j))
        return HS_NIL;
    read_view(j); /* asking takes time, and other nodes may have met this one meanwhile */
    /* The view does not show the chosen cluster yet, so other clusters are not recognisable. */
    if (j->chosen.hex[0] != '\0' && !j->self.is_settled && j->has_handshake)
        return 1;
    join_plan(&j->self, j->seeds, j->seeds_n);
    for (uint32_t i = 0; i < j->seeds_n; i++) {
        act(j, &j->seeds[i]);
        pending += j->seeds[i].verdict == JOIN_MEET;
    }
    j->seeds_n = 0;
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
            read_view(j);
    }
}

/* A former member tries the addresses in nodes.conf first. True if there is nothing left to do. */
static bool finds_old_cluster(struct join *j)
{
    read_view(j);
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
    if (!finds_old_cluster(j))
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
