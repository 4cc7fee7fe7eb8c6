/* reasons.c - explains a selection. The selection decides; this file only names the cause. */
#include "hearsay/selection.h"

#include "catalog_int.h"

#include <string.h>

static const struct {
    const char *name, *text;
} reasons[HS_REASONS] = {
    [HS_REASON_READY] = {"ready", "The checks pass, and the member is reachable."},
    [HS_REASON_RESERVE] = {"reserve", "The member is unstable, or a check flaps or warns, but too "
                                      "few other instances are ready."},
    [HS_REASON_DOTTED_NAME] = {"dotted-name", "The service's name has a dot, so only HTTP and the "
                                              "Consul API list the instance."},
    [HS_REASON_KEPT] = {"kept",
                        "The member is silent, but this node may be the one that is cut off."},
    [HS_REASON_FILTERED] = {"filtered", "The instance does not match the query."},
    [HS_REASON_OTHER_ZONE] = {"other-zone",
                              "This node prefers its own zone, which has enough instances."},
    [HS_REASON_MAINTENANCE] = {"maintenance", "The instance is in maintenance."},
    [HS_REASON_MEMBER_DRAINED] = {"member-drained", "The member is drained."},
    [HS_REASON_NOT_CHECKED] = {"not-checked", "A check has not run yet."},
    [HS_REASON_DAMPED] = {"damped", "A check has been flapping, and must succeed for longer."},
    [HS_REASON_CHECK_WARNS] = {"check-warns", "A check reports a warning."},
    [HS_REASON_CHECK_FAILS] = {"check-fails", "A check fails."},
    [HS_REASON_MEMBER_UNSTABLE] = {"member-unstable",
                                   "The member is unstable, and must stay up for longer."},
    [HS_REASON_MEMBER_SUSPECTED] = {"member-suspected", "The member does not answer."},
    [HS_REASON_MEMBER_FAILED] = {"member-failed", "The member has failed."},
};

const char *hs_reason_name(enum hs_reason reason)
{
    HS_ASSERT(reason < HS_REASONS);
    return reasons[reason].name;
}

const char *hs_reason_text(enum hs_reason reason)
{
    HS_ASSERT(reason < HS_REASONS);
    return reasons[reason].text;
}

static enum hs_reason fault_of_check(uint16_t result)
{
    if (result == HS_CHECK_PENDING)
        return HS_REASON_NOT_CHECKED;
    if (hs_services_is_damped(result))
        return HS_REASON_DAMPED;
    return hs_services_is_warning(result) ? HS_REASON_CHECK_WARNS : HS_REASON_CHECK_FAILS;
}

static enum hs_reason fault_of_member(const struct hs_topo_node *n)
{
    if (hs_topo_member_state(n) != HS_MEMBER_PFAIL)
        return HS_REASON_MEMBER_FAILED;
    return n->is_unstable ? HS_REASON_MEMBER_UNSTABLE : HS_REASON_MEMBER_SUSPECTED;
}

enum hs_reason hs_selection_reason(const struct hs_selection *s, const struct hs_instance *in)
{
    const struct hs_topo_node *n = &s->query.topo->nodes[in->node];
    switch (hs_selection_state(s, in)) {
    case HS_INSTANCE_DOWN:
        return fault_of_member(n);
    case HS_INSTANCE_DRAINED:
        return n->is_drained ? HS_REASON_MEMBER_DRAINED : HS_REASON_MAINTENANCE;
    case HS_INSTANCE_FAILING:
        return fault_of_check(in->result);
    case HS_INSTANCE_PASSING:
        break;
    }
    enum hs_rank rank = hs_selection_rank(s, in);
    if (rank == HS_RANK_OMITTED)
        return s->zone != NULL && strcmp(catalog_zone(n), s->zone) != 0 ? HS_REASON_OTHER_ZONE
                                                                        : HS_REASON_FILTERED;
    if (s->query.service != NULL && strchr(s->query.service->name, '.') != NULL)
        return HS_REASON_DOTTED_NAME;
    if (rank == HS_RANK_KEPT)
        return HS_REASON_KEPT;
    enum hs_standing standing =
        s->query.service != NULL ? (enum hs_standing)in->standing : catalog_member_standing(n);
    return catalog_is_fallback(standing) ? HS_REASON_RESERVE : HS_REASON_READY;
}

const char *hs_catalog_drain_reason(const struct hs_topo *t, uint32_t node)
{
    struct hs_description first;
    return t->nodes[node].is_drained && hs_catalog_describe(t, node, 0, &first)
               ? hs_fields_get(first.definition.fields, HS_DRAIN_FIELD, "")
               : "";
}
