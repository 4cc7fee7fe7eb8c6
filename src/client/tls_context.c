/* tls_context.c - the TLS context of the blocking client. */
#include "hearsay/client.h"

#include "hearsay/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <string.h>

static int give_password(char *buf, int size, int is_writing, void *ctx)
{
    const char *password = ctx != NULL ? ctx : "";
    (void)is_writing;
    return strlen(password) < (size_t)size ? snprintf(buf, (size_t)size, "%s", password) : -1;
}

static bool load_key(SSL_CTX *tls, const char *file, const char *password)
{
    SSL_CTX_set_default_passwd_cb(tls, give_password);
    SSL_CTX_set_default_passwd_cb_userdata(tls, (void *)password);
    bool ok = SSL_CTX_use_PrivateKey_file(tls, file, SSL_FILETYPE_PEM) == 1 &&
              SSL_CTX_check_private_key(tls) == 1; /* finds a key of another type */
    SSL_CTX_set_default_passwd_cb_userdata(tls, NULL);
    return ok;
}

/* NULL, or the file that could not be loaded. */
static const char *load_files(SSL_CTX *tls, const struct hs_remote_tls_conf *conf)
{
    const char *key = conf->key_file != NULL ? conf->key_file : conf->cert_file;
    if (conf->ca_file == NULL && conf->ca_dir == NULL)
        SSL_CTX_set_default_verify_paths(tls);
    else if (SSL_CTX_load_verify_locations(tls, conf->ca_file, conf->ca_dir) != 1)
        return conf->ca_file != NULL ? conf->ca_file : conf->ca_dir;
    if (conf->cert_file != NULL && SSL_CTX_use_certificate_chain_file(tls, conf->cert_file) != 1)
        return conf->cert_file;
    if (key != NULL && !load_key(tls, key, conf->key_password))
        return key;
    if (conf->peer_names != NULL && !hs_tls_expect_names(tls, conf->peer_names))
        return conf->peer_names;
    return NULL;
}

SSL_CTX *hs_remote_tls_create(const struct hs_remote_tls_conf *conf, char *why, size_t why_n)
{
    SSL_CTX *tls = SSL_CTX_new(TLS_client_method());
    const char *bad = tls == NULL ? "OpenSSL" : load_files(tls, conf);
    if (bad != NULL) {
        unsigned long code = ERR_get_error();
        const char *reason =
            ERR_SYSTEM_ERROR(code) ? strerror(ERR_GET_REASON(code)) : ERR_reason_error_string(code);
        snprintf(why, why_n, "cannot load %s: %s", bad, reason != NULL ? reason : "unknown error");
        ERR_clear_error();
        SSL_CTX_free(tls);
        return NULL;
    }
    SSL_CTX_set_min_proto_version(tls, TLS1_2_VERSION);
    SSL_CTX_set_options(tls, SSL_OP_IGNORE_UNEXPECTED_EOF); /* RESP detects truncation itself */
    SSL_CTX_set_verify(tls, conf->is_insecure ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, NULL);
    return tls;
}

const char *hs_remote_tls_peer_name(const struct hs_remote_tls_conf *conf, const char *host,
                                    const char *sni)
{
    if (conf->is_insecure || conf->ca_file != NULL || conf->ca_dir != NULL)
        return NULL;
    return sni != NULL ? sni : host;
}

void hs_remote_tls_destroy(SSL_CTX *tls)
{
    SSL_CTX_free(tls);
}
