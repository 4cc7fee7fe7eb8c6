/* values.c - the value of each key of a condition. */
#include "events_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static bool is(const char *key, const char *name)
{
    return strcmp(key, name) == 0;
}

static const struct hs_node_id *id_of(const struct hs_condition *c, const char *key)
{
    if (is(key, "node") || is(key, "sender"))
        return &c->node;
    if (is(key, "other") || is(key, "master"))
        return &c->other;
    return is(key, "above") ? &c->above : NULL;
}

const struct hs_topo_node *hs_condition_node(const struct hs_condition_view *c, const char *key)
{
    const struct hs_node_id *id = id_of(c->facts, key);

    return id == &c->facts->node ? c->node : id == &c->facts->other ? c->other : NULL;
}

/* Returns NULL for a key that describes no node. */
static const char *describe(const struct hs_condition_view *c, const char *key,
                            char scratch[HS_CONDITION_VALUE_LEN])
{
    const struct hs_topo_node *n = is(key, "other_name") ? c->other : c->node;

    if (is(key, "name") || is(key, "other_name"))
        return n != NULL ? n->nodename : "";
    if (is(key, "address"))
        return n != NULL ? line_node_address(n, scratch) : c->facts->address;
    if (is(key, "role"))
        return n != NULL ? line_node_role(n) : "";
    if (is(key, "zone"))
        return n != NULL && n->zone != NULL ? n->zone : "";
    return NULL;
}

const char *hs_condition_value(const struct hs_condition_view *c, const char *key,
                               char scratch[HS_CONDITION_VALUE_LEN])
{
    const struct hs_node_id *id = id_of(c->facts, key);
    const char *description = describe(c, key, scratch);

    if (description != NULL)
        return description;
    if (is(key, "why") || is(key, "direction"))
        return hs_cause_row(c->facts->cause)->name;
    if (is(key, "ip") || is(key, "other_address"))
        return c->facts->address;
    if (is(key, "reason") || is(key, "error"))
        return c->facts->reason;
    if (id != NULL)
        snprintf(scratch, HS_CONDITION_VALUE_LEN, "%.*s", HS_ID_LEN, id->hex);
    else
        snprintf(scratch, HS_CONDITION_VALUE_LEN, "%" PRId64,
                 is(key, "epoch") ? c->facts->epoch : c->facts->value);
    return scratch;
}
