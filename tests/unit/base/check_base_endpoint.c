/* Addresses as people type them, and as Redis tools print them. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/base.h"

#include <string.h>

#define COUNT(a) (int)(sizeof(a) / sizeof((a)[0]))

static const struct {
    const char *text, *read_as;
} lists[] = {
    {"db", "db:6379"},
    {"my_db.example.:7000", "my_db.example.:7000"},
    {"10.0.0.1 7000", "10.0.0.1:7000"},
    {"a 7000 b 7001 c", "a:7000 b:7001 c:6379"},
    {" a:1,b:2, c 3 ,\td,\r\n", "a:1 b:2 c:3 d:6379"},
    {"a 123456789012", "a:6379 123456789012:6379"},
    {"::1", "[::1]:6379"},
    {"[::1]", "[::1]:6379"},
    {"[::1]:7000", "[::1]:7000"},
    {"[::1] 7000", "[::1]:7000"},
    {"::1 7000", "[::1]:7000"},
    {"::1:17000", "[::1]:17000"},
    {"::1:7000", "[::1:7000]:6379"},
    {"[fe80::1%eth0]:1", "[fe80::1%eth0]:1"},
    {"10.0.0.1:7000@17000", "10.0.0.1:7000"},
    {"::1:7000@17000", "[::1]:7000"},
    {"10.0.0.1:1@2,db-1 10.0.0.2:1@2,,shard-id=ab", "10.0.0.1:1 10.0.0.2:1"},
    {"10.0.0.1:1@2,10.0.0.2:3@4", "10.0.0.1:1 10.0.0.2:3"},
    {"redis://db", "db:6379"},
    {"REDIS://db:1/ valkey://[::1]:2/0", "db:1 [::1]:2"},
    {"redis://u:p,@/@a:1,rediss://u:p@b:2,c:3", "a:1 b:2 c:3"},
};

TEST(a_list_is_read_address_by_address, .loops = COUNT(lists))
{
    char all[1024] = "", one[HS_ENDPOINT_TEXT_LEN];
    struct hs_endpoint e;
    for (const char *p = lists[_i].text; *p != '\0';) {
        size_t n = strlen(all);
        ck_assert_pstr_eq(hs_endpoint_shift(&p, 6379, &e), NULL);
        hs_endpoint_text(e.host, e.port, one);
        snprintf(all + n, sizeof(all) - n, "%s%s", n > 0 ? " " : "", one);
    }
    ck_assert_str_eq(all, lists[_i].read_as);
}

static const struct {
    const char *text, *cause;
} refusals[] = {
    {"", "host is missing"},         {":7000", "host is missing"},
    {"7000", "number alone"},        {"a:", "1 to 65535"},
    {"a:0", "1 to 65535"},           {"a:65536", "1 to 65535"},
    {"a 70000", "1 to 65535"},       {"a:4294967297", "1 to 65535"},
    {"a:1@0", "1 to 65535"},         {"a@17000", "client port is missing"},
    {"[::1", "not an address"},      {"[::1]7", "not an address"},
    {"a:1:2", "not an address"},     {"a;b", "not an address"},
    {"a:1,b:2", "only one"},         {"/run/redis.sock", "Unix socket"},
    {"u:p@a:1", "needs a URL"},      {"http://a", "must start with"},
    {"redis://", "host is missing"}, {"redis://a?ssl=true", "no options"},
    {"redis://a/x", "no options"},   {"redis://:a%00b@a", "%00"},
};

TEST(a_refusal_names_its_cause, .loops = COUNT(refusals))
{
    struct hs_endpoint e;
    const char *why = hs_endpoint_parse(refusals[_i].text, 6379, &e);
    ck_assert_ptr_nonnull(why);
    ck_assert_msg(strstr(why, refusals[_i].cause) != NULL, "%s", why);
}

TEST(a_url_has_credentials_and_a_transport)
{
    struct hs_endpoint e;
    ck_assert_ptr_null(hs_endpoint_parse("rediss://op%40s:a:b%2f@%z@db:1", 0, &e));
    ck_assert_str_eq(e.user, "op@s");
    ck_assert_str_eq(e.password, "a:b/@%z");
    ck_assert(e.uses_tls);
    ck_assert_ptr_null(hs_endpoint_parse("redis://secret@db:1", 0, &e));
    ck_assert_str_eq(e.user, "");
    ck_assert_str_eq(e.password, "secret");
    ck_assert(!e.uses_tls);
}

TEST(a_required_port_is_the_last_group_of_a_bare_ipv6_address)
{
    struct hs_endpoint e;
    ck_assert_ptr_null(hs_endpoint_parse("::1:7000", 0, &e));
    ck_assert_str_eq(e.host, "::1");
    ck_assert_ptr_null(hs_endpoint_parse("fd00::1:2 7000", 0, &e));
    ck_assert_str_eq(e.host, "fd00::1:2");
    ck_assert_ptr_nonnull(hs_endpoint_parse("::1", 0, &e));
    ck_assert_ptr_null(hs_endpoint_parse("::1:7000", 6379, &e));
    ck_assert(e.is_ambiguous);
    ck_assert(!e.has_port);
}

TEST(a_host_name_has_at_most_255_characters)
{
    char name[HS_ENDPOINT_HOST_LEN + 1] = "";
    struct hs_endpoint e;
    memset(name, 'a', HS_ENDPOINT_HOST_LEN);
    ck_assert_ptr_nonnull(hs_endpoint_parse(name, 1, &e));
    ck_assert_ptr_null(hs_endpoint_parse(name + 1, 1, &e));
    ck_assert_str_eq(e.host, name + 1);
}
