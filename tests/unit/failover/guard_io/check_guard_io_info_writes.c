/* check_guard_io_info_writes.c - which changes of a server are its clients' writes, or a load. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_int.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

static bool is_set(struct hs_arg command)
{
    return hs_text_is(command, "set");
}

static void parse(const char *text, struct hs_guard_info *i)
{
    struct info_extra extra;
    struct hs_reply reply = {.type = HS_REPLY_BULK, .text = text, .n = strlen(text)};
    ck_assert(guard_io_parse_info(&reply, is_set, i, &extra));
}

static struct hs_guard_info info(const char *text)
{
    struct hs_guard_info i = {0};
    parse(text, &i);
    return i;
}

#define CHANGED(changes, expired) \
    "# Server\r\nrun_id:a\r\n# Persistence\r\nrdb_changes_since_last_save:" #changes \
    "\r\nexpired_keys:" #expired "\r\n# Commandstats\r\ncmdstat_get:calls=9,failed_calls=0\r\n"

static const struct {
    const char *text;
    int64_t writes;
} changes[] = {
    {CHANGED(0, 5), 0},
    {CHANGED(5, 5), 0}, /* Valkey 9.2 */
    {CHANGED(6, 5), 6},
    {CHANGED(7, 5) "expired_fields:2\r\n", 0},
    {CHANGED(1, 5) "cmdstat_set:calls=1,rejected_calls=0,failed_calls=0\r\n", 1},
    {CHANGED(5, 5) "cmdstat_set:calls=0,rejected_calls=3,failed_calls=0\r\n", 0},
    {CHANGED(5, 5) "cmdstat_set:calls=1,rejected_calls=0,failed_calls=1\r\n", 0},
    {"# Persistence\r\nrdb_changes_since_last_save:5\r\nexpired_keys:5\r\n", 5},
};

TEST(an_expiry_is_no_write_and_hides_none, .loops = ROWS(changes))
{
    ck_assert_int_eq(info(changes[_i].text).writes, changes[_i].writes);
}

TEST(a_write_is_remembered_until_the_server_restarts)
{
    struct hs_guard_info i = info(CHANGED(6, 5));
    parse(CHANGED(6, 9), &i);
    ck_assert_int_eq(i.writes, 6);
    i.run++;
    parse(CHANGED(6, 9), &i);
    ck_assert_int_eq(i.writes, 0);
}

static void report(struct hs_guard_info *i, int changes_n, int expired_n, const char *set)
{
    char text[256];
    snprintf(text, sizeof(text),
             "# Server\r\nrun_id:a\r\n# Persistence\r\nrdb_changes_since_last_save:%d\r\n"
             "expired_keys:%d\r\n# Commandstats\r\n%s",
             changes_n, expired_n, set);
    parse(text, i);
}

/* The start's own changes are an AOF's replay, or the deletion of a slot that has moved. */
TEST(only_a_write_command_that_changes_data_is_a_clients_write, .loops = 8)
{
    enum { NONE, REFUSED, FAILS, CHANGES_NOTHING, WRITES, COMMANDS };
    static const char *const stats[COMMANDS] = {
        [NONE] = "",
        [REFUSED] = "cmdstat_set:calls=0,rejected_calls=1,failed_calls=0\r\n",
        [FAILS] = "cmdstat_set:calls=1,failed_calls=1\r\n",
        [CHANGES_NOTHING] = "cmdstat_set:calls=1,failed_calls=0\r\n",
        [WRITES] = "cmdstat_set:calls=1,failed_calls=0\r\n",
    };
    int own_n = _i & 1 ? 700 : 0, expired_n = _i & 2 ? 5 : 0;
    bool saves = _i & 4;
    for (int command = 0; command < COMMANDS; command++) {
        struct hs_guard_info i = {0};
        report(&i, own_n + expired_n, expired_n, "");
        ck_assert(!i.health.has_written);
        int changes_n = (saves ? 0 : own_n + expired_n) + (command == WRITES);
        report(&i, changes_n, expired_n, stats[command]);
        ck_assert_int_eq(i.health.has_written, command == WRITES);
        report(&i, 0, expired_n, stats[command]);
        ck_assert_int_eq(i.health.has_written, command == WRITES);
    }
}

TEST(the_rest_of_a_load_is_known_only_with_the_size_of_the_file)
{
#define LOADING(total, loaded) \
    "# Persistence\r\nloading:1\r\nloading_total_bytes:" #total \
    "\r\nloading_loaded_bytes:" #loaded "\r\n"
    ck_assert_int_eq(info(LOADING(900, 200)).unloaded_bytes, 700);
    ck_assert_int_eq(info(LOADING(900, 900)).unloaded_bytes, 0);
    ck_assert_int_eq(info(LOADING(900, 901)).unloaded_bytes, -1);
    ck_assert_int_eq(info(LOADING(0, 0)).unloaded_bytes, -1);
}
