/* shakes.c - TLS handshakes, in the order of hearsay/handshake_order.h.
 *
 * The dialling end makes a key, the accepting end makes a key and derives the secret, and the
 * dialling end derives the secret. Each step costs its CPU time, also if the peer has given up.
 */
#include "sim_int.h"

struct shake {
    struct event opening; /* has the link, the dial and the addresses */
    enum hs_shake_stage stage;
    int64_t since;
};

static struct shake *find(struct shakes *all, struct hs_link l)
{
    for (uint32_t k = 0; k < all->n; k++)
        if (all->v[k].opening.link.ix == l.ix && all->v[k].opening.link.gen == l.gen)
            return &all->v[k];
    return NULL;
}

static struct shake take(struct shakes *all, struct shake *h)
{
    struct shake taken = *h;

    all->n--;
    memmove(h, h + 1, (size_t)(all->v + all->n - h) * sizeof(*h));
    return taken;
}

static struct shake *next_to_serve(struct shakes *all)
{
    struct shake *next = NULL;

    for (uint32_t k = 0; k < all->n; k++)
        if (all->v[k].stage < (next != NULL ? next->stage : HS_SHAKE_WAITING))
            next = &all->v[k];
    return next;
}

static void want_turn(struct hs_sim *s, uint32_t i)
{
    struct shakes *all = &s->nodes[i].shakes;

    if (all->has_turn || next_to_serve(all) == NULL)
        return;
    all->has_turn = true;
    event_push(s, event_take(s, EV_SHAKE_TURN, i), s->now);
}

static void enter(struct hs_sim *s, const struct event *opening, enum hs_shake_stage stage)
{
    struct shakes *all = &s->nodes[opening->node].shakes;

    if (all->n == all->max) {
        struct shake *v = hs_alloc((all->max = 2 * all->max + 4) * sizeof(*v));

        HS_ASSERT(v != NULL);
        for (uint32_t k = 0; k < all->n; k++)
            v[k] = all->v[k];
        hs_free(all->v);
        all->v = v;
    }
    all->v[all->n++] = (struct shake){*opening, stage, s->now};
    if (stage == HS_SHAKE_WAITING)
        event_push(s, event_take(s, EV_SHAKE_LIMIT, opening->node),
                   s->now + hs_shake_limit_ms(stage) * MS);
    want_turn(s, opening->node);
}

void shakes_dialled(struct hs_sim *s, const struct event *securing)
{
    enter(s, securing, HS_SHAKE_DIALLED);
}

void shakes_message(struct hs_sim *s, const struct event *message)
{
    struct shakes *all = &s->nodes[message->node].shakes;

    if (net_end(s, message->node, message->link) == NULL)
        return;
    if (message->outbound) {
        struct shake h = take(all, find(all, message->link));
        enter(s, &h.opening, HS_SHAKE_STARTED);
    } else {
        enter(s, message, HS_SHAKE_ASKED);
    }
}

static void fail_dial(struct hs_sim *s, const struct shake *h, enum hs_shake_end end)
{
    if (!h->opening.outbound)
        return;
    uint32_t ev = event_take(s, EV_DIAL_FAILED, h->opening.node);

    event_at(s, ev)->dial = h->opening.dial;
    event_at(s, ev)->shake_end = (uint8_t)end;
    event_push(s, ev, s->now);
}

/* The peer has closed the connection. Returns whether that has ended a handshake. */
bool shakes_closed(struct hs_sim *s, uint32_t i, struct hs_link l)
{
    struct shakes *all = &s->nodes[i].shakes;
    struct shake *h = find(all, l);

    if (h == NULL)
        return false;
    fail_dial(s, h, HS_SHAKE_SHED);
    take(all, h);
    return true;
}

void shakes_expire(struct hs_sim *s, uint32_t i)
{
    struct shakes *all = &s->nodes[i].shakes;

    for (uint32_t k = all->n; k-- > 0;) {
        if (s->now - all->v[k].since < hs_shake_limit_ms(all->v[k].stage) * MS)
            continue;
        struct shake h = take(all, &all->v[k]);

        fail_dial(s, &h, h.stage == HS_SHAKE_WAITING ? HS_SHAKE_HUNG : HS_SHAKE_DEFERRED);
        net_close(s, i, h.opening.link, false);
    }
}

/* Pays for the next step. EV_SHAKE_STEP takes that step when the processor is free again. */
void shakes_turn(struct hs_sim *s, uint32_t i)
{
    struct shakes *all = &s->nodes[i].shakes;

    shakes_expire(s, i);
    struct shake *h = next_to_serve(all);

    all->has_turn = h != NULL;
    if (h == NULL)
        return;
    uint32_t ev = event_take(s, EV_SHAKE_STEP, i);

    event_at(s, ev)->link = h->opening.link;
    event_at(s, ev)->is_charged = true;
    cpu_spend(s, i, s->opts.handshake_us / (h->opening.outbound ? 2 : 1));
    event_push(s, ev, s->now);
}

static void send_message(struct hs_sim *s, const struct event *opening)
{
    struct end *e = net_end(s, opening->node, opening->link);
    uint32_t ev = event_take(s, EV_SHAKE_MESSAGE, e->peer);
    struct event *far = event_at(s, ev);

    far->link = e->far;
    far->outbound = !opening->outbound;
    far->local_addr = opening->peer_addr;
    far->peer_addr = opening->local_addr;
    net_post(s, opening->node, e, ev);
}

/* Returns whether the link is up at this end. `step` then describes that link. */
bool shakes_step(struct hs_sim *s, struct event *step)
{
    uint32_t i = step->node;
    struct shakes *all = &s->nodes[i].shakes;
    struct shake *found = find(all, step->link);
    bool is_up = false;

    all->has_turn = false;
    if (found != NULL) {
        struct shake h = take(all, found);

        if (h.stage != HS_SHAKE_STARTED)
            send_message(s, &h.opening);
        if (h.stage == HS_SHAKE_DIALLED)
            enter(s, &h.opening, HS_SHAKE_WAITING);
        is_up = h.stage != HS_SHAKE_DIALLED;
        *step = h.opening;
        step->type = EV_UP;
    }
    want_turn(s, i);
    return is_up;
}

void shakes_fini(struct shakes *all)
{
    hs_free(all->v);
    *all = (struct shakes){0};
}
