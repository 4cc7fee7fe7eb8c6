/* core_scripted_cluster.c - see scripted_cluster.h. */
#include "scripted_cluster.h"

void prepare_masters(void)
{
    prepare_script();
    s.conf.node_timeout_ms = T;
    for (uint32_t i = 0; i < SCRIPTED_MAX; i++)
        peers[i] = (struct scripted_peer){.host = HOST_SILENT,
                                          .id = solo_id(i),
                                          .ip = "127.0.0.1",
                                          .link_ip = "127.0.0.9",
                                          .local_ip = "127.0.0.1"};
}

struct hs_topo *three_voters_among(uint32_t n)
{
    struct hs_topo *boot = solo_topo(n);

    for (uint16_t i = 0; i < 3; i++) {
        boot->owner[i] = i;
        boot->nodes[i].config_epoch = i + 1U;
    }
    return boot;
}

void start_cluster(struct hs_topo *boot)
{
    for (uint32_t i = 0; i < SCRIPTED_MAX; i++) {
        peers[i].id = i < boot->nodes_n ? boot->nodes[i].id : peers[i].id;
        peers[i].life.cluster_name = s.conf.cluster_name;
    }
    solo_start(&s, boot);
}

void start_sparse(struct hs_topo *boot)
{
    uint64_t epoch = boot->nodes[PEER].config_epoch;
    bool has_slot = boot->owner[PEER] == PEER;
    uint8_t slots[HS_SLOTS_BYTES] = {0};

    for (uint32_t i = 1; i < SCRIPTED_MAX; i++)
        peers[i].mesh = HS_MESH_SPARSE;
    s.opts.mesh_nodes = 2;
    start_cluster(boot);
    struct hs_hdr h = header_of(PEER);

    if (has_slot)
        hs_slot_set(slots, PEER);
    h.slots = slots;
    h.config_epoch = epoch;
    pings(h);
}

struct hs_hdr claim_of(uint32_t node, uint64_t epoch, uint32_t first, uint32_t last)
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

struct hs_hdr as_replica(struct hs_hdr h, uint32_t master)
{
    h.slaveof = &peers[master].id;
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    return h;
}

struct hs_link pings(struct hs_hdr h)
{
    struct hs_link l = connects(peer_with(&h.sender));

    hello_with(l, HS_MSG_PING, h);
    return l;
}

static bool is_connecting(uint32_t i)
{
    return peers[i].dials_n > 0 && core_dial_is_current(s.core, peers[i].dial);
}

struct hs_link is_dialled(uint32_t i)
{
    for (int k = 0; k < 40 && !is_connecting(i); k++)
        solo_tick(&s, TICK_MS);
    ck_assert(is_connecting(i));
    return accepts(i);
}

struct hs_link answers(uint32_t i, struct hs_hdr h)
{
    struct hs_link l = is_dialled(i);

    hello_with(l, HS_MSG_PONG, h);
    return l;
}

void relays(void)
{
    mesh_frame_with(peers[PEER].in,
                    (struct hs_mesh_hdr){.flags = HS_MESH_NEIGHBOUR | core_mesh_members(s.core)});
}

void relays_item(struct hs_item item)
{
    add_item(item);
    relays();
}

void relays_record(struct hs_hdr h, uint64_t version)
{
    add_record_with(h, version, (struct hs_record){.own_epoch = h.config_epoch});
    relays();
}

void relays_status(uint16_t node, enum hs_mesh_status status, uint16_t age_ms)
{
    relays_item((struct hs_item){.type = HS_ITEM_STATUS,
                                 .id = id_of(node),
                                 .number = s.core->mesh.entries[node].version,
                                 .small = (uint8_t)status,
                                 .age_ms = age_ms});
}

uint16_t meet_stranger(bool is_automatic)
{
    command_succeeds((struct hs_cmd){.type = HS_CMD_MEET,
                                     .meet.ip = "127.0.0.7",
                                     .meet.port = 7000,
                                     .meet.cport = CPORT + MET,
                                     .meet.is_automatic = is_automatic});
    for (uint16_t ix = 1; ix < s.core->nodes_hi; ix++)
        if (is_used(s.core, ix) && has_flag(s.core, ix, HS_NODE_HANDSHAKE))
            return ix;
    ck_abort_msg("no handshake");
}

void forget_node(uint32_t i)
{
    command_succeeds((struct hs_cmd){.type = HS_CMD_FORGET, .id = peers[i].id});
}

void pass_ms(int64_t ms)
{
    solo_ticks(&s, (int)(ms / TICK_MS));
}
