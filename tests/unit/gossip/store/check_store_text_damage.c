/* The parser refuses a damaged nodes.conf, and names the line and the reason. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "nodesconf_text.h"

TEST(no_file_that_was_cut_short_before_its_last_vote_is_accepted)
{
    static char text[65536];
    size_t n =
        read_file(HS_SOURCE_DIR "/tests/golden/valkey-8.0-nodes.conf.0.txt", text, sizeof(text));
    ck_assert_str_eq(text + n - 3, " 4\n");
    for (size_t cut = 0; cut < n - 1; cut++)
        ck_assert_msg(hs_nodesconf_parse(text, cut, NOW_MS, &err) == NULL, "cut at %zu", cut);
}

TEST(text_in_utf_16_loads)
{
    static const char *const marks[] = {"\xff\xfe", "\xfe\xff", ""};
    static const char ascii[] = ME VARS;
    char text[2 * sizeof(ascii)];
    for (size_t i = 0; i < 3; i++) {
        size_t n = strlen(marks[i]);
        memcpy(text, marks[i], n);
        for (const char *c = ascii; *c != '\0'; c++) {
            text[n++] = (char)(i == 1 ? '\0' : *c);
            text[n++] = (char)(i == 1 ? *c : '\0');
        }
        struct hs_topo *t = hs_nodesconf_parse(text, n, NOW_MS, &err);
        ck_assert_msg(t != NULL && t->nodes_n == 1 && err.text[0] == '\0', "%s", err.text);
        hs_topo_destroy(t);
    }
}

static const struct {
    const char *text;
    uint32_t line;
    const char *words;
} broken[] = {
    {"", 0, "empty"},
    {ME "vars currentEpoch 9", 2, "middle of a line"},
    {ME "vars currentEpoch 9 lastVoteEpoch", 2, "middle of a line"},
    {ME "vars currentEpoch 9 lastVoteEpoch 8 later 1", 2, "middle of a line"},
    {ME "vars lastVoteEpoch 8 currentEpoch 9", 2, "middle of a line"},
    {VARS ID_A " " ADDR " myself,master - 0 0 7 connected 0-99", 2, "middle of a line"},
    {"d3aea4ae", 1, "middle of a line"},
    {ME, 1, "no vars line"},
    {VARS, 1, "no line has the flag 'myself'"},
    {ME VARS VARS, 3, "second vars line"},
    {ME "vars currentEpoch 9 lastVoteEpoch\n", 2, "name without a value"},
    {ME "vars currentEpoch nine\n", 2, "'nine' is not an epoch"},
    {ME "vars currentEpoch 18446744073709551616\n", 2, "is not an epoch"},
    {ID_A " " ADDR " myself,master - 0 0 7\n" VARS, 1, "7 fields"},
    {"zz " ADDR " myself,master - 0 0 7 connected\n" VARS, 1, "'zz' is not a node id"},
    {ME ME VARS, 2, "has a line already"},
    {ME ID_B " " ADDR " myself,master - 0 0 7 connected\n" VARS, 2, "second line has the flag"},
    {ME ID_B " " ADDR " Master - 0 0 7 connected\n" VARS, 2, "unknown flag 'Master'"},
    {ME ID_B " " ADDR " 0-5460 - 0 0 7 connected\n" VARS, 2, "unknown flag '0-5460'"},
    {ME ID_B " " ADDR " master, - 0 0 7 connected\n" VARS, 2, "unknown flag ''"},
    {ME ID_B " " ADDR " handshake - 0 0 7 connected\n" VARS, 2, "unknown flag 'handshake'"},
    {ME ID_B " " ADDR " master,slave - 0 0 7 connected\n" VARS, 2, "master and slave"},
    {ID_A " " ADDR " myself - 0 0 7 connected\n" VARS, 1, "neither master nor slave"},
    {ME ID_B " " ADDR " slave xx 0 0 7 connected\n" VARS, 2, "master 'xx' is not a node id"},
    {ME ID_B " " ADDR " slave " ID_B " 0 0 7 connected\n" VARS, 2, "its own master"},
    {ME ID_B " " ADDR " master " ID_A " 0 0 7 connected\n" VARS, 2, "must have the flag 'slave'"},
    {ME ID_B " " ADDR " master - x 0 7 connected\n" VARS, 2, "ping-sent 'x'"},
    {ME ID_B " " ADDR " master - 0 --1 7 connected\n" VARS, 2, "pong-received '--1'"},
    {ME ID_B " " ADDR " master - 0 0 7x connected\n" VARS, 2, "'7x' is not an epoch"},
    {ME ID_B " " ADDR " master - 0 0 7 conn\n" VARS, 2, "neither connected nor"},
    {ME_TO(ADDR, " 16384") VARS, 1, "'16384' is not a slot"},
    {ME_TO(ADDR, " 5-16384") VARS, 1, "'16384' is not a slot"},
    {ME_TO(ADDR, " -5") VARS, 1, "'' is not a slot"},
    {ME_TO(ADDR, " 7-5") VARS, 1, "runs backwards"},
    {ME_TO(ADDR, " [5->-" ID_B) VARS, 1, "neither [slot->-id]"},
    {ME_TO(ADDR, " [5-" ID_B "]") VARS, 1, "neither [slot->-id]"},
    {ME_TO(ADDR, " [") VARS, 1, "neither [slot->-id]"},
    {ME_TO(ADDR, " [x->-" ID_B "]") VARS, 1, "'x' is not a slot"},
    {ME_TO(ADDR, " [5>-" ID_B "]") VARS, 1, "neither [slot->-id]"},
    {ME_TO(ADDR, " [5-=-" ID_B "]") VARS, 1, "neither [slot->-id]"},
    {ME_TO(ADDR, " [5->=" ID_B "]") VARS, 1, "neither [slot->-id]"},
    {ME_TO(ADDR, " [5->-" ID_B ">") VARS, 1, "neither [slot->-id]"},
    {ME_TO(ADDR, " [5->-" ID_B "x]") VARS, 1, "neither [slot->-id]"},
    {ME_TO(ADDR, " [5->-ABCDEFABCDEFABCDEFABCDEFABCDEFABCDEFABCD]") VARS, 1, "not a node id"},
    {ME_TO(ADDR, " \"\"") VARS, 1, "'' is not a slot"},
    {ME_TO(ADDR ",h,shard-id=ABCDEFABCDEFABCDEFABCDEFABCDEFABCDEFABCD", "") VARS, 1,
     "bad value for shard-id"},
    {ME_TO(ADDR ",h,nodename=a\x7f", "") VARS, 1, "bad value for nodename"},
    {ME_TO(ADDR ",h,client-ipv4=1.2.3.4/8", "") VARS, 1, "bad value for client-ipv4"},
    {ME_TO(ADDR ",h,client-ipv6=::1/64", "") VARS, 1, "bad value for client-ipv6"},
    {ME_TO("10.0.0.1{:7000@17000", "") VARS, 1, "is not an address"},
    {"ABCDEFABCDEFABCDEFABCDEFABCDEFABCDEFABCD " ADDR " myself,master - 0 0 7 connected\n" VARS, 1,
     "is not a node id"},
    {ME ID_B " " ADDR " master x 0 0 7 connected\n" VARS, 2, "is not a node id"},
    {ME ID_B " " ADDR " master - 0 0 7 disconnect__\n" VARS, 2, "neither connected nor"},
    {ME ID_B " " ADDR " master - 0 0 7 connecteD\n" VARS, 2, "neither connected nor"},
    {ME_TO("127.0.0.1", "") VARS, 1, "is not an address"},
    {ME_TO("127.0.0.1:70000@1", "") VARS, 1, "is not an address"},
    {ME_TO("127.0.0.1:60000", "") VARS, 1, "is not an address"},
    {ME_TO("127.0.0.1:7000@", "") VARS, 1, "is not an address"},
    {ME_TO(ADDR ",under_score", "") VARS, 1, "is not a host name"},
    {ME_TO(ADDR ",h,", "") VARS, 1, "is not name=value"},
    {ME_TO("\"" ADDR ",h,new=a b\"", "") VARS, 1, "'new=a b' after the address has blanks"},
    {ME_TO(ADDR ",h,=a", "") VARS, 1, "'=a' after the address"},
    {ME_TO(ADDR ",h,client-tcp-port=65536", "") VARS, 1, "bad value for client-tcp-port: '65536'"},
    {ME_TO(ADDR ",h,tls-port=65536", "") VARS, 1, "bad value for tls-port: '65536'"},
    {ME_TO(ADDR ",h,shard-id=12", "") VARS, 1, "bad value for shard-id: '12'"},
    {ME_TO(ADDR ",h,nodename=a=b", "") VARS, 1, "bad value for nodename"},
    {ME_TO("\"127.0.0.1:7000@17000", "") VARS, 1, "unbalanced quotes"},
};

TEST(every_way_to_be_broken_names_its_line_and_its_reason, .loops = ROWS(broken))
{
    ck_assert_msg(parse(broken[_i].text) == NULL, "accepted: %s", broken[_i].text);
    ck_assert_msg(strstr(err.text, broken[_i].words) != NULL, "'%s' does not say '%s'", err.text,
                  broken[_i].words);
    ck_assert_uint_eq(err.line, broken[_i].line);
}

TEST(a_file_of_zeroes_is_called_unwritten)
{
    char text[512] = {0};
    ck_assert_ptr_null(hs_nodesconf_parse(text, sizeof(text), NOW_MS, &err));
    ck_assert_ptr_nonnull(strstr(err.text, "NUL bytes"));
    ck_assert_uint_eq(err.line, 1);
    text[0] = text[7] = '\n';
    ck_assert_ptr_null(hs_nodesconf_parse(text, sizeof(text), NOW_MS, &err));
    ck_assert_uint_eq(err.line, 2);
}

TEST(a_message_has_no_control_characters)
{
    ck_assert_ptr_null(parse(ME_TO(ADDR, " \033[31m") VARS));
    ck_assert_ptr_nonnull(strstr(err.text, "'?[31m'"));
}

TEST(what_no_file_of_ours_can_hold_is_refused_before_it_is_read)
{
    static char text[2600];

    ck_assert_ptr_null(hs_nodesconf_parse(text, NODESCONF_MAX + 1, NOW_MS, &err));
    ck_assert_ptr_nonnull(strstr(err.text, "larger than any"));
    memset(text, 'x', sizeof(text) - 1);
    memcpy(text, ID_A " ", HS_ID_LEN + 1);
    snprintf(text + sizeof(text) - 40, 40, " myself,master - 0 0 7 connected\n");
    ck_assert_ptr_null(parse(text));
    ck_assert_ptr_nonnull(strstr(err.text, "address field is too long"));
    ck_assert_ptr_null(parse(ME_TO("\"10.0.0.1\\x00:7000@17000\"", "") VARS));
    ck_assert_ptr_nonnull(strstr(err.text, "address field is too long"));
}
