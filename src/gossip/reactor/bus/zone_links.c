/* zone_links.c - keeps packet loss on one link between zones from slowing all publishers.
 *
 * BBR does not take random loss for congestion, but regularly stalls a stream to measure the round
 * trip. A link therefore changes to BBR when loss holds its data back, and returns to the host's
 * algorithm when the loss ends. While runs cross, the reactor also compares the links'
 * retransmissions, and resets a link on a lossy path (flow_loss.h). The core then dials again, and
 * repairs the lost runs.
 *
 * One TCP connection carries a stream into a zone, so its rate limits the publisher. BBR's stall is
 * a window of four segments for at least 200 ms, up to every 10 s. A link with messages is checked
 * once per second. It changes to BBR if TCP has lost a packet since the last check and data waits
 * in the socket. It changes back after 3 s without a loss, so that the losses of one burst cause no
 * later stalls. zone-link-bbr can force either choice, and with `no`, no link is reset either.
 *
 * A reactor compares up to 32 links every 4 s, and hearsay_net_links_lossy_total counts its resets.
 * It resets no link that carries messages without a repair, such as those of SPUBLISH.
 */
#include "bus/bus.h"

#include <errno.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <string.h>

/* Well below the 10 s between BBR's stalls. A link that loses less often is fast without BBR. */
enum { CLEAN_S = 3, SECONDS_MASK = 0xf };

static void use_bbr(struct hs_reactor *r, struct conn *c)
{
    char *own = r->zone_links.host_algorithm;
    bool was_refused = c->lacks_bbr;

    getsockopt(c->fd, IPPROTO_TCP, TCP_CONGESTION, own, &(socklen_t){ALGORITHM_LEN});
    c->has_bbr = setsockopt(c->fd, IPPROTO_TCP, TCP_CONGESTION, "bbr", sizeof("bbr")) == 0;
    c->lacks_bbr = !c->has_bbr;
    if (c->has_bbr || was_refused)
        return;
    int err = errno;

    count_add(r->counts, COUNT_links_without_bbr, 1);
    if (!atomic_exchange(&r->net->has_advised_bbr, true))
        hs_log(HS_LOG_WARNING,
               "Links to other zones cannot use BBR (%s), so packet loss between zones can slow "
               "all publishers. Run 'modprobe tcp_bbr', and keep bbr in the sysctl "
               "net.ipv4.tcp_allowed_congestion_control.",
               err == ENOENT ? "its module is not loaded" : strerror(err));
}

/* Checks at most once per second. */
static void choose_algorithm(struct hs_reactor *r, struct conn *c)
{
    unsigned now_s = (unsigned)(r->now_ms / 1000) & SECONDS_MASK;
    unsigned passed_s = (now_s - c->checked_s) & SECONDS_MASK;
    const char *own = r->zone_links.host_algorithm;
    uint16_t lost_before = c->lost_n;

    if (passed_s == 0)
        return;
    struct hs_tcp_sample tcp = hs_tcp_sample_of(c->fd);

    c->checked_s = now_s & SECONDS_MASK;
    c->lost_n = (uint16_t)(tcp.repeats_n - tcp.needless_n);
    bool has_lost = (int16_t)(c->lost_n - lost_before) > 0;

    c->clean_s = has_lost ? 0 : (uint8_t)hs_min(c->clean_s + passed_s, CLEAN_S);
    if (!c->has_bbr && has_lost && tcp.unsent_bytes > 0)
        use_bbr(r, c);
    else if (c->has_bbr && c->clean_s == CLEAN_S)
        c->has_bbr = setsockopt(c->fd, IPPROTO_TCP, TCP_CONGESTION, own, ALGORITHM_LEN) != 0;
}

/* Includes the link in this period's comparison, if there is room. */
static void watch(struct hs_reactor *r, const struct conn *c, bool is_run)
{
    struct zone_links *z = &r->zone_links;
    struct hs_conn_id id = conn_id(r, c);

    if (z->n >= (is_run ? ZONE_LINKS_MAX : ZONE_LINKS_MAX / 2))
        return;
    for (uint32_t i = 0; i < z->n; i++)
        if (z->v[i].conn.ix == id.ix && z->v[i].conn.gen == id.gen)
            return;
    z->v[z->n++] = (struct zone_link){.conn = id, .first = hs_tcp_sample_of(c->fd)};
}

void zone_links_add(struct hs_reactor *r, struct conn *c, const struct hs_out_send *out)
{
    struct zone_links *z = &r->zone_links;
    bool is_run = !out->control && out->messages == 0;

    if (r->net->conf.bbr == HS_BBR_NEVER)
        return;
    if (r->net->conf.bbr == HS_BBR_AT_ONCE && !c->has_bbr && !c->lacks_bbr)
        use_bbr(r, c);
    if (r->net->conf.bbr == HS_BBR_AFTER_LOSS ? !out->control || c->has_bbr : !c->has_bbr)
        choose_algorithm(r, c);
    c->has_sole_copies |= !out->control && !is_run;
    if (z->n == 0 && !is_run)
        return;
    if (z->n == 0)
        z->review_ms = r->now_ms + FLOW_PERIOD_MS;
    watch(r, c, is_run);
}

/* A FIN would wait behind the unsent data. */
static void reset(struct hs_reactor *r, struct conn *c, struct flow_loss loss)
{
    char ip[HS_IP_LEN];
    uint16_t port;

    conn_address(c->fd, true, ip, sizeof(ip), &port);
    hs_log(HS_LOG_WARNING,
           "Replacing the link to %s, which holds publishers back: TCP retransmitted %" PRIu64
           " of %" PRIu64 " segments. If this repeats, look for packet loss between the zones%s.",
           ip, loss.repeats_n, loss.segments_n, c->has_bbr ? "" : ", and allow BBR");
    count_add(r->counts, COUNT_links_lossy, 1);
    setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
    conn_close(r, c, ECONNABORTED);
}

static struct conn *open_conn_of(struct hs_reactor *r, const struct zone_link *l)
{
    struct conn *c = conn_find(r, l->conn);

    return c != NULL && conn_is_live(c) ? c : NULL;
}

void zone_links_review(struct hs_reactor *r)
{
    struct zone_links *z = &r->zone_links;
    struct flow_loss all = {0};
    uint32_t kept_n = 0;

    if (z->n == 0 || r->now_ms < z->review_ms)
        return;
    for (struct zone_link *l = z->v; l < z->v + z->n; l++) {
        const struct conn *c = open_conn_of(r, l);
        l->last = c != NULL ? hs_tcp_sample_of(c->fd) : l->first;
        struct flow_loss loss = flow_loss_between(&l->first, &l->last);
        all.segments_n += loss.segments_n;
        all.repeats_n += loss.repeats_n;
    }
    for (const struct zone_link *l = z->v; l < z->v + z->n; l++) {
        struct conn *c = open_conn_of(r, l);
        if (c == NULL)
            continue;
        if (l->last.unsent_bytes == 0)
            c->has_sole_copies &= c->pubsub_bytes > 0;
        else if (!c->has_sole_copies && flow_is_lossy(&l->first, &l->last, c->has_bbr, all) &&
                 flow_backoff_take(&z->backoff, r->now_ms))
            reset(r, c, flow_loss_between(&l->first, &l->last));
        else /* the link may get no further run while its backlog lasts */
            z->v[kept_n++] = (struct zone_link){.conn = l->conn, .first = l->last};
    }
    z->n = kept_n;
    z->review_ms = r->now_ms + FLOW_PERIOD_MS;
}
