/* check_tls_keyring.c - shared keys: the file, and handshakes with friends and with strangers. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "tls_int.h"

#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

static char old[HS_KEY_TEXT_LEN], fresh[HS_KEY_TEXT_LEN], why[1024];
static struct hs_keyring *a, *b;
static struct hs_tls_session *client, *server;

static bool load_bytes(struct hs_keyring *k, const char *text, size_t n)
{
    char path[64];
    int fd = memfd_create("keys", 0);
    ck_assert_int_eq(write(fd, text, n), (ssize_t)n);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    bool ok = hs_keyring_load(k, path, why, sizeof(why));
    close(fd);
    return ok;
}

static bool load(struct hs_keyring *k, const char *first, const char *second)
{
    char text[1024];
    return load_bytes(k, text, (size_t)snprintf(text, sizeof(text), "%s\n%s", first, second));
}

static void setup(void)
{
    a = hs_keyring_create();
    b = hs_keyring_create();
    ck_assert(hs_key_generate(old) && hs_key_generate(fresh));
    ck_assert(load(a, old, "") && load(b, old, ""));
}

static void teardown(void)
{
    hs_tls_close(client);
    hs_tls_close(server);
    hs_keyring_destroy(a);
    hs_keyring_destroy(b);
}

static enum hs_tls_result deliver(struct hs_tls_session *from, struct hs_tls_session *to)
{
    size_t n, used;
    const uint8_t *flight = hs_tls_flight(from, &n);
    enum hs_tls_result result = hs_tls_handshake(to, flight, n, &used);
    hs_tls_sent(from, used);
    return result;
}

/* Returns how many of the two ends have finished the handshake. */
static int shake(struct hs_tls_session *new_client, struct hs_tls_session *new_server)
{
    int finished_n = 0;
    hs_tls_close(client);
    hs_tls_close(server);
    client = new_client;
    server = new_server;
    for (int i = 0; i < 4; i++) {
        finished_n = deliver(server, client) == HS_TLS_OK;
        finished_n += deliver(client, server) == HS_TLS_OK;
    }
    return finished_n;
}

static int connect_to(struct hs_keyring *from, struct hs_keyring *to)
{
    return shake(hs_keyring_open(from, true), hs_keyring_open(to, false));
}

TEST(the_first_key_connects_and_all_keys_are_accepted)
{
    ck_assert(load(a, fresh, old));
    ck_assert_int_eq(connect_to(b, a), 2);
    ck_assert_int_eq(connect_to(a, b), 0);
    ck_assert_ptr_nonnull(strstr(hs_tls_why(server), "not in this node's cluster-key-file"));
    ck_assert_ptr_nonnull(strstr(hs_tls_why(client), "does not have the key"));
}

TEST(a_handshake_has_forward_secrecy_and_leaves_no_ticket)
{
    SSL *ssl = SSL_new(hs_keyring_probe(a));
    ck_assert_int_eq(shake(tls_session_open(ssl, true), hs_keyring_open(b, false)), 2);
    ck_assert_int_ne(SSL_get_negotiated_group(ssl), NID_undef);
    ck_assert_str_eq(SSL_get_cipher_name(ssl), "TLS_AES_128_GCM_SHA256");
    ck_assert_uint_eq(hs_tls_pending(server), 0);
}

TEST(a_reflected_link_fails_but_a_probe_reaches_its_own_process)
{
    ck_assert_int_eq(connect_to(a, a), 0);
    ck_assert_ptr_nonnull(strstr(hs_tls_why(server), "itself"));
    ck_assert_int_eq(
        shake(hs_tls_open_client(hs_keyring_probe(a), NULL, NULL), hs_keyring_open(a, false)), 2);
}

static SSL_CTX *context_with_certificate(void)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_method());
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *cert = X509_new();
    X509_gmtime_adj(X509_getm_notBefore(cert), 0);
    X509_gmtime_adj(X509_getm_notAfter(cert), 3600);
    ck_assert(X509_set_pubkey(cert, key) == 1 && X509_sign(cert, key, EVP_sha256()) > 0);
    ck_assert(SSL_CTX_use_certificate(ctx, cert) == 1 && SSL_CTX_use_PrivateKey(ctx, key) == 1);
    X509_free(cert);
    EVP_PKEY_free(key);
    return ctx;
}

TEST(a_certificate_never_replaces_the_key)
{
    SSL_CTX *ctx = context_with_certificate();
    ck_assert_int_eq(
        shake(hs_tls_open_client(ctx, NULL, NULL), tls_session_open(SSL_new(ctx), false)), 2);
    ck_assert_int_eq(shake(hs_keyring_open(a, true), tls_session_open(SSL_new(ctx), false)), 0);
    ck_assert_int_eq(shake(hs_tls_open_client(ctx, NULL, NULL), hs_keyring_open(a, false)), 0);
    SSL *trusting = SSL_new(hs_keyring_probe(a));
    SSL_set_verify(trusting, SSL_VERIFY_NONE, NULL);
    shake(tls_session_open(trusting, true), tls_session_open(SSL_new(ctx), false));
    ck_assert(!hs_tls_write(client, (const uint8_t *)"x", 1));
    SSL_CTX_free(ctx);
}

static int offer_public_id(SSL *ssl, const EVP_MD *digest, const uint8_t **identity, size_t *n,
                           SSL_SESSION **session)
{
    static uint8_t offered[20];
    (void)digest;
    hs_put32(offered, hs_keyring_ids(a).v[0]);
    *identity = offered;
    *n = sizeof(offered);
    *session = SSL_SESSION_new();
    return SSL_SESSION_set1_master_key(*session, (const uint8_t[TLS_SECRET_LEN]){0},
                                       TLS_SECRET_LEN) &&
           SSL_SESSION_set_cipher(*session, SSL_CIPHER_find(ssl, (const uint8_t[]){0x13, 1})) &&
           SSL_SESSION_set_protocol_version(*session, TLS1_3_VERSION);
}

TEST(the_public_id_without_the_secret_is_refused)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    SSL_CTX_set_psk_use_session_callback(ctx, offer_public_id);
    ck_assert_int_eq(shake(hs_tls_open_client(ctx, NULL, NULL), hs_keyring_open(a, false)), 0);
    ck_assert_uint_eq(tls_session_key(server), hs_keyring_ids(a).v[0]);
    SSL_CTX_free(ctx);
}

TEST(only_the_removal_of_its_key_revokes_a_session)
{
    ck_assert_int_eq(connect_to(a, b), 2);
    ck_assert(load(b, fresh, old) && !hs_keyring_is_revoked(b, server));
    ck_assert_uint_eq(hs_keyring_removals(b), 0);
    ck_assert(load(b, fresh, "") && hs_keyring_is_revoked(b, server));
    ck_assert_uint_eq(hs_keyring_removals(b), 1);
}

TEST(a_damaged_file_is_refused_and_the_keys_stay)
{
    char many[(HS_KEYS_MAX + 1) * HS_KEY_TEXT_LEN], key[HS_KEY_TEXT_LEN];
    size_t n = 0;
    old[40] = old[40] == '0' ? '1' : '0';
    ck_assert(!load(a, fresh, old) && strstr(why, ":2: ") != NULL && strstr(why, old + 17) == NULL);
    ck_assert(!load(a, "a password", "") && strstr(why, ":1: ") != NULL);
    ck_assert(!load(a, "# nothing", "") && strstr(why, "has no key") != NULL);
    ck_assert(!hs_keyring_load(a, "/", why, sizeof(why)) && strstr(why, "regular") != NULL);
    for (int i = 0; i <= HS_KEYS_MAX && hs_key_generate(key); i++)
        n += (size_t)snprintf(many + n, sizeof(many) - n, "%s\n", key);
    ck_assert(!load_bytes(a, many, n) && strstr(why, ":9: there are more than 8") != NULL);
    ck_assert_int_eq(connect_to(a, b), 2);
}

TEST(a_file_works_however_it_was_saved)
{
    char text[512], wide[512] = "\xff\xfe";
    int n = snprintf(text, sizeof(text), "\xef\xbb\xbf# keys\r\n\r\n %s # new\r\t%s", fresh, old);
    ck_assert(load_bytes(a, text, (size_t)n));
    for (size_t i = 0; fresh[i] != '\0'; i++)
        wide[2 + 2 * i] = fresh[i];
    ck_assert(load_bytes(b, wide, 2 + 2 * strlen(fresh)));
    ck_assert_int_eq(connect_to(a, b), 2);
}

FIXTURE(.setup = setup, .teardown = teardown);
