/* redirects.h - what a lane keeps to find redirects that lead clients to no server. */
#ifndef GUARD_IO_REDIRECTS_H
#define GUARD_IO_REDIRECTS_H

#include "hearsay/guard_io.h"
#include "hearsay/server_text.h"

struct slot_set {
    uint64_t words[HS_SLOTS / 64];
};

struct redirects {
    struct slot_set owned, imported; /* by the server's own line of CLUSTER NODES */
    int64_t listed_at;
    struct hs_guard_io_dead_end suspected; /* in every listing since suspected_at */
    int64_t suspected_at;
};

/* Updates the source's status.dead_end from its reply to CLUSTER NODES. */
void guard_io_redirects_listing(struct hs_guard_io *p, hs_ix source, const struct hs_reply *r,
                                const struct hs_nodes_line *self);

#endif
