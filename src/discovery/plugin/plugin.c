/* plugin.c - discovery as a plug-in: its hooks, and the threads that answer clients.
 *
 * A stop gives a quarter of the plug-in's time to Consul's clients, an eighth of the rest to DNS
 * clients, and the remainder to the files.
 */
#include "discovery_int.h"

#include "hearsay/deadline.h"

enum { QUEUED_REPORTS_MS = 500 }; /* to read the requests that have waited for this process */

struct discovery discovery;

static void *run_dns(void *dns)
{
    hs_dns_run(dns);
    return NULL;
}

static void *run_consul(void *consul)
{
    hs_consul_run(consul);
    return NULL;
}

static int serve(struct hs_server *s)
{
    int code = HS_EXIT_OK;
    if (discovery.checks != NULL && s->has_queued_clients)
        hs_registry_await_reports(hs_checks_registry(discovery.checks), s->conf->restart_grace_ms,
                                  hs_clock().mono.ms + QUEUED_REPORTS_MS);
    while (code == HS_EXIT_OK && discovery.dns != NULL &&
           discovery.dns_threads_n < hs_dns_threads(discovery.dns)) {
        code = hs_server_start_thread(s, &discovery.dns_threads[discovery.dns_threads_n], "dns",
                                      run_dns, discovery.dns);
        discovery.dns_threads_n += code == HS_EXIT_OK;
    }
    if (code == HS_EXIT_OK && discovery.consul != NULL) {
        code = hs_server_start_thread(s, &discovery.consul_thread, "consul", run_consul,
                                      discovery.consul);
    }
    return code;
}

static void begin_stop(struct hs_server *s)
{
    (void)s;
    if (discovery.checks != NULL)
        hs_checks_ignore_probes(discovery.checks);
}

/* The ports close before any wait for the disk. A hanging save can delay the exit without limit,
 * and a client would wait at an open port instead of asking its next server. Slow clients get
 * only a small part of the time, because new clients wait meanwhile. */
static void stop(struct hs_server *s)
{
    if (discovery.consul_thread.is_started) {
        hs_consul_stop(discovery.consul, hs_deadline_part(s->deadline, 4));
        hs_server_join_thread(&discovery.consul_thread);
    }
    if (discovery.consul != NULL)
        hs_consul_close(discovery.consul);
    if (discovery.dns_threads_n > 0)
        hs_dns_stop(discovery.dns, hs_deadline_part(s->deadline, 8));
    for (uint32_t i = 0; i < discovery.dns_threads_n; i++)
        hs_server_join_thread(&discovery.dns_threads[i]);
    if (discovery.dns != NULL)
        hs_dns_close(discovery.dns);
    if (discovery.checks_thread.is_started) {
        hs_checks_stop(discovery.checks, s->restarts, s->deadline);
        hs_server_join_thread(&discovery.checks_thread);
    }
}

static void close_all(struct hs_server *s)
{
    (void)s;
    hs_free(discovery.loaded);
    hs_checks_destroy(discovery.checks);
    hs_dns_destroy(discovery.dns);
    hs_consul_destroy(discovery.consul);
}

/* A start goes on after such a fault, because the member's other services still need it. */
static int check(struct hs_server *s)
{
    int code = discovery_load_consul_files(s);
    hs_free(discovery.loaded);
    discovery.loaded = NULL;
    if (code != HS_EXIT_OK || discovery_skipped().n == 0)
        return code;
    return hs_server_fail(s, HS_EXIT_BAD_CONF,
                          "A member would skip these parts of consul-service-dir. Correct each "
                          "file, or register its services with 'consul services register FILE' and "
                          "move it out of the directory.");
}

static void reload_token(struct hs_server *s, struct hs_status_reload *outcome)
{
    char why[DISCOVERY_WHY_SIZE];
    if (!discovery_load_token(s, why, sizeof(why)))
        hs_server_reload_failed(outcome, "The loaded token stays in force", why);
}

static void save(struct hs_server *s, struct hs_checkpoint_writer *w)
{
    if (discovery.consul != NULL)
        hs_consul_checkpoint(discovery.consul, &s->id, w);
    if (discovery.dns != NULL)
        hs_dns_checkpoint(discovery.dns, &s->id, w);
}

static void restore(struct hs_checkpoint_reader r)
{
    if (discovery.consul != NULL)
        hs_consul_restore(discovery.consul, r);
    if (discovery.dns != NULL)
        hs_dns_restore(discovery.dns, r);
}

static void explain(struct hs_server *s, struct hs_conf_workload *w, char *omitted, size_t n)
{
    const struct hs_conf *c = s->conf;
    char why[DISCOVERY_WHY_SIZE] = "'dir' cannot be entered";
    struct discovery_services *loaded = NULL;
    if (c->consul_service_dir[0] == '/' || s->is_in_dir)
        loaded = discovery_load_services(s, c, why, sizeof(why));
    if (loaded == NULL && c->consul_service_dir[0] != '\0')
        snprintf(omitted, n, "the instances of consul-service-dir: %s", why);
    hs_conf_count_instances(
        w, hs_fields_of(loaded != NULL ? &loaded->all.fields : &c->services.fields));
    hs_free(loaded);
}

const struct hs_plugin hs_discovery_plugin = {
    .commands = discovery_commands,
    .metrics = discovery_metrics,
    .health = discovery_gather,
    .add_needs = discovery_add_needs,
    .start[HS_START_CHECK] = check,
    .start[HS_START_OPEN] = discovery_open,
    .start[HS_START_LOAD] = discovery_load,
    .start[HS_START_RUN] = discovery_start_checks,
    .start[HS_START_SERVE] = serve,
    .stop[HS_STOP_BEGIN] = begin_stop,
    .stop[HS_STOP_FINISH] = stop,
    .stop[HS_STOP_CLOSE] = close_all,
    .log_start = discovery_log_ports,
    .reload_secrets = reload_token,
    .reload = discovery_reload,
    .save = save,
    .restore = restore,
    .explain = explain,
    .explain_drain = discovery_explain_drain,
    .address_changed = discovery_moved,
};
