/* news.c - news of the sparse mesh that waits for its receiver's next batch.
 *
 * As in the daemon, such a frame waits until hs_core_news_at(), or until any other event wakes the
 * node.
 */
#include "sim_int.h"

/* Returns whether the event waits. */
bool news_hold(struct hs_sim *s, uint32_t ev)
{
    const struct event *e = event_at(s, ev);
    struct node *n = &s->nodes[e->node];
    struct hs_view view;

    if (e->type != EV_FRAME || n->news_n == NEWS_HELD_MAX ||
        hs_core_news_at(n->core).ms <= clocks_now(s, e->node).mono.ms ||
        hs_wire_check(e->frame->bytes, e->frame->len, &view) != HS_WIRE_OK ||
        !hs_view_is_news(&view))
        return false;
    n->news[n->news_n++] = (struct held_news){.ev = ev, .since = s->now};
    world_schedule_tick(s, e->node);
    return true;
}

/* Delivers what waits, in order. The news of an earlier process is dropped. */
void news_release(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];
    uint32_t held_n = n->news_n;

    n->news_n = 0;
    for (uint32_t k = 0; k < held_n; k++) {
        struct event e = *event_at(s, n->news[k].ev);
        if (n->running && n->life == e.life)
            world_deliver_frame(s, &e, (uint32_t)((s->now - n->news[k].since) / MS));
        event_drop(s, n->news[k].ev);
    }
}
