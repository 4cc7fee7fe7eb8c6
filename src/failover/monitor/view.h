/* view.h - the pure part of the monitor: servers' views, and how they are combined.
 *
 * A view is one reply to CLUSTER NODES. The combination of several views is a view too, and so is
 * the state file. In a view, node.ip may be a host name, node.port is whichever client port the
 * server listed, and link_to_ms is non-zero for "connected".
 *
 * Nothing here reads a clock or does I/O. Functions that return a view allocate it, and return
 * NULL when there is no memory.
 */
#ifndef HEARSAY_MONITOR_VIEW_H
#define HEARSAY_MONITOR_VIEW_H

#include "hearsay/buffer.h"
#include "hearsay/resp.h"
#include "hearsay/topo.h"

enum { VIEWS_MAX = 7, VIEW_WHY_LEN = 128 };
enum { VIEW_DOWN = HS_NODE_PFAIL | HS_NODE_FAIL };

struct view {
    struct hs_topo *topo;
    uint16_t self;    /* the server that answered, or HS_TOPO_NONE */
    uint64_t digest;  /* of everything but times */
    hs_mono asked_at; /* the view is at least this new */
    /* Of a combination: when a slot last changed its owner, and when several servers last voted. */
    hs_mono moved_at, plural_at;
    uint32_t index_mask;
    uint16_t index[]; /* open addressing: hash of an ID -> node + 1 */
};

/* ---- view.c ---- */

struct view *view_create(uint32_t nodes_max, uint32_t open_max, uint32_t strings_max);
void view_destroy(struct view *v);
/* Appends a node without flags, address or master. There must be room, and the ID must be new. */
struct hs_topo_node *view_add(struct view *v, const struct hs_node_id *id);
uint16_t view_find(const struct view *v, const struct hs_node_id *id);
/* Derives slot counts, size, state and digest from the nodes and the slot owners. */
void view_finish(struct view *v);
uint64_t view_digest(const struct hs_topo *t);
/* Whether the cluster is up, by the rule of the servers. */
bool view_is_ok(const struct hs_topo *t, bool needs_full_coverage);
/* Whether the view flags so many masters as failing that the rest are no majority. */
bool view_is_isolated(const struct view *v);
/* A master with slots, or a replica of one. */
bool view_is_in_shard(const struct hs_topo *t, const struct hs_topo_node *n);

enum relation {
    RELATION_SAME,    /* both describe one cluster */
    RELATION_RESET,   /* a member that has forgotten all other nodes and has no slots */
    RELATION_FOREIGN, /* another cluster */
};

enum relation view_relation(const struct view *known, const struct view *v);
/* Whether v's nodes are mostly at known's addresses. Quadratic: for rare use. */
bool view_has_same_addresses(const struct view *known, const struct view *v);

/* ---- parse.c ---- */

/* Parses CLUSTER NODES of Redis 4.0 to 8 and Valkey. Nodes in handshake are left out; unknown flags
 * and fields are ignored. NULL with a reason in why. */
struct view *view_parse(const char *text, size_t n, uint32_t nodes_max, char why[VIEW_WHY_LEN]);

/* ---- text.c ---- */

/* Writes what view_parse() reads, without failure flags and times. */
void view_text(const struct view *v, struct hs_buffer *out);
/* From a reply to CLUSTER SHARDS: a view whose nodes have only an ID and a zone. */
struct view *view_zones(struct hs_reply shards, uint32_t nodes_max);

/* ---- combine.c ---- */

/* One server can change membership, failure flags and addresses on its own only after it has been
 * the only voter for this long. */
enum { VIEW_HOLD_MS = 3000 };

/* Combines 1 to VIEWS_MAX views from different servers. `last` is the previous result, or NULL.
 * Nodes keep their order. Also NULL if no node, or more than nodes_max, would remain. */
struct view *view_combine(const struct view *last, const struct view *const *views,
                          uint32_t views_n, uint32_t nodes_max, struct hs_now now);

#endif
