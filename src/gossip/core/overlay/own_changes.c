/* own_changes.c - stores a change of this node's tags, instances, drain or report for its next
 * record. */
#include "overlay/overlay.h"

void core_tags_set_own(struct hs_core *c, const char *text)
{
    if (strcmp(text, core_tags_of(c, SELF)) == 0)
        return;
    core_tags_store(c, SELF, text, core_tags_stamp(c, SELF));
    core_tags_restamp(c);
    core_budget_change(c);
}

static void outline(struct outline *o, const struct hs_definitions *d)
{
    o->n = d != NULL ? d->n : 0;
    for (uint32_t i = 0; i < o->n; i++) {
        uint32_t bytes = (uint32_t)(d->v[i].fields.end - d->v[i].fields.p);
        o->instances[i].hash = (uint32_t)hs_hash(d->v[i].fields.p, bytes);
        o->instances[i].bytes = bytes;
    }
}

static void announce(struct hs_core *c)
{
    core_tags_restamp(c);
    core_budget_change(c);
    /* Do not wait for the pending save. The records of a node with a budget never do. */
    c->mesh.must_refute |= c->mesh.is_sparse && c->hdr_due && c->conf.change_rate == 0;
}

bool core_services_set_own(struct hs_core *c, const struct hs_offer *offer)
{
    HS_ASSERT(hs_services_valid(offer->services, HS_SERVICES_SIZE));
    /* After a restart, the first record that any member gets must have the instances. */
    if (c->own.life == HS_LIFE_JOINING && c->contacts.n > 0 && core_services_of(c, SELF)->size == 1)
        c->mesh.own_at = c->now.mono.ms;
    if (!core_services_store(c, SELF, offer->services, core_services_of(c, SELF)->is_drained))
        return false;
    outline(&c->mesh.own_definitions, offer->definitions);
    announce(c);
    return true;
}

bool core_services_set_drained(struct hs_core *c, bool is_drained)
{
    if (!core_services_store(c, SELF, core_services_of(c, SELF)->text, is_drained))
        return false;
    announce(c);
    return true;
}

bool core_self_report_set(struct hs_core *c, const char *text)
{
    uint32_t size = 1;

    if (strcmp(text, c->own.self_report) == 0)
        return false;
    while (text[size - 1] != '\0')
        size++;
    HS_ASSERT(size <= sizeof(c->own.self_report));
    memcpy(c->own.self_report, text, size);
    c->mesh.is_own_due = true;
    core_node_changed(c, SELF);
    core_budget_change(c);
    return true;
}
