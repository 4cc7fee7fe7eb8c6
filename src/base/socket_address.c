/* socket_address.c - numeric addresses in the form that the kernel takes. */
#include "hearsay/base.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* By the interface's name or its number. 0 for one that does not exist. */
static uint32_t scope(const char *name)
{
    uint32_t ix = if_nametoindex(name);
    return ix != 0 ? ix : (uint32_t)strtoul(name, NULL, 10);
}

uint32_t hs_socket_address(const char *ip, uint16_t port, struct sockaddr_in6 *out)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    const char *percent = strchr(ip, '%'); /* fe80::1%eth0 */
    char bare[INET6_ADDRSTRLEN];

    if (percent != NULL) {
        v6.sin6_scope_id = scope(percent + 1);
        if (v6.sin6_scope_id == 0 || (size_t)(percent - ip) >= sizeof(bare))
            return 0;
        snprintf(bare, sizeof(bare), "%.*s", (int)(percent - ip), ip);
        ip = bare;
    }
    if (inet_pton(AF_INET, ip, &v4.sin_addr) == 1) {
        memcpy(out, &v4, sizeof(v4));
        return sizeof(v4);
    }
    if (inet_pton(AF_INET6, ip, &v6.sin6_addr) == 1) {
        *out = v6;
        return sizeof(v6);
    }
    return 0;
}
