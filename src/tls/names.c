/* names.c - the names that a peer's certificate must have.
 *
 * OpenSSL's own check takes only one IP address, demands that address in addition to a DNS name,
 * and ignores the CN by default from 4.1 on. So a context keeps its names as text, and
 * tls_verified() checks them after the chain.
 */
#include "tls_int.h"

#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

static int names_ix = -1; /* of the names among a context's extra data */

static void free_names(void *ctx, void *names, CRYPTO_EX_DATA *data, int ix, long number, void *p)
{
    (void)ctx, (void)data, (void)ix, (void)number, (void)p;
    OPENSSL_free(names);
}

static void reserve_ix(void)
{
    names_ix = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, free_names);
}

static int ix_of_names(void)
{
    static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;
    CRYPTO_THREAD_run_once(&once, reserve_ix);
    return names_ix;
}

bool hs_tls_expect_names(SSL_CTX *ctx, const char *names)
{
    char *copy = ix_of_names() >= 0 ? OPENSSL_strdup(names) : NULL;
    if (copy != NULL && SSL_CTX_set_ex_data(ctx, ix_of_names(), copy) == 1)
        return true;
    OPENSSL_free(copy);
    return false;
}

static bool has_dns_name(X509 *cert)
{
    GENERAL_NAMES *all = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    bool has = false;
    for (int i = 0; i < sk_GENERAL_NAME_num(all); i++)
        has = has || sk_GENERAL_NAME_value(all, i)->type == GEN_DNS;
    GENERAL_NAMES_free(all);
    return has;
}

bool tls_has_name(X509 *cert, const char *name, size_t n)
{
    char ip[HS_TLS_IP_LEN];
    unsigned flags = X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS |
                     (has_dns_name(cert) ? 0 : X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT);
    snprintf(ip, sizeof(ip), "%.*s", (int)n, name);
    return X509_check_ip_asc(cert, ip, 0) == 1 || X509_check_host(cert, name, n, flags, NULL) == 1;
}

bool tls_has_expected_name(const SSL_CTX *ctx, X509 *cert)
{
    const char *names = SSL_CTX_get_ex_data(ctx, ix_of_names());
    if (names == NULL || names[strspn(names, " ")] == '\0')
        return true;
    for (names += strspn(names, " "); *names != '\0'; names += strspn(names, " ")) {
        size_t n = strcspn(names, " ");
        if (tls_has_name(cert, names, n))
            return true;
        names += n;
    }
    return false;
}
