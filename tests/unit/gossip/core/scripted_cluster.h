/* scripted_cluster.h - scripted peers that are the masters and replicas of solo_topo().
 *
 * The peers have no marks, as Redis servers. The test writes their headers, and they never react.
 */
#ifndef SCRIPTED_CLUSTER_H
#define SCRIPTED_CLUSTER_H

#include "scripted_peers.h"

enum { PEER = 1, T = 15000, VERSION = 100 };
enum { MET = 999 }; /* the peer of meet_stranger() */

/* ---- set-up: call prepare_masters(), change s.conf, s.opts and peers, and then start ---- */

void prepare_masters(void);
/* n masters. Each of the first three owns the slot with its number, at epoch 1, 2 and 3. */
struct hs_topo *three_voters_among(uint32_t n);
/* Takes `boot`, and runs the first tick. The peers get their IDs from `boot`. */
void start_cluster(struct hs_topo *boot);
/* The same in a sparse mesh, with a link from PEER. */
void start_sparse(struct hs_topo *boot);

/* ---- headers; each result is valid until the next call ---- */

struct hs_hdr claim_of(uint32_t node, uint64_t epoch, uint32_t first, uint32_t last);
struct hs_hdr as_replica(struct hs_hdr h, uint32_t master);

/* ---- what peers and operators do ---- */

/* The sender opens a link with a PING. */
struct hs_link pings(struct hs_hdr h);
/* Ticks until the core dials the peer, which accepts the connection. */
struct hs_link is_dialled(uint32_t i);
/* The same, and the peer answers with that header. */
struct hs_link answers(uint32_t i, struct hs_hdr h);
/* PEER relays the added items. */
void relays(void);
void relays_item(struct hs_item item);
void relays_record(struct hs_hdr h, uint64_t version);
/* The status is about the record that the core holds. */
void relays_status(uint16_t node, enum hs_mesh_status status, uint16_t age_ms);
/* Starts a handshake with a new address, and returns the index of its placeholder. */
uint16_t meet_stranger(bool is_automatic);
void forget_node(uint32_t i); /* fails the test unless the command succeeds */
/* Ticks once per TICK_MS. No save completes. */
void pass_ms(int64_t ms);

#endif
