/* probe.c - one run of a check. The default check is a bare connect, which needs no libcurl. */
#include "checks_int.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

enum { URL_SIZE = HS_ENDPOINT_TEXT_LEN + 2304 };

static uint16_t start_connect(struct probe *p, const struct sockaddr_in6 *to, uint32_t len)
{
    p->fd = sockets_open(p, (const struct sockaddr *)to);
    if (p->fd < 0)
        return sockets_result_of(errno);
    p->state = PROBE_CONNECTING;
    if (connect(p->fd, (const struct sockaddr *)to, len) != 0 && errno != EINPROGRESS)
        return sockets_result_of(errno);
    return CHECK_RUNS;
}

/* libcurl refuses two forms that Consul accepts: an empty host, and brackets around any host. The
 * target is the host and the port, without any credentials. */
static uint16_t start_url(struct probe *p, struct transfers *all, struct hs_fields check,
                          const char *given)
{
    char url[URL_SIZE];
    const char *host = strstr(given, "//") + 2, *end = host + strcspn(host, "/?#");
    const char *at = memrchr(host, '@', (size_t)(end - host));
    host = at != NULL ? at + 1 : host;
    int n = (int)(end - host), name_n = (int)strcspn(host, ":]");
    if (host[0] == '[' && name_n < n && host[name_n] == ']')
        snprintf(p->target, sizeof(p->target), "%.*s%.*s", name_n - 1, host + 1, n - name_n - 1,
                 host + name_n + 1);
    else
        snprintf(p->target, sizeof(p->target), "%s%.*s",
                 host[0] == ':' ? HS_CHECK_DEFAULT_HOST : "", n, host);
    snprintf(url, sizeof(url), "%.*s%s%s", (int)(host - given), given, p->target, end);
    return transfer_start(p, all, check, url, PROTOCOL_HTTP);
}

bool probe_needs_host(struct hs_fields check)
{
    return hs_fields_get(check, "http=", "")[0] == '/' ||
           hs_fields_get(check, "tcp=", "none")[0] == '\0';
}

uint16_t probe_start(struct probe *p, struct transfers *all, struct hs_fields check,
                     const char *host, uint16_t port)
{
    const char *http = hs_fields_get(check, "http=", NULL);
    const char *grpc = hs_fields_get(check, "grpc=", NULL);
    const char *target = grpc != NULL ? grpc : hs_fields_get(check, "tcp=", NULL);
    bool has_tls = hs_fields_get(check, "tls=", NULL) != NULL && http == NULL;
    enum protocol protocol = http != NULL   ? PROTOCOL_HTTP
                             : grpc != NULL ? PROTOCOL_GRPC
                                            : PROTOCOL_CONNECT;
    struct hs_endpoint other;
    struct sockaddr_in6 to;
    char url[URL_SIZE];
    HS_ASSERT(p->state == PROBE_IDLE);
    p->may_use_loopback = p->may_use_loopback && protocol == PROTOCOL_CONNECT && !has_tls;
    p->addresses_state = ADDRESSES_CURRENT;
    p->output.n = 0;
    if (http == NULL && target == NULL)
        return HS_CHECK_PASSED;
    if (http != NULL && http[0] != '/')
        return start_url(p, all, check, http);
    if (target != NULL && target[0] != '\0' && hs_check_target(target, &other) != NULL) {
        host = other.host;
        port = other.port;
    }
    hs_endpoint_text(host, port, p->target);
    bool is_bare = protocol == PROTOCOL_CONNECT && !has_tls && strcmp(host, "::") != 0;
    uint32_t len = is_bare ? hs_socket_address(host, port, &to) : 0;
    if (len > 0)
        return start_connect(p, &to, len);
    const char *path = grpc != NULL ? "/grpc.health.v1.Health/Check" : http != NULL ? http : "";
    snprintf(url, sizeof(url), "http%s://%s%s", has_tls ? "s" : "", p->target, path);
    return transfer_start(p, all, check, url, protocol);
}

uint16_t probe_continue(struct probe *p, struct transfers *all, struct hs_fields check,
                        bool is_ready)
{
    int err = 0;
    HS_ASSERT(p->state != PROBE_IDLE);
    if (p->state != PROBE_CONNECTING)
        return transfer_continue(p, all, check);
    if (!is_ready)
        return CHECK_RUNS;
    getsockopt(p->fd, SOL_SOCKET, SO_ERROR, &err, &(socklen_t){sizeof(err)});
    if (err != 0 && err != ECONNRESET && err != EPIPE) /* these two follow a successful connect */
        return sockets_result_of(err);
    return sockets_is_loop(p->fd) ? HS_CHECK_REFUSED : HS_CHECK_PASSED;
}

uint16_t probe_time_out(const struct probe *p)
{
    uint16_t decided = p->state == PROBE_TRANSFERRING ? transfer_status(p) : CHECK_RUNS;
    return decided != CHECK_RUNS ? decided : HS_CHECK_TIMED_OUT;
}

void probe_close(struct probe *p, struct transfers *all)
{
    if (p->state == PROBE_CONNECTING)
        close(p->fd);
    else if (p->state != PROBE_IDLE)
        transfer_close(p, all);
    p->state = PROBE_IDLE;
    p->loopback_until = 0;
}
