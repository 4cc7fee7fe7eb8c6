/* status_nodes.c - chooses the nodes that HEARSAY STATUS BRIEF lists.
 *
 * Most members of a fleet are plain: healthy masters without slots and replicas. A reader can count
 * those from `known`. It needs only the plain members that it asks for by name, and those that come
 * first in its table, which is ordered by address.
 */
#include "report.h"

struct candidate {
    char address[HS_IP_LEN + sizeof(":65535")];
    const struct hs_topo_node *node;
};

/* The plain members with the lowest addresses, in order. */
struct lowest {
    struct candidate v[STATUS_BRIEF_MAX];
    size_t n, max;
};

static bool is_plain(const struct hs_topo_node *n)
{
    return hs_topo_member_state(n) == HS_MEMBER_OK && !n->is_unstable && !n->is_restarting &&
           n->slots_n == 0 && (n->flags & HS_NODE_SLAVE) == 0 && n->ip[0] != '\0';
}

static bool is_named(const struct hs_topo_node *n, const struct hs_arg *name)
{
    return (name->n <= HS_ID_LEN && strncasecmp(n->id.hex, name->p, name->n) == 0) ||
           commands_arg_is(name, n->nodename) || commands_arg_is(name, n->ip);
}

static bool precedes(const struct candidate *a, const struct candidate *b)
{
    int order = strverscmp(a->address, b->address);
    return (order != 0 ? order : memcmp(&a->node->id, &b->node->id, HS_ID_LEN)) < 0;
}

static void offer(struct lowest *all, const struct hs_topo_node *n, bool uses_tls)
{
    struct candidate new;
    if (all->n == all->max && strchr(n->ip, ':') == NULL &&
        strverscmp(n->ip, all->v[all->n - 1].node->ip) > 0)
        return; /* most members, so they are not formatted */
    struct hs_buffer address = hs_buffer_fixed(new.address, sizeof(new.address));
    hs_buffer_puts(&address, n->ip);
    hs_buffer_puts(&address, ":");
    hs_buffer_put_uint(&address,
                       (uses_tls && n->tls_port != 0) || n->port == 0 ? n->tls_port : n->port);
    new.node = n;
    if (all->n == all->max && !precedes(&new, &all->v[all->n - 1]))
        return;
    all->n += all->n < all->max;
    size_t at = all->n - 1;
    for (; at > 0 && precedes(&new, &all->v[at - 1]); at--)
        all->v[at] = all->v[at - 1];
    all->v[at] = new;
}

bool status_brief_read(const struct listing *l, struct status_brief *b)
{
    int64_t count;
    if (l->argc < 4 || l->argc - 4 > STATUS_BRIEF_MAX || !commands_arg_is(&l->argv[2], "brief") ||
        !commands_arg_int(&l->argv[3], &count) || count < 0 || count > STATUS_BRIEF_MAX)
        return false;
    *b = (struct status_brief){(size_t)count, l->argv + 4, l->argc - 4, l->to.tls};
    return true;
}

/* The topology's index finds such a name. */
static bool is_id(const struct hs_arg *name)
{
    return name->n == HS_ID_LEN && hs_wire_id_valid((const uint8_t *)name->p);
}

/* Without the members that are named by their IDs. */
static bool is_wanted(const struct status_brief *b, const struct hs_topo_node *n)
{
    for (size_t i = 0; i < b->names_n; i++)
        if (!is_id(&b->names[i]) && is_named(n, &b->names[i]))
            return true;
    return !is_plain(n);
}

size_t status_brief_size(const struct status_brief *b, const struct hs_topo *t)
{
    size_t n = b->count, ids_n = 0;
    for (size_t i = 0; i < b->names_n; i++)
        ids_n += is_id(&b->names[i]);
    if (ids_n == b->names_n)
        return n + ids_n + t->nodes_n - hs_topo_count(t, HS_KIND_PLAIN);
    for (uint32_t i = 0; i < t->nodes_n; i++)
        n += is_wanted(b, &t->nodes[i]);
    return n;
}

void status_brief_choose(const struct status_brief *b, const struct hs_topo *t, bool *is_listed)
{
    struct lowest lowest = {.max = b->count};
    is_listed[0] = true;
    for (size_t i = 0; i < b->names_n; i++) {
        uint16_t ix = commands_arg_node(t, &b->names[i]);
        if (ix != HS_TOPO_NONE)
            is_listed[ix] = true;
    }
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        if (n->master < t->nodes_n)
            is_listed[n->master] = true;
        if (is_wanted(b, n))
            is_listed[i] = true;
        else if (lowest.max > 0 && (n->flags & HS_NODE_HANDSHAKE) == 0)
            offer(&lowest, n, b->uses_tls);
    }
    for (size_t i = 0; i < lowest.n; i++)
        is_listed[lowest.v[i].node - t->nodes] = true;
}
