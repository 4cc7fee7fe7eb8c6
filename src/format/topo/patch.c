/* patch.c - brings a topology's nodes up to date by copying only the nodes that have changed.
 *
 * A patch appends to the string area and never moves a text. Two topologies that hold the same
 * nodes therefore have each text at the same offset.
 */
#include "hearsay/topo.h"

#include <string.h>

#define TEXT(field) offsetof(struct hs_topo_node, field)

static const size_t texts[] = {TEXT(hostname),    TEXT(nodename),   TEXT(client_ipv4),
                               TEXT(client_ipv6), TEXT(zone),       TEXT(tags),
                               TEXT(services),    TEXT(self_report)};

enum { TEXTS_N = sizeof(texts) / sizeof(texts[0]) };

static const char **text_of(struct hs_topo_node *n, size_t i)
{
    return (const char **)(void *)((char *)n + texts[i]);
}

/* At least t->strings_n for a text outside the string area, such as "". */
static size_t offset_of(const struct hs_topo *t, const char *text)
{
    return (uintptr_t)text - (uintptr_t)t->strings;
}

static void copy_node(struct hs_topo *to, const struct hs_topo *from, uint32_t ix)
{
    struct hs_topo_node *n = &to->nodes[ix];
    *n = from->nodes[ix];
    for (size_t i = 0; i < TEXTS_N; i++) {
        size_t off = offset_of(from, *text_of(n, i));
        if (off < from->strings_n)
            *text_of(n, i) = to->strings + off;
    }
}

void hs_topo_follow(struct hs_topo *to, const struct hs_topo *from)
{
    struct hs_topo_changes changes = hs_topo_changes(to, from);
    uint32_t kept = changes.nodes != NULL ? to->strings_n : 0;
    HS_ASSERT(to->nodes_max >= from->nodes_n);
    HS_ASSERT(to->strings_max >= from->strings_n);
    for (uint32_t i = 0; i < changes.n; i++)
        if (hs_topo_changed(changes, i) < from->nodes_n)
            copy_node(to, from, hs_topo_changed(changes, i));
    if (changes.nodes == NULL) {
        memcpy(to->owner, from->owner, sizeof(to->owner));
        to->migrating_n = to->importing_n = 0;
    }
    memcpy(to->strings + kept, from->strings + kept, from->strings_n - kept);
    to->strings_n = from->strings_n;
    to->nodes_n = from->nodes_n;
    to->kept_n = from->kept_n;
    to->has_services = from->has_services;
    to->client_ips = from->client_ips;
}

/* Gives `to` the fields of `from` that point to no memory of a topology. */
static void copy_totals(struct hs_topo *to, const struct hs_topo *from)
{
    struct hs_topo own = *to;
    *to = *from;
    to->nodes = own.nodes;
    to->nodes_max = own.nodes_max;
    to->migrating = own.migrating;
    to->importing = own.importing;
    to->strings = own.strings;
    to->strings_max = own.strings_max;
    to->changed = own.changed;
    to->changed_n = 0;
    to->index = own.index;
    to->is_patch = false;
    to->kept_vars = NULL;
    to->catalog = NULL;
    to->listings = NULL;
    to->drop_services = NULL;
}

struct hs_topo *hs_topo_clone(const struct hs_topo *t)
{
    struct hs_topo *copy = hs_topo_create(t->nodes_n, t->open_max, t->strings_n);
    if (copy == NULL)
        return NULL;
    copy_totals(copy, t);
    hs_prefault(copy->nodes, t->nodes_n * sizeof(t->nodes[0]));
    memcpy(copy->migrating, t->migrating, t->migrating_n * sizeof(t->migrating[0]));
    memcpy(copy->importing, t->importing, t->importing_n * sizeof(t->importing[0]));
    memcpy(copy->strings, t->strings, t->strings_n);
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        copy_node(copy, t, i);
        copy->nodes[i].kept = NULL;
    }
    return copy;
}

void hs_topo_reuse_texts(struct hs_topo *t, struct hs_topo_node *n, struct hs_topo_node old,
                         uint32_t strings_n)
{
    char added[HS_TOPO_NODE_TEXTS_MAX];
    uint32_t added_n = t->strings_n - strings_n;
    HS_ASSERT(added_n <= sizeof(added));
    memcpy(added, t->strings + strings_n, added_n);
    t->strings_n = strings_n;
    for (size_t i = 0; i < TEXTS_N; i++) {
        size_t off = offset_of(t, *text_of(n, i)) - strings_n;
        const char *was = *text_of(&old, i);
        if (off < added_n)
            *text_of(n, i) =
                was != NULL && strcmp(was, added + off) == 0 ? was : hs_topo_string(t, added + off);
    }
}
