/* client_memory.c - counts the clients' input and output towards maxmemory-clients.
 *
 * All reactors share the whole limit. A shortage makes the source of the bytes wait: reads for
 * input (read_throttle.c), deliveries for output (deliveries.c). Input and output each keep a part
 * of the limit, so that neither can stop the other.
 */
#include "clients/clients.h"

enum { OVERDRAFT_BYTES = 4 << 20 }; /* per reactor: the longest CLUSTER SLOTS */

static int64_t used(const struct hs_reactor *r, enum memory_use use)
{
    return atomic_load_explicit(&r->net->memory[use], memory_order_relaxed) + r->unreported[use];
}

static int64_t input(const struct hs_reactor *r)
{
    return used(r, MEMORY_SHORT_INPUT) + used(r, MEMORY_LONG_INPUT) + used(r, MEMORY_REQUESTS);
}

static bool exceeds(const struct hs_reactor *r, int64_t bytes, int64_t eighths)
{
    int64_t max = (int64_t)NET_TUNE(r, clients_memory_max);

    return max > 0 && bytes > max / 8 * eighths;
}

/* Pending receives still complete after reads are throttled, so input stops below the limit. */
bool client_memory_lacks_input(const struct hs_reactor *r)
{
    return exceeds(r, input(r), 1) && exceeds(r, input(r) + used(r, MEMORY_OUTPUT), 6);
}

bool client_memory_awaits_owner(const struct hs_reactor *r)
{
    return exceeds(r, used(r, MEMORY_REQUESTS), 1);
}

static bool overdraws(const struct hs_reactor *r, int64_t bytes)
{
    return exceeds(r, bytes - (int64_t)r->net->conf.reactors * OVERDRAFT_BYTES, 8);
}

/* A short transaction can become a long one, so the total needs a bound too. */
bool client_memory_takes_short_input(const struct hs_reactor *r)
{
    return !exceeds(r, used(r, MEMORY_SHORT_INPUT) + used(r, MEMORY_REQUESTS), 1) &&
           !overdraws(r, input(r));
}

bool client_memory_lacks_output(const struct hs_reactor *r)
{
    int64_t output = used(r, MEMORY_OUTPUT);

    return exceeds(r, output, 2) && exceeds(r, input(r) + output, 8);
}

bool client_memory_is_overdrawn(const struct hs_reactor *r)
{
    return overdraws(r, used(r, MEMORY_OUTPUT));
}

void client_memory_report(struct hs_reactor *r)
{
    for (int use = 0; use < MEMORY_USES; use++) {
        if (r->unreported[use] != 0)
            atomic_fetch_add_explicit(&r->net->memory[use], r->unreported[use],
                                      memory_order_relaxed);
        r->unreported[use] = 0;
    }
}

void hs_client_charge(struct hs_net *n, uint32_t reactor, int64_t bytes)
{
    n->reactors[reactor].unreported[MEMORY_OUTPUT] += bytes;
}

void client_memory_request(struct hs_reactor *r, void *request, bool is_out)
{
    size_t bytes = r->net->ops.request_bytes == NULL ? 0 : r->net->ops.request_bytes(request);

    r->unreported[MEMORY_REQUESTS] += is_out ? (int64_t)bytes : -(int64_t)bytes;
}
