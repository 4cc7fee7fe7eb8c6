/* Events on channels and as pushes. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

#include <time.h>

static void deliver(void)
{
    fake.out.n = 0;
    fake.out.p[0] = '\0';
    fake.ops.settle(fake.ops.ctx, 0);
}

static void tell(enum hs_events_kind kind, const char *text)
{
    hs_events_tell(fake.watch, kind, text);
    deliver();
}

TEST(an_event_is_a_message_on_the_channel_of_its_name)
{
    fake_run("SUBSCRIBE __hearsay__:+fail");
    tell(HS_EVENTS_PFAIL, "node=a");
    ck_assert_str_eq(fake.out.p, "");
    tell(HS_EVENTS_FAIL, "node=a");
    ck_assert_str_eq(fake.out.p,
                     "*3\r\n$7\r\nmessage\r\n$17\r\n__hearsay__:+fail\r\n$6\r\nnode=a\r\n");
}

TEST(patterns_match_event_channels)
{
    fake_run("PSUBSCRIBE __hearsay__:?fail");
    tell(HS_EVENTS_FAIL_OVER, "node=a");
    ck_assert_str_eq(fake.out.p, "*4\r\n$8\r\npmessage\r\n$17\r\n__hearsay__:?fail\r\n"
                                 "$17\r\n__hearsay__:-fail\r\n$6\r\nnode=a\r\n");
}

/* Other servers send an application's messages only. */
TEST(patterns_that_do_not_name_events_get_none)
{
    fake_run("PSUBSCRIBE * _* ?_hearsay__:* [_]* __hearsay");
    tell(HS_EVENTS_FAIL, "node=a");
    ck_assert_str_eq(fake.out.p, "");
    fake_run("PSUBSCRIBE __hearsay__*");
    tell(HS_EVENTS_FAIL, "node=a");
    ck_assert_uint_gt(fake.out.n, 0);
}

TEST(what_happened_before_one_listened_is_not_told)
{
    hs_events_tell(fake.watch, HS_EVENTS_FAIL, "node=a");
    fake_run("SUBSCRIBE __hearsay__:+fail");
    deliver();
    ck_assert_str_eq(fake.out.p, "");
}

TEST(nobody_may_publish_where_events_are)
{
    ck_line("PUBLISH __hearsay__:+fail x",
            "-ERR channels that begin with __hearsay__: are for events of this node");
    ck_assert_uint_eq(fake.requests_n, 0);
    ck_reply("PUBLISH __hearsay__ x", ":0\r\n"); /* only the prefix is ours */
}

TEST(a_peers_message_on_an_event_channel_is_dropped_and_counted)
{
    struct hs_publish p = {.channel = (const uint8_t *)"__hearsay__:+fail",
                           .message = (const uint8_t *)"x",
                           .channel_len = 17,
                           .message_len = 1};
    fake_run("PSUBSCRIBE *");
    fake.out.n = 0;
    ck_assert_uint_eq(fake_deliver(&p, false), 0);
    ck_assert_uint_eq(fake.out.n, 0);
    ck_assert_uint_eq(fake.admin->reactors[0].events_forged, 1);
    p.channel_len = 11;
    ck_assert_uint_eq(fake_deliver(&p, false), 1);
}

TEST(events_are_pushed_to_those_who_ask_and_match_once)
{
    fake_run("HELLO 3");
    ck_reply("HEARSAY EVENTS ON +f* *fail -link", "+OK\r\n");
    ck_assert(fake.has_subscribers);
    tell(HS_EVENTS_FAIL, "node=a");
    ck_assert_str_eq(fake.out.p, ">3\r\n$13\r\nhearsay-event\r\n$5\r\n+fail\r\n$6\r\nnode=a\r\n");
    tell(HS_EVENTS_STATE, "old=ok");
    ck_assert_str_eq(fake.out.p, "");
    ck_reply("HEARSAY EVENTS ON", "+OK\r\n"); /* all, instead */
    tell(HS_EVENTS_FAIL, "node=a");
    ck_assert_str_eq(fake.out.p, ">3\r\n$13\r\nhearsay-event\r\n$5\r\n+fail\r\n$6\r\nnode=a\r\n");
    tell(HS_EVENTS_STATE, "old=ok");
    ck_assert_uint_gt(fake.out.n, 0);
    ck_reply("HEARSAY EVENTS OFF", "+OK\r\n");
    ck_assert(!fake.has_subscribers);
    tell(HS_EVENTS_FAIL, "node=a");
    ck_assert_str_eq(fake.out.p, "");
}

TEST(who_goes_back_to_RESP2_is_pushed_nothing_any_more)
{
    fake_run("HELLO 3");
    fake_run("HEARSAY EVENTS ON");
    fake_run("HELLO 2");
    ck_assert(!fake.has_subscribers);
    tell(HS_EVENTS_FAIL, "node=a");
    ck_assert_str_eq(fake.out.p, "");
    ck_reply("PING", "+PONG\r\n"); /* and is no subscriber */
}

TEST(pushes_need_RESP3_and_patterns_without_blanks)
{
    ck_line("HEARSAY EVENTS ON",
            "-ERR HEARSAY EVENTS ON needs RESP3: send HELLO 3 first, or PSUBSCRIBE __hearsay__:*");
    fake_run("HELLO 3");
    ck_line("HEARSAY EVENTS ON \"a b\"",
            "-ERR an event pattern must not be empty or contain spaces");
    ck_assert_str_eq(fake_run("HEARSAY EVENTS MAYBE"),
                     "-ERR unknown subcommand or wrong number of arguments for 'EVENTS'. Try "
                     "HEARSAY HELP.\r\n");
    ck_assert(!fake.has_subscribers);
}

TEST(a_listener_that_is_late_is_told_what_it_missed)
{
    fake_run("PSUBSCRIBE __hearsay__:+[lv]o*");
    for (int i = 0; i < HS_JOURNAL_MAX + 5; i++)
        hs_events_tell(fake.watch, HS_EVENTS_FAIL, "node=a");
    deliver();
    ck_assert_ptr_nonnull(strstr(fake.out.p, "__hearsay__:+lost\r\n$3\r\nn=5\r\n"));
    ck_assert_uint_eq(fake.admin->reactors[0].events_lost, 5);
}

TEST(the_last_events_are_shown_to_who_comes_later)
{
    struct hs_events_entry event;
    struct tm tm = {0};
    uint64_t seq = hs_events_newest(fake.watch), lost = 0;
    ck_reply("HEARSAY EVENTS LAST", "$0\r\n\r\n");
    hs_events_tell(fake.watch, HS_EVENTS_PFAIL, "node=a");
    hs_events_tell(fake.watch, HS_EVENTS_FAIL, "node=b");
    const char *reply = fake_run("HEARSAY EVENTS LAST 1");
    ck_assert_ptr_nonnull(strstr(reply, "Z +fail node=b\r\n"));
    ck_assert_ptr_null(strstr(reply, "node=a"));
    int ms = 0, got = sscanf(reply, "$%*d\r\n%d-%d-%dT%d:%d:%d.%dZ", &tm.tm_year, &tm.tm_mon,
                             &tm.tm_mday, &tm.tm_hour, &tm.tm_min, &tm.tm_sec, &ms);
    ck_assert_int_eq(got, 7);
    tm.tm_year -= 1900;
    tm.tm_mon--;
    ck_assert(hs_events_next(fake.watch, &seq, &event, &lost));
    ck_assert(hs_events_next(fake.watch, &seq, &event, &lost));
    ck_assert_int_eq(timegm(&tm) * 1000 + ms, event.at_ms);
}

TEST(as_many_last_events_as_the_journal_has)
{
    for (int i = 0; i < HS_JOURNAL_MAX + 5; i++)
        hs_events_tell(fake.watch, HS_EVENTS_FAIL, i < 5 ? "node=old" : "node=a");
    const char *reply = fake_run("HEARSAY EVENTS LAST 4096");
    size_t n = 0;
    for (const char *p = reply; (p = strstr(p, " +fail node=a\r\n")) != NULL; p++)
        n++;
    ck_assert_uint_eq(n, HS_JOURNAL_MAX);
    ck_assert_ptr_null(strstr(reply, "node=old"));
    static const char *const wrong[] = {"0", "-1", "4097", "x"};
    for (int i = 0; i < 4; i++) {
        char line[40];
        snprintf(line, sizeof(line), "HEARSAY EVENTS LAST %s", wrong[i]);
        ck_line(line, "-ERR the count for LAST must be between 1 and 4096");
    }
}

/* ---- TOPOLOGY ---- */

static const char *since(const char *version)
{
    char line[64];
    snprintf(line, sizeof(line), "HEARSAY TOPOLOGY SINCE %s", version);
    return fake_run(line);
}

TEST(changes_since_a_version_are_listed)
{
    char version[24], expected[512];
    uint64_t newest = hs_events_newest(fake.watch);
    snprintf(version, sizeof(version), "%llu", (unsigned long long)newest);
    hs_events_tell(fake.watch, HS_EVENTS_FAIL, "node=a");
    const char *reply = since(version);
    snprintf(expected, sizeof(expected), "*8\r\n$7\r\nversion\r\n:%llu\r\n$4\r\nhash\r\n$16\r\n",
             (unsigned long long)newest + 1);
    ck_assert_msg(strncmp(reply, expected, strlen(expected)) == 0, "%s", reply);
    ck_assert_ptr_nonnull(strstr(reply, "$4\r\nfull\r\n:0\r\n$7\r\nchanges\r\n*1\r\n*4\r\n"));
    ck_assert_ptr_nonnull(strstr(reply, "$5\r\n+fail\r\n$6\r\nnode=a\r\n"));
    snprintf(version, sizeof(version), "%llu", (unsigned long long)newest + 1);
    ck_assert_ptr_nonnull(strstr(since(version), "full\r\n:0\r\n$7\r\nchanges\r\n*0\r\n"));
}

TEST(what_the_journal_has_not_is_full)
{
    static const char *const unknown[] = {"0", "-1", "9223372036854775807"};
    for (int i = 0; i < 3; i++)
        ck_assert_ptr_nonnull(strstr(since(unknown[i]), "full\r\n:1\r\n$7\r\nchanges\r\n*0\r\n"));
    ck_line("HEARSAY TOPOLOGY SINCE x", "-ERR value is not an integer or out of range");
    ck_assert_str_eq(fake_run("HEARSAY TOPOLOGY SIZE"),
                     "-ERR unknown subcommand or wrong number of arguments for 'TOPOLOGY'. Try "
                     "HEARSAY HELP.\r\n");
}

TEST(the_hash_is_that_of_the_view)
{
    char expected[32];
    snprintf(expected, sizeof(expected), "$16\r\n%016llx\r\n",
             (unsigned long long)hs_topo_hash(fake.topo));
    ck_reply("HEARSAY TOPOLOGY HASH", expected);
}

/* ---- LINKS and WHY ---- */

TEST(counters_of_the_watch_are_in_INFO)
{
    hs_events_tell(fake.watch, HS_EVENTS_FAIL, "node=a");
    const char *reply = fake_run("INFO hearsay");
    ck_assert_ptr_nonnull(strstr(reply, "\r\nwatch_events:1\r\n"));
    ck_assert_ptr_nonnull(strstr(reply, "\r\nwatch_split_now:0\r\n"));
    ck_assert_ptr_nonnull(strstr(reply, "\r\nadmin_events_lost:0\r\n"));
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
