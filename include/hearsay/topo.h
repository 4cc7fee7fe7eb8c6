/* topo.h - a snapshot of the cluster topology as one node sees it.
 *
 * hs_core_topology() and the nodes.conf parser produce topologies.
 *
 * Threads: a topology is immutable while it is shared, so any number of threads may read it.
 * Memory:  hs_topo_create() allocates a single block, which includes the strings. A topology
 *          owns its catalog, and keeps its listings.
 *
 * Length: the fields of one struct, and of its nodes.
 */
#ifndef HEARSAY_TOPO_H
#define HEARSAY_TOPO_H

#include "hearsay/base.h"
#include "hearsay/own_standing.h"
#include "hearsay/tags.h"
#include "hearsay/topo_oddities.h"
#include "hearsay/wire.h"

enum { HS_TOPO_FOREIGN_MAX = 32, HS_TOPO_SECOND_MAX = 32, HS_TOPO_ACCUSERS = 4 };
enum { HS_TOPO_TROUBLES = 3 };

#define HS_TOPO_NONE UINT16_MAX /* no node: an unowned slot, an unknown master */

struct hs_catalog;
struct hs_listing;

struct hs_topo_accuser {
    uint16_t node;
    uint16_t for_s; /* age of the report; UINT16_MAX if unknown or too old */
};

/* Which links to a node are expected. */
enum hs_topo_mesh {
    HS_TOPO_FULL_MESH, /* one in each direction */
    HS_TOPO_NEIGHBOUR, /* sparse mesh: a permanent link, in either direction */
    HS_TOPO_INDIRECT,  /* sparse mesh: none, or only for the length of an exchange */
};

/* A node's own life-cycle state. Without a cluster name, it is always HS_LIFE_MEMBER. */
enum hs_life {
    HS_LIFE_MEMBER,
    HS_LIFE_JOINING,
    HS_LIFE_DRAINING,
    HS_LIFE_LEAVING,
    HS_LIFE_LEFT,
    HS_LIVES
};

/* Why a master whose store may have lost data keeps its cluster state at "fail". */
enum hs_topo_hold {
    HS_HOLD_NONE,
    HS_HOLD_UNREPORTED, /* a replica has data, and the local store has not reported its offset */
    HS_HOLD_COMPARING,  /* a replica has not answered */
    HS_HOLD_EMPTY,      /* the same, and the local store has no data */
    HS_HOLD_BEHIND,     /* a replica has a higher offset */
};

/* How a fleet member has chosen its address. */
enum hs_address_source {
    HS_ADDRESS_NONE,      /* it has no address yet, or its address has left the host */
    HS_ADDRESS_ANNOUNCED, /* cluster-announce-ip */
    HS_ADDRESS_BOUND,     /* a specific address in `bind` */
    HS_ADDRESS_ROUTED,    /* the host's source address towards a seed or a member */
    HS_ADDRESS_LINKED,    /* the local end of a link with a member */
};

/* What has become of a fleet member's request that its neighbours connect to an address. */
enum hs_address_test {
    HS_TEST_PENDING,   /* or no address is being tested */
    HS_TEST_UNHEARD,   /* no neighbour has agreed to connect */
    HS_TEST_UNREACHED, /* a neighbour has tried, but no connection has arrived */
};

struct hs_topo_node {
    /* The unversioned fields come first. hs_core_topology_again() refreshes only those. */
    int64_t ping_sent_ms;               /* Unix ms of the pending ping, 0 for none */
    int64_t pong_received_ms;           /* Unix ms, 0 for never */
    int64_t heard_to_ms, heard_from_ms; /* Unix ms of the last frame on each link, or 0 */
    int64_t down_ms;      /* Unix ms when the sparse mesh last found this node down; 0: unknown */
    int64_t link_from_ms; /* Unix ms the inbound link came up, 0 if down */
    struct hs_topo_link {
        uint32_t ix, gen; /* as in struct hs_conn_id */
    } link_from;          /* the inbound connection, while it is up */
    int64_t link_to_ms;   /* Unix ms the outbound link came up, 0 if down */
    struct hs_topo_link link_to;
    int64_t repl_offset;
    uint8_t mesh; /* enum hs_topo_mesh */
    bool is_kept; /* silent, but kept in service because the local node is cut off */
    bool has_rtt;
    uint32_t rtt_ms, rtt_min_ms, rtt_smooth_8; /* PING round trips; smooth_8 is in 1/8 ms */
    uint32_t reports_n;                        /* valid failure reports about this node */
    /* The first reporters, and the sender of FAIL. May be incomplete during a mass failure. */
    struct hs_topo_accuser accusers[HS_TOPO_ACCUSERS];
    uint32_t accusers_n;

    uint16_t flags;  /* HS_NODE_*; only the flags that CLUSTER NODES shows */
    uint16_t master; /* index of a replica's master, or HS_TOPO_NONE */
    struct hs_node_id id;
    char shard_id[HS_ID_LEN];
    char ip[HS_IP_LEN]; /* "" if unknown */
    uint16_t port;      /* plain client port, 0 if none */
    uint16_t tls_port;  /* TLS client port, 0 if none */
    uint16_t cport;
    /* Monitored topologies only: the address must not receive the servers' credentials, because
     * another cluster's server, or another node, answers there. */
    bool is_foreign;
    uint16_t slots_n;      /* slots that this node owns */
    uint64_t config_epoch; /* for display, use hs_topo_epoch() */
    const char *hostname;  /* never NULL, "" if none */
    const char *nodename;
    const char *client_ipv4; /* Valkey's announced client addresses */
    const char *client_ipv6;
    uint16_t client_port, client_tls_port; /* overrides for clients; 0 for none */
    const char *zone;                      /* availability zone, "" if none */
    const char *tags;                      /* may be NULL: read it with hs_topo_tags() */
    const char *services;                  /* read it with hs_topo_services() */
    const char *self_report;               /* may be NULL: read it with hs_self_report_of() */
    bool is_drained;                       /* the node's services are out of rotation */
    const char *kept;          /* unknown fields of the node's nodes.conf line, or NULL */
    int64_t pfail_ms, fail_ms; /* Unix ms when the flag was last set; 0 for never */
    /* A slot conflict at equal epochs: the other owner's index + 1 (or 0), and the first slot. */
    uint16_t split_with, split_slot;
    bool has_left;    /* left its fleet; implies HS_NODE_FAIL, except for the local node */
    bool is_doubted;  /* slotless cluster: not known to be alive, but not yet PFAIL */
    bool is_unstable; /* a fleet member that is held down because it keeps failing; implies pfail */
    bool is_throttled;  /* a fleet member whose changes wait for its fleet-change-rate */
    bool is_restarting; /* a fleet member within the grace of a planned restart */
    uint8_t crashes_n;  /* a new process has replaced a fleet member before any verdict; wraps */
    struct hs_key_ids keys;
    int64_t steady_ms; /* Unix ms before which an unstable member does not return, by its clock */
};

/* The state in a member list. Only HS_MEMBER_OK may get traffic. */
enum hs_member_state {
    HS_MEMBER_OK,
    HS_MEMBER_PFAIL,
    HS_MEMBER_FAIL,
    HS_MEMBER_LEFT,
    HS_MEMBER_STATES
};

const char *hs_member_state_name(enum hs_member_state state);

/* NOADDR counts as suspected, because it means that another node answers at the address. */
static inline enum hs_member_state hs_topo_member_state(const struct hs_topo_node *n)
{
    if (n->has_left)
        return HS_MEMBER_LEFT;
    if ((n->flags & HS_NODE_FAIL) != 0)
        return HS_MEMBER_FAIL;
    bool is_suspected = n->is_doubted || (n->flags & (HS_NODE_PFAIL | HS_NODE_NOADDR)) != 0;
    return is_suspected ? HS_MEMBER_PFAIL : HS_MEMBER_OK;
}

/* The earliest end of an unstable member's hold, in seconds from now. */
static inline int64_t hs_topo_hold_left_s(const struct hs_topo_node *n, int64_t now_ms)
{
    return n->steady_ms > now_ms ? (n->steady_ms - now_ms + 999) / 1000 : 0;
}

/* When a failed member of the sparse mesh was last known to work, in Unix ms; 0 if unknown. */
static inline int64_t hs_topo_last_alive_ms(const struct hs_topo_node *n)
{
    int64_t heard_ms = n->heard_to_ms > n->heard_from_ms ? n->heard_to_ms : n->heard_from_ms;

    return n->down_ms != 0 && heard_ms > n->down_ms ? heard_ms : n->down_ms;
}

struct hs_topo_open { /* a slot that the local node is migrating or importing */
    uint16_t slot;
    uint16_t node; /* the target or the source */
};

/* The pub/sub messages that the local node has published between one start and stop. */
struct hs_topo_stream {
    uint64_t incarnation;
    uint64_t messages_n;        /* 0 until a clean stop: the stream is open */
    uint64_t first_ms, last_ms; /* Unix ms */
};

enum { HS_SEEDS_MAX = 128 };

/* The services that had no passing instance when a member left with a failing instance. */
enum { HS_OUTAGES_MAX = 128, HS_OUTAGE_NAME_SIZE = 64 }; /* a further outage replaces the oldest */
struct hs_topo_outages {
    uint32_t n;
    char services[HS_OUTAGES_MAX][HS_OUTAGE_NAME_SIZE];
};

/* What a fleet member has found at the seeds of its last HS_CMD_SEEDS. */
struct hs_topo_seeds {
    uint32_t failures_n;           /* attempts in total */
    bool has_failed[HS_SEEDS_MAX]; /* the last attempt */
    bool is_only_seed;             /* the last round found no seed to wait for */
};

/* Most members of a fleet are plain: up, in service, and without a link to the local node. No rule
 * has anything to say about one of them. Outside a fleet, no member is plain. */
enum hs_node_kind {
    HS_KIND_VACANT,
    HS_KIND_HANDSHAKE,
    HS_KIND_LEFT,
    HS_KIND_PLAIN,
    HS_KIND_NOTABLE,
    HS_KINDS,
};

/* Lets the functions below answer without a visit to every node. Only index.c reads it. */
struct hs_topo_index {
    uint64_t serial; /* the index is valid only while this is its topology's serial, and not 0 */
    uint64_t hash, *hashes;
    uint8_t *kinds, *id_tags; /* a tag is one byte of the ID's hash */
    uint32_t n, counts[HS_KINDS];
};

struct hs_topo {
    uint64_t version;           /* hs_core_version() */
    struct hs_topo_node *nodes; /* nodes[0] is the local node, unless is_monitored */
    uint32_t nodes_n, nodes_max;
    /* Combined from servers' replies (monitor.h): there is no local node, nodes_n may be 0, and
     * links, round-trip times, failure reports and message counts are not observed. */
    bool is_monitored;
    uint16_t owner[HS_SLOTS];                   /* node index or HS_TOPO_NONE */
    struct hs_topo_open *migrating, *importing; /* ascending slots */
    uint32_t migrating_n, importing_n, open_max;
    uint64_t current_epoch, last_vote_epoch;
    bool ok;        /* cluster state */
    uint32_t size;  /* voting masters */
    bool is_paused; /* the local master waits for a replica's CLUSTER FAILOVER */
    enum hs_topo_hold hold;
    bool withholds_master; /* the local store must not copy its master, which may have lost data */
    /* Only without voters: some member is a data server, or knows of slots. */
    bool expects_slots;
    bool is_fleet;     /* the local node is a fleet member */
    bool is_rejected;  /* the local node is isolated, and has failed a TLS handshake */
    bool was_removed;  /* its fleet has removed the local node, which has not joined again */
    bool was_admitted; /* this process has been a member of its fleet, and was not removed */
    enum hs_life life; /* the local node's life-cycle state */
    enum hs_own_standing standing;
    int64_t contact_ms;         /* while it is apart: Unix ms of its last contact with its fleet */
    uint32_t clones_n;          /* how often the local node has yielded its ID to a clone */
    struct hs_topo_seeds seeds; /* of a fleet member */
    bool is_unhealthy;          /* the local fleet member misses many replies, and accuses nobody */
    /* Unix ms since which the local fleet member has stalled or lost contact HS_TOPO_TROUBLES
     * times, or 0. */
    int64_t troubles_since_ms;
    int64_t pauses_since_ms; /* Unix ms at which its last stall but one ended, or 0 */
    /* The local fleet member is held down, and members fall silent. Its link has probably failed
     * again, so it may not reach the members that are still `ok`. */
    bool doubts_reach;
    bool is_catching_up; /* it has restored a checkpoint, and awaits the changes since then */
    bool is_rejoining;   /* it had a link before its planned restart, and has had none since */
    enum hs_address_source address_source; /* of a fleet member's own address */
    char local_ip[HS_IP_LEN];    /* the host's address that a fleet member has chosen, or "" */
    char unproven_ip[HS_IP_LEN]; /* local_ip or a better address, while it is tested; or "" */
    enum hs_address_test address_test;
    uint32_t confirmations; /* reports that FAIL needs in a slotless cluster; else 0 */
    bool has_list;          /* the local node has received the cluster's member list */
    bool is_table_full;     /* a member has found no room lately, so has_list is false */
    /* Of a fleet member: the first version of its record that can have all its changes, and the
     * newest version that another member is known to have. Equal if there is nobody to tell. */
    uint64_t record_version, confirmed_version;
    bool has_services;              /* some member announces a service */
    uint32_t kept_n;                /* members with is_kept */
    uint32_t outdated_n;            /* members in service whose newest definitions are overdue */
    struct hs_topo_outages outages; /* only services that the catalog lacks */
    char lone_ip[HS_IP_LEN]; /* the local node's address for services while nodes[0] has none */
    uint32_t slots_assigned, slots_ok, slots_pfail, slots_fail;
    uint64_t sent[HS_MSG_TYPES], received[HS_MSG_TYPES];
    struct hs_topo_foreign foreign[HS_TOPO_FOREIGN_MAX]; /* the most recent senders */
    uint32_t foreign_n;
    struct hs_topo_second second[HS_TOPO_SECOND_MAX];
    uint32_t second_n;
    struct hs_topo_clock odd_clock;
    bool client_ips;                 /* some node has a client_ipv4 or _ipv6 */
    int64_t taken_ms;                /* Unix ms */
    const char *kept_vars;           /* unknown fields of the vars line, or NULL */
    struct hs_tag_layers tag_layers; /* of the local node; a boot and a save use only these tags */
    struct hs_topo_stream last_stream; /* only in nodes.conf; zeros for none */
    char *strings;                     /* the block's string area */
    uint32_t strings_n, strings_max;
    struct hs_catalog *catalog; /* catalog.h; NULL unless a published node needs it */
    /* definitions.h. NULL, or nodes_max elements: the instances of the nodes with a summary. */
    struct hs_listing **listings;
    void (*drop_services)(struct hs_topo *t); /* frees both; hs_catalog_attach() sets it */
    uint64_t serial;      /* counts the owner's snapshots from 1; 0 in other topologies */
    uint64_t base_serial; /* of the snapshot before this one */
    /* A patch differs from the snapshot before it only in the nodes that `changed` lists. That list
     * includes the indexes that have become vacant. Only a fleet without slots has patches. */
    bool is_patch;
    uint16_t *changed;
    uint32_t changed_n;
    struct hs_topo_index index;
};

/* The indexes at which two topologies may have different nodes. */
struct hs_topo_changes {
    const uint16_t *nodes; /* NULL: all indexes below n */
    uint32_t n;
};

/* `before` may be NULL. */
static inline struct hs_topo_changes hs_topo_changes(const struct hs_topo *before,
                                                     const struct hs_topo *after)
{
    if (before != NULL && after->is_patch && after->base_serial == before->serial)
        return (struct hs_topo_changes){after->changed, after->changed_n};
    bool has_shrunk = before != NULL && before->nodes_n > after->nodes_n;
    return (struct hs_topo_changes){NULL, has_shrunk ? before->nodes_n : after->nodes_n};
}

static inline uint32_t hs_topo_changed(struct hs_topo_changes changes, uint32_t i)
{
    return changes.nodes != NULL ? changes.nodes[i] : i;
}

/* Gives `to` the nodes of `from`, as the basis of a patch. `to` must have room for them. */
void hs_topo_follow(struct hs_topo *to, const struct hs_topo *from);
enum { HS_TOPO_NODE_TEXTS_MAX = 2560 }; /* bytes of one node in the string area */
/* The node n has replaced `old`, and its texts start at the offset strings_n. Frees those texts
 * that `old` has too. */
void hs_topo_reuse_texts(struct hs_topo *t, struct hs_topo_node *n, struct hs_topo_node old,
                         uint32_t strings_n);

/* Allocates a zeroed topology with unowned slots. open_max limits the migrating or importing slots,
 * and strings_max is in bytes. Returns NULL if out of memory. */
struct hs_topo *hs_topo_create(uint32_t nodes_max, uint32_t open_max, uint32_t strings_max);
void hs_topo_destroy(struct hs_topo *t);
/* A copy without the catalog and the listings. NULL: no memory. */
struct hs_topo *hs_topo_clone(const struct hs_topo *t);
/* Hashes the state on which all nodes should agree: members, roles, masters, ports, config epochs,
 * slots and FAIL flags. Excludes local state: PFAIL, observed addresses, links, times, optional
 * names, migrations and votes. */
uint64_t hs_topo_hash(const struct hs_topo *t);

/* Copies text into the string area; "" costs nothing. NULL if it is full. */
const char *hs_topo_string(struct hs_topo *t, const char *text);

/* A node's tags, as tags.h describes them; "" if it has none. */
static inline const char *hs_topo_tags(const struct hs_topo_node *n)
{
    return n->tags != NULL ? n->tags : "";
}

static inline const char *hs_topo_self_report(const struct hs_topo_node *n)
{
    return n->self_report != NULL ? n->self_report : "";
}

/* A node's services, as services.h describes them; "" if it has none or has left. */
static inline const char *hs_topo_services(const struct hs_topo_node *n)
{
    return n->services != NULL && !n->has_left ? n->services : "";
}

/* NULL if the node has a plain list, or if none of its definitions have arrived. */
static inline struct hs_listing *hs_topo_listing(const struct hs_topo *t, uint32_t node)
{
    return t->listings != NULL ? t->listings[node] : NULL;
}

/* Whether the cluster serves membership only: it has no slots, and no member that needs any. Such a
 * cluster is healthy although `ok` is false. */
static inline bool hs_topo_is_membership(const struct hs_topo *t)
{
    return !t->is_monitored && t->slots_assigned == 0 && (t->is_fleet || !t->expects_slots);
}

/* How many failure reports FAIL needs. */
static inline uint32_t hs_topo_quorum(const struct hs_topo *t)
{
    return t->confirmations != 0 ? t->confirmations : t->size / 2 + 1;
}

/* The link state in CLUSTER NODES and nodes.conf. A healthy member of a sparse mesh is connected
 * even without a direct link. */
bool hs_topo_is_connected(const struct hs_topo_node *n);

/* Detects one-way connectivity at Unix time now_ms. TO: only our link to the node fails. FROM: only
 * the node's link to us fails. */
enum hs_one_way { HS_ONE_WAY_NO, HS_ONE_WAY_TO, HS_ONE_WAY_FROM };
enum hs_one_way hs_topo_one_way(const struct hs_topo_node *n, int64_t now_ms, int64_t timeout_ms);
/* How long a frame counts as recent: the node timeout, but at least the peers' send interval. */
int64_t hs_topo_recent_ms(int64_t timeout_ms);

/* Brings the index of a fleet's snapshot up to date, at a cost that depends on what has changed.
 * `seen` is the snapshot before it, or NULL. Without an index, the next functions are linear. */
void hs_topo_update_index(struct hs_topo *t, const struct hs_topo *seen);
bool hs_topo_has_index(const struct hs_topo *t);
uint32_t hs_topo_count(const struct hs_topo *t, enum hs_node_kind kind);
/* The first notable node from ix on, or t->nodes_n. */
uint32_t hs_topo_next_notable(const struct hs_topo *t, uint32_t ix);
#define HS_EACH_NOTABLE(t, ix) \
    for (uint32_t ix = hs_topo_next_notable(t, 0); (ix) < (t)->nodes_n; \
         (ix) = hs_topo_next_notable(t, (ix) + 1))

/* All nodes but the handshakes. */
static inline uint32_t hs_topo_known(const struct hs_topo *t)
{
    return t->nodes_n - hs_topo_count(t, HS_KIND_HANDSHAKE);
}

/* The position of a node, or HS_TOPO_NONE. */
uint16_t hs_topo_find(const struct hs_topo *t, const struct hs_node_id *id);

/* The kind of failure domain. */
enum hs_topo_places { HS_TOPO_HOSTS, HS_TOPO_ZONES };
enum { HS_TOPO_CROWD_SHOWN = 8 };

struct hs_topo_crowd {
    bool is_spread;    /* servers span several domains; otherwise ignore the other fields */
    uint32_t shards_n; /* shards within one failure domain; `shards` lists their masters */
    uint16_t shards[HS_TOPO_CROWD_SHOWN];
    uint32_t voters_n, masters_n; /* all voters; those in a domain with half or more, or 0 */
    uint16_t master;              /* a master in the domain that holds half or more of the voters */
    uint16_t relief; /* a replica whose promotion spreads those voters, or HS_TOPO_NONE */
};

void hs_topo_crowd(const struct hs_topo *t, enum hs_topo_places by, struct hs_topo_crowd *out);

/* Names the host of a node whose address does not, such as a pod. */
#define HS_TOPO_HOST_TAG "kubernetes.io/hostname"

struct hs_topo_place {
    const char *name; /* not NUL-terminated */
    size_t name_n;    /* 0 if the place is unknown */
};

/* The node's failure domain: its zone, or the value of HS_TOPO_HOST_TAG, or else its address. */
struct hs_topo_place hs_topo_place(const struct hs_topo_node *n, enum hs_topo_places by);

/* How many links to and from other nodes are up. */
uint32_t hs_topo_links(const struct hs_topo *t);

/* The epoch shown for a node: its own, or its master's if it has one. */
uint64_t hs_topo_epoch(const struct hs_topo *t, uint32_t node);

#endif
