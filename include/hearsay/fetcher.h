/* fetcher.h - the protocol by which members fetch the definitions of each other's instances.
 *
 * A record has only a summary of its member's instances. The fetcher requests the definitions that
 * a summary names, stores them, serves them to other members, and attaches them to a topology. It
 * reads no clock and does no I/O, so the daemon's owner and the simulator run the same code.
 *
 * Threads: only the thread that steps the core.
 * Errors:  by value.
 * Memory:  at most 256 MiB of definitions. The core never allocates, so it cannot store them.
 */
#ifndef HEARSAY_FETCHER_H
#define HEARSAY_FETCHER_H

#include "hearsay/catalog.h"
#include "hearsay/core.h"
#include "hearsay/wire_checkpoint.h"

enum { HS_FETCHER_BYTES_MAX = 256 << 20 };

struct hs_fetcher;

struct hs_fetcher_conf {
    struct hs_core *core;
    bool (*may_step)(void *ctx); /* whether the caller has room for the actions of a step */
    void (*step)(void *ctx, const struct hs_event *ev);
    void *ctx;
};

/* NULL: no memory. */
struct hs_fetcher *hs_fetcher_create(const struct hs_fetcher_conf *conf);
void hs_fetcher_destroy(struct hs_fetcher *v);

/* ---- messages. The first three functions may run steps. ---- */

/* Sets this node's instances. The caller must have room for a step. */
void hs_fetcher_announce(struct hs_fetcher *v, hs_mono now, const struct hs_offer *o);
/* Takes the frame of a step that had the action HS_ACT_DEFINITIONS. Returns whether the frame has
 * definitions that a member's listing waits for. */
bool hs_fetcher_receive(struct hs_fetcher *v, hs_mono now, struct hs_link from,
                        const struct hs_view *frame);
/* Does the timed work. Returns whether a new topology is due although the core has not changed. */
bool hs_fetcher_advance(struct hs_fetcher *v, hs_mono now);
/* When hs_fetcher_advance() has work, in mono ms, or INT64_MAX. */
int64_t hs_fetcher_due_ms(const struct hs_fetcher *v);
bool hs_fetcher_has_definitions(const struct hs_fetcher *v);
/* How many definitions were malformed, or beyond a limit of the store. */
uint64_t hs_fetcher_refused(const struct hs_fetcher *v);

/* ---- for the topology builder ---- */

/* NULL unless the definitions have arrived. */
const struct hs_definitions *hs_fetcher_find(const struct hs_fetcher *v, uint64_t hash);
/* Gives the nodes of t their listings, and asks for missing definitions. `follows` says that t has
 * the listings of the topology before `seen`. False if out of memory. */
bool hs_fetcher_attach(struct hs_fetcher *v, hs_mono now, const struct hs_topo *seen,
                       struct hs_topo *t, bool follows);
/* Clears t->has_list until the members of the first list have their instances. */
void hs_fetcher_await_first(struct hs_fetcher *v, struct hs_topo *t, uint32_t wait_ms);
void hs_fetcher_checkpoint(const struct hs_fetcher *v, const struct hs_topo *t,
                           struct hs_checkpoint_writer *w);
void hs_fetcher_restore(struct hs_fetcher *v, hs_mono now, struct hs_checkpoint_reader r);

#endif
