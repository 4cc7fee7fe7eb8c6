/* view.h - the parts of a snapshot that view.c and view_patch.c share. `place` maps a node's index
 * in the core to its index in t. */
#ifndef HEARSAY_CORE_VIEW_H
#define HEARSAY_CORE_VIEW_H

#include "core_int.h"

void core_show_node(const struct hs_core *c, uint32_t ix, const uint16_t *place, struct hs_topo *t);
void core_show_moving(const struct hs_core *c, uint32_t ix, struct hs_topo_node *n);
void core_show_totals(const struct hs_core *c, struct hs_now now, const uint16_t *place,
                      struct hs_topo *t);

#endif
