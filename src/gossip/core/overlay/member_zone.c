/* member_zone.c - the availability zones of members. */
#include "overlay/overlay.h"

/* Empty for a member without a zone. The pointer is valid until the next record is stored. */
const char *core_zone_of(const struct hs_core *c, uint32_t ix)
{
    if (ix == SELF)
        return c->conf.zone;
    if (core_texts_are_in_record(c, ix))
        return core_record_fields(c, ix).zone;
    return (cold_of(c, ix)->name_bits & NAME_NAMES) != 0 ? c->names[ix].zone : "";
}

/* Nodes without a zone count as one zone. */
bool core_shares_zone(const struct hs_core *c, uint32_t ix)
{
    return strcmp(core_zone_of(c, ix), c->conf.zone) == 0;
}

bool hs_core_link_crosses_zones(const struct hs_core *c, struct hs_link l)
{
    const struct link *link = &c->links[l.ix];

    if (c->conf.zone[0] == '\0' || !link->up || link->gen != l.gen || link->node == NIL16)
        return false;
    const char *zone = core_zone_of(c, link->node);

    return zone[0] != '\0' && strcmp(zone, c->conf.zone) != 0;
}
