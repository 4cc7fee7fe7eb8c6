/* limits.c - limits on connections and on the size of a request, and the answer beyond them.
 *
 * Behind a proxy all clients share one address. An address may therefore hold every event stream
 * and still have as many connections left for scrapes and probes.
 */
#include "server.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <string.h>

enum {
    /* Beyond these a request gets 503, unless it is a probe. */
    SERVED_PER_ADDRESS = 2 * LISTENERS_MAX,
    SERVED_MAX = 3 * LISTENERS_MAX,
    /* Reached only by connections that send nothing. The next one is closed unread. */
    OPEN_PER_ADDRESS = 3 * LISTENERS_MAX,
    HEADER_BYTES_MAX = 64 * 1024, /* twice what nginx forwards by default */
    HEADER_LINES_MAX = 256,
    LOG_EVERY_MS = 10000, /* for each limit, because clients can provoke the line */
};

static const struct {
    unsigned status;
    const char *text;
} refusals[HTTP_LIMITS] = {
    [LIMIT_LISTENERS] = {MHD_HTTP_SERVICE_UNAVAILABLE,
                         "the limit of 32 event streams is reached; poll /api/cluster instead"},
    [LIMIT_CONNECTIONS] = {MHD_HTTP_SERVICE_UNAVAILABLE,
                           "the limit of 64 connections per address, or 96 in total, is reached"},
    [LIMIT_HEADERS] = {MHD_HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE,
                       "the request headers exceed 64 KiB or 256 lines"},
};

static struct in6_addr address_of(const struct sockaddr *peer)
{
    struct sockaddr_in v4;
    struct sockaddr_in6 v6 = {.sin6_addr = {.s6_addr = {[10] = 0xff, [11] = 0xff}}};
    if (peer->sa_family == AF_INET6) {
        memcpy(&v6, peer, sizeof(v6));
    } else {
        memcpy(&v4, peer, sizeof(v4));
        memcpy(&v6.sin6_addr.s6_addr[12], &v4.sin_addr, sizeof(v4.sin_addr));
    }
    return v6.sin6_addr;
}

static struct in6_addr peer_of(struct MHD_Connection *c)
{
    return address_of(MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr);
}

static uint32_t connections_of(const struct limits *l, const struct in6_addr *peer)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < l->peers_n; i++)
        n += memcmp(&l->peers[i], peer, sizeof(*peer)) == 0;
    return n;
}

static void count(struct limits *l, enum http_limit which, const struct in6_addr *peer)
{
    char ip[INET6_ADDRSTRLEN] = "";
    int64_t now_ms = hs_clock().mono.ms;
    l->refused[which]++;
    if (now_ms < l->log_after_ms[which])
        return;
    l->log_after_ms[which] = now_ms + LOG_EVERY_MS;
    if (IN6_IS_ADDR_V4MAPPED(peer))
        inet_ntop(AF_INET, &peer->s6_addr[12], ip, sizeof(ip));
    else
        inet_ntop(AF_INET6, peer, ip, sizeof(ip));
    hs_log(HS_LOG_WARNING, "The metrics port refused a request from %s: %s (%" PRIu64 " so far).",
           ip, refusals[which].text, l->refused[which]);
}

enum MHD_Result limits_accept(void *ctx, const struct sockaddr *peer, socklen_t len)
{
    struct limits *l = ctx;
    struct in6_addr address = address_of(peer);
    (void)len;
    if (l->peers_n < CONNECTIONS_MAX && connections_of(l, &address) < OPEN_PER_ADDRESS)
        return MHD_YES;
    count(l, LIMIT_CONNECTIONS, &address);
    return MHD_NO;
}

void limits_track(void *ctx, struct MHD_Connection *c, void **socket_ctx,
                  enum MHD_ConnectionNotificationCode code)
{
    struct limits *l = ctx;
    struct in6_addr peer = peer_of(c);
    (void)socket_ctx;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        HS_ASSERT(l->peers_n < CONNECTIONS_MAX);
        l->peers[l->peers_n++] = peer;
        return;
    }
    for (uint32_t i = 0; i < l->peers_n; i++) {
        if (memcmp(&l->peers[i], &peer, sizeof(peer)) == 0) {
            l->peers[i] = l->peers[--l->peers_n];
            return;
        }
    }
}

enum http_limit limits_exceeded(const struct limits *l, struct MHD_Connection *c, bool is_probe)
{
    const union MHD_ConnectionInfo *head =
        MHD_get_connection_info(c, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
    if ((head != NULL && head->header_size > HEADER_BYTES_MAX) ||
        MHD_get_connection_values(c, MHD_HEADER_KIND, NULL, NULL) > HEADER_LINES_MAX)
        return LIMIT_HEADERS;
    struct in6_addr peer = peer_of(c);
    if (!is_probe && (l->peers_n > SERVED_MAX || connections_of(l, &peer) > SERVED_PER_ADDRESS))
        return LIMIT_CONNECTIONS;
    return HTTP_LIMITS;
}

enum MHD_Result limits_refuse(struct limits *l, struct MHD_Connection *c, enum http_limit which)
{
    struct in6_addr peer = peer_of(c);
    count(l, which, &peer);
    struct MHD_Response *r = http_text_response(refusals[which].text);
    if (r == NULL)
        return MHD_NO;
    if (refusals[which].status == MHD_HTTP_SERVICE_UNAVAILABLE)
        MHD_add_response_header(r, "Retry-After", "10");
    MHD_add_response_header(r, "Connection", "close");
    enum MHD_Result queued = http_queue(c, refusals[which].status, r);
    MHD_destroy_response(r);
    return queued;
}
