/* member.c - connections to the members of a cluster that is being created.
 *
 * Each lasts for one step, so the size of the cluster does not depend on the descriptor limit. */
#include "create.h"

#include <string.h>

void member_read(struct server *s, struct cluster *view, bool only_myself)
{
    const char *const words[] = {"HEARSAY", "STATUS", "MYSELF"};
    struct hs_reply reply = server_try(s, words, only_myself ? 3 : 2);
    if (hs_reply_starts(&reply, "ERR unknown command"))
        die(EXIT_REFUSED,
            "%s is not a hearsayd node, and create never changes Redis or Valkey servers. For "
            "those, use 'redis-cli --cluster create'.",
            s->address);
    server_require_success(s, &reply);
    cluster_parse(view, s, reply);
    if (view->monitors)
        die(EXIT_REFUSED, "%s monitors another cluster, so it cannot take slots", s->address);
}

void member_reload(struct server *s, struct cluster *self)
{
    cluster_free(self);
    member_read(s, self, true);
}

void member_open(struct server *s, const struct options *o, const struct node *n,
                 struct cluster *self)
{
    server_open(s, o, n->ip[0] != '\0' ? n->ip : NULL, n->port); /* no IP: a cluster of one */
    member_read(s, self, true);
    if (strcmp(self->nodes[0].id, n->id) != 0)
        die(EXIT_REFUSED,
            "the cluster lists node %s at %s, but node %s answers there. Remove the old entry with "
            "CLUSTER FORGET.",
            n->id, s->address, self->nodes[0].id);
}
