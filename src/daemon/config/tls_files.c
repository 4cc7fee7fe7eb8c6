/* tls_files.c - what TLS reads from files: at start, on SIGHUP, and while a certificate is not
 * valid. */
#include "daemon_int.h"

#include <stdio.h>
#include <sys/stat.h>
#include <time.h>

static void tell_dates(struct hs_tls *tls, const char *when)
{
    char end[32];
    time_t t = (time_t)hs_tls_active_dates(tls).end_s;
    struct tm tm;
    strftime(end, sizeof(end), "%Y-%m-%d %H:%M UTC", gmtime_r(&t, &tm));
    hs_log(HS_LOG_NOTICE, "TLS certificates and keys %s; the first certificate expires %s.", when,
           end);
}

void daemon_adopt_keys(struct hs_tls *tls, struct hs_tls_keys *k, const char *when)
{
    char fault[HS_TLS_LOAD_WHY_LEN], warning[HS_TLS_WHY_LEN];
    snprintf(fault, sizeof(fault), "%s", hs_tls_keys_date_fault(k));
    snprintf(warning, sizeof(warning), "%s", hs_tls_keys_warning(k));
    bool is_active = hs_tls_adopt(tls, k);
    if (is_active)
        tell_dates(tls, when);
    if (warning[0] != '\0')
        hs_log(HS_LOG_WARNING, "%s.", warning);
    if (fault[0] != '\0')
        hs_log(HS_LOG_WARNING,
               "%s: %s. The node reads the files again until they are valid by this host's clock.",
               is_active ? "TLS connections fail" : "TLS keeps its old certificates and keys",
               fault);
}

/* A monitor needs keys for the servers' TLS ports, even if it has no TLS port itself. */
static bool opens_sessions(const struct hs_conf *c)
{
    return hs_conf_has_tls(c) || (hs_conf_is_outside(c) && c->tls_cert_file[0] != '\0');
}

/* The HTTP library reads the files of the metrics port itself, but checks less. */
static bool check_metrics_keys(const struct hs_conf *c, char *why, size_t why_n)
{
    if (!c->metrics_tls)
        return true;
    struct hs_tls_keys *keys = hs_tls_load(c, why, why_n);
    bool ok = keys != NULL;
    hs_tls_keys_free(keys);
    return ok;
}

int daemon_check_keys(const struct daemon *d)
{
    char why[1024];
    if (!opens_sessions(&d->conf) && !d->conf.metrics_tls)
        return DAEMON_OK;
    struct hs_tls_keys *keys = hs_tls_load(&d->conf, why, sizeof(why));
    if (keys == NULL)
        fprintf(stderr, "hearsayd: TLS cannot be set up: %s.\n", why);
    else if (hs_tls_keys_warning(keys)[0] != '\0')
        fprintf(stderr, "hearsayd: %s.\n", hs_tls_keys_warning(keys));
    /* A start accepts a certificate outside its dates, but scripts run this check before they stop
     * a node that still has a valid certificate. */
    bool is_usable = keys != NULL && hs_tls_keys_date_fault(keys)[0] == '\0';
    if (keys != NULL && !is_usable)
        fprintf(stderr, "hearsayd: %s.\n", hs_tls_keys_date_fault(keys));
    hs_tls_keys_free(keys);
    return is_usable ? DAEMON_OK : DAEMON_BAD_CONF;
}

/* A restart may be unattended, and a supervisor does not retry a refused configuration. Such a
 * node therefore starts with an unfit certificate, and recovers once the files are replaced. */
static bool is_restart(const struct hs_conf *c)
{
    struct stat st;
    return stat(c->cluster_config_file, &st) == 0 && st.st_size > 0;
}

int daemon_load_keys(struct daemon *d)
{
    char why[1024];
    if (!opens_sessions(&d->conf))
        return check_metrics_keys(&d->conf, why, sizeof(why))
                   ? DAEMON_OK
                   : daemon_fail(d, DAEMON_BAD_CONF, "TLS cannot be set up: %s.", why);
    d->tls = hs_tls_create();
    if (d->tls == NULL)
        return daemon_fail(d, DAEMON_REFUSED, "No memory for TLS.");
    struct hs_tls_keys *keys =
        (is_restart(&d->conf) ? hs_tls_load_any : hs_tls_load)(&d->conf, why, sizeof(why));
    if (keys == NULL)
        return daemon_fail(d, DAEMON_BAD_CONF, "TLS cannot be set up: %s.", why);
    if (hs_tls_keys_role_fault(keys)[0] != '\0')
        hs_log(HS_LOG_WARNING, "%s. The node reads the files again until they are fit.",
               hs_tls_keys_role_fault(keys));
    daemon_adopt_keys(d->tls, keys, "loaded");
    return DAEMON_OK;
}

/* CONFIG SET may have named other files than the start did. */
static bool check_metrics_keys_again(struct daemon *d, char *why, size_t why_n)
{
    uint32_t reader = daemon_reader(d, READER_MAIN);
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);
    hs_published_keep(view);
    hs_snapshot_end(d->snapshot, reader);
    bool ok = check_metrics_keys(&view->conf, why, why_n);
    hs_published_drop(view);
    return ok;
}

bool daemon_reload_keys(struct daemon *d, char *why, size_t why_n)
{
    if (d->tls == NULL)
        return check_metrics_keys_again(d, why, why_n);
    struct hs_tls_keys *keys = hs_tls_load_again(d->tls, why, why_n);
    if (keys == NULL)
        return false;
    daemon_adopt_keys(d->tls, keys, "loaded again");
    return true;
}

int64_t daemon_review_keys(struct daemon *d)
{
    hs_mono next_at = {INT64_MAX};
    if (d->tls != NULL && hs_tls_review(d->tls, hs_clock().mono, &next_at)) {
        tell_dates(d->tls, "are valid now");
        if (d->metrics != NULL)
            hs_http_renew(d->metrics);
    }
    return next_at.ms;
}
