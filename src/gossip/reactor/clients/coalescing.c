/* coalescing.c - delays a round of sends to many subscribers until the rest of a burst has arrived.
 *
 * A socket call costs as much as a hundred references. The round therefore waits while the node has
 * further messages: in the delivery log, or in requests at the owner. It never waits for a client,
 * so a lone message and an idle node see no delay.
 */
#include "clients/clients.h"

enum {
    WAIT_MS_MIN = 3,
    WAIT_MS_MAX = 50,
    SENDS_PER_MS = 100, /* the wait is no longer than the rounds of all reactors on one core */
    BURST_MESSAGES = 2,
    ROUND_CLIENTS = 4, /* a shorter round costs less than the wait */
};

void coalescing_begin(struct hs_reactor *r, uint32_t messages_n)
{
    if (messages_n < BURST_MESSAGES || r->client_queues[QUEUE_PUSHES].n < ROUND_CLIENTS)
        return;
    uint32_t rounds_ms = r->client_queues[QUEUE_PUSHES].n * r->net->conf.reactors / SENDS_PER_MS;

    r->coalescing_until_ms = r->now_ms + hs_min(WAIT_MS_MIN + rounds_ms, WAIT_MS_MAX);
    r->is_coalescing = true;
}

bool coalescing_count(struct hs_reactor *r, void *request, bool is_out)
{
    if (r->net->ops.publishes == NULL || !r->net->ops.publishes(request))
        return false;
    r->new_publishes_n += is_out ? 1 : -1;
    return true;
}

/* Once per iteration, so the total stays positive between two requests of a pipeline. */
static void report_publishes(struct hs_reactor *r)
{
    int32_t change = r->new_publishes_n;
    bool was_last = change != 0 && atomic_fetch_add(&r->net->publishes_n, change) == -change;

    r->new_publishes_n = 0;
    for (uint32_t i = 0; was_last && i < r->net->conf.reactors; i++)
        if (i != r->ix && r->net->reactors[i].is_coalescing)
            hs_wake_force(&r->net->reactors[i].wake);
}

void coalescing_review(struct hs_reactor *r)
{
    report_publishes(r);
    if (!r->is_coalescing)
        return;
    bool has_more = r->deliveries.n > 0 || r->net->publishes_n > 0;

    if (!has_more || r->now_ms >= r->coalescing_until_ms || client_memory_lacks_output(r))
        r->is_coalescing = false;
}
