/* admission.c - the checker of who may publish in a fleet.
 *
 * A process that may publish keeps that right until it leaves, also across a planned restart,
 * whatever its seeds do. A process that has never learned of another member may publish only as a
 * founder, because no member would get its messages, or report their loss.
 */
#include "sim_int.h"

void admission_turn(struct hs_sim *s, uint32_t i)
{
    struct fleet_host *h = &s->nodes[i].fleet;
    enum hs_own_standing standing = hs_core_standing(s->nodes[i].core);
    bool publishes = hs_rights_of(standing).publishes;

    if (h->is_admitted && !publishes && standing != HS_OWN_LEFT)
        violation(s, i, "was admitted, and refuses PUBLISH");
    if (!h->is_admitted && publishes && !h->has_met && !h->may_found)
        violation(s, i, "has never joined, and acknowledges PUBLISH");
    h->is_admitted = publishes;
}
