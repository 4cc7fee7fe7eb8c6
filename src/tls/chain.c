/* chain.c - verifies certificates outside a handshake, and finds when the node's own will fail.
 *
 * Only the chain in use counts, because a bundle may keep an expired or unrelated CA.
 */
#include "tls_int.h"

#include <openssl/x509.h>

enum { DAY_S = 24 * 60 * 60 };
enum { RENEWALS_MAX = 8 }; /* successive chains for one certificate; later chains are ignored */

/* In Unix seconds. An unreadable date counts as now. */
static int64_t seconds_of(const ASN1_TIME *date)
{
    int days = 0, seconds = 0;
    ASN1_TIME *epoch = ASN1_TIME_set(NULL, 0);
    bool is_known = epoch != NULL && ASN1_TIME_diff(&days, &seconds, epoch, date) == 1;
    ASN1_TIME_free(epoch);
    return is_known ? (int64_t)days * DAY_S + seconds : hs_clock().wall.ms / 1000;
}

static struct hs_tls_dates dates_of(const X509 *cert)
{
    return (struct hs_tls_dates){.start_s = seconds_of(X509_get0_notBefore(cert)),
                                 .end_s = seconds_of(X509_get0_notAfter(cert))};
}

struct hs_tls_dates tls_leaf_dates(SSL_CTX *ctx)
{
    return dates_of(SSL_CTX_get0_certificate(ctx));
}

static STACK_OF(X509) * own_chain(SSL_CTX *ctx)
{
    STACK_OF(X509) *chain = NULL;
    SSL_CTX_get0_chain_certs(ctx, &chain);
    return chain;
}

/* NULL: no memory. */
static X509_STORE_CTX *open_verification(SSL_CTX *ctx, X509 *cert, STACK_OF(X509) * chain)
{
    X509_STORE_CTX *v = X509_STORE_CTX_new();
    if (v != NULL && X509_STORE_CTX_init(v, SSL_CTX_get_cert_store(ctx), cert, chain) == 1)
        return v;
    X509_STORE_CTX_free(v);
    return NULL;
}

/* Returns an X509_V_* code. *all is when the whole chain is valid, as far as it was found. */
static int verify_at(SSL_CTX *ctx, int64_t at_s, struct hs_tls_dates *all)
{
    X509_STORE_CTX *v = open_verification(ctx, SSL_CTX_get0_certificate(ctx), own_chain(ctx));
    int error = X509_V_ERR_OUT_OF_MEM;
    *all = tls_leaf_dates(ctx);
    if (v != NULL) {
        X509_STORE_CTX_set_time(v, 0, (time_t)at_s);
        error = X509_verify_cert(v) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(v);
        STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(v);
        for (int i = 0; i < sk_X509_num(chain); i++) {
            struct hs_tls_dates one = dates_of(sk_X509_value(chain, i));
            all->start_s = hs_max(all->start_s, one.start_s);
            all->end_s = hs_min(all->end_s, one.end_s);
        }
    }
    X509_STORE_CTX_free(v);
    return error;
}

/* Verifies with the security level of the context's handshakes. */
static int verify_for(SSL_CTX *ctx, X509 *cert, STACK_OF(X509) * chain, int purpose,
                      unsigned long flags)
{
    X509_STORE_CTX *v = open_verification(ctx, cert, chain);
    int error = X509_V_ERR_OUT_OF_MEM;
    if (v != NULL && X509_STORE_CTX_set_purpose(v, purpose) == 1 &&
        X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(v), SSL_CTX_get0_param(ctx)) == 1) {
        X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(v),
                                         SSL_CTX_get_security_level(ctx));
        X509_STORE_CTX_set_flags(v, flags);
        error = X509_verify_cert(v) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(v);
    }
    X509_STORE_CTX_free(v);
    return error;
}

/* The dates come first because they select among several issuers of one name. */
int tls_peer_error(SSL_CTX *ctx, X509 *cert, STACK_OF(X509) * chain, int purpose)
{
    int error = verify_for(ctx, cert, chain, purpose, 0);
    if (error != X509_V_OK)
        error = verify_for(ctx, cert, chain, purpose, X509_V_FLAG_NO_CHECK_TIME);
    if (error == X509_V_OK && !tls_has_expected_name(ctx, cert))
        error = X509_V_ERR_HOSTNAME_MISMATCH;
    return error;
}

int tls_chain_error(SSL_CTX *ctx, int purpose)
{
    return tls_peer_error(ctx, SSL_CTX_get0_certificate(ctx), own_chain(ctx), purpose);
}

/* An intermediate that the verification passes over, such as an old cross-signature, does no harm.
 */
bool tls_chain_has_expired_intermediate(SSL_CTX *ctx)
{
    STACK_OF(X509) *chain = own_chain(ctx);
    struct hs_tls_dates all;
    if (verify_at(ctx, hs_clock().wall.ms / 1000, &all) != X509_V_ERR_CERT_HAS_EXPIRED)
        return false;
    for (int i = 0; i < sk_X509_num(chain); i++) {
        const X509 *cert = sk_X509_value(chain, i);
        if (dates_of(cert).end_s == all.end_s &&
            X509_NAME_cmp(X509_get_subject_name(cert), X509_get_issuer_name(cert)) != 0)
            return true;
    }
    return false;
}

/* A renewed CA in the same bundle takes over when its predecessor expires. */
struct hs_tls_dates tls_chain_dates(SSL_CTX *ctx)
{
    struct hs_tls_dates all, next;
    verify_at(ctx, hs_clock().wall.ms / 1000, &all);
    for (int i = 0; i < RENEWALS_MAX && verify_at(ctx, all.end_s + 1, &next) == X509_V_OK; i++)
        all.end_s = next.end_s;
    return all;
}
