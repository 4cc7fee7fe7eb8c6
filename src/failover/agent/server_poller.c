/* server_poller.c - the thread that follows one local server: its identity, process, ports and
 * role.
 *
 * The facts keep their last values while the server is stalled or gone.
 */
#include "coverage.h"
#include "process.h"
#include "sockets.h"

enum {
    ROLE_MS = 500,
    HURRIED_MS = 20,
    REDIAL_MS = 100, /* doubles while the server refuses the agent */
    REDIAL_MAX_MS = 3200,
    SHARD_MS = 5000,     /* or longer, so that CLUSTER NODES costs a large cluster little: */
    SHARD_NODE_MS = 20,  /* per node */
    SETTINGS_MS = 60000, /* CONFIG SET can move a port, and a hidden process can appear */
    PORTS_MS = 2000,     /* of a master with a fence: a new port is not fenced until then */
    IDENTIFY_TRIES = 3,  /* a thread on another CPU can blur one comparison */
};

struct observer {
    struct facts facts; /* not published yet */
    int64_t shard_at, settings_at, ports_at;
    bool may_config, has_rdma;
    struct coverage coverage;
    struct suspects suspects;
    struct session session;
};

static bool is_same(const struct facts *a, const struct facts *b)
{
    const struct hs_lease_server *x = &a->state, *y = &b->state;
    return memcmp(&a->id, &b->id, sizeof(a->id)) == 0 && x->role == y->role &&
           x->process == y->process && x->run == y->run && x->has_no_slots == y->has_no_slots &&
           x->has_unix_socket == y->has_unix_socket && a->is_connected == b->is_connected &&
           x->flaw == y->flaw && a->pid == b->pid && a->listener == b->listener &&
           memcmp(&a->binds, &b->binds, sizeof(a->binds)) == 0 &&
           memcmp(&a->ports, &b->ports, sizeof(a->ports)) == 0 &&
           memcmp(&a->replicas, &b->replicas, sizeof(a->replicas)) == 0 &&
           memcmp(&a->replication, &b->replication, sizeof(a->replication)) == 0;
}

static void publish(struct observer *o)
{
    struct server *s = o->session.server;
    hs_lock_take(s->agent->lock);
    /* `process` is the exit watcher's, for as long as the run is the same. */
    bool is_same_run = o->facts.state.run == s->facts.state.run;
    o->facts.state.process = is_same_run ? s->facts.state.process : HS_LEASE_RUNNING;
    bool is_news = !is_same(&s->facts, &o->facts);
    enum hs_lease_flaw flaw = o->facts.state.flaw;
    bool is_new_flaw = flaw != HS_LEASE_FLAW_NONE && flaw != s->facts.state.flaw;
    s->facts = o->facts;
    hs_lock_release(s->agent->lock);
    if (is_new_flaw)
        hs_log(HS_LOG_WARNING, "Agent: the server on port %u can get no lease: %s.", s->port,
               hs_lease_flaw_text(flaw));
    if (is_news)
        agent_announce(s->agent);
}

/* A command that the agent cannot do without. It is repeated while the server is busy. */
static bool require(struct observer *o, const char *command, const char *argument,
                    struct hs_reply *r)
{
    for (;;) {
        if (!SESSION_CALL(&o->session, r, command, argument))
            return false;
        if (!hs_reply_is_busy(r))
            break;
        hs_wake_wait(&o->session.server->observer.wake, ROLE_MS);
    }
    if (r->type == HS_REPLY_BULK)
        return true;
    char why[SESSION_PROBLEM_LEN];
    struct hs_arg code = hs_text_cut(&(struct hs_arg){r->text, r->n}, ' ');
    hs_session_explain(&o->session.conn, r, "the command", "+info +cluster|nodes", why,
                       sizeof(why));
    return session_complain(&o->session, "refuses %s %s (%.*s): %s", command, argument, (int)code.n,
                            code.p, why);
}

static bool ask_info(struct observer *o, const char *section, struct info *out)
{
    struct hs_reply r;
    if (!require(o, "INFO", section, &r))
        return false;
    replies_info(&r, out);
    return true;
}

/* The server's CPU time, to the microsecond, tells it from other processes with its PID. */
static bool find_process(struct observer *o, int64_t own_pid)
{
    struct info cpu;
    for (int i = 0; i < IDENTIFY_TRIES && o->facts.pid == 0; i++) {
        process_suspects(own_pid, &o->suspects);
        if (o->suspects.n == 0)
            break;
        if (!ask_info(o, "cpu", &cpu))
            return false;
        o->facts.pid = process_identify(&o->suspects, cpu.is.cpu_us);
    }
    return true;
}

static bool read_settings(struct observer *o)
{
    static const char *const names[] = {"port", "tls-port", "unixsocket"};
    struct hs_reply r;
    struct info server;
    if (!ask_info(o, "server", &server))
        return false;
    ports_add(&server.ports, o->session.server->port);
    for (size_t i = 0; i < 3 && o->may_config && !server.has_listeners; i++) {
        if (!SESSION_CALL(&o->session, &r, "CONFIG", "GET", names[i]) || hs_reply_is_busy(&r))
            return false;
        o->may_config = replies_config(&r, &server.ports, &server.has_unix_socket);
    }
    o->facts.state.run = server.is.run;
    o->facts.started_at = hs_clock().mono.ms - server.is.uptime_s * 1000;
    o->has_rdma = server.has_rdma;
    o->facts.state.has_unix_socket = server.has_unix_socket;
    o->facts.ports = server.ports;
    o->settings_at = hs_clock().mono.ms + SETTINGS_MS;
    return find_process(o, server.is.pid);
}

/* Reads only what CONFIG SET can change about the ports. */
static bool read_ports(struct observer *o)
{
    struct hs_reply r;
    o->ports_at = hs_clock().mono.ms + PORTS_MS;
    if (!o->may_config)
        return true;
    if (!SESSION_CALL(&o->session, &r, "CONFIG", "GET", "*port"))
        return false;
    replies_config(&r, &o->facts.ports, &o->facts.state.has_unix_socket);
    return true;
}

static bool read_shard(struct observer *o)
{
    struct hs_reply r;
    struct shard shard;
    if (!require(o, "CLUSTER", "NODES", &r))
        return false;
    if (!replies_shard(&r, &shard))
        return session_complain(&o->session, "does not list itself in CLUSTER NODES");
    hs_reply_fini(&o->session.conn.transport.replies); /* the buffer may be large */
    o->facts.id = shard.self;
    o->facts.state.has_no_slots = !shard.has_slots;
    routes_set_masters(o->session.server->agent, &shard.masters);
    o->shard_at = hs_clock().mono.ms + SHARD_MS + (int64_t)shard.nodes_n * SHARD_NODE_MS;
    return true;
}

static bool has_fence(const struct observer *o)
{
    return o->session.server->agent->fence != NULL;
}

/* The kernel closes the port by itself. After a stall, the lease thread may not know that yet. */
static bool may_hold_replies(struct server *s)
{
    int64_t closes_at = atomic_load(&s->closes_at);
    return atomic_load(&s->is_closing) || (closes_at != 0 && hs_clock().mono.ms >= closes_at);
}

/* The PING makes sure that the server has written all replies from its time as a master. */
static bool end_held_replies(struct observer *o)
{
    struct hs_reply r;
    if (!may_hold_replies(o->session.server))
        return true;
    if (!SESSION_CALL(&o->session, &r, "PING"))
        return false;
    coverage_reset_waiting(&o->session, &o->facts);
    return true;
}

static bool read_role(struct observer *o)
{
    struct info info;
    if (!ask_info(o, "replication", &info))
        return false;
    if (info.role != o->facts.state.role)
        o->shard_at = 0;
    if (info.role == HS_LEASE_REPLICA && o->facts.state.role != HS_LEASE_REPLICA &&
        !end_held_replies(o))
        return false;
    o->facts.state.role = info.role;
    o->facts.replicas = info.replicas;
    return !has_fence(o) || coverage_update(&o->coverage, &o->session, &info, &o->facts);
}

static void describe(const struct observer *o)
{
    const struct facts *f = &o->facts;
    const struct server *s = o->session.server;
    hs_log(HS_LOG_NOTICE, "Agent: the server on port %u is node %.*s, a %s.", s->port, HS_ID_LEN,
           f->id.hex, f->state.role == HS_LEASE_MASTER ? "master" : "replica");
    if (f->pid == 0)
        hs_log(HS_LOG_WARNING,
               "Agent: the process of the server on port %u is not visible, so the guards learn of "
               "its exit only when its sockets close. Share its PID namespace "
               "(shareProcessNamespace in a pod), and do not hide it in /proc.",
               s->port);
    if (!has_fence(o))
        return;
    if (f->state.has_unix_socket)
        hs_log(HS_LOG_NOTICE,
               "Agent: the server on port %u has a Unix socket, whose clients are not fenced.",
               s->port);
    if (o->has_rdma)
        hs_log(HS_LOG_WARNING,
               "Agent: the server on port %u has an RDMA port, whose clients are not fenced.",
               s->port);
    if (!o->may_config)
        hs_log(HS_LOG_WARNING,
               "Agent: the server on port %u refuses CONFIG GET, so a second client port would not "
               "be fenced. Grant +config|get, or list both ports in agent-for.",
               s->port);
}

/* Another server may have the same port on another address. Taking it for a new identity of this
 * server would lift the fence. At start-up, the node ID of the state file decides between
 * listeners, and rejects the only listener until the earlier agent's fence is overdue. */
static bool is_own_server(struct observer *o)
{
    struct session *s = &o->session;
    bool is_first = s->known_ip[0] == '\0';
    const struct hs_node_id *id = is_first ? &s->server->saved_id : &o->facts.id;
    struct addresses strangers = s->strangers;
    struct in6_addr address;
    struct hs_reply r;
    struct shard shard;
    struct listener other;
    if (id->hex[0] == '\0' || strcmp(s->listener.ip, s->known_ip) == 0 ||
        !ip_parse(s->listener.ip, strlen(s->listener.ip), &address))
        return true;
    addresses_add(&strangers, &address);
    if (is_first &&
        (!atomic_load(&s->server->is_closing) || hs_clock().mono.ms >= s->server->saved_until) &&
        sockets_listener(s->server->port, "", &strangers, &other) != 0)
        return true;
    if (!session_log_in(s) || !SESSION_CALL(s, &r, "CLUSTER", "NODES") || hs_reply_is_busy(&r))
        return false;
    if (replies_shard(&r, &shard) && agent_is_same(&shard.self, id))
        return true;
    s->strangers = strangers;
    if (!is_first)
        hs_log(HS_LOG_WARNING,
               "Agent: ignoring the server at %s port %u, which is not node %.*s. Restart the "
               "agent if that server has replaced the node.",
               s->listener.ip, s->server->port, HS_ID_LEN, id->hex);
    hs_session_close(&s->conn);
    return false;
}

/* The kernel shows a new process even if that process tells the agent nothing. A listener on
 * another address may be a stranger's. */
static void note_listener(struct observer *o)
{
    const struct session *s = &o->session;
    if (s->listener.inode != 0 &&
        (s->known_ip[0] != '\0' ? strcmp(s->listener.ip, s->known_ip) == 0 : s->strangers.n == 0))
        o->facts.listener = s->listener.inode;
}

static bool begin(struct observer *o)
{
    struct facts *f = &o->facts;
    if (!session_open(&o->session) || !is_own_server(o))
        return false;
    f->state.run = 0; /* a process answers, and it may be a new one */
    f->pid = 0;
    o->may_config = true;
    publish(o);
    f->state.flaw = HS_LEASE_FLAW_NONE;
    if (!session_log_in(&o->session) || !read_settings(o) ||
        (has_fence(o) && !coverage_begin(&o->coverage, &o->session, f->pid)) || !read_role(o) ||
        !read_shard(o))
        return false;
    f->is_connected = true;
    o->session.problem[0] = '\0';
    o->session.strangers.n = 0;
    memcpy(o->session.known_ip, o->session.listener.ip, HS_IP_LEN);
    note_listener(o);
    publish(o);
    describe(o);
    return true;
}

static void follow(struct observer *o)
{
    struct server *s = o->session.server;
    for (;;) {
        hs_wake_wait(&s->observer.wake, atomic_load(&s->is_closing) ? HURRIED_MS : ROLE_MS);
        if (!read_role(o))
            return;
        publish(o);
        int64_t now = hs_clock().mono.ms;
        if (atomic_exchange(&s->wants_shard, false))
            o->shard_at = now;
        if ((now >= o->shard_at && !read_shard(o)) || (now >= o->settings_at && !read_settings(o)))
            return;
        if (has_fence(o) && o->facts.state.role == HS_LEASE_MASTER && now >= o->ports_at &&
            !read_ports(o))
            return;
        publish(o);
    }
}

void *observer_run(void *server)
{
    struct server *s = server;
    struct observer *o = hs_reserve(sizeof(*o));
    int pause_ms = REDIAL_MS;
    if (o == NULL) {
        hs_log(HS_LOG_WARNING, "Agent: no memory to follow the server on port %u.", s->port);
        return NULL;
    }
    session_init(&o->session, s);
    while (!atomic_load(&s->agent->is_stopped) && hs_clock().mono.ms < s->connect_at)
        hs_wake_wait(&s->observer.wake, HURRIED_MS);
    while (!atomic_load(&s->agent->is_stopped)) {
        o->facts = agent_facts(s);
        if (begin(o))
            follow(o);
        bool was_refused = !o->facts.is_connected && o->session.conn.transport.fd >= 0;
        hs_session_close(&o->session.conn);
        o->facts = agent_facts(s);
        o->facts.is_connected = false;
        if (was_refused && pause_ms > REDIAL_MS) /* a crash can explain a single refusal */
            o->facts.state.flaw = HS_LEASE_FLAW_LOGIN;
        note_listener(o);
        publish(o);
        pause_ms = was_refused ? (int)hs_min(INT64_C(2) * pause_ms, REDIAL_MAX_MS) : REDIAL_MS;
        if (!atomic_load(&s->agent->is_stopped))
            hs_wake_wait(&s->observer.wake, pause_ms);
    }
    hs_free(o);
    return NULL;
}
