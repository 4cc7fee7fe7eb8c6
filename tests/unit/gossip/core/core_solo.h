/* core_solo.h - steps one core with single frames. scripted_peers.h adds peers with a state.
 *
 * Node 0 is the core, with the letter 'a' as its id and shard; the others are
 * 'b', 'c', ... All invariants are walked after every step.
 */
#ifndef CORE_SOLO_H
#define CORE_SOLO_H

#include "core_int.h"
#include "hs_test.h"

#include <stdlib.h>

enum { SOLO_FRAME_MAX = 16384 };

struct solo {
    struct hs_core_opts opts;
    struct hs_core_conf conf;
    struct hs_now now;
    struct hs_core *core;
    struct hs_actions acts;   /* of the last step */
    uint32_t links_n;         /* places given to connections so far */
    bool skips_checks;        /* for a large set-up: each check walks the whole table */
    void (*after_step)(void); /* may be NULL */
    uint8_t frame[SOLO_FRAME_MAX];
};

/* What solo_start() wants: change opts and conf before it. */
void solo_init(struct solo *s);
/* A topology of n masters without slots, all with an address. */
struct hs_topo *solo_topo(uint32_t n);
/* Any number of voters, with a slot each; their ids are in the order of their places. */
struct hs_topo *solo_voters(uint32_t n);
/* Nodes 1 and 2 own a slot each, and 3 is a replica of `master`; all are where their
 * connections come from. */
struct hs_topo *solo_shards(uint16_t master);
/* We are a replica of node 1, which owns slot 1; node 2 owns slot 2. */
struct hs_topo *solo_replica(void);
/* Both take `boot`. solo_start() also runs the first tick and completes the first save. */
void solo_create(struct solo *s, struct hs_topo *boot);
void solo_start(struct solo *s, struct hs_topo *boot);
/* Starts it as the owner of slot 0; nodes 1 and 2 own a slot each, 3 is a replica of 2. Returns
 * the connection of node 1, which has said that it is there. */
struct hs_link solo_members(struct solo *s);
void solo_fini(struct solo *s);

void solo_step(struct solo *s, const struct hs_event *ev);
void solo_tick(struct solo *s, int64_t later_ms);
void solo_ticks(struct solo *s, int n); /* one TICK_MS after the other */
void solo_saved(struct solo *s);        /* everything asked for so far */
enum hs_cmd_err solo_command(struct solo *s, struct hs_cmd cmd);
/* What is seen from it now; hs_topo_destroy() frees it. */
struct hs_topo *solo_view(struct solo *s);

struct hs_link solo_accept(struct solo *s);
/* The dial of the last step's CONNECT; fails the test if there is none. */
struct hs_dial solo_dial(const struct solo *s);
struct hs_link solo_connected(struct solo *s, struct hs_dial d);
/* The core connects to that node, as it does on its own. */
struct hs_link solo_connect(struct solo *s, uint16_t ix);

struct hs_node_id solo_id(uint32_t i);
/* A header as that node would send it: a master without slots. */
struct hs_hdr solo_hdr(uint32_t i);
/* Begins a frame in s->frame with that node's header. */
void solo_header(struct solo *s, uint32_t from);
/* The frame of that length arrives. */
void solo_frame(struct solo *s, struct hs_link l, uint32_t len);
/* A PING, PONG or MEET with one gossip entry, if any, and our extensions bytes, if any. */
void solo_ping(struct solo *s, struct hs_link l, uint16_t type, const struct hs_hdr *h,
               const struct hs_gossip *g);
/* A PING with n gossip entries. */
void solo_section(struct solo *s, struct hs_link l, const struct hs_hdr *h,
                  const struct hs_gossip *entries, uint16_t n);
/* Gives a header with any of hearsayd's marks those that every supported release sets. */
void solo_complete_marks(uint8_t *header);
void solo_plain(struct solo *s, struct hs_link l, uint16_t type, const struct hs_hdr *h);
/* Writes a PING with a digest that fits the core's members and says nothing of
 * anybody yet, after one gossip entry, if any. Returns its entries, to be filled in. */
uint8_t *solo_digest(struct solo *s, const struct hs_hdr *h, const struct hs_gossip *g);
/* As it is in s->frame now. */
void solo_digest_arrives(struct solo *s, struct hs_link l);

/* How many actions of that type, how many messages, in the last step. */
uint32_t solo_count(const struct solo *s, enum hs_action_type type);
uint32_t solo_sent(const struct solo *s, uint16_t msg_type);
/* The k-th message of that type of the last step; fails the test if there is none. */
struct hs_view solo_msg(const struct solo *s, uint16_t msg_type, uint32_t k);

/* PINGs to that node among the last step's actions. */
uint32_t solo_pings_to(const struct solo *s, uint16_t ix);

#endif
