/* check_failover_health.c - from facts to a verdict: each fault, and what must not count as one. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "health/facts.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

/* Masters 0 to 2 with the replicas 3 to 5, watched by three guards. */
enum { MASTERS = 3, NODES = 6, ROOM = 64 };

static struct hs_topo *topo;
static struct hs_health_server servers[ROOM];
static struct hs_health_member members[3];
static struct hs_topo_node member_nodes[3];
static struct hs_health_guard guard;
static struct hs_monitor_status monitor;
static struct hs_health_facts facts;
static struct failover_facts roles;
static struct hs_health_node nodes[ROOM];
static struct hs_health_report report;

static void add_node(uint16_t master, uint16_t slots_n)
{
    uint32_t i = topo->nodes_n++;
    bool is_replica = master != HS_TOPO_NONE;
    struct hs_topo_node *n = &topo->nodes[i];
    *n = (struct hs_topo_node){.flags = is_replica ? HS_NODE_SLAVE : HS_NODE_MASTER,
                               .master = master,
                               .slots_n = slots_n,
                               .port = (uint16_t)(7000 + i),
                               .link_to_ms = 1,
                               .ip = "10.0.0.1",
                               .zone = ""};
    memset(n->id.hex, (int)('0' + i), HS_ID_LEN);
    servers[i] = (struct hs_health_server){
        .is_watched = true,
        .answers = true,
        .survivor = HS_TOPO_NONE,
        .cover.cover = HS_LEASE_COVER_NO_AGENT,
        .io.replication = {
            .is_known = true, .is_replica = is_replica, .link_up = is_replica, .offset = 100}};
}

static void setup(void)
{
    topo = hs_topo_create(ROOM, 0, 0);
    ck_assert_ptr_nonnull(topo);
    for (uint16_t i = 0; i < NODES; i++)
        add_node(i < MASTERS ? HS_TOPO_NONE : i - MASTERS, i == 0 ? 5462 : i < MASTERS ? 5461 : 0);
    topo->is_monitored = topo->ok = true;
    topo->slots_assigned = HS_SLOTS;
    for (int i = 0; i < 3; i++)
        members[i] = (struct hs_health_member){.node = &member_nodes[i],
                                               .is_self = i == 0,
                                               .is_guard = true,
                                               .peer = {.up = true, .acts = true, .guards_n = 3}};
    guard = (struct hs_health_guard){
        .mode = HS_GUARD_YES,
        .state = {.guards = 3, .guards_up = 3, .quorum = 2, .voters = 3, .voters_up = 3},
        .servers = servers,
        .members = members,
        .members_n = 3};
    monitor = (struct hs_monitor_status){.state = HS_MONITOR_FOLLOWING};
    facts = (struct hs_health_facts){.topo = topo, .monitor = &monitor};
    roles = (struct failover_facts){.guard = &guard};
}

static void teardown(void)
{
    hs_topo_destroy(topo);
}

/* The verdict, then the code and the evidence of the worst problem unless that is advice. */
static const char *assess(void)
{
    static char text[1024];
    const struct hs_health_problem *p = report.problems;
    struct hs_health_facts all = facts;
    failover_extend(&all, &roles);
    hs_health_assess(&all, nodes, &report);
    bool is_listed = report.problems_n > 0 && hs_health_severity(p->code) != HS_HEALTH_ADVICE;
    snprintf(text, sizeof(text), "%s; %s: %s", hs_health_verdict_name(report.verdict),
             is_listed ? hs_health_code_name(p->code) : "-", is_listed ? p->evidence : "");
    return text;
}

#define ck_says(words) ck_assert_msg(strstr(assess(), words) != NULL, "not in \"%s\"", assess())

TEST(codes_are_unique_and_in_the_order_of_their_severity)
{
    for (enum hs_health_code c = 1; c < HS_HEALTH_CODES; c++) {
        ck_assert_int_le(hs_health_severity(c - 1), hs_health_severity(c));
        for (enum hs_health_code other = 0; other < c; other++)
            ck_assert_str_ne(hs_health_code_name(c), hs_health_code_name(other));
    }
}

TEST(the_check_fails_for_one_hopeless_shard_or_if_none_is_protected)
{
    servers[0].hold = servers[1].hold = servers[2].hold = HS_GUARD_DIFFERS;
    ck_says("healthy; -");
    servers[0].hold = servers[1].hold = HS_GUARD_NO_USERS;
    ck_says("healthy; -");
    servers[2].hold = HS_GUARD_NO_DISK;
    ck_says("no-shard-protected");
    servers[2].hold = HS_GUARD_NO_ROUTE;
    ck_says("no-candidate");
}

TEST(a_silent_master_is_not_reported_as_exited)
{
    facts.crashes = &(struct hs_health_crash){topo->nodes[0].id, 0, HS_HEALTH_GIVEN_UP};
    facts.crashes_n = 1;
    ck_says("may still run");
    ck_assert_int_eq(nodes[0].state, HS_HEALTH_NODE_UNREACHABLE);
}

static const struct {
    struct hs_guard_io_server io;
    const char *evidence; /* NULL: the master works */
} refusals[] = {
    {{.error = "BUSY Redis is busy"}, "it answers \"BUSY Redis is busy\""},
    {{.health = {.refuses_writes = true, .has_disk_error = true}}, "its last save failed"},
    {{.health.has_disk_error = true}, NULL},
    {{.health.refuses_writes = true}, "paused clients"},
    {{.replication.is_loading = true}, "loading:1"},
    {{.health = {.memory = 11, .memory_max = 10}}, "OOM"},
    {{.health = {.memory = 10, .memory_max = 10}}, NULL},
    {{.health = {.memory = 11, .memory_max = 10, .evicts = true}}, NULL},
    {{.health = {.memory = 11, .memory_max = 10, .evicts = true}, .has_nothing_to_evict = true},
     "no key to evict"},
    {{.health = {.clients = 10, .clients_max = 10}}, "maxclients 10"},
    {{.health = {.clients = 6, .links = 4, .clients_max = 10}}, "maxclients 10"},
    {{.admission_error = "ERR max number of clients"}, "max number"},
    {{.health = {.clients = 9, .clients_max = 10}}, NULL},
    {{.answers_oom = true}, "OOM replies"},
    {{.refuses_connections = true}, "refused a new connection"},
    {{.failed_dials_n = 2}, NULL},
    {{.failed_dials_n = 3}, "the last 3 new connections"},
    {{.needs_replicas = true}, "NOREPLICAS"},
    {{.needs_replicas = true, .replication.good_replicas = 1}, NULL},
    {{.needs_replicas = true, .replication.good_replicas = 1, .settings.min_replicas = 2},
     "NOREPLICAS"},
};

TEST(a_master_that_gives_clients_errors_does_not_serve_its_slots, .loops = ROWS(refusals))
{
    servers[1].io = refusals[_i].io;
    servers[1].io.replication.is_known = true;
    if (refusals[_i].evidence == NULL) {
        ck_says("healthy; -");
        return;
    }
    ck_says("degraded; master-refuses: master 10.0.0.1:7001 refuses clients: ");
    ck_says(refusals[_i].evidence);
    ck_assert_int_eq(nodes[1].state, HS_HEALTH_NODE_REFUSING);
    ck_assert_uint_eq(report.slots_unavailable, 5461);
}

TEST(an_expired_lease_outweighs_a_master_that_answers)
{
    servers[0].cover = (struct hs_guard_cover){.cover = HS_LEASE_COVER_EXPIRED, .opens_in_ms = 1};
    ck_says("degraded; lease-expired");
    ck_assert_ptr_nonnull(failover_lease(&guard, topo, 0));
    servers[3].cover = servers[0].cover;
    servers[0].cover.opens_in_ms = 0;
    ck_says("degraded; lease-expired: replica");
    servers[3].cover.opens_in_ms = 0;
    ck_says("healthy; -");
}

TEST(silence_counts_unless_the_guard_may_not_ask)
{
    servers[0].answers = false;
    ck_says("degraded; master-down: master 10.0.0.1:7000 does not answer this guard");
    servers[1].answers = false;
    ck_says("down; cluster-down: only 1 of 3 masters");
    servers[0].io.link = servers[1].io.link = HS_GUARD_IO_LINK_NEEDS_TLS;
    ck_says("healthy; master-silent");
}

TEST(a_replica_counts_only_while_it_replicates)
{
    servers[3].io.replication.offset = 60;
    ck_says("healthy; -");
    ck_assert_int_eq(nodes[3].lag, 40);
    servers[3].io.replication.heard_s = 9; /* an idle master pings every ten seconds */
    ck_says("healthy; -");
    servers[0].hold = HS_GUARD_BEHIND;
    ck_says("degraded; replication-down: replica 10.0.0.1:7003 is behind");
    servers[3].io.replication.link_up = false;
    ck_says("master_link_status:down");
    ck_assert_uint_eq(report.bare_n, 1);
    topo->nodes[0].flags |= HS_NODE_PFAIL;
    ck_says("master-down");
    ck_assert_uint_eq(report.counts[HS_HEALTH_REPLICATION_DOWN], 0);
}

TEST(a_replica_that_applies_nothing_is_stalled)
{
    servers[3].io.replication.stuck_ms = 4999;
    ck_says("healthy; -");
    servers[3].io.replication.stuck_ms = 5000;
    ck_says("degraded; replication-down");
    ck_says("has applied nothing for 5 s");
}

TEST(the_master_speaks_for_a_replica_that_the_guard_cannot_read)
{
    servers[0].io.has_no_replicas = true;
    ck_says("healthy; -");
    servers[3].io.replication.is_known = false;
    ck_says("degraded; replication-down");
    ck_says("lists no connected replica");
    servers[0].io.has_no_replicas = false;
    ck_says("healthy; -");
}

TEST(a_slot_that_no_master_accepts_is_one_outage)
{
    topo->owner[866] = 0;
    for (int i = 0; i < MASTERS; i++)
        servers[i].io.dead_end = (struct hs_guard_io_dead_end){
            .slots_n = 1, .slot = 866, .target = topo->nodes[i == 0].id};
    ck_says("degraded; slot-unserved: master 10.0.0.1:7000 redirects slot 866 to 10.0.0.1:7001");
    ck_assert_uint_eq(report.counts[HS_HEALTH_SLOT_UNSERVED], 1);
    ck_assert_uint_eq(report.slots_unavailable, 1);
    servers[0].answers = false;
    ck_says("master-down");
    ck_assert_uint_eq(report.counts[HS_HEALTH_SLOT_UNSERVED], 0);
}

TEST(guards_that_cannot_act_do_not_make_the_cluster_unhealthy)
{
    members[1].peer.up = false;
    ck_says("healthy; -");
    members[2].peer.is_hindered = true;
    ck_says("healthy; guard-needed");
    guard.state.pause.left_ms = 1;
    ck_says("healthy; guards-paused");
}

static const struct {
    uint16_t flags;
    bool has_crashed, is_stale, is_linked;
    const char *state;
} states[] = {
    {HS_NODE_FAIL, true, true, false, "fail"},    {HS_NODE_PFAIL, true, true, false, "crashed"},
    {HS_NODE_PFAIL, false, true, false, "pfail"}, {0, false, true, false, "unknown"},
    {0, false, false, false, "unreachable"},      {0, false, false, true, "ok"},
};

TEST(a_node_is_ok_only_without_any_evidence_against_it, .loops = ROWS(states))
{
    const struct hs_health_crash crash = {.id = topo->nodes[1].id};
    facts.crashes = &crash;
    facts.crashes_n = states[_i].has_crashed;
    topo->nodes[1].flags |= states[_i].flags;
    topo->nodes[1].link_to_ms = states[_i].is_linked;
    monitor.age_ms = states[_i].is_stale ? 10001 : 10000;
    assess();
    ck_assert_str_eq(hs_health_state_name(nodes[1].state), states[_i].state);
    ck_assert_int_eq(report.verdict == HS_HEALTH_UNKNOWN, states[_i].is_stale);
}

TEST(a_member_does_not_wait_for_a_ping_once_both_links_have_closed)
{
    struct hs_topo_node *n = &topo->nodes[1];
    topo->is_monitored = false;
    facts = (struct hs_health_facts){.topo = topo};
    roles.guard = NULL;
    n->link_to_ms = 0;
    ck_says("healthy; -"); /* it has only been heard of */
    n->pong_received_ms = n->link_from_ms = 1;
    ck_says("healthy; -");
    n->link_from_ms = 0;
    ck_says("degraded; master-down: master 10.0.0.1:7001 has no working bus link");
    n->mesh = HS_TOPO_INDIRECT;
    ck_says("healthy; -");
}

TEST(each_role_judges_only_what_it_watches)
{
    struct hs_health_agent agent = {
        .servers = {{.port = 6379, .is_connected = true}}, .servers_n = 1, .guards_up = 3};
    topo->is_monitored = topo->ok = false;
    topo->nodes_n = MASTERS;
    topo->slots_assigned = topo->nodes[0].slots_n = topo->nodes[1].slots_n = 0;
    topo->nodes[2].slots_n = 0;
    facts = (struct hs_health_facts){.topo = topo, .expects_slots = true};
    roles.guard = NULL;
    ck_says("down; cluster-down: no slots are assigned");
    facts.expects_slots = false;
    ck_says("healthy; -");
    ck_assert_int_eq(report.scope, HS_HEALTH_MEMBERSHIP);
    topo->nodes[1].flags |= HS_NODE_FAIL;
    ck_says("degraded; node-down");
    roles.agent = &agent;
    ck_says("healthy; -");
    ck_assert_uint_eq(report.slots_unavailable, 0);
    agent.servers[0].silent_ms = 3000;
    ck_says("degraded; agent-server-unreachable: the local server on port 6379 has not answered");
    snprintf(agent.servers[0].error, sizeof(agent.servers[0].error), "BUSY with a script");
    ck_says("answers \"BUSY with a script\"");
    agent.servers[0].is_closed = true;
    ck_says("degraded; port-closed");
}

TEST(every_problem_is_counted_and_the_first_of_each_code_are_described)
{
    while (topo->nodes_n < ROOM) {
        add_node(0, 0);
        topo->nodes[topo->nodes_n - 1].flags |= HS_NODE_FAIL;
    }
    facts.focus = &topo->nodes[ROOM - 1];
    assess();
    ck_assert_uint_eq(report.counts[HS_HEALTH_NODE_DOWN], ROOM - NODES);
    ck_assert_ptr_eq(report.problems[HS_HEALTH_ALIKE_MAX].subject, facts.focus);
    ck_assert_int_ne(report.problems[HS_HEALTH_ALIKE_MAX + 1].code, HS_HEALTH_NODE_DOWN);
}

TEST(a_full_list_keeps_the_most_severe_problems)
{
    struct hs_health_agent agent = {.servers_n = HS_HEALTH_ALIKE_MAX};
    while (topo->nodes_n < ROOM) {
        uint32_t i = topo->nodes_n;
        add_node(i % 7 < 4 ? HS_TOPO_NONE : 0, i % 7 < 4);
        topo->nodes[i].flags |= i % 7 == 0 || i % 7 == 4 ? HS_NODE_FAIL : 0;
        servers[i].answers = i % 7 != 1;
        servers[i].is_empty = i % 7 == 2;
        servers[i].hold = i % 2 == 0 ? HS_GUARD_NO_REPLICA : HS_GUARD_AHEAD;
        servers[i].has_refused = true;
        servers[i].survivor = 3;
        servers[i].io.replication.link_up = false;
        snprintf(servers[i].io.error, sizeof(servers[i].io.error), "%s", i % 7 == 5 ? "BUSY" : "");
    }
    roles.agent = &agent;
    assess();
    ck_assert_uint_eq(report.problems_n, HS_HEALTH_PROBLEMS_MAX);
    ck_assert_uint_gt(report.counts[HS_HEALTH_GUARD_SETTING], 0);
    ck_assert_int_lt(report.problems[report.problems_n - 1].code, HS_HEALTH_GUARD_SETTING);
}

TEST(a_replica_whose_save_failed_is_named)
{
    bool is_named = false;
    servers[3].io.health.has_disk_error = true;
    ck_says("healthy; -");
    for (uint32_t i = 0; i < report.problems_n; i++)
        is_named |= strstr(report.problems[i].evidence, ":7003) the last save failed") != NULL;
    ck_assert(is_named);
}

FIXTURE(.setup = setup, .teardown = teardown);
