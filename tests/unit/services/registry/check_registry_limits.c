/* The narrow limits, the instance of the API, and the outputs of checks. */
/* test: group=compute jobs=quick,asan */
#include "registry_fixture.h"

static const char OLDER[] = HS_NARROW_LIMIT "in this test";
static bool has_older;
static int asked_n;

static const char *why_narrow(void *ctx, bool is_wide)
{
    (void)ctx, (void)is_wide;
    asked_n++;
    return has_older ? OLDER : NULL;
}

static void set_up_full(void)
{
    r = hs_registry_create(&(struct hs_registry_conf){.why_narrow = why_narrow});
    has_older = true;
    asked_n = 0;
    ACCEPTS(configure(""));
    for (int i = 0; i < HS_NARROW_INSTANCES_MAX; i++)
        ACCEPTS(hs_registry_register(r, fields("service=s%d|id=%d|port=1|check=c%d" TTL, i, i, i)));
}

FIXTURE(.setup = set_up_full, .teardown = tear_down);

static uint32_t announced_n(void)
{
    static struct hs_registry_state s;
    ck_assert(hs_registry_read(r, 0, &s));
    uint32_t n = s.public->n;
    hs_definitions_drop(s.all);
    hs_definitions_drop(s.public);
    hs_definitions_drop(s.member);
    return n;
}

TEST(only_a_fleet_without_older_members_lets_a_node_grow_and_nothing_is_taken_back)
{
    ck_assert_int_eq(asked_n, 0);
    ck_assert_pstr_eq(hs_registry_register(r, fields("service=a|id=a|port=1")).why, OLDER);
    ACCEPTS(hs_registry_add(r, "", fields("check=first")));
    ck_assert_pstr_eq(hs_registry_add(r, "", fields("check=second")).why, OLDER);
    has_older = false;
    ACCEPTS(hs_registry_register(r, fields("service=a|id=a|port=1")));
    has_older = true;
    ACCEPTS(hs_registry_register(r, fields("service=a|id=a|port=2")));
    ACCEPTS(hs_registry_maintain(r, "a", "why"));
    ACCEPTS(configure(""));
    ck_assert_pstr_eq(hs_registry_register(r, fields("service=b|id=b|port=1")).why, OLDER);
    ck_assert_uint_eq(announced_n(), 65);
    ACCEPTS(hs_registry_deregister(r, "a"));
    ck_assert_pstr_eq(hs_registry_register(r, fields("service=a|id=a|port=1")).why, OLDER);
}

TEST(a_reload_displaces_a_registration_only_beside_older_members, .loops = 2)
{
    has_older = _i == 1;
    ACCEPTS(configure("service=x|id=x|port=1"));
    ck_assert_uint_eq(announced_n(), has_older ? 64 : 65);
    ck_assert_int_eq(asked_n, 1);
}

TEST(the_instance_of_the_api_gives_way_to_the_limits_and_to_its_id)
{
    hs_registry_announce_api(r, 8500);
    ck_assert_uint_eq(announced_n(), 64);
    ACCEPTS(hs_registry_deregister(r, "0"));
    ACCEPTS(hs_registry_deregister(r, "1"));
    ck_assert_uint_eq(announced_n(), 63);
    ACCEPTS(hs_registry_register(r, fields("service=consul|id=consul|port=1")));
    ck_assert_uint_eq(announced_n(), 63);
}

TEST(an_output_is_the_printable_end_and_belongs_to_its_target)
{
    static const char end[] = "a\r\nb\r\t\x1b\xc3\xa9\xc3";
    char text[HS_OUTPUT_SIZE];
    struct hs_output o = {0};
    for (int i = 0; i < 1000; i++)
        hs_output_add(&o, "123", 3);
    hs_output_add(&o, end, sizeof(end));
    hs_registry_set_output(r, "c1", &o);
    ACCEPTS(hs_registry_register(r, fields("service=s1|id=1|port=1|tag=new")));
    ck_assert_uint_eq(strlen(hs_registry_output(r, "c1", text)), HS_OUTPUT_MAX - 1);
    ck_assert_str_eq(strchr(text, 'a') - 3, "123a\nb?\t?\xc3\xa9??");
    ck_assert_str_eq(hs_registry_output(r, "c2", text), "");
    ACCEPTS(hs_registry_register(r, fields("service=s1|id=1|port=2")));
    ck_assert_str_eq(hs_registry_output(r, "c1", text), "");
    ck_assert_uint_eq(r->outputs_n, 0);
}
