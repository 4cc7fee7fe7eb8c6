/* view.h - the parts of a snapshot that the view files share. `place` maps a node's index
 * in the core to its index in t. */
#ifndef HEARSAY_CORE_VIEW_H
#define HEARSAY_CORE_VIEW_H

#include "core_int.h"

void core_show_node(const struct hs_core *c, uint32_t ix, const uint16_t *place, struct hs_topo *t);
void core_show_moving(const struct hs_core *c, uint32_t ix, struct hs_topo_node *n);
/* Lists the members that report the node. Examines at most *looks report stamps. */
void core_show_reports(const struct hs_core *c, uint16_t ix, const uint16_t *place,
                       struct hs_topo_node *n, uint32_t *looks);
void core_show_totals(const struct hs_core *c, struct hs_now now, const uint16_t *place,
                      struct hs_topo *t);

#endif
