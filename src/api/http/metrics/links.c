/* links.c - the series of each group of links. */
#include "http_int.h"

static void put_group(struct hs_buffer *t, const struct metrics_row *row,
                      const struct link_group *g, const char *key, double value)
{
    hs_buffer_printf(t, "%s{zone=\"", row->name);
    metrics_put_escaped(t, g->zone);
    hs_buffer_printf(t, "\",%s=\"%s\"} %.10g\n", key, g->label, value);
}

void metrics_put_link_peers(struct hs_buffer *t, const struct metrics_row *row,
                            const struct metrics_now *now)
{
    const struct link_groups *all = &now->open_links;

    for (const struct link_group *g = all->v; g < all->v + all->n; g++)
        put_group(t, row, g, "congestion_control", g->peers_n);
}

void metrics_put_link_rtt(struct hs_buffer *t, const struct metrics_row *row,
                          const struct metrics_now *now)
{
    const struct link_groups *all = &now->open_links;

    for (const struct link_group *g = all->v; g < all->v + all->n; g++)
        put_group(t, row, g, "congestion_control", g->sum.rtt_us / 1e6);
}

void metrics_put_link_retransmitted(struct hs_buffer *t, const struct metrics_row *row,
                                    const struct metrics_now *now)
{
    const struct link_groups *all = &now->open_links;

    for (const struct link_group *g = all->v; g < all->v + all->n; g++)
        put_group(t, row, g, "congestion_control", hs_link_retransmitted(&g->sum));
}

void metrics_put_link_unsent(struct hs_buffer *t, const struct metrics_row *row,
                             const struct metrics_now *now)
{
    const struct link_groups *all = &now->open_links;

    for (const struct link_group *g = all->v; g < all->v + all->n; g++)
        put_group(t, row, g, "congestion_control", (double)g->sum.unsent_bytes);
}

void metrics_put_link_errors(struct hs_buffer *t, const struct metrics_row *row,
                             const struct metrics_now *now)
{
    const struct link_groups *all = &now->failed_links;

    for (const struct link_group *g = all->v; g < all->v + all->n; g++)
        put_group(t, row, g, "error", g->peers_n);
}
