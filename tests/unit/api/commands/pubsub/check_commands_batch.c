/* PUBLISH commands of one client that go to the owner together: which do, and that
 * their answers come in order with all others. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

enum { BATCH_N = 256, BATCH_BYTES = 256 * 1024, CASES_N = 14, BYTES_CASES_N = 7 };

static void feed(const char *text)
{
    fake.out.n = 0;
    fake.out.p[0] = fake.published[0] = '\0';
    fake_feed(text, strlen(text));
}

/* Commands that come in one piece, what of them went to the owner, and the replies. */
static void ck_pipeline(const char *text, const char *published, const char *replies)
{
    feed(text);
    ck_assert_msg(strcmp(fake.published, published) == 0, "%s\npublished %s instead of %s", text,
                  fake.published, published);
    ck_assert_str_eq(fake.out.p, replies);
}

#define EVENTS "ERR channels that begin with __hearsay__: are for events of this node"

TEST(what_follows_goes_along_if_it_is_more_of_the_same, .loops = CASES_N)
{
    static const struct {
        const char *text, *published, *replies;
    } cases[CASES_N] = {
        {"PUBLISH a 1\nPUBLISH b 2\npublish a 3\n", "a=1 b=2 a=3 |", ":7\r\n:8\r\n:9\r\n"},
        {"*3\r\n$7\r\nPUBLISH\r\n$1\r\na\r\n$0\r\n\r\n*3\r\n$7\r\nPUBLISH\r\n$0\r\n\r\n$1\r\n2\r\n",
         "a= =2 |", ":7\r\n:8\r\n"},
        {"PUBLISH '' ''\nPUBLISH '' ''\n", "= = |", ":7\r\n:8\r\n"},
        {"PUBLISH a 1\nPING\nPUBLISH b 2\nPUBLISH c 3\nECHO x\n", "a=1 |b=2 c=3 |",
         ":7\r\n+PONG\r\n:7\r\n:8\r\n$1\r\nx\r\n"},
        {"PUBLISH a 1\nPUBLISH b\nPUBLISH c 3\nNEVER x y\n", "a=1 |c=3 |",
         ":7\r\n-ERR wrong number of arguments for 'publish' command\r\n:7\r\n"
         "-ERR unknown command 'NEVER', with args beginning with: 'x' 'y' \r\n"},
        {"PUBLISH a 1\nPUBLISH __hearsay__:a x\nPUBLISH b 2\n", "a=1 |b=2 |",
         ":7\r\n-" EVENTS "\r\n:7\r\n"},
        {"MULTI\nPUBLISH a 1\nPUBLISH b 2\nEXEC\nPUBLISH c 3\nPING\n", "a=1 b=2 |c=3 |",
         "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:7\r\n:8\r\n:7\r\n+PONG\r\n"},
        {"MULTI\nPUBLISH a 1\nPING\nEXEC\nPUBLISH b 2\n", "a=1 |b=2 |",
         "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:7\r\n+PONG\r\n:7\r\n"},
        {"PUBLISH a 1\nMULTI\nPUBLISH b 2\nDISCARD\nPUBLISH c 3\n", "a=1 |c=3 |",
         ":7\r\n+OK\r\n+QUEUED\r\n+OK\r\n:7\r\n"},
        {"CLIENT REPLY SKIP\nPUBLISH a 1\nPUBLISH b 2\nPUBLISH c 3\n", "a=1 |b=2 c=3 |",
         ":7\r\n:8\r\n"},
        {"PUBLISH a 1\nCLIENT REPLY SKIP\nPUBLISH b 2\nPUBLISH c 3\n", "a=1 |b=2 |c=3 |",
         ":7\r\n:7\r\n"},
        {"CLIENT REPLY OFF\nPUBLISH a 1\nPUBLISH b 2\nCLIENT REPLY ON\nPUBLISH c 3\n",
         "a=1 b=2 |c=3 |", "+OK\r\n:7\r\n"},
        {"PUBLISH a 1\nSUBSCRIBE s\nPUBLISH b 2\nUNSUBSCRIBE s\nPUBLISH c 3\n", "a=1 |c=3 |",
         ":7\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\ns\r\n:1\r\n"
         "-ERR Can't execute 'publish': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / "
         "RESET are allowed in this context\r\n"
         "*3\r\n$11\r\nunsubscribe\r\n$1\r\ns\r\n:0\r\n:7\r\n"},
        {"PUBLISH a 1\nPUBLISH b 2\nQUIT\nPUBLISH c 3\n", "a=1 b=2 |", ":7\r\n:8\r\n+OK\r\n"},
    };

    fake.number = 7;
    ck_pipeline(cases[_i].text, cases[_i].published, cases[_i].replies);
}

TEST(shard_messages_go_along_within_their_slot)
{
    fake.number = 7;
    for (uint32_t i = 0; i < HS_SLOTS; i++)
        fake.topo->owner[i] = 0;
    ck_pipeline("SPUBLISH {a}1 x\nSPUBLISH {a}2 y\nSPUBLISH b z\nPUBLISH {a}1 p\n",
                "{a}1=x {a}2=y |b=z |{a}1=p |", ":7\r\n:8\r\n:7\r\n:7\r\n");
    ck_assert(!fake.cmd.publish.sharded);
    feed("SPUBLISH a x\n");
    ck_assert(fake.cmd.publish.sharded);
}

/* ASKING is for one command. */
TEST(a_shard_message_after_asking_goes_alone)
{
    char moved[64];
    uint16_t slot = commands_key_slot("a", 1);
    fake.number = 7;
    fake.topo->owner[slot] = 1;
    fake.topo->importing[0] = (struct hs_topo_open){.slot = slot, .node = 1};
    fake.topo->importing_n = 1;
    snprintf(moved, sizeof(moved), "+OK\r\n:7\r\n-MOVED %u 127.0.0.1:7001\r\n", slot);
    ck_pipeline("ASKING\nSPUBLISH a 1\nSPUBLISH a 2\n", "a=1 |", moved);
}

TEST(a_batch_has_256_commands_at_most)
{
    char text[512 * 16] = "", replies[512 * 8] = "";
    fake.number = 1;
    for (int i = 0; i < BATCH_N + 2; i++) {
        strcat(text, "PUBLISH a x\n");
        snprintf(replies + strlen(replies), 8, ":%d\r\n", 1 + i % BATCH_N);
    }
    feed(text);
    ck_assert_str_eq(fake.out.p, replies);
    ck_assert_uint_eq(fake.requests_n, 2);
    ck_assert_ptr_eq(strchr(fake.published, '|'), fake.published + BATCH_N * 4);
}

static size_t put_publish(char *to, size_t message_n)
{
    int n = sprintf(to, "*3\r\n$7\r\nPUBLISH\r\n$1\r\na\r\n$%zu\r\n", message_n);
    memset(to + n, 'm', message_n);
    memcpy(to + (size_t)n + message_n, "\r\n", 2);
    return (size_t)n + message_n + 2;
}

TEST(a_batch_has_256_kib_at_most_but_for_a_first_that_is_larger, .loops = BYTES_CASES_N)
{
    static const char one_two[] = ":0\r\n:0\r\n:1\r\n", two_one[] = ":0\r\n:1\r\n:0\r\n",
                      three[] = ":0\r\n:1\r\n:2\r\n";
    static const struct {
        size_t messages[3];
        const char *replies; /* each request counts from 0 */
    } cases[BYTES_CASES_N] = {
        {{BATCH_BYTES / 4, BATCH_BYTES / 4, BATCH_BYTES / 4}, three},
        {{BATCH_BYTES / 2 - 1, BATCH_BYTES / 2 - 1, 0}, two_one},
        {{BATCH_BYTES / 2 - 1, BATCH_BYTES / 2, 0}, one_two},
        {{BATCH_BYTES - 3, 0, 0}, three},
        {{BATCH_BYTES - 2, 0, 0}, two_one},
        {{BATCH_BYTES - 1, 0, 0}, one_two},
        {{3 * BATCH_BYTES, 0, 0}, one_two},
    };
    char *text = malloc(8 * BATCH_BYTES);
    size_t n = 0;
    for (int i = 0; i < 3; i++)
        n += put_publish(text + n, cases[_i].messages[i]);
    fake_feed(text, n);
    ck_assert_str_eq(fake.out.p, cases[_i].replies);
    free(text);
}

TEST(one_that_is_not_whole_waits_for_its_rest)
{
    fake.number = 7;
    ck_pipeline("PUBLISH a 1\nPUBLISH b 2\n*3\r\n$7\r\nPUBL", "a=1 b=2 |", ":7\r\n:8\r\n");
    ck_pipeline("ISH\r\n$1\r\nc\r\n$1\r\n3\r\nPUBLISH d 4\n", "c=3 d=4 |", ":7\r\n:8\r\n");
}

TEST(bytes_that_are_no_command_are_told_after_the_answers)
{
    fake.number = 7;
    ck_pipeline("PUBLISH a 1\nPUBLISH b 2\n*x\r\nPUBLISH c 3\n", "a=1 b=2 |",
                ":7\r\n:8\r\n-ERR Protocol error: invalid multibulk length\r\n");
    ck_assert_int_eq(fake.verdict, HS_CLIENT_CLOSE);
}

TEST(each_is_counted_as_a_command)
{
    feed("PUBLISH a 1\nPUBLISH b 2\nPUBLISH c 3\n");
    ck_assert_ptr_nonnull(strstr(fake_run("INFO commandstats"), "cmdstat_publish:calls=3,"));
    ck_assert_ptr_nonnull(strstr(fake_run("INFO stats"), "total_commands_processed:5\r\n"));
}

TEST(a_client_may_go_while_the_owner_has_its_batch)
{
    fake.hold = true;
    feed("PUBLISH a 1\nPUBLISH b 2\nPUBLISH c 3\nPING\n");
    ck_assert_str_eq(fake.published, "a=1 b=2 c=3 |");
    fake.ops.close(fake.session);
    fake.session = NULL;
    fake.ops.drop(fake.ops.ctx, fake.held);
}

TEST(one_that_is_killed_meanwhile_is_answered_and_carries_out_no_more)
{
    static const char kill[] = "CLIENT KILL TYPE normal\n";
    struct hs_client_info info = {.loopback = true, .conn = {2, 1}};
    void *request = NULL;
    fake.number = 7;
    fake.hold = true;
    feed("PUBLISH a 1\nPUBLISH b 2\nPUBLISH\nPUBLISH c 3\n");
    void *other = fake.ops.open(fake.ops.ctx, &info, &fake.out);
    fake.ops.feed(other, (const uint8_t *)kill, strlen(kill), FAKE_TIME_NS, &fake.out, &request);
    ck_assert_str_eq(fake.out.p, ":1\r\n");
    fake.out.n = 0;
    ck_assert(fake.ops.reply(fake.session, fake.held, &fake.out));
    ck_assert_int_eq(fake.ops.feed(fake.session, NULL, 0, FAKE_TIME_NS, &fake.out, &request),
                     HS_CLIENT_CLOSE);
    ck_assert_str_eq(fake.out.p, ":7\r\n:8\r\n");
    ck_assert_str_eq(fake.published, "a=1 b=2 |");
    fake.ops.close(other);
}

TEST(a_stop_closes_the_connection_after_the_published_messages)
{
    fake.err = HS_CMD_ERR_STOPPING;
    fake.number = 2;
    ck_pipeline("PUBLISH a 1\nPUBLISH b 2\nPUBLISH c 3\n", "a=1 b=2 c=3 |", ":2\r\n");
    ck_assert_int_eq(fake.verdict, HS_CLIENT_CLOSE);
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
