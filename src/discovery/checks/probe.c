/* probe.c - the non-blocking connection of one check. */
#include "checks_int.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

enum { REQUEST_SIZE = 640, READ_SIZE = 16 << 10 };

static uint16_t result_of_connect(int err)
{
    return err == ECONNREFUSED ? HS_CHECK_REFUSED : HS_CHECK_UNREACHABLE;
}

uint16_t probe_start(struct probe *p, const struct hs_conf_service *s, const char *ip)
{
    struct sockaddr_in6 to;
    HS_ASSERT(p->state == PROBE_IDLE);
    if (s->check == HS_CHECK_BY_NONE)
        return HS_CHECK_PASSED;
    uint32_t len = hs_socket_address(ip, s->port, &to);
    int fd = len == 0 ? -1 : socket(to.sin6_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return HS_CHECK_UNREACHABLE;
    *p = (struct probe){.state = PROBE_CONNECTING, .fd = fd};
    hs_endpoint_text(ip, s->port, p->host);
    if (connect(fd, (struct sockaddr *)&to, len) != 0 && errno != EINPROGRESS)
        return result_of_connect(errno);
    return CHECK_RUNS;
}

/* If nothing listens on a local port, the kernel may choose that port as the source port. */
static bool is_connected_to_itself(int fd)
{
    struct sockaddr_in6 own = {0}, peer = {0};
    socklen_t own_len = sizeof(own), peer_len = sizeof(peer);
    return getsockname(fd, (struct sockaddr *)&own, &own_len) == 0 &&
           getpeername(fd, (struct sockaddr *)&peer, &peer_len) == 0 &&
           memcmp(&own, &peer, own_len) == 0;
}

static uint16_t send_request(struct probe *p, const char *path)
{
    char request[REQUEST_SIZE];
    int n = snprintf(request, sizeof(request),
                     "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: hearsay-check\r\n"
                     "Accept: */*\r\nConnection: close\r\n\r\n",
                     path, p->host);
    HS_ASSERT(n < REQUEST_SIZE);
    p->state = PROBE_READING;
    return send(p->fd, request, (size_t)n, MSG_NOSIGNAL) == n ? CHECK_RUNS : HS_CHECK_CLOSED;
}

static uint16_t finish_connect(struct probe *p, const struct hs_conf_service *s)
{
    int err = 0;
    getsockopt(p->fd, SOL_SOCKET, SO_ERROR, &err, &(socklen_t){sizeof(err)});
    if (err != 0 && err != ECONNRESET && err != EPIPE) /* these two follow a successful connect */
        return result_of_connect(err);
    if (is_connected_to_itself(p->fd)) {
        /* A reset frees the port at once, so that the service can start. */
        setsockopt(p->fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1},
                   sizeof(struct linger));
        return HS_CHECK_REFUSED;
    }
    return s->check == HS_CHECK_BY_HTTP ? send_request(p, s->path) : HS_CHECK_PASSED;
}

uint16_t probe_continue(struct probe *p, const struct hs_conf_service *s)
{
    char buf[READ_SIZE];
    HS_ASSERT(p->state != PROBE_IDLE);
    if (p->state == PROBE_CONNECTING)
        return finish_connect(p, s);
    ssize_t n = recv(p->fd, buf, sizeof(buf), 0);
    if (n < 0)
        return errno == EAGAIN || errno == EINTR ? CHECK_RUNS : HS_CHECK_CLOSED;
    return http_reply_read(&p->reply, buf, (size_t)n);
}

void probe_close(struct probe *p)
{
    if (p->state != PROBE_IDLE)
        close(p->fd);
    p->state = PROBE_IDLE;
}
