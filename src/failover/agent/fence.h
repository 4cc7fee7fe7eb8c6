/* fence.h - closes the client ports of local servers in the kernel, when their leases expire.
 *
 * A port is closed while its fence is enforced and no ticket holds it open. Both conditions time
 * out in the kernel, so they need no running agent. `server` is a position in agent-for.
 *
 * Threads: the four commands belong to one thread. They take microseconds and no lock, except that
 *          fence_extend() with a new duration replaces the rules. The functions after them
 *          may wait for other users of nftables, and belong to another thread.
 */
#ifndef HEARSAY_AGENT_FENCE_H
#define HEARSAY_AGENT_FENCE_H

#include "ruleset.h"

struct fence;

/* Installs the table "hearsay_PORT", named after the lowest port. A table that an earlier process
 * has left for any of the ports keeps its name, and its open and closed ports. NULL with a sentence
 * in why. */
struct fence *fence_create(const uint16_t *ports, uint32_t ports_n, uint32_t lease_ms, char *why,
                           size_t why_n);
/* Whether an earlier process has left the table. False also without CAP_NET_ADMIN. */
bool fence_is_left(const uint16_t *ports, uint32_t ports_n);
/* Deletes the table, which opens every port. 0 or a negative errno. */
int fence_remove(struct fence *f);
/* Leaves the table as it is. */
void fence_destroy(struct fence *f);

const char *fence_table(const struct fence *f);
/* True: a closed port holds the server's replies back, and later resets their clients. Call
 * sockets_reset_waiting() before a replaced master's port opens. False: the kernel cannot do that,
 * and a reply resets only the server's socket. */
bool fence_resets_clients(const struct fence *f);
/* Local connections from this TCP port pass, with RULESET_OWN_PRIORITY. Bind it with SO_REUSEPORT.
 */
uint16_t fence_own_port(const struct fence *f);
/* For how much longer the port's fence is enforced. */
uint32_t fence_enforced_ms(struct fence *f, uint16_t port);

/* The tag of the term that is enforced; 0 if it is not known. */
uint32_t fence_term_tag(struct fence *f, uint32_t server);

/* The commands. False: the rules are missing, and the command had no effect. */

/* Starts a ticket, which lasts one lease. */
bool fence_ticket(struct fence *f, uint32_t server, uint64_t ticket);
/* Opens the ports until the ticket expires, or up to a fifth of the lease less. Opens nothing in
 * the last fifth of the ticket's life, or afterwards. */
bool fence_open(struct fence *f, uint32_t server, uint64_t ticket, const struct ports *ports);
/* Enforces the fence for ms from now, and keeps the tag for as long. */
bool fence_extend(struct fence *f, uint32_t server, uint32_t ms, uint32_t term_tag,
                  const struct ports *ports);
bool fence_lift(struct fence *f, uint32_t server, uint32_t term_tag, const struct ports *ports);

/* Sets the exemptions of all servers, unless they are unchanged. 0 or a negative errno. */
int fence_exempt(struct fence *f, const struct exemption v[HS_AGENT_FOR_MAX]);
/* Whether the table is as it was installed. Costs one system call while nftables is idle. */
bool fence_verify(struct fence *f);
/* Installs the table again. 0 or a negative errno. */
int fence_repair(struct fence *f);

/* Adds the pin: a copy of the table that other programs cannot flush or change, and that ends with
 * this process. The copy enforces nothing until the next fence_extend(). True if the pin is new.
 * Needs Linux 5.13. A saved ruleset does not load while its pin exists, so a pin is temporary. */
bool fence_pin(struct fence *f);
void fence_unpin(struct fence *f);

#endif
