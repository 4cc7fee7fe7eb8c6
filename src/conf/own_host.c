/* own_host.c - recognises a web page that has made its own name resolve to this host.
 *
 * A browser takes the port for that page's site, and lets the page read the replies (DNS
 * rebinding). Such a request has the page's name in Host. Programs and reverse proxies use any name
 * too, so the check uses the headers that a browser sets and a page cannot change.
 */
#include "conf_int.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

static const char *header(const struct hs_conf_http_request *q, const char *name)
{
    return q->header(q->connection, name);
}

static bool is_own_host(const struct hs_conf *c, const char *host)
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

/* Browsers send Accept-Language, and name Gecko in User-Agent. fetch() outside a browser sends the
 * language "*". A page can do that too, but it can neither add Sec-Fetch-Mode, as Node does, nor
 * remove Connection. */
static bool may_be_browser(const struct hs_conf_http_request *q)
{
    const char *language = header(q, "Accept-Language"), *agent = header(q, "User-Agent");
    if (agent != NULL && strstr(agent, "Gecko") != NULL)
        return true;
    if (language == NULL || strcmp(language, "*") != 0)
        return language != NULL;
    return (agent != NULL && strncasecmp(agent, "Mozilla/", strlen("Mozilla/")) == 0) ||
           (header(q, "Sec-Fetch-Mode") == NULL && header(q, "Connection") != NULL);
}

/* By default, nginx adds no header. It sends the upstream's name, which seldom has a dot, and its
 * older versions speak HTTP/1.0. */
static bool has_sign_of_proxy(const struct hs_conf_http_request *q)
{
    static const char *const signs[] = {"Forwarded",         "X-Forwarded-For", "X-Forwarded-Host",
                                        "X-Forwarded-Proto", "X-Real-IP",       "Via"};
    for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++)
        if (header(q, signs[i]) != NULL)
            return true;
    return q->host[strcspn(q->host, ".:/")] != '.' || strcmp(q->version, "HTTP/1.0") == 0;
}

/* A script in a rebound page can add X-Forwarded-For. It cannot change the port in Host, nor the
 * "Connection: keep-alive" that browsers send, and it cannot set Via. Browsers send Sec-Fetch-Site
 * to a foreign name only over HTTPS, where rebinding fails on the certificate. */
static bool is_proxied(const struct hs_conf_http_request *q)
{
    const char *port = q->host + strcspn(q->host, ":/"), *connection = header(q, "Connection");
    bool may_be_direct = connection != NULL && strcasecmp(connection, "keep-alive") == 0 &&
                         header(q, "Via") == NULL && header(q, "Sec-Fetch-Site") == NULL;
    return has_sign_of_proxy(q) && !may_be_direct &&
           (*port == ':' ? strtoul(port + 1, NULL, 10) : 80) != q->port;
}

bool hs_conf_may_be_rebound(const struct hs_conf *c, const struct hs_conf_http_request *q)
{
    return q->host != NULL && may_be_browser(q) && !is_own_host(c, q->host) && !is_proxied(q);
}
