/* instances.c - loads this node's instances, and starts the thread that checks them. */
#include "discovery_int.h"

static bool announce(void *server, const struct hs_offer *a)
{
    const struct hs_server *s = server;
    return hs_owner_order(s->owner, &(struct hs_cmd){.type = HS_CMD_SERVICES, .offer = a});
}

static bool drain(void *server, bool is_drained)
{
    struct hs_server *s = server;
    return s->order(s, &(struct hs_cmd){.type = HS_CMD_DRAIN, .is_drained = is_drained});
}

void discovery_explain_drain(const char *reason)
{
    struct hs_checks *checks = atomic_load(&discovery.running_checks);
    if (checks != NULL)
        hs_registry_explain_drain(hs_checks_registry(checks), reason);
}

static void *run_checks(void *checks)
{
    hs_checks_run(checks);
    return NULL;
}

static bool create_checks(struct hs_server *s)
{
    const struct hs_checks_conf conf = {
        .snapshot = s->snapshot,
        .reader = discovery.checks_reader,
        .announce = announce,
        .ctx = s,
        .progress = discovery.consul != NULL ? hs_consul_wake(discovery.consul) : NULL,
        .replaces_on_reuse = s->conf->replace_on_reuse,
        .why_narrow = discovery_why_narrow,
        .api_bind = s->conf->consul_bind,
        .api_port = discovery_may_announce_api(s->conf) ? s->conf->consul_port : 0,
        .stem = hs_conf_is_fleet(s->conf) ? s->conf->cluster_config_file : NULL};
    return discovery.checks != NULL || (discovery.checks = hs_checks_create(&conf)) != NULL;
}

static bool start_checks(struct hs_server *s)
{
    atomic_store(&discovery.running_checks, discovery.checks);
    if (discovery.checks_thread.is_started)
        return true;
    if (!hs_checks_start_resolver(discovery.checks)) {
        hs_server_fail(s, HS_EXIT_REFUSED,
                       "Cannot start the resolver of the checks: out of threads or memory.");
        return false;
    }
    return hs_server_start_thread(s, &discovery.checks_thread, "checks", run_checks,
                                  discovery.checks) == HS_EXIT_OK;
}

static struct hs_registry_change load(const struct discovery_services *services)
{
    struct hs_registry_change change = hs_registry_configure(
        hs_checks_registry(discovery.checks), &services->all.fields, services->all.interval_ms);
    if (change.why == NULL && !hs_checks_set_tls(discovery.checks, &services->tls))
        change.why = "out of memory";
    return change;
}

static int build(struct hs_server *s, const struct discovery_services *services)
{
    char why[HS_PATH_MAX + 256];
    if (services->all.fields.n == 0 && !s->conf->consul_register &&
        !discovery_may_announce_api(s->conf) && s->conf->consul_service_dir[0] == '\0')
        return HS_EXIT_OK;
    if (!create_checks(s))
        return hs_server_fail(s, HS_EXIT_REFUSED,
                              "Cannot check the services: out of memory or file descriptors.");
    if (s->has_queued_clients)
        hs_registry_await_reports(hs_checks_registry(discovery.checks), s->conf->restart_grace_ms,
                                  INT64_MAX);
    if (s->conf->consul_register &&
        !hs_registry_restore(hs_checks_registry(discovery.checks), s->conf->cluster_config_file,
                             why, sizeof(why)))
        return hs_server_fail(
            s, HS_EXIT_BAD_CONF,
            "Cannot read the registered services (in dir '%s'): %s. Repair the file, "
            "or remove it and register the services again.",
            s->conf->dir, why);
    struct hs_registry_change first = load(services);
    if (first.why != NULL)
        return hs_server_fail(s, HS_EXIT_BAD_CONF, "The configured services cannot be loaded: %s.",
                              first.why);
    s->has_instances = hs_checks_resume(discovery.checks, s->conf->restart_grace_ms);
    if (discovery.consul != NULL)
        hs_consul_attach(
            discovery.consul,
            &(struct hs_consul_node){hs_checks_registry(discovery.checks), first.number, drain, s});
    return HS_EXIT_OK;
}

int discovery_load(struct hs_server *s)
{
    int code = build(s, discovery.loaded);
    hs_free(discovery.loaded);
    discovery.loaded = NULL;
    return code;
}

/* The thread starts with the first service. */
static const char *configure(struct hs_server *s, const struct discovery_services *services)
{
    struct hs_fields f = hs_fields_of(&services->all.fields);
    size_t n = 0;
    if (discovery.checks == NULL && services->all.fields.n == 0)
        return NULL;
    if (!create_checks(s) || !start_checks(s))
        return "the thread for the checks cannot start";
    const char *why = load(services).why;
    for (const char *name; (name = hs_fields_next(&f, "service=")) != NULL;)
        n += name[0] != '\0'; /* a check that is defined on its own follows an empty name */
    if (why == NULL)
        hs_log(HS_LOG_NOTICE, "Reloaded the services; this node has %zu configured.", n);
    return why;
}

void discovery_reload(struct hs_server *s, const struct hs_conf *written,
                      struct hs_status_reload *outcome)
{
    char why[DISCOVERY_WHY_SIZE];
    if (written == NULL && s->conf->consul_service_dir[0] == '\0')
        return;
    const struct hs_conf *c = written != NULL ? written : s->conf;
    struct discovery_services *services = discovery_load_services(s, c, why, sizeof(why));
    const char *wrong = services != NULL ? configure(s, services) : why;
    if (wrong == NULL)
        discovery_adopt_files(s, services);
    hs_free(services);
    if (wrong != NULL)
        hs_server_reload_failed(outcome, "The services stay as they are", wrong);
}

int discovery_start_checks(struct hs_server *s)
{
    return discovery.checks == NULL || start_checks(s) ? HS_EXIT_OK : HS_EXIT_REFUSED;
}

void discovery_moved(void)
{
    struct hs_checks *k = atomic_load(&discovery.running_checks);
    if (k != NULL)
        hs_checks_moved(k);
}
