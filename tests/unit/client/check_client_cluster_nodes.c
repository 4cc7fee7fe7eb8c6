/* check_client_cluster_nodes.c - the readers of CLUSTER NODES and INFO. The monitor's tests cover
 * the reasons for which a line is refused. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/server_text.h"

#include <string.h>

#define A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define TEXT(s) ((struct hs_arg){(s), sizeof(s) - 1})
#define MASTER A " fd00::1:6379@16379,db-1,shard-id=x master,fail? - 5 6 7 disconnected "
#define REPLICA B " 10.0.0.2:1@2,a$b myself,slave,nofailover " A " 0 0 7 connected\r\n"

TEST(every_field_of_a_line_is_read)
{
    struct hs_nodes_reader r = {.rest = TEXT(MASTER "0-9 12\n\n" REPLICA)};
    struct hs_nodes_line line;
    ck_assert(hs_nodes_next(&r, &line));
    ck_assert_mem_eq(line.id.hex, A, HS_ID_LEN);
    ck_assert_str_eq(line.ip, "fd00::1");
    ck_assert_str_eq(line.hostname, "db-1");
    ck_assert(line.port == 6379 && line.cport == 16379);
    ck_assert_uint_eq(line.flags, HS_NODE_MASTER | HS_NODE_PFAIL);
    ck_assert(line.ping_sent_ms == 5 && line.pong_received_ms == 6 && line.config_epoch == 7);
    ck_assert(!line.has_master && !line.is_connected);
    ck_assert_uint_eq(line.slots_n, 11);
    ck_assert(hs_nodes_next(&r, &line));
    ck_assert_uint_eq(r.line_n, 3);
    ck_assert_uint_eq(line.flags, HS_NODE_MYSELF | HS_NODE_SLAVE | HS_NODE_NOFAILOVER);
    ck_assert(line.has_master && line.is_connected && line.slots_n == 0);
    ck_assert_mem_eq(line.master.hex, A, HS_ID_LEN);
    ck_assert_str_eq(line.hostname, ""); /* unsafe for a resolver */
    ck_assert(!hs_nodes_next(&r, &line));
    ck_assert_ptr_null(r.error);
}

TEST(slots_are_owned_migrating_or_importing)
{
    struct hs_nodes_reader r = {.rest = TEXT(MASTER "3-4 [5->-" B "] [6-?-x] [7-<-" B "]")};
    struct hs_nodes_line line;
    struct hs_nodes_slots s;
    ck_assert(hs_nodes_next(&r, &line));
    ck_assert(hs_nodes_next_slots(&line, &s));
    ck_assert(s.kind == HS_SLOTS_OWNED && s.first == 3 && s.last == 4);
    ck_assert(hs_nodes_next_slots(&line, &s));
    ck_assert(s.kind == HS_SLOTS_MIGRATING && s.first == 5 && s.last == 5);
    ck_assert_mem_eq(s.peer.hex, B, HS_ID_LEN);
    ck_assert(hs_nodes_next_slots(&line, &s));
    ck_assert(s.kind == HS_SLOTS_IMPORTING && s.first == 7);
    ck_assert(!hs_nodes_next_slots(&line, &s));
}

TEST(nothing_after_an_invalid_line_is_read)
{
    struct hs_nodes_line line;
    ck_assert(hs_nodes_self(TEXT(MASTER "1\n" REPLICA), &line));
    ck_assert_mem_eq(line.id.hex, B, HS_ID_LEN);
    ck_assert(!hs_nodes_self(TEXT(MASTER "2-1\n" REPLICA), &line));
    ck_assert(!hs_nodes_self(TEXT(MASTER "0-16383 0\n" REPLICA), &line));
}

TEST(a_line_that_was_cut_off_is_dropped)
{
    struct hs_reply reply = {.type = HS_REPLY_BULK, .text = "a:1\nb:2", .n = 7};
    ck_assert_uint_eq(hs_text_lines(&reply).n, 7);
    reply.is_cut = true;
    ck_assert_uint_eq(hs_text_lines(&reply).n, 4);
    reply.type = HS_REPLY_ERROR;
    ck_assert_uint_eq(hs_text_lines(&reply).n, 0);
}

TEST(an_info_field_is_found_by_its_whole_name)
{
    struct hs_arg info = TEXT("# Server\r\nmy_port:1\r\nport:2\r\n\r\nzone:\r\ns0:ip=::1,port=3");
    ck_assert(hs_text_is(hs_info_find(info, "port"), "2"));
    ck_assert(hs_text_is(hs_text_value(hs_info_find(info, "s0"), ',', "ip"), "::1"));
    ck_assert_uint_eq(hs_info_find(info, "zone").n, 0);
    ck_assert_uint_eq(hs_info_find(info, "# Server").n, 0);
}
