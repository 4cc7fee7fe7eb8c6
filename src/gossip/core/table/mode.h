/* mode.h - which of its protocols the core runs. */
#ifndef HEARSAY_CORE_MODE_H
#define HEARSAY_CORE_MODE_H

#include "state.h"

/* How this node keeps in touch with the others. modes.c has a row for each mode.
 *
 * A cluster grows from one of the first three modes to the next. Guards and agents stop at digests.
 * A fleet member's mode never changes. In each mode, the cluster may be with or without slots,
 * which decides who may declare FAIL: see is_slotless(). */
enum core_mode {
    MODE_FULL_MESH, /* Redis's protocol: a link to each node, and random gossip */
    MODE_DIGESTS,   /* the same links, but a hash replaces the gossip that a peer knows */
    MODE_SPARSE,    /* a few neighbours, which relay records and the voters' tallies */
    MODE_FLEET,     /* that overlay, with the fleet's life cycle and detector */
    MODES
};

static inline enum core_mode core_mode(const struct hs_core *c)
{
    if (c->conf.reap_after_ms != 0)
        return MODE_FLEET;
    if (c->mesh.is_sparse)
        return MODE_SPARSE;
    return core_digests(c) ? MODE_DIGESTS : MODE_FULL_MESH;
}

#endif
