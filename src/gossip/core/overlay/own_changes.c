/* own_changes.c - stores a change of this node's tags, instances or drain, and hands it to the
 * budget. */
#include "overlay/overlay.h"

void core_tags_set_own(struct hs_core *c, const char *text)
{
    if (strcmp(text, core_tags_of(c, SELF)) == 0)
        return;
    core_tags_store(c, SELF, text, core_tags_stamp(c, SELF));
    core_budget_change(c, false, NULL);
}

static struct own_instances instances_of(const struct hs_offer *a)
{
    const struct hs_definitions *d = a->definitions;
    struct own_instances in = {0};

    HS_ASSERT(hs_services_valid(a->services, HS_SERVICES_SIZE));
    HS_ASSERT(hs_services_valid(a->fallback, HS_SERVICES_SIZE));
    memcpy(in.services, a->services, sizeof(in.services));
    memcpy(in.fallback, a->fallback, sizeof(in.fallback));
    in.definitions.n = d != NULL ? d->n : 0;
    for (uint32_t i = 0; i < in.definitions.n; i++) {
        uint32_t bytes = (uint32_t)(d->v[i].fields.end - d->v[i].fields.p);
        in.definitions.instances[i].hash = (uint32_t)hs_hash(d->v[i].fields.p, bytes);
        in.definitions.instances[i].bytes = bytes;
    }
    return in;
}

static void announce(struct hs_core *c, bool only_adds, const struct own_instances *remaining)
{
    core_budget_change(c, only_adds, remaining);
    c->mesh.must_refute |= c->mesh.is_sparse && c->hdr_due; /* do not wait for the pending save */
}

bool core_services_set_own(struct hs_core *c, const struct hs_cmd *cmd)
{
    struct own_instances next = instances_of(cmd->settled != NULL ? cmd->settled : cmd->offer);
    struct own_instances remaining;
    bool is_new =
        core_services_store(c, SELF, cmd->offer->services, core_services_of(c, SELF)->is_drained);

    if (!is_new && strcmp(next.services, c->mesh.instances.services) == 0)
        return false;
    c->mesh.instances = next;
    if (cmd->remaining != NULL)
        remaining = instances_of(cmd->remaining);
    announce(c, cmd->only_adds, cmd->remaining != NULL ? &remaining : NULL);
    if (is_new)
        c->mesh.budget.changed_at = c->now.mono.ms;
    else
        core_budget_release(c);
    core_budget_charge_short_lives(c, cmd->short_lived_n);
    return true;
}

bool core_services_set_drained(struct hs_core *c, bool is_drained)
{
    if (!core_services_store(c, SELF, core_services_of(c, SELF)->text, is_drained))
        return false;
    announce(c, false, NULL);
    return true;
}
