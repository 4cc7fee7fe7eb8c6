/* core_int.h - the private header that every file of the core includes. */
#ifndef HEARSAY_CORE_INT_H
#define HEARSAY_CORE_INT_H

#include "calls.h"
#include "fleet/fleet_calls.h"
#include "membership/membership.h"
#include "mesh/mesh_calls.h"
#include "tree/tree_calls.h"

#endif
