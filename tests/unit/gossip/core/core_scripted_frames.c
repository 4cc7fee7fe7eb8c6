/* core_scripted_frames.c - the connections and frames of scripted_peers.h. */
#include "scripted_peers.h"

const uint8_t *id_of(uint32_t i)
{
    return (const uint8_t *)peers[i].id.hex;
}

/* Most IDs end in the peer's number. An ID that no peer has counts as the last peer's. */
uint32_t peer_with(const void *id)
{
    const uint8_t *hex = id;
    uint32_t i = 0;

    if (memcmp(id, &s.core->hot[SELF].id, HS_ID_LEN) == 0)
        return SELF;
    for (uint32_t k = HS_ID_LEN - 4; k < HS_ID_LEN; k++)
        i = 10 * i + (uint32_t)(hex[k] - '0');
    if (i < SCRIPTED_MAX && memcmp(id, id_of(i), HS_ID_LEN) == 0)
        return i;
    for (i = 1; i < SCRIPTED_MAX - 1 && memcmp(id, id_of(i), HS_ID_LEN) != 0;)
        i++;
    return i;
}

/* ---- connections ---- */

bool is_up(struct hs_link l)
{
    return script.links[l.ix].is_up && script.links[l.ix].gen == l.gen;
}

static struct hs_link open_link(uint32_t i, struct hs_link_up up)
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
    step((struct hs_event){.type = HS_EV_LINK_UP, .link_up.link = l, .link_up.up = &up});
    return l;
}

struct hs_link connects(uint32_t i)
{
    return peers[i].in = open_link(i, (struct hs_link_up){0});
}

struct hs_link accepts(uint32_t i)
{
    ck_assert_uint_gt(peers[i].dials_n, 0);
    return peers[i].out =
               open_link(i, (struct hs_link_up){.outbound = true, .dial = peers[i].dial});
}

void dial_fails(uint32_t i, struct hs_event ev)
{
    ck_assert_uint_gt(peers[i].dials_n, 0);
    ev.type = HS_EV_DIAL_FAILED;
    ev.dial_failed.dial = peers[i].dial;
    step(ev);
}

void closes(struct hs_link l)
{
    if (!is_up(l))
        return;
    script.links[l.ix].is_up = false;
    step((struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = l});
}

/* ---- headers ---- */

void frame_arrives(struct hs_link l, uint32_t len)
{
    ck_assert(is_up(l));
    solo_frame(&s, l, len);
}

struct hs_hdr header_of(uint32_t i)
{
    static uint8_t slots[HS_SLOTS_BYTES];
    const struct scripted_peer *p = &peers[i];
    struct hs_hdr h = solo_hdr(i);

    h.sender = p->id;
    h.myip = p->ip;
    if (p->has_slot) {
        hs_slot_set(memset(slots, 0, sizeof(slots)), i);
        h.slots = slots;
        h.config_epoch = h.current_epoch = i;
    }
    if (p->master != SELF) {
        h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
        h.slaveof = &peers[p->master].id;
    }
    h.flags |= p->is_light ? HS_NODE_LIGHT : 0;
    return h;
}

uint8_t *next_extension(void)
{
    return script.extensions + script.extensions_len;
}

void extend(uint32_t len)
{
    script.extensions_len += len;
    script.extensions_n++;
}

static uint32_t put_frame(uint8_t *dst, uint32_t i, uint16_t type, struct hs_hdr h,
                          uint16_t gossip_n)
{
    const struct scripted_peer *p = &peers[i];
    uint32_t len = HS_HDR_LEN;

    if (script.extensions_n > 0) {
        h.mflags |= HS_MFLAG_EXT_DATA;
        h.flags |= HS_NODE_LIGHT; /* hearsayd numbers its extensions as Valkey does */
    }
    hs_wire_build_hdr(dst, &h);
    hs_put32(dst + HS_OFF_CLUSTER_NAME, p->life.cluster_name);
    hs_put32(dst + HS_OFF_PROCESS, p->life.cluster_name != 0 ? p->life.process : 0);
    hs_put32(dst + HS_OFF_TAGS_STAMP, p->tags_stamp);
    dst[HS_OFF_MODE] = p->mode;
    dst[HS_OFF_MESH] = p->mesh;
    dst[HS_OFF_FLEET] = p->fleet;
    dst[HS_OFF_ABILITIES] = p->abilities | (p->mesh != HS_MESH_NONE ? HS_ABLE_STREAMS : 0);
    solo_complete_marks(dst);
    for (uint32_t k = 0; k < gossip_n; k++, len += HS_GOSSIP_LEN)
        hs_wire_put_gossip(dst + len, &p->gossip[k]);
    memcpy(dst + len, script.extensions, script.extensions_len);
    len += script.extensions_len;
    hs_wire_finish(dst, type, gossip_n, script.extensions_n, len);
    script.extensions_len = script.extensions_n = 0;
    return len;
}

uint32_t put_hello(uint8_t *dst, uint32_t i, uint16_t type, struct hs_hdr h)
{
    return put_frame(dst, i, type, h, peers[i].gossip_n);
}

void hello_with(struct hs_link l, uint16_t type, struct hs_hdr h)
{
    frame_arrives(l, put_hello(s.frame, script.links[l.ix].peer, type, h));
}

void hello(struct hs_link l, uint16_t type)
{
    hello_with(l, type, header_of(script.links[l.ix].peer));
}

/* ---- mesh frames ---- */

void add_item(struct hs_item item)
{
    ck_assert_uint_le(HS_MESH_HDR_LEN + script.items_len + HS_ITEM_MAX, SOLO_FRAME_MAX);
    script.items_len += hs_wire_put_item(s.frame + HS_MESH_HDR_LEN + script.items_len, &item);
}

/* Writes no tags and no flags. A summary follows an empty list. */
static uint32_t put_services(uint8_t *dst, const char *services)
{
    char data[3 + HS_SERVICES_SIZE] = {0};
    size_t off = hs_services_is_summary(services) ? 3 : 2, size = strlen(services) + 1;

    memcpy(data + off, services, size);
    return hs_wire_put_ext_tags(dst, data, (uint32_t)(off + size));
}

static void add_member(uint32_t i, struct hs_hdr h, uint64_t version, struct hs_record epochs)
{
    uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX], record[HS_RECORD_MAX];
    struct hs_item item = {.type = HS_ITEM_MEMBER,
                           .id = (const uint8_t *)h.sender.hex,
                           .number = version,
                           .port = h.port,
                           .cport = h.cport,
                           .data = record};

    put_frame(pong, i, HS_MSG_PONG, h, 0);
    if (is_record_version(version))
        item.data_len = hs_wire_record_pack(record, pong, &epochs);
    snprintf(item.ip, HS_IP_LEN, "%s", h.myip);
    add_item(item);
}

void add_record_with(struct hs_hdr h, uint64_t version, struct hs_record epochs)
{
    add_member(peer_with(&h.sender), h, version, epochs);
}

void add_record(uint32_t i)
{
    const struct scripted_peer *p = &peers[i];
    struct hs_hdr h = header_of(i);

    extend(hs_wire_put_ext_life(next_extension(), &p->life));
    if (p->services != NULL)
        extend(put_services(next_extension(), p->services));
    add_member(i, h, p->version, (struct hs_record){.own_epoch = h.config_epoch});
}

void add_status(uint32_t i, enum hs_mesh_status status, uint32_t down_ms)
{
    add_item((struct hs_item){.type = HS_ITEM_STATUS,
                              .id = id_of(i),
                              .number = peers[i].version,
                              .small = (uint8_t)status,
                              .down_ms = down_ms});
}

void mesh_frame_with(struct hs_link l, struct hs_mesh_hdr h)
{
    uint32_t len = HS_MESH_HDR_LEN + script.items_len;

    script.items_len = 0;
    h.flags |= peers[script.links[l.ix].peer].flags;
    hs_wire_finish_mesh(s.frame, &h, len);
    frame_arrives(l, len);
}

void mesh_frame(struct hs_link l, uint8_t flags)
{
    mesh_frame_with(l, (struct hs_mesh_hdr){.flags = flags});
}
