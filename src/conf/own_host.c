/* own_host.c - the names by which HTTP clients may call this node. */
#include "conf_int.h"

#include <arpa/inet.h>
#include <strings.h>
#include <unistd.h>

bool hs_conf_is_own_host(const struct hs_conf *c, const char *host)
{
    char name[HS_HOST_LEN], machine[HS_HOST_LEN] = "";
    struct in6_addr ip;
    bool in_brackets = host[0] == '[';
    size_t n = strcspn(host + in_brackets, in_brackets ? "]" : ":/");
    if (n == 0 || n >= sizeof(name))
        return false;
    memcpy(name, host + in_brackets, n);
    name[n] = '\0';
    return inet_pton(in_brackets ? AF_INET6 : AF_INET, name, &ip) == 1 ||
           strcasecmp(name, "localhost") == 0 || strcasecmp(name, c->announce_hostname) == 0 ||
           (gethostname(machine, sizeof(machine) - 1) == 0 && strcasecmp(name, machine) == 0);
}
