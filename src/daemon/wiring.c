/* wiring.c - builds one of each module, wires them together, and takes them down.
 *
 * Every size in the process is derived here, from cluster-nodes-max, maxclients
 * and the number of reactors.
 */
#include "daemon_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

enum {
    FRAME_BYTES = 8 << 20,    /* per reactor: received, not yet read by the owner */
    FRAMES_MIN = 4,           /* but at least so many of the longest */
    SEND_PENDING = 1024,      /* entries of one link: minutes of heartbeats */
    PUBSUB_PENDING = 8192,    /* and of pub/sub, each up to 64 messages of a client: a burst, */
    PUBSUB_BYTES = 20 << 20,  /* in a third of the chunks */
    CLIENT_OUTBUF = 64 << 20, /* a CLUSTER SLOTS of 16384 ranges is below 4 MiB */
    CONNECTS = 768,           /* dials in 100 ms; heartbeats wait about 3 ms for a slice of them */
    SECURE_CONNECTS = 256,    /* the same with TLS: a reactor has room for that many handshakes */
};

static bool has_secure_bus(const struct daemon *d)
{
    return d->conf.tls_cluster || d->keyring != NULL;
}

static int no_memory(const struct daemon *d, const char *what)
{
    return daemon_fail(d, DAEMON_REFUSED,
                       "Not enough memory for %s of a cluster of %" PRIu32
                       " nodes. Lower cluster-nodes-max or maxclients.",
                       what, d->conf.nodes_max);
}

/* The lost state may have had a drain, which only its operator may end. */
static void answer_lost_state(struct daemon *d)
{
    enum hs_store_finding found = hs_store_found(d->store);
    if (found == HS_STORE_INTACT)
        return;
    d->boot->nodes[0].is_drained = hs_conf_is_fleet(&d->conf) || hs_store_has_drain_mark(d->store);
    if (found == HS_STORE_ONLY_DRAIN) {
        hs_log(HS_LOG_WARNING,
               "This node starts drained, because it was drained when '%s' was lost. Run "
               "'hearsayctl undrain' to give its services traffic.",
               d->conf.cluster_config_file);
        return;
    }
    hs_log(HS_LOG_WARNING, "'%s' (in dir '%s') is %s, so this node starts with a new ID. %s",
           d->conf.cluster_config_file, d->conf.dir,
           found == HS_STORE_EMPTIED ? "empty" : "damaged",
           hs_conf_is_fleet(&d->conf)
               ? "It starts drained, because the file may have held a drain, and it has lost the "
                 "changes of HEARSAY TAG. Run 'hearsayctl undrain' to give its services traffic."
               : "If it was a cluster member, stop it and restore the file, or run CLUSTER FORGET "
                 "for its old ID.");
}

static int open_store(struct daemon *d)
{
    char why[1024];
    int code = DAEMON_REFUSED;
    daemon_await_predecessor(d);
    hs_files_keep(d->conf.dir);
    d->store = (hs_conf_is_fleet(&d->conf) ? hs_store_open_cache : hs_store_open)(
        d->conf.cluster_config_file, hs_clock().wall.ms, &d->boot, why, sizeof(why), &code);
    if (d->store == NULL)
        return daemon_fail(d, code, "%s (in dir '%s')", why, d->conf.dir);
    d->is_fresh = d->boot == NULL;
    if (d->is_fresh)
        d->boot = daemon_fresh_topo();
    if (d->boot == NULL)
        return daemon_fail(d, DAEMON_REFUSED,
                           "Cannot generate a node ID: out of memory, or getrandom() failed.");
    answer_lost_state(d);
    daemon_self_report_begin(d);
    if (d->boot->nodes_n > d->conf.nodes_max && !hs_conf_is_fleet(&d->conf))
        return daemon_fail(d, DAEMON_BAD_CONF,
                           "'%s/%s' knows %" PRIu32 " nodes, more than cluster-nodes-max %" PRIu32
                           ". Raise cluster-nodes-max.",
                           d->conf.dir, d->conf.cluster_config_file, d->boot->nodes_n,
                           d->conf.nodes_max);
    return DAEMON_OK;
}

static int build_links(struct daemon *d)
{
    d->links = hs_links_create(d->reactors_n * d->conns_max);
    d->link_tests = daemon_link_tests_create(d);
    return d->links != NULL && d->link_tests != NULL ? DAEMON_OK : no_memory(d, "the links");
}

static bool take_routine(void *events, const struct hs_published *p)
{
    return hs_events_take_routine(events, p);
}

/* Wakes those who wait for events. */
static void told(void *ctx)
{
    struct daemon *d = ctx;
    for (uint32_t r = 0; r < d->reactors_n; r++)
        if (hs_net_has_subscribers(d->net, r))
            hs_net_wake(d->net, r);
    if (d->script != NULL)
        hs_wake_post(hs_script_wake(d->script));
    if (d->metrics != NULL)
        hs_http_told(d->metrics);
}

static int build_events(struct daemon *d)
{
    struct hs_events_conf conf = {
        .snapshot = d->snapshot,
        .monitored = d->monitored,
        .tls = d->tls,
        .links = d->links,
        .reader = daemon_reader(d, READER_EVENTS),
        .nodes_max = d->conf.nodes_max,
        .told = told,
        .told_ctx = d,
    };
    d->watch = hs_events_create(&conf);
    if (d->watch == NULL)
        return no_memory(d, "the watch");
    if (d->conf.notification_script[0] == '\0')
        return DAEMON_OK;
    d->script = hs_script_create(d->watch, &HS_SCRIPT_CONF(d->conf.notification_script));
    return d->script != NULL ? DAEMON_OK : no_memory(d, "the notification script");
}

/* On a reactor. */
static void renewed(void *ctx)
{
    const struct daemon *d = ctx;
    if (d->metrics != NULL)
        hs_http_renew(d->metrics);
}

static int build_net(struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    uint32_t frame_max = hs_wire_frame_max(c->nodes_max);
    uint32_t frames_least = frame_max * FRAMES_MIN;
    struct hs_net_conf conf = {
        .reactors = d->reactors_n,
        .links = d->links,
        .conns_max = d->conns_max,
        .client_places = c->maxclients,
        .frame_max = frame_max,
        .frame_bytes_max = frames_least > FRAME_BYTES ? frames_least : FRAME_BYTES,
        .send_pending_max = SEND_PENDING,
        .pubsub_pending_max = PUBSUB_PENDING,
        .pubsub_bytes_max = PUBSUB_BYTES,
        .client_outbuf_max = CLIENT_OUTBUF,
        .epoll = d->epoll,
        .may_use_epoll = c->io_backend == HS_IO_AUTO,
        .bbr = c->zone_bbr == HS_ZONE_BBR_AUTO  ? HS_BBR_AFTER_LOSS
               : c->zone_bbr == HS_ZONE_BBR_YES ? HS_BBR_AT_ONCE
                                                : HS_BBR_NEVER,
        .backlog = (int)c->tcp_backlog,
        .tls = d->tls,
        .bus_tls = has_secure_bus(d),
        .keyring = d->keyring,
    };
    hs_owner_net_tune(c, &conf.tune);

    d->status = hs_status_create(&(struct hs_status_conf){.monitored = d->monitored,
                                                          .tls = d->tls,
                                                          .events = d->watch,
                                                          .links = d->links,
                                                          .bound_ips = d->bound_ips,
                                                          .bound_n = &d->bound_n});
    if (d->status == NULL)
        return no_memory(d, "the health report");
    struct hs_commands_conf admin = {
        .snapshot = d->snapshot,
        .monitored = d->monitored,
        .reactors = d->reactors_n,
        .render_reader = daemon_reader(d, READER_RENDER_CLIENTS),
        .clients_max = c->maxclients,
        .config_file = d->loaded.file,
        .executable = d->executable,
        .net = &d->net,
        .tls = d->tls,
        .watch = d->watch,
        .status = d->status,
        .explain_drain = daemon_plugins_explain_drain,
        .renewed = renewed,
        .renewed_ctx = d,
        .links = d->links,
        .test_link = daemon_test_link,
        .test_link_ctx = d->link_tests,
    };
    d->admin = hs_commands_create(&admin);
    if (d->admin == NULL)
        return no_memory(d, "the client port");
    struct hs_client_ops ops = hs_commands_ops(d->admin);
    d->net = hs_net_create(&conf, &ops, &d->owner_wake);
    if (d->net == NULL)
        return no_memory(d, "the connections");
    hs_events_follow_log(d->watch, hs_net_port(d->net, 0).log_end);
    return DAEMON_OK;
}

static int listen_for_plugin(struct hs_server *s, struct hs_listening l)
{
    return daemon_open_port((struct daemon *)s, l);
}

static bool order_for_plugin(struct hs_server *s, const struct hs_cmd *cmd)
{
    return daemon_order((struct daemon *)s, cmd);
}

static int open_plugins(struct daemon *d)
{
    struct hs_server *s = &d->server;
    s->id = d->boot->nodes[0].id;
    s->snapshot = d->snapshot;
    s->monitored = d->monitored;
    s->events = d->watch;
    s->tls = d->tls;
    s->net = d->net;
    s->reactors_n = d->reactors_n;
    s->next_reader = daemon_reader(d, READER_PLUGINS);
    s->listen = listen_for_plugin;
    s->order = order_for_plugin;
    daemon_count_optional_fds(d);
    return daemon_plugins_start(d, HS_START_OPEN);
}

static int build_owner(struct daemon *d)
{
    daemon_configure_tags(d);
    struct hs_owner_conf conf = {
        .conf = &d->conf,
        .core =
            {
                .nodes_max = d->conf.nodes_max,
                .links_max = d->reactors_n * d->conns_max,
                .connects_max = has_secure_bus(d) ? SECURE_CONNECTS : CONNECTS,
                .mesh_nodes = hs_conf_may_relay(&d->conf) ? HS_MESH_NODES : 0,
                .repair_mib = HS_REPAIR_MIB,
            },
        .boot = d->boot,
        .net = d->net,
        .links = d->links,
        .tls = d->tls,
        .reactors = d->reactors_n,
        .store = d->store,
        .snapshot = d->snapshot,
        .wake = &d->owner_wake,
        .published =
            d->server.on_snapshot != NULL ? d->server.on_snapshot : hs_events_wake(d->watch),
        .take_routine = take_routine,
        .take_routine_ctx = d->watch,
        .followed = d->server.on_change,
        .shutdown = daemon_signals_stop,
        .shutdown_ctx = d,
        .rewrite = {daemon_rewrite, d},
        .missed = daemon_tell_missed,
        .missed_ctx = d->watch,
        .moved = daemon_tell_address,
    };
    if (getrandom(&conf.core.seed, sizeof(conf.core.seed), 0) != (ssize_t)sizeof(conf.core.seed))
        return daemon_fail(d, DAEMON_REFUSED, "getrandom() failed: %s.", strerror(errno));
    void *checkpoint = daemon_checkpoint_load(d, &conf.checkpoint);
    conf.follows_restart = d->has_checkpoint;
    d->owner = hs_owner_create(&conf);
    d->server.owner = d->owner;
    DAEMON_EACH_PLUGIN (p)
        if (p->restore != NULL)
            p->restore(conf.checkpoint);
    hs_free(checkpoint);
    d->boot_id = d->boot->nodes[0].id;
    d->boot_nodes_n = d->boot->nodes_n;
    hs_topo_destroy(d->boot);
    d->boot = NULL;
    if (d->owner == NULL)
        return no_memory(d, "the table");
    return DAEMON_OK;
}

/* A cluster with slots never drops the ID of a node that has forgotten it, so a new node must save
 * its ID. A fleet reaps such IDs. */
static int save_first(struct daemon *d)
{
    char why[256];
    if (hs_store_flush(d->store) || !d->is_fresh || hs_conf_is_fleet(&d->conf))
        return DAEMON_OK;
    hs_store_error(d->store, why, sizeof(why));
    return daemon_fail(d, DAEMON_REFUSED,
                       "Cannot save the new node's id in '%s/%s' (%s). Free disk space, give this "
                       "user write permission, or change 'dir'.",
                       d->conf.dir, d->conf.cluster_config_file, why);
}

/* ENOMEM usually comes from the locked-memory limit, which epoll does not need. A lack of
 * descriptors is an error, because epoll would only hide it. */
static bool is_refused(int err)
{
    return err == -EPERM || err == -EACCES || err == -ENOSYS || err == -EINVAL ||
           err == -EOPNOTSUPP || err == -ENOMEM;
}

static int choose_backend(struct daemon *d)
{
    enum hs_io_backend wanted = d->conf.io_backend;
    const char *step = "";
    int err = wanted == HS_IO_EPOLL ? 0 : hs_net_probe(d->net_offers, sizeof(d->net_offers), &step);
    d->epoll = wanted == HS_IO_EPOLL || (wanted == HS_IO_AUTO && is_refused(err));
    if (err != 0 && !d->epoll)
        return daemon_fail(d, DAEMON_REFUSED, "%s", d->net_offers);
    if (err != 0)
        snprintf(d->net_offers, sizeof(d->net_offers),
                 "epoll (no io_uring: %s), because %s failed%s", strerror(-err), step,
                 err == -ENOMEM ? DAEMON_RINGS_ADVICE : "");
    else if (d->epoll)
        snprintf(d->net_offers, sizeof(d->net_offers), "epoll");
    return DAEMON_OK;
}

int daemon_build(struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    int code = choose_backend(d);
    if (code != DAEMON_OK)
        return code;
    /* A burst of links may go to one reactor, and so may all clients while the other reactors
     * stall. */
    d->conns_max = 2 * c->nodes_max + c->maxclients + DAEMON_CONNS_SPARE;
    code = daemon_load_keys(d);
    if (code == DAEMON_OK)
        code = daemon_load_keyring(d);
    if (code == DAEMON_OK)
        code = open_store(d);
    if (code == DAEMON_OK)
        code = daemon_check_twin(d);
    if (code == DAEMON_OK)
        code = daemon_join_check(d);
    if (code == DAEMON_OK)
        code = daemon_check_shared_files(d);
    if (code != DAEMON_OK)
        return code;
    int err = hs_wake_init(&d->owner_wake);
    if (err != 0)
        return daemon_fail(d, DAEMON_REFUSED, "Cannot create an eventfd: %s.", strerror(-err));
    d->has_owner_wake = true;
    d->server.readers_n = daemon_reader(d, READER_PLUGINS) + daemon_plugins_needs(d).readers;
    d->snapshot = hs_snapshot_create(d->server.readers_n, hs_published_destroy);
    if (c->monitor_n > 0)
        d->monitored = hs_snapshot_create(d->server.readers_n, hs_published_destroy);
    if (d->snapshot == NULL || (c->monitor_n > 0 && d->monitored == NULL))
        return no_memory(d, "the snapshots");
    code = build_links(d);
    if (code == DAEMON_OK)
        code = build_events(d);
    if (code == DAEMON_OK)
        code = build_net(d);
    if (code == DAEMON_OK)
        code = daemon_listen(d);
    if (code == DAEMON_OK)
        code = open_plugins(d);
    if (code == DAEMON_OK)
        code = daemon_listen_last(d);
    if (code == DAEMON_OK)
        code = build_owner(d);
    return code == DAEMON_OK ? save_first(d) : code;
}

void daemon_demolish(struct daemon *d)
{
    if (d->admin != NULL)
        hs_commands_stop(d->admin);
    hs_http_destroy(d->metrics);
    d->metrics = NULL; /* a CONFIG SET that nobody answers any more would wake it */
    hs_owner_destroy(d->owner);
    if (d->net != NULL)
        hs_net_destroy(d->net);
    daemon_plugins_stop(d, HS_STOP_CLOSE);
    daemon_link_tests_destroy(d->link_tests);
    hs_links_destroy(d->links);
    hs_tls_destroy(d->tls);
    hs_keyring_destroy(d->keyring);
    hs_commands_destroy(d->admin);
    hs_status_destroy(d->status);
    hs_free(d->reloads);
    hs_script_destroy(d->script);
    hs_events_destroy(d->watch);
    if (d->snapshot != NULL)
        hs_snapshot_destroy(d->snapshot);
    if (d->monitored != NULL)
        hs_snapshot_destroy(d->monitored);
    if (d->has_owner_wake)
        hs_wake_fini(&d->owner_wake);
    if (d->store != NULL)
        hs_store_close(d->store);
    hs_topo_destroy(d->boot);
    daemon_remove_files(d);
}
