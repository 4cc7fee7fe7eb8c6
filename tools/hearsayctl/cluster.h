/* cluster.h - one node's view of a cluster, as hearsayctl holds it. */
#ifndef HEARSAYCTL_CLUSTER_H
#define HEARSAYCTL_CLUSTER_H

#include "report.h"

#include "hearsay/wire.h"

enum { SHORT_ID = 8, HASH_LEN = 17 };

/* In order of severity. */
enum node_state {
    NODE_OK,
    NODE_REFUSING,
    NODE_UNREACHABLE,
    NODE_UNKNOWN,
    NODE_PFAIL,
    NODE_CRASHED,
    NODE_FAIL,
    NODE_LEFT, /* no problem */
    NODE_STATES
};
extern const char *const node_state_names[NODE_STATES];

struct range {
    uint16_t first, last;
};

struct node {
    char id[HS_ID_LEN + 1], master_id[HS_ID_LEN + 1]; /* master_id is "" for a master */
    char ip[HS_IP_LEN], hostname[NAME_LEN], zone[NAME_LEN], name[NAME_LEN];
    char address[ADDRESS_LEN]; /* ip:port */
    char host[NAME_LEN];       /* HS_TOPO_HOST_TAG, once survey() has read it; or "" */
    uint16_t port;             /* the TLS port if the connection uses TLS */
    uint16_t bus_port;         /* 0 if unknown */
    uint16_t admin_port;       /* where its hearsayd listens, once member_locate() has found it */
    bool is_replica;
    bool is_unstable; /* its state is then pfail */
    bool is_restarting;
    enum node_state state;
    int64_t epoch, offset;
    char replication[WORD_LEN]; /* "" if it is not reported */
    int64_t lag;                /* in bytes; valid with `replication`, unless it is negative */
    struct range *ranges;
    uint32_t ranges_n, slots_n;
};

enum cluster_state { CLUSTER_OK, CLUSTER_FAIL, CLUSTER_UNKNOWN };

struct cluster {
    enum cluster_state state;
    bool is_fleet, is_drained, lacks_list;
    char fleet[NAME_LEN];
    char ip[HS_IP_LEN], ip_source[16]; /* of a fleet member */
    char load_state[16];
    bool monitors, is_watch_only;    /* of the node that answered */
    uint16_t own_port, own_bus_port; /* on which that node listens; 0 if unknown */
    char hash[HASH_LEN];
    int64_t epoch, open_slots, known, handshakes, events_oldest, events_newest;
    struct {
        bool is_present, acts, is_ready;
        int64_t up, known, paused_s;
    } guard;
    char problems[HS_MONITOR_PROBLEMS_MAX][HS_MONITOR_PROBLEM_LEN]; /* of the monitor */
    uint32_t problems_n;
    struct report report;
    struct node *nodes; /* the node that answered comes first, unless it monitors */
    uint32_t nodes_n;
    uint32_t omitted_n; /* by cluster_fetch_part(): healthy masters without slots and replicas */
};

/* cluster.c. From the reply to HEARSAY STATUS. */
void cluster_parse(struct cluster *c, const struct server *s, struct hs_reply reply);
/* Falls back to the standard commands if the server has no HEARSAY STATUS. */
void cluster_fetch(struct cluster *c, struct server *s);
/* Of a fleet, gets at least the nodes that are not omitted_n's kind, the first `count` of the
 * others by address, and those with one of the names as their name, IP address or start of ID. */
enum { PART_NAMES_MAX = 16 };
void cluster_fetch_part(struct cluster *c, struct server *s, uint32_t count,
                        const char *const *names, size_t names_n);
void cluster_free(struct cluster *c);

/* node.c */
void node_set_address(struct node *n, const struct server *s, uint16_t port, uint16_t tls_port);
void node_add_range(struct node *n, uint16_t first, uint16_t last);
/* The node that the user named by ID, ID prefix, name or address; NULL if there is none. */
const struct node *node_find(const struct node *nodes, uint32_t nodes_n, const char *name);
/* Finds a guard or an agent likewise. prefers_down decides between two at one address. */
const struct peer *peer_find(const struct report *r, const char *name, bool prefers_down);
_Noreturn void node_reject(const char *name);
/* By host, then port, with numbers in numeric order. */
int node_compare(const struct node *a, const struct node *b);

/* assess.c. Fills c->report for a server that sent none. */
void cluster_assess(struct cluster *c);

/* peers.c */
bool peer_is_guard(const struct peer *p);
void peers_print(const struct report *r, bool all);
/* The last failover that guards ordered; with a node's ID, the last one that involved the node. */
void peers_print_failover(const struct cluster *c, const char *label, const char *node);
/* The keys "members" and "failovers". */
void peers_json(const struct report *r);

/* stock.c. From CLUSTER INFO and CLUSTER NODES. */
void stock_fetch(struct cluster *c, struct server *s);

#endif
