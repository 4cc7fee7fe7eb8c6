/* handshake_order.h - the order of a node's TLS handshakes: finish what is started.
 *
 * Each handshake waits in the queue of its stage. A loop iteration first serves the established
 * connections, and then takes a step of the oldest handshake in the first queue that has one. The
 * reactors and the simulator share this rule. After an expensive step, a reactor answers the
 * waiting heartbeats before the next step.
 *
 * A handshake costs as much CPU time as seconds of heartbeats, and an abandoned handshake causes
 * further dials. Only a lack of CPU time makes the queues wait:
 * - A started handshake waits for its next step without a limit. If its peer has gone, it costs no
 *   further step.
 * - A dial is given back after 1 s. That is no missed reply, and the core dials again if it still
 *   wants the link.
 * - An accepted connection is shed, which means closed, after 5 s. The peer counts that as a reply,
 *   unless it suspects this node.
 */
#ifndef HEARSAY_HANDSHAKE_ORDER_H
#define HEARSAY_HANDSHAKE_ORDER_H

#include <stdint.h>

enum hs_handshake_stage {
    HS_HANDSHAKE_STARTED,  /* this node has spent CPU time, and has the peer's next message */
    HS_HANDSHAKE_DIALLED,  /* this node has connected, and has not sent its first message */
    HS_HANDSHAKE_ACCEPTED, /* this node has the peer's first message */
    HS_HANDSHAKE_WAITING,  /* for the peer, so no step is possible */
    HS_HANDSHAKE_STAGES
};

enum {
    HS_HANDSHAKE_PEER_MS = 10000, /* the longest wait for the peer */
    /* The longest wait for the first step. A later start could not finish before the peer ends its
     * own wait. */
    HS_HANDSHAKE_START_MS = HS_HANDSHAKE_PEER_MS / 2,
    /* A full peer evicts a connection that is silent for this long, so a dial starts within this
     * time or is given back. A node that is short of CPU time thus starts only a few. */
    HS_HANDSHAKE_SILENT_MS = 1000,
};

/* A handshake is closed after this time in one stage. */
static inline int64_t hs_handshake_limit_ms(enum hs_handshake_stage stage)
{
    static const int64_t limits_ms[] = {[HS_HANDSHAKE_STARTED] = INT32_MAX,
                                        [HS_HANDSHAKE_DIALLED] = HS_HANDSHAKE_SILENT_MS,
                                        [HS_HANDSHAKE_ACCEPTED] = HS_HANDSHAKE_START_MS,
                                        [HS_HANDSHAKE_WAITING] = HS_HANDSHAKE_PEER_MS};

    return limits_ms[stage];
}

#endif
