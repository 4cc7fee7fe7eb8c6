/* main.c - hearsayd: start, wait for a reason to stop, stop.
 *
 * The order of start-up matters: what can refuse comes before what is hard to
 * undo, and the fork comes before any ring or thread, because an io_uring
 * belongs to the process that made it.
 */
#include "daemon_int.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Who started us may have closed some. The next file opened would have its number, and get
 * what is printed: nodes.conf, say. */
static void open_standard_streams(void)
{
    int fd;
    do {
        fd = open("/dev/null", O_RDWR);
    } while (fd >= 0 && fd <= STDERR_FILENO);
    if (fd > STDERR_FILENO)
        close(fd);
}

static int prepare(struct daemon *d)
{
    daemon_count_reactors(d);
    int code = daemon_open_log(d);
    if (code == DAEMON_OK)
        code = daemon_detach(d);
    if (code == DAEMON_OK)
        code = daemon_check_watchdog(d);
    if (code == DAEMON_OK)
        code = daemon_raise_fd_limit(d);
    return code;
}

static void announce_node(const struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    const char *name = c->announce_nodename;
    char id[HS_ID_LEN + 1];
    snprintf(id, sizeof(id), "%.*s", HS_ID_LEN, d->boot_id.hex);
    const struct hs_log_field self[] = {{"node", id}, {"node_name", name}};
    hs_log_with(HS_LOG_NOTICE, self, name[0] != '\0' ? 2 : 1,
                "Node %s%s%s%s, %s, kept in %s/%s, %" PRIu32 " nodes known", id,
                name[0] != '\0' ? " (" : "", name, name[0] != '\0' ? ")" : "",
                d->is_fresh ? "new" : "known from before", c->dir, c->cluster_config_file,
                d->boot_nodes_n);
}

static void announce(const struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    hs_log(HS_LOG_NOTICE, "hearsayd %s started, pid %ld%s%s", HS_VERSION, (long)getpid(),
           d->loaded.file[0] != 0 ? ", configuration " : ", no configuration file", d->loaded.file);
    if (strcmp(hs_build_version, HS_VERSION) != 0)
        hs_log(HS_LOG_NOTICE, "Build %s", hs_build_version);
    if (d->loaded.ignored[0] != 0)
        hs_log(HS_LOG_NOTICE,
               "Accepted and ignored, since hearsay keeps no data or has no use for them: %s",
               d->loaded.ignored);
    for (uint32_t i = 0; i < d->loaded.warnings_n; i++)
        hs_log(HS_LOG_WARNING, "%s", d->loaded.warnings[i]);
    announce_node(d);
    daemon_announce_founding(d);
    hs_log(HS_LOG_NOTICE,
           "Reactors %" PRIu32 "%s, prepared for %" PRIu32 " nodes and %" PRIu32 " clients%s%s",
           d->reactors_n, c->inline_reactor ? " (inline)" : "", c->nodes_max, c->maxclients,
           d->net_offers[0] != 0 ? "; " : "", d->net_offers);
    if (c->metrics_port != 0)
        hs_log(HS_LOG_NOTICE, "Metrics: http://%s%s%s:%u/metrics",
               strchr(c->metrics_bind, ':') != NULL ? "[" : "", c->metrics_bind,
               strchr(c->metrics_bind, ':') != NULL ? "]" : "", (unsigned)c->metrics_port);
    DAEMON_EACH_PLUGIN (p)
        if (p->log_start != NULL)
            p->log_start(c);
    /* Tools that start a stock server wait for its words. */
    char tls[48] = "";
    if (c->tls_port != 0)
        snprintf(tls, sizeof(tls), ", TLS client port %u", (unsigned)c->tls_port);
    hs_log(HS_LOG_NOTICE, "Ready to accept connections: client port %u%s, cluster bus port %u%s",
           (unsigned)c->port, tls, (unsigned)hs_conf_bus_port(c),
           c->tls_cluster       ? " with TLS"
           : hs_conf_has_key(c) ? " with a shared key"
                                : "");
}

static int serve(struct daemon *d)
{
    if (d->conf.join_n > 0 && hs_conf_is_fleet(&d->conf))
        hs_status_set_join_error(d->status, "no seed has answered yet");
    d->reload_fd = daemon_reload_listen();
    daemon_drop_privileges(d);
    daemon_enter_sandbox(d);
    if (d->defers_clients)
        hs_net_hold_clients(d->net);
    d->started_ms = hs_clock().mono.ms;
    int code = daemon_start_threads(d);
    if (code == DAEMON_OK)
        code = daemon_plugins_start(d, HS_START_RUN);
    if (code == DAEMON_OK && !d->defers_clients)
        code = daemon_serve_clients(d);
    if (code == DAEMON_OK)
        code = daemon_join_start(d, daemon_reader(d, READER_JOIN));
    if (code == DAEMON_OK) {
        daemon_checkpoint_discard(d);
        daemon_announce_keys(d);
        daemon_write_pidfile(d);
        announce(d);
        daemon_report(d, DAEMON_OK);
        daemon_supervise_started(&d->conf);
        hs_forget_freed();
        code = daemon_signals_wait(d);
        daemon_supervise_stopping(&d->conf);
    }
    daemon_stop(d, code);
    return code;
}

#ifndef HS_SANITIZE
/* The constructors of libraries already touch the heap, and take time in which SIGHUP may come. */
static void begin(void)
{
    daemon_signals_defer();
    hs_limit_heap_pages();
}

__attribute__((section(".preinit_array"),
               used)) static void (*const before_libraries)(void) = begin;
#endif

int main(int argc, char **argv)
{
    static struct daemon d = {.parent_fd = -1, .own_log_from = -1};
    int code = DAEMON_OK;
    daemon_signals_defer();
    if (daemon_check_stack(&d) != DAEMON_OK)
        return DAEMON_REFUSED;
    d.source.argc = argc;
    d.source.argv = hs_arguments_copy(argc, argv);
    hs_conf_hide_secrets(argc, d.source.argv);
    hs_limit_thread_stacks();
    open_standard_streams();
    daemon_plugins_register(&d);
    if (daemon_options(&d, argc, d.source.argv, &code))
        return code;
    daemon_signals_init();
    daemon_sockets_inherit(&d);
    code = prepare(&d);
    if (code == DAEMON_OK)
        code = daemon_build(&d);
    if (code == DAEMON_OK)
        code = daemon_plugins_start(&d, HS_START_LOAD);
    if (code == DAEMON_OK)
        code = daemon_check_address_space(&d);
    if (code == DAEMON_OK)
        return serve(&d);
    daemon_sockets_abandon(&d);
    daemon_demolish(&d);
    daemon_report(&d, code);
    hs_log_flush();
    return code;
}
