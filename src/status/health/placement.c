/* placement.c - what would be lost with one host or one zone. */
#include "health_int.h"

static void write_relief(const struct hs_topo *t, uint16_t replica, const char *place,
                         char remedy[HS_HEALTH_REMEDY_LEN])
{
    if (replica == HS_TOPO_NONE)
        snprintf(remedy, HS_HEALTH_REMEDY_LEN,
                 "No switchover helps. Add a replica of one of them in a %s without masters",
                 place);
    else
        snprintf(remedy, HS_HEALTH_REMEDY_LEN,
                 "Spread them with 'hearsayctl switchover %.8s --to %.8s'",
                 t->nodes[t->nodes[replica].master].id.hex, t->nodes[replica].id.hex);
}

static void judge(struct assessment *a, enum hs_topo_places by)
{
    enum hs_health_code code = by == HS_TOPO_HOSTS ? HS_HEALTH_SHARED_HOST : HS_HEALTH_SHARED_ZONE;
    const char *place = by == HS_TOPO_HOSTS ? "host" : "zone";
    struct hs_topo_crowd c;
    hs_topo_crowd(a->topo, by, &c);
    if (c.masters_n > 0) {
        struct hs_topo_place at = hs_topo_place(&a->topo->nodes[c.master], by);
        char remedy[HS_HEALTH_REMEDY_LEN];
        write_relief(a->topo, c.relief, place, remedy);
        health_add_cause(a, code, NULL, remedy,
                         "%u of %u masters share %s %.*s: its failure would leave no majority",
                         c.masters_n, c.voters_n, place, (int)at.name_n, at.name);
    }
    uint32_t i = 0;
    for (; i < c.shards_n && i < HS_TOPO_CROWD_SHOWN; i++) {
        const struct hs_topo_node *n = &a->topo->nodes[c.shards[i]];
        struct hs_topo_place at = hs_topo_place(n, by);
        health_add(a, code, NULL,
                   "%s and all its replicas share %s %.*s: its failure would take down the shard",
                   ADDRESS(n), place, (int)at.name_n, at.name);
    }
    a->report->counts[code] += c.shards_n - i;
    a->report->is_spread[by] = c.is_spread;
}

void health_judge_placement(struct assessment *a)
{
    judge(a, HS_TOPO_HOSTS);
    judge(a, HS_TOPO_ZONES);
}
