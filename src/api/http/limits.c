/* limits.c - limits on connections and on the size of a request, and the answer beyond them.
 *
 * Behind a proxy all clients share one address. An address may therefore hold every event stream
 * and still have as many connections left for scrapes and probes.
 */
#include "server.h"

#include "hearsay/descriptors.h"
#include "hearsay/url_limit.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <string.h>

enum {
    /* Beyond these a request gets 503, unless it is a probe. */
    SERVED_PER_ADDRESS = 2 * LISTENERS_MAX,
    SERVED_MAX = 3 * LISTENERS_MAX,
    /* Beyond these a new connection displaces an old one, so that a probe always gets in. */
    OPEN_PER_ADDRESS = 3 * LISTENERS_MAX,
    OPEN_MAX = CONNECTIONS_MAX - 8, /* the library needs a moment to close a displaced one */
    HEADER_BYTES_MAX = 64 * 1024,   /* twice what nginx forwards by default */
    HEADER_LINES_MAX = 256,
    URL_PARAMETERS_MAX = 1000, /* each takes 64 bytes of the connection's memory */
    LOG_EVERY_MS = 10000,      /* for each limit, because clients can provoke the line */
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
                       "the request headers exceed 64 KiB, 256 lines or 1,000 parameters"},
    [LIMIT_REPLIES] = {MHD_HTTP_SERVICE_UNAVAILABLE,
                       "the memory limit for large replies is reached"},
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
        n += memcmp(&l->peers[i].address, peer, sizeof(*peer)) == 0;
    return n;
}

static bool is_due(int64_t *log_after_ms)
{
    int64_t now_ms = hs_clock().mono.ms;
    if (now_ms < *log_after_ms)
        return false;
    *log_after_ms = now_ms + LOG_EVERY_MS;
    return true;
}

static const char *text_of(const struct in6_addr *peer, char ip[INET6_ADDRSTRLEN])
{
    return IN6_IS_ADDR_V4MAPPED(peer) ? inet_ntop(AF_INET, &peer->s6_addr[12], ip, INET6_ADDRSTRLEN)
                                      : inet_ntop(AF_INET6, peer, ip, INET6_ADDRSTRLEN);
}

static void count(struct limits *l, enum http_limit which, const struct in6_addr *peer)
{
    char ip[INET6_ADDRSTRLEN];
    l->refused[which]++;
    if (is_due(&l->log_after_ms[which]))
        hs_log(HS_LOG_WARNING,
               "The metrics port refused a request from %s: %s (%" PRIu64 " so far).",
               text_of(peer, ip), refusals[which].text, l->refused[which]);
}

void limits_log_forbidden(struct limits *l, struct MHD_Connection *c, const char *why)
{
    char ip[INET6_ADDRSTRLEN];
    struct in6_addr peer = peer_of(c);
    if (is_due(&l->log_forbidden_after_ms))
        hs_log(HS_LOG_WARNING, "The metrics port refused a request from %s: %s.",
               text_of(&peer, ip), why);
}

void limits_count(struct limits *l, struct MHD_Connection *c, enum http_limit which)
{
    struct in6_addr peer = peer_of(c);
    count(l, which, &peer);
}

void limits_disconnect(struct MHD_Connection *c)
{
    shutdown(MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd, SHUT_RDWR);
}

/* Only the library can write to a TLS connection, so that client gets no status. */
void *limits_check_url(void *http, const char *url, struct MHD_Connection *c)
{
    struct hs_http *m = http;
    if (hs_url_fits(url, HEADER_BYTES_MAX, URL_PARAMETERS_MAX))
        return NULL;
    limits_count(&m->limits, c, LIMIT_HEADERS);
    if (m->keys.cert != NULL)
        limits_disconnect(c);
    else
        hs_url_refuse(MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
                      refusals[LIMIT_HEADERS].text);
    return c;
}

/* Closes the connection that has gone longest without a request; of this address, unless that is
 * NULL. Event streams stay, and are too few to fill either limit. */
static void displace(struct limits *l, const struct in6_addr *address)
{
    struct http_peer *oldest = NULL;
    for (struct http_peer *p = l->peers; p < l->peers + l->peers_n; p++)
        if (!p->is_stream && (oldest == NULL || p->turn < oldest->turn) &&
            (address == NULL || memcmp(&p->address, address, sizeof(*address)) == 0))
            oldest = p;
    if (oldest == NULL)
        return;
    count(l, LIMIT_CONNECTIONS, &oldest->address);
    limits_disconnect(oldest->connection);
    *oldest = l->peers[--l->peers_n];
}

static struct http_peer *find(struct limits *l, const struct MHD_Connection *c)
{
    for (struct http_peer *p = l->peers; p < l->peers + l->peers_n; p++)
        if (p->connection == c)
            return p;
    return NULL;
}

void limits_track(void *ctx, struct MHD_Connection *c, void **socket_ctx,
                  enum MHD_ConnectionNotificationCode code)
{
    struct limits *l = ctx;
    struct in6_addr address = peer_of(c);
    (void)socket_ctx;
    if (code != MHD_CONNECTION_NOTIFY_STARTED) {
        l->has_closed = true;
        struct http_peer *p = find(l, c);
        if (p != NULL)
            *p = l->peers[--l->peers_n];
        return;
    }
    int fd = MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    hs_socket_limit_client(fd);
    if (connections_of(l, &address) >= OPEN_PER_ADDRESS)
        displace(l, &address);
    if (l->peers_n >= OPEN_MAX || !hs_descriptors_admit(fd, l->peers_n))
        displace(l, NULL);
    HS_ASSERT(l->peers_n < CONNECTIONS_MAX);
    l->peers[l->peers_n++] =
        (struct http_peer){.address = address, .connection = c, .turn = ++l->turns};
}

void limits_touch(struct limits *l, struct MHD_Connection *c, bool is_stream)
{
    struct http_peer *p = find(l, c);
    if (p != NULL) {
        p->turn = ++l->turns;
        p->is_stream = is_stream;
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
    limits_count(l, c, which);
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
