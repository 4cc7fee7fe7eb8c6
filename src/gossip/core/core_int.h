/* core_int.h - what the files of this module include. Nobody else may.
 *
 *     node.h      a node and a connection
 *     mesh.h      the sparse mesh; mesh_calls.h has its functions, tree_calls.h those of PUBLISH
 *     parts.h     what single parts keep: elections, votes, failure reports, the tick
 *     state.h     struct hs_core, which holds it all, and the bounds
 *     counters.h  what is counted
 *     calls.h     every function that files of this module call from each other
 */
#ifndef HEARSAY_CORE_INT_H
#define HEARSAY_CORE_INT_H

#include "calls.h"
#include "fleet/fleet_calls.h"
#include "membership/membership.h"
#include "mesh/mesh_calls.h"
#include "tree/tree_calls.h"

#endif
