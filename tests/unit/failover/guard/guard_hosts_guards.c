/* guard_hosts_guards.c - what a probe does for each guard of the simulated hosts. */
#include "guard_hosts_int.h"
#include "guard_invariants.h"

#include <stdio.h>

enum { NODES_MAX = HOSTS_MAX + HOSTS_SERVERS_MAX };

static hs_ix index_of(const struct hosts *w, int host, char letter, int number)
{
    struct hs_node_id id = hosts_id(letter, number);
    return hs_guard_find(w->hosts[host].guard, &id);
}

struct hs_guard_cover hosts_cover(const struct hosts *w, int guard, int server)
{
    struct hs_guard_cover cover;
    hs_guard_cover(w->hosts[guard].guard, index_of(w, guard, 'a', server), &cover);
    return cover;
}

static int64_t in_order(struct hosts *w, int host, int server, int direction)
{
    int64_t *last = &w->hosts[host].delivers_at[server][direction];
    int64_t at = w->now + hosts_delay(w);
    *last = at > *last ? at : *last;
    return *last - w->now;
}

struct item *hosts_tell(struct hosts *w, int host, int server, enum hs_guard_event_type type)
{
    struct item *it = hosts_push(w, TOLD, host, server, in_order(w, host, server, 0));
    it->event = (struct hs_guard_event){.type = type};
    return it;
}

static void command(struct hosts *w, int host, int server, const struct hs_guard_action *a)
{
    hosts_push(w, COMMAND, host, server, in_order(w, host, server, 1))->action = *a;
}

static void note(struct hosts *w, int host, const struct hs_guard_action *a)
{
    hosts_trace(w, "guard %d: note %d, hold %s, revoked %d", host, (int)a->note,
                hs_guard_hold_name(a->hold), a->evidence == HS_GUARD_BY_REVOCATION);
    if ((a->note != HS_GUARD_NOTE_DEAD && a->note != HS_GUARD_NOTE_TOLD) ||
        a->evidence != HS_GUARD_BY_REVOCATION)
        return;
    int server = hosts_number(&hs_guard_node(w->hosts[host].guard, a->master)->id);
    if (hosts_takes_writes(w, server))
        hosts_breach(w, "a guard relied on a revocation while the master was open", server);
}

static void perform(struct hosts *w, int host, const struct hs_guard_action *a)
{
    const struct hs_guard *g = w->hosts[host].guard;
    if (a->type == HS_GUARD_ACT_NOTE) {
        note(w, host, a);
        return;
    }
    int to = hosts_number(&hs_guard_node(g, a->node)->id);
    if (a->type == HS_GUARD_ACT_LEASE) {
        hs_guard_lease_request(g, a, &hosts_send(w, REQUEST, host, to)->request);
    } else if (a->type == HS_GUARD_ACT_ASK) {
        struct item *it = hosts_send(w, ASKED, host, to);
        it->question = (struct hs_guard_question){.verb = a->verb};
        hs_guard_question(g, a->master, a->replica, &it->question);
    } else if (a->type == HS_GUARD_ACT_ORDER && !w->hosts[host].is_connected[to]) {
        hosts_tell(w, host, to, HS_GUARD_EV_LATE);
    } else {
        command(w, host, to, a);
    }
}

void hosts_guard_step(struct hosts *w, int host, const struct hs_guard_event *e)
{
    static struct hs_guard_actions out;
    struct hs_guard *g = w->hosts[host].guard;
    hs_guard_step(g, e, hosts_clock(w, host), &out);
    if (e->type != HS_GUARD_EV_REQUEST)
        guard_check(g);
    hosts_wake(w, host, hs_guard_due(g));
    for (uint32_t i = 0; i < out.n; i++)
        perform(w, host, &out.v[i]);
}

void hosts_pause(struct hosts *w, int guard, int64_t ms)
{
    struct hs_guard_pause pause = {.number = (uint64_t)w->now, .left_ms = ms};
    hosts_guard_step(w, guard,
                     &(struct hs_guard_event){.type = HS_GUARD_EV_PAUSE, .pause = &pause});
}

void hosts_guard_asked(struct hosts *w, struct item *it)
{
    if (!w->hosts[it->host].has_guard)
        return;
    hosts_guard_step(w, it->host,
                     &(struct hs_guard_event){.type = HS_GUARD_EV_ASKED,
                                              .question = &it->question,
                                              .answer = &it->answer});
    struct item *back = hosts_send(w, TOLD, it->host, it->peer);
    back->event = (struct hs_guard_event){.type = HS_GUARD_EV_ANSWER, .verb = it->question.verb};
    back->question = it->question;
    back->answer = it->answer;
}

void hosts_guard_told(struct hosts *w, struct item *it)
{
    struct hs_guard_event *e = &it->event;
    bool is_answer = e->type == HS_GUARD_EV_ANSWER;
    e->node = index_of(w, it->host, is_answer ? 'f' : 'a', it->peer);
    e->info = &it->info;
    e->answer = &it->answer;
    if (is_answer)
        e->master = hs_guard_find(w->hosts[it->host].guard, &it->question.master);
    if (e->node != HS_NIL)
        hosts_guard_step(w, it->host, e);
}

/* A guard that reaches no server keeps its old view. */
static void look(struct hosts *w, int host)
{
    struct hs_topo *servers = w->views[0], *guards = w->views[1];
    servers->nodes_n = guards->nodes_n = 0;
    bool sees = hs_guard_nodes(w->hosts[host].guard) == 0;
    for (int i = 0; i < w->servers_n; i++) {
        const struct redis *s = &w->servers[i];
        struct hs_topo_node *n = &servers->nodes[servers->nodes_n++];
        bool is_owner = w->owners[s->shard] == i;
        n->id = hosts_id('a', i);
        snprintf(n->ip, sizeof(n->ip), "10.0.0.%d", s->host);
        n->port = (uint16_t)(7000 + i);
        n->slots_n = is_owner;
        n->master = is_owner ? HS_TOPO_NONE : (uint16_t)w->owners[s->shard];
        n->flags = is_owner ? HS_NODE_MASTER : HS_NODE_SLAVE;
        sees |= s->host != host && hosts_reach(w, host, s->host);
    }
    for (int i = 0; i < w->hosts_n; i++) {
        if (!w->hosts[i].is_member && i != host)
            continue;
        struct hs_topo_node *n = &guards->nodes[guards->nodes_n++];
        n->id = hosts_id('f', i);
        n->flags = (uint16_t)(HS_NODE_MASTER | (i == host ? HS_NODE_MYSELF : 0));
        n->master = HS_TOPO_NONE;
    }
    if (sees)
        hosts_guard_step(
            w, host,
            &(struct hs_guard_event){.type = HS_GUARD_EV_VIEW, .topo = servers, .guards = guards});
}

void hosts_guard_poll(struct hosts *w, int host)
{
    struct host *h = &w->hosts[host];
    look(w, host);
    for (int i = 0; i < w->servers_n; i++) {
        bool answers = w->servers[i].up && hosts_reach(w, host, w->servers[i].host) &&
                       (h->is_connected[i] || hosts_is_open(w, i));
        if (answers && !h->is_connected[i])
            hosts_tell(w, host, i, HS_GUARD_EV_STANDS);
        if (answers)
            command(w, host, i, &(struct hs_guard_action){.type = HS_GUARD_ACT_DATA});
        else
            hosts_push(w, TOLD, host, i, 999)->event =
                (struct hs_guard_event){.type = HS_GUARD_EV_QUIET};
        h->is_connected[i] |= answers;
    }
    for (int i = 0; i < w->hosts_n; i++) {
        struct hs_guard_event e = {.type = HS_GUARD_EV_ALIVE, .node = index_of(w, host, 'f', i)};
        if (!w->hosts[i].has_guard && (!hosts_reach(w, host, i) || w->hosts[i].drops_guards))
            e.type = HS_GUARD_EV_QUIET;
        if (i != host && e.node != HS_NIL)
            hosts_guard_step(w, host, &e);
    }
}

void hosts_guard_start(struct hosts *w, int host)
{
    struct host *h = &w->hosts[host];
    hs_free(h->guard);
    h->guard = hs_guard_init(hs_alloc(hs_guard_size(NODES_MAX)), NODES_MAX, &w->conf,
                             hosts_clock(w, host));
    hs_guard_seed(h->guard, hs_prng_next(&w->prng));
    memset(h->is_connected, 0, sizeof(h->is_connected));
    for (int i = 0; i < w->hosts_n && h->life > 1; i++) {
        struct hs_node_id id = hosts_id('f', i);
        if (w->hosts[i].has_guard && i != host)
            hs_guard_know(h->guard, &id);
    }
}
