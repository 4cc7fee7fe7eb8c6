/* core_scripted_fleet.c - see scripted_fleet.h. */
#include "scripted_fleet.h"

void prepare_fleet(void)
{
    prepare_script();
    s.opts.links_max = LINKS_MAX;
    s.opts.mesh_nodes = HS_MESH_NODES;
    s.conf.node_timeout_ms = TIMEOUT_MS;
    s.conf.restart_timeout_ms = RESTART_MS;
    s.conf.keep_ms = KEEP_MS;
    s.conf.reap_after_ms = REAP_MS;
    s.conf.cluster_name = NAME;
    s.conf.watch_only = true;
    for (uint32_t i = 0; i < SCRIPTED_MAX; i++) {
        char id[HS_ID_LEN + 1];
        peers[i] = (struct scripted_peer){
            .ip = "10.0.0.9",
            .local_ip = "10.0.0.1",
            .version = 2 * (uint64_t)s.now.wall.ms,
            .life = {.reap_after_ms = REAP_MS, .process = 1000 + i, .cluster_name = NAME},
            .mesh = HS_MESH_SPARSE,
            .fleet = HS_FLEET_MEMBER,
            .abilities = HS_ABLE_SLOTLESS,
            .is_light = true,
            .flags = HS_MESH_TABLE_END};
        snprintf(id, sizeof(id), "a%039u", i);
        memcpy(peers[i].id.hex, id, HS_ID_LEN);
    }
}

void make_cluster_node(uint32_t i, uint32_t name, enum hs_wire_mesh mesh)
{
    peers[i].life.cluster_name = name;
    peers[i].life.reap_after_ms = 0;
    peers[i].fleet = peers[i].flags = 0;
    peers[i].mesh = (uint8_t)mesh;
}

void prepare_cluster(uint32_t name, enum hs_wire_mesh mesh)
{
    prepare_fleet();
    s.opts.mesh_nodes = mesh == HS_MESH_SPARSE ? 1 : 0;
    s.conf.reap_after_ms = 0;
    s.conf.cluster_name = name;
    for (uint32_t i = 1; i < SCRIPTED_MAX; i++)
        make_cluster_node(i, name, mesh);
}

struct hs_topo *nodes_conf(uint32_t n)
{
    struct hs_topo *t = solo_topo(n + 1);

    for (uint16_t i = 0; i <= n; i++) {
        t->nodes[i].id = peers[i].id;
        snprintf(t->nodes[i].ip, HS_IP_LEN, "%s", i == SELF ? "" : peers[i].ip);
        if (peers[i].has_slot) {
            t->owner[i] = i;
            t->nodes[i].config_epoch = i;
        }
    }
    return t;
}

void joins(uint32_t i)
{
    hello(connects(i), HS_MSG_PING);
    add_record(i);
    mesh_frame(peers[i].in, HS_MESH_WANTS_REPLY | HS_MESH_NEIGHBOUR);
}

void start_with(uint32_t n)
{
    start_from(nodes_conf(0));
    for (uint32_t i = 1; i <= n; i++)
        joins(i);
    run(FLUSH_MS);
}

void record_arrives(uint32_t i)
{
    add_record(i);
    mesh_frame(peers[1].in, 0);
}

void status_arrives(uint32_t i, enum hs_mesh_status status)
{
    add_status(i, status, 0);
    mesh_frame(peers[1].in, 0);
}

void failed_record_arrives(uint32_t i, uint32_t down_ms)
{
    peers[i].host = HOST_SILENT;
    add_record(i);
    add_status(i, HS_MESH_FAIL, down_ms);
    mesh_frame(peers[1].in, 0);
}

void crashes(uint32_t i)
{
    peers[i].host = HOST_REFUSES;
    closes(peers[i].in);
    closes(peers[i].out);
}

void silence(uint32_t first, uint32_t last)
{
    for (uint32_t i = first; i <= last; i++)
        peers[i].host = HOST_SILENT;
}

struct hs_seed seed_of(uint32_t i)
{
    struct hs_seed seed = {.port = 7000, .cport = (uint16_t)(CPORT + i)};

    snprintf(seed.ip, HS_IP_LEN, "%s", peers[i].ip);
    return seed;
}

void set_seed(uint32_t i)
{
    struct hs_seed seed = seed_of(i);

    set_seeds(&seed, 1, true);
    run(2);
}

void set_seeds(const struct hs_seed *seeds, uint32_t n, bool are_resolved)
{
    command((struct hs_cmd){
        .type = HS_CMD_SEEDS, .seeds.v = seeds, .seeds.n = n, .seeds.are_resolved = are_resolved});
}

void start_calm(uint32_t n)
{
    start_with(n);
    run_past_beat((int64_t)6 * BEAT_MS);
    ck_assert_int_eq(core_fleet_margin_ms(s.core), 0);
}

void run_past_beat(int64_t ms)
{
    run(later(s.core->mesh.beat_at - s.now.mono.ms, 0) + ms);
}

void stall_past_tick(int64_t ms)
{
    stall(hs_core_next_tick(s.core).ms - s.now.mono.ms + ms);
}

void lag(void)
{
    core_fleet_lagged(s.core, 60);
}

void records_arrive(uint32_t first, uint32_t last)
{
    for (uint32_t i = first; i <= last; i++)
        record_arrives(i);
}

void suspect(uint32_t first, uint32_t last)
{
    for (uint32_t i = first; i <= last; i++)
        status_arrives(i, HS_MESH_SUSPECT);
}

void refute(uint32_t first, uint32_t last)
{
    for (uint32_t i = first; i <= last; i++)
        peers[i].version += 2;
    records_arrive(first, last);
}

void leaves(uint32_t i)
{
    peers[i].life.has_left = true;
    refute(i, i);
}

uint16_t ix_of(uint32_t i)
{
    uint16_t ix = core_index_find(s.core, id_of(i));

    ck_assert_uint_ne(ix, NIL16);
    return ix;
}

uint32_t successor(uint32_t ring)
{
    return peer_with(&s.core->hot[s.core->fleet.rings[ring].node].id);
}

uint32_t first_non_successor(void)
{
    uint32_t i = 2;

    while (fleet_is_successor(s.core, ix_of(i)))
        i++;
    return i;
}

uint8_t extra_abilities(uint32_t i)
{
    return peers[i].got_abilities & (uint8_t) ~(HS_ABLE_SLOTLESS | HS_ABLE_STREAMS);
}
