/* link.c - dials a peer's client port, and exchanges lease messages with that peer.
 *
 * TCP retransmits after about 200 and 600 ms, so a short pause of the network would outlast a
 * lease. A connection that the peer's kernel does not acknowledge is therefore replaced early, and
 * the attempts to connect follow each other closely at first. A slow peer's kernel still
 * acknowledges, so its connection stays.
 *
 * The agent does not hurry address resolution, because that would discard other programs' packets.
 */
#include "link.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

enum {
    SILENCE_MS = 1500, /* then any connection or attempt is given up */
    DELAYED_ACK_MS = 50,
    BACKOFF_DIVISOR = 16, /* an attempt waits this share of the outage longer */
    REDIAL_MS = 200,
    REFUSED_MS = 3000,
    PENDING_MAX = 64,
    REPLY_MAX = 2 * HS_CHANNEL_TEXT_LEN,
};

void link_init(struct link *l, const struct link_settings *settings, const struct hs_node_id *peer)
{
    l->settings = settings;
    l->peer = *peer;
    hs_transport_init(&l->transport, REPLY_MAX);
}

void link_close(struct link *l, int64_t now)
{
    hs_transport_close(&l->transport);
    l->is_ready = false;
    l->pending_n = 0;
    l->pending_reports = 0;
    l->channel = (struct hs_channel){0};
    l->dial_at = now + REDIAL_MS;
}

static void dial(struct link *l, int64_t now)
{
    const struct link_settings *s = l->settings;
    struct hs_channel_command hello;
    l->waiting_since = now;
    l->dialing_since = l->dialing_since != 0 ? l->dialing_since : now;
    struct hs_transport_conf to = {.ip = l->ip,
                                   .port = l->port,
                                   .tls = l->uses_tls ? s->tls : NULL,
                                   .source_ip = s->source_ip};
    bool ok = hs_transport_dial(&l->transport, &to) == 0;
    if (ok && s->key[0] != '\0')
        ok = hs_channel_hello(&l->channel, &s->self, &l->peer, &hello) &&
             hs_transport_args(&l->transport, hello.args, hello.args_n);
    if (!ok)
        link_close(l, now);
}

static struct tcp_info tcp_state(const struct link *l)
{
    struct tcp_info info = {0};
    getsockopt(l->transport.fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)});
    return info;
}

/* When to look again at a link that waits for its peer. A time up to `now` means giving up. */
static int64_t patience(const struct link *l, int64_t now)
{
    int64_t renewal_ms = l->settings->lease_ms / 5, trips_ms = 2 * (int64_t)l->rtt_ms;
    int64_t at, limit = l->waiting_since + SILENCE_MS;
    if (l->rtt_ms == 0) {
        at = limit;
    } else if (l->transport.state == HS_TRANSPORT_CONNECTING) {
        at = l->waiting_since + renewal_ms / 4 + trips_ms +
             (l->waiting_since - l->dialing_since) / BACKOFF_DIVISOR;
    } else if (now < l->waiting_since + renewal_ms + trips_ms) {
        at = l->waiting_since + renewal_ms + trips_ms;
    } else {
        struct tcp_info tcp = tcp_state(l);
        bool is_cut =
            tcp.tcpi_unacked > 0 && tcp.tcpi_last_ack_recv > renewal_ms + trips_ms + DELAYED_ACK_MS;
        at = is_cut ? now : now + renewal_ms / 2 + 1;
    }
    return at < limit ? at : limit;
}

int64_t link_advance(struct link *l, int64_t now)
{
    if (l->transport.fd >= 0 && (!l->is_ready || l->pending_n > 0)) {
        int64_t at = patience(l, now);
        if (at > now)
            return at;
        link_close(l, now);
        l->dial_at = now;
    }
    if (l->transport.fd >= 0 || l->ip[0] == '\0')
        return INT64_MAX;
    if (now >= l->dial_at)
        dial(l, now);
    return l->transport.fd >= 0 ? patience(l, now) : l->dial_at;
}

void link_flush(struct link *l, int64_t now)
{
    if (hs_transport_flush(&l->transport) != 0)
        link_close(l, now);
}

bool link_send(struct link *l, const struct hs_lease_request *q, int64_t now)
{
    char text[HS_CHANNEL_TEXT_LEN];
    struct hs_channel_command c;
    if (l->transport.out_n > HS_TRANSPORT_OUT_MAX - 2 * HS_CHANNEL_TEXT_LEN)
        link_flush(l, now);
    if (!l->is_ready || l->pending_n == PENDING_MAX)
        return false;
    if (!hs_channel_request(&l->channel, l->settings->key, hs_channel_put_request(q, text), &c) ||
        !hs_transport_args(&l->transport, c.args, c.args_n)) {
        link_close(l, now); /* a sequence number is used up */
        return false;
    }
    if (l->pending_n == 0)
        l->waiting_since = now;
    bool is_report = q->verb == HS_LEASE_REPORT && !q->is_for_witness;
    l->pending_reports |= (uint64_t)is_report << l->pending_n++;
    return true;
}

static enum link_event refuse(struct link *l, enum link_event why, int64_t now)
{
    link_close(l, now);
    l->dial_at = now + REFUSED_MS;
    return why;
}

static enum link_event take_hello(struct link *l, const struct hs_reply *r, int64_t now)
{
    l->is_ready = hs_channel_open(&l->channel, r);
    if (l->is_ready)
        return LINK_READY;
    return refuse(l, hs_reply_starts(r, "ERR") ? LINK_NO_GUARD : LINK_REFUSED, now);
}

static enum link_event take_reply(struct link *l, const struct hs_reply *r,
                                  struct hs_lease_reply *out, int64_t now)
{
    struct hs_arg text;
    if (l->pending_n == 0)
        return refuse(l, LINK_REFUSED, now);
    bool was_report = (l->pending_reports & 1) != 0;
    l->pending_reports >>= 1;
    l->pending_n--;
    l->waiting_since = now;
    l->dialing_since = 0;
    enum hs_channel_result result = hs_channel_reply(&l->channel, l->settings->key, r, &text);
    if (result == HS_CHANNEL_UNSERVED)
        return was_report ? LINK_NO_GUARD : LINK_NOTHING;
    if (result != HS_CHANNEL_OK)
        return refuse(l, LINK_REFUSED, now);
    /* Without a key, nothing else notices that another node has taken the peer's address. */
    if (!hs_channel_get_reply(text, out) || memcmp(&out->from, &l->peer, sizeof(l->peer)) != 0)
        return refuse(l, LINK_NOTHING, now);
    return LINK_REPLY;
}

enum link_event link_receive(struct link *l, struct hs_lease_reply *out, int64_t now)
{
    struct hs_transport *t = &l->transport;
    enum link_event event = LINK_NOTHING;
    if (t->state == HS_TRANSPORT_CONNECTING) {
        if (hs_transport_complete(t) != 0)
            link_close(l, now);
        else
            l->rtt_ms = tcp_state(l).tcpi_rtt / 1000 + 1;
        l->is_ready = t->state != HS_TRANSPORT_CLOSED && l->settings->key[0] == '\0';
        return l->is_ready ? LINK_READY : LINK_NOTHING;
    }
    while (event == LINK_NOTHING && t->fd >= 0) {
        struct hs_reply r;
        int got = hs_transport_reply(t, &r);
        if (got < 0)
            link_close(l, now);
        if (got <= 0)
            break;
        event = l->is_ready ? take_reply(l, &r, out, now) : take_hello(l, &r, now);
    }
    return event;
}
