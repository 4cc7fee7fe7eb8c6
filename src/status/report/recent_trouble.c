/* recent_trouble.c - names members that are up now, but keep failing or have bad links.
 *
 * These problems are advice, so they stop no rollout.
 */
#include "report_int.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    RETURNS_MIN = 3,   /* an upgrade and its rollback can each cause one return */
    REPEATS_MIN = 10,  /* more than the retransmissions of one short outage */
    LOSS_PERCENT = 10, /* the promises count a path with more loss as broken */
    /* A host that drops inbound packets retransmits only when it has lost the last of several
     * acknowledgements. A busy link then shows about a sixth of that loss. */
    HOST_LOSS_PERCENT = 2,
    ROUND_TRIPS_MIN = 4, /* in a node timeout, as the guide to tuning asks */
    PEERS_MAX = 64, /* each costs four system calls; a member of a sparse mesh has fewer links */
};

struct trouble {
    struct hs_health_extension extension;
    uint32_t returns_n;
    struct hs_node_id returns[HS_EVENTS_RETURNS_MAX]; /* sorted */
};

#define LABEL "%.64s%s%s"
#define LABEL_OF(n) \
    (n)->nodename, (n)->nodename[0] != '\0' ? " at " : "", \
        hs_health_address(n, (char[HS_HEALTH_ADDRESS_LEN]){0})

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, HS_ID_LEN);
}

static void judge_returns(const struct trouble *t, const struct hs_health_facts *f,
                          struct hs_health_report *r)
{
    for (uint32_t first = 0, end = 0; first < t->returns_n; first = end) {
        while (end < t->returns_n && compare_ids(&t->returns[first], &t->returns[end]) == 0)
            end++;
        uint16_t ix =
            end - first >= RETURNS_MIN ? hs_topo_find(f->topo, &t->returns[first]) : HS_TOPO_NONE;
        if (ix == HS_TOPO_NONE || hs_health_entry(f, r, ix).state != HS_HEALTH_NODE_OK)
            continue;
        const struct hs_topo_node *n = &f->topo->nodes[ix];
        hs_health_add(f, r, HS_HEALTH_FLAPPING, n,
                      "node " LABEL " is up, but has crashed or failed %u times within %d minutes",
                      LABEL_OF(n), end - first, HS_EVENTS_RETURNS_MS / 60000);
    }
}

static void judge_links(const struct hs_health_facts *f, struct hs_health_report *r)
{
    uint32_t peers_n = 0, distant_n = 0, lossy_n = 0;
    uint64_t repeats_n = 0;

    HS_EACH_NOTABLE (f->topo, ix) {
        const struct hs_topo_node *n = &f->topo->nodes[ix];
        if (peers_n == PEERS_MAX)
            break;
        if (ix == 0 || (n->link_to_ms == 0 && n->link_from_ms == 0) ||
            hs_health_entry(f, r, ix).state > HS_HEALTH_NODE_PFAIL)
            continue;
        struct hs_link_facts link = hs_links_read(f->links, n);
        peers_n++;
        distant_n += (int64_t)link.rtt_us * ROUND_TRIPS_MIN > f->node_timeout_ms * 1000;
        lossy_n += link.repeats_n > 1 && 100 * hs_link_retransmitted(&link) > HOST_LOSS_PERCENT;
        repeats_n += link.repeats_n;
        if (link.repeats_n >= REPEATS_MIN && 100 * hs_link_retransmitted(&link) > LOSS_PERCENT)
            hs_health_add(f, r, HS_HEALTH_LOSSY, n,
                          "the links to node " LABEL " lose packets: TCP has recently "
                          "retransmitted %" PRIu64 " of %" PRIu64 " segments",
                          LABEL_OF(n), link.repeats_n, link.segments_n);
    }
    if (lossy_n > 1 && 2 * lossy_n > peers_n && repeats_n >= 2 * REPEATS_MIN)
        hs_health_add(f, r, HS_HEALTH_HOST_LOSSY, NULL, "%u of this node's %u links lose packets",
                      lossy_n, peers_n);
    if (distant_n > 1 && 2 * distant_n > peers_n)
        hs_health_add(f, r, HS_HEALTH_HOST_DISTANT, NULL,
                      "%u of this node's %u links have a round trip of over %" PRId64 " ms",
                      distant_n, peers_n, f->node_timeout_ms / ROUND_TRIPS_MIN);
}

static void judge(const struct hs_health_extension *x, const struct hs_health_facts *f,
                  struct hs_health_report *r)
{
    judge_returns((const struct trouble *)x, f, r);
    if (f->links != NULL)
        judge_links(f, r);
}

bool report_gather_trouble(struct hs_events *w, struct hs_health_facts *f)
{
    struct trouble *t = hs_alloc(sizeof(*t));

    if (t == NULL)
        return false;
    t->returns_n = hs_events_returns(w, hs_clock().mono, t->returns);
    qsort(t->returns, t->returns_n, sizeof(t->returns[0]), compare_ids);
    t->extension = (struct hs_health_extension){.judge = judge, .release = hs_free};
    hs_health_extend(f, &t->extension);
    return true;
}
