/* scripted_fleet.h - starts a core among scripted peers, runs it, and reads its snapshots. */
#ifndef SCRIPTED_FLEET_H
#define SCRIPTED_FLEET_H

#include "scripted_peers.h"

enum {
    TIMEOUT_MS = 3000,
    BEAT_MS = TIMEOUT_MS / 3, /* in a fleet */
    RESTART_MS = 1000,
    KEEP_MS = 20000, /* service-hold-time */
    REAP_MS = 40000,
    FLUSH_MS = 100, /* enough for the core to send what it has queued */
    NAME = 7,
    OTHER_NAME = 8,
};

static struct hs_topo *snapshot;

/* ---- set-up: call a prepare_* function, change s.conf, s.opts and peers, and then start ---- */

static inline void prepare_fleet(void)
{
    solo_init(&s);
    s.opts.links_max = LINKS_MAX;
    s.opts.mesh_nodes = HS_MESH_NODES;
    s.conf.node_timeout_ms = TIMEOUT_MS;
    s.conf.restart_timeout_ms = RESTART_MS;
    s.conf.keep_ms = KEEP_MS;
    s.conf.reap_after_ms = REAP_MS;
    s.conf.cluster_name = NAME;
    s.conf.watch_only = true;
    memset(&script, 0, sizeof(script));
    for (uint32_t i = 0; i < PEERS_MAX; i++) {
        char id[HS_ID_LEN + 1];
        peers[i] = (struct scripted_peer){
            .ip = "10.0.0.9",
            .local_ip = "10.0.0.1",
            .version = 2 * (uint64_t)s.now.wall.ms,
            .life = {.reap_after_ms = REAP_MS, .process = 1000 + i, .cluster_name = NAME},
            .mesh = HS_MESH_SPARSE,
            .fleet = HS_FLEET_MEMBER,
            .abilities = HS_ABLE_SLOTLESS,
            .flags = HS_MESH_TABLE_END};
        snprintf(id, sizeof(id), "a%039u", i);
        memcpy(peers[i].id.hex, id, HS_ID_LEN);
    }
}

/* Makes the peer a node outside any fleet. */
static inline void make_cluster_node(uint32_t i, uint32_t name, enum hs_wire_mesh mesh)
{
    peers[i].life.cluster_name = name;
    peers[i].life.reap_after_ms = 0;
    peers[i].fleet = peers[i].flags = 0;
    peers[i].mesh = (uint8_t)mesh;
}

/* A cluster that is no fleet. `mesh` is HS_MESH_NONE for a full mesh, or HS_MESH_SPARSE. */
static inline void prepare_cluster(uint32_t name, enum hs_wire_mesh mesh)
{
    prepare_fleet();
    s.opts.mesh_nodes = mesh == HS_MESH_SPARSE ? 1 : 0;
    s.conf.reap_after_ms = 0;
    s.conf.cluster_name = name;
    for (uint32_t i = 1; i < PEERS_MAX; i++)
        make_cluster_node(i, name, mesh);
}

/* A nodes.conf that lists the peers 1 to n. */
static inline struct hs_topo *nodes_conf(uint32_t n)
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

/* Takes `boot`. Unlike solo_start(), leaves the first tick to run(), which records its dials. */
static inline void start_from(struct hs_topo *boot)
{
    size_t size = (hs_core_size(&s.opts) + 63) & ~(size_t)63;
    void *mem = aligned_alloc(64, size);

    ck_assert_ptr_nonnull(mem);
    memset(mem, 0, size);
    s.acts.max = hs_core_actions_max(&s.opts);
    s.acts.v = calloc(s.acts.max, sizeof(s.acts.v[0]));
    s.acts.bytes_max = hs_core_bytes_max(&s.opts);
    s.acts.bytes = malloc(s.acts.bytes_max);
    s.core = hs_core_init(mem, &s.opts, &s.conf, boot, s.now);
    hs_topo_destroy(boot);
}

static inline void stop(void)
{
    solo_fini(&s);
    hs_topo_destroy(snapshot);
    snapshot = NULL;
}

/* ---- time ---- */

static inline void react(struct reaction r)
{
    struct scripted_peer *p = &peers[r.peer];

    if (r.to == REACT_DIAL && p->host != HOST_SILENT) {
        p->dial = r.dial;
        if (p->host == HOST_ANSWERS)
            accepts(r.peer);
        else
            dial_fails(r.peer, (struct hs_event){.refused = true});
    } else if (p->host == HOST_ANSWERS && is_up(r.link) && r.to == REACT_PING) {
        hello(r.link, HS_MSG_PONG);
    } else if (p->host == HOST_ANSWERS && is_up(r.link)) {
        add_record(r.peer);
        mesh_frame(r.link, HS_MESH_REPLY | (r.flags & HS_MESH_NEIGHBOUR));
    }
}

/* Time passes without a tick, as in a process that is stopped. */
static inline void stall(int64_t ms)
{
    s.now.mono.ms += ms;
    s.now.wall.ms += ms;
}

/* Runs every due tick. The peers react, and saves complete, without any delay. */
static inline void run(int64_t ms)
{
    int64_t end = s.now.mono.ms + ms;

    for (;;) {
        for (uint32_t k = 0; k < script.reactions_n; k++)
            react(script.reactions[k]);
        script.reactions_n = 0;
        if (s.core->saves.done_seq < s.core->saves.seq) {
            step((struct hs_event){.type = HS_EV_SAVED, .saved_seq = s.core->saves.seq});
            continue;
        }
        int64_t at = later(hs_core_next_tick(s.core).ms, s.now.mono.ms);
        stall(sooner(at, end) - s.now.mono.ms);
        if (at > end)
            return;
        step((struct hs_event){.type = HS_EV_TICK});
    }
}

/* ---- what peers and operators do ---- */

/* The peer connects, introduces itself, and becomes a neighbour. */
static inline void joins(uint32_t i)
{
    hello(connects(i), HS_MSG_PING);
    add_record(i);
    mesh_frame(peers[i].in, HS_MESH_ASK | HS_MESH_NEIGHBOUR);
}

/* Starts a new node, which the peers 1 to n join. It dials no successor within the next beat. */
static inline void start_with(uint32_t n)
{
    start_from(nodes_conf(0));
    for (uint32_t i = 1; i <= n; i++)
        joins(i);
    run(FLUSH_MS);
}

/* Peer 1 relays the peer's record. */
static inline void record_arrives(uint32_t i)
{
    add_record(i);
    mesh_frame(peers[1].in, 0);
}

/* Peer 1 relays a status of the peer's current record. */
static inline void status_arrives(uint32_t i, enum hs_mesh_status status)
{
    add_status(i, status, 0);
    mesh_frame(peers[1].in, 0);
}

/* Peer 1 relays the record of a peer that has been down for that long. */
static inline void failed_record_arrives(uint32_t i, uint32_t down_ms)
{
    peers[i].host = HOST_SILENT;
    add_record(i);
    add_status(i, HS_MESH_FAIL, down_ms);
    mesh_frame(peers[1].in, 0);
}

static inline void crashes(uint32_t i)
{
    peers[i].host = HOST_REFUSES;
    closes(peers[i].in);
    closes(peers[i].out);
}

static inline void silence(uint32_t first, uint32_t last)
{
    for (uint32_t i = first; i <= last; i++)
        peers[i].host = HOST_SILENT;
}

static inline struct hs_seed seed_of(uint32_t i)
{
    struct hs_seed seed = {.port = 7000, .cport = (uint16_t)(CPORT + i)};

    snprintf(seed.ip, HS_IP_LEN, "%s", peers[i].ip);
    return seed;
}

/* Makes the peer the only seed, and runs until a joining core has dialled it. */
static inline void set_seed(uint32_t i)
{
    struct hs_seed seed = seed_of(i);

    command((struct hs_cmd){.type = HS_CMD_SEEDS, .seeds = &seed, .seeds_n = 1, .hard = true});
    run(2);
}

static inline void meet(uint32_t i, bool is_automatic)
{
    struct hs_cmd cmd = {.type = HS_CMD_MEET,
                         .port = 7000,
                         .cport = (uint16_t)(CPORT + i),
                         .is_automatic = is_automatic};

    snprintf(cmd.ip, HS_IP_LEN, "%s", peers[i].ip);
    command(cmd);
}

static inline void forget(uint32_t i)
{
    command((struct hs_cmd){.type = HS_CMD_FORGET, .id = peers[i].id});
}

/* ---- what the core shows; each result is valid until the next call ---- */

static inline const struct hs_topo *view(void)
{
    hs_topo_destroy(snapshot);
    return snapshot = solo_view(&s);
}

/* The content of nodes.conf. */
static inline const struct hs_topo *saved(void)
{
    uint32_t nodes, open, strings;

    hs_topo_destroy(snapshot);
    hs_core_topo_need(s.core, &nodes, &open, &strings);
    snapshot = hs_topo_create(nodes + HS_CONTACTS_MAX, open, strings);
    ck_assert_ptr_nonnull(snapshot);
    hs_core_saved_topology(s.core, s.now, snapshot);
    return snapshot;
}

static inline bool is_listed(uint32_t i)
{
    return hs_topo_find(view(), &peers[i].id) != HS_TOPO_NONE;
}

static inline const struct hs_topo_node *shown(uint32_t i)
{
    ck_assert_msg(is_listed(i), "peer %u is not listed", i);
    return &snapshot->nodes[hs_topo_find(snapshot, &peers[i].id)];
}

static inline enum hs_member_state state_of(uint32_t i)
{
    return hs_topo_member_state(shown(i));
}

#define COUNTER(name) (s.core->counters[COUNT_##name])

#endif
