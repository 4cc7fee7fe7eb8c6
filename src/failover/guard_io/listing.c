/* listing.c - requests CLUSTER NODES from a server. */
#include "guard_io_int.h"

enum { LISTING_MAX = 8 * 1024 * 1024 }; /* bytes kept of one reply; later lines are ignored */

bool guard_io_listing_request(struct hs_guard_io *p, struct conn *c)
{
    const struct lane *l = &p->lanes[c->node];
    if (l->wrong_user || !guard_io_permission_is_due(p, &l->listing) ||
        guard_io_is_pending(c, ASKED_NODES))
        return false;
    c->transport.replies.max = LISTING_MAX;
    return guard_io_send(p, c, ASKED_NODES, (const char *const[]){"CLUSTER", "NODES"}, 2);
}
