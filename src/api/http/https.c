/* https.c - certificate and key as the HTTP library takes them: as text. */
#include "server.h"

#include <errno.h>
#include <string.h>

enum { FILE_MAX = 1024 * 1024 }; /* a chain is some kilobytes */

/* NULL, and a line in the log. */
static char *read_file(const char *path, const char *directive)
{
    errno = 0;
    FILE *f = path[0] == '\0' ? NULL : fopen(path, "re");
    char *text = f == NULL ? NULL : hs_alloc(FILE_MAX + 1);
    size_t n = text == NULL ? 0 : fread(text, 1, FILE_MAX + 1, f);
    const char *why = path[0] == '\0' ? "metrics-tls needs it"
                      : n == 0        ? (errno != 0 ? strerror(errno) : "it is empty")
                      : n > FILE_MAX  ? "it is larger than 1 MiB"
                                      : NULL;
    if (why != NULL)
        hs_log(HS_LOG_WARNING, "No TLS for the metrics port: %s '%s': %s.", directive, path, why);
    if (f != NULL)
        fclose(f);
    if (why == NULL)
        return text;
    hs_free(text);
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
