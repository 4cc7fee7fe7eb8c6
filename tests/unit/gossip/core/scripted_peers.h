/* scripted_peers.h - one core in virtual time, and peers whose frames the test writes.
 *
 * Peer i listens on the bus port 17000 + i. peers[SELF] holds the last record that the core has
 * sent. Every function delivers its events at once, and records the core's actions. The peers react
 * to those actions only in run(). scripted_fleet.h and scripted_cluster.h set up the peers.
 */
#ifndef SCRIPTED_PEERS_H
#define SCRIPTED_PEERS_H

#include "core_solo.h"

#include <stdio.h>

enum { SCRIPTED_MAX = 1200, LINKS_MAX = 256, REACTIONS_MAX = 4096, CPORT = 17000 };

enum { RUN_UNTIL_MS_MAX = 400000 };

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
    uint32_t tags_stamp;
    bool is_light; /* like hearsayd and Valkey, and unlike Redis */
    uint8_t flags; /* HS_MESH_* of every mesh frame */
    const struct hs_gossip *gossip;
    uint16_t gossip_n;
    /* What the core has done to the peer. */
    struct hs_link in, out; /* as the core sees them */
    struct hs_dial dial;
    char dialled_ip[HS_IP_LEN];
    uint32_t dials_n, asks_n, closings_n;
    uint32_t got[HS_MSG_TYPES], got_items[HS_ITEM_PLACE + 1];
    uint8_t got_abilities, got_fleet; /* of the last header */
    uint8_t got_flags;                /* of the last mesh frame */
    /* What the core has told any peer about this peer. */
    enum hs_mesh_status told_status;
    uint32_t told_reporters_n;
    bool is_reported; /* by the core itself */
};

struct reaction {
    enum { REACT_DIAL, REACT_PING, REACT_ASK } to;
    uint32_t peer;
    struct hs_link link;
    struct hs_dial dial;
    uint8_t flags;
};

struct script {
    struct {
        bool is_up;
        uint32_t gen, peer;
    } links[LINKS_MAX];
    struct reaction reactions[REACTIONS_MAX];
    uint32_t reactions_n;
    uint32_t items_len;                    /* of the mesh frame that is being written */
    uint8_t extensions[HS_RECORD_EXT_MAX]; /* of the next header or record */
    uint32_t extensions_len;
    uint16_t extensions_n;
    uint32_t notes[HS_NOTES];
    struct hs_action last_notes[HS_NOTES];
    uint32_t replies[HS_CMD_ERR_STOPPING + 1];
    uint32_t dials_n, dialled; /* of all peers, and the peer of the last dial */
    uint32_t asks_n, saves_n;
    char own_ip[HS_IP_LEN];
    int64_t waited_ms; /* in the last RUN_UNTIL */
};

extern struct solo s;
extern struct scripted_peer peers[SCRIPTED_MAX];
extern struct script script;
extern struct hs_topo *snapshot; /* the last result of view() or saved() */

/* ---- the core (core_scripted_steps.c) ---- */

/* Resets `s` and `script`. A set-up then fills in every peer. */
void prepare_script(void);
/* Takes `boot`. Unlike solo_start(), leaves the first tick to run(). */
void start_from(struct hs_topo *boot);
void stop(void);
void step(struct hs_event ev);
void command(struct hs_cmd cmd);
void command_succeeds(struct hs_cmd cmd); /* with a reply in the same step */
void meet(uint32_t i, bool is_automatic);
void forget(uint32_t i);

/* Time passes without a tick, as in a process that is stopped. */
void stall(int64_t ms);
/* Runs every due tick. The peers react, and saves complete, without any delay. */
void run(int64_t ms);
/* Runs up to the next tick, and adds the time to script.waited_ms. Fails after RUN_UNTIL_MS_MAX. */
void run_one_tick(void);

#define RUN_UNTIL(condition) \
    for (script.waited_ms = 0, run(0); !(condition);) \
    run_one_tick()

/* Proves a deadline: the condition is false until exactly `ms` have passed, and then true. */
#define ASSERT_AFTER(ms, condition) \
    do { \
        RUN_UNTIL(condition); \
        ck_assert_int_eq(script.waited_ms, ms); \
    } while (0)

/* Runs until the core dials a peer, and returns that peer. */
uint32_t next_dial(void);
/* Whether the core's generator has given `value`, as a number below `bound`, since it had the state
 * `dice`. That proves the range of a random pause without thousands of samples. */
bool was_drawn(struct hs_prng dice, int64_t value, int64_t bound);

/* What the core shows. Each result is valid until the next call. */
const struct hs_topo *view(void);
const struct hs_topo *saved(void); /* the content of nodes.conf */
/* What readers see: a fleet's snapshot that follows only the changes that the core has marked. */
const struct hs_topo *published(void);
const struct hs_topo_node *published_node(uint32_t i);
bool is_listed(uint32_t i);
const struct hs_topo_node *shown(uint32_t i);
enum hs_member_state state_of(uint32_t i);
uint32_t notes_of(enum hs_note note); /* in the last step */

#define COUNTER(name) (s.core->counters[COUNT_##name])

/* ---- connections and frames (core_scripted_frames.c) ---- */

const uint8_t *id_of(uint32_t i);
uint32_t peer_with(const void *id);
bool is_up(struct hs_link l);
struct hs_link connects(uint32_t i);
/* Completes the core's last dial of the peer. */
struct hs_link accepts(uint32_t i);
/* Ends the core's last dial of the peer. `ev` says why. */
void dial_fails(uint32_t i, struct hs_event ev);
void closes(struct hs_link l);

/* The frame in s.frame arrives. */
void frame_arrives(struct hs_link l, uint32_t len);
/* The peer's usual header. The result is valid until the next call. */
struct hs_hdr header_of(uint32_t i);
/* Write an extension to next_extension(), and pass its length to extend(). */
uint8_t *next_extension(void);
void extend(uint32_t len);
/* Writes a frame with the peer's marks, its gossip and the added extensions. Returns the length. */
uint32_t put_hello(uint8_t *dst, uint32_t i, uint16_t type, struct hs_hdr h);
/* The link's peer sends a PING, a PONG or a MEET. */
void hello(struct hs_link l, uint16_t type);
void hello_with(struct hs_link l, uint16_t type, struct hs_hdr h);

/* The add_* functions write the items of the next mesh_frame(). */
void add_item(struct hs_item item);
/* With an odd version, the item is a stub: the member is outside the overlay. */
void add_record(uint32_t i);
/* The record of the header's sender, with the added extensions. */
void add_record_with(struct hs_hdr h, uint64_t version, struct hs_record epochs);
void add_status(uint32_t i, enum hs_mesh_status status, uint32_t down_ms);
/* The link's peer sends the added items. Its hashes differ from the core's. */
void mesh_frame(struct hs_link l, uint8_t flags);
void mesh_frame_with(struct hs_link l, struct hs_mesh_hdr h);

#endif
