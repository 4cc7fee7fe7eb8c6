/* session.c - one connection's TLS, between two buffers instead of a socket.
 *
 * OpenSSL reads through a BIO from the bytes of the call it is in, so nothing
 * that arrives is copied before it is decrypted, and writes into `out`. What is
 * being sent lies in `fly`, untouched, while `out` goes on collecting.
 *
 * Every call begins with an empty error queue: it belongs to the thread, and
 * what another connection left in it would be read as this one's failure.
 */
#include "session.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

enum {
    OUT_FIRST = 4096,     /* holds a handshake or a few small frames */
    OUT_BULK = 96 * 1024, /* holds a whole send, so bulk output is not copied as it grows */
};

/* ---- what OpenSSL takes for a socket ---- */

static int bio_read(BIO *b, char *to, size_t n, size_t *got)
{
    struct hs_tls_session *s = BIO_get_data(b);
    BIO_clear_retry_flags(b);
    if (s->in_n == 0) {
        BIO_set_retry_read(b);
        return 0;
    }
    *got = n < s->in_n ? n : s->in_n;
    memcpy(to, s->in, *got);
    s->in += *got;
    s->in_n -= *got;
    return 1;
}

static bool grow(struct buffer *b, size_t need)
{
    size_t cap = need <= OUT_FIRST ? OUT_FIRST : OUT_BULK;
    while (cap < need)
        cap *= 2;
    uint8_t *larger = hs_alloc_raw(cap);
    if (larger == NULL)
        return false;
    if (b->len > 0)
        memcpy(larger, b->bytes, b->len);
    hs_free(b->bytes);
    b->bytes = larger;
    b->cap = cap;
    return true;
}

static int bio_write(BIO *b, const char *from, size_t n, size_t *put)
{
    struct hs_tls_session *s = BIO_get_data(b);
    struct buffer *out = &s->out;
    BIO_clear_retry_flags(b);
    if (n > HS_TLS_OUT_MAX - out->len || (out->len + n > out->cap && !grow(out, out->len + n)))
        return 0;
    memcpy(out->bytes + out->len, from, n);
    out->len += n;
    *put = n;
    return 1;
}

static long bio_ctrl(BIO *b, int cmd, long number, void *p)
{
    (void)b, (void)number, (void)p;
    return cmd == BIO_CTRL_FLUSH;
}

static int bio_create(BIO *b)
{
    BIO_set_init(b, 1);
    return 1;
}

static BIO_METHOD *bio_method; /* NULL: out of memory */

static void create_bio_method(void)
{
    bio_method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "hearsay buffers");
    if (bio_method == NULL)
        return;
    BIO_meth_set_read_ex(bio_method, bio_read);
    BIO_meth_set_write_ex(bio_method, bio_write);
    BIO_meth_set_ctrl(bio_method, bio_ctrl);
    BIO_meth_set_create(bio_method, bio_create);
}

/* ---- a session's life ---- */

struct hs_tls_session *tls_session_open(SSL *ssl, bool is_client)
{
    static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;
    CRYPTO_THREAD_run_once(&once, create_bio_method);
    struct hs_tls_session *s = ssl != NULL && bio_method != NULL ? hs_alloc(sizeof(*s)) : NULL;
    BIO *bio = s == NULL ? NULL : BIO_new(bio_method);
    if (bio == NULL) {
        SSL_free(ssl);
        hs_free(s);
        ERR_clear_error();
        return NULL;
    }
    s->ssl = ssl;
    BIO_set_data(bio, s);
    SSL_set_bio(ssl, bio, bio);
    SSL_set_app_data(ssl, s);
    if (is_client)
        SSL_set_connect_state(ssl);
    else
        SSL_set_accept_state(ssl);
    return s;
}

/* The context's reference outlives a swap of the keys. */
struct hs_tls_session *hs_tls_open(struct hs_tls *t, enum hs_tls_side side)
{
    hs_lock_take(t->lock);
    SSL *ssl = t->keys == NULL ? NULL : SSL_new(t->keys->ctx[side]);
    uint32_t replacements_n = hs_tls_replacements(t);
    hs_lock_release(t->lock);
    struct hs_tls_session *s = tls_session_open(ssl, side == HS_TLS_BUS_OUT);
    if (s != NULL) {
        s->opened_by = t;
        s->side = side;
        s->checked_n = replacements_n;
    }
    return s;
}

struct hs_tls_session *hs_tls_open_client(SSL_CTX *ctx, const char *sni, const char *peer_name)
{
    SSL *ssl = SSL_new(ctx);
    if (ssl != NULL)
        SSL_set_verify(ssl, SSL_CTX_get_verify_mode(ctx), tls_verified);
    if (ssl != NULL && sni != NULL)
        SSL_set_tlsext_host_name(ssl, sni);
    struct hs_tls_session *s = tls_session_open(ssl, true);
    if (s != NULL)
        s->peer_name = peer_name;
    return s;
}

SSL *hs_tls_release(struct hs_tls_session *s, int fd)
{
    SSL *ssl = s->ssl;
    HS_ASSERT(hs_tls_pending(s) == 0);
    if (SSL_set_fd(ssl, fd) != 1)
        return NULL;
    SSL_set_app_data(ssl, NULL);
    s->ssl = NULL;
    return ssl;
}

void hs_tls_close(struct hs_tls_session *s)
{
    if (s == NULL)
        return;
    SSL_free(s->ssl);
    hs_free(s->out.bytes);
    hs_free(s->fly.bytes);
    hs_free(s);
}

static enum hs_tls_result result(struct hs_tls_session *s, int rc)
{
    switch (SSL_get_error(s->ssl, rc)) {
    case SSL_ERROR_WANT_READ:
        return HS_TLS_MORE;
    case SSL_ERROR_ZERO_RETURN:
        return HS_TLS_CLOSED;
    default:
        tls_explain(s);
        s->failed = true;
        ERR_clear_error();
        return HS_TLS_FAILED;
    }
}

/* ERR_clear_error() resets all 16 entries of the queue, even if the queue is empty. */
static void clear_errors(void)
{
    if (ERR_peek_error() != 0)
        ERR_clear_error();
}

static enum hs_tls_result already_failed(size_t *used)
{
    *used = 0;
    return HS_TLS_FAILED;
}

/* ---- bytes ---- */

enum hs_tls_result hs_tls_handshake(struct hs_tls_session *s, const uint8_t *in, size_t n,
                                    size_t *used)
{
    if (s->failed)
        return already_failed(used);
    ERR_clear_error();
    s->in = in;
    s->in_n = n;
    int rc = SSL_do_handshake(s->ssl);
    *used = n - s->in_n;
    s->in_n = 0;
    if (rc == 1 && tls_needs_key(s) && SSL_session_reused(s->ssl) != 1) {
        tls_key_describe(s->key_outcome, s->key_id, s->why);
        s->failed = true;
        return HS_TLS_FAILED;
    }
    return rc == 1 ? HS_TLS_OK : result(s, rc);
}

enum hs_tls_result hs_tls_read(struct hs_tls_session *s, const uint8_t *in, size_t n, size_t *used,
                               uint8_t *out, size_t out_n, size_t *got)
{
    *got = 0;
    if (s->failed)
        return already_failed(used);
    clear_errors();
    s->in = in;
    s->in_n = n;
    int rc = SSL_read_ex(s->ssl, out, out_n, got);
    *used = n - s->in_n;
    s->in_n = 0;
    return rc == 1 ? HS_TLS_OK : result(s, rc);
}

bool hs_tls_write(struct hs_tls_session *s, const uint8_t *p, size_t n)
{
    size_t done = 0;
    HS_ASSERT(n <= HS_TLS_RECORD_MAX);
    if (s->failed || n == 0)
        return !s->failed;
    clear_errors();
    int rc = SSL_write_ex(s->ssl, p, n, &done);
    if (rc == 1) {
        HS_ASSERT(done == n); /* no partial writes: the sink takes all or fails */
        return true;
    }
    result(s, rc);
    s->failed = true;
    return false;
}

void hs_tls_reserve(struct hs_tls_session *s, size_t n)
{
    if (n > s->out.cap)
        grow(&s->out, n);
}

void hs_tls_goodbye(struct hs_tls_session *s)
{
    if (s->ssl == NULL || s->failed || s->said_goodbye || !SSL_is_init_finished(s->ssl))
        return;
    s->said_goodbye = true;
    ERR_clear_error();
    SSL_shutdown(s->ssl);
    ERR_clear_error();
}

size_t hs_tls_pending(const struct hs_tls_session *s)
{
    return s->out.len + s->fly.len - s->fly_off;
}

static void release(struct buffer *b)
{
    hs_free(b->bytes);
    *b = (struct buffer){0};
}

const uint8_t *hs_tls_flight(struct hs_tls_session *s, size_t *n)
{
    if (s->fly.len == 0) {
        release(&s->fly);
        s->fly = s->out;
        s->out = (struct buffer){0};
    }
    *n = s->fly.len - s->fly_off;
    return *n > 0 ? s->fly.bytes + s->fly_off : NULL;
}

void hs_tls_sent(struct hs_tls_session *s, size_t n)
{
    s->fly_off += n;
    HS_ASSERT(s->fly_off <= s->fly.len);
    if (s->fly_off == s->fly.len) {
        release(&s->fly);
        s->fly_off = 0;
    }
}

const char *hs_tls_why(const struct hs_tls_session *s)
{
    return s->why;
}

bool hs_tls_peer_is(const struct hs_tls_session *s, const char *name, size_t n)
{
    X509 *cert = SSL_get0_peer_certificate(s->ssl);
    return cert != NULL && SSL_get_verify_result(s->ssl) == X509_V_OK &&
           X509_check_host(cert, name, n,
                           X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT | X509_CHECK_FLAG_NO_WILDCARDS,
                           NULL) == 1;
}
