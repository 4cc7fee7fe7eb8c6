/* revocation.c - closes the connections whose shared key, CA or expected name has been removed.
 *
 * The links close one at a time, so that the node keeps most of its links while they reconnect.
 */
#include "tls/secure.h"

#include <errno.h>

enum { CHECKS_MAX = 16 }; /* per iteration, because a check may verify signatures */

/* Rises whenever a connection may have lost its trust. */
static uint32_t count_changes(const struct hs_net_conf *conf)
{
    return (conf->keyring != NULL ? hs_keyring_removals(conf->keyring) : 0) +
           (conf->tls != NULL ? hs_tls_replacements(conf->tls) : 0);
}

bool revoke_if_untrusted(struct hs_reactor *r, struct conn *c)
{
    struct hs_keyring *keyring = r->net->conf.keyring;

    if (hs_tls_is_revoked(c->secure->tls)) {
        count_add(r->counts, COUNT_tls_failed, 1);
        secure_log_failure(r, c, hs_tls_why(c->secure->tls));
    } else if (keyring == NULL || !hs_keyring_is_revoked(keyring, c->secure->tls)) {
        return false;
    }
    conn_close(r, c, EKEYREVOKED);
    return true;
}

void revoke_links(struct hs_reactor *r)
{
    struct revocation *v = &r->revocation;
    uint32_t changes_n = count_changes(&r->net->conf), checks_n = 0;

    if (changes_n != v->changes_n)
        *v = (struct revocation){.changes_n = changes_n, .left_n = r->net->conf.conns_max};
    while (v->left_n > 0 && checks_n < CHECKS_MAX && r->now_ms - v->closed_ms >= REVOKE_PAUSE_MS) {
        struct conn *c = &r->conns[--v->left_n];
        if (c->kind == CONN_FREE || c->life == LIFE_CLOSING || c->secure == NULL)
            continue;
        bool is_link = c->kind != CONN_CLIENT;

        checks_n++;
        if (revoke_if_untrusted(r, c) && is_link)
            v->closed_ms = r->now_ms;
    }
}

void hs_net_renew_keyring(struct hs_net *n, const void *unique, size_t len)
{
    if (n->conf.keyring != NULL)
        hs_keyring_renew(n->conf.keyring, unique, len);
}
