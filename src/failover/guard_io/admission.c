/* admission.c - whether a server would admit a new connection.
 *
 * Open connections outlive a closed listener, and a certificate that expires or is replaced. The
 * guard therefore connects now and then, and sends QUIT, which needs no login. A refusal counts
 * against a replica, but is no evidence of a crash.
 */
#include "guard_io_int.h"

enum {
    PLAIN_MS = 3000,
    TLS_MS = 10000, /* a handshake costs the server's main thread about a millisecond */
    WEIGHT = 4,     /* a connection costs about as much as this many polls */
};

void guard_io_admission_care(struct hs_guard_io *p, hs_ix node)
{
    struct lane *l = &p->lanes[node];
    if (l->ask == NULL || !l->ask->has_replied || !l->may_log_in)
        return;
    bool is_refused, uses_tls = l->ask->session.transport.tls != NULL;
    int64_t pace_ms = guard_io_pace_ms(p->servers_n * WEIGHT, uses_tls ? TLS_MS : PLAIN_MS);
    if (p->now - l->ask->since < pace_ms || p->now < l->admission_at)
        return;
    /* The remainder spreads the servers, whose connections were all opened together. */
    l->admission_at = p->now + pace_ms - (p->now + (int64_t)node * 97) % pace_ms;
    guard_io_close(p, l->admission);
    l->admission = guard_io_dial(p, USE_ADMISSION, node, l->port, uses_tls, &is_refused);
    l->status.refuses_connections |= is_refused;
}
