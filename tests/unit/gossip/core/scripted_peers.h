/* scripted_peers.h - one core in virtual time, and peers whose frames the test writes.
 *
 * Peer i listens on the bus port 17000 + i, and the IDs ascend with i. peers[SELF] holds the last
 * record that the core has sent. Every function here delivers its events at once, and records the
 * core's actions. The peers react to those actions only in run() (scripted_fleet.h).
 */
#ifndef SCRIPTED_PEERS_H
#define SCRIPTED_PEERS_H

#include "core_solo.h"

#include <stdio.h>

enum { PEERS_MAX = 1200, LINKS_MAX = 256, REACTIONS_MAX = 4096, CPORT = 17000 };

enum host {
    HOST_ANSWERS, /* accepts connections, and answers every PING and heartbeat */
    HOST_SILENT,  /* reacts to nothing, so the test can write each reaction itself */
    HOST_REFUSES,
};

struct scripted_peer {
    /* What the peer says. */
    enum host host;
    struct hs_node_id id;
    const char *ip;
    const char *link_ip, *local_ip; /* the far end (NULL: `ip`) and the core's end of new links */
    uint64_t version;
    struct hs_life_ext life;
    const char *services; /* a list or a summary, or NULL */
    bool has_slot;        /* peer i owns slot i */
    uint32_t master;      /* SELF for none */
    uint8_t mode, mesh, fleet, abilities;
    uint8_t flags; /* HS_MESH_* of every mesh frame */
    const struct hs_gossip *gossip;
    uint16_t gossip_n;
    /* What the core has done to the peer. */
    struct hs_link in, out; /* as the core sees them */
    struct hs_dial dial;
    uint32_t dials_n, asks_n, closings_n;
    uint32_t got[HS_MSG_TYPES], got_items[HS_ITEM_DEFINITIONS + 1];
    uint8_t got_abilities;
    /* What the core has told any peer about this peer. */
    enum hs_mesh_status told_status;
    bool is_reported; /* by the core itself */
};

struct reaction {
    enum { REACT_DIAL, REACT_PING, REACT_ASK } to;
    uint32_t peer;
    struct hs_link link;
    struct hs_dial dial;
    uint8_t flags;
};

static struct solo s;
static struct scripted_peer peers[PEERS_MAX];
static struct {
    struct {
        bool is_up;
        uint32_t gen, peer;
    } links[LINKS_MAX];
    struct reaction reactions[REACTIONS_MAX];
    uint32_t reactions_n;
    uint32_t items_len; /* of the mesh frame that is being written */
    uint32_t notes[HS_NOTES];
    uint32_t replies[HS_CMD_ERR_STOPPING + 1];
    char own_ip[HS_IP_LEN];
    bool skips_checks; /* for a large set-up: each check walks the whole table */
} script;

static inline const uint8_t *id_of(uint32_t i)
{
    return (const uint8_t *)peers[i].id.hex;
}

static inline bool is_up(struct hs_link l)
{
    return script.links[l.ix].is_up && script.links[l.ix].gen == l.gen;
}

/* ---- the core's actions ---- */

/* The number in an ID from prepare_fleet(). */
static inline struct scripted_peer *peer_of(const uint8_t *id)
{
    uint32_t i = 0;

    for (uint32_t k = HS_ID_LEN - 4; k < HS_ID_LEN; k++)
        i = 10 * i + (uint32_t)(id[k] - '0');
    return &peers[memcmp(id, &s.core->hot[SELF].id, HS_ID_LEN) == 0 ? SELF : i % PEERS_MAX];
}

static inline void expect_reaction(struct reaction r)
{
    ck_assert_uint_lt(script.reactions_n, REACTIONS_MAX);
    script.reactions[script.reactions_n++] = r;
}

static inline void record_item(const struct hs_item *item)
{
    struct scripted_peer *about = item->id == NULL ? NULL : peer_of(item->id);
    struct hs_record_fields fields;

    if (about == NULL)
        return;
    if (item->type == HS_ITEM_MEMBER && about == &peers[SELF]) {
        hs_wire_record_read(item->data, item->data_len, &fields);
        about->version = item->number;
        about->life = fields.life;
        memcpy(script.own_ip, item->ip, HS_IP_LEN);
    }
    if (item->type == HS_ITEM_STATUS)
        about->told_status = (enum hs_mesh_status)item->small;
    if (item->type == HS_ITEM_TALLY && item->small == HS_TALLY_IDS)
        for (uint32_t off = 0; off < item->data_len; off += HS_ID_LEN)
            about->is_reported |= memcmp(item->data + off, id_of(SELF), HS_ID_LEN) == 0;
}

static inline void record_frame(const struct hs_action *a)
{
    struct reaction r = {.to = REACT_PING, .peer = script.links[a->link.ix].peer, .link = a->link};
    struct scripted_peer *p = &peers[r.peer];
    struct hs_view v;
    struct hs_item item;

    ck_assert_int_eq(hs_wire_check(s.acts.bytes + a->off, a->len, &v), HS_WIRE_OK);
    if (v.type <= HS_MSG_MEET) {
        p->got[v.type]++;
        p->got_abilities = hs_wire_marks(v.frame).abilities;
    }
    if (v.type == HS_MSG_PING || v.type == HS_MSG_MEET)
        expect_reaction(r);
    if (v.type != HS_MSG_MESH)
        return;
    r.to = REACT_ASK;
    r.flags = (uint8_t)hs_get64(v.frame + HS_OFF_MESH_FLAGS);
    p->asks_n += (r.flags & HS_MESH_ASK) != 0;
    p->closings_n += (r.flags & HS_MESH_CLOSING) != 0;
    if ((r.flags & HS_MESH_ASK) != 0)
        expect_reaction(r);
    for (uint32_t off = HS_MESH_HDR_LEN; hs_wire_item_next(&v, &off, &item);) {
        p->got_items[item.type]++;
        record_item(&item);
    }
}

static inline void step(struct hs_event ev)
{
    hs_core_step(s.core, &ev, s.now, &s.acts);
    if (!script.skips_checks)
        hs_core_check(s.core);
    for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++) {
        if (a->type == HS_ACT_CONNECT) {
            uint32_t i = (uint32_t)a->port - CPORT;
            ck_assert_uint_lt(i, PEERS_MAX);
            peers[i].dial = a->dial;
            peers[i].dials_n++;
            expect_reaction((struct reaction){.to = REACT_DIAL, .peer = i, .dial = a->dial});
        } else if (a->type == HS_ACT_SEND && a->control) {
            record_frame(a);
        } else if (a->type == HS_ACT_CLOSE) {
            script.links[a->link.ix].is_up = false;
        } else if (a->type == HS_ACT_NOTE) {
            script.notes[a->note]++;
        } else if (a->type == HS_ACT_REPLY) {
            script.replies[a->err]++;
        }
    }
}

static inline void command(struct hs_cmd cmd)
{
    cmd.token = 1;
    step((struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
}

/* ---- connections ---- */

static inline struct hs_link open_link(uint32_t i, struct hs_link_up up)
{
    const struct scripted_peer *p = &peers[i];
    uint32_t ix = 0;

    while (ix < LINKS_MAX - 1 && script.links[ix].is_up)
        ix++;
    ck_assert(!script.links[ix].is_up);
    struct hs_link l = {ix, ++script.links[ix].gen};

    script.links[ix].is_up = true;
    script.links[ix].peer = i;
    snprintf(up.peer_ip, HS_IP_LEN, "%s", p->link_ip != NULL ? p->link_ip : p->ip);
    snprintf(up.local_ip, HS_IP_LEN, "%s", p->local_ip);
    step((struct hs_event){.type = HS_EV_LINK_UP, .link = l, .up = &up});
    return l;
}

static inline struct hs_link connects(uint32_t i)
{
    return peers[i].in = open_link(i, (struct hs_link_up){0});
}

/* Completes the core's last dial of the peer. */
static inline struct hs_link accepts(uint32_t i)
{
    ck_assert_uint_gt(peers[i].dials_n, 0);
    return peers[i].out =
               open_link(i, (struct hs_link_up){.outbound = true, .dial = peers[i].dial});
}

/* Ends the core's last dial of the peer. `ev` says why. */
static inline void dial_fails(uint32_t i, struct hs_event ev)
{
    ck_assert_uint_gt(peers[i].dials_n, 0);
    ev.type = HS_EV_DIAL_FAILED;
    ev.dial = peers[i].dial;
    step(ev);
}

static inline void closes(struct hs_link l)
{
    if (!is_up(l))
        return;
    script.links[l.ix].is_up = false;
    step((struct hs_event){.type = HS_EV_LINK_DOWN, .link = l});
}

/* ---- frames ---- */

static inline void frame_arrives(struct hs_link l, uint32_t len)
{
    struct hs_view v;

    ck_assert(is_up(l));
    ck_assert_int_eq(hs_wire_check(s.frame, len, &v), HS_WIRE_OK);
    step((struct hs_event){.type = HS_EV_RECV, .link = l, .msg = &v});
}

static inline void put_header(uint8_t *dst, uint32_t i)
{
    const struct scripted_peer *p = &peers[i];
    uint8_t slots[HS_SLOTS_BYTES] = {0};
    struct hs_hdr h = solo_hdr(i);

    h.sender = p->id;
    h.myip = p->ip;
    if (p->has_slot) {
        hs_slot_set(slots, i);
        h.slots = slots;
        h.config_epoch = h.current_epoch = i;
    }
    if (p->master != SELF) {
        h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
        h.slaveof = &peers[p->master].id;
    }
    h.flags |= HS_NODE_LIGHT;
    hs_wire_build_hdr(dst, &h);
    hs_put32(dst + HS_OFF_CLUSTER_NAME, p->life.cluster_name);
    hs_put32(dst + HS_OFF_PROCESS, p->life.cluster_name != 0 ? p->life.process : 0);
    dst[HS_OFF_READS_FOLDED] = 1;
    dst[HS_OFF_MODE] = p->mode;
    dst[HS_OFF_MESH] = p->mesh;
    dst[HS_OFF_FLEET] = p->fleet;
    dst[HS_OFF_ABILITIES] = p->abilities;
}

/* The link's peer sends a PING, a PONG or a MEET. */
static inline void hello(struct hs_link l, uint16_t type)
{
    uint32_t i = script.links[l.ix].peer, len = HS_HDR_LEN;

    put_header(s.frame, i);
    for (uint32_t k = 0; k < peers[i].gossip_n; k++, len += HS_GOSSIP_LEN)
        hs_wire_put_gossip(s.frame + len, &peers[i].gossip[k]);
    hs_wire_finish(s.frame, type, peers[i].gossip_n, 0, len);
    frame_arrives(l, len);
}

/* The add_* functions write the items of the next mesh_frame(). */
static inline void add_item(struct hs_item item)
{
    ck_assert_uint_le(HS_MESH_HDR_LEN + script.items_len + HS_ITEM_MAX, SOLO_FRAME_MAX);
    script.items_len += hs_wire_put_item(s.frame + HS_MESH_HDR_LEN + script.items_len, &item);
}

/* Writes no tags and no flags. A summary follows an empty list. */
static inline uint32_t put_services(uint8_t *dst, const char *services)
{
    char data[3 + HS_SERVICES_SIZE] = {0};
    size_t off = hs_services_is_summary(services) ? 3 : 2, size = strlen(services) + 1;

    memcpy(data + off, services, size);
    return hs_wire_put_ext_tags(dst, data, (uint32_t)(off + size));
}

/* With an odd version, the item is a stub: the member is outside the overlay. */
static inline void add_record(uint32_t i)
{
    const struct scripted_peer *p = &peers[i];
    uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX], record[HS_RECORD_MAX];
    struct hs_item item = {.type = HS_ITEM_MEMBER,
                           .id = id_of(i),
                           .number = p->version,
                           .port = 7000,
                           .cport = (uint16_t)(CPORT + i),
                           .data = record};
    uint32_t len = HS_HDR_LEN + hs_wire_put_ext_life(pong + HS_HDR_LEN, &p->life);

    put_header(pong, i);
    len += p->services != NULL ? put_services(pong + len, p->services) : 0;
    hs_wire_finish(pong, HS_MSG_PONG, 0, p->services != NULL ? 2 : 1, len);
    if (is_record_version(p->version))
        item.data_len = hs_wire_record_pack(record, pong,
                                            &(struct hs_record){.own_epoch = p->has_slot ? i : 0});
    snprintf(item.ip, HS_IP_LEN, "%s", p->ip);
    add_item(item);
}

static inline void add_status(uint32_t i, enum hs_mesh_status status, uint32_t down_ms)
{
    add_item((struct hs_item){.type = HS_ITEM_STATUS,
                              .id = id_of(i),
                              .number = peers[i].version,
                              .small = (uint8_t)status,
                              .down_ms = down_ms});
}

static inline void mesh_frame_with(struct hs_link l, struct hs_mesh_hdr h)
{
    uint32_t len = HS_MESH_HDR_LEN + script.items_len;

    script.items_len = 0;
    h.flags |= peers[script.links[l.ix].peer].flags;
    hs_wire_finish_mesh(s.frame, &h, len);
    frame_arrives(l, len);
}

/* The link's peer sends the added items. Its hashes differ from the core's. */
static inline void mesh_frame(struct hs_link l, uint8_t flags)
{
    mesh_frame_with(l, (struct hs_mesh_hdr){.flags = flags});
}

#endif
