/* restart_state.h - the state that keeps a restarted master from overwriting its replicas. */
#ifndef HEARSAY_CORE_RESTART_STATE_H
#define HEARSAY_CORE_RESTART_STATE_H

#include "hearsay/topo.h"

/* A master's comparison of its store with its replicas' stores (comparison.c). */
struct comparison {
    int64_t began_at;      /* mono ms; 0 if the master's data is not in doubt */
    int64_t polled_at;     /* mono ms of the last PINGs to the replicas */
    int64_t yielded_at;    /* mono ms a replica was last asked to take over, or 0 */
    int64_t peak, peak_at; /* the store's highest offset, and the mono ms of that report */
    enum hs_topo_hold hold;
    bool is_offset_final; /* the master has refused writes since its store's last report */
};

/* What a master in doubt has from one replica. */
enum compared { COMPARED_NEVER, COMPARED_SOON, COMPARED_NOW };

/* What a replica knows about its master's data (withholding.c):
 *
 * any -> UNHEARD                       this node starts, or the master closes both links
 * UNHEARD, SETTLED -> IN_DOUBT         a header with HS_MFLAG_COMPARES
 * any -> SETTLED                       a header without that flag
 * any -> NEW                           this node follows another master
 */
enum master_data { MASTER_NEW, MASTER_SETTLED, MASTER_UNHEARD, MASTER_IN_DOUBT };

struct withholding {
    int64_t polled_at; /* mono ms of the last PING to the master */
    enum master_data master;
    bool has_reported; /* the store has reported since the master's data came into doubt */
    bool is_active;
};

/* Whether the replica's offset is too old for a master in doubt to rely on. */
static inline bool owes_offset(const struct withholding *w)
{
    return w->master == MASTER_UNHEARD || (w->master == MASTER_IN_DOUBT && !w->has_reported);
}

#endif
