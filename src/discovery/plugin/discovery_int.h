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

/* The main thread's. `dns` and `consul` are constant while other threads run. */
extern struct discovery {
    struct hs_dns *dns;       /* NULL: dns-port is 0 */
    struct hs_consul *consul; /* NULL: consul-port is 0 */
    struct hs_checks *checks; /* NULL until the node has a service, or may get one */
    _Atomic(struct hs_checks *) running_checks; /* `checks`, for other threads */
    uint32_t checks_reader;
    struct hs_thread checks_thread, consul_thread, dns_threads[HS_DNS_THREADS_MAX];
    uint32_t dns_threads_n;
} discovery;

extern const struct hs_metric_group discovery_metrics[]; /* metrics.c */
hs_status_gather discovery_gather;                       /* health.c */

/* ports.c */
void discovery_add_needs(const struct hs_conf *c, struct hs_plugin_needs *sum);
int discovery_open(struct hs_server *s);
void discovery_log_ports(const struct hs_conf *c);

/* instances.c */
int discovery_load(struct hs_server *s);
int discovery_start_checks(struct hs_server *s);
void discovery_reload(struct hs_server *s, const struct hs_conf *written,
                      struct hs_status_reload *outcome);
void discovery_moved(void);

/* consul_files.c */
bool discovery_load_token(struct hs_server *s, char *why, size_t why_n);
/* The `service` lines with the definitions of consul-service-dir, or NULL. hs_free() them. */
struct hs_conf_services *discovery_load_services(struct hs_server *s,
                                                 const struct hs_conf_services *lines, char *why,
                                                 size_t why_n);
/* Both of the above, for the start. */
int discovery_load_consul_files(struct hs_server *s, struct hs_conf_services **services);

#endif
