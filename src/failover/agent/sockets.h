/* sockets.h - looks at the TCP sockets of this network namespace. Needs no privilege. */
#ifndef HEARSAY_AGENT_SOCKETS_H
#define HEARSAY_AGENT_SOCKETS_H

#include "address.h"

/* An address on which the port accepts connections, loopback if possible. 0, -ECONNREFUSED if
 * nothing listens, or another negative errno. */
int sockets_listener(uint16_t port, char ip[HS_IP_LEN]);

/* Whether the server's end of this connection is established here. One lookup in the kernel. */
bool sockets_has(const struct connection *c);
/* The established connections to the ports from one address, except from `own_port`. Returns how
 * many there are, which may be more than `out` holds. */
uint32_t sockets_from(const struct ports *ports, const struct in6_addr *peer, uint16_t own_port,
                      struct connections *out);

struct backlog { /* the bytes that a server has sent, and that the peers have not acknowledged */
    uint64_t of[ADDRESSES_MAX]; /* by replica */
    bool is_found[ADDRESSES_MAX];
    uint64_t others;
};

/* 0 or a negative errno. */
int sockets_backlog(const struct ports *ports, const struct addresses *replicas,
                    struct backlog *out);

#endif
