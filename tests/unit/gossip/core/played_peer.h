/* played_peer.h - one core whose peers the test plays with marks, extensions and mesh items. */
#ifndef PLAYED_PEER_H
#define PLAYED_PEER_H

#include "core_solo.h"
#include "overlay/tree/tree.h"

#include <stdio.h>

enum { PEER = 1, T = 15000, VERSION = 100 };

static struct solo s;
static struct hs_link peer;   /* the inbound link on which mesh items arrive */
static struct hs_marks marks; /* of the headers that arrive from now on */
static struct hs_topo *snapshot;
static uint8_t extensions[HS_RECORD_EXT_MAX]; /* of the next header or record */
static uint32_t extensions_len;
static uint16_t extensions_n;

static inline void setup(void)
{
    marks = (struct hs_marks){0};
    snapshot = NULL;
    extensions_len = extensions_n = 0;
    solo_init(&s);
    s.conf.node_timeout_ms = T;
}

static inline void teardown(void)
{
    hs_topo_destroy(snapshot);
    solo_fini(&s);
}

static inline uint8_t *next_extension(void)
{
    return extensions + extensions_len;
}

/* Adds the extension of `len` bytes that was written to next_extension(). */
static inline void extend(uint32_t len)
{
    extensions_len += len;
    extensions_n++;
}

/* A master without slots, at the address that solo_topo() gives it. */
static inline struct hs_hdr header_of(uint32_t node)
{
    struct hs_hdr h = solo_hdr(node);

    h.myip = "127.0.0.1";
    return h;
}

/* The result is valid until the next call. */
static inline struct hs_hdr claim_of(uint32_t node, uint64_t epoch, uint32_t first, uint32_t last)
{
    static uint8_t slots[HS_SLOTS_BYTES];
    struct hs_hdr h = header_of(node);

    memset(slots, 0, sizeof(slots));
    for (uint32_t slot = first; slot <= last; slot++)
        hs_slot_set(slots, slot);
    h.slots = slots;
    h.config_epoch = h.current_epoch = epoch;
    return h;
}

/* The result is valid until the next call. */
static inline struct hs_hdr as_replica(struct hs_hdr h, uint32_t master)
{
    static struct hs_node_id id;

    id = solo_id(master);
    h.slaveof = &id;
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    return h;
}

/* Writes a frame with the marks and the pending extensions to s.frame, and returns its length. */
static inline uint32_t build_header(uint16_t type, struct hs_hdr h)
{
    uint32_t len = HS_HDR_LEN + extensions_len;

    if (extensions_n > 0) {
        h.mflags |= HS_MFLAG_EXT_DATA;
        h.flags |= HS_NODE_LIGHT; /* hearsayd numbers its extensions as Valkey does */
    }
    hs_wire_build_hdr(s.frame, &h);
    s.frame[HS_OFF_READS_FOLDED] = marks.reads_folded;
    s.frame[HS_OFF_ABILITIES] = marks.abilities;
    s.frame[HS_OFF_MESH] = marks.mesh;
    hs_put32(s.frame + HS_OFF_TAGS_STAMP, marks.tags_stamp);
    hs_put32(s.frame + HS_OFF_CLUSTER_NAME, s.conf.cluster_name);
    memcpy(s.frame + HS_HDR_LEN, extensions, extensions_len);
    hs_wire_finish(s.frame, type, 0, extensions_n, len);
    extensions_len = extensions_n = 0;
    return len;
}

static inline void header_arrives(struct hs_link l, uint16_t type, struct hs_hdr h)
{
    solo_frame(&s, l, build_header(type, h));
}

/* The sender opens a link with a PING. */
static inline struct hs_link pings(struct hs_hdr h)
{
    struct hs_link l = solo_accept(&s);

    header_arrives(l, HS_MSG_PING, h);
    return l;
}

/* The core connects to the node, which answers with that header. */
static inline struct hs_link answers(uint16_t node, struct hs_hdr h)
{
    struct hs_link l = solo_connect(&s, node);

    header_arrives(l, HS_MSG_PONG, h);
    return l;
}

static inline void item_arrives(struct hs_item item)
{
    uint32_t len = HS_MESH_HDR_LEN + hs_wire_put_item(s.frame + HS_MESH_HDR_LEN, &item);

    hs_wire_finish_mesh(
        s.frame, &(struct hs_mesh_hdr){.flags = HS_MESH_NEIGHBOUR | core_mesh_members(s.core)},
        len);
    solo_frame(&s, peer, len);
}

static inline const uint8_t *id_of(uint16_t node)
{
    return (const uint8_t *)s.core->hot[node].id.hex;
}

/* The header's sender has written a record with the pending extensions. */
static inline void request_arrives(struct hs_hdr h, uint64_t version, uint64_t ask_epoch)
{
    uint8_t record[HS_RECORD_MAX];

    build_header(HS_MSG_PONG, h);
    uint32_t len = hs_wire_record_pack(
        record, s.frame, &(struct hs_record){.own_epoch = h.config_epoch, .ask_epoch = ask_epoch});
    item_arrives((struct hs_item){.type = HS_ITEM_MEMBER,
                                  .id = (const uint8_t *)h.sender.hex,
                                  .number = version,
                                  .ip = "127.0.0.1",
                                  .port = h.port,
                                  .cport = h.cport,
                                  .data = record,
                                  .data_len = len});
}

static inline void record_arrives(struct hs_hdr h, uint64_t version)
{
    request_arrives(h, version, 0);
}

static inline void status_arrives(uint16_t node, enum hs_mesh_status status, uint16_t age_ms)
{
    item_arrives((struct hs_item){.type = HS_ITEM_STATUS,
                                  .id = id_of(node),
                                  .number = s.core->mesh.entries[node].version,
                                  .small = (uint8_t)status,
                                  .age_ms = age_ms});
}

/* Starts the core in a sparse mesh, with a link from the node PEER. */
static inline void start_sparse(struct hs_topo *boot)
{
    struct hs_hdr h = header_of(PEER);
    uint8_t slots[HS_SLOTS_BYTES] = {0};

    h.sender = boot->nodes[PEER].id;
    h.config_epoch = boot->nodes[PEER].config_epoch;
    h.slots = slots;
    if (boot->owner[PEER] == PEER)
        hs_slot_set(slots, PEER);
    s.opts.mesh_nodes = 2;
    solo_start(&s, boot);
    marks = (struct hs_marks){.mesh = HS_MESH_SPARSE, .reads_folded = true};
    peer = pings(h);
}

/* n masters. Each of the first three owns the slot with its number, at epoch 1, 2 and 3. */
static inline struct hs_topo *three_voters_among(uint32_t n)
{
    struct hs_topo *boot = solo_topo(n);

    for (uint16_t i = 0; i < 3; i++) {
        boot->owner[i] = i;
        boot->nodes[i].config_epoch = i + 1U;
    }
    return boot;
}

/* The node as a snapshot shows it. The result is valid until the next call. */
static inline const struct hs_topo_node *shown(uint32_t node)
{
    struct hs_node_id id = solo_id(node);

    hs_topo_destroy(snapshot);
    snapshot = solo_view(&s);
    uint16_t ix = hs_topo_find(snapshot, &id);
    return ix == HS_TOPO_NONE ? NULL : &snapshot->nodes[ix];
}

static inline void command(struct hs_cmd cmd)
{
    ck_assert_int_eq(solo_command(&s, cmd), HS_CMD_OK);
}

/* For a command that replies later, or never. */
static inline void submit(struct hs_cmd cmd)
{
    solo_step(&s, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
}

static inline void forget_node(uint32_t node)
{
    command((struct hs_cmd){.type = HS_CMD_FORGET, .id = solo_id(node)});
}

/* Starts a handshake with a new address, and returns the index of its placeholder. */
static inline uint16_t meet_stranger(bool is_automatic)
{
    command((struct hs_cmd){.type = HS_CMD_MEET,
                            .ip = "127.0.0.7",
                            .port = 7000,
                            .cport = 17999,
                            .is_automatic = is_automatic});
    for (uint16_t ix = 1; ix < s.core->nodes_hi; ix++)
        if (is_used(s.core, ix) && has_flag(s.core, ix, HS_NODE_HANDSHAKE))
            return ix;
    ck_abort_msg("no handshake");
}

static inline void pass_ms(int64_t ms)
{
    solo_ticks(&s, (int)(ms / TICK_MS));
}

static inline uint32_t notes_of(enum hs_note note)
{
    uint32_t n = 0;

    for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++)
        n += a->type == HS_ACT_NOTE && a->note == note;
    return n;
}

#endif
