/* beat.c - the peers' timed work: MEET, gossip, connecting, and scheduled or flooded PINGs.
 *
 * SEEDS_MAX peers MEET the target. The target learns the other peers from their gossip.
 */
#include "bench.h"

enum {
    DIALS_PER_TICK = 64,
    LOOKS_PER_TICK = 128, /* links checked; thousands would delay the PONGs being timed */
    MEET_AGAIN_MS = 3000, /* in case the first MEET is lost */
    GOSSIP_EVERY_MS = 20,
    SEED_FLIGHT = 2, /* unanswered PINGs of a seed: a slow target is not flooded while it joins */
};

/* Each MEET uses a new connection, because a second MEET aborts some Redis versions. */
static void meet(struct worker *w, uint32_t peer)
{
    struct conn *c = w->out[peer];

    if (c != NULL && !w->b->formed[peer] &&
        w->now_ns - c->opened_at_ns > MEET_AGAIN_MS * 1000000ll) {
        conn_close(w, c, true);
        c = NULL;
    }
    if (c == NULL)
        c = conn_dial(w, peer);
    if (c == NULL || c->connecting || c->greeted)
        return;
    c->greeted = true;
    c->flight[(c->flight_head + c->flight_n++) % WINDOW_MAX] = w->now_ns;
    conn_send(w, c, w->b->formed[peer] ? HS_MSG_PING : HS_MSG_MEET, HS_NIL);
}

/* Sends consecutive gossip windows, which name all peers in few messages. */
static void spread(struct worker *w, struct conn *c)
{
    if (c->flight_n >= SEED_FLIGHT)
        return;
    c->flight[(c->flight_head + c->flight_n++) % WINDOW_MAX] = w->now_ns;
    conn_send(w, c, HS_MSG_PING, w->seed_window);
    w->seed_window = (w->seed_window + w->board->window_n) % w->board->n;
}

static void form(struct worker *w)
{
    bool gossip = !w->b->o->is_overlay && w->now_ns >= w->gossip_at_ns;
    uint32_t seeds_n = w->b->o->is_overlay ? 1 : SEEDS_MAX;

    if (gossip)
        w->gossip_at_ns = w->now_ns + GOSSIP_EVERY_MS * 1000000;
    for (uint32_t peer = 0; peer < seeds_n && peer < w->b->world.peers_n; peer++) {
        if (!owns(w, peer))
            continue;
        meet(w, peer);
        if (gossip && w->b->formed[peer] && w->out[peer] != NULL && w->out[peer]->greeted)
            spread(w, w->out[peer]);
    }
}

/* Opens missing links, including those that the target has closed. */
static void link_up(struct worker *w)
{
    uint32_t links = w->b->o->links, most = LOOKS_PER_TICK * w->dials_step;
    uint32_t looks = links < most ? links : most;

    for (uint32_t peer = links; peer < SEEDS_MAX && peer < w->b->world.peers_n; peer++)
        if (owns(w, peer) && w->out[peer] != NULL)
            conn_close(w, w->out[peer], false);
    for (uint32_t i = 0, dialed = 0; i < looks && dialed < DIALS_PER_TICK; i++) {
        uint32_t peer = w->connect_from;
        struct conn *c = w->out[peer];
        w->connect_from = (w->connect_from + 1) % links;
        if (!owns(w, peer) || atomic_load(&w->b->suspected[peer]) != ALIVE)
            continue;
        if (c == NULL) {
            c = conn_dial(w, peer);
            dialed++;
        }
        if (c != NULL && !c->connecting && (!c->greeted || !w->linked[peer]) && c->flight_n == 0) {
            c->greeted = true;
            (void)conn_ping(w, c, w->now_ns);
        }
    }
}

static bool is_beating(const struct worker *w)
{
    enum phase phase = (enum phase)atomic_load(&w->b->phase);

    return w->b->o->mode != MODE_FLOOD && (phase == PHASE_WARM || phase == PHASE_MEASURE);
}

static uint32_t owned_links(const struct worker *w)
{
    return w->dials_step == 0
               ? 0
               : (w->b->o->links + w->dials_step - 1 - w->dials_from) / w->dials_step;
}

/* The scheduled end of the given number of heartbeats. */
static int64_t beats_end_ns(const struct worker *w, uint64_t beats)
{
    const struct options *o = w->b->o;
    double interval_ns = o->is_overlay ? overlay_interval_ms(o) * 1e6 : o->node_timeout_ms * 5e5;

    return (int64_t)((double)beats * interval_ns / owned_links(w));
}

void beat_due(struct worker *w)
{
    uint32_t owned = owned_links(w);

    if (owned == 0 || !is_beating(w))
        return;
    if (w->beat_from_ns == 0)
        w->beat_from_ns = w->now_ns;
    for (; w->beat_from_ns + beats_end_ns(w, w->beats + 1) <= w->now_ns; w->beats++) {
        uint32_t peer = (uint32_t)(w->beats % owned) * w->dials_step + w->dials_from;
        struct conn *c = w->out[peer];
        int64_t planned_ns = w->beat_from_ns + beats_end_ns(w, w->beats + 1);
        bool is_sent = c != NULL && !c->connecting && conn_ping(w, c, planned_ns);
        if (is_sent && atomic_load(&w->b->phase) == PHASE_MEASURE)
            histogram_record(&w->lateness, (uint64_t)(w->now_ns - planned_ns));
        if (!is_sent && atomic_load(&w->b->suspected[peer]) == ALIVE)
            count_add(w, N_UNSENT, 1);
    }
}

int64_t beat_rest_ns(const struct worker *w, int64_t most_ns)
{
    if (w->beat_from_ns == 0 || !is_beating(w))
        return most_ns;
    int64_t rest_ns = w->beat_from_ns + beats_end_ns(w, w->beats + 1) - mono_ns();
    return rest_ns < 0 ? 0 : rest_ns < most_ns ? rest_ns : most_ns;
}

static void fill_windows(struct worker *w)
{
    for (uint32_t peer = 0; peer < w->b->o->links; peer++) {
        struct conn *c = w->out[peer];
        while (owns(w, peer) && c != NULL && !c->connecting && !c->closed &&
               c->flight_n < w->b->o->window)
            (void)conn_ping(w, c, w->now_ns);
    }
}

void beat_tick(struct worker *w)
{
    enum phase phase = (enum phase)atomic_load(&w->b->phase);

    if (w->now_ns >= w->second_at_ns) {
        w->second_at_ns = w->now_ns + 1000000000;
        board_refresh(w);
    }
    if (phase == PHASE_FORM)
        form(w);
    else if (phase < PHASE_STOP)
        link_up(w);
    if (w->b->o->mode == MODE_FLOOD && (phase == PHASE_WARM || phase == PHASE_MEASURE))
        fill_windows(w);
}
