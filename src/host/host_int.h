/* host_int.h - what the files of the module share. */
#ifndef HEARSAY_HOST_INT_H
#define HEARSAY_HOST_INT_H

#include "hearsay/host.h"

enum host_reach { HOST_SAME_INTERFACE, HOST_ANY_INTERFACE };

/* Whether the member has a lasting network address of this host. */
bool host_has_usable_address(const struct hs_host_facts *f);
/* NULL if the kernel has not listed the address. */
const struct hs_host_address *host_find(const struct hs_host_addresses *host, const char *ip);
/* The oldest stable address that serves the same network as `ip`, which may be `ip` itself. Empty
 * if `ip` is temporary and has no such address. */
const char *host_stable(const struct hs_host_memory *m, const struct hs_host_addresses *host,
                        const char *ip, enum host_reach reach);
/* The best address for the member, given these routes. Sets *is_virtual if
 * that address only stands for a service, as a load balancer's address does. */
struct hs_host_choice host_prefer(const struct hs_host_memory *m, const struct hs_host_facts *f,
                                  const struct hs_host_route *routes, uint32_t routes_n,
                                  bool *is_virtual);

#endif
