/* discovery.c - starts and stops the service checks, the DNS server and the Consul API. */
#include "daemon_int.h"

enum { QUEUED_REPORTS_MS = 500 }; /* to read the requests that have waited for this process */

static bool announce(void *daemon, const struct hs_offer *a)
{
    const struct daemon *d = daemon;
    return hs_owner_order(d->owner, &(struct hs_cmd){.type = HS_CMD_SERVICES, .offer = a});
}

static bool drain(void *daemon, bool is_drained)
{
    return daemon_order(daemon, &(struct hs_cmd){.type = HS_CMD_DRAIN, .is_drained = is_drained});
}

static void *run_checks(void *checks)
{
    hs_checks_run(checks);
    return NULL;
}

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

static bool create_checks(struct daemon *d)
{
    const struct hs_checks_conf conf = {
        .snapshot = d->snapshot,
        .reader = daemon_reader(d, READER_CHECKS),
        .announce = announce,
        .ctx = d,
        .uptime_ms = daemon_uptime_ms,
        .progress = d->consul != NULL ? hs_consul_wake(d->consul) : NULL,
        .stem = hs_conf_is_fleet(&d->conf) ? d->conf.cluster_config_file : NULL};
    return d->checks != NULL || (d->checks = hs_checks_create(&conf)) != NULL;
}

static bool start_checks(struct daemon *d)
{
    atomic_store(&d->running_checks, d->checks);
    d->checks_started =
        d->checks_started ||
        daemon_start_thread(d, &d->checks_thread, "checks", run_checks, d->checks) == DAEMON_OK;
    return d->checks_started;
}

static struct hs_registry_change load(struct daemon *d, const struct hs_conf_services *services)
{
    return hs_registry_configure(hs_checks_registry(d->checks), &services->fields,
                                 services->interval_ms);
}

static int build(struct daemon *d, const struct hs_conf_services *services)
{
    char why[HS_PATH_MAX + 256];
    if (services->fields.n == 0 && !d->conf.consul_register &&
        d->conf.consul_service_dir[0] == '\0')
        return DAEMON_OK;
    if (!create_checks(d))
        return daemon_fail(d, DAEMON_REFUSED,
                           "Cannot check the services: out of memory or file descriptors.");
    if (d->defers_clients)
        hs_registry_await_reports(hs_checks_registry(d->checks), d->conf.restart_grace_ms,
                                  INT64_MAX);
    if (d->conf.consul_register &&
        !hs_registry_restore(hs_checks_registry(d->checks), d->conf.cluster_config_file, why,
                             sizeof(why)))
        return daemon_fail(
            d, DAEMON_BAD_CONF,
            "Cannot read the registered services (in dir '%s'): %s. Repair the file, "
            "or remove it and register the services again.",
            d->conf.dir, why);
    struct hs_registry_change first = load(d, services);
    if (first.why != NULL)
        return daemon_fail(d, DAEMON_BAD_CONF, "The configured services cannot be loaded: %s.",
                           first.why);
    d->has_instances = hs_checks_resume(d->checks, d->conf.restart_grace_ms);
    if (d->consul != NULL)
        hs_consul_attach(
            d->consul, &(struct hs_consul_node){hs_checks_registry(d->checks), first.number, drain,
                                                d, daemon_reader(d, READER_RENDER_CONSUL)});
    return DAEMON_OK;
}

int daemon_discovery_build(struct daemon *d)
{
    struct hs_conf_services *services;
    int code = daemon_load_consul_files(d, &services);
    if (code == DAEMON_OK)
        code = build(d, services);
    hs_free(services);
    return code;
}

/* The thread starts with the first service. */
static const char *configure(struct daemon *d, const struct hs_conf_services *services)
{
    struct hs_fields f = hs_fields_of(&services->fields);
    size_t n = 0;
    if (d->checks == NULL && services->fields.n == 0)
        return NULL;
    if (!create_checks(d) || !start_checks(d))
        return "the thread for the checks cannot start";
    const char *why = load(d, services).why;
    for (const char *name; (name = hs_fields_next(&f, "service=")) != NULL;)
        n += name[0] != '\0'; /* a check that is defined on its own follows an empty name */
    if (why == NULL)
        hs_log(HS_LOG_NOTICE, "Reloaded the services; this node has %zu configured.", n);
    return why;
}

bool daemon_reload_services(struct daemon *d, const struct hs_conf_services *lines, char *why,
                            size_t why_n)
{
    struct hs_conf_services *services = daemon_load_services(d, lines, why, why_n);
    if (services == NULL)
        return false;
    const char *wrong = configure(d, services);
    hs_free(services);
    if (wrong != NULL)
        snprintf(why, why_n, "%s", wrong);
    return wrong == NULL;
}

int daemon_discovery_start(struct daemon *d)
{
    return d->checks == NULL || start_checks(d) ? DAEMON_OK : DAEMON_REFUSED;
}

int daemon_discovery_serve(struct daemon *d)
{
    int code = DAEMON_OK;
    if (d->checks != NULL && d->defers_clients)
        hs_registry_await_reports(hs_checks_registry(d->checks), d->conf.restart_grace_ms,
                                  hs_clock().mono.ms + QUEUED_REPORTS_MS);
    while (code == DAEMON_OK && d->dns != NULL && d->dns_threads_n < hs_dns_threads(d->dns)) {
        code = daemon_start_thread(d, &d->dns_threads[d->dns_threads_n], "dns", run_dns, d->dns);
        d->dns_threads_n += code == DAEMON_OK;
    }
    if (code == DAEMON_OK && d->consul != NULL) {
        code = daemon_start_thread(d, &d->consul_thread, "consul", run_consul, d->consul);
        d->consul_started = code == DAEMON_OK;
    }
    return code;
}

void daemon_discovery_moved(void *daemon)
{
    struct daemon *d = daemon;
    struct hs_checks *k = atomic_load(&d->running_checks);
    if (k != NULL)
        hs_checks_moved(k);
}

void daemon_discovery_stop(struct daemon *d)
{
    if (d->consul_started) {
        hs_consul_stop(d->consul);
        pthread_join(d->consul_thread, NULL);
    }
    if (d->checks_started) {
        hs_checks_stop(d->checks, d->grace_ms != 0);
        pthread_join(d->checks_thread, NULL);
    }
    if (d->dns_threads_n > 0)
        hs_dns_stop(d->dns);
    for (uint32_t i = 0; i < d->dns_threads_n; i++)
        pthread_join(d->dns_threads[i], NULL);
}
