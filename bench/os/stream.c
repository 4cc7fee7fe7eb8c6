/* stream.c - reads and writes a non-blocking socket, with or without TLS.
 *
 * The sessions use the context of src/client, so that the TLS options mean what they mean to
 * hearsayctl and redis-cli, on the client port and in both directions of the bus.
 */
#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "hearsay/keyring.h"
#include "sys.h"

enum { RECORD_MAX = SSL3_RT_MAX_PLAIN_LENGTH };

bool stream_start_tls(struct stream *s, SSL_CTX *tls, bool is_server)
{
    s->ssl = SSL_new(tls);
    if (s->ssl == NULL || SSL_set_fd(s->ssl, s->fd) != 1)
        return false;
    SSL_set_mode(s->ssl, SSL_MODE_RELEASE_BUFFERS); /* most links are idle */
    if (!is_server) {
        SSL_set_connect_state(s->ssl);
        return true;
    }
    if (SSL_set_ssl_method(s->ssl, TLS_server_method()) != 1)
        return false;
    SSL_set_num_tickets(s->ssl, 0);
    SSL_set_accept_state(s->ssl);
    return true;
}

bool stream_start_keyed(struct stream *s, struct hs_keyring *keyring, bool is_server)
{
    s->key_session = hs_keyring_open(keyring, !is_server);
    s->ssl = s->key_session != NULL ? hs_tls_release(s->key_session, s->fd) : NULL;
    /* The keyring's callbacks still need the session during the handshake. */
    return s->ssl != NULL && SSL_set_app_data(s->ssl, s->key_session) == 1;
}

int stream_handshake(struct stream *s)
{
    if (s->ssl == NULL)
        return 0;
    ERR_clear_error();
    switch (SSL_get_error(s->ssl, SSL_do_handshake(s->ssl))) {
    case SSL_ERROR_NONE:
        return 0;
    case SSL_ERROR_WANT_READ:
        return EPOLLIN;
    case SSL_ERROR_WANT_WRITE:
        return EPOLLOUT;
    default:
        return -1;
    }
}

static ssize_t tls_error(const struct stream *s, int result)
{
    int code = SSL_get_error(s->ssl, result);

    return code == SSL_ERROR_WANT_READ || code == SSL_ERROR_WANT_WRITE ? -EAGAIN : -ECONNRESET;
}

static ssize_t socket_result(ssize_t n)
{
    return n >= 0 ? n : errno == EINTR ? -EAGAIN : -errno;
}

ssize_t stream_read(struct stream *s, void *buf, size_t n)
{
    size_t got = 0;

    if (s->ssl == NULL)
        return socket_result(recv(s->fd, buf, n, MSG_DONTWAIT));
    /* Only whole records are read. epoll would not report the rest of a record. */
    while (n - got >= RECORD_MAX) {
        ERR_clear_error();
        int result = SSL_read(s->ssl, (char *)buf + got, RECORD_MAX);
        if (result <= 0)
            return got > 0 ? (ssize_t)got : tls_error(s, result);
        got += (size_t)result;
    }
    return (ssize_t)got;
}

ssize_t stream_write(struct stream *s, struct iovec *iov, size_t iov_n)
{
    struct msghdr msg = {.msg_iov = iov, .msg_iovlen = iov_n};
    char record[RECORD_MAX];
    size_t len = 0;

    if (s->ssl == NULL)
        return socket_result(sendmsg(s->fd, &msg, MSG_NOSIGNAL | MSG_DONTWAIT));
    for (size_t i = 0; i < iov_n && len < RECORD_MAX; i++) {
        size_t part = iov[i].iov_len < RECORD_MAX - len ? iov[i].iov_len : RECORD_MAX - len;
        memcpy(record + len, iov[i].iov_base, part);
        len += part;
    }
    SSL_set_mode(s->ssl, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    ERR_clear_error();
    int result = SSL_write(s->ssl, record, (int)len);
    return result > 0 ? result : tls_error(s, result);
}

const char *stream_error(ssize_t result)
{
    return result == 0 ? "the server closed the connection" : strerror((int)-result);
}

void stream_close(struct stream *s)
{
    SSL_free(s->ssl);
    hs_tls_close(s->key_session);
    if (s->fd >= 0)
        close(s->fd);
    *s = (struct stream){.fd = -1};
}
