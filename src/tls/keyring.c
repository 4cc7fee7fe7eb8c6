/* keyring.c - TLS 1.3 with external pre-shared keys (docs/internals/fleet.md).
 *
 * The contexts have no certificate and trust none, so a handshake without a common key fails. They
 * issue no tickets, so a reused session can only be a shared key. OpenSSL's default of an
 * additional Diffie-Hellman exchange gives forward secrecy.
 */
#include "tls_int.h"

#include <openssl/rand.h>
#include <stdatomic.h>

/* The identity of a key on the wire: its ID, and a nonce of the connecting process. */
enum { ID_LEN = 4, NONCE_LEN = 16, IDENTITY_LEN = ID_LEN + NONCE_LEN };

enum context { INBOUND, OUTBOUND, PROBE, CONTEXTS };

struct hs_keyring {
    struct hs_lock *lock; /* of keys and nonce */
    struct tls_key_set keys;
    SSL_CTX *contexts[CONTEXTS];
    uint8_t nonce[NONCE_LEN];
    _Atomic uint32_t removals_n;
    _Atomic uint64_t reflected; /* tls_handshake_id() of the last handshake with this process */
};

static const struct tls_key *find(const struct tls_key_set *keys, uint32_t id)
{
    for (uint32_t i = 0; i < keys->n; i++)
        if (keys->v[i].id == id)
            return &keys->v[i];
    return NULL;
}

/* NULL if the keyring lacks the key, or without memory. */
static SSL_SESSION *session_of(struct hs_keyring *k, SSL *ssl, uint32_t id)
{
    static const uint8_t aes_128_gcm_sha256[] = {0x13, 0x01};
    SSL_SESSION *session = SSL_SESSION_new();
    hs_lock_take(k->lock);
    const struct tls_key *key = find(&k->keys, id);
    bool ok = session != NULL && key != NULL &&
              SSL_SESSION_set1_master_key(session, key->secret, sizeof(key->secret)) == 1;
    hs_lock_release(k->lock);
    if (ok && SSL_SESSION_set_cipher(session, SSL_CIPHER_find(ssl, aes_128_gcm_sha256)) == 1 &&
        SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1)
        return session;
    SSL_SESSION_free(session);
    return NULL;
}

/* OpenSSL calls this again after a HelloRetryRequest, and copies the identity at once. */
static int offer_key(SSL *ssl, const EVP_MD *digest, const uint8_t **identity, size_t *identity_n,
                     SSL_SESSION **session)
{
    static _Thread_local uint8_t offered[IDENTITY_LEN];
    struct hs_keyring *k = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
    struct hs_tls_session *s = SSL_get_app_data(ssl);
    uint32_t id = tls_session_key(s) != 0 ? tls_session_key(s) : hs_keyring_ids(k).v[0];
    (void)digest; /* all our cipher suites use SHA-256 */
    hs_put32(offered, id);
    hs_lock_take(k->lock);
    memcpy(offered + ID_LEN, k->nonce, NONCE_LEN);
    hs_lock_release(k->lock);
    if (SSL_get_SSL_CTX(ssl) == k->contexts[PROBE])
        memset(offered + ID_LEN, 0, NONCE_LEN);
    *identity = offered;
    *identity_n = sizeof(offered);
    *session = session_of(k, ssl, id);
    tls_session_set_key(s, id, TLS_KEY_USED);
    tls_session_set_reflected(s, &k->reflected);
    return *session != NULL;
}

/* Without the check of the nonce, anybody could pose as a peer by reflecting our own handshake. */
static int accept_key(SSL *ssl, const uint8_t *identity, size_t identity_n, SSL_SESSION **session)
{
    struct hs_keyring *k = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
    *session = NULL;
    if (identity_n != IDENTITY_LEN)
        return 1;
    hs_lock_take(k->lock);
    bool is_reflected = memcmp(identity + ID_LEN, k->nonce, NONCE_LEN) == 0;
    hs_lock_release(k->lock);
    if (is_reflected)
        atomic_store(&k->reflected, tls_handshake_id(ssl));
    else
        *session = session_of(k, ssl, hs_get32(identity));
    tls_session_set_key(SSL_get_app_data(ssl), hs_get32(identity),
                        is_reflected       ? TLS_KEY_REFLECTED
                        : *session == NULL ? TLS_KEY_UNKNOWN
                                           : TLS_KEY_USED);
    return 1;
}

/* OpenSSL calls this after it has read a ClientHello, with or without a server name. The alert lets
 * the peer tell a wrong key from any other failure. */
static int require_key(SSL *ssl, int *alert, void *unused)
{
    struct hs_tls_session *s = SSL_get_app_data(ssl);
    (void)unused;
    if (tls_session_outcome(s) == TLS_KEY_USED)
        return SSL_TLSEXT_ERR_NOACK;
    if (tls_session_outcome(s) == TLS_KEY_UNDECIDED)
        tls_session_set_key(s, 0, TLS_KEY_ABSENT);
    *alert = SSL_AD_UNKNOWN_PSK_IDENTITY;
    return SSL_TLSEXT_ERR_ALERT_FATAL;
}

/* The protocol version and the cipher suite override the system's openssl.cnf. */
static bool create_context(struct hs_keyring *k, enum context which)
{
    SSL_CTX *ctx = SSL_CTX_new(which == INBOUND ? TLS_server_method() : TLS_client_method());
    k->contexts[which] = ctx;
    if (ctx == NULL)
        return false;
    SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET);
    SSL_CTX_clear_options(ctx, SSL_OP_ALLOW_NO_DHE_KEX | SSL_OP_ENABLE_MIDDLEBOX_COMPAT |
                                   SSL_OP_NO_TLSv1_3);
    SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    if (which == INBOUND) {
        SSL_CTX_set_psk_find_session_callback(ctx, accept_key);
        SSL_CTX_set_tlsext_servername_callback(ctx, require_key);
    } else {
        SSL_CTX_set_psk_use_session_callback(ctx, offer_key);
    }
    static const uint8_t name[] = "hearsay bus";
    return SSL_CTX_set_app_data(ctx, k) == 1 && SSL_CTX_set_num_tickets(ctx, 0) == 1 &&
           (which != INBOUND || SSL_CTX_set_session_id_context(ctx, name, sizeof(name)) == 1) &&
           SSL_CTX_set_max_early_data(ctx, 0) == 1 &&
           SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION) == 1 &&
           SSL_CTX_set_max_proto_version(ctx, TLS1_3_VERSION) == 1 &&
           SSL_CTX_set_ciphersuites(ctx, "TLS_AES_128_GCM_SHA256") == 1;
}

struct hs_keyring *hs_keyring_create(void)
{
    struct hs_keyring *k = hs_alloc(sizeof(*k));
    if (k == NULL)
        return NULL;
    k->lock = hs_lock_create();
    if (k->lock != NULL && RAND_bytes(k->nonce, sizeof(k->nonce)) == 1 &&
        create_context(k, INBOUND) && create_context(k, OUTBOUND) && create_context(k, PROBE))
        return k;
    hs_keyring_destroy(k);
    return NULL;
}

/* A clone has a copy of OpenSSL's generator too. */
void hs_keyring_renew(struct hs_keyring *k, const void *unique, size_t n)
{
    uint8_t nonce[NONCE_LEN];
    RAND_add(unique, (int)n, 0);
    if (RAND_bytes(nonce, sizeof(nonce)) != 1)
        return;
    hs_lock_take(k->lock);
    memcpy(k->nonce, nonce, sizeof(nonce));
    hs_lock_release(k->lock);
}

struct hs_keyring *tls_keyring_of_one(void)
{
    struct hs_keyring *k = hs_keyring_create();
    if (k != NULL)
        k->keys = (struct tls_key_set){.n = 1, .v[0].id = 1};
    return k;
}

void hs_keyring_destroy(struct hs_keyring *k)
{
    if (k == NULL)
        return;
    for (int i = 0; i < CONTEXTS; i++)
        SSL_CTX_free(k->contexts[i]);
    hs_lock_destroy(k->lock);
    OPENSSL_cleanse(&k->keys, sizeof(k->keys));
    hs_free(k);
}

bool hs_keyring_load(struct hs_keyring *k, const char *path, char *why, size_t why_n)
{
    struct tls_key_set keys = {0};
    bool ok = tls_key_file_read(path, &keys, why, why_n), removes = false;
    if (ok) {
        hs_lock_take(k->lock);
        for (uint32_t i = 0; i < k->keys.n; i++)
            removes = removes || find(&keys, k->keys.v[i].id) == NULL;
        k->keys = keys;
        hs_lock_release(k->lock);
    }
    atomic_fetch_add(&k->removals_n, removes);
    OPENSSL_cleanse(&keys, sizeof(keys));
    return ok;
}

struct hs_key_ids hs_keyring_ids(struct hs_keyring *k)
{
    struct hs_key_ids ids = {0};
    hs_lock_take(k->lock);
    for (uint32_t i = 0; i < k->keys.n; i++)
        ids.v[i] = k->keys.v[i].id;
    hs_lock_release(k->lock);
    return ids;
}

struct hs_tls_session *hs_keyring_open(struct hs_keyring *k, bool is_outbound)
{
    return tls_session_open(SSL_new(k->contexts[is_outbound ? OUTBOUND : INBOUND]), is_outbound);
}

SSL_CTX *hs_keyring_probe(struct hs_keyring *k)
{
    return k->contexts[PROBE];
}

uint32_t hs_keyring_removals(const struct hs_keyring *k)
{
    return atomic_load(&k->removals_n);
}

bool hs_keyring_is_revoked(struct hs_keyring *k, const struct hs_tls_session *s)
{
    hs_lock_take(k->lock);
    bool is_revoked = tls_session_key(s) != 0 && find(&k->keys, tls_session_key(s)) == NULL;
    hs_lock_release(k->lock);
    return is_revoked;
}
