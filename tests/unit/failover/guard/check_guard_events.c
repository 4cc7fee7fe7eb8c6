/* check_guard_events.c - the invariants hold for any sequence of events, even one that no real
 * cluster would produce, and when a step has more to do than fits into its actions. */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_int.h"
#include "guard_invariants.h"
#include "hs_test.h"

#include <stdio.h>

enum { NODES = 12, GUARDS = 3, MASTERS = 4, STEPS = 3000, MANY = 900 };

static struct hs_prng prng;
static struct hs_guard *g;
static struct hs_guard_conf conf;
static struct hs_guard_actions out;
static int64_t now;
static int orders;

static uint32_t below(uint32_t n)
{
    return hs_prng_below(&prng, n);
}

static bool one_in(uint32_t n)
{
    return below(n) == 0;
}

static struct hs_node_id id_of(uint32_t i)
{
    char text[HS_ID_LEN + 1];
    struct hs_node_id id;
    snprintf(text, sizeof(text), "%040u", i);
    memcpy(id.hex, text, HS_ID_LEN);
    return id;
}

static void step(struct hs_guard_event e)
{
    hs_guard_step(g, &e, (hs_mono){now}, &out);
    guard_check(g);
    for (uint32_t i = 0; i < out.n; i++) {
        const struct hs_guard_action *a = &out.v[i];
        if (a->type != HS_GUARD_ACT_ORDER && a->type != HS_GUARD_ACT_FAIL)
            continue;
        orders++;
        ck_assert(a->type == HS_GUARD_ACT_ORDER || !g->is_monitoring);
        ck_assert(is_proven(&g->nodes[a->master]));
        if (a->type == HS_GUARD_ACT_FAIL)
            continue;
        ck_assert(conf.acts && !guard_is_paused(g));
        ck_assert_uint_eq(hs_guard_node(g, a->node)->master, a->master);
        ck_assert_uint_ge(guard_failover_votes(g), 2);
    }
}

/* Guards, then masters, then replicas. With `noise`, about one node in so many deviates. */
static void show(uint32_t nodes, uint32_t masters, bool monitors, uint32_t noise)
{
    struct hs_topo *t = hs_topo_create(nodes, 0, 0), *own = hs_topo_create(nodes, 0, 0);
    for (uint32_t i = 0; i < nodes; i++) {
        struct hs_topo_node *n = &t->nodes[t->nodes_n++];
        bool is_replica = i >= GUARDS + masters;
        uint32_t deviation = noise != 0 ? below(5 * noise) : UINT32_MAX;
        *n = (struct hs_topo_node){.id = id_of(deviation == 0 ? nodes + i : i),
                                   .ip = "10.0.0.1",
                                   .port = (uint16_t)(7000 + i),
                                   .master = is_replica && deviation != 1
                                                 ? (uint16_t)(GUARDS + i % masters)
                                                 : HS_TOPO_NONE,
                                   .slots_n = i >= GUARDS && is_replica == (deviation == 1),
                                   .flags = deviation == 2   ? HS_NODE_FAIL
                                            : deviation == 3 ? HS_NODE_NOFAILOVER
                                            : deviation == 4 ? HS_NODE_HANDSHAKE
                                                             : 0};
        if (i <= GUARDS)
            own->nodes[own->nodes_n++] = *n;
    }
    (monitors ? own : t)->nodes[0].flags |= HS_NODE_MYSELF;
    step((struct hs_guard_event){
        .type = HS_GUARD_EV_VIEW, .topo = t, .guards = monitors ? own : NULL});
    hs_topo_destroy(t);
    hs_topo_destroy(own);
}

static struct hs_guard_info any_info(hs_ix ix, uint64_t *run)
{
    bool is_replica = (hs_guard_node(g, ix)->kind == HS_GUARD_REPLICA) != one_in(40);
    *run += one_in(is_replica ? 200 : 30);
    return (struct hs_guard_info){
        .is_replica = is_replica,
        .link_up = one_in(6),
        .is_syncing = one_in(40),
        .was_synced = !one_in(40),
        .offset = one_in(4) ? 0 : 100 + is_replica,
        .heard_s = (int64_t)below(3) - 1,
        .up_s = 60,
        .run = one_in(50) ? 0 : *run,
        .down_s = one_in(20) ? -1 : 0,
        .keys = is_replica ? 5 : (int64_t)below(4) - 1,
        .changes = (int64_t)below(4) - 1,
        .downs = (int64_t)below(3) - 1,
        .restarts_a_vote = one_in(2),
        .master_ip = "10.0.0.1",
        .master_port = (uint16_t)(one_in(20) ? 7000 + below(2 * NODES) : 0),
        .history = below(4),
        .writes = one_in(20),
        .is_loading = one_in(10),
        .has_settings = one_in(2),
    };
}

static void any_event(uint64_t runs[], bool monitors)
{
    static const enum hs_guard_event_type common[] = {HS_GUARD_EV_INFO, HS_GUARD_EV_INFO,
                                                      HS_GUARD_EV_TRIED, HS_GUARD_EV_ANSWER};
    hs_ix ix = (hs_ix)below(hs_guard_nodes(g));
    struct hs_node_id id = id_of(below(NODES + 1));
    struct hs_guard_info info = any_info(ix, &runs[ix]);
    struct hs_guard_pause pause = {.left_ms = below(100)};
    struct hs_guard_question q = {
        .verb = below(HS_GUARD_VERBS), .asker = id_of(below(GUARDS + 1)), .master = id};
    struct hs_guard_answer a = {.word = one_in(8) ? below(HS_GUARD_WORDS) : HS_GUARD_WORD_OK};
    struct hs_guard_event e = {.type =
                                   one_in(8) ? below(HS_GUARD_EV_REFUSED + 1) : common[below(4)],
                               .node = ix,
                               .conf = &conf,
                               .info = &info,
                               .question = &q,
                               .answer = &a,
                               .pause = &pause,
                               .id = &id,
                               .verb = one_in(3) ? below(HS_GUARD_VERBS) : HS_GUARD_GRANT,
                               .master = g->failover.master,
                               .tried = below(4),
                               .bus = one_in(2),
                               .ok = one_in(2)};
    if (e.verb == HS_GUARD_GRANT && a.word == HS_GUARD_WORD_OK)
        a.word = HS_GUARD_WORD_AGREE;
    if (one_in(2))
        q.replica = id;
    if (e.type == HS_GUARD_EV_TRIED && !one_in(20)) { /* the first master is usually dead */
        e.node = monitors ? 0 : GUARDS;
        e.tried = HS_GUARD_REFUSED;
    }
    if (e.type == HS_GUARD_EV_INFO && ix == (monitors ? 0 : GUARDS) && !one_in(30))
        e.type = HS_GUARD_EV_TICK;
    if (e.type == HS_GUARD_EV_VIEW)
        show(NODES, MASTERS, monitors, one_in(3) ? 6 : 0);
    else if (hs_guard_node(g, e.node)->kind != HS_GUARD_NOBODY)
        step(e);
}

static void check_status(void)
{
    enum hs_guard_hold why;
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        struct hs_guard_forecast f = hs_guard_forecast(g, ix);
        hs_ix candidate = hs_guard_candidate(g, ix, &why);
        if ((f.replica == HS_NIL) != (candidate == HS_NIL) ||
            (candidate == HS_NIL) == (why == HS_GUARD_FREE) ||
            (hs_guard_refused_ms(g, ix) <= now && g->nodes[ix].report.downs < 0))
            ck_abort_msg("node %u: %s, %s", ix, hs_guard_reason(f.hold)->text,
                         hs_guard_reason(why)->text);
    }
}

static void start(uint32_t nodes_max)
{
    now = 1000000;
    g = hs_guard_init(hs_alloc(hs_guard_size(nodes_max)), nodes_max, &conf, (hs_mono){now});
}

TEST(no_sequence_of_events_breaks_an_invariant)
{
    for (uint32_t seed = 1; seed <= 200; seed++) {
        uint64_t runs[NODES + 2] = {0};
        hs_prng_seed(&prng, seed);
        conf = (struct hs_guard_conf){.acts = !one_in(8),
                                      .quorum = below(4),
                                      .silent_after_ms = below(2) * 50,
                                      .failovers_max = 1 + below(60),
                                      .node_timeout_ms = 20,
                                      .has_fence = one_in(2)};
        start(NODES + 2);
        show(NODES, MASTERS, seed % 2 == 0, 0);
        for (int i = 0; i < STEPS; i++) {
            now += one_in(1500) ? 700 : below(2 + seed % 8);
            any_event(runs, seed % 2 == 0);
            if (i % 10 == 0)
                check_status();
        }
        hs_free(g);
    }
    ck_assert_int_gt(orders, 0);
}

/* Half of 448 masters crash at once. Each is probed, and each survivor is pinged. */
TEST(work_that_does_not_fit_into_one_step_follows_in_the_next)
{
    enum { SHARDS = (MANY - GUARDS) / 2 };
    static bool is_asked[MANY];
    struct hs_node_id id = id_of(GUARDS + SHARDS - 1);
    conf = (struct hs_guard_conf){.acts = true, .failovers_max = 20, .node_timeout_ms = 15000};
    start(MANY);
    show(MANY, SHARDS, false, 0);
    step((struct hs_guard_event){.type = HS_GUARD_EV_SWITCH, .id = &id});
    for (hs_ix ix = GUARDS; ix < GUARDS + SHARDS / 2; ix++)
        step((struct hs_guard_event){.type = HS_GUARD_EV_ENDED, .node = ix});
    now += 400;
    for (int i = 0; i < 10; i++) {
        step((struct hs_guard_event){.type = HS_GUARD_EV_TICK});
        for (uint32_t k = 0; k < out.n; k++)
            if (out.v[k].type == HS_GUARD_ACT_TRY || out.v[k].type == HS_GUARD_ACT_PING)
                is_asked[out.v[k].node] = true;
    }
    for (hs_ix ix = GUARDS; ix < GUARDS + SHARDS; ix++)
        ck_assert_msg(is_asked[ix], "master %u", ix);
    hs_free(g);
}

TEST(guards_beyond_the_limit_are_ignored)
{
    struct hs_guard_answer a = {.word = HS_GUARD_WORD_OK};
    struct hs_guard_peer peers[HS_GUARDS_MAX];
    struct hs_topo *t = hs_topo_create(2 * HS_GUARDS_MAX, 0, 0);
    start(2 * HS_GUARDS_MAX);
    for (uint32_t i = 0; i < 2 * HS_GUARDS_MAX; i++) {
        t->nodes[t->nodes_n++] = (struct hs_topo_node){
            .id = id_of(i), .master = HS_TOPO_NONE, .flags = i == 0 ? HS_NODE_MYSELF : 0};
        hs_guard_know(g, &t->nodes[i].id);
    }
    step((struct hs_guard_event){.type = HS_GUARD_EV_VIEW, .topo = t});
    for (hs_ix ix = 1; ix < t->nodes_n; ix++)
        step((struct hs_guard_event){.type = HS_GUARD_EV_ANSWER, .node = ix, .answer = &a});
    ck_assert_uint_eq(hs_guard_peers(g, peers), HS_GUARDS_MAX);
    ck_assert_uint_eq(peers[HS_GUARDS_MAX - 1].node, HS_GUARDS_MAX);
    hs_topo_destroy(t);
    hs_free(g);
}
