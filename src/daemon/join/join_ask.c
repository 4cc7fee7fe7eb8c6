/* join_ask.c - asks a seed who it is and which cluster it belongs to, without becoming a member.
 *
 * CLUSTER NODES gives the bus port and the whole cluster, but may need a password. A bus PING needs
 * none and changes nothing. Its PONG has the seed's id, mode and slots, and a sample of the other
 * members. It also proves that the bus port is reachable, which a firewall often prevents. */
#include "join_int.h"

#include "hearsay/server_text.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

enum {
    CONNECT_MS = 2000,
    BUSY_SEED_MS = 10000,               /* an abandoned TLS handshake only adds to a seed's load */
    HUNG_SEED_MS = BUSY_SEED_MS - 1000, /* the seed's own timeout may end the handshake first */
    ANSWER_MS = 5000,
    NODES_REPLY_MAX = 16 << 20, /* of CLUSTER NODES; the rest is not read */
    PONG_MAX = 4 << 20,
    /* Each PONG names a tenth of the cluster, and at least three nodes. */
    SAMPLES = 16,
    NOTE_LEN = 200,
};

static int dial(struct hs_remote *r, const struct join_asker *a, const char *ip, uint16_t port,
                struct ssl_ctx_st *tls)
{
    return hs_remote_open(
        r, &(struct hs_remote_conf){.host = ip,
                                    .port = port,
                                    .tls = tls,
                                    .source_ip = a->source_ip,
                                    .has_small_segments = true,
                                    .connect_ms = CONNECT_MS,
                                    .handshake_ms = a->probe != NULL && a->patience_ms == 0
                                                        ? BUSY_SEED_MS
                                                        : a->patience_ms,
                                    .reply_ms = a->patience_ms != 0 ? a->patience_ms : ANSWER_MS,
                                    .reply_max = NODES_REPLY_MAX,
                                    .stop = a->stop});
}

/* False if the reply lacks the seed's own line. */
static bool take_nodes(struct seed *s, const struct hs_reply *reply)
{
    bool has_own = false;
    struct hs_nodes_reader r = {.rest = hs_text_lines(reply)};
    for (struct hs_nodes_line line; hs_nodes_next(&r, &line);) {
        if ((line.flags & HS_NODE_HANDSHAKE) != 0)
            continue;
        join_view_add(&s->view, line.id.hex);
        for (struct hs_nodes_slots item; hs_nodes_next_slots(&line, &item);)
            for (uint32_t slot = item.first; item.kind == HS_SLOTS_OWNED && slot <= item.last;
                 slot++)
                hs_slot_set(s->view.slots, slot);
        if ((line.flags & HS_NODE_MYSELF) != 0 && line.cport != 0) {
            s->cport = line.cport;
            has_own = true;
        }
    }
    return has_own && r.error == NULL;
}

/* With `monitor` the seeds are guards, which never get the servers' password. */
static bool may_authenticate(const struct hs_conf *c, const char *ip)
{
    return c->guard_auth_pass[0] != '\0' && !hs_conf_is_outside(c) &&
           hs_conf_guard_auth_allows(c, ip);
}

/* A fleet member has no CLUSTER NODES. */
static bool ask_bus_port(struct hs_remote *r, struct seed *s)
{
    struct hs_reply status, key, value;
    if (HS_REMOTE_CALL(r, &status, "HEARSAY", "STATUS", "MYSELF") != 0)
        return false;
    while (s->cport == 0 && hs_reply_shift(&status, &key) && hs_reply_shift(&status, &value))
        if (hs_reply_equals(&key, "bus-port"))
            s->cport = (uint16_t)value.number;
    return s->cport != 0;
}

/* Leaves note empty if the seed listed its cluster. Returns 0 for any reply, or a negative errno.
 */
static int ask_nodes(struct hs_remote *r, const struct hs_conf *auth, struct seed *s,
                     char note[NOTE_LEN])
{
    struct hs_reply reply;
    int err = auth != NULL && may_authenticate(auth, s->ip)
                  ? hs_remote_auth(r, auth->guard_auth_user, auth->guard_auth_pass, &reply)
                  : 0;
    if (err == 0)
        err = HS_REMOTE_CALL(r, &reply, "CLUSTER", "NODES");
    note[0] = '\0';
    if (err == -ECONNRESET)
        snprintf(note, NOTE_LEN, "the client port closes the connection, as a TLS port does");
    else if (err == 0 && hs_reply_starts(&reply, "DENIED"))
        snprintf(note, NOTE_LEN, "the client port is protected");
    else if (err == 0 && s->cport == 0 && hs_reply_starts(&reply, "ERR This instance has cluster"))
        snprintf(note, NOTE_LEN, "%s", ask_bus_port(r, s) ? "" : "the seed is in no cluster");
    else if (err == 0 && reply.type == HS_REPLY_ERROR)
        snprintf(note, NOTE_LEN, "CLUSTER NODES failed with '%.*s'",
                 (int)(reply.n < 100 ? reply.n : 100), reply.text);
    else if (err != 0 || !take_nodes(s, &reply))
        snprintf(note, NOTE_LEN, "no valid reply to CLUSTER NODES");
    hs_remote_close(r);
    return err;
}

/* Without the full list, a cluster that is up or has a replica is assumed to have every slot. */
static void take_pong(const struct join_asker *a, struct seed *s, const struct hs_view *v,
                      bool is_listed)
{
    const uint8_t *p = v->frame;
    uint16_t flags = hs_get16(p + HS_OFF_FLAGS);
    bool is_served = p[HS_OFF_STATE] == 0 || (flags & HS_NODE_SLAVE) != 0;
    uint32_t ours = hs_conf_name_hash(a->conf), theirs = hs_get32(p + HS_OFF_CLUSTER_NAME);
    uint8_t bits = hs_wire_marks(p).abilities;
    s->is_named = theirs != 0;
    s->has_other_name = ours != theirs && !(ours == 0 ? (bits & HS_NAMED_ADMITS) != 0
                                                      : theirs == 0 && a->admits_unnamed);
    s->has_left = (bits & HS_NAMED_LEFT) != 0;
    if (ours != 0) /* a named node never has the list, so any slot counts as all */
        is_served = (bits & HS_ABLE_SLOTLESS) == 0;
    memcpy(s->id.hex, p + HS_OFF_SENDER, HS_ID_LEN);
    s->is_hearsay = p[HS_OFF_MODE] != HS_MODE_MEMBER;
    s->is_monitor = p[HS_OFF_MODE] == HS_MODE_MONITOR;
    join_view_add(&s->view, s->id.hex);
    for (uint32_t i = 0; i < v->gossip_n; i++) {
        const uint8_t *g = hs_view_gossip(v, i);
        join_view_add(&s->view, g + HS_G_ID);
        is_served = is_served || (hs_get16(g + HS_G_FLAGS) & HS_NODE_SLAVE) != 0;
    }
    for (size_t i = 0; i < HS_SLOTS_BYTES && !is_listed && !s->is_monitor; i++)
        s->view.slots[i] |= is_served ? UINT8_MAX : p[HS_OFF_SLOTS + i];
}

static int ping(const struct join_asker *a, struct hs_remote *r, struct seed *s, bool is_listed)
{
    uint8_t start[HS_FRAME_PEEK];
    uint32_t len;
    struct hs_view v;
    int err = hs_remote_write(r, a->ping, sizeof(a->ping));
    if (err != 0 || (err = hs_remote_read(r, start, sizeof(start))) != 0)
        return err;
    if (hs_wire_frame_len(start, sizeof(start), PONG_MAX, &len) != HS_WIRE_OK || len < HS_HDR_LEN)
        return -EPROTO;
    uint8_t *frame = hs_alloc(len);
    if (frame == NULL)
        return -ENOMEM;
    memcpy(frame, start, sizeof(start));
    err = hs_remote_read(r, frame + sizeof(start), len - sizeof(start));
    if (err == 0 && (hs_wire_check(frame, len, &v) != HS_WIRE_OK || v.type != HS_MSG_PONG ||
                     !hs_wire_id_valid(frame + HS_OFF_SENDER)))
        err = -EPROTO;
    if (err == 0)
        take_pong(a, s, &v, is_listed);
    hs_free(frame);
    return err;
}

static void explain_closed_bus(struct seed *s, const char *error, const char *note)
{
    bool is_guess = note[0] != '\0';
    int n = snprintf(s->why, sizeof(s->why), "bus port %u%s%s%s: %.100s", (unsigned)s->cport,
                     is_guess ? " (assumed, because " : "", note, is_guess ? ")" : "", error);
    if (is_guess && s->port > HS_BUS_PORT_OFFSET && (size_t)n < sizeof(s->why))
        snprintf(s->why + n, sizeof(s->why) - (size_t)n,
                 ". If %u is the bus port, give the client port instead, such as %u",
                 (unsigned)s->port, (unsigned)(s->port - HS_BUS_PORT_OFFSET));
}

/* The small packets of the TCP handshake have arrived, and the first large ones may not have. */
static void explain_silent_bus(struct seed *s)
{
    s->is_silent = true;
    snprintf(s->why, sizeof(s->why),
             "bus port %u accepts the connection, but does not answer. The seed hangs, or the path "
             "drops large packets: check the MTU of tunnels",
             (unsigned)s->cport);
}

bool join_ask_bus(const struct join_asker *a, struct seed *s, const char *note)
{
    struct hs_remote r;
    bool is_named = a->conf->cluster_name[0] != '\0', is_listed = !is_named && note[0] == '\0';
    int64_t began_at = hs_clock().mono.ms;
    int err = dial(&r, a, s->ip, s->cport, a->probe != NULL ? a->probe : a->tls);
    if (err != 0) {
        if (r.was_accepted && (err == -ETIMEDOUT || hs_clock().mono.ms - began_at >= HUNG_SEED_MS))
            explain_silent_bus(s);
        else
            explain_closed_bus(s, r.error, note);
        return false;
    }
    err = ping(a, &r, s, is_listed);
    bool needs_samples =
        !is_listed && !s->is_monitor && (!is_named || join_view_has_slots(&s->view));
    for (int i = 1; err == 0 && i < SAMPLES && needs_samples; i++)
        err = ping(a, &r, s, is_listed);
    hs_remote_close(&r);
    if (err == -ECONNRESET || err == -EPIPE ||
        (err == -EPROTO && a->probe == NULL && a->tls == NULL))
        snprintf(
            s->why, sizeof(s->why),
            "bus port %u closes the connection. Check that 'tls-cluster' and "
            "'cluster-key-file' are the same on both "
            "nodes, and that the seed's 'bus-allow' includes this host. The seed's log has the "
            "cause",
            (unsigned)s->cport);
    else if (err == -ETIMEDOUT)
        explain_silent_bus(s);
    else if (err != 0)
        snprintf(s->why, sizeof(s->why), "bus port %u does not answer a PING: %.200s",
                 (unsigned)s->cport, r.error[0] != '\0' ? r.error : strerror(-err));
    else
        snprintf(s->why, sizeof(s->why), "%s",
                 s->has_left ? "that node has left the cluster" : note);
    return err == 0 && !s->has_left;
}

bool join_ask(const struct join_asker *a, struct seed *s)
{
    struct hs_remote r;
    char note[NOTE_LEN] = "";
    if (!hs_conf_may_dial(&a->bus_allow, s->ip)) {
        snprintf(s->why, sizeof(s->why), "this node's 'bus-allow' does not include that address");
        return false;
    }
    if (a->conf->cluster_name[0] != '\0' && s->cport != 0)
        return join_ask_bus(a, s, note);
    int err = dial(&r, a, s->ip, s->port, NULL);
    if (err != 0) {
        snprintf(s->why, sizeof(s->why), "client port %u: %s", (unsigned)s->port, strerror(-err));
        return false;
    }
    /* Beside a TLS bus the client port may be of either kind. The first request carries no
     * password, so that none is sent to a TLS port in the clear. */
    err = ask_nodes(&r, a->tls == NULL ? a->conf : NULL, s, note);
    if (a->tls != NULL && note[0] != '\0') {
        if (dial(&r, a, s->ip, s->port, err == 0 ? NULL : a->tls) == 0)
            ask_nodes(&r, a->conf, s, note);
        else
            snprintf(note, sizeof(note), "the client port failed: %.100s", r.error);
    }
    if (s->cport != 0)
        return join_ask_bus(a, s, note);
    snprintf(s->why, sizeof(s->why), "%s, so the bus port is unknown", note);
    return false;
}
