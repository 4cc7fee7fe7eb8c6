/* dashboard_int.h - JSON, piece by piece: what the files of this module share. */
#ifndef DASHBOARD_INT_H
#define DASHBOARD_INT_H

#include "hearsay/dashboard.h"

/* A comma goes before a key or a value when there is one before it already. */
void json_open(struct hs_dashboard_text *out, char bracket); /* '{' or '[' */
void json_close(struct hs_dashboard_text *out, char bracket);
void json_key(struct hs_dashboard_text *out, const char *key);
void json_int(struct hs_dashboard_text *out, int64_t v);
/* What is no UTF-8 becomes U+FFFD, byte by byte; '<', '>' and '&' are escaped as well. */
void json_text(struct hs_dashboard_text *out, const char *s, size_t n);
void json_str(struct hs_dashboard_text *out, const char *s);
void json_id(struct hs_dashboard_text *out, const struct hs_node_id *id); /* NULL: null */

/* A key with its value. */
void json_put_number(struct hs_dashboard_text *out, const char *key, int64_t v);
void json_put_text(struct hs_dashboard_text *out, const char *key, const char *s);
void json_put_bool(struct hs_dashboard_text *out, const char *key, bool v);
void json_put_address(struct hs_dashboard_text *out, const struct hs_topo_node *n);
void json_put_tags(struct hs_dashboard_text *out, const struct hs_topo_node *n);

/* cluster.c. The keys of the cluster without its nodes, and of a node without its services. */
void dashboard_put_cluster_keys(struct hs_dashboard_text *out, const struct hs_topo *t,
                                const struct hs_dashboard_about *about);
void dashboard_put_node_keys(struct hs_dashboard_text *out, const struct hs_topo *t,
                             const struct hs_dashboard_about *about, uint16_t ix);

/* services.c. Writes nothing for a node without services. */
void dashboard_put_node_services(struct hs_dashboard_text *out, const struct hs_topo *t,
                                 const struct hs_topo_node *n);

/* health.c. The keys that come from about->facts and about->report: of the cluster, of a node. */
void dashboard_put_health(struct hs_dashboard_text *out, const struct hs_dashboard_about *about);
void dashboard_put_node_health(struct hs_dashboard_text *out,
                               const struct hs_dashboard_about *about, uint16_t ix);

#endif
