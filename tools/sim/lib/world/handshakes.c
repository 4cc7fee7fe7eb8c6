/* handshakes.c - TLS handshakes, in the order of hearsay/handshake_order.h.
 *
 * The dialling end makes a key, the accepting end makes a key and derives the secret, and the
 * dialling end derives the secret. Each step costs its CPU time, also if the peer has given up.
 */
#include "sim_int.h"

struct handshake {
    struct event opening; /* has the link, the dial and the addresses */
    enum hs_handshake_stage stage;
    int64_t since;
};

static struct handshake *find(struct handshakes *all, struct hs_link l)
{
    for (uint32_t k = 0; k < all->n; k++)
        if (all->v[k].opening.link.ix == l.ix && all->v[k].opening.link.gen == l.gen)
            return &all->v[k];
    return NULL;
}

static struct handshake take(struct handshakes *all, struct handshake *h)
{
    struct handshake taken = *h;

    all->n--;
    memmove(h, h + 1, (size_t)(all->v + all->n - h) * sizeof(*h));
    return taken;
}

static struct handshake *next_to_serve(struct handshakes *all)
{
    struct handshake *next = NULL;

    for (uint32_t k = 0; k < all->n; k++)
        if (all->v[k].stage < (next != NULL ? next->stage : HS_HANDSHAKE_WAITING))
            next = &all->v[k];
    return next;
}

static void want_turn(struct hs_sim *s, uint32_t i)
{
    struct handshakes *all = &s->nodes[i].handshakes;

    if (all->has_turn || next_to_serve(all) == NULL)
        return;
    all->has_turn = true;
    event_push(s, event_take(s, EV_HANDSHAKE_TURN, i), s->now);
}

static void enter(struct hs_sim *s, const struct event *opening, enum hs_handshake_stage stage)
{
    struct handshakes *all = &s->nodes[opening->node].handshakes;

    if (all->n == all->max) {
        struct handshake *v = must(hs_alloc((all->max = 2 * all->max + 4) * sizeof(*v)));

        for (uint32_t k = 0; k < all->n; k++)
            v[k] = all->v[k];
        hs_free(all->v);
        all->v = v;
    }
    all->v[all->n++] = (struct handshake){*opening, stage, s->now};
    if (stage == HS_HANDSHAKE_WAITING)
        event_push(s, event_take(s, EV_HANDSHAKE_LIMIT, opening->node),
                   s->now + hs_handshake_limit_ms(stage) * MS);
    want_turn(s, opening->node);
}

void handshakes_dialled(struct hs_sim *s, const struct event *securing)
{
    enter(s, securing, HS_HANDSHAKE_DIALLED);
}

void handshakes_message(struct hs_sim *s, const struct event *message)
{
    struct handshakes *all = &s->nodes[message->node].handshakes;

    if (net_end(s, message->node, message->link) == NULL)
        return;
    if (message->outbound) {
        struct handshake h = take(all, find(all, message->link));
        enter(s, &h.opening, HS_HANDSHAKE_STARTED);
    } else {
        enter(s, message, HS_HANDSHAKE_ACCEPTED);
    }
}

static void fail_dial(struct hs_sim *s, const struct handshake *h, enum hs_dial_outcome end)
{
    if (!h->opening.outbound)
        return;
    uint32_t ev = event_take(s, EV_DIAL_FAILED, h->opening.node);

    event_at(s, ev)->dial = h->opening.dial;
    event_at(s, ev)->outcome = (uint8_t)end;
    event_push(s, ev, s->now);
}

/* The peer has closed the connection. Returns whether that has ended a handshake. */
bool handshakes_closed(struct hs_sim *s, uint32_t i, struct hs_link l)
{
    struct handshakes *all = &s->nodes[i].handshakes;
    struct handshake *h = find(all, l);

    if (h == NULL)
        return false;
    fail_dial(s, h, HS_DIAL_SHED);
    take(all, h);
    return true;
}

void handshakes_expire(struct hs_sim *s, uint32_t i)
{
    struct handshakes *all = &s->nodes[i].handshakes;

    for (uint32_t k = all->n; k-- > 0;) {
        if (s->now - all->v[k].since < hs_handshake_limit_ms(all->v[k].stage) * MS)
            continue;
        struct handshake h = take(all, &all->v[k]);

        fail_dial(s, &h, h.stage == HS_HANDSHAKE_WAITING ? HS_DIAL_HUNG : HS_DIAL_DEFERRED);
        net_close(s, i, h.opening.link, false);
    }
}

/* Pays for the next step. EV_HANDSHAKE_STEP takes that step when the processor is free again. */
void handshakes_turn(struct hs_sim *s, uint32_t i)
{
    struct handshakes *all = &s->nodes[i].handshakes;

    handshakes_expire(s, i);
    struct handshake *h = next_to_serve(all);

    all->has_turn = h != NULL;
    if (h == NULL)
        return;
    uint32_t ev = event_take(s, EV_HANDSHAKE_STEP, i);

    event_at(s, ev)->link = h->opening.link;
    event_at(s, ev)->is_charged = true;
    cpu_spend(s, i, s->opts.handshake_us / (h->opening.outbound ? 2 : 1));
    event_push(s, ev, s->now);
}

static void send_message(struct hs_sim *s, const struct event *opening)
{
    struct end *e = net_end(s, opening->node, opening->link);
    uint32_t ev = event_take(s, EV_HANDSHAKE_MESSAGE, e->peer);
    struct event *far = event_at(s, ev);

    far->link = e->far;
    far->outbound = !opening->outbound;
    far->local_addr = opening->peer_addr;
    far->peer_addr = opening->local_addr;
    net_post(s, opening->node, e, ev);
}

/* Returns whether the link is up at this end. `step` then describes that link. */
bool handshakes_step(struct hs_sim *s, struct event *step)
{
    uint32_t i = step->node;
    struct handshakes *all = &s->nodes[i].handshakes;
    struct handshake *found = find(all, step->link);
    bool is_up = false;

    all->has_turn = false;
    if (found != NULL) {
        struct handshake h = take(all, found);

        if (h.stage != HS_HANDSHAKE_STARTED)
            send_message(s, &h.opening);
        if (h.stage == HS_HANDSHAKE_DIALLED)
            enter(s, &h.opening, HS_HANDSHAKE_WAITING);
        is_up = h.stage != HS_HANDSHAKE_DIALLED;
        *step = h.opening;
        step->type = EV_UP;
    }
    want_turn(s, i);
    return is_up;
}

void handshakes_fini(struct handshakes *all)
{
    hs_free(all->v);
    *all = (struct handshakes){0};
}
