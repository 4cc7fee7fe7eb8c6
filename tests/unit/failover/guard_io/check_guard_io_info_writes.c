/* check_guard_io_info_writes.c - which changes of a server are its clients' writes, or a load. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_int.h"
#include "hs_test.h"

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

START_TEST(an_expiry_is_no_write_and_hides_none)
{
    ck_assert_int_eq(info(changes[_i].text).writes, changes[_i].writes);
}
END_TEST

START_TEST(a_write_is_remembered_until_the_server_restarts)
{
    struct hs_guard_info i = info(CHANGED(6, 5));
    parse(CHANGED(6, 9), &i);
    ck_assert_int_eq(i.writes, 6);
    i.run++;
    parse(CHANGED(6, 9), &i);
    ck_assert_int_eq(i.writes, 0);
}
END_TEST

START_TEST(the_rest_of_a_load_is_known_only_with_the_size_of_the_file)
{
#define LOADING(total, loaded) \
    "# Persistence\r\nloading:1\r\nloading_total_bytes:" #total \
    "\r\nloading_loaded_bytes:" #loaded "\r\n"
    ck_assert_int_eq(info(LOADING(900, 200)).unloaded_bytes, 700);
    ck_assert_int_eq(info(LOADING(900, 900)).unloaded_bytes, 0);
    ck_assert_int_eq(info(LOADING(900, 901)).unloaded_bytes, -1);
    ck_assert_int_eq(info(LOADING(0, 0)).unloaded_bytes, -1);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("guard_io writes");
    TCase *t = tcase_create("writes");
    tcase_add_loop_test(t, an_expiry_is_no_write_and_hides_none, 0,
                        sizeof(changes) / sizeof(changes[0]));
    tcase_add_test(t, a_write_is_remembered_until_the_server_restarts);
    tcase_add_test(t, the_rest_of_a_load_is_known_only_with_the_size_of_the_file);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
