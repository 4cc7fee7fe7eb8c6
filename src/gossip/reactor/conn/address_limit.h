/* address_limit.h - the connection limit per IP address. */
#ifndef REACTOR_ADDRESS_LIMIT_H
#define REACTOR_ADDRESS_LIMIT_H

#include "hearsay/base.h"

struct hs_net;
struct hs_reactor;

enum { ADDRESS_SLOTS = 1 << 16, ADDRESS_TABLES = 2 }; /* one table for clients, one for links */

enum address_result {
    ADDRESS_OK,
    ADDRESS_FULL, /* the address is at its limit; already counted and logged */
    ADDRESS_GONE, /* the peer has already disconnected */
};

/* Counts a connection against its address. Pass *slot to address_release() when the connection
 * closes. *slot is HS_NIL if the connection was not counted. */
enum address_result address_admit(struct hs_reactor *r, int fd, bool bus, hs_ix *slot);
void address_release(struct hs_net *n, hs_ix slot);

#endif
