/* revocation.c - closes the links whose shared key has been removed.
 *
 * The links close one at a time, so that the node keeps most of its links while they reconnect.
 */
#include "tls/secure.h"

#include <errno.h>

void revoke_links(struct hs_reactor *r)
{
    struct hs_keyring *keyring = r->net->conf.keyring;
    struct revocation *v = &r->revocation;

    if (keyring == NULL)
        return;
    uint32_t removals_n = hs_keyring_removals(keyring);

    if (removals_n != v->removals_n)
        *v = (struct revocation){.removals_n = removals_n, .left_n = r->net->conf.conns_max};
    while (v->left_n > 0 && r->now_ms - v->closed_ms >= REVOKE_PAUSE_MS) {
        struct conn *c = &r->conns[--v->left_n];
        if (c->kind != CONN_FREE && c->life != LIFE_CLOSING && c->secure != NULL &&
            hs_keyring_is_revoked(keyring, c->secure->tls)) {
            conn_close(r, c, EKEYREVOKED);
            v->closed_ms = r->now_ms;
        }
    }
}

void hs_net_renew_keyring(struct hs_net *n, const void *unique, size_t len)
{
    if (n->conf.keyring != NULL)
        hs_keyring_renew(n->conf.keyring, unique, len);
}
