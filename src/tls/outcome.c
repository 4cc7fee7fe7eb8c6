/* outcome.c - which shared key a handshake has used, or why the session has failed. */
#include "session.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

/* ---- shared keys ---- */

void tls_session_set_key(struct hs_tls_session *s, uint32_t id, enum tls_key_outcome outcome)
{
    s->key_id = id;
    s->key_outcome = outcome;
}

uint64_t tls_handshake_id(const SSL *ssl)
{
    uint64_t id = 0;
    SSL_get_client_random(ssl, (uint8_t *)&id, sizeof(id));
    return id;
}

void tls_session_set_reflected(struct hs_tls_session *s, const _Atomic uint64_t *id)
{
    s->reflected = id;
}

enum tls_key_outcome tls_session_outcome(const struct hs_tls_session *s)
{
    return s->key_outcome;
}

uint32_t tls_session_key(const struct hs_tls_session *s)
{
    return s->key_outcome == TLS_KEY_USED ? s->key_id : 0;
}

bool tls_needs_key(const struct hs_tls_session *s)
{
    return SSL_CTX_get_app_data(SSL_get_SSL_CTX(s->ssl)) != NULL;
}

/* Returns false, and leaves s->why alone, unless a missing common key caused OpenSSL's `error`. */
static bool explain_key(struct hs_tls_session *s, unsigned long error)
{
    bool is_refused = ERR_GET_LIB(error) == ERR_LIB_SSL &&
                      ERR_GET_REASON(error) == SSL_AD_REASON_OFFSET + SSL_AD_UNKNOWN_PSK_IDENTITY;
    if (s->key_outcome == TLS_KEY_UNDECIDED || (s->key_outcome == TLS_KEY_USED && !is_refused))
        return false;
    if (s->reflected != NULL && *s->reflected == tls_handshake_id(s->ssl))
        s->key_outcome = TLS_KEY_REFLECTED;
    tls_key_describe(s->key_outcome, s->key_id, s->why);
    return true;
}

bool hs_tls_reached_self(const struct hs_tls_session *s)
{
    return s->key_outcome == TLS_KEY_REFLECTED;
}

/* ---- reasons ---- */

static bool has_names(const SSL *ssl, const struct hs_tls_session *s, X509 *cert)
{
    const char *name = s != NULL ? s->peer_name : NULL;
    size_t n = name != NULL ? strlen(name) : 0;
    n -= n > 1 && name[n - 1] == '.'; /* a certificate has no absolute names */
    return tls_has_expected_name(SSL_get_SSL_CTX(ssl), cert) &&
           (name == NULL || (n > 0 && tls_has_name(cert, name, n)));
}

int tls_verified(int ok, X509_STORE_CTX *store)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct hs_tls_session *s = SSL_get_app_data(ssl);
    X509 *cert = X509_STORE_CTX_get_current_cert(store);
    if (ok == 1 && X509_STORE_CTX_get_error_depth(store) == 0 && !has_names(ssl, s, cert)) {
        X509_STORE_CTX_set_error(store, X509_V_ERR_HOSTNAME_MISMATCH);
        ok = 0;
    }
    if (ok == 0 && s != NULL && cert != NULL)
        X509_NAME_oneline(X509_get_subject_name(cert), s->subject, sizeof(s->subject));
    return ok;
}

/* What an alert says of our side, behind OpenSSL's word for it. */
static const char *meaning(int alert)
{
    switch (alert) {
    case SSL_AD_UNKNOWN_CA:
        return ": it does not trust the certificate authority that signed our certificate";
    case SSL_AD_HANDSHAKE_FAILURE:
        return ": the peer's log has the reason";
    case SSL_AD_CERTIFICATE_EXPIRED:
        return ": by its clock, our certificate has expired";
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
        return ": it rejects our certificate";
    default:
        return "";
    }
}

void tls_explain(struct hs_tls_session *s)
{
    unsigned long e = ERR_peek_last_error();
    long verdict = SSL_get_verify_result(s->ssl);
    const char *reason = ERR_reason_error_string(e);
    if (explain_key(s, e))
        return;
    if (verdict == X509_V_ERR_HOSTNAME_MISMATCH && s->peer_name != NULL) {
        snprintf(s->why, sizeof(s->why),
                 "its certificate %.60s is not for %.60s. Use --sni NAME or --cacert FILE",
                 s->subject, s->peer_name);
    } else if (ERR_GET_LIB(e) == ERR_LIB_SSL &&
               ERR_GET_REASON(e) == SSL_R_CERTIFICATE_VERIFY_FAILED) {
        snprintf(s->why, sizeof(s->why), "its certificate %s is refused: %s", s->subject,
                 X509_verify_cert_error_string(verdict));
    } else if (ERR_GET_LIB(e) == ERR_LIB_SSL && ERR_GET_REASON(e) >= SSL_AD_REASON_OFFSET) {
        snprintf(s->why, sizeof(s->why), "the peer refuses: %s%s", reason,
                 meaning(ERR_GET_REASON(e) - SSL_AD_REASON_OFFSET));
    } else if (ERR_GET_LIB(e) == ERR_LIB_SSL && (ERR_GET_REASON(e) == SSL_R_WRONG_VERSION_NUMBER ||
                                                 ERR_GET_REASON(e) == SSL_R_HTTP_REQUEST)) {
        snprintf(s->why, sizeof(s->why), "%s: the peer does not speak TLS%s", reason,
                 tls_needs_key(s) ? "; give it the cluster-key-file" : "");
    } else {
        snprintf(s->why, sizeof(s->why), "%s", reason != NULL ? reason : "no reason given");
    }
    /* A subject is the peer's text. */
    for (char *p = s->why; *p != '\0'; p++)
        if (*p < ' ' || *p > '~')
            *p = '?';
}
