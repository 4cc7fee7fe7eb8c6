/* member_zone.c - compares a member's availability zone with this node's. */
#include "overlay/overlay.h"

/* Nodes without a zone count as one zone. */
bool core_shares_zone(const struct hs_core *c, uint32_t ix)
{
    if (core_texts_are_in_record(c, ix))
        return strcmp(core_record_fields(c, ix).zone, c->conf.zone) == 0;
    bool has_names = (cold_of(c, ix)->name_bits & NAME_NAMES) != 0;

    return strcmp(has_names ? c->names[ix].zone : "", c->conf.zone) == 0;
}
