/* probe.c - one run of a check. The default check is a bare connect, which needs no libcurl. */
#include "checks_int.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

enum { URL_SIZE = HS_ENDPOINT_TEXT_LEN + 2304 };

static uint16_t start_connect(struct probe *p, const struct sockaddr_in6 *to, uint32_t len)
{
    p->fd = socket(to->sin6_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (p->fd < 0)
        return sockets_result_of(errno);
    p->state = PROBE_CONNECTING;
    if (connect(p->fd, (const struct sockaddr *)to, len) != 0 && errno != EINPROGRESS)
        return sockets_result_of(errno);
    return CHECK_RUNS;
}

/* The host and the port of a URL, without any credentials. */
static void set_target(struct probe *p, const char *url)
{
    const char *host = strstr(url, "//") + 2, *end = host + strcspn(host, "/?#");
    const char *at = memrchr(host, '@', (size_t)(end - host));
    host = at != NULL ? at + 1 : host;
    snprintf(p->target, sizeof(p->target), "%.*s", (int)(end - host), host);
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
    const char *tcp = hs_fields_get(check, "tcp=", NULL);
    struct hs_endpoint other;
    struct sockaddr_in6 to;
    char url[URL_SIZE];
    HS_ASSERT(p->state == PROBE_IDLE);
    if (http == NULL && tcp == NULL)
        return HS_CHECK_PASSED;
    if (http != NULL && http[0] != '/') {
        set_target(p, http);
        return transfer_start(p, all, check, http, false);
    }
    if (tcp != NULL && tcp[0] != '\0' && hs_endpoint_parse(tcp, 0, &other) == NULL) {
        host = other.host;
        port = other.port;
    }
    hs_endpoint_text(host, port, p->target);
    uint32_t len = tcp != NULL ? hs_socket_address(host, port, &to) : 0;
    if (len > 0)
        return start_connect(p, &to, len);
    snprintf(url, sizeof(url), "http://%s%s", p->target, http != NULL ? http : "");
    return transfer_start(p, all, check, url, http == NULL);
}

uint16_t probe_continue(struct probe *p, bool is_ready)
{
    int err = 0;
    HS_ASSERT(p->state != PROBE_IDLE);
    if (p->state == PROBE_TRANSFERRING)
        return p->result;
    if (!is_ready)
        return CHECK_RUNS;
    getsockopt(p->fd, SOL_SOCKET, SO_ERROR, &err, &(socklen_t){sizeof(err)});
    if (err != 0 && err != ECONNRESET && err != EPIPE) /* these two follow a successful connect */
        return sockets_result_of(err);
    return sockets_is_loop(p->fd) ? HS_CHECK_REFUSED : HS_CHECK_PASSED;
}

void probe_close(struct probe *p, struct transfers *all)
{
    if (p->state == PROBE_CONNECTING)
        close(p->fd);
    if (p->state == PROBE_TRANSFERRING)
        transfer_close(p, all);
    p->state = PROBE_IDLE;
}
