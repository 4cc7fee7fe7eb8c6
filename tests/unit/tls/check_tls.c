/* TLS between two buffers: whatever the pieces it arrives in, and whoever is at the other end. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "tls_ends.h"

static const size_t steps[] = {1, 2, 5, 6, 17, 1000, 4096};

TEST(bytes_arrive_whatever_the_pieces, .loops = ROWS(steps))
{
    static uint8_t text[100000];
    for (size_t i = 0; i < sizeof(text); i++)
        text[i] = (uint8_t)(i * 7 + i / 256);
    open_ends(tls, tls);
    shake(steps[_i]);
    ck_assert_int_eq(a.state, HS_TLS_OK);
    ck_assert_int_eq(b.state, HS_TLS_OK);
    ck_assert(hs_tls_write(b.s, (const uint8_t *)"hello", 5));
    for (size_t at = 0; at < sizeof(text); at += HS_TLS_RECORD_MAX) {
        size_t n = sizeof(text) - at < HS_TLS_RECORD_MAX ? sizeof(text) - at : HS_TLS_RECORD_MAX;
        ck_assert(hs_tls_write(a.s, text + at, n));
    }
    run(steps[_i]);
    ck_assert_uint_eq(a.got_n, 5);
    ck_assert_uint_eq(b.got_n, sizeof(text));
    ck_assert_mem_eq(b.got, text, sizeof(text));
    ck_assert_uint_eq(hs_tls_pending(a.s) + hs_tls_pending(b.s), 0);
    close_ends();
}

TEST(a_goodbye_is_told_from_a_failure)
{
    open_ends(tls, tls);
    shake_well();
    ck_assert(hs_tls_write(a.s, (const uint8_t *)"last", 4));
    hs_tls_goodbye(a.s);
    hs_tls_goodbye(a.s);
    run(3);
    ck_assert_uint_eq(b.got_n, 4);
    ck_assert_int_eq(b.state, HS_TLS_CLOSED);
    close_ends();
}

TEST(a_handshake_that_stops_anywhere_only_waits)
{
    for (size_t stop = 0; stop < 400; stop += 13) {
        open_ends(tls, tls);
        take(&a, NULL, 0);
        size_t n;
        const uint8_t *p = hs_tls_flight(a.s, &n);
        take(&b, p, stop < n - 1 ? stop : n - 1);
        ck_assert_int_eq(b.state, HS_TLS_MORE);
        close_ends();
    }
}

static const struct {
    const char *bytes, *why;
} not_tls[] = {
    {"PING\r\nPING\r\nPING\r\n", "the peer does not speak TLS"},
    {"RCmb\0\0\x08\xb8\0\1\0\0\0\0\0\0\0\0", "the peer does not speak TLS"},
    {"GET / HTTP/1.0\r\n\r\n", "the peer does not speak TLS"},
    {"\x16\x03\x01\xff\xff\x01\x02\x03", ""},
    {"\x16\x03\x01\x00\x05\x01\xff\xff\xff\xff", ""},
    {"\x15\x03\x01\x00\x02\x02\x28", ""},
};

TEST(what_is_no_tls_fails_with_a_reason_and_stays_failed, .loops = ROWS(not_tls))
{
    size_t used;
    open_ends(tls, tls);
    take(&b, (const uint8_t *)not_tls[_i].bytes, 18);
    ck_assert_int_eq(b.state, HS_TLS_FAILED);
    ck_assert_msg(strstr(hs_tls_why(b.s), not_tls[_i].why) != NULL, "%s", hs_tls_why(b.s));
    ck_assert_uint_gt(strlen(hs_tls_why(b.s)), 5);
    ck_assert_int_eq(hs_tls_handshake(b.s, (const uint8_t *)"x", 1, &used), HS_TLS_FAILED);
    ck_assert(!hs_tls_write(b.s, (const uint8_t *)"x", 1));
    ck_assert_uint_eq(ERR_peek_error(), 0);
    close_ends();
}

TEST(a_changed_byte_is_noticed_and_none_of_it_is_passed_on)
{
    for (size_t at = 0; at < 40; at++) {
        uint8_t record[64];
        size_t n;
        open_ends(tls, tls);
        shake_well();
        ck_assert(hs_tls_write(a.s, (const uint8_t *)"transfer ten", 12));
        const uint8_t *p = hs_tls_flight(a.s, &n);
        ck_assert_uint_le(n, sizeof(record));
        memcpy(record, p, n);
        record[at % n] ^= 0x40;
        take(&b, record, n);
        ck_assert_uint_eq(b.got_n, 0);
        close_ends();
    }
}

static const struct {
    const char *dials, *dials_ca, *answers_why, *dials_why;
} strangers[] = {
    {"stranger", "ca", "unable to get local issuer certificate", ""},
    {"node", "ca2",
     "the peer refuses: tlsv1 alert unknown ca: it does not trust the certificate authority",
     "in certificate chain"},
};

TEST(a_certificate_of_another_authority_is_refused_with_the_reason, .loops = ROWS(strangers))
{
    char file[32];
    struct hs_conf other = conf;
    other.tls_cluster = false; /* or the node would refuse its own certificate */
    use(&other, strangers[_i].dials);
    snprintf(file, sizeof(file), "%s.crt", strangers[_i].dials_ca);
    path_to(other.tls_ca_cert_file, file);
    struct hs_tls *t = with_keys(&other);
    open_ends(t, tls);
    shake(4096);
    ck_assert(a.state == HS_TLS_FAILED || b.state == HS_TLS_FAILED);
    ck_assert_msg(strstr(hs_tls_why(b.s), strangers[_i].answers_why) != NULL, "%s",
                  hs_tls_why(b.s));
    ck_assert_msg(strstr(hs_tls_why(a.s), strangers[_i].dials_why) != NULL, "%s", hs_tls_why(a.s));
    close_ends();
    hs_tls_destroy(t);
}

/* A client of OpenSSL's own: it may have no certificate, or one that has ended,
 * or a session to resume, which our sessions cannot. */
static SSL *raw_client(SSL_CTX *ctx, SSL_SESSION *resume)
{
    SSL *ssl = SSL_new(ctx);
    SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_connect_state(ssl);
    if (resume != NULL)
        SSL_set_session(ssl, resume);
    return ssl;
}

static void raw_shake(SSL *ssl, struct end *server)
{
    uint8_t bytes[16384];
    char plain[16];
    for (int i = 0; i < 20; i++) {
        ERR_clear_error();
        if (SSL_is_init_finished(ssl))
            SSL_read(ssl, plain, sizeof(plain)); /* tickets, alerts */
        else
            SSL_do_handshake(ssl);
        int n = BIO_read(SSL_get_wbio(ssl), bytes, sizeof(bytes));
        if (n > 0)
            take(server, bytes, (size_t)n);
        size_t out_n;
        const uint8_t *out = hs_tls_flight(server->s, &out_n);
        if (out != NULL) {
            BIO_write(SSL_get_rbio(ssl), out, (int)out_n);
            hs_tls_sent(server->s, out_n);
        }
    }
    ERR_clear_error();
}

static enum hs_tls_result raw_try(struct hs_tls *t, enum hs_tls_side side, const char *name)
{
    char file[HS_PATH_MAX];
    char with[32];
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    if (name != NULL) {
        snprintf(with, sizeof(with), "%s.crt", name);
        path_to(file, with);
        ck_assert_int_eq(SSL_CTX_use_certificate_file(ctx, file, SSL_FILETYPE_PEM), 1);
        snprintf(with, sizeof(with), "%s.key", name);
        path_to(file, with);
        ck_assert_int_eq(SSL_CTX_use_PrivateKey_file(ctx, file, SSL_FILETYPE_PEM), 1);
    }
    SSL *ssl = raw_client(ctx, NULL);
    a = (struct end){.s = NULL};
    b = (struct end){.s = hs_tls_open(t, side), .state = HS_TLS_MORE};
    raw_shake(ssl, &b);
    SSL_free(ssl);
    SSL_CTX_free(ctx);
    return b.state;
}

static const struct {
    enum hs_tls_side side;
    enum hs_tls_auth auth;
    const char *name, *why; /* NULL: welcome */
} callers[] = {
    {HS_TLS_BUS_IN, HS_TLS_AUTH_NO, "node", NULL},
    {HS_TLS_BUS_IN, HS_TLS_AUTH_NO, NULL, "peer did not return a certificate"},
    {HS_TLS_BUS_IN, HS_TLS_AUTH_NO, "expired", "certificate has expired"},
    {HS_TLS_BUS_IN, HS_TLS_AUTH_NO, "future", "certificate is not yet valid"},
    {HS_TLS_CLIENT_PORT, HS_TLS_AUTH_YES, "two", NULL},
    {HS_TLS_CLIENT_PORT, HS_TLS_AUTH_YES, NULL, "peer did not return a certificate"},
    {HS_TLS_CLIENT_PORT, HS_TLS_AUTH_OPTIONAL, NULL, NULL},
    {HS_TLS_CLIENT_PORT, HS_TLS_AUTH_OPTIONAL, "expired", "/CN=expired is refused: certificate"},
    {HS_TLS_CLIENT_PORT, HS_TLS_AUTH_OPTIONAL, "stranger", "is refused"},
    {HS_TLS_CLIENT_PORT, HS_TLS_AUTH_NO, NULL, NULL},
};

TEST(who_is_let_in_depends_on_the_port_and_the_directive, .loops = ROWS(callers))
{
    conf.tls_auth_clients = callers[_i].auth;
    struct hs_tls *t = with_keys(&conf);
    enum hs_tls_result result = raw_try(t, callers[_i].side, callers[_i].name);
    ck_assert_msg(result == (callers[_i].why == NULL ? HS_TLS_OK : HS_TLS_FAILED), "%s",
                  hs_tls_why(b.s));
    if (callers[_i].why != NULL)
        ck_assert_msg(strstr(hs_tls_why(b.s), callers[_i].why) != NULL, "%s", hs_tls_why(b.s));
    hs_tls_close(b.s);
    hs_tls_destroy(t);
}

TEST(a_session_of_the_client_port_opens_no_bus_link)
{
    conf.tls_auth_clients = HS_TLS_AUTH_OPTIONAL;
    conf.tls_session_caching = true;
    conf.tls_session_cache_timeout = 300;
    struct hs_tls *t = with_keys(&conf);
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    SSL *ssl = raw_client(ctx, NULL);
    b = (struct end){.s = hs_tls_open(t, HS_TLS_CLIENT_PORT), .state = HS_TLS_MORE};
    raw_shake(ssl, &b);
    SSL_SESSION *session = SSL_get1_session(ssl);
    ck_assert(SSL_SESSION_is_resumable(session));
    SSL_set_shutdown(ssl, SSL_SENT_SHUTDOWN); /* or else it would be forgotten */
    SSL_free(ssl);
    hs_tls_close(b.s);

    static const enum hs_tls_side sides[] = {HS_TLS_CLIENT_PORT, HS_TLS_BUS_IN};
    static const enum hs_tls_result results[] = {HS_TLS_OK, HS_TLS_FAILED};
    for (int i = 0; i < 2; i++) {
        ssl = raw_client(ctx, session);
        b = (struct end){.s = hs_tls_open(t, sides[i]), .state = HS_TLS_MORE};
        raw_shake(ssl, &b);
        ck_assert_int_eq(b.state, results[i]);
        ck_assert_int_eq(SSL_session_reused(ssl), i == 0);
        SSL_set_shutdown(ssl, SSL_SENT_SHUTDOWN);
        SSL_free(ssl);
        hs_tls_close(b.s);
    }
    SSL_SESSION_free(session);
    SSL_CTX_free(ctx);
    hs_tls_destroy(t);
}

TEST(what_nobody_takes_is_bounded)
{
    static const uint8_t record[HS_TLS_RECORD_MAX];
    size_t n = 0;
    open_ends(tls, tls);
    shake_well();
    while (hs_tls_write(a.s, record, sizeof(record)))
        ck_assert_uint_le(++n, HS_TLS_OUT_MAX / HS_TLS_RECORD_MAX);
    ck_assert_uint_ge(n, HS_TLS_OUT_MAX / HS_TLS_RECORD_MAX - 2);
    ck_assert_uint_le(hs_tls_pending(a.s), HS_TLS_OUT_MAX);
    close_ends();
}

TEST(a_peers_certificate_has_a_name)
{
    open_ends(tls, tls);
    shake_well();
    ck_assert(hs_tls_peer_is(b.s, "node", 4));
    ck_assert(!hs_tls_peer_is(b.s, "node", 3));
    ck_assert(!hs_tls_peer_is(b.s, "other", 5));
    close_ends();
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
