/* end_rules.c - every reason for which a client is closed, with one row per cause.
 *
 * A cause moves the client to the state of its row, unless the client is already further. Three
 * exceptions depend on the facts, and next_life() has them.
 *
 *   OPEN ---> DRAINING ---> SHUT ---> CLOSING        conn/life.h describes the states.
 *     |          |           |           ^
 *     +-> BROKEN +-----------+-> DOOMED -+
 *
 * client_end() gathers the facts, and is the only writer of a client's state. To add a cause, add
 * its name to enum end_cause and its row to the table, and call client_end().
 * check_reactor_end_rules.c enumerates all decisions, and fails until it has the new cause.
 * tests/daemon/test_client_ends.py checks on real sockets what a client receives.
 */
#include "clients/end_rules.h"

enum close_kind {
    ORDERLY, /* the kernel delivers the socket's output, and then a FIN */
    FORCED,  /* a reset drops any output that the client has no room for */
};

/* Output limits, `timeout` and a stop apply in any case, as causes of their own. */
enum time_limit { NO_LIMIT, STALL_TIMEOUT };

#define UNCOUNTED COUNTERS_N

static const struct end_rule {
    enum life_state next;
    enum close_kind close;
    enum time_limit limit;
    enum net_counter counter;
} RULES[] = {
    [END_NONE] = {LIFE_OPEN, ORDERLY, NO_LIMIT, UNCOUNTED},
    /* A send or a receive has failed. */
    [END_SOCKET_ERROR] = {LIFE_BROKEN, FORCED, NO_LIMIT, UNCOUNTED},

    /* The new client gets an error instead of a session. */
    [END_REFUSED] = {LIFE_DRAINING, ORDERLY, NO_LIMIT, UNCOUNTED},
    /* The session has ended: QUIT, SHUTDOWN, a protocol error or client-query-buffer-limit. */
    [END_QUIT] = {LIFE_DRAINING, ORDERLY, NO_LIMIT, UNCOUNTED},
    /* The client has closed its sending side, and all its commands have run. */
    [END_EOF] = {LIFE_DRAINING, ORDERLY, NO_LIMIT, UNCOUNTED},
    /* The output has reached the cap that applies to every client. */
    [END_OVERFLOW] = {LIFE_DRAINING, ORDERLY, STALL_TIMEOUT, COUNT_clients_over},
    /* This member has lost messages, and the subscriber does not listen for +missed. */
    [END_GAP] = {LIFE_DRAINING, ORDERLY, STALL_TIMEOUT, COUNT_clients_missed},
    /* The node has begun to stop, and the client is idle (dismissal.c). */
    [END_DISMISSED] = {LIFE_DRAINING, ORDERLY, NO_LIMIT, UNCOUNTED},
    /* The owner has stopped. */
    [END_STOP] = {LIFE_DRAINING, ORDERLY, NO_LIMIT, UNCOUNTED},

    /* client-output-buffer-limit, or the client holds an outdated long reply. */
    [END_SLOW] = {LIFE_DOOMED, FORCED, NO_LIMIT, COUNT_clients_slow},
    /* maxmemory-clients. */
    [END_EVICTED] = {LIFE_DOOMED, FORCED, NO_LIMIT, COUNT_clients_evicted},
    /* `timeout`. */
    [END_IDLE] = {LIFE_DOOMED, FORCED, NO_LIMIT, COUNT_clients_idle},
    /* CLIENT KILL, a removed user, or no memory for waiting input or for a message. */
    [END_KILLED] = {LIFE_DOOMED, FORCED, NO_LIMIT, UNCOUNTED},

    /* The socket has taken all output of a draining client. */
    [END_SENT] = {LIFE_CLOSING, ORDERLY, NO_LIMIT, UNCOUNTED},
    /* The flush has reached a doomed client. */
    [END_DROPPED] = {LIFE_CLOSING, FORCED, NO_LIMIT, UNCOUNTED},
    /* The STALL_TIMEOUT of an earlier cause, or of a TLS handshake, has passed. */
    [END_STALLED] = {LIFE_CLOSING, FORCED, NO_LIMIT, COUNT_links_stalled},
    /* The stop has no time left for the client's output. */
    [END_STOP_OVER] = {LIFE_CLOSING, ORDERLY, NO_LIMIT, UNCOUNTED},
    /* TLS has failed or reached a limit, memory is lacking, or the back end has closed. The code
     * that finds the fault counts it. */
    [END_FAULT] = {LIFE_CLOSING, FORCED, NO_LIMIT, UNCOUNTED},
};

_Static_assert(sizeof(RULES) / sizeof(RULES[0]) == END_CAUSES, "each cause has a row");

bool end_needs_facts(enum end_cause cause)
{
    return cause == END_EOF || RULES[cause].next == LIFE_CLOSING;
}

static bool drains(enum life_state life)
{
    return life == LIFE_DRAINING || life == LIFE_SHUT;
}

static enum life_state next_life(enum life_state life, enum end_cause cause, struct end_facts f)
{
    enum life_state next = RULES[cause].next;

    /* A broken connection cannot drain. */
    if ((life == LIFE_BROKEN && drains(next)) || (next == LIFE_BROKEN && drains(life)))
        return LIFE_DOOMED;
    /* Nothing is left to drain. */
    if (cause == END_EOF && !f.has_output && !f.has_unsent)
        return LIFE_DOOMED;
    /* A closed socket answers a command with a reset, which drops the socket's output. A client
     * cannot foresee a dismissal, so the node keeps that socket until the owner has stopped. */
    if (cause == END_SENT && f.is_dismissing && f.has_unsent && !f.awaits_exit)
        return LIFE_SHUT;
    return next;
}

struct end_step end_decide(enum life_state life, enum end_cause earlier, enum end_cause cause,
                           struct end_facts facts)
{
    const struct end_rule *rule = &RULES[cause];
    enum life_state next = next_life(life, cause, facts);

    if (next <= life) {
        bool adds_limit = next == life && rule->limit > RULES[earlier].limit;
        return (struct end_step){life, adds_limit ? cause : earlier, UNCOUNTED, false};
    }
    /* The kernel resets a connection with unread input in any case. */
    bool resets = facts.has_unread || (rule->close == FORCED && facts.has_unsent);

    return (struct end_step){next, cause, rule->counter, next == LIFE_CLOSING && resets};
}

bool end_has_time_limit(enum end_cause cause)
{
    return RULES[cause].limit == STALL_TIMEOUT;
}

/* A script restarts the node as soon as SHUTDOWN returns, so the ports and the state files must be
 * free by then. */
bool end_is_left_to_exit(enum end_cause cause, bool awaits_exit)
{
    return awaits_exit && RULES[cause].close == ORDERLY;
}
