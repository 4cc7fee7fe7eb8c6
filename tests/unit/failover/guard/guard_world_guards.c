/* guard_world_guards.c - the guards beside the simulated servers: what reaches them, and what
 * becomes of what they do. */
#include "guard_invariants.h"
#include "guard_world_int.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { RECONNECT_MS = 1000, POLL_MS = 1000, QUIET_MS = 990 };

static struct hs_node_id id_of(int node, bool is_guard)
{
    struct hs_node_id id;
    memset(id.hex, '0', HS_ID_LEN);
    id.hex[0] = is_guard ? 'f' : 'a';
    for (int at = HS_ID_LEN - 1; node > 0; node /= 10)
        id.hex[at--] = (char)('0' + node % 10);
    return id;
}

static int number_of(const struct hs_node_id *id)
{
    return atoi(
        (char[]){id->hex[HS_ID_LEN - 3], id->hex[HS_ID_LEN - 2], id->hex[HS_ID_LEN - 1], 0});
}

static hs_ix place_of(const struct world *w, int guard, int node, bool is_guard)
{
    struct hs_node_id id = id_of(node, is_guard);
    return hs_guard_find(w->guards[guard].g, &id);
}

hs_ix world_place(const struct world *w, int guard, int server)
{
    return place_of(w, guard, server, false);
}

bool world_is_in_view(const struct world *w, int guard, int replica)
{
    hs_ix ix = world_place(w, guard, replica);
    const struct hs_guard_node *n = ix != HS_NIL ? hs_guard_node(w->guards[guard].g, ix) : NULL;
    return n != NULL && n->kind == HS_GUARD_REPLICA &&
           n->master == world_place(w, guard, w->servers[replica].master);
}

static void add_guards(const struct world *w, int guard, struct hs_topo *t)
{
    for (int k = 0; k < w->guards_n; k++) {
        int i = (guard + k) % w->guards_n;
        struct hs_topo_node *to = &t->nodes[t->nodes_n++];
        to->id = id_of(i, true);
        to->flags = (uint16_t)(HS_NODE_MASTER | (i == guard ? HS_NODE_MYSELF : 0));
        to->master = HS_TOPO_NONE;
    }
}

/* Another cluster has other node IDs. A polled view has no times of bus traffic. */
static void add_servers(const struct world *w, int guard, struct hs_topo *t)
{
    int first = (int)t->nodes_n;
    for (int i = 0; i < w->servers_n; i++) {
        const struct server *s = &w->servers[i];
        struct hs_topo_node *to = &t->nodes[t->nodes_n++];
        bool failed = (!s->up && w->now - s->since > FAILED_MS) || s->is_failed;
        to->id = id_of(i, false);
        to->id.hex[0] = (char)('a' + w->guards[guard].cluster);
        strcpy(to->ip, WORLD_IP);
        to->port = (uint16_t)(FIRST_PORT + i);
        to->slots_n = s->has_slots ? 1 + s->more_slots : 0;
        to->config_epoch = 1 + (uint64_t)s->promoted;
        to->heard_to_ms = !w->monitors;
        to->master = s->master >= 0 && !w->strangers ? (uint16_t)(first + s->master) : HS_TOPO_NONE;
        to->flags = (uint16_t)((s->master >= 0 ? HS_NODE_SLAVE : HS_NODE_MASTER) |
                               (failed ? HS_NODE_FAIL : 0));
    }
}

void world_show(struct world *w, uint32_t within_ms)
{
    if (w->monitors && within_ms < POLL_MS)
        within_ms = POLL_MS;
    for (int i = 0; i < w->guards_n; i++)
        world_push(w, (struct occurrence){.what = VIEW, .guard = i},
                   1 + hs_prng_below(&w->prng, within_ms));
}

static void ask(struct world *w, int guard, const struct hs_guard_action *a)
{
    const struct hs_guard *g = w->guards[guard].g;
    struct occurrence o = {.what = QUESTION, .guard = guard};
    o.node = number_of(&hs_guard_node(g, a->node)->id);
    if (hs_guard_node(g, a->node)->kind != HS_GUARD_OTHER ||
        hs_guard_node(g, a->node)->id.hex[0] != 'f' || (int)hs_prng_below(&w->prng, 1000) < w->loss)
        return;
    o.question.verb = a->verb;
    hs_guard_question(g, a->master, a->replica, &o.question);
    world_push(w, o, world_delay(w));
}

static void trace(const struct world *w, int guard, const struct hs_guard_action *a)
{
    static const char *const acts[] = {"try",   "info", "data",  "ping", "ask",
                                       "order", "fail", "fence", "note"};
    static const char *const notes[] = {"dead",  "empty",     "agreed",   "told",    "replaced",
                                        "lost",  "held",      "back",     "pause",   "resume",
                                        "zones", "switching", "switched", "stranded"};
    const char *what = a->type == HS_GUARD_ACT_NOTE ? notes[a->note] : acts[a->type];
    fprintf(stderr, "%lld guard %d: %s node %d master %d replica %d verb %d hold %s guards %u\n",
            (long long)w->now, guard, what, (int)a->node, (int)a->master, (int)a->replica,
            (int)a->verb, hs_guard_hold_name(a->hold), a->guards_n);
}

static void too_late(struct world *w, int guard, const struct hs_guard_action *a)
{
    int replica = number_of(&hs_guard_node(w->guards[guard].g, a->node)->id);
    w->late--;
    world_hear(w, guard, replica, (struct hs_guard_event){.type = HS_GUARD_EV_LATE}, 0);
}

void world_step(struct world *w, int guard, struct hs_guard_event *e)
{
    static struct hs_guard_actions out;
    struct sentry *s = &w->guards[guard];
    hs_guard_step(s->g, e, (hs_mono){w->now}, &out);
    guard_check(s->g);
    s->stepped_at = w->now;
    int64_t due = hs_guard_due(s->g).ms;
    if (s->tick_at <= w->now || due < s->tick_at) {
        s->tick_at = due > w->now ? due : w->now + 1;
        world_push(w, (struct occurrence){.what = TICK, .guard = guard}, s->tick_at - w->now);
    }
    for (uint32_t i = 0; i < out.n; i++) {
        const struct hs_guard_action *a = &out.v[i];
        if (w->trace)
            trace(w, guard, a);
        w->warned += a->type == HS_GUARD_ACT_NOTE && a->note == HS_GUARD_NOTE_ZONES;
        w->died += a->type == HS_GUARD_ACT_NOTE && a->note == HS_GUARD_NOTE_DEAD;
        if (a->type == HS_GUARD_ACT_NOTE && a->note == HS_GUARD_NOTE_HELD) {
            w->held++;
            w->hold = a->hold;
            w->awaited = a->replica != HS_NIL ? a->replica : w->awaited;
        }
        w->stranded += a->type == HS_GUARD_ACT_NOTE && a->note == HS_GUARD_NOTE_STRANDED;
        w->fails += a->type == HS_GUARD_ACT_FAIL;
        if (a->type == HS_GUARD_ACT_FAIL && w->monitors)
            world_breach(w, "a guard outside the cluster sent FAIL", guard);
        if (a->type == HS_GUARD_ACT_ASK)
            ask(w, guard, a);
        else if (a->type == HS_GUARD_ACT_ORDER && w->late > 0)
            too_late(w, guard, a);
        else if (a->type != HS_GUARD_ACT_NOTE)
            world_push(w,
                       (struct occurrence){.what = ARRIVES,
                                           .guard = guard,
                                           .node = number_of(&hs_guard_node(s->g, a->node)->id),
                                           .action = a->type,
                                           .with_settings = a->with_settings,
                                           .with_listing = a->with_listing,
                                           .reconnect = a->reconnect},
                       world_delay(w));
    }
}

void world_question(struct world *w, struct occurrence *o)
{
    if (!world_guard_works(w, o->node) || !world_guard_works(w, o->guard))
        return;
    struct occurrence back = {.what = HEARD, .guard = o->guard, .node = o->node};
    struct hs_guard_event e = {
        .type = HS_GUARD_EV_ASKED, .question = &o->question, .answer = &back.answer};
    world_step(w, o->node, &e);
    back.event = (struct hs_guard_event){.type = HS_GUARD_EV_ANSWER, .verb = o->question.verb};
    back.question = o->question;
    world_push(w, back, world_delay(w));
}

void world_heard(struct world *w, struct occurrence *o)
{
    struct hs_guard_event e = o->event;
    bool is_guard = e.type == HS_GUARD_EV_ANSWER;
    e.node = place_of(w, o->guard, o->node, is_guard);
    e.info = &o->info;
    e.answer = &o->answer;
    if (is_guard)
        e.master = hs_guard_find(w->guards[o->guard].g, &o->question.master);
    if (e.node != HS_NIL)
        world_step(w, o->guard, &e);
}

void world_look(struct world *w, int guard)
{
    struct hs_topo *t = hs_topo_create((uint32_t)(w->servers_n + w->guards_n), 0, 0);
    struct hs_topo *own = w->monitors ? hs_topo_create((uint32_t)w->guards_n, 0, 0) : NULL;
    add_guards(w, guard, w->monitors ? own : t);
    add_servers(w, guard, t);
    struct hs_guard_event e = {.type = HS_GUARD_EV_VIEW, .topo = t, .guards = own};
    world_step(w, guard, &e);
    hs_topo_destroy(t);
    hs_topo_destroy(own);
}

static void poll(struct world *w, int guard, int server, enum hs_guard_action_type how)
{
    world_push(w,
               (struct occurrence){.what = ARRIVES,
                                   .guard = guard,
                                   .node = server,
                                   .action = how,
                                   .with_settings = how == HS_GUARD_ACT_DATA},
               1);
}

/* Once a second a guard asks all servers, and makes what connections it lacks. */
void world_reconnect(struct world *w, int guard)
{
    struct sentry *s = &w->guards[guard];
    for (int i = 0; i < w->servers_n; i++) {
        struct lane *l = &s->lanes[i];
        struct hs_guard_event e = {.type = HS_GUARD_EV_STANDS};
        bool is_quiet = w->servers[i].paused > w->now + 10000 && l->waits_since != 0 &&
                        w->now - l->waits_since >= QUIET_MS;
        if ((w->servers[i].unplugged || is_quiet) && l->asks) {
            e.type = HS_GUARD_EV_QUIET;
            world_hear(w, guard, i, e, 0);
        }
        if (l->asks && w->servers[i].rejects && !w->servers[i].unplugged) {
            l->asks = l->is_orphaned = false; /* the poll is reset; the idle connection stays */
            world_hear(w, guard, i, (struct hs_guard_event){.type = HS_GUARD_EV_LOST}, 0);
        }
        if (l->asks && !w->servers[i].unplugged) /* the settings are read every other second */
            poll(w, guard, i, w->now / POLL_MS % 2 == 0 ? HS_GUARD_ACT_DATA : HS_GUARD_ACT_INFO);
        if ((l->stands && l->asks) || w->servers[i].rejects || w->servers[i].unplugged)
            continue;
        if (!w->servers[i].up) {
            e.type = HS_GUARD_EV_TRIED;
            e.tried = w->servers[i].has_proxy ? HS_GUARD_CLOSED : HS_GUARD_REFUSED;
        } else if (l->is_orphaned) {
            l->stands = true;
        } else {
            *l = (struct lane){.stands = true, .asks = true};
            poll(w, guard, i, HS_GUARD_ACT_DATA);
        }
        world_hear(w, guard, i, e, world_delay(w));
    }
    for (int i = 0; i < w->guards_n; i++) {
        struct hs_guard_event e = {.type = HS_GUARD_EV_ALIVE, .node = place_of(w, guard, i, true)};
        if (i != guard && world_guard_works(w, i) && e.node != HS_NIL)
            world_step(w, guard, &e);
    }
    world_push(w, (struct occurrence){.what = CONNECT, .guard = guard}, RECONNECT_MS);
}

/* What it would have saved: whom it knew as guards. */
static uint32_t guards_known(const struct world *w, int guard)
{
    uint32_t known = 0;
    for (int i = 0; i < w->guards_n && w->guards[guard].g != NULL; i++) {
        hs_ix ix = place_of(w, guard, i, true);
        if (ix != HS_NIL && hs_guard_is_guard(w->guards[guard].g, ix))
            known |= 1u << i;
    }
    return known;
}

void world_start_guard(struct world *w, int guard)
{
    struct sentry *s = &w->guards[guard];
    size_t size = hs_guard_size(WORLD_NODES + WORLD_GUARDS);
    uint32_t known = guards_known(w, guard);
    struct hs_guard_elections elections = {0};
    struct hs_guard_damaged damaged = {0};
    if (s->g != NULL) {
        hs_guard_elections(s->g, &elections);
        hs_guard_damaged(s->g, &damaged);
    }
    for (uint32_t i = 0; i < elections.n; i++) {
        elections.v[i].blocked_ms -= w->now - s->stepped_at;
        elections.v[i].barred_ms -= w->now - s->stepped_at;
    }
    hs_free(s->g);
    *s = (struct sentry){.up = true, .g = hs_alloc(size)};
    hs_guard_init(s->g, WORLD_NODES + WORLD_GUARDS, &w->conf, (hs_mono){w->now});
    hs_guard_recall(s->g, &elections);
    hs_guard_recall_damage(s->g, &damaged);
    for (int i = 0; i < w->guards_n; i++) {
        struct hs_node_id id = id_of(i, true);
        if ((known & 1u << i) != 0)
            hs_guard_know(s->g, &id);
    }
    world_push(w, (struct occurrence){.what = VIEW, .guard = guard}, 0);
    world_push(w, (struct occurrence){.what = CONNECT, .guard = guard}, 1);
}
