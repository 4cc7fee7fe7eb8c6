/* link_marks.c - decides which links carry hearsayd's marks in header bytes 2216 to 2223.
 *
 * Outside a named cluster, a peer gets folded marks (wire_marks.h) until it has shown that it is
 * hearsayd. A member that has written a mesh record has shown that already.
 */
#include "table/table.h"

void core_marks_dialled(const struct hs_core *c, struct link *link, uint16_t ix)
{
    link->is_hearsay = c->mesh.is_sparse && c->mesh.entries[ix].record_len > 0;
}

/* Call for every full header that arrives, before replying. has_stamp: this node has a tags stamp.
 */
void core_marks_heard(struct hs_core *c, struct link *link, const uint8_t *header, bool has_stamp)
{
    struct hs_marks marks = hs_wire_marks(header);

    /* Folded marks lack the tags stamp, and the peer may have missed a change of the tags. */
    if (link->outbound && marks.is_hearsay && core_folds_marks(c, link))
        link->owes_marks = has_stamp;
    link->is_hearsay = marks.is_hearsay;
}

bool core_folds_marks(const struct hs_core *c, const struct link *link)
{
    return c->conf.cluster_name == 0 && !link->is_hearsay;
}
