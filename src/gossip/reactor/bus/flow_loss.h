/* flow_loss.h - decides whether a connection suffers from a lossy path. Pure.
 *
 * Routers spread connections over their paths by port numbers, so a new connection usually avoids
 * one bad path. A new connection does not help against a full link, or if all paths lose packets.
 *
 * A connection is lossy if all of these conditions hold:
 * - Data waits in the socket at the start and at the end of the period.
 * - TCP has retransmitted at least four segments and 1.5 % of all segments, or 15 % with BBR.
 * - That share is four times the share of the other links. Links with only heartbeats seldom show a
 *   loss, so a loss on all paths can cause useless resets.
 * - The round trip has grown by at most a quarter. A longer round trip shows a full link.
 */
#ifndef REACTOR_FLOW_LOSS_H
#define REACTOR_FLOW_LOSS_H

#include "hearsay/tcp_sample.h"

enum {
    FLOW_PERIOD_MS = 4000,      /* a throttled flow loses several segments in this time */
    FLOW_PAUSE_MIN_MS = 10000,  /* between two replacements; doubles each time */
    FLOW_PAUSE_MAX_MS = 640000, /* a useless replacement then repeats about 2 kB/s of runs */
};

/* The data segments of one period. */
struct flow_loss {
    uint64_t segments_n, repeats_n;
};

/* All zeros at first. */
struct flow_backoff {
    int64_t until_ms, pause_ms;
};

struct flow_loss flow_loss_between(const struct hs_tcp_sample *from,
                                   const struct hs_tcp_sample *to);
/* `all` is the sum over this flow and its neighbours. Silent neighbours count as free of loss. */
bool flow_is_lossy(const struct hs_tcp_sample *from, const struct hs_tcp_sample *to, bool has_bbr,
                   struct flow_loss all);
/* Whether a connection may be replaced now. If so, starts the next pause. */
bool flow_backoff_take(struct flow_backoff *b, int64_t now_ms);

#endif
