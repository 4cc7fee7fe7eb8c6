/* records.h - what recv_mesh.c and records.c share. */
#ifndef HEARSAY_CORE_RECORDS_H
#define HEARSAY_CORE_RECORDS_H

#include "core_int.h"

/* Where an item of a mesh frame has come from. */
struct source {
    const struct link *link;
    struct neighbour *neighbour; /* or NULL */
    uint64_t members;            /* hash of the sender's member list */
    uint16_t ix;
    const struct hs_item *status; /* the status item after the current member item, or NULL */
};

/* Returns NIL16 if the table is full. */
uint16_t core_add_recorded_member(struct hs_core *c, struct source from,
                                  const struct hs_item *item);
/* The record must be newer than the member's entry. */
void core_take_record(struct hs_core *c, struct source from, uint16_t ix, struct hs_item *item);

#endif
