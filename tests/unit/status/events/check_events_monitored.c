/* Events about a monitored cluster, and the duration of a failover that a guard has seen. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hearsay/published.h"

#include "events_views.h"

static void make_monitored(struct hs_topo *t)
{
    t->is_monitored = true;
    t->nodes[0].flags = HS_NODE_MASTER;
    for (uint32_t i = 0; i < NODES; i++)
        t->nodes[i].heard_to_ms = t->nodes[i].heard_from_ms = t->nodes[i].link_from_ms = 0;
}

static void setup_monitored(void)
{
    setup();
    now.wall = hs_clock().wall; /* the journal stamps events with the real clock */
    old->taken_ms = new->taken_ms = now.wall.ms;
    make_monitored(old);
    make_monitored(new);
    watches_only = true;
}

TEST(what_only_a_member_observes_is_not_reported)
{
    old->nodes[5].flags = new->nodes[5].flags = HS_NODE_SLAVE;
    old->nodes[5].master = new->nodes[5].master = 0; /* not a replica of this node */
    new->nodes[1].link_to_ms = 0;
    refusal = (struct hs_tls_refusal){.ip = "10.0.0.2", .port = 17002, .times = 9};
    refusal.last_ms = now.mono.ms;
    look();
    ck_no_more();
    save_error = "full";
    look_again();
    ck_told(HS_EVENTS_SAVE_FAILS, "error=full failures=3");
}

/* F replaces B. Returns no_master_ms. */
static int64_t fail_over(void)
{
    struct hs_events_switch found;
    old->nodes[5].flags = HS_NODE_SLAVE;
    old->nodes[5].master = 1;
    for (uint32_t s = 4096; s < 8192; s++)
        new->owner[s] = 5;
    new->nodes[5].slots_n = 4096;
    new->nodes[1].slots_n = 0;
    look();
    ck_assert(hs_events_last_switch(w, &new->nodes[5].id, &found));
    return found.no_master_ms;
}

TEST(a_master_that_is_still_connected_handed_over)
{
    new->nodes[1].pong_received_ms = now.wall.ms - 900;
    ck_assert_int_eq(fail_over(), 0);
}

TEST(without_a_guard_the_outage_starts_at_the_first_unanswered_ping)
{
    new->nodes[1].flags |= HS_NODE_FAIL;
    new->nodes[1].pong_received_ms = now.wall.ms - 9000;
    new->nodes[1].ping_sent_ms = now.wall.ms - 3000;
    ck_assert_int_eq(fail_over(), 3000);
}

TEST(a_guards_first_sign_counts_even_if_the_servers_noticed_nothing)
{
    int64_t before_ms = hs_clock().wall.ms;
    hs_events_note_crash(w, &(struct hs_node_id){B}, 7);
    hs_events_note_crash(w, &(struct hs_node_id){C}, 500);
    int64_t noted_ms = events_last_crash(w, &(struct hs_node_id){B}).first_sign_ms + 7;
    ck_assert(before_ms <= noted_ms && noted_ms <= hs_clock().wall.ms);
    new->taken_ms = noted_ms + 50;
    ck_assert_int_eq(fail_over(), 57);
}

TEST(the_guard_that_promoted_gives_the_one_duration)
{
    hs_events_note_crash(w, &(struct hs_node_id){B}, 7);
    hs_events_note_replaced(w, &(struct hs_node_id){B}, 129);
    ck_assert_int_eq(fail_over(), 129);
    ck_assert_uint_eq(w->counters[EVENTS_no_master_ms], 129);
}

TEST(an_earlier_crash_does_not_make_a_switchover_an_outage, .loops = 2)
{
    hs_events_note_crash(w, &(struct hs_node_id){B}, 7);
    if (_i == 0)
        hs_events_note_alive(w, &(struct hs_node_id){B});
    else
        new->taken_ms = hs_clock().wall.ms + TIMEOUT_MS;
    ck_assert_int_eq(fail_over(), 0);
}

TEST(values_from_other_modules_are_escaped)
{
    const struct hs_log_field fields[] = {{"address", "a b=c"}, {"node", ""}};
    hs_events_tell_fields(w, HS_EVENTS_MONITOR_FOREIGN, fields, 2);
    ck_told(HS_EVENTS_MONITOR_FOREIGN, "address=a%20b%3Dc node=-");
}

/* ---- the thread, with both snapshots ---- */

static void keep_forever(void *p)
{
    (void)p;
}

static void stop(void *ctx)
{
    (void)ctx;
    hs_events_stop(w);
}

/* Publishes it, and runs the thread for one iteration. */
static void follow(struct hs_snapshot *s, struct hs_published *p, struct hs_topo *t)
{
    static uint64_t version;
    *p = (struct hs_published){.keepers = 9, .topo = t, .version = ++version};
    t->version = version;
    ck_assert(hs_snapshot_publish(s, p));
    w->announced = 0; /* so that stop() is called */
    w->next_ms = 0;
    w->stop = false;
    hs_events_run(w);
}

TEST(only_changes_of_a_known_monitored_cluster_are_events)
{
    static struct hs_published views[6];
    struct hs_topo *guards = masters(), *empty = hs_topo_create(1, 0, 0);
    empty->is_monitored = true;
    w->conf.snapshot = hs_snapshot_create(1, keep_forever);
    w->conf.monitored = hs_snapshot_create(1, keep_forever);
    w->conf.told = stop;
    follow(w->conf.snapshot, &views[0], guards);
    follow(w->conf.monitored, &views[1], empty);
    follow(w->conf.monitored, &views[2], old);
    guards->nodes[2].flags |= HS_NODE_FAIL;
    follow(w->conf.snapshot, &views[3], guards);
    follow(w->conf.monitored, &views[4], empty);
    ck_no_more();
    new->nodes[1].flags |= HS_NODE_PFAIL;
    follow(w->conf.monitored, &views[5], new);
    ck_told(HS_EVENTS_PFAIL, ABOUT_B " slots=4096 silent_ms=0 accusers=-");
    ck_no_more();
    hs_snapshot_destroy(w->conf.snapshot);
    hs_snapshot_destroy(w->conf.monitored);
    hs_topo_destroy(guards);
    hs_topo_destroy(empty);
}

static void prepare(void)
{
    hs_log_set_level(HS_LOG_NOTHING);
}

FIXTURE(.prepare = prepare, .setup = setup_monitored, .teardown = teardown);
