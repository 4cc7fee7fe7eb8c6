/* replies.h - what the agent reads from a server's replies. No I/O and no state. */
#ifndef HEARSAY_AGENT_REPLIES_H
#define HEARSAY_AGENT_REPLIES_H

#include "address.h"

#include "hearsay/lease.h"
#include "hearsay/server_text.h"

struct info { /* 0 where the reply lacks a field */
    struct hs_server_info is;
    enum hs_lease_role role;
    uint32_t replicas_n;                 /* that are connected */
    struct addresses replicas;           /* their addresses, as they announce them */
    uint32_t replicas_at[ADDRESSES_MAX]; /* how many replicas have each of these addresses */
    struct ports ports;
    bool has_listeners; /* Redis 7.2 and later list all their ports */
    bool has_unix_socket, has_rdma;
};

/* Any sections of INFO. */
void replies_info(const struct hs_reply *r, struct info *out);

enum { MASTERS_MAX = 64 }; /* a larger cluster is judged by this sample */

struct masters { /* those with slots, which vote */
    struct {
        char ip[HS_IP_LEN]; /* "": the server itself */
        uint16_t bus_port;
    } v[MASTERS_MAX];
    uint32_t n;
};

struct shard {
    struct hs_node_id self;
    bool has_slots;
    struct masters masters;
    uint32_t nodes_n; /* in the cluster */
};

/* CLUSTER NODES. False if the reply lacks the server's own line. */
bool replies_shard(const struct hs_reply *r, struct shard *out);
/* CONFIG GET: takes port, tls-port and unixsocket. False if the server refused. */
bool replies_config(const struct hs_reply *r, struct ports *ports, bool *has_unix_socket);
/* CONFIG GET bind: adds the addresses to `binds`. A wildcard, a host name or a refusal ends a
 * family's is_narrow. */
void replies_binds(const struct hs_reply *r, struct binds *binds);
/* CLIENT INFO or CLIENT LIST: the TCP connections. False if the server refused. */
bool replies_clients(const struct hs_reply *r, struct connections *out);

#endif
