/* tls_int.h - what the files of the module share. */
#ifndef TLS_INT_H
#define TLS_INT_H

#include "hearsay/conf.h"
#include "hearsay/keyring.h"
#include "hearsay/sync.h"
#include "hearsay/tls.h"

#include <openssl/bio.h>
#include <openssl/ssl.h>

enum { TLS_SIDES = HS_TLS_BUS_OUT + 1 };

/* One context per side, so that a session of the client port, which may have
 * needed no certificate, can never be resumed on the bus. */
struct hs_tls_keys {
    SSL_CTX *ctx[TLS_SIDES];
    struct hs_conf conf; /* where they came from, to read the files again */
    uint64_t instead_of; /* whose successor they are, 0 for anybody's */
    int64_t start_s, end_s;
    char date_fault[HS_TLS_LOAD_WHY_LEN], role_fault[HS_TLS_LOAD_WHY_LEN];
    char warning[HS_TLS_WHY_LEN];
};

struct hs_tls {
    struct hs_lock *lock; /* of keys and refusals: held for a look, never across a read */
    struct hs_tls_keys *keys, *waiting; /* `waiting` is NULL unless newer keys were not valid */
    uint64_t adopted_n;                 /* keys so far: the number of the newest */
    _Atomic uint32_t replacements_n;    /* of `keys`; changes under the lock */
    /* The reviewing thread's own. */
    struct hs_tls_loader *loader;
    int64_t review_at;
    uint64_t reviewed; /* adopted_n when the running load began */
    struct hs_tls_refusal refusals[HS_TLS_REFUSALS_MAX];
    uint32_t refusals_n;
};

enum { TLS_SECRET_LEN = 32 };

/* Both fields are derived from a line of the key file. */
struct tls_key {
    uint32_t id; /* public; never 0 */
    uint8_t secret[TLS_SECRET_LEN];
};

struct tls_key_set {
    struct tls_key v[HS_KEYS_MAX];
    uint32_t n;
};

/* key_file.c */
bool tls_key_file_read(const char *path, struct tls_key_set *out, char *why, size_t why_n);

/* What a handshake with a shared key has shown so far. */
enum tls_key_outcome {
    TLS_KEY_UNDECIDED,
    TLS_KEY_USED,
    TLS_KEY_ABSENT, /* the peer's hello is valid, but offers no key */
    TLS_KEY_UNKNOWN,
    TLS_KEY_REFLECTED,
};

/* key_file.c: why a handshake with this outcome has found no common key. */
void tls_key_describe(enum tls_key_outcome outcome, uint32_t id, char why[HS_TLS_WHY_LEN]);

/* session.c, outcome.c. tls_session_open() takes over ssl, which may be NULL. A context with
 * application data belongs to a keyring. */
struct hs_tls_session *tls_session_open(SSL *ssl, bool is_client);
void tls_session_set_key(struct hs_tls_session *s, uint32_t id, enum tls_key_outcome outcome);
enum tls_key_outcome tls_session_outcome(const struct hs_tls_session *s);
/* The start of the ClientHello's random bytes, which both ends of a handshake know. */
uint64_t tls_handshake_id(const SSL *ssl);
/* Tells an outbound session where this process records a handshake that it got from itself. */
void tls_session_set_reflected(struct hs_tls_session *s, const _Atomic uint64_t *id);
uint32_t tls_session_key(const struct hs_tls_session *s); /* 0 for none */

/* outcome.c: adds the check of the names to ok, and notes whose certificate was refused. */
int tls_verified(int ok, X509_STORE_CTX *store);

/* names.c */
bool tls_has_name(X509 *cert, const char *name, size_t n);
bool tls_has_expected_name(const SSL_CTX *ctx, X509 *cert);

/* chain.c: the context must have its certificate and its authorities. */
/* The X509_V_* code that the context gives a peer, for an X509_PURPOSE_*, whatever the dates. */
int tls_peer_error(SSL_CTX *ctx, X509 *cert, STACK_OF(X509) * chain, int purpose);
/* The same for a peer that has the context's own certificate. */
int tls_chain_error(SSL_CTX *ctx, int purpose);
struct hs_tls_dates tls_leaf_dates(SSL_CTX *ctx);
bool tls_chain_has_expired_intermediate(SSL_CTX *ctx);
struct hs_tls_dates tls_chain_dates(SSL_CTX *ctx);

/* roles.c: sets k->role_fault if peers would refuse the certificates of these loaded keys. */
void tls_check_roles(struct hs_tls_keys *k);

/* cost.c: runs a handshake between two new sessions in memory. False if either is NULL. */
bool tls_shake(struct hs_tls_session *client, struct hs_tls_session *server);

/* warnings.c: each may set the one warning of these keys; the last one stays. */
void tls_warn_permissions(struct hs_tls_keys *k, const char *directive, const char *file);
void tls_warn_authorities(struct hs_tls_keys *k, const struct hs_conf *c);

/* keyring.c. A keyring whose only key is all zeros, for measurements. NULL: no memory. */
struct hs_keyring *tls_keyring_of_one(void);

#endif
