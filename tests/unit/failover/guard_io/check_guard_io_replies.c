/* check_guard_io_replies.c - what a server's reply to INFO tells the guard. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_world.h"

TEST(a_server_that_gives_no_info_is_told_from_one_that_cannot_now, .loops = 5)
{
    static const struct {
        const char *reply;
        bool denied;
    } rows[] = {
        {"ERR unknown command 'INFO', with args beginning with: 'server' ", true},
        {"NOAUTH Authentication required", true},
        {"NOPERM this user has no permissions to run the 'info' command", true},
        {"DENIED Redis is running in protected mode", true},
        {"LOADING Redis is loading the dataset in memory", false},
    };
    char line[128], expected[HS_GUARD_IO_REFUSAL_LEN] = "", refusal[HS_GUARD_IO_REFUSAL_LEN];
    int listener = listen_on("127.0.0.1", 0);
    move(MASTER, "127.0.0.1", port_of(listener));
    int fd = next_connection(listener);
    hear(fd, "INFO");
    snprintf(line, sizeof(line), "-%s\r\n", rows[_i].reply);
    say(fd, EMPTY NO_CONFIG);
    say(fd, line);
    wait_told(rows[_i].denied ? HS_GUARD_EV_DENIED : HS_GUARD_EV_UNFIT);
    ck_assert(was_told(HS_GUARD_EV_DENIED) == rows[_i].denied);
    if (rows[_i].denied)
        snprintf(expected, sizeof(expected), "127.0.0.1:%u said: %s", port_of(listener),
                 _i == 0 ? "ERR unknown command" : rows[_i].reply); /* no echoed arguments */
    hs_guard_io_refusal(p, refusal, sizeof(refusal));
    ck_assert_str_eq(refusal, expected);
    close(fd);
    close(listener);
}

/* Or the other guards would call its master failed, which stops all shards. */
TEST(a_replica_whose_connection_ended_has_not_refused_an_order)
{
    look();
    hs_ix node = hs_guard_find(p->guard, &topo->nodes[MASTER].id);
    p->decided = hs_clock().mono.ms;
    guard_io_act(p, &(struct hs_guard_action){.type = HS_GUARD_ACT_ORDER, .node = node});
    ck_assert(was_told(HS_GUARD_EV_LATE));
    ck_assert(!was_told(HS_GUARD_EV_ORDERED));
    struct hs_guard_action note = {.type = HS_GUARD_ACT_NOTE, .note = HS_GUARD_NOTE_TOLD};
    note.master = note.replica = node;
    note.acts = true;
    guard_io_act(p, &note); /* as in the same step: nobody was told */
    ck_assert_uint_eq(atomic_load(&p->counters[HS_GUARD_IO_TOLD]), 0);
}

TEST(a_guard_that_refuses_us_is_a_guard_all_the_same, .loops = 5)
{
    static const struct {
        const char *reply;
        bool is_none;
    } rows[] = {
        {"-NOAUTH Authentication required.\r\n", false},
        {"-DENIED Running in protected mode\r\n", false},
        {"$16\r\nok  acts 1 0 0 -\r\n", false}, /* it does not know its own id yet */
        {"-ERR this node is no guard: start it with 'guard yes'\r\n", true},
        {"-ERR unknown command 'HEARSAY'\r\n", true},
    };
    int listener = listen_on("127.0.0.1", 0);
    move(GUARD, "127.0.0.1", port_of(listener));
    int fd = next_connection(listener);
    hear(fd, "PING");
    hs_ix guard = hs_guard_find(p->guard, &topo->nodes[GUARD].id);
    guard_io_ask_guard(
        p, &(struct hs_guard_action){.node = guard, .master = HS_NIL, .replica = HS_NIL});
    hear(fd, "meet");
    say(fd, "+PONG\r\n");
    wait_told(HS_GUARD_EV_ALIVE);
    p->events_n = 0;
    say(fd, rows[_i].reply);
    wait_told(rows[_i].is_none ? HS_GUARD_EV_NOGUARD : HS_GUARD_EV_ALIVE);
    ck_assert(was_told(HS_GUARD_EV_NOGUARD) == rows[_i].is_none);
    ck_assert(hs_guard_io_is_no_guard(p, &topo->nodes[GUARD].id) == rows[_i].is_none);
    close(fd);
    close(listener);
}

/* It would follow an order that has been given up since. */
TEST(a_replica_is_told_until_when_its_order_holds, .loops = 5)
{
    static const struct {
        const char *clock, *order, *reply, *refusal;
        int64_t after_ms;
    } rows[] = {
        {":1790000000000\r\n", "$13\r\n1790000000800\r\n", "+OK\r\n", NULL, 0},
        {":1790000000000\r\n", "$13\r\n1790000000800\r\n", "$4\r\nlate\r\n",
         "the replica stalled, and the command expired", 0},
        {":1790000000000\r\n", "$13\r\n1790000000800\r\n", "-ERR no\r\n", "ERR no", 0},
        /* Without the permission to run scripts, the order does not expire. */
        {"-NOPERM no 'eval'\r\n", "*2\r\n$7\r\nCLUSTER\r\n$8\r\nFAILOVER\r\n", "+OK\r\n", NULL, 0},
        {NULL, NULL, NULL, "the replica does not answer, so the command was not sent", 801},
    };
    int listener = listen_on("127.0.0.1", 0);
    move(MASTER, "127.0.0.1", port_of(listener));
    int fd = next_connection(listener);
    hear(fd, "MAY-I");
    say(fd, GREETING "-ERR syntax error\r\n");
    wait_told(HS_GUARD_EV_INFO);
    p->events_n = 0;
    guard_io_switch(p, hs_guard_find(p->guard, &topo->nodes[MASTER].id));
    hear(fd, "EVAL");
    pass(rows[_i].after_ms);
    if (rows[_i].clock != NULL) {
        say(fd, rows[_i].clock);
        hear(fd, rows[_i].order);
        say(fd, rows[_i].reply);
    }
    if (rows[_i].refusal != NULL) {
        while (!was_told(HS_GUARD_EV_REFUSED))
            guard_io_look_at_clock(p), turn();
        ck_assert_str_eq(p->switch_refusal, rows[_i].refusal);
    }
    for (int i = 0; i < 5; i++)
        turn();
    ck_assert(was_told(HS_GUARD_EV_REFUSED) == (rows[_i].refusal != NULL));
    close(fd);
    close(listener);
}

static struct hs_guard_settings read_users(const char *first, const char *second)
{
    char text[256];
    struct conn c = {.node = hs_guard_find(p->guard, &topo->nodes[MASTER].id)};
    struct hs_reply_reader reader;
    struct hs_reply reply;
    size_t room;
    int n = snprintf(text, sizeof(text), "*2\r\n$%zu\r\n%s\r\n$%zu\r\n%s\r\n", strlen(first), first,
                     strlen(second), second);
    hs_reply_init(&reader, sizeof(text));
    memcpy(hs_reply_room(&reader, &room), text, (size_t)n);
    hs_reply_add(&reader, (size_t)n);
    hs_reply_next(&reader, &reply);
    guard_io_users_reply(p, &c, &reply);
    hs_reply_fini(&reader);
    return p->lanes[c.node].status.settings;
}

TEST(users_are_compared_by_name_and_password, .loops = 5)
{
    static const struct {
        const char *first, *second;
        uint32_t n;
        bool is_same;
    } rows[] = {
        {"user b on sanitize-payload #2 ~* resetchannels +@all", "user a on #1 +get", 2, true},
        {"user a on #1 +get", "user b on #2 ~* -@all", 1, false},
        {"user a on #2 +get", "user b on #1 +get", 2, false},
        {"user a on #1 +get", "user b on nopass +get", 2, false},
        {"user a on #1 +get", "user b off #2 +get", 1, false},
        {"user a on #1 +get", "user b on #2 #3 +get", 3, false},
    };
    look();
    uint64_t users = read_users("user a on #1 ~* +get", "user b on #2 ~* &* +@all").users;
    struct hs_guard_settings other = read_users(rows[_i].first, rows[_i].second);
    ck_assert_uint_eq(other.users_n, rows[_i].n);
    ck_assert((other.users == users) == rows[_i].is_same);
}

/* A second later, that member reports its offset. Returns for how long it has been stuck. */
static int64_t report_offset(uint32_t member, int offset)
{
    char text[160];
    const char *role = member == MASTER ? "master" : "slave";
    struct conn c = {.node = hs_guard_find(p->guard, &topo->nodes[member].id)};
    int n =
        snprintf(text, sizeof(text), "role:%s\r\nmaster_link_status:up\r\n%s_repl_offset:%d\r\n",
                 role, role, offset);
    pass(1000);
    guard_io_reply(p, &c, &(struct hs_session_request){.kind = ASKED_INFO},
                   &(struct hs_reply){.type = HS_REPLY_BULK, .text = text, .n = (size_t)n});
    return p->servers[c.node].replication.stuck_ms;
}

TEST(a_replica_is_stuck_only_while_it_stands_still_behind_its_master)
{
    enum { REPLICA = GUARD };
    topo->nodes[REPLICA].flags = HS_NODE_SLAVE;
    topo->nodes[REPLICA].master = MASTER;
    look();
    report_offset(MASTER, 10);
    for (int i = 0; i < 3; i++)
        ck_assert_int_eq(report_offset(REPLICA, 10), 0);
    report_offset(MASTER, 99);
    ck_assert_int_eq(report_offset(REPLICA, 10), 0);
    ck_assert_int_eq(report_offset(REPLICA, 10), 1000);
    for (int offset = 11; offset < 14; offset++)
        ck_assert_int_eq(report_offset(REPLICA, offset), 0);
}

TEST(info_shows_whether_a_master_has_keys_to_evict_and_replicas, .loops = 4)
{
    static const char *const texts[] = {
        "# Server\r\nmaxmemory_policy:volatile-lru\r\n# Keyspace\r\ndb0:keys=2,expires=0\r\n",
        "# Server\r\nmaxmemory_policy:allkeys-lru\r\n# Keyspace\r\n",
        "# Server\r\nmaxmemory_policy:volatile-lru\r\n# Keyspace\r\ndb0:keys=2,expires=1\r\n",
        "slave0:ip=::1,port=1\r\n# Keyspace\r\ndb0:keys=2,expires=0\r\n",
    };
    look();
    struct conn c = {.node = hs_guard_find(p->guard, &topo->nodes[MASTER].id)};
    guard_io_reply(
        p, &c, &(struct hs_session_request){.kind = ASKED_INFO_ALL},
        &(struct hs_reply){.type = HS_REPLY_BULK, .text = texts[_i], .n = strlen(texts[_i])});
    ck_assert_int_eq(p->servers[c.node].has_nothing_to_evict, _i < 2);
    ck_assert_int_eq(p->servers[c.node].has_no_replicas, _i < 3);
}

FIXTURE(.setup = setup, .teardown = teardown);
