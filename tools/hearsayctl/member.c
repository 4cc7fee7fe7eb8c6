/* member.c - connections to the hearsayd nodes of a cluster.
 *
 * Each lasts for one step, so the size of the cluster does not depend on the descriptor limit. */
#include "member.h"

#include <string.h>

static bool answers_at(const struct node *n, uint16_t port, const struct options *o)
{
    struct server s;
    struct hs_reply reply, row, id;
    if (!server_try_open(&s, o, n->ip, port))
        return false;
    bool is_member = HS_REMOTE_CALL(&s.remote, &reply, "HEARSAY", "STATUS", "MYSELF") == 0;
    if (is_member) {
        struct hs_reply nodes = reply_field(reply, "nodes");
        is_member = hs_reply_shift(&nodes, &row) && hs_reply_shift(&row, &id) &&
                    hs_reply_equals(&id, n->id);
    }
    server_close(&s);
    return is_member;
}

/* A sidecar announces its store's port, and the bus does not carry its own. That port is assumed
 * to be as far from the bus port as on the node that listed the member. If that node is a sidecar,
 * the derived port is tried first, so that the password is not sent to a store. */
void member_locate(struct node *n, const struct cluster *view, const struct options *o)
{
    int derived = n->bus_port - view->own_bus_port + view->own_port;
    bool is_beside_store = view->nodes[0].port != view->own_port;
    n->admin_port = n->port;
    if (n->ip[0] == '\0' || view->own_port == 0 || derived == n->port || derived < 1 ||
        derived > UINT16_MAX || (!is_beside_store && answers_at(n, n->port, o)))
        return;
    if (answers_at(n, (uint16_t)derived, o))
        n->admin_port = (uint16_t)derived;
    else if (is_beside_store && !answers_at(n, n->port, o))
        die(EXIT_CANNOT_ASK,
            "node %.*s announces %s, but its hearsayd answers neither there nor on port %d. With "
            "cluster-announce-port, every node needs the same password, and the same distance "
            "between its port and its bus port.",
            SHORT_ID, n->id, n->address, derived);
}

void member_read(struct server *s, const struct options *o, struct cluster *view, bool only_myself)
{
    const char *const words[] = {"HEARSAY", "STATUS", "MYSELF"};
    struct hs_reply reply = server_try(s, words, only_myself ? 3 : 2);
    if (hs_reply_starts(&reply, "ERR unknown command"))
        die(EXIT_REFUSED, "%s is not a hearsayd node, %s", s->address,
            strcmp(o->command->name, "create") == 0
                ? "and create never changes Redis or Valkey servers. For those, use 'redis-cli "
                  "--cluster create'."
                : "so only a guard can switch it over. Point -h and -p at a guard.");
    server_require_success(s, &reply);
    cluster_parse(view, s, reply);
    if (view->monitors)
        die(EXIT_REFUSED, "%s monitors another cluster, so it cannot take slots", s->address);
}

void member_reload(struct server *s, const struct options *o, struct cluster *self)
{
    cluster_free(self);
    member_read(s, o, self, true);
}

void member_open(struct server *s, const struct options *o, const struct node *n,
                 struct cluster *self)
{
    server_open(s, o, n->ip[0] != '\0' ? n->ip : NULL, n->admin_port); /* no IP: a cluster of one */
    member_read(s, o, self, true);
    if (strcmp(self->nodes[0].id, n->id) != 0)
        die(EXIT_REFUSED,
            "the cluster lists node %s at %s, but node %s answers there. Remove the old entry with "
            "CLUSTER FORGET.",
            n->id, s->address, self->nodes[0].id);
}
