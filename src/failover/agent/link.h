/* link.h - the connection to one guard or witness. Requests are pipelined and signed.
 *
 * The lease protocol tolerates loss, so a link keeps no request for its next connection.
 */
#ifndef HEARSAY_AGENT_LINK_H
#define HEARSAY_AGENT_LINK_H

#include "hearsay/channel.h"
#include "hearsay/conf.h"
#include "hearsay/transport.h"

enum { LINK_KEY_LEN = sizeof(((struct hs_conf *)0)->requirepass) };

struct link_settings { /* of all links */
    struct hs_node_id self;
    char key[LINK_KEY_LEN];
    const char *source_ip;
    uint32_t lease_ms;
    struct hs_tls *tls;
};

struct link {
    const struct link_settings *settings;
    struct hs_node_id peer;
    char ip[HS_IP_LEN]; /* "" until it is known */
    uint16_t port;
    bool uses_tls;
    bool is_ready;
    uint32_t pending_n;
    uint64_t pending_reports; /* a bit per pending request, the oldest lowest */
    int64_t waiting_since, dial_at;
    int64_t dialing_since; /* the first attempt after the last reply; 0: none */
    uint32_t rtt_ms;       /* of the last connection, rounded up; 0: there was none */
    struct hs_channel channel;
    struct hs_transport transport;
};

enum link_event {
    LINK_NOTHING,
    LINK_READY, /* requests can be sent from now on */
    LINK_REPLY,
    LINK_NO_GUARD, /* the peer takes no reports */
    LINK_REFUSED,  /* the keys differ, or the peer is in protected mode; the link is closed */
};

void link_init(struct link *l, const struct link_settings *settings, const struct hs_node_id *peer);
/* The link is dialed again after a pause. */
void link_close(struct link *l, int64_t now);
/* Dials, or gives up on a silent peer. Returns when to call again. */
int64_t link_advance(struct link *l, int64_t now);
/* Queues the request. False: the link is down or full. */
bool link_send(struct link *l, const struct hs_lease_request *q, int64_t now);
void link_flush(struct link *l, int64_t now);
/* After poll() has reported the link: call it until LINK_NOTHING. */
enum link_event link_receive(struct link *l, struct hs_lease_reply *out, int64_t now);

#endif
