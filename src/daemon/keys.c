/* keys.c - what TLS reads from files: at start, and again on SIGHUP. */
#include "daemon_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

static void tell(const struct hs_tls_keys *k, const char *when)
{
    char end[32];
    time_t t = (time_t)hs_tls_keys_end_s(k);
    struct tm tm;
    strftime(end, sizeof(end), "%Y-%m-%d %H:%M UTC", gmtime_r(&t, &tm));
    hs_log(HS_LOG_NOTICE, "TLS certificates and keys %s; the first certificate expires %s.", when,
           end);
    if (hs_tls_keys_warning(k)[0] != '\0')
        hs_log(HS_LOG_WARNING, "%s.", hs_tls_keys_warning(k));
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
    tell(keys, "loaded");
    hs_tls_adopt(d->tls, keys);
    return DAEMON_OK;
}

bool daemon_reload_keys(struct daemon *d, char *why, size_t why_n)
{
    if (d->tls == NULL)
        return true;
    struct hs_tls_keys *keys = hs_tls_load_again(d->tls, why, why_n);
    if (keys == NULL)
        return false;
    tell(keys, "loaded again");
    hs_tls_adopt(d->tls, keys);
    return true;
}
