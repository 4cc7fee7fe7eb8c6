/* troubles.c - finds the lasting faults that only the owner sees.
 *
 * Backpressure comes and goes within milliseconds. A fault lasts once the time with the fault
 * exceeds the time without it by LASTING_MS, so a burst of a few seconds is no fault.
 */
#include "owner_int.h"

#include "hearsay/core_diagnosis.h"
#include "hearsay/link_facts.h"
#include "hearsay/self_report.h"

#include <string.h>

enum {
    SAMPLE_MS = 250,
    SAMPLE_MS_MAX = 1000, /* a pause of this process proves nothing */
    LASTING_MS = 8000,
    LAG_MS = 1000,       /* far above a round trip between continents */
    PORT_TEST_MS = 8000, /* allows three retransmissions of a SYN */
    PORT_RETRY_MS = 30000,
    PORT_QUIET_MS = HS_KNOCK_MS + 5000,
};

static void show(struct hs_owner *o, bool *flag, bool value)
{
    o->published_stale |= *flag != value;
    *flag = value;
}

static void weigh(struct hs_owner *o, bool *lasts, int64_t *score_ms, bool holds)
{
    int64_t ms = hs_min(o->now.mono.ms - o->troubles.sampled_ms, SAMPLE_MS_MAX);

    *score_ms = holds ? hs_min(*score_ms + ms, LASTING_MS) : *score_ms - hs_min(ms, *score_ms);
    show(o, lasts, *score_ms >= (*lasts ? LASTING_MS / 2 : LASTING_MS));
}

/* Peers confirm a thin stream rarely, so only the kernel sees its backlog early. */
static const struct hs_node_id *find_lagging_peer(const struct hs_owner *o)
{
    struct hs_receiver v[HS_RECEIVERS_MAX];

    for (uint32_t i = 0, n = hs_core_receivers(o->core, v); i < n; i++)
        if (hs_links_delay_ms(o->troubles.links,
                              (struct hs_topo_link){v[i].link.ix, v[i].link.gen}) > LAG_MS)
            return v[i].id;
    return hs_core_lagging_peer(o->core, LAG_MS);
}

static void review_broadcasts(struct hs_owner *o)
{
    struct troubles *t = &o->troubles;
    const struct hs_node_id *lagging = find_lagging_peer(o);

    if (lagging != NULL)
        t->shown.lagging = *lagging;
    if (o->publishes != NULL) {
        bool awaits_link = owner_links_are_behind(o), is_relay = false;
        const struct hs_node_id *awaited = awaits_link || owner_publishes_await_cluster(o)
                                               ? hs_core_slowest_peer(o->core, &is_relay)
                                               : NULL;
        t->shown.awaits_relay = is_relay && !awaits_link;
        t->shown.awaited = awaited != NULL ? *awaited : (struct hs_node_id){{0}};
    }
    /* A starting member holds publishers for its join, and not for lack of capacity. */
    weigh(o, &t->shown.publishers_wait, &t->wait_ms,
          o->publishes != NULL && hs_core_standing(o->core) != HS_OWN_STARTING);
    weigh(o, &t->shown.subscribers_lag, &t->backlog_ms, o->has_backlog);
    weigh(o, &t->shown.peer_lags, &t->lag_ms, lagging != NULL);
}

/* A node that is short of CPU time adds no connections, and may accept them late. */
static bool may_test_port(const struct hs_owner *o)
{
    return o->seen != NULL && o->seen->is_fleet && o->seen->life == HS_LIFE_MEMBER &&
           o->announced_ip[0] != '\0' && !hs_wire_ip_is_loopback(o->announced_ip) &&
           hs_core_load_state(o->core) < HS_LOAD_SLOW;
}

/* A member can work with outbound links alone, so only a failed invitation is evidence. */
static void review_port(struct hs_owner *o)
{
    struct troubles *t = &o->troubles;

    if (t->port == PORT_REACHED && o->now.mono.ms - t->accepted_ms > PORT_QUIET_MS) {
        t->port = PORT_UNTESTED;
        t->port_due_ms = o->now.mono.ms;
    }
    if (t->port == PORT_REACHED || o->now.mono.ms < t->port_due_ms || !owner_may_step(o))
        return;
    if (t->port_due_ms != 0 && may_test_port(o)) {
        struct hs_cmd cmd = {.type = HS_CMD_TEST_PORT};
        t->port = t->port != PORT_UNTESTED && hs_core_port_is_tested(o->core) ? PORT_UNREACHED
                                                                              : PORT_INVITED;
        memcpy(cmd.test_ip, o->announced_ip, HS_IP_LEN);
        owner_step(o, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
    }
    t->port_due_ms = o->now.mono.ms + (t->port == PORT_UNREACHED ? PORT_RETRY_MS : PORT_TEST_MS);
}

void owner_troubles_review(struct hs_owner *o)
{
    struct troubles *t = &o->troubles;

    if (o->now.mono.ms - t->sampled_ms < SAMPLE_MS)
        return;
    review_broadcasts(o);
    review_port(o);
    show(o, &t->shown.is_unreached, t->port == PORT_UNREACHED);
    t->shown.limited_ms = hs_net_links_limited_ms(o->net);
    t->sampled_ms = o->now.mono.ms;
}

void owner_troubles_link_ended(struct hs_owner *o, const struct hs_event *ev, int err)
{
    struct hs_seed peer = hs_core_peer_of(o->core, ev);

    hs_links_fail(o->troubles.links, peer.ip, peer.cport,
                  ev->type == HS_EV_DIAL_FAILED ? ev->dial_failed.outcome : HS_DIAL_ERROR, err);
}
