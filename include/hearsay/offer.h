/* offer.h - what a member's record says about its instances.
 *
 * Threads: none of this has state. Errors: by value.
 */
#ifndef HEARSAY_OFFER_H
#define HEARSAY_OFFER_H

#include "hearsay/definitions.h"

/* Both texts together fit into HS_SERVICES_SIZE. */
struct hs_offer {
    char services[HS_SERVICES_SIZE];    /* a plain list, or a summary (services.h) */
    char fallback[HS_SERVICES_SIZE];    /* with a summary: the plain list for version 1.4 */
    struct hs_definitions *definitions; /* those of the summary, or NULL */
};

/* `public` has the public fields of all instances, and `results` one element for each check. The
 * offer borrows `public`, and only if a plain list cannot describe the instances. */
void hs_offer_write(struct hs_offer *a, struct hs_definitions *public, const uint16_t *results);

/* ---- the offers of a member that has used up fleet-change-rate ---- */

/* The instance in `l` that consumers take for `d`, or NULL. */
const struct hs_definition *hs_listing_find(const struct hs_listing *l,
                                            const struct hs_definition *d);

/* Whether `now` only has further instances or checks, first results, or checks that have begun to
 * pass. The number of such changes in a row is limited. */
bool hs_listing_only_adds(const struct hs_listing *was, const struct hs_listing *now);

/* Whether some answer has the instance `d` of `was`, and must lose it because of `now`. */
bool hs_listing_withdraws(const struct hs_listing *was, const struct hs_definition *d,
                          const struct hs_listing *now);

/* Takes from `was` whatever answers must lose because of `now`, and adds nothing to any answer.
 * Returns a new reference, which is to `was` if nothing is withdrawn. NULL if out of memory, or if
 * the result would exceed a limit of a member. */
struct hs_listing *hs_listing_withdraw(struct hs_listing *was, const struct hs_listing *now);
/* A new listing like `now`, but without the changes of metadata alone. An instance that enters an
 * answer has its current metadata. NULL as for hs_listing_withdraw(). */
struct hs_listing *hs_listing_with_old_meta(const struct hs_listing *was,
                                            const struct hs_listing *now);
/* A new listing without the instances whose bit is set. NULL: no memory. */
struct hs_listing *hs_listing_without(const struct hs_listing *l, uint64_t bits);

#endif
