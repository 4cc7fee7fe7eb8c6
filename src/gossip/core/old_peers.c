/* old_peers.c - finds a peer whose release is too old, for an operator's information.
 *
 * No field has a peer's release, so two signs stand in. A peer that lacks marks would lose messages
 * or instances silently, and is refused (cluster_name.c). A neighbour that only lacks the clock
 * still works, and a refusal would turn a skipped upgrade into a partition.
 */
#include "core_int.h"

enum { REFUSED_MS = 60000 }; /* a refused peer that still runs tries again within this time */

/* Call for each heartbeat. An upgraded peer is forgotten at once. */
void core_old_peer_note(struct hs_core *c, const struct link *link, const struct message *m,
                        bool is_too_old)
{
    struct old_peer *p = &c->refused_peer;
    uint16_t port = hs_get16(m->view->frame + HS_OFF_PORT);

    if (is_too_old) {
        *p = (struct old_peer){.until = c->now.mono.ms + REFUSED_MS, .port = port};
        memcpy(p->ip, link->peer_ip, HS_IP_LEN);
    } else if (p->port == port && strcmp(p->ip, link->peer_ip) == 0 &&
               !hs_wire_id_is_anonymous(m->sender)) {
        *p = (struct old_peer){0};
    }
}

void core_old_peer_show(const struct hs_core *c, hs_mono now, struct hs_topo_old_peer *out)
{
    *out = (struct hs_topo_old_peer){0};
    if (now.ms < c->refused_peer.until) {
        *out = (struct hs_topo_old_peer){.port = c->refused_peer.port, .is_refused = true};
        memcpy(out->ip, c->refused_peer.ip, HS_IP_LEN);
        return;
    }
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++) {
        const struct neighbour *n = &c->mesh.neighbours[i];
        if (n->node == SELF || !n->clock.is_missing)
            continue;
        struct address a = core_known_address(c, n->node);
        out->port = a.port;
        memcpy(out->ip, a.ip, HS_IP_LEN);
        return;
    }
}
