/* CONFIG SET and REWRITE: what a new configuration changes, and that the newest is written. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "owner_world.h"

TEST(silent_links_are_probed_after_two_node_timeouts_in_whole_seconds)
{
    static const struct {
        uint32_t timeout_ms, keepalive_s;
    } CASES[] = {{1, 1}, {500, 1}, {501, 2}, {15000, 30}, {INT32_MAX, 4294968}};
    static struct hs_conf conf;

    hs_conf_defaults(&conf);
    for (uint32_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        conf.node_timeout_ms = CASES[i].timeout_ms;
        hs_owner_net_tune(&conf, &net_tune);
        ck_assert_uint_eq(net_tune.link_keepalive_s, CASES[i].keepalive_s);
    }
}

TEST(a_new_configuration_reaches_the_reactors_and_the_view)
{
    static struct hs_conf conf;
    begin(NULL);
    hs_conf_defaults(&conf);
    conf.node_timeout_ms = 7000;
    conf.maxclients = 5;
    conf.timeout_s = 6;
    conf.tcp_keepalive_s = 8;
    conf.link_sendbuf_limit = 9;
    struct hs_request req = {.kind = HS_REQ_CONF, .conn = {1, 1}, .conf = &conf};
    struct hs_in in = {.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = &req};
    give(&in);
    ck_assert_int_eq(get().kind, HS_OUT_REPLY);
    ck_assert_int_eq(req.err, HS_CMD_OK);
    const struct hs_published *p = hs_snapshot_begin(snapshot, 0);
    ck_assert_uint_eq(p->conf.maxclients, 5);
    ck_assert_str_eq(p->save_error, "write: no room");
    ck_assert_uint_eq(p->conf_n, 1);
    hs_snapshot_end(snapshot, 0);
    conf.maxclients = 50; /* made from the view before: it would undo the 5 */
    give(&in);
    ck_assert_int_eq(get().kind, HS_OUT_REPLY);
    ck_assert_int_eq(req.err, HS_CMD_ERR_CONF_CHANGED);
    end();
    ck_assert_uint_eq(net_tune.dial_timeout_ms, 7000);
    ck_assert_uint_eq(net_tune.stall_timeout_ms, 7000);
    ck_assert_uint_eq(net_tune.clients_max, 5);
    ck_assert_uint_eq(net_tune.client_timeout_s, 6);
    ck_assert_uint_eq(net_tune.tcp_keepalive_s, 8);
    ck_assert_uint_eq(net_tune.link_keepalive_s, 14);
    ck_assert_uint_eq(net_tune.sendbuf_limit, 9);
    conf.node_timeout_ms = 1000;
    hs_owner_net_tune(&conf, &net_tune);
    ck_assert_uint_eq(net_tune.dial_timeout_ms, 1000);
    ck_assert_uint_eq(net_tune.stall_timeout_ms, 5000);
}

static void wait_ask(uint64_t n)
{
    WAIT_UNTIL(atomic_load(&asks_n) == n);
}

static void do_asked(void)
{
    asked_run(asked_ctx);
    atomic_fetch_add(&asked_n, 1);
    hs_wake_post(&owner_wake);
}

TEST(rewrites_are_the_stores_one_at_a_time)
{
    static struct hs_conf changed;
    char why[3][HS_WHY_MAX];
    struct hs_request reqs[3];
    begin(NULL);
    for (uint32_t i = 0; i < 3; i++) {
        reqs[i] = (struct hs_request){.kind = HS_REQ_REWRITE, .conn = {1, 1}, .why = why[i]};
        struct hs_in in = {.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = &reqs[i]};
        give(&in);
    }
    wait_ask(1);
    hs_conf_defaults(&changed);
    changed.maxclients = 5;
    struct hs_request set = {.kind = HS_REQ_CONF, .conn = {1, 1}, .conf = &changed};
    struct hs_in in = {.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = &set};
    give(&in); /* nobody waits for the store but who asked for it */
    ck_assert_ptr_eq(get().reply.request, &set);
    ck_assert_uint_eq(atomic_load(&asks_n), 1);
    do_asked();
    ck_assert_ptr_eq(get().reply.request, &reqs[0]);
    ck_assert_int_ne(reqs[0].number, 0);
    ck_assert_str_eq(why[0], "no room");
    wait_ask(2);
    hs_owner_stop(owner);
    ck_assert_ptr_eq(get().reply.request, &reqs[2]); /* a stop waits for the one that was begun */
    ck_assert_int_eq(reqs[2].err, HS_CMD_ERR_STOPPING);
    ck_assert_int_eq(get().kind, HS_OUT_STOP);
    struct hs_request late = {.kind = HS_REQ_COMMAND, .conn = {1, 1}};
    in.request.ptr = &late;
    give(&in);
    ck_assert_ptr_eq(get().reply.request, &late);
    ck_assert_int_eq(late.err, HS_CMD_ERR_STOPPING);
    do_asked();
    ck_assert_ptr_eq(get().reply.request, &reqs[1]);
    pthread_join(thread, NULL);
    ck_assert_uint_eq(atomic_load(&steps[HS_EV_COMMAND]), 1); /* the changed configuration's */
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
