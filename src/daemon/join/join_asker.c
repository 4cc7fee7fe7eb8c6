/* join_asker.c - what this node needs to ask another node outside the bus links. */
#include "join_int.h"

#include <string.h>

/* With tls-cluster-verify-node-id a peer accepts only the id in this node's certificate. */
void join_asker_build_ping(struct join_asker *a, const struct hs_topo *t)
{
    struct hs_hdr h = {.myip = "", .flags = HS_NODE_MASTER, .state = 1};
    const struct hs_topo_node *self = &t->nodes[0];
    memset(h.sender.hex, '0', sizeof(h.sender.hex));
    if (a->conf->tls_cluster && a->conf->verify_node_id) {
        h.sender = self->id;
        h.flags = self->flags;
        h.slaveof = self->master == HS_TOPO_NONE ? NULL : &t->nodes[self->master].id;
    }
    hs_wire_build_hdr(a->ping, &h);
    a->ping[HS_OFF_MODE] = hs_conf_is_outside(a->conf) ? HS_MODE_MONITOR : HS_MODE_MEMBER;
    hs_put32(a->ping + HS_OFF_CLUSTER_NAME, hs_conf_name_hash(a->conf));
    if (a->admits_unnamed && hs_conf_name_hash(a->conf) != 0)
        a->ping[HS_OFF_ABILITIES] = HS_NAMED_ADMITS;
    hs_wire_finish(a->ping, HS_MSG_PING, 0, 0, HS_HDR_LEN);
}

bool join_asker_load_tls(struct join_asker *a, char why[JOIN_WHY_LEN])
{
    const struct hs_conf *c = a->conf;
    bool own = c->tls_client_cert_file[0] != '\0';
    if (!c->tls_cluster || a->tls != NULL)
        return true;
    struct hs_remote_tls_conf conf = {
        .ca_file = c->tls_ca_cert_file[0] != '\0' ? c->tls_ca_cert_file : NULL,
        .ca_dir = c->tls_ca_cert_dir[0] != '\0' ? c->tls_ca_cert_dir : NULL,
        .cert_file = own ? c->tls_client_cert_file : c->tls_cert_file,
        .key_file = own ? c->tls_client_key_file : c->tls_key_file,
        .key_password = own ? c->tls_client_key_file_pass : c->tls_key_file_pass,
        .peer_names = c->tls_peer_names};
    a->tls = hs_remote_tls_create(&conf, why, JOIN_WHY_LEN);
    return a->tls != NULL;
}
