/* topo_builder.h - turns the core's state into the topologies from which every answer is read.
 *
 * The builder fills a topology from the core, attaches each member's instances, and updates the
 * catalog. It also fetches the definitions that those instances need, and serves them to other
 * members. It reads no clock and does no I/O, so the daemon's owner and the simulator run the same
 * code.
 *
 * The core never allocates, so the builder stores the definitions.
 *
 * Threads: only the thread that steps the core.
 * Errors:  by value.
 * Memory:  at most 256 MiB of definitions. The caller owns the topologies.
 */
#ifndef HEARSAY_TOPO_BUILDER_H
#define HEARSAY_TOPO_BUILDER_H

#include "hearsay/catalog.h"
#include "hearsay/core.h"
#include "hearsay/wire_checkpoint.h"

enum { HS_TOPO_BUILDER_DEFINITIONS_BYTES_MAX = 256 << 20 };

struct hs_topo_builder;

struct hs_topo_builder_conf {
    struct hs_core *core;
    bool (*may_step)(void *ctx); /* whether the caller has room for the actions of a step */
    void (*step)(void *ctx, const struct hs_event *ev);
    void *ctx;
};

/* NULL: no memory. */
struct hs_topo_builder *hs_topo_builder_create(const struct hs_topo_builder_conf *conf);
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

/* ---- checkpoints: as in core_checkpoint.h, for the core and the builder together ---- */

/* `t` is the last topology. Definitions that do not fit only count in w->omitted_n. */
bool hs_topo_builder_checkpoint(const struct hs_topo_builder *v, const struct hs_topo *t,
                                struct hs_checkpoint_writer *w);
bool hs_topo_builder_restore(struct hs_topo_builder *v, hs_mono now, struct hs_checkpoint_reader r,
                             struct hs_actions *scratch);

/* ---- definitions. The first three functions may run steps. ---- */

/* Sets this node's instances. The caller must have room for a step. */
void hs_topo_builder_announce(struct hs_topo_builder *v, hs_mono now, const struct hs_offer *o);
/* Takes the frame of a step that had the action HS_ACT_DEFINITIONS. Returns whether the frame has
 * definitions that a member's listing waits for. */
bool hs_topo_builder_receive(struct hs_topo_builder *v, hs_mono now, struct hs_link from,
                             const struct hs_view *frame);
/* Does the timed work. Returns whether a new topology is due although the core has not changed. */
bool hs_topo_builder_advance(struct hs_topo_builder *v, hs_mono now);
/* When hs_topo_builder_advance() has work, in mono ms, or INT64_MAX. */
int64_t hs_topo_builder_due_ms(const struct hs_topo_builder *v);
bool hs_topo_builder_has_definitions(const struct hs_topo_builder *v);
/* How many definitions were malformed, or beyond a limit of the store. */
uint64_t hs_topo_builder_refused(const struct hs_topo_builder *v);

#endif
