/* wire_checkpoint.h - the entries of a checkpoint: the view that a fleet member hands to its next
 * process (core_checkpoint.h). The rules of wire.h for threads, errors and memory apply.
 *
 * The next process is often another version. A reader therefore skips unknown types and further
 * numbers, and reads a missing number as 0. Never change the meaning of a type or of a number.
 */
#ifndef HEARSAY_WIRE_CHECKPOINT_H
#define HEARSAY_WIRE_CHECKPOINT_H

#include "hearsay/wire.h"

enum {
    HS_CHECKPOINT_NUMBERS = 24,
    /* The records of the largest fleet fit. The next process fetches definitions that do not. */
    HS_CHECKPOINT_BYTES_MAX = 64 << 20,
};

/* Sums of a few numbers cannot overflow. */
#define HS_CHECKPOINT_NUMBER_MAX (INT64_C(1) << 50)

enum hs_checkpoint_type {
    HS_CHECKPOINT_SELF = 1,    /* the first entry */
    HS_CHECKPOINT_MEMBER,      /* data: a mesh frame with the member's record */
    HS_CHECKPOINT_BAN,         /* of a forgotten member */
    HS_CHECKPOINT_CONTACT,     /* data: the IP address */
    HS_CHECKPOINT_OUTAGE,      /* data: the name of the service */
    HS_CHECKPOINT_DEFINITIONS, /* data: the fields */
    HS_CHECKPOINT_LISTING,     /* data: a hash of definitions, and two bytes for each result */
    HS_CHECKPOINT_REFUSAL,     /* data: the hash of a refused registration, and the reason */
    HS_CHECKPOINT_DNS_DROPS,   /* the warning about dropped queries */
};

struct hs_checkpoint_entry {
    uint8_t type;
    struct hs_node_id id;
    int64_t numbers[HS_CHECKPOINT_NUMBERS];
    const uint8_t *data; /* borrowed */
    uint32_t data_len;
};

struct hs_checkpoint_writer {
    uint8_t *p;
    size_t n, max;
    uint32_t omitted_n; /* entries that did not fit */
};

struct hs_checkpoint_reader {
    const uint8_t *p;
    size_t left;
};

void hs_wire_checkpoint_put(struct hs_checkpoint_writer *w, const struct hs_checkpoint_entry *e);
/* False at the end, and at a malformed entry. Only the end sets r->left to 0. */
bool hs_wire_checkpoint_next(struct hs_checkpoint_reader *r, struct hs_checkpoint_entry *e);

#endif
