/* connect.c - opens and closes a connection. */
#include "client_int.h"

#include <errno.h>
#include <netdb.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

void hs_remote_close(struct hs_remote *r)
{
    SSL_free(r->ssl);
    r->ssl = NULL;
    if (r->fd >= 0)
        close(r->fd);
    r->fd = -1;
    hs_reply_fini(&r->reader);
}

static int finish_connect(struct hs_remote *r)
{
    int result = 0;
    socklen_t n = sizeof(result);
    int err = client_await(r, POLLOUT);
    if (err != 0)
        return err;
    return getsockopt(r->fd, SOL_SOCKET, SO_ERROR, &result, &n) == 0 ? -result : -errno;
}

static int dial(struct hs_remote *r, const struct sockaddr *to, socklen_t n, int64_t limit_ms)
{
    client_deadline(r, limit_ms);
    r->fd = socket(to->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (r->fd >= 0 && connect(r->fd, to, n) == 0)
        return 0;
    int err = errno == EINPROGRESS ? finish_connect(r) : -errno;
    if (err == 0)
        return 0;
    hs_remote_close(r);
    return client_fail_errno(r, err);
}

static int dial_path(struct hs_remote *r, const struct hs_remote_conf *conf)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    if (strlen(conf->socket_path) >= sizeof(to.sun_path))
        return client_fail_errno(r, -ENAMETOOLONG);
    memcpy(to.sun_path, conf->socket_path, strlen(conf->socket_path));
    return dial(r, (struct sockaddr *)&to, sizeof(to), conf->connect_ms);
}

static int dial_host(struct hs_remote *r, const struct hs_remote_conf *conf)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV}, *found;
    char port[8];
    snprintf(port, sizeof(port), "%u", (unsigned)conf->port);
    int code = getaddrinfo(conf->host, port, &hints, &found);
    if (code != 0)
        return client_fail(r, -ENXIO, gai_strerror(code));
    int err = -ENXIO;
    for (const struct addrinfo *a = found; a != NULL && err != 0 && err != -ECANCELED;
         a = a->ai_next)
        err = dial(r, a->ai_addr, a->ai_addrlen, conf->connect_ms);
    freeaddrinfo(found);
    return err;
}

int hs_remote_open(struct hs_remote *r, const struct hs_remote_conf *conf)
{
    *r = (struct hs_remote){.fd = -1, .reply_ms = conf->reply_ms, .stop = conf->stop};
    hs_reply_init(&r->reader, conf->reply_max);
    int err = conf->socket_path != NULL ? dial_path(r, conf) : dial_host(r, conf);
    if (err == 0 && conf->tls != NULL)
        err = client_handshake(r, conf);
    if (err != 0)
        hs_remote_close(r);
    return err;
}
