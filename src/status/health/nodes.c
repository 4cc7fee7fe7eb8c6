/* nodes.c - the state of each node.
 *
 * A node is ok only while nothing speaks against it. The cluster's flags lag behind a failure by a
 * node timeout, so links and the facts of plug-ins count as well.
 */
#include "health_int.h"

enum {
    VIEW_AGE_MAX_MS = 10000, /* even if the monitor's thread is stalled and cannot say so */
};

bool health_is_stale(const struct hs_health_facts *f)
{
    const struct hs_monitor_status *m = f->monitor;
    return m != NULL && f->topo->is_monitored &&
           (m->state != HS_MONITOR_FOLLOWING || m->age_ms > VIEW_AGE_MAX_MS ||
            (m->problems_n > 0 && m->problems[0].is_blocking));
}

/* A broken link shows long before the node timeout raises a flag. */
static bool is_unlinked(const struct hs_health_facts *f, const struct hs_topo_node *n)
{
    if ((n->flags & HS_NODE_MYSELF) != 0)
        return false;
    if ((n->flags & HS_NODE_NOADDR) != 0 || n->is_doubted)
        return true;
    if (f->topo->is_monitored)
        return n->link_to_ms == 0 || n->is_foreign;
    if (f->topo->is_fleet) /* links are opening all the time, and a doubt comes within seconds */
        return false;
    /* A process that exits closes both links at once, long before the next PING is due. */
    if (!hs_topo_is_connected(n))
        return n->ping_sent_ms != 0 || (n->pong_received_ms != 0 && n->link_from_ms == 0);
    return n->ping_sent_ms != 0 && f->topo->taken_ms - n->ping_sent_ms > f->node_timeout_ms / 2;
}

struct hs_health_node hs_health_node(const struct hs_health_facts *f, uint32_t ix)
{
    HS_ASSERT(ix < f->topo->nodes_n);
    const struct hs_topo_node *n = &f->topo->nodes[ix];
    struct hs_health_node h = {.lag = -1};
    for (uint32_t i = 0; i < f->crashes_n; i++)
        if (memcmp(&f->crashes[i].id, &n->id, HS_ID_LEN) == 0)
            h.crash = &f->crashes[i];
    if (n->has_left)
        h.state = HS_HEALTH_NODE_LEFT;
    else if ((n->flags & HS_NODE_FAIL) != 0)
        h.state = HS_HEALTH_NODE_FAIL;
    else if (h.crash != NULL && h.crash->proof != HS_HEALTH_GIVEN_UP)
        h.state = HS_HEALTH_NODE_CRASHED;
    else if ((n->flags & HS_NODE_PFAIL) != 0 || n->is_unstable)
        h.state = HS_HEALTH_NODE_PFAIL;
    else if (health_is_stale(f))
        h.state = HS_HEALTH_NODE_UNKNOWN;
    else if (h.crash != NULL || is_unlinked(f, n))
        h.state = HS_HEALTH_NODE_UNREACHABLE;
    return h;
}

enum { LABEL_LEN = HS_HEALTH_ADDRESS_LEN + 72 };

/* The operator of a fleet knows its members by name. */
static const char *label_of(const struct assessment *a, const struct hs_topo_node *n,
                            char out[LABEL_LEN])
{
    if (a->topo->is_fleet && n->nodename[0] != '\0')
        snprintf(out, LABEL_LEN, "%.64s at %s", n->nodename, ADDRESS(n));
    else
        snprintf(out, LABEL_LEN, "%s", ADDRESS(n));
    return out;
}

static void describe_down(const struct assessment *a, uint32_t ix, const struct hs_health_node *h,
                          char *out, size_t n)
{
    const struct hs_topo_node *node = &a->topo->nodes[ix];
    const char *text = "does not answer this guard: it is down, stalled or unreachable";
    if (h->crash != NULL && h->crash->proof == HS_HEALTH_GIVEN_UP)
        text = "is unreachable, and the guards have given it up. Its process may still run";
    else if (h->crash != NULL)
        text = h->crash->proof == HS_HEALTH_FENCED
                   ? "is unreachable, and the guards revoked its lease"
                   : "has crashed: this guard saw its process exit";
    else if (h->state == HS_HEALTH_NODE_FAIL)
        text = "is marked FAIL";
    else if (h->state == HS_HEALTH_NODE_PFAIL)
        text = "does not answer pings, and is suspected (PFAIL)";
    else if ((node->flags & HS_NODE_NOADDR) != 0 || node->is_foreign)
        text = "has lost its address to another node";
    else if (is_unlinked(a->facts, node))
        text = "has no working bus link";
    snprintf(out, n, "%s %s %s",
             node->slots_n > 0                    ? "master"
             : (node->flags & HS_NODE_SLAVE) != 0 ? "replica"
                                                  : "node",
             label_of(a, node, (char[LABEL_LEN]){0}), text);
}

static const char *remedy_for_down(const struct hs_topo *t)
{
    if (t->is_fleet)
        return hs_health_remedy(HS_HEALTH_NODE_DOWN);
    if (t->is_monitored)
        return "See 'hearsayctl why {node}'. If the node will not return, run CLUSTER FORGET on "
               "each server";
    return "See 'hearsayctl why {node}'. If the node will not return, run 'hearsayctl forget "
           "{node}'";
}

/* The loss matters if one of the member's own services has no passing instance left. */
static bool is_tolerated(const struct assessment *a, uint32_t ix)
{
    struct hs_service s;
    for (uint32_t i = 0; a->tolerates_losses && hs_catalog_instance_at(a->topo, ix, i, &s); i++) {
        const struct hs_catalog_service *service = hs_catalog_find(a->topo, s.name);
        if (service != NULL && hs_catalog_passing(service) == 0 && hs_catalog_is_needed(s.name))
            return false;
    }
    return a->tolerates_losses;
}

static void add_down(struct assessment *a, uint32_t ix, const struct hs_health_node *h)
{
    const struct hs_topo_node *n = &a->topo->nodes[ix];
    char text[HS_HEALTH_TEXT_LEN / 2];
    enum hs_health_code code = is_tolerated(a, ix) ? HS_HEALTH_TOLERATED : HS_HEALTH_NODE_DOWN;
    if (n->slots_n == 0 && !health_would_list(a, code, n)) { /* thousands may be down */
        a->report->counts[code]++;
        return;
    }
    describe_down(a, ix, h, text, sizeof(text));
    if (n->is_unstable)
        health_add_cause(
            a, code, n, "Check the load and the network of its host",
            "node %s is unstable: it has failed repeatedly, and is held down until it has "
            "been steady for fleet-hold-down. It can return in %" PRId64 " s",
            label_of(a, n, (char[LABEL_LEN]){0}), hs_topo_hold_left_s(n, a->topo->taken_ms));
    else if (n->slots_n == 0)
        health_add_cause(a, code, n, remedy_for_down(a->topo), "%s", text);
    else
        health_add_cause(
            a, h->state == HS_HEALTH_NODE_FAIL ? HS_HEALTH_MASTER_FAILED : HS_HEALTH_MASTER_DOWN, n,
            a->topo->is_monitored ? "Check its process, its host and its network" : NULL,
            "%s. It has %u slot%s", text, n->slots_n, health_plural(n->slots_n));
}

static void add_throttled(struct assessment *a, const struct hs_topo_node *n)
{
    health_add(a, HS_HEALTH_THROTTLED, n,
               "member %s is throttled: its changes exceed fleet-change-rate, and reach the other "
               "members up to 2 s late",
               n->nodename[0] != '\0' ? n->nodename : ADDRESS(n));
}

static void judge_node(struct assessment *a, uint32_t ix)
{
    for (const struct hs_health_extension *x = a->facts->extensions; x != NULL; x = x->next)
        if (x->judge_node != NULL)
            x->judge_node(x, a->facts, a->report, ix);
    struct hs_health_node h = hs_health_entry(a->facts, a->report, ix);
    if (h.state > HS_HEALTH_NODE_REFUSING && h.state != HS_HEALTH_NODE_UNKNOWN)
        add_down(a, ix, &h);
    else if (a->topo->nodes[ix].is_throttled)
        add_throttled(a, &a->topo->nodes[ix]);
}

static void judge_replica(struct assessment *a, uint32_t ix)
{
    bool works = a->report->nodes[ix].state == HS_HEALTH_NODE_OK;
    for (const struct hs_health_extension *x = a->facts->extensions; x != NULL; x = x->next)
        if (works && x->judge_replica != NULL)
            works = x->judge_replica(x, a->facts, a->report, ix);
    a->report->nodes[a->topo->nodes[ix].master].working_n += works;
}

void health_judge_nodes(struct assessment *a)
{
    for (uint32_t ix = 0; !health_is_brief(a) && ix < a->topo->nodes_n; ix++)
        a->report->nodes[ix] = hs_health_node(a->facts, ix);
    HS_EACH_NOTABLE (a->topo, ix)
        if (a->report->scope != HS_HEALTH_HOST)
            judge_node(a, ix);
    for (uint32_t ix = 0; !health_is_brief(a) && ix < a->topo->nodes_n; ix++)
        if (a->topo->nodes[ix].master < a->topo->nodes_n)
            judge_replica(a, ix);
}
