/* link_groups.c - sums up the kernel's facts about bus links, by zone. Series by peer would grow
 * with the fleet.
 */
#include "http_int.h"

#include <string.h>

enum { FAILING_MS = 60000 };

static struct link_group *group_of(struct link_groups *all, const char *zone, const char *label)
{
    struct link_group *g = all->v, *last = &all->v[LINK_GROUPS_MAX - 1];

    for (; g < all->v + all->n; g++)
        if (g == last ||
            (strcmp(g->zone, zone) == 0 && strncmp(g->label, label, sizeof(g->label) - 1) == 0))
            return g;
    all->n++;
    *g = (struct link_group){.zone = g == last ? "other" : zone};
    snprintf(g->label, sizeof(g->label), "%s", g == last ? "other" : label);
    return g;
}

void metrics_gather_links(struct metrics_now *now)
{
    const struct hs_health_facts *facts = &now->health->facts;

    now->open_links.n = now->failed_links.n = 0;
    for (uint32_t i = 1; i < facts->topo->nodes_n; i++) {
        const struct hs_topo_node *n = &facts->topo->nodes[i];
        const char *zone = n->zone != NULL ? n->zone : "";
        struct hs_link_facts f = hs_links_read(facts->links, n);
        if (f.error != NULL && f.error_age_ms < FAILING_MS)
            group_of(&now->failed_links, zone, f.error)->peers_n++;
        if (!f.is_open)
            continue;
        struct link_group *g = group_of(&now->open_links, zone, f.congestion_control);
        g->peers_n++;
        g->sum.rtt_us = f.rtt_us > g->sum.rtt_us ? f.rtt_us : g->sum.rtt_us;
        g->sum.segments_n += f.segments_n;
        g->sum.repeats_n += f.repeats_n;
        g->sum.unsent_bytes += f.unsent_bytes;
    }
}
