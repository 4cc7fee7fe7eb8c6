/* snapshots.c - a fleet member's published topology, made by the shipped builder as in the daemon.
 */
#include "sim_int.h"

static bool may_step(void *ctx)
{
    (void)ctx;
    return true;
}

static void step(void *ctx, const struct hs_event *ev)
{
    const struct snapshots *p = ctx;

    p->sim->step(p->sim, p->node, ev);
}

struct hs_topo_builder *snapshots_builder(struct hs_sim *s, uint32_t i)
{
    struct snapshots *p = &s->nodes[i].snapshots;

    if (p->builder == NULL) {
        *p = (struct snapshots){.sim = s, .node = i};
        p->fetcher =
            hs_fetcher_create(&(struct hs_fetcher_conf){s->nodes[i].core, may_step, step, p});
        p->builder = hs_topo_builder_create(s->nodes[i].core, p->fetcher);
        HS_ASSERT(p->fetcher != NULL && p->builder != NULL);
    }
    return p->builder;
}

struct hs_fetcher *snapshots_fetcher(struct hs_sim *s, uint32_t i)
{
    snapshots_builder(s, i);
    return s->nodes[i].snapshots.fetcher;
}

void snapshots_fini(struct snapshots *p)
{
    hs_topo_destroy(p->seen);
    hs_topo_destroy(p->spare);
    hs_topo_builder_destroy(p->builder);
    hs_fetcher_destroy(p->fetcher);
    *p = (struct snapshots){0};
}

/* Returns whether the member has a new topology. */
bool snapshots_publish(struct hs_sim *s, uint32_t i)
{
    struct hs_topo_builder *builder = snapshots_builder(s, i);
    struct snapshots *p = &s->nodes[i].snapshots;
    struct hs_topo_builder_settings settings = {"", .has_names = s->answers.hosts != NULL,
                                                .wait_ms = s->conf.keep_ms};
    struct hs_topo *t = p->spare;

    if (p->seen != NULL && !p->is_stale && p->seen->version == hs_core_version(s->nodes[i].core))
        return false;
    bool is_filled = hs_topo_builder_fill(builder, clocks_now(s, i), &settings, p->seen, &t);

    HS_ASSERT(is_filled);
    p->spare = p->seen;
    p->seen = t;
    p->is_stale = false;
    return true;
}

static void advance(struct hs_sim *s, uint32_t i)
{
    if (hs_fetcher_advance(snapshots_fetcher(s, i), clocks_now(s, i).mono))
        s->nodes[i].snapshots.is_stale = true;
}

/* One turn of the daemon's owner. A new topology can start requests for definitions. */
void snapshots_turn(struct hs_sim *s, uint32_t i)
{
    advance(s, i);
    if (snapshots_publish(s, i))
        advance(s, i);
}

/* Call after the step of a frame that has caused HS_ACT_DEFINITIONS. */
void snapshots_receive(struct hs_sim *s, uint32_t i, const struct hs_event *ev)
{
    hs_fetcher_receive(snapshots_fetcher(s, i), clocks_now(s, i).mono, ev->recv.link, ev->recv.msg);
    advance(s, i);
}
