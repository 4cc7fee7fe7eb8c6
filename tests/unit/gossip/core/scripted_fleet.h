/* scripted_fleet.h - scripted peers that form a fleet with the core. The IDs ascend with i. */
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

/* ---- set-up: call a prepare_* function, change s.conf, s.opts and peers, and then start ---- */

void prepare_fleet(void);
/* Makes the peer a node outside any fleet. */
void make_cluster_node(uint32_t i, uint32_t name, enum hs_wire_mesh mesh);
/* A cluster that is no fleet. `mesh` is HS_MESH_NONE for a full mesh, or HS_MESH_SPARSE. */
void prepare_cluster(uint32_t name, enum hs_wire_mesh mesh);
/* A nodes.conf that lists the peers 1 to n. */
struct hs_topo *nodes_conf(uint32_t n);
/* Starts a new node, which the peers 1 to n join. It dials no successor within the next beat. */
void start_with(uint32_t n);
/* The same, and runs up to a beat at which the core has chosen its successors. */
void start_calm(uint32_t n);

/* ---- time ---- */

/* Runs the next beat, and then `ms` more. */
void run_past_beat(int64_t ms);
/* The core's process stops, and misses its next tick by that much. */
void stall_past_tick(int64_t ms);
/* Adds 120 ms to every timeout until the next beat, as a timer does that is 60 ms late. */
void lag(void);

/* ---- what peers and operators do ---- */

/* The peer connects, introduces itself, and becomes a neighbour. */
void joins(uint32_t i);
/* Peer 1 relays the peer's record. */
void record_arrives(uint32_t i);
/* Peer 1 relays a status of the peer's current record. */
void status_arrives(uint32_t i, enum hs_mesh_status status);
/* Peer 1 relays the record of a peer that has been down for that long. */
void failed_record_arrives(uint32_t i, uint32_t down_ms);
void crashes(uint32_t i);
void silence(uint32_t first, uint32_t last);
struct hs_seed seed_of(uint32_t i);
/* Makes the peer the only seed, and runs until a joining core has dialled it. */
void set_seed(uint32_t i);
void set_seeds(const struct hs_seed *seeds, uint32_t n, bool are_resolved); /* without a tick */
/* Peer 1 relays the first records of the peers. */
void records_arrive(uint32_t first, uint32_t last);
/* Peer 1 relays a suspicion of each peer. A peer that keeps answering gets no report. */
void suspect(uint32_t first, uint32_t last);
/* Peer 1 relays a new record of each peer. */
void refute(uint32_t first, uint32_t last);
void leaves(uint32_t i);

/* ---- the core's view of a peer ---- */

uint16_t ix_of(uint32_t i); /* in the core's tables */
uint32_t successor(uint32_t ring);
uint32_t first_non_successor(void); /* from peer 2 on */
/* The abilities in the last header for the peer, without those that every header has. */
uint8_t extra_abilities(uint32_t i);

#endif
