/* limits.c - keeps a node within the narrow limits while other members may know no wider limits.
 *
 * Such a member would see none of this node's instances. A node that is wide already keeps all that
 * it has, also at a start, and only takes no further instance.
 */
#include "registry_int.h"

bool limits_are_narrow(const struct hs_registry *r)
{
    return r->scratch.n <= HS_NARROW_DEFINITIONS_MAX &&
           hs_definitions_are_narrow(hs_fields_of(&r->composition.instances)) &&
           hs_definitions_are_narrow(hs_fields_of(&r->composition.member));
}

static size_t count_instances(const struct hs_registry *r)
{
    return hs_fields_count(hs_fields_of(&r->composition.instances), "service=");
}

void limits_begin(struct hs_registry *r)
{
    r->limits.has_asked = false;
}

const char *limits_check(struct hs_registry *r)
{
    struct limits *l = &r->limits;
    const char *why = sections_check(&r->scratch, &r->composition);
    if (why != NULL || !r->has_started || r->conf.why_narrow == NULL || limits_are_narrow(r) ||
        (l->is_wide && count_instances(r) <= l->instances_n))
        return why;
    if (!l->has_asked)
        l->why_narrow = r->conf.why_narrow(r->conf.ctx, l->is_wide);
    l->has_asked = true;
    return l->why_narrow;
}

void limits_adopt(struct hs_registry *r)
{
    r->limits.is_wide = !limits_are_narrow(r);
    r->limits.instances_n = count_instances(r);
}
