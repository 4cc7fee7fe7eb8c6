/* viewer_int.h - the viewer's state. viewer.c fills a topology, listings.c gives its members their
 * instances, and definitions.c fetches what listings.c asks for. All times are mono ms. */
#ifndef HEARSAY_VIEWER_INT_H
#define HEARSAY_VIEWER_INT_H

#include "hearsay/viewer.h"

enum { ASKERS_MAX = 16 }; /* further members ask again */

struct request {
    struct hs_node_id member; /* whose summary has the hash */
    bool is_shared;           /* other members have the same hash */
    uint32_t attempts_n, askers_n;
    int64_t asked_ms, due_ms;
    struct hs_link askers[ASKERS_MAX];
};

struct stored {
    uint64_t hash;
    struct hs_definitions *definitions; /* NULL until they arrive */
    struct request *request;            /* NULL once the entry is in the list `held` */
    int64_t used_ms;
    struct stored *next;
};

struct store {
    void *tree; /* of struct stored, by hash */
    struct stored *wanted, *wanted_last, *held;
    size_t bytes;
    uint32_t wanted_n;
    uint64_t refused_n;
    int64_t due_ms, swept_ms; /* due_ms is 0 if nothing is due */
    int64_t progress_ms;      /* when the member list or some definitions last arrived */
    bool is_complete;         /* the definitions of the first member list have been awaited */
};

struct hs_viewer {
    struct hs_viewer_conf conf;
    int64_t now_ms;
    struct store store;
    uint64_t serial, placed_serial; /* of the last topology, and of the last that used `places` */
    uint32_t strings_limit;         /* patches may fill the string area this far */
    struct hs_core_places places;
};

/* definitions.c */
enum { REPLY_MS = 250, LIST_WAIT_MS = 3000 };
void definitions_fini(struct store *s);
struct stored *definitions_want(struct hs_viewer *v, uint64_t hash,
                                const struct hs_node_id *member);

/* listings.c */
/* Gives the nodes of t their listings, and asks for missing definitions. False if out of memory. */
bool listings_attach(struct hs_viewer *v, const struct hs_topo *seen, struct hs_topo *t);

#endif
