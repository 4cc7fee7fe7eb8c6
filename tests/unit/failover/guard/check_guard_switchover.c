/* check_guard_switchover.c - a master hands over to a replica in sync, or a hold says why not.
 *
 * Length: the cases share one scripted cluster.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_invariants.h"
#include "guard_world.h"
#include "hs_test.h"

/* A guard, three masters, and two replicas of the first one. */
enum { SELF, MASTER, SECOND, THIRD, REPLICA, OTHER, NODES };

static struct hs_guard *g;
static struct hs_topo *topo;
static struct hs_guard_conf conf;
static int64_t now;
static struct hs_guard_info says[NODES]; /* whenever they are asked */
static bool is_mute[NODES];
static int told;                    /* the last that was told to take over; or 0 */
static struct hs_guard_action over; /* how it ended; HS_GUARD_NOTE_DEAD: it has not */

static void step(struct hs_guard_event e)
{
    static struct hs_guard_actions out;
    bool asked[NODES] = {false};
    hs_guard_step(g, &e, (hs_mono){now}, &out);
    guard_check(g);
    for (uint32_t i = 0; i < out.n; i++) {
        const struct hs_guard_action *a = &out.v[i];
        if (a->type == HS_GUARD_ACT_INFO)
            asked[a->node] = true;
        if (a->type == HS_GUARD_ACT_SWITCH)
            told = (int)a->node;
        ck_assert_int_ne(a->type, HS_GUARD_ACT_ORDER);
        if (a->type == HS_GUARD_ACT_NOTE && a->note == HS_GUARD_NOTE_SWITCHED)
            over = *a;
    }
    for (hs_ix i = 0; i < NODES; i++)
        if (asked[i] && !is_mute[i])
            step((struct hs_guard_event){.type = HS_GUARD_EV_INFO, .node = i, .info = &says[i]});
}

static void pass(int64_t ms)
{
    for (int64_t end = now + ms; now < end;) {
        now += 5;
        step((struct hs_guard_event){.type = HS_GUARD_EV_TICK});
    }
}

static void look(void)
{
    step((struct hs_guard_event){.type = HS_GUARD_EV_VIEW, .topo = topo});
}

static void begin(void)
{
    now = 1000000;
    told = 0;
    over.note = HS_GUARD_NOTE_DEAD;
    conf = (struct hs_guard_conf){.acts = true, .node_timeout_ms = 15000, .failovers_max = 20};
    g = hs_guard_init(hs_alloc(hs_guard_size(NODES)), NODES, &conf, (hs_mono){now});
    topo = hs_topo_create(NODES, 0, 0);
    topo->nodes_n = NODES;
    for (uint16_t i = 0; i < NODES; i++) {
        struct hs_topo_node *n = &topo->nodes[i];
        bool is_replica = i >= REPLICA;
        memset(n->id.hex, 'a' + i, HS_ID_LEN);
        n->flags = is_replica ? HS_NODE_SLAVE : HS_NODE_MASTER;
        n->master = is_replica ? MASTER : HS_TOPO_NONE;
        n->slots_n = i == SELF || is_replica ? 0 : 100;
        strcpy(n->ip, "127.0.0.1");
        n->port = (uint16_t)(7000 + i);
        is_mute[i] = false;
        says[i] = (struct hs_guard_info){.is_replica = is_replica,
                                         .link_up = is_replica,
                                         .offset = 5000,
                                         .up_s = 1000,
                                         .down_s = -1,
                                         .keys = -1,
                                         .changes = -1};
    }
    topo->nodes[SELF].flags |= HS_NODE_MYSELF;
    look();
    for (hs_ix i = MASTER; i < NODES; i++)
        step((struct hs_guard_event){.type = HS_GUARD_EV_INFO, .node = i, .info = &says[i]});
    pass(5000);
}

static void finish(void)
{
    hs_topo_destroy(topo);
    hs_free(g);
}

static void order(void)
{
    step((struct hs_guard_event){.type = HS_GUARD_EV_SWITCH, .id = &topo->nodes[MASTER].id});
}

/* The master's process ends, and everything says so. */
static void die(void)
{
    is_mute[MASTER] = true;
    for (int r = REPLICA; r <= OTHER; r++)
        says[r] = (struct hs_guard_info){.is_replica = true, .was_synced = true, .offset = 5000};
    step((struct hs_guard_event){.type = HS_GUARD_EV_ENDED, .node = MASTER});
    for (int i = 0; i < 4; i++)
        step((struct hs_guard_event){.type = HS_GUARD_EV_TRIED,
                                     .node = MASTER,
                                     .bus = i % 2 != 0,
                                     .tried = HS_GUARD_REFUSED});
}

static void ck_over(enum hs_guard_hold why, const char *what)
{
    ck_assert_msg(over.note == HS_GUARD_NOTE_SWITCHED, "%s: it has not ended", what);
    ck_assert_msg(over.hold == why, "%s: %s instead of %s", what, hs_guard_hold_name(over.hold),
                  hs_guard_hold_name(why));
    ck_assert_uint_eq(over.master, MASTER);
}

TEST(a_second_switchover_does_not_replace_the_first)
{
    begin();
    order();
    pass(50);
    ck_assert(hs_guard_is_switching(g));
    step((struct hs_guard_event){.type = HS_GUARD_EV_SWITCH, .id = &topo->nodes[SELF].id});
    says[told].is_replica = false;
    pass(50);
    ck_over(HS_GUARD_FREE, "the first");
    ck_assert(!hs_guard_is_switching(g));
    finish();
}

TEST(the_replica_that_has_everything_is_told_and_seen_to_win)
{
    for (int behind = REPLICA; behind <= OTHER; behind++) {
        int best = REPLICA + OTHER - behind;
        begin();
        says[behind].offset = 4000;
        order();
        pass(50);
        ck_assert_int_eq(told, best);
        ck_assert_int_eq(over.note, HS_GUARD_NOTE_DEAD);
        says[best].is_replica = false;
        pass(50);
        ck_over(HS_GUARD_FREE, "won");
        ck_assert_int_eq((int)over.replica, best);
        ck_assert_int_le(over.after_ms, 100);
        finish();
    }
}

/* Both replicas are the same; all is said within what a person waits for. */
TEST(nobody_is_told_while_anything_is_missing)
{
    static const struct {
        const char *what;
        struct hs_guard_info info;
        bool is_mute, nofailover, observes, master_is_mute, is_failed;
        enum hs_guard_hold why;
    } rows[] = {
        {.what = "link down",
         .info = {.offset = 5000, .was_synced = true},
         .why = HS_GUARD_LINK_DOWN},
        {.what = "copying",
         .info = {.was_synced = true, .is_syncing = true},
         .why = HS_GUARD_SYNCING},
        {.what = "behind", .info = {.link_up = true, .offset = 4999}, .why = HS_GUARD_BEHIND},
        {.what = "stopped", .is_mute = true, .why = HS_GUARD_NO_ANSWER},
        {.what = "may not", .nofailover = true, .why = HS_GUARD_NO_FAILOVER},
        {.what = "observer", .observes = true, .why = HS_GUARD_OBSERVES},
        {.what = "silent master", .master_is_mute = true, .why = HS_GUARD_SILENT},
        {.what = "failed master", .is_failed = true, .why = HS_GUARD_SERVERS},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        begin();
        for (int r = REPLICA; r <= OTHER; r++) {
            if (rows[i].info.was_synced || rows[i].info.link_up) {
                says[r] = rows[i].info;
                says[r].is_replica = true;
            }
            is_mute[r] = rows[i].is_mute;
            topo->nodes[r].flags |= rows[i].nofailover ? HS_NODE_NOFAILOVER : 0;
        }
        topo->nodes[MASTER].flags |= rows[i].is_failed ? HS_NODE_FAIL : 0;
        is_mute[MASTER] = rows[i].master_is_mute;
        conf.acts = !rows[i].observes;
        step((struct hs_guard_event){.type = HS_GUARD_EV_CONF, .conf = &conf});
        look();
        order();
        pass(3100);
        ck_over(rows[i].why, rows[i].what);
        ck_assert_int_eq(told, 0);
        finish();
    }
}

TEST(a_replica_that_catches_up_is_waited_for)
{
    begin();
    says[REPLICA].offset = says[OTHER].offset = 4000;
    order();
    pass(1000);
    ck_assert_int_eq(told, 0);
    says[OTHER].offset = 5001;
    pass(50);
    ck_assert_int_eq(told, OTHER);
    finish();
}

/* In an upgrade masters hand over as soon as their replicas were restarted. */
TEST(a_replica_that_was_just_restarted_is_waited_for)
{
    begin();
    for (hs_ix r = REPLICA; r <= OTHER; r++) {
        is_mute[r] = true;
        step((struct hs_guard_event){.type = HS_GUARD_EV_LOST, .node = r});
    }
    order();
    pass(1000);
    ck_assert_int_eq(over.note, HS_GUARD_NOTE_DEAD);
    is_mute[OTHER] = says[OTHER].link_up = false;
    says[OTHER].is_syncing = true;
    pass(1000);
    ck_assert_int_eq(over.note, HS_GUARD_NOTE_DEAD);
    says[OTHER].is_syncing = false;
    says[OTHER].link_up = true;
    pass(50);
    ck_assert_int_eq(told, OTHER);
    finish();
}

/* The master's host may be about to go, with all that stands on it. */
TEST(a_replica_on_the_masters_host_comes_last)
{
    for (int near = REPLICA; near <= OTHER; near++) {
        int far = REPLICA + OTHER - near;
        for (int is_behind = 0; is_behind < 2; is_behind++) {
            begin();
            strcpy(topo->nodes[far].ip, "127.0.0.2");
            look();
            says[near].offset = 6000;
            says[far].offset = is_behind ? 4000 : 5000;
            order();
            pass(300);
            ck_assert_int_eq(told, is_behind ? 0 : far);
            pass(300);
            ck_assert_int_eq(told, is_behind ? near : far);
            finish();
        }
    }
}

TEST(a_stopped_replica_does_not_keep_the_other_one)
{
    begin();
    is_mute[REPLICA] = true;
    order();
    pass(500);
    ck_assert_int_eq(told, 0); /* it may only be slow */
    step((struct hs_guard_event){.type = HS_GUARD_EV_QUIET, .node = REPLICA});
    pass(50);
    ck_assert_int_eq(told, OTHER);
    finish();
}

/* Voters hear from each replica by itself whom it follows now. Before that they refuse, and the
 * master's writers would have waited for nothing. */
TEST(a_shard_is_left_alone_until_voters_know_who_follows_whom)
{
    begin();
    says[REPLICA].is_replica = false;
    topo->nodes[REPLICA].master = HS_TOPO_NONE;
    topo->nodes[REPLICA].flags = HS_NODE_MASTER;
    topo->nodes[REPLICA].slots_n = 100;
    topo->nodes[MASTER].slots_n = 0;
    topo->nodes[OTHER].master = REPLICA;
    look();
    for (int ms = 0; ms <= 8000; ms += 8000) {
        told = 0;
        pass(ms);
        step((struct hs_guard_event){.type = HS_GUARD_EV_SWITCH, .id = &topo->nodes[REPLICA].id});
        pass(50);
        ck_assert_int_eq(told, ms == 0 ? 0 : OTHER);
        ck_assert_int_eq(over.hold, HS_GUARD_TOO_NEW);
    }
    finish();
}

TEST(an_order_that_leads_to_nothing_ends_with_the_reason)
{
    begin();
    order();
    pass(50);
    step((struct hs_guard_event){.type = HS_GUARD_EV_REFUSED, .node = OTHER}); /* not the one */
    ck_assert_int_eq(over.note, HS_GUARD_NOTE_DEAD);
    step((struct hs_guard_event){.type = HS_GUARD_EV_REFUSED, .node = (hs_ix)told});
    ck_over(HS_GUARD_NOT_TAKEN, "refused");
    finish();

    begin();
    order();
    pass(5500);
    ck_assert_int_eq(over.note, HS_GUARD_NOTE_DEAD);
    pass(1000);
    ck_over(HS_GUARD_TIMEOUT, "nothing happens");
    finish();

    begin();
    order();
    pass(50);
    die();
    pass(50);
    ck_over(HS_GUARD_DEAD, "the master dies");
    finish();

    begin();
    order();
    pass(50);
    int second = REPLICA + OTHER - told;
    topo->nodes[second].master = HS_TOPO_NONE;
    topo->nodes[second].flags = HS_NODE_MASTER;
    topo->nodes[second].slots_n = 100;
    topo->nodes[MASTER].slots_n = 0;
    topo->nodes[told].master = (uint16_t)second;
    look();
    ck_over(HS_GUARD_REPLACED, "another was faster");
    finish();
}

TEST(a_longer_manual_failover_timeout_is_waited_out)
{
    static const int nodes[] = {MASTER, REPLICA};
    for (int i = 0; i < 2; i++) {
        begin();
        says[nodes[i]].has_settings = true;
        says[nodes[i]].settings.manual_failover_ms = 20000;
        order();
        pass(20500);
        ck_assert_int_eq(over.note, HS_GUARD_NOTE_DEAD);
        pass(1000);
        ck_over(HS_GUARD_TIMEOUT, "no votes");
        finish();
    }
}

/* Guards ask each other and tell the replica as if there were no switchover. */
TEST(a_master_that_dies_in_the_middle_is_replaced_as_ever)
{
    static struct world w;
    static struct hs_guard_actions out;
    for (int ms = 0; ms <= 100; ms += 5) {
        world_init(&w, (uint64_t)ms, 3, 1, 3);
        world_run(&w, 5000);
        struct hs_guard_node master = *hs_guard_node(w.guards[0].g, 3);
        struct hs_guard_event e = {.type = HS_GUARD_EV_SWITCH, .id = &master.id};
        ck_assert_int_eq(master.kind, HS_GUARD_MASTER);
        for (int i = 0; i < 3; i++) /* three operators */
            hs_guard_step(w.guards[i].g, &e, (hs_mono){w.now}, &out);
        world_run(&w, ms);
        world_kill(&w, 0);
        world_run(&w, 1000);
        ck_assert_str_eq(w.broken, "");
        ck_assert_msg(w.replaced == 1, "it died after %d ms", ms);
        ck_assert_int_lt(w.slowest, 300);
        world_fini(&w);
    }
}

TEST(only_the_replica_that_the_operator_chose_is_told)
{
    for (int chosen = REPLICA; chosen <= OTHER; chosen++) {
        for (int is_behind = 0; is_behind < 2; is_behind++) {
            begin();
            says[chosen].offset = is_behind ? 4000 : 5000;
            step((struct hs_guard_event){.type = HS_GUARD_EV_SWITCH,
                                         .id = &topo->nodes[MASTER].id,
                                         .replica = &topo->nodes[chosen].id});
            pass(3100);
            ck_assert_int_eq(told, is_behind ? 0 : chosen);
            if (is_behind)
                ck_over(HS_GUARD_BEHIND, "behind");
            finish();
        }
    }
}
