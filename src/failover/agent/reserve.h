/* reserve.h - the sockets that a fence holds for as long as its agent runs.
 *
 * Errors: each function returns a descriptor, or a negative errno.
 */
#ifndef HEARSAY_AGENT_RESERVE_H
#define HEARSAY_AGENT_RESERVE_H

#include "hearsay/base.h"

/* The right to fence a port in this network namespace. -EADDRINUSE: another agent has it. */
int reserve_fence(uint16_t port);
/* A UDP socket on 127.0.0.1 that is connected to itself, so that a command that no rule drops
 * reaches nobody else. */
int reserve_command_socket(uint16_t *port);
/* A TCP port on all addresses of both families, so that no client is given that port. */
int reserve_source_port(uint16_t *port);

#endif
