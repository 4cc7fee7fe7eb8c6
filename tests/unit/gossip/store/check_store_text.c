/* The parser loads the nodes.conf of every stock server, and repairs harmless differences. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "nodesconf_text.h"

#include <glob.h>

TEST(what_every_stock_version_wrote_loads_and_survives_a_round_trip)
{
    static char text[65536];
    glob_t found;
    ck_assert_int_eq(glob(HS_SOURCE_DIR "/tests/golden/*-nodes.conf.*.txt", 0, NULL, &found), 0);
    ck_assert_uint_eq(found.gl_pathc, 20);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        size_t n = read_file(found.gl_pathv[i], text, sizeof(text));
        struct hs_topo *t = hs_nodesconf_parse(text, n, NOW_MS, &err);
        ck_assert_msg(t != NULL, "%s:%u: %s", found.gl_pathv[i], err.line, err.text);
        ck_assert_uint_ge(t->nodes_n, 3);
        ck_assert_uint_eq(t->current_epoch, 5);
        uint32_t covered = 0;
        for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
            covered += t->owner[slot] != HS_TOPO_NONE;
        ck_assert_uint_eq(covered, HS_SLOTS);
        assert_survives_a_round_trip(t);
        hs_topo_destroy(t);
    }
    globfree(&found);
}

/* "8" may have been 8, 81 or 812: whichever it was, no vote is given again. */
TEST(a_last_vote_without_its_end_is_taken_for_the_latest_that_can_be)
{
    struct hs_topo *t = must_parse(ME "vars currentEpoch 812 lastVoteEpoch 8");
    ck_assert_uint_eq(t->current_epoch, 812);
    ck_assert_uint_eq(t->last_vote_epoch, 812);
    ck_assert_uint_eq(t->nodes[0].slots_n, 100);
    ck_assert_str_eq(err.text, "the last newline is missing, and digits of the last vote may be: "
                               "this node will not vote up to epoch 812");
    assert_survives_a_round_trip(t);
    hs_topo_destroy(t);
}

TEST(every_field_lands_where_it_belongs)
{
    struct hs_topo *t = must_parse(
        ID_B " ::1:7001@17001 slave,fail?,nofailover " ID_A " 5 6 7 disconnected\n" ID_A
             " 10.0.0.1:7000@17000,h.example,client-ipv6=2001:db8::1,client-ipv4=1.2.3.4,"
             "tls-port=7100,nodename=nick,shard-id=" ID_D " myself,master - 0 3 12 connected 0 5-7 "
             "[5->-" ID_B "] [9-<-" ID_C "]\n"
             "\n"
             "vars currentEpoch 9 lastVoteEpoch 8 laterVersion x\n");
    ck_assert_uint_eq(t->nodes_n, 3);
    const struct hs_topo_node *me = &t->nodes[0];
    ck_assert_mem_eq(me->id.hex, ID_A, HS_ID_LEN);
    ck_assert_str_eq(me->ip, "10.0.0.1");
    ck_assert_uint_eq(me->port, 7000);
    ck_assert_uint_eq(me->cport, 17000);
    ck_assert_uint_eq(me->tls_port, 7100);
    ck_assert_str_eq(me->hostname, "h.example");
    ck_assert_str_eq(me->nodename, "nick");
    ck_assert_str_eq(me->client_ipv4, "1.2.3.4");
    ck_assert_str_eq(me->client_ipv6, "2001:db8::1");
    ck_assert_mem_eq(me->shard_id, ID_D, HS_ID_LEN);
    ck_assert_uint_eq(me->flags, HS_NODE_MYSELF | HS_NODE_MASTER);
    ck_assert_int_eq(me->ping_sent_ms, 0);
    ck_assert_int_eq(me->pong_received_ms, NOW_MS);
    ck_assert_uint_eq(me->slots_n, 4);
    ck_assert_uint_eq(t->owner[6], 0);
    ck_assert_uint_eq(t->owner[4], HS_TOPO_NONE);

    struct hs_node_id id;
    memcpy(id.hex, ID_B, HS_ID_LEN);
    uint16_t b = hs_topo_find(t, &id);
    ck_assert_str_eq(t->nodes[b].ip, "::1");
    ck_assert_uint_eq(t->nodes[b].flags, HS_NODE_SLAVE | HS_NODE_PFAIL | HS_NODE_NOFAILOVER);
    ck_assert_uint_eq(t->nodes[b].master, 0);
    ck_assert_uint_eq(t->nodes[b].config_epoch, 0); /* a replica has none of its own */
    ck_assert_mem_eq(t->nodes[b].shard_id, ID_D, HS_ID_LEN);
    ck_assert_uint_eq(t->migrating_n, 1);
    ck_assert_uint_eq(t->migrating[0].node, b);
    ck_assert_uint_eq(t->importing[0].slot, 9);
    ck_assert_uint_eq(t->current_epoch, 12); /* never below an epoch in use */
    ck_assert_uint_eq(t->last_vote_epoch, 8);
    assert_survives_a_round_trip(t);
    hs_topo_destroy(t);
}

TEST(a_node_only_mentioned_becomes_a_placeholder)
{
    struct hs_topo *t = must_parse(ID_A " " ADDR " myself,slave " ID_B " 0 0 0 connected\n" VARS);
    ck_assert_uint_eq(t->nodes_n, 2);
    ck_assert_uint_eq(t->nodes[0].master, 1);
    ck_assert_uint_eq(t->nodes[1].flags, 0);
    ck_assert_str_eq(t->nodes[1].ip, "");
    assert_survives_a_round_trip(t);
    hs_topo_destroy(t);
}

TEST(what_is_accepted_beyond_our_own_form)
{
    static const char *const texts[] = {
        ID_A " 127.0.0.1:7000 myself,master - 0 0 7 connected\n" VARS, /* no bus port */
        VARS ME,
        "\n\n" ME "\n" VARS "\n\n", /* 6.2 pads with newlines */
        ID_A " " ADDR " myself,primary - 0 0 7 connected\n" VARS,
        ID_A " " ADDR ",,tcp-port=7005,tls-port=0 myself,master - 0 0 7 connected\n" VARS,
        "\"" ID_A "\" " ADDR " 'myself,master' - 0 0 7 connected\r\n" VARS,
        ME ID_B " :0@0 master,noaddr,fail - 1 1 0 disconnected\n" VARS,
        ID_A " " ADDR ",Host.EXAMPLE myself,master - 0 0 7 connected\n" VARS,
        (ID_A " " ADDR ",,shard-id=" ID_C " myself,master - 0 0 7 connected\n" ID_B " " ADDR
              " slave " ID_A " 0 0 0 connected\n" VARS),
        ME ID_B " redis-1.local:7001@17001 noflags - 1 1 0 disconnected\n" VARS,
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct hs_topo *t = must_parse(texts[i]);
        ck_assert_uint_eq(t->nodes[0].cport, 17000);
        assert_survives_a_round_trip(t);
        hs_topo_destroy(t);
    }
}

/* One file, as editors leave it. */
static const char *const saved[] = {
    "\xef\xbb\xbf" ME VARS,
    "\xef\xbb\xbf\r\n" ID_A " " ADDR " myself,master - 0 0 7 connected 0-99\r\n"
    "vars currentEpoch 9 lastVoteEpoch 8\r\n",
    ID_A " " ADDR " myself,master - 0 0 7 connected 0-99\r"
         "vars currentEpoch 9 lastVoteEpoch 8\r",
    "  " ID_A "\t" ADDR "  myself,master - 0 0 7 connected 0-99 \t\n \n" VARS " \t",
};

TEST(how_a_file_was_saved_does_not_change_what_it_says, .loops = ROWS(saved))
{
    struct hs_topo *plain = must_parse(ME VARS), *t = must_parse(saved[_i]);
    assert_same(plain, t);
    ck_assert_str_eq(err.text, "");
    hs_topo_destroy(t);
    hs_topo_destroy(plain);
}

TEST(of_two_claims_to_a_slot_the_first_line_wins)
{
    struct hs_topo *t = must_parse(ME ID_B " " ADDR " master - 0 0 8 connected 99-100\n" VARS);
    ck_assert_uint_eq(t->owner[99], 0);
    ck_assert_uint_eq(t->owner[100], 1);
    ck_assert_uint_eq(t->nodes[1].slots_n, 1);
    hs_topo_destroy(t);
}

TEST(a_replica_has_its_masters_shard_whatever_its_line_says)
{
    static const char master[] =
        ID_A " " ADDR ",,shard-id=" ID_C " myself,master - 0 0 7 connected\n";
    static const char replica[] =
        ID_B " " ADDR ",,shard-id=" ID_D " slave " ID_A " 0 0 0 connected\n";
    for (int order = 0; order < 2; order++) {
        char text[1024];
        snprintf(text, sizeof(text), "%s%s" VARS, order == 0 ? master : replica,
                 order == 0 ? replica : master);
        struct hs_topo *t = must_parse(text);
        ck_assert_mem_eq(t->nodes[1].shard_id, ID_C, HS_ID_LEN);
        ck_assert_str_eq(err.text,
                         "1 replicas had a different shard-id from their master, and now have "
                         "their master's");
        assert_survives_a_round_trip(t);
        hs_topo_destroy(t);
    }
}

TEST(a_flag_of_a_newer_server_is_left_out_and_told_of)
{
    struct hs_topo *t =
        must_parse(ID_A " " ADDR " myself,master,draining - 0 0 7 connected 0-5\n" ID_B " " ADDR
                        " slave,read-only,fail? " ID_A " 0 0 0 connected\n" VARS);
    ck_assert_uint_eq(t->nodes[0].flags, HS_NODE_MYSELF | HS_NODE_MASTER);
    ck_assert_uint_eq(t->nodes[1].flags, HS_NODE_SLAVE | HS_NODE_PFAIL);
    ck_assert_str_eq(err.text, "2 flags of a newer server were ignored ('draining', ...)");
    assert_survives_a_round_trip(t);
    ck_assert_str_eq(err.text, "");
    hs_topo_destroy(t);
}
