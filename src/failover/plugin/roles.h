/* roles.h - creates and destroys the roles in hs_failover. */
#ifndef FAILOVER_ROLES_H
#define FAILOVER_ROLES_H

#include "hearsay/failover.h"

void failover_add_needs(const struct hs_conf *c, struct hs_plugin_needs *sum);
int failover_open(struct hs_server *s);
void failover_close(struct hs_server *s);

#endif
