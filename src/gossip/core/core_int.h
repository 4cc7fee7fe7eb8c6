/* core_int.h - the private header that every file of the core includes. */
#ifndef HEARSAY_CORE_INT_H
#define HEARSAY_CORE_INT_H

#include "calls.h"
#include "cluster/membership/membership.h"
#include "cluster/mesh/mesh_calls.h"
#include "fleet/fleet_calls.h"
#include "overlay/tree/tree_calls.h"

#endif
