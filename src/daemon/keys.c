/* keys.c - what TLS reads from files: at start, on SIGHUP, and while a certificate is not valid. */
#include "daemon_int.h"

#include <inttypes.h>
#include <stdio.h>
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

static void adopt(struct hs_tls *tls, struct hs_tls_keys *k, const char *when)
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

int daemon_load_keys(struct daemon *d)
{
    char why[1024];
    /* A monitor needs keys for the servers' TLS ports, even if it has no TLS port itself. */
    bool dials_tls = hs_conf_is_outside(&d->conf) && d->conf.tls_cert_file[0] != '\0';
    if (!hs_conf_has_tls(&d->conf) && !dials_tls)
        return DAEMON_OK;
    d->tls = hs_tls_create();
    if (d->tls == NULL)
        return daemon_fail(d, DAEMON_REFUSED, "No memory for TLS.");
    struct hs_tls_keys *keys = hs_tls_load(&d->conf, why, sizeof(why));
    if (keys == NULL)
        return daemon_fail(d, DAEMON_BAD_CONF, "TLS cannot be set up: %s.", why);
    adopt(d->tls, keys, "loaded");
    return DAEMON_OK;
}

bool daemon_reload_keys(struct daemon *d, char *why, size_t why_n)
{
    if (d->tls == NULL)
        return true;
    struct hs_tls_keys *keys = hs_tls_load_again(d->tls, why, why_n);
    if (keys == NULL)
        return false;
    adopt(d->tls, keys, "loaded again");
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
