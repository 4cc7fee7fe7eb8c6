/* stream.c - bytes over a non-blocking socket, plain or TLS, with poll() supplying the deadline. */
#include "client_int.h"

#include <errno.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

enum { SLICE_MS = 50 }; /* how late a stop may be seen */

int client_fail(struct hs_remote *r, int err, const char *text)
{
    snprintf(r->error, sizeof(r->error), "%s", text);
    return err;
}

int client_fail_errno(struct hs_remote *r, int err)
{
    if (err == -ECONNRESET || err == -EPIPE)
        return client_fail(r, -ECONNRESET, "the server closed the connection");
    return client_fail(r, err, err == -ETIMEDOUT ? "timed out" : strerror(-err));
}

void client_deadline(struct hs_remote *r, int64_t limit_ms)
{
    r->until_ms = hs_clock().mono.ms + limit_ms;
}

static int check_deadline(struct hs_remote *r)
{
    if (r->stop != NULL && atomic_load(r->stop))
        return client_fail_errno(r, -ECANCELED);
    return hs_clock().mono.ms >= r->until_ms ? client_fail_errno(r, -ETIMEDOUT) : 0;
}

/* A socket that is ready counts however late it is, because this process may have stalled. */
int client_await(struct hs_remote *r, short events)
{
    struct pollfd p = {.fd = r->fd, .events = events};
    for (int wait_ms = 0;; wait_ms = SLICE_MS) {
        int ready = poll(&p, 1, wait_ms);
        if (ready > 0)
            return 0;
        int err = check_deadline(r);
        if (err != 0)
            return poll(&p, 1, 0) > 0 ? 0 : err;
    }
}

int client_await_tls(struct hs_remote *r, int result)
{
    int kind = SSL_get_error(r->ssl, result);
    if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE)
        return client_await(r, kind == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT);
    if (kind != SSL_ERROR_SSL)
        return client_fail_errno(r, -ECONNRESET);
    long verdict = SSL_get_verify_result(r->ssl);
    const char *reason = ERR_reason_error_string(ERR_get_error());
    if (verdict != X509_V_OK && SSL_get_verify_mode(r->ssl) != SSL_VERIFY_NONE)
        snprintf(r->error, sizeof(r->error), "TLS: the server's certificate is not trusted: %s",
                 X509_verify_cert_error_string(verdict));
    else
        snprintf(r->error, sizeof(r->error), "TLS: %s", reason != NULL ? reason : "failed");
    ERR_clear_error();
    return -EPROTO;
}

static int await_socket(struct hs_remote *r, ssize_t result, short events)
{
    if (r->ssl != NULL)
        return client_await_tls(r, (int)result);
    if (result < 0 && (errno == EAGAIN || errno == EINTR))
        return client_await(r, events);
    return client_fail_errno(r, result == 0 ? -ECONNRESET : -errno);
}

static int clamp(size_t n)
{
    return n < INT_MAX ? (int)n : INT_MAX;
}

int client_send(struct hs_remote *r, const char *p, size_t n)
{
    while (n > 0) {
        ssize_t sent =
            r->ssl != NULL ? SSL_write(r->ssl, p, clamp(n)) : send(r->fd, p, n, MSG_NOSIGNAL);
        if (sent > 0) {
            p += sent;
            n -= (size_t)sent;
            continue;
        }
        int err = await_socket(r, sent, POLLOUT);
        if (err != 0)
            return err;
    }
    return 0;
}

int client_receive(struct hs_remote *r, char *p, size_t n, size_t *got)
{
    for (;;) {
        ssize_t read = r->ssl != NULL ? SSL_read(r->ssl, p, clamp(n)) : recv(r->fd, p, n, 0);
        if (read > 0) {
            *got = (size_t)read;
            return 0;
        }
        int err = await_socket(r, read, POLLIN);
        if (err != 0)
            return err;
    }
}

int hs_remote_write(struct hs_remote *r, const void *p, size_t n)
{
    client_deadline(r, r->reply_ms);
    return client_send(r, p, n);
}

int hs_remote_read(struct hs_remote *r, void *p, size_t n)
{
    int err = 0;
    client_deadline(r, r->reply_ms);
    for (size_t at = 0, got = 0; at < n && err == 0; at += got)
        err = client_receive(r, (char *)p + at, n - at, &got);
    return err;
}
