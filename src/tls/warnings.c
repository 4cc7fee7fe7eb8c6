/* warnings.c - what loads, and will be regretted: told at start, at reload and by --check-config.
 */
#include "tls_int.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A group that is not ours was given the file on purpose: root's key, read by a service. */
static bool is_open_to_others(const struct stat *st)
{
    bool is_ours = st->st_uid == geteuid() && st->st_gid == getegid();
    return (st->st_mode & (S_IWGRP | S_IROTH | S_IWOTH | (is_ours ? S_IRGRP : 0U))) != 0;
}

void tls_warn_permissions(struct hs_tls_keys *k, const char *directive, const char *file)
{
    struct stat st;
    if (stat(file, &st) == 0 && is_open_to_others(&st))
        snprintf(
            k->warning, sizeof(k->warning),
            "%s '%.120s' can be read or written by users other than its owner: chmod 600, or 640 "
            "with the group of the service",
            directive, file);
}

/* OpenSSL looks for an authority in a file named after a hash of its name, 0123abcd.0 say, and
 * only when a peer's certificate is of it. */
static bool has_authorities(const char *dir)
{
    bool any = false;
    DIR *d = opendir(dir);
    for (const struct dirent *e; !any && d != NULL && (e = readdir(d)) != NULL;)
        any = strspn(e->d_name, "0123456789abcdef") == 8 && e->d_name[8] == '.';
    if (d != NULL)
        closedir(d);
    return any;
}

void tls_warn_authorities(struct hs_tls_keys *k, const struct hs_conf *c)
{
    if (c->tls_ca_cert_dir[0] != '\0' && !has_authorities(c->tls_ca_cert_dir))
        snprintf(k->warning, sizeof(k->warning),
                 "tls-ca-cert-dir '%.150s' has no certificate that OpenSSL finds: run 'openssl "
                 "rehash' on it",
                 c->tls_ca_cert_dir);
}
