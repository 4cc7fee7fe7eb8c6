/* offer.h - what a member's record says about its instances.
 *
 * Threads: none of this has state. Errors: by value.
 */
#ifndef HEARSAY_OFFER_H
#define HEARSAY_OFFER_H

#include "hearsay/definitions.h"

struct hs_offer {
    char services[HS_SERVICES_SIZE];    /* a plain list, or a summary (services.h) */
    struct hs_definitions *definitions; /* those of the summary, or NULL */
};

/* `public` has the public fields of all instances, and `results` one element for each check. The
 * offer borrows `public`, and only if a plain list cannot describe the instances. */
void hs_offer_write(struct hs_offer *a, struct hs_definitions *public, const uint16_t *results);

#endif
