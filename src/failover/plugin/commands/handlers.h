/* handlers.h - the handlers of failover's subcommands. */
#ifndef FAILOVER_HANDLERS_H
#define FAILOVER_HANDLERS_H

#include "hearsay/failover.h"

#include <stdio.h>
#include <string.h>

void failover_guard(struct hs_call *c);
enum hs_call_access failover_guard_access(const struct hs_call *c);

/* The parts of HEARSAY GUARD. */
void failover_guard_check(struct hs_call *c);
void failover_switchover(struct hs_call *c);
/* False: this is not a request of a guard or an agent, and nothing was replied. */
bool failover_guard_serve_peer(struct hs_call *c);

#endif
