/* own_instances.c - hands this node's instances to the core, which announces them.
 *
 * The core cannot read definitions. While the node is over its budget, the viewer therefore tells
 * the core what kind of change it has, and which part of the change must not wait.
 */
#include "viewer_int.h"

/* NULL: no memory. */
static struct hs_listing *listing_of(const struct hs_viewer *v, const char *services)
{
    struct hs_services_summary summary;
    if (!hs_services_read_summary(services, &summary))
        return listings_of_plain(services);
    struct hs_definitions *d = definitions_find(&v->store, summary.hash);
    return d != NULL ? hs_listing_create(d, summary.results) : NULL;
}

/* Returns the instances that are left after the withdrawals, or NULL. If the withdrawals cannot be
 * told from the other changes, nothing waits. */
static struct hs_listing *classify(struct hs_viewer *v, struct hs_cmd *cmd,
                                   struct hs_offer *remaining)
{
    struct hs_listing *was = listing_of(v, hs_core_announced(v->conf.core));
    struct hs_listing *now = listing_of(v, cmd->offer->services);
    struct hs_listing *rest = was != NULL && now != NULL ? hs_listing_withdraw(was, now) : NULL;
    if (rest == NULL) {
        cmd->remaining = cmd->offer;
    } else if (rest == was) {
        cmd->only_adds = hs_listing_only_adds(was, now);
    } else {
        hs_offer_write(remaining, rest->definitions, rest->results);
        definitions_add_own(v, remaining->definitions);
        cmd->remaining = remaining;
    }
    hs_listing_drop(was);
    hs_listing_drop(now);
    return rest;
}

/* No snapshot of this node has the announced definitions while newer definitions wait. */
static void keep_announced(struct hs_viewer *v)
{
    struct hs_services_summary summary;
    struct hs_definitions *d = hs_services_read_summary(hs_core_announced(v->conf.core), &summary)
                                   ? definitions_find(&v->store, summary.hash)
                                   : NULL;
    hs_definitions_drop(v->announced); /* the store has a reference too */
    v->announced = d != NULL ? hs_definitions_keep(d) : NULL;
}

void hs_viewer_announce(struct hs_viewer *v, hs_mono now, const struct hs_offer *a)
{
    struct hs_cmd cmd = {.type = HS_CMD_SERVICES, .offer = a};
    struct hs_offer remaining;
    v->now_ms = now.ms;
    definitions_add_own(v, a->definitions);
    struct hs_listing *rest =
        hs_core_is_over_budget(v->conf.core, now) ? classify(v, &cmd, &remaining) : NULL;
    v->conf.step(v->conf.ctx, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
    hs_listing_drop(rest);
    keep_announced(v);
}
