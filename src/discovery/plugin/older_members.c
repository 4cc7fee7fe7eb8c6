/* older_members.c - finds the members that would see none of a wide member's instances. */
#include "discovery_int.h"

#include "hearsay/published.h"
#include "hearsay/self_report.h"

#define LAST_NARROW_RELEASE "2.0.0"

/* Later builds keep the numbers of their last release, so only this node's own build is certain. */
static bool is_narrow(const char *release)
{
    char numbers[HS_RELEASE_SIZE];
    if (strcmp(release, hs_build_version) == 0)
        return false;
    snprintf(numbers, sizeof(numbers), "%.*s", (int)strspn(release, "0123456789."), release);
    return strverscmp(numbers, LAST_NARROW_RELEASE) <= 0;
}

/* A member that is down may return. If no record of it is left, its release is unknown. */
const struct hs_topo_node *discovery_older_member(const struct hs_topo *t)
{
    for (const struct hs_topo_node *n = t->nodes + 1; n < t->nodes + t->nodes_n; n++)
        if (!n->has_left && (hs_self_report_counts(n) || hs_topo_self_report(n)[0] != '\0') &&
            is_narrow(hs_self_report_of(n).release))
            return n;
    return NULL;
}

static const char *why_narrow(const struct hs_topo *t, bool is_wide)
{
    if (!t->is_fleet && t->nodes_n > 1)
        return HS_NARROW_LIMIT
            "outside a fleet, because only a fleet's members state their release";
    if (!t->has_list)
        return is_wide ? NULL : HS_NARROW_LIMIT "until it has the member list, with their releases";
    return discovery_older_member(t) == NULL ? NULL
                                             : HS_NARROW_LIMIT
               "while its fleet has members of release " LAST_NARROW_RELEASE
               " or older. Upgrade them; 'hearsayctl members' shows each release";
}

/* The callers take turns as one reader, because they hold the registry's lock. */
const char *discovery_why_narrow(void *server, bool is_wide)
{
    const struct hs_server *s = server;
    const struct hs_published *p = hs_snapshot_begin(s->snapshot, discovery.limits_reader);
    const char *why = p != NULL ? why_narrow(p->topo, is_wide) : NULL;
    hs_snapshot_end(s->snapshot, discovery.limits_reader);
    return why;
}
