/* keys.c - certificates and keys: read, checked, and only then put in force.
 *
 * The directives mean what they mean in redis.conf. The bus is mutual whatever
 * tls-auth-clients says, as it is there, and its sessions are never resumed:
 * a resumed one would skip the look at the peer's certificate.
 */
#include "tls_int.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

struct complaint {
    char *why;
    size_t n;
};

static bool complain(const struct complaint *to, const char *directive, const char *file)
{
    struct stat st;
    unsigned long e = ERR_peek_error(); /* the first one is the cause */
    const char *reason =
        ERR_SYSTEM_ERROR(e) ? strerror(ERR_GET_REASON(e)) : ERR_reason_error_string(e);
    if (ERR_SYSTEM_ERROR(e) && ERR_GET_REASON(e) == EACCES)
        reason = "Permission denied: the user that runs hearsayd has to be able to read it (chgrp, "
                 "and chmod 640)";
    if (ERR_GET_LIB(e) == ERR_LIB_PEM && ERR_GET_REASON(e) == PEM_R_NO_START_LINE)
        reason = stat(file, &st) == 0 && st.st_size == 0
                     ? "it is empty"
                     : "no start line: it has no such -----BEGIN line, or is not saved as UTF-8";
    snprintf(to->why, to->n, "%s '%.400s': %s", directive, file,
             reason != NULL ? reason : "OpenSSL cannot use it");
    return false;
}

static bool say(const struct complaint *to, const char *text)
{
    snprintf(to->why, to->n, "%s", text);
    return false;
}

/* Never asks at the terminal: without a password an encrypted key is an error. */
static int password(char *buf, int size, int writing, void *arg)
{
    (void)writing;
    int n = (int)strlen(arg);
    if (n == 0 || n > size)
        return -1;
    memcpy(buf, arg, (size_t)n);
    return n;
}

struct pair {
    const char *cert_directive, *cert, *key_directive, *key, *pass;
};

static struct pair server_pair(const struct hs_conf *c)
{
    return (struct pair){"tls-cert-file", c->tls_cert_file, "tls-key-file", c->tls_key_file,
                         c->tls_key_file_pass};
}

static struct pair client_pair(const struct hs_conf *c)
{
    if (c->tls_client_cert_file[0] == '\0')
        return server_pair(c);
    return (struct pair){"tls-client-cert-file", c->tls_client_cert_file, "tls-client-key-file",
                         c->tls_client_key_file, c->tls_client_key_file_pass};
}

/* An expired CA is no fault of these files, because peers may have its renewal. */
static void note_dates(struct hs_tls_keys *k, SSL_CTX *ctx, const struct pair *p)
{
    struct hs_tls_dates chain = tls_chain_dates(ctx);
    const ASN1_TIME *end = X509_get0_notAfter(SSL_CTX_get0_certificate(ctx));
    int64_t now_s = hs_clock().wall.ms / 1000;
    char fault[96] = "", date[32] = "";
    k->start_s = hs_max(k->start_s, chain.start_s);
    k->end_s = k->end_s == 0 ? chain.end_s : hs_min(k->end_s, chain.end_s);
    if (now_s < chain.start_s) {
        snprintf(fault, sizeof(fault), "is not valid yet");
    } else if (tls_leaf_dates(ctx).end_s <= now_s) {
        BIO *b = BIO_new(BIO_s_mem());
        if (b != NULL && ASN1_TIME_print(b, end) == 1)
            BIO_gets(b, date, sizeof(date));
        BIO_free(b);
        snprintf(fault, sizeof(fault), "has expired: it was valid until %s", date);
    } else if (tls_chain_has_expired_intermediate(ctx)) {
        snprintf(fault, sizeof(fault), "has an intermediate certificate that has expired");
    }
    if (fault[0] != '\0')
        snprintf(k->date_fault, sizeof(k->date_fault), "%s '%.380s' %s", p->cert_directive, p->cert,
                 fault);
}

static bool use_pair(struct hs_tls_keys *k, SSL_CTX *ctx, const struct pair *p,
                     const struct complaint *to)
{
    ERR_clear_error();
    SSL_CTX_set_default_passwd_cb(ctx, password);
    SSL_CTX_set_default_passwd_cb_userdata(ctx, (void *)(uintptr_t)p->pass);
    if (SSL_CTX_use_certificate_chain_file(ctx, p->cert) != 1)
        return complain(to, p->cert_directive, p->cert);
    if (SSL_CTX_use_PrivateKey_file(ctx, p->key, SSL_FILETYPE_PEM) != 1)
        return complain(to, p->key_directive, p->key);
    /* OpenSSL has one slot per key type, and compares a key only with its slot's certificate. */
    if (SSL_CTX_check_private_key(ctx) != 1) {
        snprintf(to->why, to->n, "%s '%.200s': the key is of another type than %s '%.200s'",
                 p->key_directive, p->key, p->cert_directive, p->cert);
        return false;
    }
    /* The password belongs to the configuration, which may go before the context. */
    SSL_CTX_set_default_passwd_cb_userdata(ctx, NULL);
    SSL_CTX_set_default_passwd_cb(ctx, NULL);
    tls_warn_permissions(k, p->key_directive, p->key);
    return true;
}

static bool use_authorities(SSL_CTX *ctx, const struct hs_conf *c, const struct complaint *to)
{
    const char *file = c->tls_ca_cert_file[0] != '\0' ? c->tls_ca_cert_file : NULL;
    const char *dir = c->tls_ca_cert_dir[0] != '\0' ? c->tls_ca_cert_dir : NULL;
    struct stat st;
    if (file == NULL && dir == NULL)
        return true;
    ERR_clear_error();
    if (dir != NULL && stat(dir, &st) != 0) {
        snprintf(to->why, to->n, "tls-ca-cert-dir '%.400s': %s", dir, strerror(errno));
        return false;
    }
    if (SSL_CTX_load_verify_locations(ctx, file, dir) != 1)
        return file != NULL ? complain(to, "tls-ca-cert-file", file)
                            : complain(to, "tls-ca-cert-dir", dir);
    return true;
}

static bool use_protocols(SSL_CTX *ctx, const char *text, const struct complaint *to)
{
    static const struct {
        const char *word;
        int version;
        uint64_t off;
    } protocols[] = {
        {"TLSv1", TLS1_VERSION, SSL_OP_NO_TLSv1},
        {"TLSv1.1", TLS1_1_VERSION, SSL_OP_NO_TLSv1_1},
        {"TLSv1.2", TLS1_2_VERSION, SSL_OP_NO_TLSv1_2},
        {"TLSv1.3", TLS1_3_VERSION, SSL_OP_NO_TLSv1_3},
    };
    enum { N = sizeof(protocols) / sizeof(protocols[0]) };
    bool on[N] = {[2] = true, [3] = true};
    if (text[0] != '\0')
        memset(on, 0, sizeof(on));
    for (text += strspn(text, " \t"); *text != '\0'; text += strspn(text, " \t")) {
        size_t len = strcspn(text, " \t"), i = 0;
        while (i < N &&
               (strlen(protocols[i].word) != len || strncasecmp(protocols[i].word, text, len) != 0))
            i++;
        if (i == N)
            return say(to, "Invalid tls-protocols specified. Use a combination of 'TLSv1', "
                           "'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.");
        on[i] = true;
        text += len;
    }
    SSL_CTX_set_min_proto_version(ctx, TLS1_VERSION);
    for (size_t i = 0; i < N; i++)
        SSL_CTX_set_options(ctx, on[i] ? 0 : protocols[i].off);
    return true;
}

static bool use_ciphers(SSL_CTX *ctx, const struct hs_conf *c, const struct complaint *to)
{
    ERR_clear_error();
    if (c->tls_ciphers[0] != '\0' && SSL_CTX_set_cipher_list(ctx, c->tls_ciphers) != 1)
        return complain(to, "tls-ciphers", c->tls_ciphers);
    if (c->tls_ciphersuites[0] != '\0' && SSL_CTX_set_ciphersuites(ctx, c->tls_ciphersuites) != 1)
        return complain(to, "tls-ciphersuites", c->tls_ciphersuites);
    return true;
}

static void use_sessions(SSL_CTX *ctx, const struct hs_conf *c, enum hs_tls_side side)
{
    static const unsigned char id[] = "hearsay";
    if (side == HS_TLS_CLIENT_PORT && c->tls_session_caching) {
        SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_SERVER);
        SSL_CTX_sess_set_cache_size(ctx, c->tls_session_cache_size);
        SSL_CTX_set_timeout(ctx, c->tls_session_cache_timeout);
        SSL_CTX_set_session_id_context(ctx, id, sizeof(id) - 1);
        return;
    }
    SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(ctx, 0);
}

static int verify_mode(const struct hs_conf *c, enum hs_tls_side side)
{
    if (side == HS_TLS_CLIENT_PORT && c->tls_auth_clients == HS_TLS_AUTH_NO)
        return SSL_VERIFY_NONE;
    if (side == HS_TLS_CLIENT_PORT && c->tls_auth_clients == HS_TLS_AUTH_OPTIONAL)
        return SSL_VERIFY_PEER;
    return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
}

static bool use_all(struct hs_tls_keys *k, const struct hs_conf *c, enum hs_tls_side side,
                    const struct complaint *to)
{
    struct pair pair = side == HS_TLS_BUS_OUT ? client_pair(c) : server_pair(c);
    SSL_CTX *ctx = SSL_CTX_new(side == HS_TLS_BUS_OUT ? TLS_client_method() : TLS_server_method());
    k->ctx[side] = ctx;
    if (ctx == NULL)
        return say(to, "no memory for TLS");
    SSL_CTX_set_options(ctx,
                        SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION |
                            (c->tls_prefer_server_ciphers ? SSL_OP_CIPHER_SERVER_PREFERENCE : 0));
    SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_verify(ctx, verify_mode(c, side), tls_verified);
    use_sessions(ctx, c, side);
    if (!use_protocols(ctx, c->tls_protocols, to) || !use_pair(k, ctx, &pair, to) ||
        !use_authorities(ctx, c, to))
        return false;
    note_dates(k, ctx, &pair);
    if (side != HS_TLS_CLIENT_PORT && !hs_tls_expect_names(ctx, c->tls_peer_names))
        return complain(to, "tls-expected-peer-name", c->tls_peer_names);
    return use_ciphers(ctx, c, to);
}

static bool is_complete(const struct hs_conf *c, const struct complaint *to)
{
    if (c->tls_cert_file[0] == '\0')
        return say(to, "tls-cert-file is not set");
    if (c->tls_key_file[0] == '\0')
        return say(to, "tls-key-file is not set");
    if (c->tls_client_cert_file[0] != '\0' && c->tls_client_key_file[0] == '\0')
        return say(to, "tls-client-cert-file is set, and tls-client-key-file is not");
    bool needs = c->tls_cluster || (c->tls_port != 0 && c->tls_auth_clients != HS_TLS_AUTH_NO);
    if (needs && c->tls_ca_cert_file[0] == '\0' && c->tls_ca_cert_dir[0] == '\0')
        return say(to, "either tls-ca-cert-file or tls-ca-cert-dir must be set for tls-cluster "
                       "and tls-auth-clients");
    return true;
}

struct hs_tls_keys *hs_tls_load_any(const struct hs_conf *conf, char *why, size_t why_n)
{
    struct complaint to = {why, why_n};
    why[0] = '\0';
    if (!is_complete(conf, &to))
        return NULL;
    struct hs_tls_keys *k = hs_reserve(sizeof(*k));
    bool ok = k != NULL || say(&to, "no memory for TLS");
    if (ok)
        hs_conf_copy(&k->conf, conf);
    for (int side = 0; ok && side < TLS_SIDES; side++)
        ok = use_all(k, conf, (enum hs_tls_side)side, &to);
    if (ok)
        tls_check_roles(k);
    ERR_clear_error();
    if (ok) {
        tls_warn_authorities(k, conf);
        return k;
    }
    hs_tls_keys_free(k);
    return NULL;
}

struct hs_tls_keys *hs_tls_load(const struct hs_conf *conf, char *why, size_t why_n)
{
    struct hs_tls_keys *k = hs_tls_load_any(conf, why, why_n);
    if (k == NULL || k->role_fault[0] == '\0')
        return k;
    snprintf(why, why_n, "%s", k->role_fault);
    hs_tls_keys_free(k);
    return NULL;
}

const char *hs_tls_keys_role_fault(const struct hs_tls_keys *k)
{
    return k->role_fault;
}

void hs_tls_keys_free(struct hs_tls_keys *k)
{
    for (int side = 0; k != NULL && side < TLS_SIDES; side++)
        SSL_CTX_free(k->ctx[side]);
    hs_free(k);
}

bool hs_tls_keys_have_expired(const struct hs_tls_keys *k)
{
    return k->date_fault[0] != '\0' && k->end_s <= hs_clock().wall.ms / 1000;
}

const char *hs_tls_keys_warning(const struct hs_tls_keys *k)
{
    return k->warning;
}

const char *hs_tls_keys_date_fault(const struct hs_tls_keys *k)
{
    return k->date_fault;
}
