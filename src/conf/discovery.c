/* discovery.c - the values of dns-bind, consul-bind and dns-domain. */
#include "conf_int.h"

#include <ctype.h>
#include <netinet/in.h>

bool conf_read_label(const char *p, size_t n, char out[HS_SERVICE_NAME_SIZE])
{
    if (n >= HS_SERVICE_NAME_SIZE)
        return false;
    for (size_t i = 0; i < n; i++)
        out[i] = (char)tolower((unsigned char)p[i]);
    out[n] = '\0';
    return hs_services_is_label(out, n);
}

/* A final dot is allowed. */
const char *conf_dns_domain(const char *text)
{
    char label[HS_SERVICE_NAME_SIZE];
    do {
        size_t n = strcspn(text, ".");
        if (!conf_read_label(text, n, label))
            return "a domain consists of labels of up to 63 letters, digits and inner hyphens";
        text += n + (text[n] == '.');
    } while (*text != '\0');
    return NULL;
}

bool hs_conf_next_address(const char **list, char ip[HS_IP_LEN], bool *is_optional)
{
    const char *p = *list + strspn(*list, " ,");
    *is_optional = *p == '-';
    p += *is_optional;
    size_t n = strcspn(p, " ,");
    snprintf(ip, HS_IP_LEN, "%.*s", n < HS_IP_LEN ? (int)n : 0, p);
    if (strcmp(ip, "*") == 0 || strcmp(ip, "::*") == 0)
        snprintf(ip, HS_IP_LEN, "%s", n == 1 ? "0.0.0.0" : "::");
    *list = p + n;
    return n > 0 || *is_optional;
}

bool hs_conf_binds(const char *list, const char *ip)
{
    char bound[HS_IP_LEN];
    struct sockaddr_in6 wanted = {0};
    uint32_t len = hs_socket_address(ip, 1, &wanted);
    for (bool is_optional; len > 0 && hs_conf_next_address(&list, bound, &is_optional);) {
        struct sockaddr_in6 a = {0};
        if (hs_socket_address(bound, 1, &a) == len &&
            (hs_address_is_wildcard(bound) || memcmp(&a, &wanted, len) == 0))
            return true;
    }
    return false;
}

const char *conf_dns_bind(const char *text)
{
    char ip[HS_IP_LEN];
    bool is_optional, is_valid = true;
    uint32_t n = 0;
    for (; hs_conf_next_address(&text, ip, &is_optional); n++)
        is_valid = is_valid && hs_wire_ip_valid(ip);
    _Static_assert(HS_DNS_BIND_MAX == 8, "as the error says");
    return is_valid && n > 0 && n <= HS_DNS_BIND_MAX ? NULL : "it takes 1 to 8 numeric addresses";
}

const char *hs_conf_lone_ip(const struct hs_conf *c)
{
    const char *first = c->bind[0] + (c->bind[0][0] == '-');
    bool is_specific = hs_wire_ip_valid(first) && !hs_address_is_wildcard(first);
    return is_specific ? first : "127.0.0.1";
}
