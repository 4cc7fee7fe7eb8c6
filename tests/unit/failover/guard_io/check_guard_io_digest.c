/* check_guard_io_digest.c - which settings count as a difference, and what reading them costs. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_world.h"

static uint64_t term(const char *name, const char *value)
{
    return guard_io_digest(p->setting_names, p->lanes[MASTER].values,
                           (struct hs_arg){name, strlen(name)},
                           (struct hs_arg){value, strlen(value)});
}

TEST(an_unknown_setting_counts_even_if_the_table_is_full)
{
    char name[96];
    for (int i = 0; i < 2 * SETTINGS_MAX; i++) {
        snprintf(name, sizeof(name), "future-%0*d", i % 70, i);
        ck_assert_uint_ne(term(name, "yes"), term(name, "no"));
    }
}

TEST(ports_may_differ_unless_one_is_closed)
{
    ck_assert_uint_eq(term("tls-port", "7000"), term("tls-port", "7001"));
    ck_assert_uint_ne(term("tls-port", "7000"), term("tls-port", "0"));
    ck_assert_uint_eq(term("cluster-announce-hostname", "a"),
                      term("cluster-announce-hostname", "b"));
    ck_assert_uint_ne(term("cluster-announce-hostname", "a"),
                      term("cluster-announce-hostname", ""));
}

TEST(swapped_values_do_not_cancel_out)
{
    ck_assert_uint_ne(term("a", "1") + term("b", "2"), term("a", "2") + term("b", "1"));
}

TEST(a_long_list_of_differences_is_cut)
{
    char name[32], text[HS_GUARD_IO_DIFFERENCE_LEN];
    const struct hs_guard_forecast f = {.replica = GUARD, .difference = "settings"};
    p->servers[MASTER].has_settings = p->servers[GUARD].has_settings = true;
    for (int i = 0; i < 50; i++) {
        snprintf(name, sizeof(name), "future-%d", i);
        term(name, "yes");
        hs_guard_io_difference(p, MASTER, &f, text);
        ck_assert(i > 0 || strcmp(text, "settings: future-0") == 0);
    }
    ck_assert_str_eq(text + sizeof(text) - 4, "...");
}

TEST(users_are_listed_less_often_only_if_they_can_explain_a_slow_reply, .loops = 3)
{
    static const struct {
        int users_n, reply_ms, pace_ms;
    } rows[] = {{300, 170, 102000}, {300, 2, 0}, {3, 170, 0}};
    char text[8192] = "", *end = text;
    for (int i = 0; i < rows[_i].users_n; i++)
        end = stpcpy(end, "$10\r\nuser a off\r\n");
    look();
    struct conn c = {.node = MASTER, .users_asked_at = p->now - rows[_i].reply_ms};
    guard_io_users_reply(
        p, &c,
        &(struct hs_reply){
            .type = HS_REPLY_ARRAY, .text = text, .n = strlen(text), .number = rows[_i].users_n});
    ck_assert_int_eq(p->lanes[MASTER].users.retry_at - p->now, rows[_i].pace_ms);
}

FIXTURE(.setup = setup, .teardown = teardown);
