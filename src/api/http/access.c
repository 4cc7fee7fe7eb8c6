/* access.c - who may read the metrics port.
 *
 * Any site that is open in a browser can make it request any address. The site cannot read the
 * answer, because no CORS header is ever sent, unless the browser takes this port for that site
 * (DNS rebinding). Without a password, a request that may be rebound is therefore refused.
 */
#include "server.h"

#include <string.h>
#include <strings.h>

static const char *header(void *c, const char *name)
{
    return MHD_lookup_connection_value(c, MHD_HEADER_KIND, name);
}

static bool may_be_rebound(struct hs_http *m, struct MHD_Connection *c, const struct target *t)
{
    const struct hs_conf_http_request q = {t->host, t->version, m->conf.conf->metrics_port, header,
                                           c};
    const struct hs_published *view = hs_snapshot_begin(m->conf.snapshot, m->conf.reader);
    bool is_rebound = hs_conf_may_be_rebound(&view->conf, &q);
    hs_snapshot_end(m->conf.snapshot, m->conf.reader);
    return is_rebound;
}

/* ---- other sites ---- */

/* Another site cannot add X-Forwarded-Host: that needs a preflight, and OPTIONS is refused. */
static bool is_own_origin(struct MHD_Connection *c, const char *origin)
{
    const char *name = strstr(origin, "://");
    const char *host = header(c, "Host"), *forwarded = header(c, "X-Forwarded-Host");
    return name != NULL && ((host != NULL && strcasecmp(name + 3, host) == 0) ||
                            (forwarded != NULL && strcasecmp(name + 3, forwarded) == 0));
}

/* Newer browsers say who asks. A link to the page may stand anywhere. */
static bool is_from_other_site(struct MHD_Connection *c)
{
    const char *site = header(c, "Sec-Fetch-Site"), *mode = header(c, "Sec-Fetch-Mode");
    const char *origin = header(c, "Origin");
    if (site != NULL && strcmp(site, "same-origin") == 0)
        return false; /* even if a proxy has rewritten Host */
    if (site != NULL && strcmp(site, "none") != 0 &&
        (mode == NULL || strcmp(mode, "navigate") != 0))
        return true;
    return origin != NULL && !is_own_origin(c, origin);
}

/* ---- the password ---- */

/* Takes as long whatever differs: both are hashed, and all of the hashes is compared. */
static unsigned differs(const char *given, const char *wanted)
{
    char a[HS_HASH_LEN], b[HS_HASH_LEN];
    volatile unsigned difference = 0;
    hs_conf_hash(given, strlen(given), a);
    hs_conf_hash(wanted, strlen(wanted), b);
    for (size_t i = 0; i < HS_HASH_LEN; i++)
        difference |= (unsigned)(a[i] ^ b[i]);
    return difference;
}

static bool has_password(const struct hs_conf *conf)
{
    return conf->metrics_user[0] != '\0' || conf->metrics_password[0] != '\0';
}

static bool knows_password(const struct hs_conf *conf, struct MHD_Connection *c)
{
    char *password = NULL, *user = MHD_basic_auth_get_username_password(c, &password);
    unsigned difference = differs(user == NULL ? "" : user, conf->metrics_user) |
                          differs(password == NULL ? "" : password, conf->metrics_password);
    MHD_free(user);
    MHD_free(password);
    return difference == 0;
}

void access_warn(const struct hs_conf *conf)
{
    bool is_here =
        strncmp(conf->metrics_bind, "127.", 4) == 0 || strcmp(conf->metrics_bind, "::1") == 0;
    if (is_here || (has_password(conf) && conf->metrics_tls))
        return;
    hs_log(HS_LOG_WARNING,
           "Anyone who can reach %s port %u %s. Set %s, or 'metrics-bind 127.0.0.1'.",
           conf->metrics_bind, (unsigned)conf->metrics_port,
           has_password(conf) ? "can intercept the password" : "can read the cluster topology",
           has_password(conf)  ? "'metrics-tls yes'"
           : conf->metrics_tls ? "metrics-user and metrics-password"
                               : "metrics-user, metrics-password and 'metrics-tls yes'");
}

unsigned access_refused(struct hs_http *m, struct MHD_Connection *c, const struct target *t,
                        const char **why)
{
    const struct hs_conf *conf = m->conf.conf;
    if (t->is_probe)
        return 0;
    if (!hs_conf_client_allows(
            conf, MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr)) {
        *why = "this node's 'client-allow' does not include your address";
        return MHD_HTTP_FORBIDDEN;
    }
    if (has_password(conf) && !knows_password(conf, c)) {
        *why = "authentication required: use metrics-user and metrics-password";
        return MHD_HTTP_UNAUTHORIZED;
    }
    if (strcmp(t->path, "/metrics") == 0)
        return 0;
    if (is_from_other_site(c)) {
        *why = "cross-site request refused; open the dashboard directly";
        return MHD_HTTP_FORBIDDEN;
    }
    if (!has_password(conf) && may_be_rebound(m, c, t)) {
        *why = HS_REBOUND_TEXT ". With metrics-user and metrics-password, any name works";
        return MHD_HTTP_FORBIDDEN;
    }
    return 0;
}
