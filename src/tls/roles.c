/* roles.c - checks this node's certificates as its peers will, for each role that they have here.
 *
 * Open links hide a bad certificate until they close, so the check comes before the first use.
 * The nodes of a bus trust the same CAs and expect the same names. The CAs of clients and of
 * monitored servers are unknown, so a certificate that only they see is checked for its usage.
 * Dates play no part here: see active_keys.c.
 */
#include "tls_int.h"

#include <openssl/x509v3.h>
#include <stdio.h>

struct role {
    const char *name, *usage;
    int purpose;
};

static const struct role SERVER = {"server", "serverAuth", X509_PURPOSE_SSL_SERVER};
static const struct role CLIENT = {"client", "clientAuth", X509_PURPOSE_SSL_CLIENT};

/* Returns an X509_V_* code. */
static int usage_error(SSL_CTX *ctx, const struct role *role)
{
    bool fits = X509_check_purpose(SSL_CTX_get0_certificate(ctx), role->purpose, 0) == 1;
    return fits ? X509_V_OK : X509_V_ERR_INVALID_PURPOSE;
}

static void advise(char *to, size_t n, const struct hs_conf *c, const struct role *role, int error)
{
    if (error == X509_V_ERR_HOSTNAME_MISMATCH)
        snprintf(to, n, "Use a certificate with a name of tls-expected-peer-name");
    else if (error != X509_V_ERR_INVALID_PURPOSE)
        snprintf(to, n,
                 "Append any intermediate certificates to the file, and add its CA to "
                 "tls-ca-cert-file on all nodes first");
    else
        snprintf(to, n, "Use a certificate whose key usages, and those of its CAs, allow %s%s",
                 role->usage,
                 role == &SERVER || c->tls_client_cert_file[0] != '\0' ? ""
                 : c->tls_cluster
                     ? ", or set tls-client-cert-file"
                     : ", or set 'tls-auth-clients no' if the servers ask for no certificate");
}

static bool check_role(const struct hs_tls_keys *k, const struct role *role, char *why,
                       size_t why_n)
{
    const struct hs_conf *c = &k->conf;
    SSL_CTX *ctx = k->ctx[role == &SERVER ? HS_TLS_BUS_IN : HS_TLS_BUS_OUT];
    int error = c->tls_cluster ? tls_chain_error(ctx, role->purpose) : usage_error(ctx, role);
    if (error == X509_V_OK)
        return true;
    char advice[192];
    bool is_client_file = role == &CLIENT && c->tls_client_cert_file[0] != '\0';
    advise(advice, sizeof(advice), c, role, error);
    snprintf(why, why_n, "%s '%.200s' would be refused by peers as a %s certificate: %s. %s",
             is_client_file ? "tls-client-cert-file" : "tls-cert-file",
             is_client_file ? c->tls_client_cert_file : c->tls_cert_file, role->name,
             X509_verify_cert_error_string(error), advice);
    return false;
}

static int accept_any(int ok, X509_STORE_CTX *store)
{
    (void)ok, (void)store;
    return 1;
}

static struct hs_tls_session *open_unverified(const struct hs_tls_keys *k, enum hs_tls_side side)
{
    SSL *ssl = SSL_new(k->ctx[side]);
    if (ssl != NULL)
        SSL_set_verify(ssl, SSL_get_verify_mode(ssl), accept_any);
    return tls_session_open(ssl, side == HS_TLS_BUS_OUT);
}

/* A valid chain is useless if no allowed protocol or cipher fits the type of its key. */
static void check_handshake(const struct hs_tls_keys *k, char *why, size_t why_n)
{
    struct hs_tls_session *client = open_unverified(k, HS_TLS_BUS_OUT);
    struct hs_tls_session *server = open_unverified(k, HS_TLS_BUS_IN);
    bool ok = tls_shake(client, server);
    if (client == NULL || server == NULL)
        snprintf(why, why_n, "no memory for TLS");
    else if (!ok)
        snprintf(why, why_n,
                 "two nodes with tls-cert-file '%.200s' could not connect: %.120s. Check that "
                 "tls-protocols and tls-ciphers fit the type of the key",
                 k->conf.tls_cert_file,
                 hs_tls_why(hs_tls_why(server)[0] != '\0' ? server : client));
    hs_tls_close(client);
    hs_tls_close(server);
}

void tls_check_roles(struct hs_tls_keys *k)
{
    char *why = k->role_fault;
    size_t why_n = sizeof(k->role_fault);
    const struct hs_conf *c = &k->conf;
    bool is_server = c->tls_cluster || c->tls_port != 0 || c->metrics_tls;
    /* A guard's tls-auth-clients stands for that of the servers and of the other guards. */
    bool is_asked = c->tls_auth_clients != HS_TLS_AUTH_NO || c->tls_client_cert_file[0] != '\0';
    bool is_client = c->tls_cluster || (hs_conf_dials_tls(c) && is_asked);
    bool fits = (!is_server || check_role(k, &SERVER, why, why_n)) &&
                (!is_client || check_role(k, &CLIENT, why, why_n));
    if (fits && c->tls_cluster)
        check_handshake(k, why, why_n);
}
