/* duplicate_id.c - refuses to start while another process runs with the ID in nodes.conf.
 *
 * A second process from a copy of that file gives one node two addresses. Its peers then switch
 * between them several times a second, and redirect clients and replicas each time. Before the
 * ports open, this process therefore sends a PING to the address in the file. The PING has an
 * unknown ID, so every server answers it, and changes nothing.
 *
 * Usually nobody listens there and the kernel says so at once. A host that does not answer within
 * CONNECT_MS is gone: a node that moved when its old one died is to start. Who accepts may be
 * busy, and has longer. With TLS on the bus nobody is asked; the others tell of such a twin
 * (+twin). A guard or an agent, which may have been given a server's directory, then refuses if
 * the file names another bus port than its own, and that port accepts a connection. */
#include "daemon_int.h"

#include "hearsay/client.h"

#include <string.h>

enum { CONNECT_MS = 300, ANSWER_MS = 5000, ANSWER_N = HS_OFF_SENDER + HS_ID_LEN };

static bool send_ping(struct hs_remote *peer)
{
    uint8_t frame[HS_HDR_LEN];
    struct hs_hdr h = {.myip = "", .flags = HS_NODE_MASTER, .state = 1};
    memset(h.sender.hex, '0', sizeof(h.sender.hex));
    hs_wire_build_hdr(frame, &h);
    hs_wire_finish(frame, HS_MSG_PING, 0, 0, sizeof(frame));
    return hs_remote_write(peer, frame, sizeof(frame)) == 0;
}

static bool who_answers(const struct daemon *d, const char *ip, uint16_t cport,
                        struct hs_node_id *id)
{
    uint8_t answer[ANSWER_N];
    uint32_t len;
    struct hs_remote peer;
    struct hs_remote_conf conf = {.host = ip,
                                  .tls = d->keyring != NULL ? hs_keyring_probe(d->keyring) : NULL,
                                  .port = cport,
                                  .connect_ms = CONNECT_MS,
                                  .reply_ms = ANSWER_MS};
    if (hs_remote_open(&peer, &conf) != 0)
        return false;
    bool is_node = send_ping(&peer) && hs_remote_read(&peer, answer, sizeof(answer)) == 0 &&
                   hs_wire_frame_len(answer, sizeof(answer), UINT32_MAX, &len) == HS_WIRE_OK;
    hs_remote_close(&peer);
    if (is_node)
        memcpy(id->hex, answer + HS_OFF_SENDER, HS_ID_LEN);
    return is_node;
}

static bool accepts(const char *ip, uint16_t cport)
{
    struct hs_remote peer;
    if (hs_remote_open(&peer, &(struct hs_remote_conf){
                                  .host = ip, .port = cport, .connect_ms = CONNECT_MS}) != 0)
        return false;
    hs_remote_close(&peer);
    return true;
}

static bool is_running(const struct daemon *d, const char *ip, const struct hs_topo_node *self)
{
    const struct hs_conf *c = &d->conf;
    struct hs_node_id id;
    if (c->tls_cluster)
        return is_beside_servers(c) && self->cport != hs_conf_bus_port(c) &&
               self->cport != c->announce_bus_port && accepts(ip, self->cport);
    return who_answers(d, ip, self->cport, &id) && memcmp(id.hex, self->id.hex, HS_ID_LEN) == 0;
}

int daemon_check_twin(const struct daemon *d)
{
    const struct hs_topo_node *self = &d->boot->nodes[0];
    /* A server that has met no other does not know its address. */
    const char *ip = self->ip[0] == '\0' && is_beside_servers(&d->conf) ? "127.0.0.1" : self->ip;
    if (hs_conf_is_fleet(&d->conf))
        return DAEMON_OK; /* a clone takes a new ID when it meets the fleet */
    if (d->is_fresh || ip[0] == '\0' || self->cport == 0 || !is_running(d, ip, self))
        return DAEMON_OK;
    return daemon_fail(d, DAEMON_REFUSED,
                       "%s/%s is the file of a node that is running: %.*s answers at %s, bus port "
                       "%u. Stop that one if this is to take its place; for a node of its own, "
                       "use another dir.",
                       d->conf.dir, d->conf.cluster_config_file, HS_ID_LEN, self->id.hex, ip,
                       (unsigned)self->cport);
}
