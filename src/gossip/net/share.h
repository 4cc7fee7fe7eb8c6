/* share.h - the connection limit per IP address. */
#ifndef NET_SHARE_H
#define NET_SHARE_H

#include "hearsay/base.h"

struct hs_net;
struct hs_reactor;

enum { SHARE_SLOTS = 1 << 16, SHARE_TABLES = 2 }; /* one table for clients, one for links */

enum share_result {
    SHARE_OK,
    SHARE_FULL, /* the address is at its limit; already counted and logged */
    SHARE_GONE, /* the peer has already disconnected */
};

/* Counts a connection against its address. Pass *slot to share_give() when the connection closes.
 * *slot is HS_NIL if the connection was not counted. */
enum share_result share_take(struct hs_reactor *r, int fd, bool bus, hs_ix *slot);
void share_give(struct hs_net *n, hs_ix slot);

#endif
