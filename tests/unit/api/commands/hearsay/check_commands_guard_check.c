/* check_commands_guard_check.c - HEARSAY GUARD CHECK names the guards that could not agree, and
 * what would be gone with one host. PAUSE says whether it is heard. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

#include "hearsay/failover.h"

static struct hs_guard_io *guard_io;
static hs_mono now; /* to the guard it stands still, however slow this machine is */

/* Replicas d, e and f of masters a, b and c, on hosts by their last number. */
static void stand(const char *hosts)
{
    for (uint32_t i = 0; i < 6; i++) {
        struct hs_topo_node *n = &fake.topo->nodes[i + 1];
        fake_id(&n->id, (char)('a' + i));
        snprintf(n->ip, sizeof(n->ip), "10.0.0.%c", hosts[i]);
        n->port = (uint16_t)(6379 + i);
        n->flags = i < 3 ? HS_NODE_MASTER : HS_NODE_SLAVE;
        n->master = i < 3 ? HS_TOPO_NONE : (uint16_t)(i - 2);
        n->slots_n = i < 3;
        n->hostname = n->nodename = n->client_ipv4 = n->client_ipv6 = n->zone = "";
    }
    fake_id(&fake.topo->nodes[0].id, '1');
    fake.topo->nodes[0].slots_n = 0;
    fake.topo->nodes_n = 7;
}

static bool says(const char *line)
{
    return strstr(fake_run("hearsay guard check"), line) != NULL;
}

static void begin(void)
{
    fake_setup();
    guard_io = hs_guard_io_create(
        &(struct hs_guard_io_conf){.snapshot = fake.snapshot, .nodes_max = 8, .state_file = ""});
    ck_assert_ptr_nonnull(guard_io);
    now = hs_clock().mono;
    hs_failover.guard = guard_io;
    fake.view.conf.guard = HS_GUARD_YES;
    fake.view.published_ms = INT64_MAX / 2; /* the owner never looks stalled */
}

static void end(void)
{
    fake_teardown();
    hs_guard_io_destroy(guard_io);
}

TEST(servers_that_stand_well_are_one_good_line)
{
    stand("123231");
    ck_assert(says("\r\nok   no host has a whole shard, or half of the masters\r\n"));
    ck_assert(!says(" zone has"));
}

TEST(a_shard_on_one_host_is_named_with_it)
{
    stand("123131");
    ck_assert(says("\r\nok, but 10.0.0.1:6379 and all its replicas share host 10.0.0.1: "));
    ck_assert(says("\r\nok, but 10.0.0.3:6380 and") == false);
    ck_assert(!says("no host has"));
}

TEST(a_host_with_most_masters_is_named)
{
    stand("121232");
    ck_assert(says("\r\nok, but 2 of 3 masters share host 10.0.0.1: "));
    ck_assert(!says("no host has"));
}

TEST(zones_count_where_servers_name_them)
{
    stand("123456");
    for (uint32_t i = 1; i < 7; i++)
        fake.topo->nodes[i].zone = i == 2 || i == 5 ? "south" : "north";
    ck_assert(says("\r\nok   no host has"));
    ck_assert(says("\r\nok, but 10.0.0.2:6380 and all its replicas share zone south: "));
    ck_assert(says("\r\nok, but 2 of 3 masters share zone north: "));
}

TEST(of_a_cluster_on_one_host_nothing_is_said)
{
    stand("111111");
    ck_assert(says("\r\nok   guards are not paused\r\n"));
    ck_assert(says("\r\nok   guard-restart-grace is 0: a restart can cause a failover"));
    ck_assert(says("lose writes that no replica of the shard has confirmed"));
    ck_assert(!says("host"));
}

/* ---- other guards ---- */

static void step(struct hs_guard_event e)
{
    static struct hs_guard_actions out;
    struct hs_guard *g = (struct hs_guard *)hs_guard_io_begin(guard_io);
    hs_guard_step(g, &e, now, &out);
    hs_guard_io_end(guard_io);
}

static hs_ix find(char digit)
{
    struct hs_node_id id;
    fake_id(&id, digit);
    hs_ix node = hs_guard_find(hs_guard_io_begin(guard_io), &id);
    hs_guard_io_end(guard_io);
    return node;
}

static void hear(char digit, enum hs_guard_event_type type, bool is_hindered)
{
    struct hs_guard_answer a = {.acts = true, .guards = 3, .is_hindered = is_hindered};
    fake_id(&a.id, digit);
    step((struct hs_guard_event){
        .type = type, .node = find(digit), .verb = HS_GUARD_MEET, .master = HS_NIL, .answer = &a});
}

/* This node, and guards 2 and 3 at 10.0.0.2 and 10.0.0.3. */
static void meet(void)
{
    stand("123456");
    for (uint32_t i = 0; i < 3; i++) {
        struct hs_topo_node *n = &fake.topo->nodes[i];
        fake_id(&n->id, (char)('1' + i));
        n->slots_n = 0;
        n->flags = i == 0 ? HS_NODE_MYSELF | HS_NODE_MASTER : HS_NODE_MASTER;
        snprintf(n->ip, sizeof(n->ip), "10.0.0.%d", (int)i + 1);
        n->port = 7379;
    }
    fake.topo->nodes_n = 3;
    step((struct hs_guard_event){.type = HS_GUARD_EV_VIEW, .topo = fake.topo});
    hear('2', HS_GUARD_EV_ANSWER, false);
    hear('3', HS_GUARD_EV_ANSWER, false);
}

TEST(a_guard_that_could_not_agree_is_named)
{
    meet();
    ck_assert(says("\r\nok   the other guards answer and reach the servers\r\n"));
    hear('2', HS_GUARD_EV_ANSWER, true);
    ck_assert(says("\r\nok, but guard 10.0.0.2:7379 cannot reach or log in to "));
    ck_assert(!says("10.0.0.3"));
    hear('3', HS_GUARD_EV_LOST, false);
    ck_assert(says("\r\nBAD  guard 10.0.0.3:7379 does not answer. "));
    ck_assert(!says("the other guards answer"));
}

static void hear_grace(char digit, uint32_t ms)
{
    struct hs_guard_answer a = {.acts = true, .guards = 3, .restart_grace_ms = ms};
    fake_id(&a.id, digit);
    step((struct hs_guard_event){.type = HS_GUARD_EV_ANSWER,
                                 .node = find(digit),
                                 .verb = HS_GUARD_MEET,
                                 .master = HS_NIL,
                                 .answer = &a});
}

TEST(the_grace_in_force_is_that_of_a_quorum)
{
    meet();
    hear_grace('2', 9000);
    ck_assert(says("\r\nok   guard-restart-grace is 0: "));
    hear_grace('3', 8000);
    ck_assert(says("\r\nok   guard-restart-grace is 8000: "));
    hear('3', HS_GUARD_EV_LOST, false);
    ck_assert(says("\r\nok   guard-restart-grace is 9000: "));
}

TEST(a_guard_that_reaches_no_master_lists_itself_as_hindered)
{
    const struct hs_guard_info info = {.up_s = 60};
    stand("123456");
    step((struct hs_guard_event){.type = HS_GUARD_EV_VIEW, .topo = fake.topo});
    ck_assert_ptr_nonnull(strstr(fake_run("hearsay status"), "hindered"));
    for (const char *id = "ab"; *id != '\0'; id++)
        step((struct hs_guard_event){.type = HS_GUARD_EV_INFO, .node = find(*id), .info = &info});
    ck_assert_ptr_null(strstr(fake_run("hearsay status"), "hindered"));
}

/* Most still answer, so all else is well: only this tells whose clients wait. */
TEST(a_master_that_stands_still_is_named)
{
    static const char silent[] = "\r\nBAD  master 10.0.0.3:6381 does not answer this guard: ";
    const struct hs_guard_info info = {.up_s = 60};
    stand("123456");
    step((struct hs_guard_event){.type = HS_GUARD_EV_VIEW, .topo = fake.topo});
    ck_assert(says(silent));
    for (char id = 'a'; id <= 'f'; id++)
        step((struct hs_guard_event){.type = HS_GUARD_EV_INFO, .node = find(id), .info = &info});
    ck_assert(says("; 3 of 3 masters answer; "));
    ck_assert(!says("does not answer"));
    step((struct hs_guard_event){.type = HS_GUARD_EV_QUIET, .node = find('c')});
    ck_assert(says("; 2 of 3 masters answer; "));
    ck_assert(says("\r\nok   most masters answer\r\n"));
    ck_assert(says(silent));
}

TEST(a_master_that_could_not_be_replaced_is_named_with_the_reason)
{
    const struct hs_guard_info info = {
        .is_replica = true, .link_up = true, .offset = 100, .down_s = -1, .up_s = 60};
    stand("123456");
    fake.topo->nodes[6].flags |= HS_NODE_NOFAILOVER;
    step((struct hs_guard_event){.type = HS_GUARD_EV_VIEW, .topo = fake.topo});
    for (char id = 'a'; id <= 'f'; id++)
        step((struct hs_guard_event){
            .type = HS_GUARD_EV_INFO,
            .node = find(id),
            .info = id < 'd' ? &(struct hs_guard_info){.offset = 100, .up_s = 60} : &info});
    ck_assert(says("\r\nBAD  master 10.0.0.3:6381 could not be replaced now: "));
    ck_assert(!says("10.0.0.1:6379 could"));
    ck_assert(!says("10.0.0.2:6380 could"));
    fake.topo->nodes[6].flags &= (uint16_t)~HS_NODE_NOFAILOVER;
    step((struct hs_guard_event){.type = HS_GUARD_EV_VIEW, .topo = fake.topo});
    ck_assert(says("\r\nok   every shard has a replica that can be promoted\r\n"));
}

/* All servers answer the guard, so only the error counter shows it. */
TEST(a_master_that_refuses_clients_is_named_while_it_does)
{
    static const struct {
        int64_t downs, after_ms;
        bool refuses, has_refused;
    } rows[] = {
        {7, 0, false, false}, /* who knows when */
        {-1, 1000, false, false}, {9, 9000, true, false},   {9, 10000, false, true},
        {9, 20000, false, false}, {0, 10000, false, false}, /* it was restarted */
        {1, 10000, true, false},
    };
    stand("123456");
    step((struct hs_guard_event){.type = HS_GUARD_EV_VIEW, .topo = fake.topo});
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct hs_guard_info info = {.up_s = 60, .downs = rows[i].downs};
        now.ms += rows[i].after_ms;
        step((struct hs_guard_event){.type = HS_GUARD_EV_INFO, .node = find('b'), .info = &info});
        ck_assert_int_eq(says("\r\nBAD  master 10.0.0.2:6380 refuses clients: "), rows[i].refuses);
        ck_assert_int_eq(says("\r\nBAD  master 10.0.0.2:6380 answered clients with CLUSTERDOWN"),
                         rows[i].has_refused);
    }
    ck_assert(!says("10.0.0.1:6379 refuses"));
}

TEST(a_full_disk_is_told)
{
    stand("123456");
    ck_assert(!says("cannot save"));
    strcpy(fake.view.save_error, "write:\nNo space left on device");
    ck_assert(says("\r\nok, but this guard cannot save its state, "));
    ck_assert(says(": write: No space left on device\r\n"));
}

/* One alone that has not heard of it cannot act: the two that have do not agree. */
TEST(a_pause_that_the_others_do_not_hear_is_no_plain_ok)
{
    meet();
    ck_reply("hearsay guard pause 60", "+OK\r\n");
    hear('2', HS_GUARD_EV_LOST, false);
    hear('3', HS_GUARD_EV_ANSWER, false);
    ck_reply("hearsay guard pause 60", "+OK\r\n");
    hear('3', HS_GUARD_EV_LOST, false);
    for (int i = 0; i < 2; i++)
        ck_assert(strstr(fake_run(i == 0 ? "hearsay guard pause 60" : "hearsay guard resume"),
                         "+OK, but 2 of 3 guards do not answer this guard ") != NULL);
}

static void prepare(void)
{
    hs_commands_add(hs_failover_commands);
    hs_status_add_source(hs_failover_gather);
}

FIXTURE(.prepare = prepare, .setup = begin, .teardown = end);
