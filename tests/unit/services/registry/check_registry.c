/* What the changes do to the registry. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "registry_fixture.h"

#include "hearsay/text_file.h"

/* Sets "result=" of each TTL check to its current result. */
static void put_results(struct hs_field_buffer *b)
{
    const struct hs_beat *beat = NULL;
    for (char *p = b->p; p < b->p + b->n; p += strlen(p) + 1)
        if (strncmp(p, "check=", strlen("check=")) == 0)
            beat = hs_beats_find(&r->beats, p + strlen("check="));
        else if (strncmp(p, "result=", strlen("result=")) == 0 && beat != NULL && beat->ttl_ms != 0)
            snprintf(p, sizeof("result=000"), "result=%03u", beat->result % 1000U);
}

/* The values of the composed fields with that prefix. */
static const char *composed(const char *prefix)
{
    static char text[4096];
    hs_fields_clear(&r->scratch);
    hs_fields_append(&r->scratch, hs_fields_of(&r->configured));
    hs_fields_append(&r->scratch, hs_fields_of(&r->registered));
    put_results(&r->scratch);
    ck_assert_pstr_eq(sections_check(&r->scratch, &r->composition), NULL);
    struct hs_fields f = hs_fields_of(&r->composition.instances);
    size_t n = 0;
    text[0] = '\0';
    for (const char *value; (value = hs_fields_next(&f, prefix)) != NULL;)
        n += (size_t)snprintf(text + n, sizeof(text) - n, "%s%s", n > 0 ? " " : "", value);
    return text;
}

TEST(an_added_check_outlasts_a_second_registration_but_not_its_instance)
{
    ck_assert(hs_registry_add(r, "a", fields("check=added" TTL)).is_unknown);
    ACCEPTS(hs_registry_register(r, fields("service=web|id=a|port=1|check=own" TTL)));
    ACCEPTS(hs_registry_add(r, "a", fields("check=added" TTL)));
    ACCEPTS(hs_registry_report(r, "added", HS_CHECK_PASSED));
    uint64_t number = r->changes_n;
    ck_assert_uint_eq(hs_registry_add(r, "a", fields("check=added" TTL)).number, number);
    ACCEPTS(hs_registry_register(r, fields("service=web|id=a|port=1|check=next" TTL)));
    ck_assert_str_eq(composed("check="), "next own added");
    ACCEPTS(hs_registry_remove(r, "own"));
    ck_assert_str_eq(composed("result="), "001 000");
    ACCEPTS(hs_registry_register(r, fields("service=web|id=a|port=1|tag=new")));
    ck_assert_str_eq(composed("check="), "next added");
    ACCEPTS(hs_registry_remove(r, "next"));
    ck_assert(hs_registry_remove(r, "next").is_unknown);
    ck_assert_str_eq(composed("check="), "added");
    ACCEPTS(hs_registry_replace(r, fields("service=web|id=a|port=1")));
    ck_assert_str_eq(composed("check="), "");
    ACCEPTS(hs_registry_add(r, "a", fields("check=added" TTL)));
    ACCEPTS(hs_registry_deregister(r, "a"));
    ck_assert_uint_eq(r->registered.n, 0);
}

TEST(a_configured_instance_takes_checks_reports_and_maintenance)
{
    const char *db = "service=db|id=db|port=1|check=own" TTL;
    ACCEPTS(configure(db));
    ACCEPTS(hs_registry_add(r, "db", fields("check=added" TTL)));
    ACCEPTS(hs_registry_report(r, "own", HS_CHECK_PASSED));
    ACCEPTS(hs_registry_maintain(r, "db", "why"));
    ACCEPTS(configure(db));
    ck_assert_str_eq(composed("check="), "own added");
    ck_assert_str_eq(composed("result="), "000 001");
    ck_assert_str_eq(composed("maintenance="), "why");
    ck_assert_ptr_nonnull(strstr(hs_registry_remove(r, "own").why, "configuration"));
    ck_assert_ptr_nonnull(strstr(hs_registry_add(r, "", fields("check=own")).why, "configuration"));
    ck_assert_ptr_nonnull(strstr(configure("service=|id=other|check=c").why, "ServiceID"));
    ACCEPTS(configure(""));
    ck_assert_uint_eq(r->registered.n, 0);
}

TEST(the_configuration_takes_over_an_instance_with_its_added_checks)
{
    ACCEPTS(hs_registry_register(r, fields("service=web|id=a|port=1|check=old")));
    ACCEPTS(hs_registry_add(r, "a", fields("check=added")));
    ACCEPTS(hs_registry_add(r, "", fields("check=new")));
    ACCEPTS(configure("service=web|id=a|port=2|check=new"));
    ck_assert_str_eq(composed("check="), "new added");
}

TEST(an_instance_goes_with_a_check_whose_id_the_configuration_takes)
{
    ACCEPTS(hs_registry_register(r, fields("service=web|id=a|port=1|check=own")));
    ACCEPTS(hs_registry_register(r, fields("service=web|id=b|port=1")));
    ACCEPTS(hs_registry_add(r, "b", fields("check=added")));
    ACCEPTS(hs_registry_register(r, fields("service=web|id=c|port=1|check=other")));
    ck_assert_ptr_nonnull(configure("service=db|id=db|port=1|check=own|check=own").why);
    ck_assert_str_eq(composed("id="), "a b c");
    ACCEPTS(configure("service=db|id=db|port=1|check=own|check=added"));
    ck_assert_str_eq(composed("id="), "db c");
}

TEST(the_configuration_displaces_critical_and_then_old_instances_of_a_full_member)
{
    char text[256] = "";
    for (int i = 0; i < HS_INSTANCES_MAX; i++)
        ACCEPTS(hs_registry_register(
            r, fields("service=%s|id=<%d>|port=1|check=c%d|ttl=1000|result=000",
                      i == 0 ? "db" : "web", i, i)));
    ACCEPTS(hs_registry_report(r, "c9", HS_CHECK_EXPIRED));
    const char *order[] = {"<9>", "<1>", "<2>"};
    for (int i = 0; i < 3; i++) {
        ck_assert_ptr_nonnull(strstr(composed("id="), order[i]));
        snprintf(strchr(text, '\0'), 64, "%sservice=x|id=x%d|port=1", i > 0 ? "|" : "", i);
        ACCEPTS(configure(text));
        ck_assert_ptr_null(strstr(composed("id="), order[i]));
    }
    ck_assert_uint_eq(hs_fields_count(hs_fields_of(&r->registered), "service="),
                      HS_INSTANCES_MAX - 3);
    ck_assert_ptr_nonnull(strstr(composed("id="), "x2 <0> <3> <4>"));
}

TEST(the_configuration_displaces_only_the_checks_of_the_member_that_exceed_the_limit)
{
    for (int i = 0; i < 257; i++)
        ACCEPTS(hs_registry_add(r, "", fields("check=c%d", i)));
    ACCEPTS(configure("service=a|id=a|port=1|service=b|id=b|port=1"));
    ck_assert(hs_registry_remove(r, "c256").is_unknown);
    ACCEPTS(hs_registry_remove(r, "c255"));
}

TEST(a_check_of_the_member_applies_to_every_instance_up_to_the_limit)
{
    ACCEPTS(hs_registry_register(r, fields("service=web|id=a|port=1")));
    ACCEPTS(hs_registry_add(r, "", fields("check=disk|check-name=Disk" TTL)));
    ACCEPTS(hs_registry_register(r, fields("service=web|id=b|port=1|check=own")));
    ck_assert_str_eq(composed("check="), "_member:1:a own _member:1:b");
    ck_assert_str_eq(composed("member-check="), "disk disk");
    ck_assert_str_eq(composed("check-name="), "Disk Disk");
    ck_assert_ptr_nonnull(hs_registry_register(r, fields("service=x|id=x|port=1|check=disk")).why);
    for (int i = 1; i < 255; i++)
        ACCEPTS(hs_registry_add(r, "", fields("check=c%d", i)));
    ck_assert_ptr_nonnull(strstr(hs_registry_add(r, "", fields("check=last")).why, "512 Checks"));
    ACCEPTS(hs_registry_add(r, "a", fields("check=last")));
}

TEST(a_full_member_gives_up_only_critical_instances_of_the_same_service)
{
    for (int i = 0; i < HS_INSTANCES_MAX; i++)
        ACCEPTS(
            hs_registry_register(r, fields("service=%s|id=<%d>|port=1|check=c%d%s",
                                           i == 0 ? "db" : "web", i, i, i == 1 ? TTL : "|tcp=")));
    hs_registry_note_failure(r, beat("c0")->target, 1);
    hs_registry_note_failure(r, beat("c7")->target, 3);
    hs_registry_note_failure(r, beat("c9")->target, 2);
    const char *order[] = {"<9>", "<7>", "<1>"};
    for (int i = 0; i < 3; i++) {
        ck_assert_ptr_nonnull(
            hs_registry_register(r, fields("service=web|id=x|port=1|check=c5")).why);
        ck_assert_ptr_nonnull(strstr(composed("id="), order[i]));
        ACCEPTS(hs_registry_register(r, fields("service=web|id=new%d|port=1", i)));
        ck_assert_ptr_null(strstr(composed("id="), order[i]));
    }
    ck_assert(
        hs_definitions_is_full(hs_registry_register(r, fields("service=web|id=x|port=1")).why));
    ck_assert_uint_eq(hs_fields_count(hs_fields_of(&r->registered), "service="), HS_INSTANCES_MAX);
}

TEST(a_ttl_of_a_year_expires_on_time)
{
    const int64_t year_ms = INT64_C(365) * 86400 * 1000;
    ACCEPTS(hs_registry_register(
        r, fields("service=a|id=a|port=1|check=c|ttl=%lld|result=000", (long long)year_ms)));
    int64_t at = beat("c")->at + year_ms;
    ck_assert_int_eq(hs_registry_expire(r, beat("c")->target, at - 1), at);
    ck_assert_str_eq(composed("result="), "000");
    hs_registry_expire(r, beat("c")->target, at);
    ck_assert_str_eq(composed("result="), "012");
}

#define WEB "service=web\nid=a\nport=80\n"

static const struct {
    const char *text, *ids_or_cause;
    uint32_t line; /* 0 for a file that loads */
} files[] = {
    {"", "", 0},
    {"\xef\xbb\xbf\r\n", "", 0},
    {"hearsay-services 1\n" WEB "end", "a", 0},
    {"\xef\xbb\xbf"
     "hearsay-services 1 \r\n\r\nservice=web\r\n# x\r\nid=a\r\nport=80\r\nend\r\n\n",
     "a", 0},
    {"hearsay-services 2\nservice=\nid=gone\ncheck=c\n" WEB "end\n", "a", 0},
    {"hearsay-services 3\n" WEB "end\n", "reads only", 1},
    {"hearsay-services 1\nservice=web\nport=80\ncheck=c\nid=a\nend\n", "before the first check", 2},
    {WEB "end\n", "first line", 1},
    {"hearsay-services 1\n" WEB, "cut off", 5},
    {"hearsay-services 1\nend\n\n" WEB, "follows", 4},
    {"hearsay-services 1\r\n" WEB "\r\n" WEB "end\n", "same ID", 6},
    {"hearsay-services 2\n" WEB "service=\nid=gone\ncheck=c\nttl=1000\nend\n", "result", 8},
    {"hearsay-services 1\n" WEB "check=c\nhttps=https://a\nend\n", "known key", 6},
    {"hearsay-services 1\n" WEB "check=c\nttl =1000\nend\n", "known key", 6},
    {"hearsay-services 1\n" WEB "checks=c\ntcp=\nend\n", "known key", 5},
    {"hearsay-services 1\n" WEB "check=c\n" WEB "tcp=\nend\n", "must follow", 9},
    {"hearsay-services 1\n" WEB "check=c\ntcp=\n\ninterval=1s\nfall=2\ncheck=d\nend\n", "Interval",
     8},
};

TEST(a_file_loads_however_it_was_saved_or_its_fault_is_named, .loops = ROWS(files))
{
    uint32_t line;
    struct hs_buffer text = {0};
    hs_text_decode(files[_i].text, strlen(files[_i].text), &text);
    const char *why = registry_text_read(text.p, text.n, &r->registered, &r->composition, &line);
    hs_buffer_free(&text);
    if (files[_i].line == 0) {
        ck_assert_pstr_eq(why, NULL);
        ck_assert_str_eq(composed("id="), files[_i].ids_or_cause);
    } else {
        ck_assert_ptr_nonnull(strstr(why, files[_i].ids_or_cause));
        ck_assert_uint_eq(line, files[_i].line);
    }
    why = registry_text_read("h\0", 2, &r->registered, &r->composition, &line);
    ck_assert_ptr_nonnull(strstr(why, "NUL"));
}

TEST(a_later_write_changes_the_result_of_no_earlier_write)
{
    struct hs_registry_change first = hs_registry_register(r, fields("service=a|id=a|port=1"));
    struct hs_registry_ticket ticket = hs_registry_ticket(r, first.number);
    struct hs_registry_change second =
        hs_registry_register(r, fields("service=b|id=b|port=2|check=c" TTL));
    hs_registry_set_shown(r, second.number);
    ck_assert_int_eq(hs_registry_progress(r, ticket), HS_CHANGE_PENDING);
    r->files[FILE_SERVICES].saved = first.number;
    r->files[FILE_SERVICES].lost = r->files[FILE_REPORTS].lost = second.number;
    ck_assert_int_eq(hs_registry_progress(r, ticket), HS_CHANGE_DONE);
    ck_assert_int_eq(hs_registry_progress(r, hs_registry_ticket(r, second.number)),
                     HS_CHANGE_UNSAVED);
}

FIXTURE(.setup = set_up, .teardown = tear_down);
