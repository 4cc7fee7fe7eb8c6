/* guard_world.c - what happens in the simulated cluster, in its order. */
#include "guard_world_int.h"

#include <stdio.h>
#include <stdlib.h>

enum { KEYS = 1000 };

/* ---- the queue: a binary heap ---- */

void world_breach(struct world *w, const char *what, int node)
{
    if (w->broken[0] == '\0')
        snprintf(w->broken, sizeof(w->broken), "%s (node %d, at %lld ms)", what, node,
                 (long long)w->now);
}

static bool before(const struct occurrence *a, const struct occurrence *b)
{
    return a->at != b->at ? a->at < b->at : a->seq < b->seq;
}

void world_push(struct world *w, struct occurrence o, int64_t delay)
{
    if (w->heap_n == WORLD_EVENTS) {
        world_breach(w, "the world's queue is full", 0);
        return;
    }
    struct occurrence *kept = w->spare != NULL ? w->spare : malloc(sizeof(*kept));
    if (w->spare != NULL)
        w->spare = w->spare->next_spare;
    *kept = o;
    kept->at = w->now + delay;
    kept->seq = w->seq++;
    uint32_t i = w->heap_n++;
    for (; i > 0 && before(kept, w->heap[(i - 1) / 2]); i = (i - 1) / 2)
        w->heap[i] = w->heap[(i - 1) / 2];
    w->heap[i] = kept;
}

static struct occurrence *pop(struct world *w)
{
    struct occurrence *first = w->heap[0], *last = w->heap[--w->heap_n];
    uint32_t i = 0;
    for (;;) {
        uint32_t c = 2 * i + 1;
        if (c >= w->heap_n)
            break;
        if (c + 1 < w->heap_n && before(w->heap[c + 1], w->heap[c]))
            c++;
        if (!before(w->heap[c], last))
            break;
        w->heap[i] = w->heap[c];
        i = c;
    }
    w->heap[i] = last;
    return first;
}

int64_t world_delay(struct world *w)
{
    return w->delay_max > 0 ? hs_prng_below(&w->prng, (uint32_t)w->delay_max + 1) : 0;
}

void world_hear(struct world *w, int guard, int server, struct hs_guard_event e, int64_t after)
{
    world_push(w, (struct occurrence){.what = HEARD, .guard = guard, .node = server, .event = e},
               after);
}

static void happen(struct world *w, struct occurrence *o)
{
    struct sentry *s = &w->guards[o->guard];
    bool is_guards = o->what == TICK || o->what == HEARD || o->what == CONNECT || o->what == VIEW;
    if (is_guards && !s->up)
        return;
    int64_t until = s->paused > s->starved ? s->paused : s->starved;
    if (is_guards && w->now < until) { /* it is there when the process goes on */
        world_push(w, *o, until - w->now);
        return;
    }
    struct hs_guard_event e = {.type = HS_GUARD_EV_TICK};
    switch (o->what) {
    case TICK:
        if (w->now >= s->tick_at) /* or else an earlier one took its place */
            world_step(w, o->guard, &e);
        break;
    case HEARD:
        world_heard(w, o);
        break;
    case ARRIVES:
        world_arrives(w, o);
        break;
    case QUESTION:
        world_question(w, o);
        break;
    case CONNECT:
        world_reconnect(w, o->guard);
        break;
    case VIEW:
        world_look(w, o->guard);
        break;
    case ELECTED:
        world_elected(w, o->node);
        break;
    case START:
        if (!w->servers[o->node].up)
            world_start(w, o->node, o->with_data);
        break;
    case COPY:
        world_copy(w, o->node, o->run);
        break;
    case CHILD_EXITS:
        world_child_exits(w, o->node);
        break;
    case MISSED:
        world_missed(w, o->node, o->run);
    }
}

void world_run(struct world *w, int64_t ms)
{
    int64_t until = w->now + ms;
    while (w->heap_n > 0 && w->heap[0]->at <= until) {
        struct occurrence *o = pop(w);
        w->now = o->at;
        world_remember(w);
        happen(w, o);
        o->next_spare = w->spare;
        w->spare = o;
    }
    w->now = until;
    world_remember(w);
}

void world_init(struct world *w, uint64_t seed, int masters, int replicas, int guards)
{
    *w = (struct world){
        .now = 1000000, .candidate = -1, .emptied = -1, .guards_n = guards, .sync_delay_ms = 5000};
    hs_prng_seed(&w->prng, seed);
    w->trace = getenv("GUARD_TRACE") != NULL;
    w->heap = hs_reserve(WORLD_EVENTS * sizeof(*w->heap));
    w->servers_n = masters * (1 + replicas);
    w->conf = (struct hs_guard_conf){
        .acts = true,
        .block_ms = 60000,
        .failovers_max = 20,
        .node_timeout_ms = WORLD_TIMEOUT_MS,
    };
    for (int i = 0; i < w->servers_n; i++)
        w->servers[i] = (struct server){
            .up = true,
            .master = i < masters ? -1 : i % masters,
            .has_slots = i < masters,
            .synced = true,
            .run = 1 + ((uint64_t)i << 32),
            .copied = 1 + ((uint64_t)(i % masters) << 32),
            .keys = KEYS,
            .offset = 1000,
            .settings = {.knows_no_failover = true},
        };
    for (int i = 0; i < guards; i++)
        world_start_guard(w, i);
}

void world_fini(struct world *w)
{
    for (int i = 0; i < w->guards_n; i++)
        hs_free(w->guards[i].g);
    while (w->heap_n > 0)
        free(w->heap[--w->heap_n]);
    for (struct occurrence *o; (o = w->spare) != NULL; free(o))
        w->spare = o->next_spare;
    hs_free(w->heap);
}
