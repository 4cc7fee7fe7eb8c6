/* topo_oddities.h - peers that an operator should know about. Part of topo.h, which states the
 * rules for threads and memory. */
#ifndef HEARSAY_TOPO_ODDITIES_H
#define HEARSAY_TOPO_ODDITIES_H

#include "hearsay/wire.h"

/* A sender that is not a member. */
struct hs_topo_foreign {
    struct hs_node_id id;      /* the local node's ID if another process also uses that ID */
    char ip[HS_IP_LEN];        /* source address of the sender's last frame */
    int64_t first_ms, last_ms; /* Unix ms */
    uint64_t frames;
};

/* The second address of an ID that two processes use. nodes[node] has the first address. */
struct hs_topo_second {
    uint16_t node;
    uint16_t port, tls_port, cport;
    char ip[HS_IP_LEN];
};

/* A node whose wall clock differs from those of the local node's other neighbours. */
struct hs_topo_clock {
    uint16_t node;
    uint32_t others_n; /* the clocks that agree with each other; 0 if no clock differs */
    int64_t ahead_s;   /* negative if the node's clock is behind */
};

#endif
