/* check_definitions.c - which definitions are valid, to the byte, and how they are read. */
/* test: group=compute jobs=quick,asan */
#include "counted_heap.h"
#include "written_fields.h"

#include <stdio.h>

#define WEB "service=web|id=a|port=80|"
#define CHECK WEB "check=c|"

static struct hs_field_buffer buffer;

/* `word` is part of the expected error, or NULL for valid fields. */
static void ck_error(const char *why, const char *word, const char *input)
{
    ck_assert_msg(word != NULL ? why != NULL && strstr(why, word) != NULL : why == NULL,
                  "%.100s: %s", input, why != NULL ? why : "valid");
}

static const struct {
    const char *text, *error;
} cases[] = {
    {"", NULL},
    {"service=A-b_c.d:9|id=\xc3\xbc ~|port=0|unknown=\t|", NULL},
    {"service=web|id=a|port=80", "terminated"},
    {"id=a|service=web|port=80|", "start with a service"},
    {WEB "tag=\xff|", "UTF-8"},
    {WEB "tag=\xc3\xbc\xc3|", "UTF-8"},
    {"service=|id=a|port=80|", "Name"},
    {"service=a b|id=a|port=80|", "Name"},
    {"service=web|port=80|", "ID"},
    {"service=web|id=a\x7f|port=80|", "ID"},
    {"service=web|id=\xc3\xbc\n|port=80|", "ID"},
    {"service=web|id=a|", "Port"},
    {"service=web|id=a|port=65535|", NULL},
    {"service=web|id=a|port=65536|", "Port"},
    {WEB "address=::1|", NULL},
    {WEB "address=a-b.c_d.|", NULL},
    {WEB "address=a..b|", "Address"},
    {WEB "address=.|", "Address"},
    {WEB "address=/|", "Address"},
    {WEB "address=a/b|", "Address"},
    {WEB "meta.a=|", NULL},
    {WEB "meta.=v|", "Meta key"},
    {WEB "meta.a.b=v|", "Meta key"},
    {WEB "tagged.lan=0 |tagged.wan=65535 host|", NULL},
    {WEB "tagged.lan=0 host|", NULL},
    {WEB "tagged.lan=65536 host|", "TaggedAddresses"},
    {WEB "tagged.lan=80|", "TaggedAddresses"},
    {WEB "tagged.=80 host|", "TaggedAddresses"},
    {WEB "tagged.lan|", "TaggedAddresses"},
    {WEB WEB, "same ID"},
    {WEB "service=|id=b|port=80|service=db|id=c|port=1|", "Name"},
    {WEB "check=|", "a CheckID"},
    {CHECK "service=web|id=b|port=80|check=c|", "same CheckID"},
    {CHECK "http=/|method=PUT|header=A: b ~|", NULL},
    {CHECK "http=http://h|check=d|http=https://h/~!|", NULL},
    {CHECK "http=http:///a|", "http://HOST"},
    {CHECK "http=https://?a|", "http://HOST"},
    {CHECK "http=ftp://h|check=d|", "http://HOST"},
    {CHECK "http=/a b|", "without blanks"},
    {CHECK "method=|", "Method"},
    {CHECK "method=Get|", "Method"},
    {CHECK "header=: b|", "Header"},
    {CHECK "header=A b: c|", "Header"},
    {CHECK "header=A: \t|", "Header"},
    {CHECK "tcp=|check=d|tcp=h:1|check=e|grpc=h:1/s|server-name=h|", NULL},
    {CHECK "tcp=h|", "TCP check"},
    {CHECK "tcp=h:1/|", "TCP check"},
    {CHECK "grpc=h|", "GRPC check"},
    {CHECK "http=/|tcp=|", "only one"},
    {CHECK "grpc=h:1|ttl=50|result=000|", "only one"},
    {CHECK "server-name=h:1|", "TLSServerName"},
    {CHECK "server-name=|", "TLSServerName"},
    {CHECK "interval=50|timeout=1|deregister-after=1|ttl=50|result=999|", NULL},
    {CHECK "interval=49|", "Interval"},
    {CHECK "ttl=49|result=000|", "TTL must"},
    {CHECK "timeout=0|", "Timeout"},
    {CHECK "deregister-after=0|", "Deregister"},
    {CHECK "fall=1000000|rise=1|warn-after=1000000|result=000|", NULL},
    {CHECK "fall=0|", "fall="},
    {CHECK "rise=1000001|", "rise="},
    {CHECK "fall=2|warn-after=3|", "FailuresBeforeWarning"},
    {CHECK "fall=2|warn-after=0|", "FailuresBeforeWarning"},
    {CHECK "ttl=50|", "three digits"},
    {CHECK "result=00|", "three digits"},
    {CHECK "result=abc|", "three digits"},
};

TEST(an_error_names_the_wrong_field)
{
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *why = hs_definitions_check(fields_of(cases[i].text));
        ck_error(why, cases[i].error, cases[i].text);
        ck_assert(!hs_definitions_is_full(why));
    }
}

#define LABEL "123456789012345678901234567890123456789012345678901234567890123."

/* At most `max` letters may stand between `head` and `tail`. */
static const struct {
    const char *head, *tail;
    size_t max;
    const char *error;
} lengths[] = {
    {"service=", "|id=a|port=1|", 63, "Name"},
    {"service=a|port=1|id=", "|", 255, "ID"},
    {WEB "address=a.", ".b|", 63, "Address"},
    {WEB "address=" LABEL LABEL LABEL, "|", 253 - 192, "Address"},
    {WEB "meta.", "=v|", 128, "Meta key"},
    {WEB "tag=", "|", 4096, "4 KiB"},
    {WEB "tag=|tag=ab|meta.k=v|tagged.a=1 h|tag=", "|", 4096 - 1 - 2 - 2 - 5, "4 KiB"},
    {WEB "check=", "|", 271, "CheckID"},
    {CHECK "http=/", "|", 2047, "2048"},
    {CHECK "grpc=h:1/", "|", 255, "GRPC"},
    {CHECK "check-notes=", "|", 245760 - 33 - 13, "240 KiB"},
    {CHECK "http=/|check-notes=", "|", 245760 - 33 - 13, "240 KiB"}, /* the URL is private */
};

TEST(a_limit_holds_to_the_byte)
{
    static char text[HS_DEFINITIONS_MAX];
    for (size_t i = 0; i < sizeof(lengths) / sizeof(lengths[0]); i++) {
        for (size_t more = 0; more <= 1; more++) {
            snprintf(text, sizeof(text), "%s%.250000s%s", lengths[i].head,
                     letters(lengths[i].max + more), lengths[i].tail);
            ck_error(hs_definitions_check(fields_of(text)), more ? lengths[i].error : NULL, text);
        }
    }
}

static void add_instance(uint32_t number)
{
    hs_fields_put(&buffer, "service=web");
    hs_fields_put(&buffer, "id=%u", number);
    hs_fields_put(&buffer, "port=80");
}

static void ck_is_full_after(const char *field, const char *limit)
{
    ck_error(hs_definitions_check_buffer(&buffer), NULL, limit);
    hs_fields_put(&buffer, "%s", field);
    ck_error(hs_definitions_check_buffer(&buffer), limit, field);
    ck_assert(hs_definitions_is_full(hs_definitions_check_buffer(&buffer)));
    hs_fields_clear(&buffer);
}

TEST(the_instances_of_a_member_share_its_limits)
{
    hs_fields_clear(&buffer);
    for (uint32_t i = 0; i < 256; i++)
        add_instance(i);
    ck_is_full_after("service=web", "256 instances");
    add_instance(0);
    for (uint32_t i = 0; i < 512; i++)
        hs_fields_put(&buffer, "check=%u", i);
    ck_is_full_after("check=last", "512 Checks");
    for (uint32_t i = 0; i < 32; i++) {
        add_instance(i);
        hs_fields_put(&buffer, "tag=%s", letters(4096));
    }
    add_instance(32);
    ck_is_full_after("tag=x", "128 KiB");
    add_instance(0);
    hs_fields_put(&buffer, "%s", letters((384 << 10) - buffer.n - 1));
    ck_is_full_after("", "384 KiB");
}

static void ck_is_wide_after(const char *field)
{
    ck_assert(hs_definitions_are_narrow(hs_fields_of(&buffer)));
    hs_fields_put(&buffer, "%s", field);
    ck_assert(!hs_definitions_are_narrow(hs_fields_of(&buffer)));
    hs_fields_clear(&buffer);
}

TEST(the_narrow_limits_are_those_of_2_0_0)
{
    hs_fields_clear(&buffer);
    for (uint32_t i = 0; i < 64; i++)
        add_instance(i);
    ck_is_wide_after("service=web");
    add_instance(0);
    for (uint32_t i = 0; i < 128; i++)
        hs_fields_put(&buffer, "check=%u", i);
    ck_is_wide_after("check=last");
    for (uint32_t i = 0; i < 8; i++) {
        add_instance(i);
        hs_fields_put(&buffer, "tag=%s", letters(4096));
    }
    add_instance(8);
    ck_is_wide_after("tag=x");
    add_instance(0);
    hs_fields_put(&buffer, "maintenance=%s",
                  letters((60 << 10) - buffer.n - sizeof("maintenance=")));
    ck_is_wide_after("tag=");
    add_instance(0);
    hs_fields_put(&buffer, "%s", letters((96 << 10) - buffer.n - 1));
    ck_is_wide_after("");
}

TEST(fields_are_appended_while_they_fit)
{
    hs_fields_clear(&buffer);
    hs_fields_put(&buffer, "%s", letters((384 << 10) - 5));
    hs_fields_append(&buffer, fields_of("a=12|"));
    ck_assert(buffer.is_full && buffer.n == (384 << 10) - 4);
    buffer.is_full = false;
    hs_fields_put(&buffer, "a=12");
    ck_assert(buffer.is_full && buffer.n == (384 << 10) - 4);
    buffer.is_full = false;
    hs_fields_append(&buffer, fields_of("a=1|"));
    ck_assert(!buffer.is_full && buffer.n == 384 << 10);
}

TEST(a_number_has_only_digits_and_a_maximum)
{
    struct hs_fields f = fields_of("a=2147483647|b=2147483648|c=|d=1x|e=21474836470|f=09|"
                                   "g=10000000000000|h=10000000000001|");
    ck_assert_int_eq(hs_fields_number(f, "a=", 7), 2147483647);
    ck_assert_int_eq(hs_fields_number(f, "b=", 7), -1);
    ck_assert_int_eq(hs_fields_number(f, "c=", 7), -1);
    ck_assert_int_eq(hs_fields_number(f, "d=", 7), -1);
    ck_assert_int_eq(hs_fields_number(f, "e=", 7), -1);
    ck_assert_int_eq(hs_fields_number(f, "f=", 7), 9);
    ck_assert_int_eq(hs_fields_number(f, "z=", 7), 7);
    ck_assert_int_eq(hs_fields_ms(f, "g=", 7), 10000000000000);
    ck_assert_int_eq(hs_fields_ms(f, "h=", 7), -1);
}

TEST(a_section_is_found_by_one_of_its_fields)
{
    struct hs_fields f = fields_of("s=1|id=a|s=2|id=b|s=3|id=c|"), one;
    ck_assert(hs_fields_find(f, "s=", "id=", "b", &one));
    ck_assert_str_eq(text_of(one), "s=2|id=b|");
    ck_assert(hs_fields_find(f, "s=", "id=", "a", &one));
    ck_assert(hs_fields_equal(one, one) && !hs_fields_equal(f, one) && !hs_fields_equal(one, f));
    ck_assert(hs_fields_equal(one, one) && !hs_fields_equal(f, one));
    ck_assert(!hs_fields_find(f, "s=", "id=", "d", &one));
}

static const struct {
    const char *text, *host, *rest; /* a NULL host: invalid */
} targets[] = {
    {"h:80", "h", ""},         {":80/a", "127.0.0.1", "/a"},
    {"[h]:80/a]", "h", "/a]"}, {"[::1]:80", "::1", ""},
    {"[h:80", NULL, NULL},     {"h:80@81", NULL, NULL},
    {"h:80 ", NULL, NULL},     {"h", NULL, NULL},
};

TEST(a_target_has_a_host_and_a_port)
{
    for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++) {
        struct hs_endpoint to;
        ck_assert_pstr_eq(hs_check_target(targets[i].text, &to), targets[i].rest);
        if (targets[i].host != NULL)
            ck_assert(strcmp(to.host, targets[i].host) == 0 && to.port == 80);
    }
}

TEST(how_a_check_is_run_stays_private)
{
    hs_fields_clear(&buffer);
    hs_definitions_put_public(&buffer, fields_of(CHECK "http=/|header=A: b|member-check=1|"));
    ck_assert_str_eq(text_of(hs_fields_of(&buffer)), CHECK "member-check=1|");
}

TEST(a_repeated_name_in_a_plain_list_gets_its_port_into_the_id)
{
    hs_fields_clear(&buffer);
    hs_definitions_put_plain(&buffer, "a 1 0\nb 2 0\na 65535 0\n");
    ck_assert_str_eq(text_of(hs_fields_of(&buffer)),
                     "service=a|id=a|port=1|check=service:a|service=b|id=b|port=2|check=service:b|"
                     "service=a|id=a:65535|port=65535|check=service:a:65535|");
    hs_fields_clear(&buffer);
    hs_definitions_put_plain(&buffer, "b 1 0\na 2 0\n");
    ck_assert_ptr_nonnull(strstr(text_of(hs_fields_of(&buffer)), "|id=a|"));
}

TEST(an_instance_has_the_first_of_its_worst_results)
{
    static const uint16_t rising[] = {HS_CHECK_PASSED, HS_CHECK_FLAPS, 429, HS_CHECK_REFUSED};
    struct hs_definition d = {.first_check = 1, .checks_n = 2};
    for (size_t a = 0; a < 4; a++)
        for (size_t b = 0; b < 4; b++)
            ck_assert_uint_eq(
                hs_definition_result(&d, (uint16_t[]){500, rising[a], rising[b], 500}),
                rising[a > b ? a : b]);
    ck_assert_uint_eq(hs_definition_result(&d, (uint16_t[]){0, 503, 500}), 503);
    d.is_in_maintenance = true;
    ck_assert_uint_eq(hs_definition_result(&d, (uint16_t[]){0, 0, 500}), HS_CHECK_MAINTENANCE);
}

TEST(a_copy_has_a_lower_case_key_and_the_checks_of_each_instance)
{
    static const char text[] = "service=A|id=a|port=1|check=a|check=b|service=web|id=b|port=2|"
                               "maintenance=|service=yZ|id=c|port=3|check=c|";
    struct hs_definitions *d = definitions_of(text);
    ck_assert_str_eq(text_of(d->fields), text);
    ck_assert_uint_eq(d->hash, hs_hash(d->fields.p, sizeof(text) - 1) | 1);
    ck_assert(d->n == 3 && d->checks_n == 3 && d->v[2].first_check == 2 && d->v[2].checks_n == 1);
    ck_assert(!d->v[0].is_in_maintenance && d->v[1].is_in_maintenance);
    ck_assert_str_eq(hs_definition_key(&d->v[0]), "a");
    ck_assert_ptr_eq(hs_definition_key(&d->v[1]), d->v[1].name);
    ck_assert_str_eq(hs_definition_key(&d->v[2]), "yz");
    ck_assert_str_eq(d->v[2].name, "yZ");
    hs_definitions_drop(d);
}

TEST(definitions_live_as_long_as_a_listing_refers_to_them)
{
    struct hs_definitions *d = definitions_of(CHECK);
    struct hs_listing *l = hs_listing_create(d, (uint16_t[]){3}), *place = NULL;
    heap.fails_in = 1;
    ck_assert_ptr_null(hs_listing_create(d, l->results));
    heap.fails_in = 1;
    ck_assert_ptr_null(hs_definitions_create(d->fields));
    hs_definitions_drop(d);
    hs_listing_assign(&place, l);
    hs_listing_drop(l);
    hs_listing_assign(&place, place);
    ck_assert_uint_eq(heap.blocks_n, 2);
    ck_assert(place->results[0] == 3 && place->definitions->v[0].port == 80);
    hs_listing_assign(&place, NULL);
    ck_assert(place == NULL && heap.blocks_n == 0);
}

FIXTURE(.teardown = ck_heap_is_empty, .timeout_s = 60);
