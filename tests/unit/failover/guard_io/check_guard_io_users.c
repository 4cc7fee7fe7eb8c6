/* check_guard_io_users.c - the text of ACL LIST. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_int.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

static struct hs_guard_settings user(const char *rules)
{
    char text[256];
    struct hs_guard_settings s = {0};
    struct hs_reply list = {.type = HS_REPLY_ARRAY, .text = text};
    list.n = (size_t)snprintf(text, sizeof(text), "$%zu\r\nuser app on %s\r\n",
                              strlen("user app on ") + strlen(rules), rules);
    ck_assert_uint_eq(guard_io_parse_users(&list, &s), 1);
    return s;
}

TEST(acl_rules_may_change_places_only_if_their_meaning_stays, .loops = 5)
{
    static const struct {
        const char *a, *b;
        bool is_same_set, is_same;
    } rows[] = {
        {"~* +@all -@dangerous +keys", "~* +@all +keys -@dangerous", true, false},
        {"~a ~b -@all +get +set", "~b ~a -@all +set +get", true, true},
        {"-@all (~a -@all +get) (~b -@all +set)", "-@all (~b -@all +set) (~a -@all +get)", true,
         true},
        {"-@all (~a -@all +get) (~b -@all +set)", "-@all (~a -@all +set) (~b -@all +get)", false,
         false},
        {"sanitize-payload +@all", "+@all", true, true},
    };
    struct hs_guard_settings a = user(rows[_i].a), b = user(rows[_i].b);
    ck_assert_int_eq(a.acl == b.acl, rows[_i].is_same_set);
    ck_assert_int_eq(a.acl_order == b.acl_order, rows[_i].is_same);
}

static struct hs_guard_settings with_role(const char *role, const char *rules)
{
    char text[256];
    struct hs_guard_settings s = {0};
    struct hs_reply list = {.type = HS_REPLY_ARRAY, .text = text};
    list.n = (size_t)snprintf(text, sizeof(text), "$%zu\r\n%s\r\n$%zu\r\n%s\r\n", strlen(rules),
                              rules, strlen(role), role);
    ck_assert_uint_eq(guard_io_parse_users(&list, &s), 2);
    return s;
}

TEST(a_user_has_the_rights_of_its_roles)
{
    const char *app = "user app on nopass -@all role=reader";
    struct hs_guard_settings reads = with_role("role reader ~app:* -@all +@read", app);
    struct hs_guard_settings pings = with_role("role reader -@all +ping", app);
    ck_assert(reads.users_n == 1 && reads.logins[0].has_keys);
    ck_assert(pings.users_n == 1 && !pings.logins[0].has_keys && pings.acl != reads.acl);
    ck_assert_uint_eq(with_role("role reader -@all", app).users_n, 0);
    ck_assert_uint_eq(with_role("role a +@all", "user app on nopass -@all").users_n, 0);
    ck_assert_uint_eq(with_role("role a -@all", "user app on nopass role=a,unlisted").users_n, 1);
}
