/* guard_source.h - where a guard's commands to the local servers come from.
 *
 * A guard needs the offset of a fenced master. Its replies to the agent, which are authenticated,
 * name the source port of its command connection, and the fence exempts only that connection.
 */
#ifndef HEARSAY_AGENT_GUARD_SOURCE_H
#define HEARSAY_AGENT_GUARD_SOURCE_H

#include "agent_int.h"

struct guard_source {
    struct in6_addr address;
    uint16_t ports[HS_AGENT_FOR_MAX]; /* by server; 0: no connection */
};

/* Takes a guard's reply about the server at that position of agent-for. True if it is news. */
bool guard_source_note(struct guard_source *s, uint32_t server, const struct hs_lease_reply *r);
/* Hands the exemptions of all guards to the other threads, if they have changed. */
void guard_sources_publish(struct hs_agent *a, const struct guard_source *const *guards,
                           uint32_t n);

#endif
