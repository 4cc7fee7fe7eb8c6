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

#endif
