/* access.c - who may read, and who may write.
 *
 * A web page can make a browser send requests. Browsers mark such requests with Origin or
 * Sec-Fetch-Site, except for reads by a page whose own name resolves to this host (DNS rebinding).
 */
#include "consul_int.h"

#include <arpa/inet.h>
#include <strings.h>

static const char *header(void *c, const char *name)
{
    return MHD_lookup_connection_value(c, MHD_HEADER_KIND, name);
}

static bool starts_with(const char *text, const char *prefix)
{
    return text != NULL && strncasecmp(text, prefix, strlen(prefix)) == 0;
}

const char *access_peer(struct MHD_Connection *c, char ip[HS_IP_LEN])
{
    const struct sockaddr *peer =
        MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
    size_t off = peer->sa_family == AF_INET6 ? offsetof(struct sockaddr_in6, sin6_addr)
                                             : offsetof(struct sockaddr_in, sin_addr);
    return inet_ntop(peer->sa_family, (const char *)peer + off, ip, HS_IP_LEN);
}

/* Only hashes are compared, so the time of the comparison says nothing about the token. */
void hs_consul_set_token(struct hs_consul *s, const char *token)
{
    hs_lock_take(s->lock);
    hs_conf_hash(token, strlen(token), s->token_hash);
    hs_lock_release(s->lock);
}

static bool is_token(struct hs_consul *s, const char *given)
{
    char hash[HS_HASH_LEN];
    if (given == NULL)
        return false;
    hs_conf_hash(given, strlen(given), hash);
    hs_lock_take(s->lock);
    bool is_equal = memcmp(hash, s->token_hash, sizeof(hash)) == 0;
    hs_lock_release(s->lock);
    return is_equal;
}

static bool has_token(struct hs_consul *s, struct MHD_Connection *c)
{
    const char *login = header(c, "Authorization");
    const char *bearer = starts_with(login, "Bearer ") ? login + strlen("Bearer ") : NULL;
    return is_token(s, header(c, "X-Consul-Token")) ||
           is_token(s, bearer != NULL ? bearer + strspn(bearer, " ") : NULL) ||
           is_token(s, MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "token"));
}

bool access_is_local(struct hs_consul *s, struct MHD_Connection *c, const struct hs_conf *conf)
{
    char ip[HS_IP_LEN];
    return hs_conf_consul_allows(conf, access_peer(c, ip)) &&
           (hs_conf_is_loopback(ip) || conf->consul_token_file[0] == '\0' || has_token(s, c));
}

bool access_allows(struct hs_consul *s, const struct request *q, const char *version,
                   const struct hs_conf *conf, struct refusal *r)
{
    struct MHD_Connection *c = q->connection;
    char ip[HS_IP_LEN];
    const char *site = header(c, "Sec-Fetch-Site");
    const struct hs_conf_http_request http = {header(c, "Host"), version, conf->consul_port, header,
                                              c};
    access_peer(c, ip);
    if (!hs_conf_client_allows(
            conf, MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr))
        return refuse(r, MHD_HTTP_FORBIDDEN, "this node's 'client-allow' does not include %s", ip);
    if (header(c, "Origin") != NULL || (site != NULL && (q->is_write || strcmp(site, "none") != 0)))
        return refuse(r, MHD_HTTP_FORBIDDEN,
                      "requests from web pages are refused: call the API from a program, without "
                      "the headers Origin and Sec-Fetch-Site");
    if (hs_conf_may_be_rebound(conf, &http))
        return refuse(r, MHD_HTTP_FORBIDDEN, HS_REBOUND_TEXT);
    if (!q->is_write)
        return true;
    if (!conf->consul_register)
        return refuse(r, MHD_HTTP_FORBIDDEN,
                      "registration is off: start hearsayd with 'consul-register yes'");
    if (!hs_conf_consul_allows(conf, ip))
        return refuse(r, MHD_HTTP_FORBIDDEN,
                      "%s may not write: connect to a loopback address, or add the network to "
                      "'consul-register-from'",
                      ip);
    if (conf->consul_token_file[0] != '\0' && !has_token(s, c))
        return refuse(r, MHD_HTTP_FORBIDDEN,
                      "Permission denied: a write needs the token of 'consul-token-file'");
    return true;
}
