/* dial.h - how a connection attempt has failed, for the reactor, the owner and the core.
 *
 * Threads: no state.
 * Memory:  none.
 */
#ifndef HEARSAY_DIAL_H
#define HEARSAY_DIAL_H

#include <stdbool.h>

enum hs_dial_outcome {
    HS_DIAL_ERROR,    /* any other error of the system */
    HS_DIAL_REFUSED,  /* no process listens there */
    HS_DIAL_EXCLUDED, /* by bus-allow */
    HS_DIAL_REJECTED, /* the TLS handshake has failed */
    HS_DIAL_SELF,     /* the TLS handshake has reached this process */
    HS_DIAL_DEFERRED, /* this node had no time to start the handshake */
    HS_DIAL_SHED,     /* the peer has closed the connection during the handshake */
    HS_DIAL_HUNG,     /* the peer has stayed silent during the handshake */
};

static inline bool hs_dial_lacked_time(enum hs_dial_outcome outcome)
{
    return outcome == HS_DIAL_DEFERRED || outcome == HS_DIAL_SHED || outcome == HS_DIAL_HUNG;
}

#endif
