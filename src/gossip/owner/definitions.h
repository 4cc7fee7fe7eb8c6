/* definitions.h - the owner's store of the members' definitions (docs/internals/services.md). */
#ifndef HEARSAY_OWNER_DEFINITIONS_H
#define HEARSAY_OWNER_DEFINITIONS_H

#include "hearsay/owner.h"

struct stored;

/* Starts zeroed. */
struct owner_definitions {
    void *tree; /* of struct stored, by hash */
    struct stored *wanted, *wanted_last, *held;
    size_t bytes;
    uint32_t wanted_n;
    int64_t due_ms, swept_ms; /* mono; due_ms is 0 if nothing is due */
    int64_t progress_ms;      /* mono: when the member list or some definitions last arrived */
    bool has_message;         /* the frame of the last step is for this store */
    bool is_complete;         /* the definitions of the first member list have been awaited */
};

void owner_definitions_fini(struct owner_definitions *s);
/* Stores this node's own definitions. */
void owner_definitions_add(struct hs_owner *o, struct hs_definitions *d);
/* Gives the nodes of a new topology their listings, and notes the definitions that are missing.
 * False if out of memory. */
bool owner_definitions_attach(struct hs_owner *o, struct hs_topo *t);
/* These two may run steps. */
void owner_definitions_receive(struct hs_owner *o, struct hs_link from, const struct hs_view *v);
void owner_definitions_advance(struct hs_owner *o);

#endif
