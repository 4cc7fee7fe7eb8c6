/* recv.c - splits a link's bytes into frames, and reacts to each frame as a peer would. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "bench.h"

enum { RECVS_MAX = 4 }; /* for one event, so that no link starves the others */

static void pong(struct worker *w, struct conn *c)
{
    enum phase phase = (enum phase)atomic_load_explicit(&w->b->phase, memory_order_relaxed);

    if (c->inbound || c->flight_n == 0)
        return; /* a broadcast, not a reply */
    if (phase == PHASE_MEASURE)
        histogram_record(&w->latency, (uint64_t)(w->now_ns - c->flight[c->flight_head]));
    c->flight_head = (c->flight_head + 1) % WINDOW_MAX;
    c->flight_n--;
    count_add(w, N_ANSWERED, 1);
    if (w->b->o->is_overlay && !c->is_meshed && phase >= PHASE_LINK) {
        c->is_meshed = true; /* the target now knows whose link this is */
        (void)conn_ping(w, c, w->now_ns);
        return;
    }
    if (!w->linked[c->peer] && phase >= PHASE_LINK) {
        w->linked[c->peer] = true;
        count_add(w, N_LINKED, 1);
    }
    if (w->b->o->mode == MODE_FLOOD && phase >= PHASE_WARM && phase < PHASE_STOP &&
        c->flight_n < w->b->o->window)
        (void)conn_ping(w, c, w->now_ns);
}

static void ping(struct worker *w, struct conn *c)
{
    count_add(w, N_PINGED, 1);
    if (c->inbound && !w->b->formed[c->peer]) {
        w->b->formed[c->peer] = true;
        count_add(w, N_FORMED, 1);
    }
    conn_send(w, c, HS_MSG_PONG, HS_NIL);
}

static void mesh(struct worker *w, struct conn *c, const struct hs_view *v)
{
    uint64_t flags = hs_get64(v->frame + HS_OFF_MESH_FLAGS);

    atomic_store(&w->b->mesh_hash, hs_get64(v->frame + HS_OFF_MESH_HASH));
    if ((flags & HS_MESH_REPLY) != 0)
        pong(w, c);
    if ((flags & HS_MESH_WANTS_REPLY) == 0)
        return;
    count_add(w, N_PINGED, 1);
    conn_send_heartbeat(w, c, HS_MESH_REPLY | (flags & HS_MESH_NEIGHBOUR));
    /* The target has finished its handshake with the seed, and learns the cluster from it. */
    if (c->inbound && !c->is_meshed && c->peer == 0 && atomic_load(&w->b->phase) == PHASE_FORM)
        conn_send_records(w, c);
    c->is_meshed = true;
}

static void publish(struct worker *w, const struct hs_view *v)
{
    uint32_t n, off = hs_wire_bodies(v, 0, &n);
    struct hs_publish p;

    count_add(w, N_PUBLISHED, n);
    for (; n > 0; n--) {
        off += hs_wire_read_body(v->frame + off, &p);
        if (p.channel_len != 5 || memcmp(p.channel, "bench", 5) != 0 ||
            p.message_len != w->b->o->payload_len)
            fault(w, BAD_PUBLISH, "a PUBLISH with %u bytes of channel and %u of message",
                  p.channel_len, p.message_len);
    }
}

enum { LEAF_MESSAGES, LEAF_TICKETS, LEAF_COUNTS }; /* places in leaf.streams */

static void read_announcement(struct worker *w, struct conn *c, const struct hs_announcement *a)
{
    struct hs_announcement *own =
        &c->leaf->streams[(a->flags & HS_TREE_TICKETS) != 0    ? LEAF_TICKETS
                          : hs_tree_has_counts(a->incarnation) ? LEAF_COUNTS
                                                               : LEAF_MESSAGES];
    bool is_new = own->key == 0;

    if (is_new)
        *own = (struct hs_announcement){
            .flags = HS_TREE_PARENT | (a->flags & HS_TREE_TICKETS),
            .key = a->key,
            .incarnation = a->incarnation,
            .next = a->next,
            .key_sum = hs_wire_id_hash(0, w->b->world.entries + (size_t)c->peer * HS_GOSSIP_LEN),
            .path = a->path + 1,
            .has_key_sum = true,
            .has_path = true};
    if (is_new || (a->flags & HS_TREE_ASK) != 0)
        conn_send_leaf(w, c, own);
}

/* The target announces its streams, and the peer becomes its child. */
static void tree(struct worker *w, struct conn *c, const struct hs_view *v)
{
    uint32_t off = HS_TREE_HDR_LEN;

    if (c->leaf == NULL && (c->leaf = calloc(1, sizeof(*c->leaf))) == NULL) {
        conn_close(w, c, true);
        return;
    }
    for (struct hs_announcement a; !c->closed && hs_wire_announcement_next(v, &off, &a);)
        if (!hs_announcement_is_short(&a))
            read_announcement(w, c, &a);
}

static void relayed(struct worker *w, struct conn *c, const struct hs_view *v)
{
    struct hs_run r;

    hs_wire_run(v, &r);
    bool has_tickets = c->leaf != NULL && r.key == c->leaf->streams[LEAF_TICKETS].key;
    int kind = has_tickets                         ? LEAF_TICKETS
               : hs_tree_has_counts(r.incarnation) ? LEAF_COUNTS
                                                   : LEAF_MESSAGES;

    if (c->leaf == NULL || r.key != c->leaf->streams[kind].key) {
        fault(w, BAD_PUBLISH, "a run of messages that the peer did not ask for");
        return;
    }
    if (kind == LEAF_MESSAGES)
        publish(w, v);
    c->leaf->streams[kind].next = r.first + r.messages_n;
    c->leaf->received += v->len + HS_RUN_COST;
    if (r.is_marked)
        conn_send_leaf(w, c, &c->leaf->streams[kind]);
}

static void recv_frame(struct worker *w, struct conn *c, const struct hs_view *v)
{
    if (!check_frame(w, c, v)) { /* a real node must never hear from an emulated peer */
        conn_close(w, c, true);
        return;
    }
    switch (v->type) {
    case HS_MSG_PING:
    case HS_MSG_MEET:
        ping(w, c);
        break;
    case HS_MSG_PONG:
        pong(w, c);
        break;
    case HS_MSG_FAIL:
        storm_heard_fail(w, v);
        break;
    case HS_MSG_MESH:
        mesh(w, c, v);
        break;
    case HS_MSG_PUBLISH:
        publish(w, v);
        break;
    case HS_MSG_TREE:
        tree(w, c, v);
        break;
    case HS_MSG_RUN:
        relayed(w, c, v);
        break;
    case HS_MSG_UPDATE:
        count_add(w, N_UPDATES, 1);
        break;
    default:
        break;
    }
}

/* Handles the complete frames in p, and returns their total length. */
static size_t frames(struct worker *w, struct conn *c, const uint8_t *p, size_t n)
{
    size_t off = 0;

    while (!c->closed && off < n) {
        struct hs_view v;
        uint32_t len;
        enum hs_wire_err err = hs_wire_frame_len(p + off, n - off, FRAME_MAX, &len);
        if (err == HS_WIRE_MORE || (err == HS_WIRE_OK && len > n - off))
            break;
        if (err == HS_WIRE_OK) {
            err = hs_wire_check(p + off, len, &v);
            err = err == HS_WIRE_OK ? hs_view_ext_err(&v) : err;
        }
        if (err != HS_WIRE_OK) {
            fault(w, BAD_FRAME, "a frame the target sent is malformed: %s", hs_wire_err_str(err));
            conn_close(w, c, true);
            break;
        }
        count_add(w, N_RX, 1);
        count_add(w, N_RX_BYTES, len);
        count_add(w, N_RX_ENTRIES, v.gossip_n);
        recv_frame(w, c, &v);
        off += len;
    }
    return off;
}

static void keep(struct worker *w, struct conn *c, const uint8_t *p, size_t n)
{
    if (n > c->part_max) {
        uint8_t *more = realloc(c->part, n);
        if (more == NULL) {
            conn_close(w, c, true);
            return;
        }
        c->part = more;
        c->part_max = (uint32_t)n;
    }
    if (n > 0)
        memcpy(c->part, p, n);
    c->part_n = (uint32_t)n;
}

static bool read_once(struct worker *w, struct conn *c)
{
    size_t used, all;
    ssize_t n = stream_read(&c->stream, w->buf + FRAME_MAX, RECV_MAX);

    if (n == -EAGAIN)
        return false;
    if (n <= 0) { /* guards and sparse nodes close connections that they no longer need */
        if (!c->inbound || !(w->b->o->answer || w->b->o->is_overlay))
            count_add(w, N_CLOSED, 1);
        conn_close(w, c, false);
        return false;
    }
    /* Prepends the incomplete frame to the new bytes. */
    uint8_t *p = w->buf + FRAME_MAX - c->part_n;
    if (c->part_n > 0)
        memcpy(p, c->part, c->part_n);
    all = c->part_n + (size_t)n;
    used = frames(w, c, p, all);
    if (!c->closed)
        keep(w, c, p + used, all - used);
    return !c->closed && n == RECV_MAX;
}

void recv_ready(struct worker *w, struct conn *c)
{
    for (uint32_t i = 0; i < RECVS_MAX && read_once(w, c); i++) {
    }
}
