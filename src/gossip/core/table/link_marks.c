/* link_marks.c - decides which links carry hearsayd's marks in header bytes 2216 to 2223.
 *
 * Outside a named cluster, a peer gets folded marks (wire_marks.h) until it has shown that it is
 * hearsayd. Version 1.4 and older take a folded header for that of Redis. A new link therefore
 * starts unfolded if the member was such a version when last heard, or has written a mesh record.
 */
#include "table/table.h"

void core_marks_dialled(const struct hs_core *c, struct link *link, uint16_t ix)
{
    link->is_hearsay = cold_of(c, ix)->is_older_hearsay ||
                       (c->mesh.is_sparse && c->mesh.entries[ix].record_len > 0);
}

/* Call for every full header that arrives, before replying. has_stamp: this node has a tags stamp.
 */
void core_marks_heard(struct hs_core *c, struct link *link, const uint8_t *header, bool has_stamp)
{
    struct hs_marks marks = hs_wire_marks(header);
    bool is_older = marks.is_hearsay && !marks.reads_folded;

    /* Folded marks lack the tags stamp, and the peer may have missed a change of the tags. */
    if (link->outbound && marks.is_hearsay && core_folds_marks(c, link))
        link->owes_marks = is_older || has_stamp;
    link->is_hearsay = marks.is_hearsay;
    c->has_older_peers |= is_older;
}

bool core_folds_marks(const struct hs_core *c, const struct link *link)
{
    return c->conf.cluster_name == 0 && !link->is_hearsay;
}
