/* describe.c - what a result says about its target, so that it can be compared later. */
#include "target.h"

#include <string.h>

const char *const cost_directives[] = {
    "broadcast-linger",
    "client-output-buffer-limit",
    "client-query-buffer-limit",
    "cluster-digest-nodes",
    "cluster-link-sendbuf-limit",
    "cluster-mesh",
    "cluster-message-gossip-perc",
    "cluster-node-timeout",
    "cluster-nodes-max",
    "cluster-ping-interval",
    "cluster-restart-timeout",
    "cpu-pinning",
    "dns-domain",
    "fleet-change-rate",
    "fleet-hold-down",
    "fleet-tolerate-failed",
    "gossip-interval",
    "inline-reactor",
    "io-backend",
    "io-threads",
    "log-format",
    "loglevel",
    "maxclients",
    "maxclients-per-address",
    "maxmemory-clients",
    "reactors",
    "sandbox",
    "tcp-backlog",
    "tcp-keepalive",
    "zone-link-bbr",
    NULL,
};

/* These show which features were on. */
static const char *const features[] = {
    "availability-zone", "cluster-key-file", "consul-port", "dns-port", "hz",
    "metrics-port",      "tls-cluster",      "tls-port",    NULL,
};

/* False if the target refuses CONFIG GET. */
static bool put_flags(struct hs_buffer *out, struct target *t, const char *const *names)
{
    for (struct hs_reply reply; *names != NULL; names++) {
        if (!TARGET_ASK(t, &reply, "CONFIG", "GET", *names))
            return false;
        struct hs_reply value = reply_value(reply, *names);

        if (value.n > 0)
            hs_json_text(out, *names, value.text, value.n);
    }
    return true;
}

void target_describe(struct target *t, struct result *r)
{
    struct hs_buffer out = hs_buffer_fixed(r->target_flags, sizeof(r->target_flags));

    memcpy(r->target_version, t->version, VERSION_TEXT_SIZE);
    r->plotted_pid = t->o->plot != NULL ? t->pid : 0;
    if (t->o->json == NULL)
        return;
    hs_json_open(&out, NULL, '{');
    bool is_known = put_flags(&out, t, cost_directives) && put_flags(&out, t, features);

    hs_json_close(&out, '}');
    if (!is_known || out.failed)
        r->target_flags[0] = '\0';
}
