/* requests.c - passes the clients' requests to the owner, without filling the `in` ring.
 *
 * Thousands of clients can publish at once. Their requests wait here in order, so that heartbeats
 * and new links still find room. One request per iteration passes in any case, so a flood of frames
 * cannot starve the clients.
 */
#include "clients/clients.h"

void client_pass_request(struct hs_reactor *r, struct conn *c)
{
    list_remove(r, &r->requesting, c);
    to_owner(r, &(struct hs_in){.kind = HS_IN_REQUEST,
                                .request.conn = conn_id(r, c),
                                .request.ptr = c->client->request});
}

void client_pass_requests(struct hs_reactor *r)
{
    if (r->requesting.n == 0 || r->pending_n > 0)
        return;
    do
        client_pass_request(r, list_first(r, &r->requesting));
    while (r->requesting.n > 0 && r->pending_n == 0 && hs_in_ring_size(&r->in) < IN_REQUESTS_MAX);
}

void client_queue_request(struct hs_reactor *r, struct conn *c, void *request)
{
    c->client->request = request;
    client_memory_request(r, request, true);
    if (coalescing_count(r, request, true))
        c->client->has_published = true;
    if (r->net->ops.stops != NULL && r->net->ops.stops(request))
        c->client->awaits_exit = true;
    list_append(r, &r->requesting, c);
}
