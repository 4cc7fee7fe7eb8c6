/* zone_links.c - keeps packet loss on one link between zones from slowing all publishers.
 *
 * Such links use BBR, which does not take random loss for congestion. While runs cross, the reactor
 * also compares the links' retransmissions, and resets a link on a lossy path (flow_loss.h). The
 * core then dials again, and repairs the lost runs.
 */
#include "bus/bus.h"

#include <errno.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <string.h>

static void use_bbr(struct hs_reactor *r, struct conn *c)
{
    c->has_bbr = setsockopt(c->fd, IPPROTO_TCP, TCP_CONGESTION, "bbr", sizeof("bbr")) == 0;
    if (c->has_bbr)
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

void zone_links_add(struct hs_reactor *r, struct conn *c, const struct hs_out *out)
{
    struct zone_links *z = &r->zone_links;
    bool is_run = !out->control && out->messages == 0;

    if (!c->crosses_zones)
        use_bbr(r, c);
    c->crosses_zones = true;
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

    return c != NULL && c->life == LIFE_OPEN ? c : NULL;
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
