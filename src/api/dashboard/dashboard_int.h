/* dashboard_int.h - the parts of the JSON that several files of this module write. */
#ifndef DASHBOARD_INT_H
#define DASHBOARD_INT_H

#include "hearsay/dashboard.h"
#include "hearsay/json.h"

/* node_keys.c. An ID of NULL becomes null. */
void dashboard_put_id(struct hs_buffer *out, const char *key, const struct hs_node_id *id);
void dashboard_put_address(struct hs_buffer *out, const struct hs_topo_node *n);
void dashboard_put_tags(struct hs_buffer *out, const struct hs_topo_node *n);

/* cluster.c. The keys of the cluster without its nodes, and of a node without its services. */
void dashboard_put_cluster_keys(struct hs_buffer *out, const struct hs_topo *t,
                                const struct hs_dashboard_about *about);
void dashboard_put_node_keys(struct hs_buffer *out, const struct hs_topo *t,
                             const struct hs_dashboard_about *about, uint16_t ix);

/* services.c. Writes nothing for a node without services. */
void dashboard_put_node_services(struct hs_buffer *out, const struct hs_topo *t,
                                 const struct hs_topo_node *n);

/* health.c. The keys that come from about->facts and about->report: of the cluster, of a node. */
void dashboard_put_health(struct hs_buffer *out, const struct hs_dashboard_about *about);
void dashboard_put_node_health(struct hs_buffer *out, const struct hs_dashboard_about *about,
                               uint16_t ix);

#endif
