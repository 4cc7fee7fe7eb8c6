/* topo_builder.h - turns the core's state into the topologies from which every answer is read.
 *
 * The builder fills a topology from the core, attaches each member's instances, and updates the
 * catalog. It reads no clock and does no I/O, so the daemon's owner and the simulator run the same
 * code.
 *
 * Threads: only the thread that steps the core.
 * Errors:  by value.
 * Memory:  the caller owns the topologies.
 */
#ifndef HEARSAY_TOPO_BUILDER_H
#define HEARSAY_TOPO_BUILDER_H

#include "hearsay/fetcher.h"

struct hs_topo_builder;

/* NULL: no memory. */
struct hs_topo_builder *hs_topo_builder_create(struct hs_core *core, struct hs_fetcher *fetcher);
void hs_topo_builder_destroy(struct hs_topo_builder *v);

/* ---- topologies ---- */

struct hs_topo_builder_settings {
    const char *lone_ip; /* for hs_topo.lone_ip */
    bool has_names;      /* as in hs_catalog_update() */
    uint32_t wait_ms;    /* the longest wait for the definitions of the first list */
};

/* Makes *t the successor of `seen`, the topology that readers have now. *t is an earlier topology
 * that nobody reads, and is cheapest to update if it is the predecessor of `seen`. Either may be
 * NULL. If out of memory, destroys *t, sets it to NULL and returns false. */
bool hs_topo_builder_fill(struct hs_topo_builder *v, struct hs_now now,
                          const struct hs_topo_builder_settings *s, const struct hs_topo *seen,
                          struct hs_topo **t);

/* ---- checkpoints: as in core_checkpoint.h, with the builder and the fetcher ---- */

/* `t` is the last topology. Definitions that do not fit only count in w->omitted_n. */
bool hs_topo_builder_checkpoint(const struct hs_topo_builder *v, const struct hs_topo *t,
                                struct hs_checkpoint_writer *w);
bool hs_topo_builder_restore(struct hs_topo_builder *v, hs_mono now, struct hs_checkpoint_reader r,
                             struct hs_actions *scratch);

#endif
