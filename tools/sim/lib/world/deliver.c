/* deliver.c - when an event that is due reaches its node, and as which event of the core.
 */
#include "sim_int.h"

#include "hearsay/linger.h"

static void deliver_frame(struct hs_sim *s, const struct event *e, uint32_t waited_ms)
{
    struct frame *f = e->frame;
    struct end *end = net_end(s, e->node, e->link);

    if (end == NULL || (!f->checked && !world_check_frame(s, (uint32_t)e->number, f)))
        return;
    end->has_runs = end->has_runs || f->view.type == HS_MSG_RUN;
    trace_event(s, e, f);
    checks_claim(s, (uint32_t)e->number, &f->view);
    announced_frame(s, (uint32_t)e->number, &f->view);
    broadcasts_frame(s, (uint32_t)e->number, e->node, &f->view);
    spread_frame(s, e->node, &f->view);
    world_step(s, e->node,
               &(struct hs_event){.type = HS_EV_RECV,
                                  .recv.link = e->link,
                                  .recv.msg = &f->view,
                                  .recv.waited_ms = waited_ms});
}

/* As in the daemon, news of the sparse mesh waits until hs_core_news_at(), or until another event
 * wakes the node. Returns whether the event waits. */
static bool hold_news(struct hs_sim *s, uint32_t ev)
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
void deliver_held_news(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];
    uint32_t held_n = n->news_n;

    n->news_n = 0;
    for (uint32_t k = 0; k < held_n; k++) {
        struct event e = *event_at(s, n->news[k].ev);
        if (n->running && n->life == e.life)
            deliver_frame(s, &e, (uint32_t)((s->now - n->news[k].since) / MS));
        event_drop(s, n->news[k].ev);
    }
}

static void deliver_up(struct hs_sim *s, const struct event *e)
{
    struct hs_link_up up = {.outbound = e->outbound, .dial = e->dial};

    if (net_end(s, e->node, e->link) == NULL)
        return;
    addr_text(e->peer_addr, up.peer_ip);
    addr_text(e->local_addr, up.local_ip);
    trace_event(s, e, NULL);
    world_step(
        s, e->node,
        &(struct hs_event){.type = HS_EV_LINK_UP, .link_up.link = e->link, .link_up.up = &up});
}

static void deliver_down(struct hs_sim *s, const struct event *e)
{
    if (net_end(s, e->node, e->link) == NULL)
        return;
    trace_event(s, e, NULL);
    net_free_end(s, e->node, e->link);
    if (!handshakes_closed(s, e->node, e->link))
        world_step(s, e->node, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = e->link});
}

static void deliver_saved(struct hs_sim *s, const struct event *e)
{
    const struct snap *k = s->nodes[e->node].disk.writing;

    if (k == NULL || k->seq != e->number)
        return;
    trace_event(s, e, NULL);
    disk_done(s, e->node);
    world_step(s, e->node, &(struct hs_event){.type = HS_EV_SAVED, .saved_seq = e->number});
}

static void deliver_dial_failed(struct hs_sim *s, const struct event *e)
{
    trace_event(s, e, NULL);
    world_step(s, e->node,
               &(struct hs_event){.type = HS_EV_DIAL_FAILED, .dial_failed = {e->dial, e->outcome}});
}

static void deliver_securing(struct hs_sim *s, const struct event *e)
{
    trace_event(s, e, NULL);
    handshakes_dialled(s, e);
    world_step(s, e->node, &(struct hs_event){.type = HS_EV_SECURING, .securing = e->dial});
}

static void deliver(struct hs_sim *s, uint32_t ev)
{
    struct event e = *event_at(s, ev);

    s->r.events++;
    if (hold_news(s, ev))
        return;
    if (e.type != EV_SYN && e.type != EV_FLUSH)
        deliver_held_news(s, e.node);
    switch ((enum event_type)e.type) {
    case EV_TICK:
        world_tick(s, e.node);
        break;
    case EV_FRAME:
        deliver_frame(s, &e, 0);
        break;
    case EV_RECEIVING:
        world_step(s, e.node, &(struct hs_event){.type = HS_EV_RECEIVING, .receiving = e.link});
        break;
    case EV_UP:
        deliver_up(s, &e);
        break;
    case EV_DOWN:
        deliver_down(s, &e);
        break;
    case EV_DIAL_FAILED:
        deliver_dial_failed(s, &e);
        break;
    case EV_SECURING:
        deliver_securing(s, &e);
        break;
    case EV_HANDSHAKE_MESSAGE:
        handshakes_message(s, &e);
        break;
    case EV_HANDSHAKE_TURN:
        handshakes_turn(s, e.node);
        break;
    case EV_HANDSHAKE_STEP:
        if (handshakes_step(s, &e))
            deliver_up(s, &e);
        break;
    case EV_HANDSHAKE_LIMIT:
        handshakes_expire(s, e.node);
        break;
    case EV_SAVED:
        deliver_saved(s, &e);
        break;
    case EV_FLUSH:
        disk_flush(s, e.node);
        break;
    case EV_SYN:
        net_syn(s, &e);
        break;
    default:
        HS_ASSERT(false);
    }
    event_drop(s, ev);
    if (s->nodes[e.node].running && e.type != EV_SYN)
        publishers_resume(s, e.node);
}

static bool is_outdated(struct hs_sim *s, uint32_t ev)
{
    const struct event *e = event_at(s, ev);
    const struct node *n = &s->nodes[e->node];

    return !n->running || n->life != e->life || (e->type == EV_TICK && e->number != n->tick_seq);
}

static void deliver_batch(struct hs_sim *s, uint32_t i)
{
    for (uint32_t ev = cpu_release(s, i), next; ev != HS_NIL; ev = next) {
        next = event_at(s, ev)->next;
        if (is_outdated(s, ev))
            event_drop(s, ev);
        else
            deliver(s, ev);
    }
}

/* As in the daemon, a busy node reads the links that carry runs once per period. Unlike the daemon,
 * the node also lets a flood or a close wait. */
static bool stays_unread(struct hs_sim *s, const struct event *e)
{
    struct node *n = &s->nodes[e->node];

    if (s->opts.linger_ms == 0 ||
        (e->type != EV_FRAME && e->type != EV_DOWN && e->type != EV_RECEIVING))
        return false;
    const struct end *end = net_end(s, e->node, e->link);
    int64_t now_ms = clocks_now(s, e->node).mono.ms, until_ms = hs_core_busy_until(n->core).ms;

    if (end == NULL || !end->has_runs)
        return false;
    if (s->now > n->reads_at && now_ms < until_ms) {
        hs_mono period_end = {
            hs_period_end_ms(now_ms, until_ms, hs_read_pause_ms(s->opts.linger_ms))};
        n->reads_at = clocks_when(s, e->node, period_end);
    }
    return s->now < n->reads_at;
}

/* Delivers an event. It waits while its node is paused or busy, and is dropped after a restart. */
void world_deliver(struct hs_sim *s, struct heap_entry entry)
{
    struct event *e = event_at(s, entry.ev);
    uint32_t i = e->node;

    if (is_outdated(s, entry.ev)) {
        event_drop(s, entry.ev);
        return;
    }
    if (stays_unread(s, e)) {
        event_push_again(s, entry, s->nodes[i].reads_at);
        return;
    }
    cpu_charge(s, e);
    if (s->nodes[i].paused_until > s->now && e->type != EV_SYN) {
        event_push_again(s, entry, s->nodes[i].paused_until);
    } else if (e->type == EV_WAKE) {
        event_drop(s, entry.ev);
        deliver_batch(s, i);
    } else if (e->type == EV_SYN || !cpu_holds(s, entry.ev)) {
        deliver(s, entry.ev);
    }
}
