/* address.h - IP addresses in one comparable form, and small sets of ports and connections. */
#ifndef HEARSAY_AGENT_ADDRESS_H
#define HEARSAY_AGENT_ADDRESS_H

#include "hearsay/base.h"
#include "hearsay/wire.h"

#include <netinet/in.h>

enum {
    ADDRESSES_MAX = 32,   /* further ones are ignored */
    CONNECTIONS_MAX = 16, /* further ones are ignored */
    BINDS_MAX = 8,        /* with more, the server counts as listening on all addresses */
    PORTS_MAX = 4,        /* plain and TLS, and room for the announced ones */
};

/* IPv4 addresses are stored as ::ffff:a.b.c.d. Both sets hold each value once. */
struct addresses {
    struct in6_addr v[ADDRESSES_MAX];
    uint32_t n;
};

struct ports {
    uint16_t v[PORTS_MAX];
    uint32_t n;
};

struct binds { /* the addresses on which a server listens */
    /* IPv4, IPv6: only on `addresses`. Otherwise on any address, or unknown. */
    bool is_narrow[2];
    uint16_t unused;            /* leaves no padding, so that memcmp() works */
    struct addresses addresses; /* at most BINDS_MAX */
};

struct connection { /* as the server sees it */
    struct in6_addr local, peer;
    uint16_t port, peer_port;
};

struct connections {
    struct connection v[CONNECTIONS_MAX];
    uint32_t n;
};

/* False unless the text is a numeric address. */
bool ip_parse(const char *text, size_t n, struct in6_addr *out);
/* From the 4 or 16 bytes of AF_INET or AF_INET6. */
struct in6_addr ip_from(int family, const void *bytes);
void ip_text(const struct in6_addr *a, char text[HS_IP_LEN]);
bool ip_is_loopback(const struct in6_addr *a);
/* False only if the kernel refuses to bind the address. With ip_nonlocal_bind, it never does. */
bool ip_is_local(const struct in6_addr *a);
/* The 4 or 16 bytes of the address. Returns AF_INET or AF_INET6. */
int ip_bytes(const struct in6_addr *a, void *out);

/* The position of the address, or HS_NIL. */
uint32_t addresses_find(const struct addresses *set, const struct in6_addr *a);
void addresses_add(struct addresses *set, const struct in6_addr *a);
void connections_add(struct connections *set, const struct connection *c);
/* Ignores 0, and what is no port. */
void ports_add(struct ports *set, int64_t port);

#endif
