/* plugins.c - registers the plug-ins of this build, and calls their hooks. */
#include "daemon_int.h"

#include "hearsay/deadline.h"
#include "hearsay/omitted.h"

/* For one plug-in in one step. A longer wait for a hung disk would only prolong the outage. */
enum { STOP_STEP_MS = 2000 };

void daemon_plugins_register(struct daemon *d)
{
    d->server.conf = &d->conf;
    hs_conf_omit(hs_plugins_omitted);
    DAEMON_EACH_PLUGIN (p) {
        if (p->commands != NULL)
            hs_commands_add(p->commands);
        if (p->metrics != NULL)
            hs_metrics_add(p->metrics);
        if (p->health != NULL)
            hs_status_add_source(p->health);
    }
}

struct hs_plugin_needs daemon_plugins_needs(const struct daemon *d)
{
    struct hs_plugin_needs sum = {0};
    DAEMON_EACH_PLUGIN (p)
        if (p->add_needs != NULL)
            p->add_needs(&d->conf, &sum);
    return sum;
}

int daemon_plugins_start(struct daemon *d, enum hs_start_step step)
{
    int code = DAEMON_OK;
    d->server.only_checks = step == HS_START_CHECK;
    d->server.has_queued_clients = d->defers_clients;
    DAEMON_EACH_PLUGIN (p)
        if (code == DAEMON_OK && p->start[step] != NULL)
            code = p->start[step](&d->server);
    return code;
}

void daemon_plugins_stop(struct daemon *d, enum hs_stop_step step)
{
    size_t n = 0;
    d->server.restarts = d->grace_ms != 0;
    while (hs_plugins[n] != NULL)
        n++;
    while (n-- > 0) {
        d->server.deadline.ms =
            hs_clock().mono.ms + hs_deadline_share_ms(d->deadline, STOP_STEP_MS);
        if (hs_plugins[n]->stop[step] != NULL)
            hs_plugins[n]->stop[step](&d->server);
    }
}

void daemon_tell_address(void *unused)
{
    (void)unused;
    DAEMON_EACH_PLUGIN (p)
        if (p->address_changed != NULL)
            p->address_changed();
}

void daemon_tell_seed(const struct daemon *d, const char *ip, uint16_t port)
{
    DAEMON_EACH_PLUGIN (p)
        if (p->seed_answered != NULL)
            p->seed_answered(&d->server, ip, port);
}

bool daemon_may_forget(const struct daemon *d, const struct hs_node_id *id)
{
    DAEMON_EACH_PLUGIN (p)
        if (p->may_forget != NULL && p->may_forget(&d->server, id))
            return true;
    return false;
}

void daemon_plugins_explain_drain(const char *reason)
{
    DAEMON_EACH_PLUGIN (p)
        if (p->explain_drain != NULL)
            p->explain_drain(reason);
}
