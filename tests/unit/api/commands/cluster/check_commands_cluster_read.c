/* CLUSTER's views of the topology, byte for byte, in both protocols. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

#define ID(c) c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c
#define A ID("a")
#define B ID("b")
#define C ID("c")
#define D ID("d")
#define E ID("e")
#define BULK_ID(id) "$40\r\n" id "\r\n"
#define IP "$9\r\n127.0.0.1\r\n"

static const char nodes[] =
    A " 127.0.0.1:7000@17000 myself,master - 0 0 5 connected 1 300\n" B
      " 127.0.0.1:7001@17001 master - 0 5001 6 connected 100-199\n" C
      " 127.0.0.1:7002@17002 master - 0 5002 7 connected\n" D " 127.0.0.1:7003@17003 slave " B
      " 0 5003 6 connected\n" E " 127.0.0.1:7004@17004 handshake - 0 0 9 disconnected\n";

TEST(nodes_lists_every_node)
{
    char expected[1024];
    snprintf(expected, sizeof(expected), "$%zu\r\n%s\r\n", strlen(nodes), nodes);
    ck_reply("cluster nodes", expected);
}

TEST(nodes_is_verbatim_text_in_resp3)
{
    char expected[1024];
    snprintf(expected, sizeof(expected), "=%zu\r\ntxt:%s\r\n", strlen(nodes) + 4, nodes);
    fake_run("hello 3");
    ck_reply("cluster nodes", expected);
}

TEST(nodes_shows_flags_hostname_and_open_slots)
{
    fake.topo->nodes[0].hostname = "h.example";
    fake.topo->nodes[1].flags = HS_NODE_MASTER | HS_NODE_PFAIL;
    fake.topo->nodes[2].flags = HS_NODE_MASTER | HS_NODE_FAIL | HS_NODE_NOADDR;
    fake.topo->nodes[4].flags = 0;
    fake.topo->migrating[0] = (struct hs_topo_open){.slot = 300, .node = 1};
    fake.topo->importing[0] = (struct hs_topo_open){.slot = 150, .node = 1};
    fake.topo->migrating_n = fake.topo->importing_n = 1;
    const char *reply = fake_run("cluster nodes");
    ck_assert_ptr_nonnull(strstr(reply, "@17000,h.example myself,master - 0 0 5 connected 1 300 "
                                        "[150-<-" B "] [300->-" B "]\n"));
    ck_assert_ptr_nonnull(strstr(reply, " master,fail? - "));
    ck_assert_ptr_nonnull(strstr(reply, " master,fail,noaddr - "));
    ck_assert_ptr_nonnull(strstr(reply, " noflags - "));
}

TEST(replicas_are_lines_of_nodes)
{
    ck_reply("cluster replicas " B,
             "*1\r\n$127\r\n" D " 127.0.0.1:7003@17003 slave " B " 0 5003 6 connected\r\n");
    ck_reply("cluster slaves " A, "*0\r\n");
}

#define SLOTS_NODE(port, id, meta) "*4\r\n" IP ":" port "\r\n" BULK_ID(id) meta
#define SLOTS(meta) \
    "*3\r\n" \
    "*3\r\n:1\r\n:1\r\n" SLOTS_NODE("7000", A, meta) "*4\r\n:100\r\n:199\r\n" SLOTS_NODE("7001", \
                                                                                         B, meta) \
        SLOTS_NODE("7003", D, meta) "*3\r\n:300\r\n:300\r\n" SLOTS_NODE("7000", A, meta)

TEST(slots_lists_ranges_with_master_and_replicas)
{
    ck_reply("cluster slots", SLOTS("*0\r\n"));
    fake_run("hello 3");
    ck_reply("cluster slots", SLOTS("%0\r\n"));
}

TEST(slots_hides_replicas_that_failed_or_have_no_data)
{
    fake.topo->nodes[3].repl_offset = 0;
    ck_assert_ptr_null(strstr(fake_run("cluster slots"), D));
    fake.view.version++;
    fake.topo->nodes[3].repl_offset = 1;
    fake.topo->nodes[3].flags |= HS_NODE_FAIL;
    ck_assert_ptr_null(strstr(fake_run("cluster slots"), D));
}

/* c becomes a second replica of b, and stands before d as long as ids do. */
TEST(replicas_stand_in_the_order_of_ids_wherever_the_nodes_do)
{
    fake.topo->nodes[2].flags = HS_NODE_SLAVE;
    fake.topo->nodes[2].master = 1;
    fake.topo->nodes[2].repl_offset = 1;
    for (int swapped = 0; swapped < 2; swapped++) {
        const char *reply = fake_run("cluster slots");
        const char *c = strstr(reply, BULK_ID(C));
        const char *d = strstr(reply, BULK_ID(D));
        ck_assert(c != NULL && d != NULL);
        ck_assert(c < d);
        struct hs_topo_node n = fake.topo->nodes[2];
        fake.topo->nodes[2] = fake.topo->nodes[3];
        fake.topo->nodes[3] = n;
        fake.view.version++;
    }
}

TEST(shards_and_their_nodes_stand_in_the_order_of_ids_wherever_the_nodes_do)
{
    char *before = strdup(fake_run("cluster shards"));
    struct hs_topo_node n = fake.topo->nodes[2];
    fake.topo->nodes[2] = fake.topo->nodes[3];
    fake.topo->nodes[3] = n;
    fake.view.version++;
    ck_reply("cluster shards", before);
    free(before);
}

/* What a client would make of it is a connection to port 0. */
TEST(slots_names_no_node_without_an_address)
{
    struct hs_topo_node *b = &fake.topo->nodes[1], *d = &fake.topo->nodes[3];
    d->port = 0;
    ck_assert_ptr_null(strstr(fake_run("cluster slots"), D));
    d->port = 7003;
    b->ip[0] = '\0';
    fake.view.version++;
    const char *reply = fake_run("cluster slots");
    ck_assert_int_eq(strncmp(reply, "*2\r\n", 4), 0); /* a's two ranges */
    ck_assert_ptr_null(strstr(reply, B));
    snprintf(b->ip, sizeof(b->ip), "127.0.0.1");
    b->port = 0;
    fake.view.version++;
    ck_assert_ptr_null(strstr(fake_run("cluster slots"), ":0\r\n$"));
}

TEST(slots_names_this_node_before_it_knows_its_address)
{
    fake.topo->nodes[0].ip[0] = '\0';
    ck_assert_ptr_nonnull(strstr(fake_run("cluster slots"), "$0\r\n\r\n:7000\r\n" BULK_ID(A)));
}

TEST(slots_follows_the_preferred_endpoint)
{
    fake.topo->nodes[1].hostname = "h.example";
    fake.view.conf.endpoint_type = HS_ENDPOINT_HOSTNAME;
    const char *reply = fake_run("cluster slots");
    ck_assert_ptr_nonnull(
        strstr(reply, "*4\r\n$1\r\n?\r\n:7000\r\n" BULK_ID(A) "*2\r\n$2\r\nip\r\n" IP));
    ck_assert_ptr_nonnull(strstr(reply, "*4\r\n$9\r\nh.example\r\n:7001\r\n"));
    fake.view.version++;
    fake.view.conf.endpoint_type = HS_ENDPOINT_UNKNOWN;
    reply = fake_run("cluster slots");
    ck_assert_ptr_nonnull(
        strstr(reply, "*4\r\n$-1\r\n:7001\r\n" BULK_ID(B) "*4\r\n$2\r\nip\r\n" IP
                                                          "$8\r\nhostname\r\n$9\r\nh.example\r\n"));
}

#define PAIR(n, key, value) "$" n "\r\n" key "\r\n" value
#define SHARD_NODE(port, id, role, offset) \
    "*14\r\n" PAIR("2", "id", BULK_ID(id)) PAIR("4", "port", ":" port "\r\n") PAIR("2", "ip", IP) \
        PAIR("8", "endpoint", IP) PAIR("4", "role", role) \
            PAIR("18", "replication-offset", ":" offset "\r\n") \
                PAIR("6", "health", "$6\r\nonline\r\n")
#define MASTER "$6\r\nmaster\r\n"
#define REPLICA "$7\r\nreplica\r\n"

TEST(shards_groups_by_shard_id)
{
    ck_reply("cluster shards",
             "*3\r\n"
             "*4\r\n$5\r\nslots\r\n*4\r\n:1\r\n:1\r\n:300\r\n:300\r\n"
             "$5\r\nnodes\r\n*1\r\n" SHARD_NODE(
                 "7000", A, MASTER, "0") "*4\r\n$5\r\nslots\r\n*2\r\n:100\r\n:199\r\n"
                                         "$5\r\nnodes\r\n*2\r\n" SHARD_NODE("7001", B, MASTER, "0")
                                             SHARD_NODE("7003", D, REPLICA,
                                                        "55") "*4\r\n$5\r\nslots\r\n*0\r\n"
                                                              "$5\r\nnodes\r\n*1\r\n" SHARD_NODE(
                                                                  "7002", C, MASTER, "0"));
}

TEST(masters_without_shard_ids_are_a_shard_each)
{
    char *before = strdup(fake_run("cluster shards"));
    for (uint32_t i = 0; i < fake.topo->nodes_n; i++)
        memset(fake.topo->nodes[i].shard_id, 0, HS_ID_LEN);
    fake.view.version++;
    ck_reply("cluster shards", before);
    free(before);
}

TEST(a_replica_that_could_not_learn_its_shard_is_still_shown_in_it)
{
    char *before = strdup(fake_run("cluster shards"));
    memset(fake.topo->nodes[3].shard_id, 'z', HS_ID_LEN);
    fake.view.version++;
    ck_reply("cluster shards", before);
    free(before);
}

TEST(slots_are_shown_though_a_failed_master_stands_before_their_new_owner)
{
    fake.topo->nodes[2].flags = HS_NODE_MASTER; /* c took over from b, in b's shard */
    memcpy(fake.topo->nodes[2].shard_id, fake.topo->nodes[1].shard_id, HS_ID_LEN);
    fake.topo->nodes[1].flags |= HS_NODE_FAIL;
    for (uint32_t s = 100; s < 200; s++)
        fake.topo->owner[s] = 2;
    fake.topo->nodes[2].slots_n = 100;
    fake.topo->nodes[1].slots_n = 0;
    const char *shard = strstr(fake_run("cluster shards"), "slots\r\n*2\r\n:100\r\n:199\r\n");
    ck_assert_ptr_nonnull(shard);
    ck_assert_ptr_nonnull(strstr(shard, BULK_ID(B)));
}

TEST(shards_tells_health)
{
    fake.topo->nodes[1].flags |= HS_NODE_FAIL;
    fake.topo->nodes[1].repl_offset = 9;
    fake.topo->nodes[3].repl_offset = 0;
    const char *reply = fake_run("cluster shards");
    ck_assert_ptr_nonnull(strstr(reply, "$4\r\nfail\r\n"));
    ck_assert_ptr_nonnull(strstr(reply, "$7\r\nloading\r\n"));
    fake_run("hello 3");
    ck_assert_ptr_nonnull(strstr(fake_run("cluster shards"), "%2\r\n$5\r\nslots\r\n"));
}

TEST(info_has_the_stock_lines_in_order)
{
    static const char text[] =
        "cluster_state:ok\r\ncluster_slots_assigned:102\r\ncluster_slots_ok:102\r\n"
        "cluster_slots_pfail:0\r\ncluster_slots_fail:0\r\ncluster_known_nodes:5\r\n"
        "cluster_size:2\r\ncluster_current_epoch:9\r\ncluster_my_epoch:5\r\n"
        "cluster_stats_messages_ping_sent:3\r\ncluster_stats_messages_pong_sent:5\r\n"
        "cluster_stats_messages_sent:8\r\ncluster_stats_messages_meet_received:2\r\n"
        "cluster_stats_messages_received:2\r\ntotal_cluster_links_buffer_limit_exceeded:0\r\n";
    char expected[1024];
    snprintf(expected, sizeof(expected), "$%zu\r\n%s\r\n", strlen(text), text);
    ck_reply("cluster info", expected);
}

TEST(links_lists_both_directions)
{
    const char *reply = fake_run("cluster links");
    ck_assert_msg(strncmp(reply, "*4\r\n*12\r\n$9\r\ndirection\r\n$2\r\nto\r\n", 32) == 0, "%s",
                  reply);
    ck_assert_ptr_nonnull(
        strstr(reply, "$4\r\nfrom\r\n$4\r\nnode\r\n" BULK_ID(B) "$11\r\ncreate-time\r\n:2000\r\n"));
}

TEST(links_tell_what_waits_to_be_sent)
{
    fake.topo->nodes[1].link_from.ix = 7;
    fake.topo->nodes[1].link_from.gen = 3;
    const char *from = strstr(fake_run("cluster links"), "$4\r\nfrom\r\n");
    ck_assert_ptr_nonnull(from);
    ck_assert_ptr_nonnull(
        strstr(from, "$6\r\nevents\r\n$2\r\nrw\r\n$21\r\nsend-buffer-allocated\r\n:4321\r\n"
                     "$16\r\nsend-buffer-used\r\n:4321\r\n"));
    ck_assert_ptr_nonnull(strstr(fake.out.p, "$1\r\nr\r\n$21\r\nsend-buffer-allocated\r\n:0\r\n"));
}

TEST(own_ids)
{
    ck_reply("cluster myid", BULK_ID(A));
    ck_reply("cluster myshardid", BULK_ID(ID("0")));
}

TEST(a_view_is_formatted_once_per_version)
{
    fake_run("cluster nodes");
    fake.topo->nodes[1].port = 9999;
    ck_assert_ptr_null(strstr(fake_run("cluster nodes"), "9999"));
    fake.view.version++;
    ck_assert_ptr_nonnull(strstr(fake_run("cluster nodes"), "9999"));
}

TEST(help_names_every_subcommand)
{
    const char *reply = fake_run("cluster help");
    ck_assert_ptr_nonnull(
        strstr(reply, "+CLUSTER <subcommand> [<arg> [value] [opt] ...]. Subcommands are:\r\n"));
    ck_assert_ptr_nonnull(
        strstr(reply, "\r\n+BUMPEPOCH\r\n+    raises the config epoch of this node\r\n"));
    ck_assert_ptr_nonnull(strstr(reply, "\r\n+FORGET <node>\r\n+    removes a node\r\n"));
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
