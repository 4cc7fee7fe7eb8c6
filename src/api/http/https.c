/* https.c - reads the certificate and the key, which libmicrohttpd takes as text. */
#include "server.h"

#include "hearsay/text_file.h"

#include <errno.h>
#include <string.h>

enum { FILE_MAX = 1024 * 1024 }; /* a chain is some kilobytes */

/* Logs an error, and then returns NULL. */
static char *read_file(const char *path, const char *directive)
{
    struct hs_buffer text = {0};
    int err = hs_text_file_read(path, FILE_MAX, &text);
    if (err == 0 && text.n > 0)
        return text.p;
    const char *why = path[0] == '\0' ? "metrics-tls needs it"
                      : err == -EFBIG ? "it is larger than 1 MiB"
                      : err != 0      ? strerror(-err)
                                      : "it is empty";
    hs_log(HS_LOG_WARNING, "No TLS for the metrics port: %s '%s': %s.", directive, path, why);
    hs_buffer_free(&text);
    return NULL;
}

bool https_load(const struct hs_conf *conf, struct https_keys *out)
{
    *out = (struct https_keys){.cert = NULL};
    if (!conf->metrics_tls)
        return true;
    if (MHD_is_feature_supported(MHD_FEATURE_TLS) != MHD_YES) {
        hs_log(HS_LOG_WARNING, "This host's libmicrohttpd has no TLS. Set 'metrics-tls no'.");
        return false;
    }
    out->cert = read_file(conf->tls_cert_file, "tls-cert-file");
    out->key = out->cert == NULL ? NULL : read_file(conf->tls_key_file, "tls-key-file");
    if (conf->tls_key_file_pass[0] != '\0') {
        out->password = hs_alloc(sizeof(conf->tls_key_file_pass));
        if (out->password != NULL)
            memcpy(out->password, conf->tls_key_file_pass, sizeof(conf->tls_key_file_pass));
    }
    if (out->key != NULL)
        return true;
    https_free(out);
    return false;
}

void https_free(struct https_keys *k)
{
    hs_free(k->cert);
    hs_free(k->key);
    hs_free(k->password);
    *k = (struct https_keys){.cert = NULL};
}
