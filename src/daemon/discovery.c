/* discovery.c - starts and stops the service checks and the DNS server. */
#include "daemon_int.h"

static bool announce(void *daemon, const char *services)
{
    const struct daemon *d = daemon;
    return hs_owner_order(d->owner,
                          &(struct hs_cmd){.type = HS_CMD_SERVICES, .services = services});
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

/* The thread starts with the first service. */
int daemon_check_services(struct daemon *d, const struct hs_conf_services *services)
{
    const struct hs_checks_conf conf = {d->snapshot, daemon_reader(d, READER_CHECKS), announce, d};
    if (d->checks == NULL && services->n == 0)
        return DAEMON_OK;
    if (d->checks == NULL && (d->checks = hs_checks_create(&conf)) == NULL)
        return daemon_fail(d, DAEMON_REFUSED,
                           "Cannot check the services: out of memory or file descriptors.");
    hs_checks_configure(d->checks, services);
    d->checks_started =
        d->checks_started ||
        daemon_start_thread(d, &d->checks_thread, "checks", run_checks, d->checks) == DAEMON_OK;
    return d->checks_started ? DAEMON_OK : DAEMON_REFUSED;
}

int daemon_discovery_start(struct daemon *d)
{
    int code = daemon_check_services(d, &d->conf.services);
    if (code != DAEMON_OK || d->dns == NULL)
        return code;
    code = daemon_start_thread(d, &d->dns_thread, "dns", run_dns, d->dns);
    d->dns_started = code == DAEMON_OK;
    return code;
}

void daemon_discovery_stop(struct daemon *d)
{
    if (d->checks_started) {
        hs_checks_stop(d->checks);
        pthread_join(d->checks_thread, NULL);
    }
    if (d->dns_started) {
        hs_dns_stop(d->dns);
        pthread_join(d->dns_thread, NULL);
    }
}
