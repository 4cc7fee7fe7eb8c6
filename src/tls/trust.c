/* trust.c - whether new keys have withdrawn the trust on which an open session rests.
 *
 * A session is revoked if its peer lacks a name that is expected now, or if a CA was removed and
 * the peer's chain leads to none of the remaining CAs. So a renewal, an added CA and an unchanged
 * reload end no session, and verify no signature. Dates play no part, because an expiry is not a
 * decision of the operator.
 *
 * A resumed session of the client port lacks the peer's intermediate certificates. If the node
 * lacks them too, the removal of any CA revokes that session, and its client must reconnect.
 */
#include "session.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>

static bool has_authority(X509_STORE_CTX *lookup, const X509 *ca)
{
    STACK_OF(X509) *namesakes = X509_STORE_CTX_get1_certs(lookup, X509_get_subject_name(ca));
    bool has = false;
    for (int i = 0; i < sk_X509_num(namesakes); i++)
        has = has || X509_cmp(sk_X509_value(namesakes, i), ca) == 0;
    sk_X509_pop_free(namesakes, X509_free);
    return has;
}

/* A store keeps each CA that a handshake has read from tls-ca-cert-dir. */
static bool keeps_all_authorities(const SSL_CTX *before, const SSL_CTX *now)
{
    STACK_OF(X509) *all = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(before));
    X509_STORE_CTX *lookup = X509_STORE_CTX_new();
    bool keeps = all != NULL && lookup != NULL &&
                 X509_STORE_CTX_init(lookup, SSL_CTX_get_cert_store(now), NULL, NULL) == 1;
    for (int i = 0; keeps && i < sk_X509_num(all); i++)
        keeps = has_authority(lookup, sk_X509_value(all, i));
    X509_STORE_CTX_free(lookup);
    sk_X509_pop_free(all, X509_free);
    return keeps;
}

/* Returns an X509_V_* code. */
static int peer_error(const SSL *ssl, SSL_CTX *now)
{
    X509 *cert = SSL_get0_peer_certificate(ssl);
    if (cert == NULL || SSL_CTX_get_verify_mode(now) == SSL_VERIFY_NONE)
        return X509_V_OK;
    if (!tls_has_expected_name(now, cert))
        return X509_V_ERR_HOSTNAME_MISMATCH;
    if (keeps_all_authorities(SSL_get_SSL_CTX(ssl), now))
        return X509_V_OK;
    return tls_peer_error(now, cert, SSL_get_peer_cert_chain(ssl),
                          SSL_is_server(ssl) ? X509_PURPOSE_SSL_CLIENT : X509_PURPOSE_SSL_SERVER);
}

uint32_t hs_tls_replacements(const struct hs_tls *t)
{
    return atomic_load(&t->replacements_n);
}

bool hs_tls_is_revoked(struct hs_tls_session *s)
{
    struct hs_tls *t = s->opened_by;
    if (t == NULL || s->checked_n == hs_tls_replacements(t) || !SSL_is_init_finished(s->ssl))
        return false;
    hs_lock_take(t->lock);
    uint32_t replacements_n = hs_tls_replacements(t);
    SSL_CTX *now = t->keys->ctx[s->side];
    SSL_CTX_up_ref(now);
    hs_lock_release(t->lock);
    int error = peer_error(s->ssl, now);
    SSL_CTX_free(now);
    ERR_clear_error();
    if (error == X509_V_OK) {
        s->checked_n = replacements_n;
        return false;
    }
    snprintf(s->why, sizeof(s->why), "its certificate is no longer trusted: %s",
             X509_verify_cert_error_string(error));
    s->failed = true;
    return true;
}
