/* discovery_int.h - what the files of the plug-in share. plugin.h describes the hooks. */
#ifndef DISCOVERY_INT_H
#define DISCOVERY_INT_H

#include "hearsay/checks.h"
#include "hearsay/consul.h"
#include "hearsay/discovery.h"
#include "hearsay/dns.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

enum { DISCOVERY_WHY_SIZE = 2 * HS_PATH_MAX };

/* The `service` lines, and what consul-service-dir adds. */
struct discovery_services {
    struct hs_conf_services all;
    struct hs_check_tls tls;
    char node_meta[HS_TAGS_SIZE];
    struct discovery_skipped {
        uint32_t n;
        char first[HS_HEALTH_TEXT_LEN];
    } skipped;
};

/* The main thread's. `dns` and `consul` are constant while other threads run. */
extern struct discovery {
    struct hs_dns *dns;       /* NULL: dns-port is 0 */
    struct hs_consul *consul; /* NULL: consul-port is 0 */
    struct hs_checks *checks; /* NULL until the node has a service, or may get one */
    _Atomic(struct hs_checks *) running_checks; /* `checks`, for other threads */
    struct discovery_services *loaded;          /* from HS_START_OPEN to HS_START_LOAD */
    uint32_t checks_reader, limits_reader;
    struct hs_thread checks_thread, consul_thread, dns_threads[HS_DNS_THREADS_MAX];
    uint32_t dns_threads_n;
} discovery;

extern const struct hs_metric_group discovery_metrics[]; /* metrics.c */
hs_status_gather discovery_gather;                       /* health.c */

extern const struct hs_subcommand discovery_commands[]; /* commands.c */

/* older_members.c. A member that may know only the narrow limits, or NULL. Visits every member. */
const struct hs_topo_node *discovery_older_member(const struct hs_topo *t);
/* For hs_registry_conf, with the server as the context. */
const char *discovery_why_narrow(void *server, bool is_wide);

/* ports.c */
/* Whether the Consul API listens beyond loopback. */
bool discovery_may_announce_api(const struct hs_conf *c);
void discovery_add_needs(const struct hs_conf *c, struct hs_plugin_needs *sum);
int discovery_open(struct hs_server *s);
void discovery_log_ports(const struct hs_conf *c);

/* instances.c */
int discovery_load(struct hs_server *s);
int discovery_start_checks(struct hs_server *s);
void discovery_reload(struct hs_server *s, const struct hs_conf *written,
                      struct hs_status_reload *outcome);
void discovery_moved(void);
void discovery_explain_drain(const char *reason);

/* consul_files.c */
bool discovery_load_token(struct hs_server *s, char *why, size_t why_n);
/* `c` has the `service` lines and the tags. NULL after an error. hs_free() the result. */
struct discovery_services *discovery_load_services(struct hs_server *s, const struct hs_conf *c,
                                                   char *why, size_t why_n);
/* Both of the above, for the start. Sets discovery.loaded. */
int discovery_load_consul_files(struct hs_server *s);
/* Makes node_meta tags of this node, and shows what was skipped in the health report. */
void discovery_adopt_files(struct hs_server *s, const struct discovery_services *services);
/* Any thread. */
struct discovery_skipped discovery_skipped(void);

#endif
