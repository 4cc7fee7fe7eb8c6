/* client_end.c - carries out the decisions of end_rules.c. No other code changes a client's `life`.
 */
#include "clients/clients.h"

#include <inttypes.h>

static struct end_facts facts_of(const struct hs_reactor *r, const struct conn *c,
                                 enum end_cause cause)
{
    bool asks = end_needs_facts(cause);

    return (struct end_facts){.has_output = asks && conn_has_session(c) && client_has_output(c),
                              .has_unsent = asks && client_socket_is_stalled(c),
                              .has_unread = asks && conn_has_unread(c),
                              .is_dismissing = r->phase == PHASE_DISMISSING,
                              .awaits_exit = client_awaits_exit(c)};
}

/* close(2) resets a connection with unread input. A pending receive could drain that input first,
 * without reopening the TCP window, and the client would then block in send(2) for a minute. Input
 * can also arrive between the decision and the shutdown. */
static void shut_down(const struct conn *c, bool resets)
{
    const struct linger reset = {.l_onoff = 1};

    shutdown(c->fd, client_is_left_to_exit(c) ? SHUT_RD : SHUT_RDWR);
    if (resets || conn_has_unread(c))
        setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
}

void client_end(struct hs_reactor *r, struct conn *c, enum end_cause cause)
{
    HS_ASSERT(c->kind == CONN_CLIENT);
    enum life_state before = c->life;
    struct end_step step = end_decide(before, c->end_cause, cause, facts_of(r, c, cause));

    HS_ASSERT(step.life >= before);
    c->life = step.life;
    c->end_cause = step.cause;
    if (step.counter != COUNTERS_N)
        count_add(r->counts, step.counter, 1);
    if (step.life == before)
        return;
    switch (step.life) {
    case LIFE_OPEN:
        break;
    case LIFE_BROKEN:
        shutdown(c->fd, SHUT_RDWR); /* the input ends behind the bytes that have arrived */
        break;
    case LIFE_DRAINING:
        conn_want_flush(r, c);
        break;
    case LIFE_SHUT:
        shutdown(c->fd, SHUT_WR);
        break;
    case LIFE_DOOMED:
        conn_enqueue(r, c, QUEUE_CLOSES); /* a mass disconnect thus runs in slices */
        break;
    case LIFE_CLOSING:
        shut_down(c, step.resets);
        conn_release(r, c);
        break;
    }
}

void client_evict(struct hs_reactor *r, struct conn *c, const char *why)
{
    struct client *cl = c->client;
    char ip[HS_IP_LEN], more[48];
    uint16_t port = 0;

    if (net_may_log(r, &r->evicted_limit, more, sizeof(more))) {
        conn_address(c->fd, true, ip, sizeof(ip), &port);
        hs_log(HS_LOG_WARNING,
               "Closed the client %s:%u, which held %zu bytes: %s "
               "maxmemory-clients (%" PRIu64 " bytes).%s",
               ip, (unsigned)port, cl->session_bytes + cl->out.len + cl->deferred.len, why,
               NET_TUNE(r, clients_memory_max), more);
    }
    client_end(r, c, END_EVICTED);
}
