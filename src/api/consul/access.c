/* access.c - who may read, and who may register.
 *
 * A web page can make the browser on this host send requests. Browsers mark such requests with
 * Origin or Sec-Fetch-Site, except for reads by a page whose own name resolves to this host (DNS
 * rebinding). Those reads have the page's name in Host. Programs on other hosts use any name, so
 * there an unknown name is refused only together with a header that every browser sends.
 */
#include "consul_int.h"

#include <arpa/inet.h>

static const char *header(struct MHD_Connection *c, const char *name)
{
    return MHD_lookup_connection_value(c, MHD_HEADER_KIND, name);
}

static bool is_from_loopback(struct MHD_Connection *c)
{
    const struct sockaddr *peer =
        MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
    if (peer->sa_family == AF_INET6) {
        memcpy(&v6, peer, sizeof(v6));
        return memcmp(&v6.sin6_addr, &in6addr_loopback, sizeof(v6.sin6_addr)) == 0;
    }
    memcpy(&v4, peer, sizeof(v4));
    return ntohl(v4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

bool access_allows(struct MHD_Connection *c, const struct hs_published *view, bool is_write,
                   struct refusal *r)
{
    const char *host = header(c, "Host"), *site = header(c, "Sec-Fetch-Site");
    bool is_local = is_from_loopback(c);
    if (header(c, "Origin") != NULL || (site != NULL && (is_write || strcmp(site, "none") != 0)))
        return refuse(r, MHD_HTTP_FORBIDDEN, "requests from web pages are refused");
    if (host != NULL && (is_local || header(c, "Accept-Language") != NULL) &&
        !hs_conf_is_own_host(&view->conf, host))
        return refuse(r, MHD_HTTP_FORBIDDEN,
                      "unknown host name in the Host header: use localhost or an IP address");
    if (is_write && !view->conf.consul_register)
        return refuse(r, MHD_HTTP_FORBIDDEN,
                      "registration is off: start hearsayd with 'consul-register yes'");
    if (is_write && !is_local)
        return refuse(r, MHD_HTTP_FORBIDDEN,
                      "only programs on this host may register: connect to a loopback address");
    return true;
}
