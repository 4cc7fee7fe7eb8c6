/* sockets.h - looks at the TCP sockets of this network namespace. Only a reset needs CAP_NET_ADMIN.
 */
#ifndef HEARSAY_AGENT_SOCKETS_H
#define HEARSAY_AGENT_SOCKETS_H

#include "address.h"

struct listener {
    char ip[HS_IP_LEN];
    uint32_t inode;    /* differs from one socket to the next */
    bool is_multipath; /* false without CAP_NET_ADMIN */
};

/* An address on which the port accepts connections, except those in `ignored`: `preferred` if
 * possible, or else loopback. 0, -ECONNREFUSED if nothing listens, or another negative errno. */
int sockets_listener(uint16_t port, const char *preferred, const struct addresses *ignored,
                     struct listener *out);

/* Whether the server's end of this connection is established here. One lookup in the kernel. */
bool sockets_has(const struct connection *c);
/* The established connections to the ports from one address, except from `own_port`. Returns how
 * many there are, which may be more than `out` holds. */
uint32_t sockets_from(const struct ports *ports, const struct in6_addr *peer, uint16_t own_port,
                      struct connections *out);

/* Whether the kernel lets this process end the connections of other processes. */
bool sockets_can_reset(void);
/* Resets both ends of every connection to the ports on which the server has undelivered data,
 * unless `is_spared` accepts the connection. Returns how many were reset. */
uint32_t sockets_reset_waiting(const struct ports *ports,
                               bool (*is_spared)(const struct connection *c, void *ctx), void *ctx);

struct backlog { /* the bytes that a server has sent, and that the peers have not acknowledged */
    uint64_t of[ADDRESSES_MAX]; /* by replica */
    bool is_found[ADDRESSES_MAX];
    uint64_t others;
};

/* 0 or a negative errno. */
int sockets_backlog(const struct ports *ports, const struct addresses *replicas,
                    struct backlog *out);

#endif
