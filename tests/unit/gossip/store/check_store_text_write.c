/* The writer keeps every field that a loader can read, and omits the other fields. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "nodesconf_text.h"

TEST(each_name_after_the_address_survives_alone)
{
    static const char *const fields[] = {
        "client-ipv4=1.2.3.4",  "client-ipv6=::1",      "tls-port=7005",
        "nodename=Zoe",         ("shard-id=" ID_C),     "availability-zone=eu-west",
        "client-tls-port=7778", "client-tcp-port=7777", "what-comes-next=1,and-then="};

    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        char wanted[256];
        size_t n;
        snprintf(wanted, sizeof(wanted), ID_A " " ADDR ",,%s myself,master - 0 0 7 connected\n%s",
                 fields[i], VARS);
        struct hs_topo *t = must_parse(wanted);
        char *text = hs_nodesconf_text(t, &n);
        ck_assert_str_eq(text, wanted);
        hs_free(text);
        hs_topo_destroy(t);
    }
}

TEST(a_time_before_1970_is_read_but_not_written)
{
    struct hs_topo *t = must_parse(ME ID_B " " ADDR " master - -5000 -6000 7 connected\n" VARS);
    size_t n;
    ck_assert_int_eq(t->nodes[1].ping_sent_ms, NOW_MS);
    t->nodes[1].ping_sent_ms = t->nodes[1].pong_received_ms = -5000;
    char *text = hs_nodesconf_text(t, &n);
    ck_assert_ptr_nonnull(strstr(text, " master - 1 1 7 "));
    hs_free(text);
    hs_topo_destroy(t);
}

TEST(a_stored_name_that_is_no_text_counts_as_none)
{
    struct hs_topo *t =
        must_parse(ME_TO(ADDR ",,nodename=K\xf6ln,availability-zone=\xfc", "") VARS);
    ck_assert_str_eq(t->nodes[0].nodename, "");
    ck_assert_str_eq(t->nodes[0].zone, "");
    hs_topo_destroy(t);
}

TEST(what_a_newer_server_says_of_the_whole_is_kept)
{
    static const char text[] = ME "vars currentEpoch 9 lastVoteEpoch 8 newVar 5 other x\n";
    struct hs_topo *t = must_parse(text);
    size_t n;
    char *again = hs_nodesconf_text(t, &n);
    ck_assert_str_eq(again, text);
    hs_free(again);
    hs_topo_destroy(t);
}

TEST(own_tags_are_in_the_vars_line)
{
    static const char text[] = ME "vars currentEpoch 9 lastVoteEpoch 8 hearsayTags "
                                  "a%3Dx%20%22%0A hearsayConfiguredTags b%3D%0A newer 1\n";
    size_t n;
    struct hs_topo *t = must_parse(text);
    ck_assert_str_eq(t->nodes[0].tags, "a=x \"\n");
    ck_assert_str_eq(t->tag_layers.lines, "b=\n");
    char *written = hs_nodesconf_text(t, &n);
    ck_assert_str_eq(strstr(written, "vars"), strstr(text, "vars"));
    hs_free(written);
    hs_topo_destroy(t);
    ck_assert_ptr_null(parse(ME "vars currentEpoch 9 lastVoteEpoch 8 hearsayTags a%3D%0A%00\n"));
    ck_assert_uint_eq(err.line, 2);
    ck_assert_ptr_nonnull(strstr(err.text, "not a set of tags"));
}

TEST(a_field_with_nothing_to_say_is_left_out)
{
    struct hs_topo *t = must_parse(ME_TO(ADDR ",,tls-port=0", " 0-99") VARS);
    size_t n;
    char *text = hs_nodesconf_text(t, &n);
    ck_assert_str_eq(text, ME VARS); /* so 7.0 takes nothing for a host name */
    hs_free(text);
    hs_topo_destroy(t);
}

TEST(a_name_no_loader_could_read_is_left_out)
{
    struct hs_topo *t = must_parse(ME VARS);
    t->nodes[0].nodename = "my node";
    t->nodes[0].hostname = "a,b";
    t->nodes[0].client_ipv4 = "1.2.3.4 5";
    t->nodes[0].client_ipv6 = "::1 5";
    t->nodes[0].zone = "eu west";
    size_t n;
    char *text = hs_nodesconf_text(t, &n);
    ck_assert_str_eq(text, ME VARS);
    hs_free(text);
    strcpy(t->nodes[0].ip, "10.0.0.1 x");
    text = hs_nodesconf_text(t, &n);
    ck_assert_ptr_eq(strstr(text, " :7000@17000 "), text + HS_ID_LEN);
    hs_free(text);
    hs_topo_destroy(t);
}

TEST(a_node_in_handshake_is_not_written)
{
    struct hs_topo *t = must_parse(ME ID_B " " ADDR " master - 0 0 0 connected\n" VARS);
    t->nodes[1].flags |= HS_NODE_HANDSHAKE;
    size_t n;
    char *text = hs_nodesconf_text(t, &n);
    ck_assert_str_eq(text, ME VARS);
    hs_free(text);
    hs_topo_destroy(t);
}

TEST(the_largest_file_fits_its_bounds)
{
    enum { NODES = 3000 };
    static char name[HS_HOSTNAME_MAX + 1];
    memset(name, 'n', HS_HOSTNAME_MAX);
    struct hs_topo *t = hs_topo_create(NODES, HS_SLOTS, 0);
    for (uint32_t i = 0; i < NODES; i++) {
        struct hs_topo_node *node = &t->nodes[i];
        memset(node->id.hex, 'a', HS_ID_LEN);
        char digits[9];
        snprintf(digits, sizeof(digits), "%08u", i);
        memcpy(node->id.hex, digits, 8);
        memcpy(node->shard_id, node->id.hex, HS_ID_LEN);
        snprintf(node->ip, sizeof(node->ip), "ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.255");
        node->port = node->tls_port = node->cport = UINT16_MAX;
        node->flags =
            HS_NODE_MASTER | HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOADDR | HS_NODE_NOFAILOVER;
        node->master = HS_TOPO_NONE;
        node->config_epoch = UINT64_MAX;
        node->ping_sent_ms = node->pong_received_ms = INT64_MAX;
        node->hostname = node->nodename = node->zone = name;
        node->client_port = node->client_tls_port = UINT16_MAX;
        node->client_ipv4 = node->client_ipv6 = "2001:db8::1";
    }
    t->nodes[0].flags |= HS_NODE_MYSELF;
    t->nodes_n = NODES;
    t->current_epoch = t->last_vote_epoch = UINT64_MAX;
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++) {
        t->owner[slot] = (uint16_t)(slot % NODES);
        t->nodes[slot % NODES].slots_n++;
        t->migrating[slot] = t->importing[slot] =
            (struct hs_topo_open){(uint16_t)slot, (uint16_t)(slot % NODES)};
    }
    t->migrating_n = t->importing_n = HS_SLOTS;
    for (uint32_t i = 0; i < NODES; i++) /* as the loader will have them */
        t->nodes[i].ping_sent_ms = t->nodes[i].pong_received_ms = NOW_MS;
    assert_survives_a_round_trip(t);
    hs_topo_destroy(t);
}
