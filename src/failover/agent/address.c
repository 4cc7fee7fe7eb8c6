/* address.c - IP addresses and ports. */
#include "address.h"

#include <arpa/inet.h>
#include <string.h>

enum { V4_OFF = 12, V4_LEN = 4 };

struct in6_addr ip_from(int family, const void *bytes)
{
    struct in6_addr a = {.s6_addr = {[10] = 0xff, [11] = 0xff}};
    if (family == AF_INET)
        memcpy(a.s6_addr + V4_OFF, bytes, V4_LEN);
    else
        memcpy(&a, bytes, sizeof(a));
    return a;
}

bool ip_parse(const char *text, size_t n, struct in6_addr *out)
{
    char copy[HS_IP_LEN];
    uint8_t bytes[sizeof(*out)];
    if (n >= sizeof(copy))
        return false;
    memcpy(copy, text, n);
    copy[n] = '\0';
    int family = strchr(copy, ':') != NULL ? AF_INET6 : AF_INET;
    if (inet_pton(family, copy, bytes) != 1)
        return false;
    *out = ip_from(family, bytes);
    return true;
}

void ip_text(const struct in6_addr *a, char text[HS_IP_LEN])
{
    if (IN6_IS_ADDR_V4MAPPED(a))
        inet_ntop(AF_INET, a->s6_addr + V4_OFF, text, HS_IP_LEN);
    else
        inet_ntop(AF_INET6, a, text, HS_IP_LEN);
}

bool ip_is_loopback(const struct in6_addr *a)
{
    return IN6_IS_ADDR_LOOPBACK(a) ||
           (IN6_IS_ADDR_V4MAPPED(a) && a->s6_addr[V4_OFF] == IN_LOOPBACKNET);
}

int ip_bytes(const struct in6_addr *a, void *out)
{
    size_t off = IN6_IS_ADDR_V4MAPPED(a) ? V4_OFF : 0;
    memcpy(out, a->s6_addr + off, sizeof(*a) - off);
    return off != 0 ? AF_INET : AF_INET6;
}

bool ip_is_local(const struct in6_addr *a)
{
    char text[HS_IP_LEN];
    ip_text(a, text);
    return hs_address_is_local(text);
}

uint32_t addresses_find(const struct addresses *set, const struct in6_addr *a)
{
    for (uint32_t i = 0; i < set->n; i++)
        if (memcmp(&set->v[i], a, sizeof(*a)) == 0)
            return i;
    return HS_NIL;
}

void addresses_add(struct addresses *set, const struct in6_addr *a)
{
    if (set->n < ADDRESSES_MAX && addresses_find(set, a) == HS_NIL)
        set->v[set->n++] = *a;
}

void connections_add(struct connections *set, const struct connection *c)
{
    if (set->n < CONNECTIONS_MAX)
        set->v[set->n++] = *c;
}

void ports_add(struct ports *set, int64_t port)
{
    for (uint32_t i = 0; i < set->n; i++)
        if (set->v[i] == port)
            return;
    if (port > 0 && port <= UINT16_MAX && set->n < PORTS_MAX)
        set->v[set->n++] = (uint16_t)port;
}
