/* Whom a core knows, in the order of ids, and the number that two nodes compare. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { NODES = 6 };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
    s.conf.digest_nodes = 1;
}

static void teardown(void)
{
    solo_fini(&s);
}

/* The letters of the members' ids, in their order. */
static const char *letters(const struct solo *x)
{
    static char text[HS_NODES_MAX + 1];
    uint32_t n = x->core->members.n;

    for (uint32_t i = 0; i < n; i++)
        text[i] = x->core->hot[x->core->members.nodes[i]].id.hex[0];
    text[n] = '\0';
    return text;
}

static uint64_t sum_of(const char *ids)
{
    uint64_t sum = 0;

    for (; *ids != '\0'; ids++) {
        struct hs_node_id id = solo_id((uint32_t)(*ids - 'a'));
        sum += hs_wire_id_hash(0, id.hex);
    }
    return sum;
}

/* The same nodes, met in that order; the first one is the core itself. */
static struct hs_topo *met_in_order(const char *ids)
{
    struct hs_topo *boot = solo_topo((uint32_t)strlen(ids));

    for (uint32_t i = 0; ids[i] != '\0'; i++)
        boot->nodes[i].id = solo_id((uint32_t)(ids[i] - 'a'));
    return boot;
}

TEST(who_knows_the_same_nodes_shows_the_same_number_in_whatever_order_they_came)
{
    static const char *const orders[] = {"bacfed", "fedcba", "cdeabf"};

    solo_start(&s, solo_topo(NODES));
    ck_assert_str_eq(letters(&s), "abcdef");
    for (uint32_t i = 0; i < sizeof(orders) / sizeof(orders[0]); i++) {
        struct solo other;
        solo_init(&other);
        other.conf.digest_nodes = 1;
        other.opts.seed = 100 + i; /* of nothing that nodes share */
        solo_start(&other, met_in_order(orders[i]));
        ck_assert_str_eq(letters(&other), "abcdef");
        ck_assert_uint_eq(core_members_hash(other.core), core_members_hash(s.core));
        solo_fini(&other);
    }
}

TEST(one_that_is_forgotten_is_no_member_and_one_that_gossip_names_is)
{
    struct hs_hdr h = solo_hdr(1);
    struct hs_gossip g = {
        .id = solo_id(6), .ip = "127.0.0.5", .port = 7000, .cport = 17006, .flags = HS_NODE_MASTER};

    solo_start(&s, solo_topo(NODES));
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = solo_id(2)}),
                     HS_CMD_OK);
    ck_assert_str_eq(letters(&s), "abdef");
    ck_assert_uint_eq(core_members_hash(s.core), sum_of("abdef"));
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, &g);
    ck_assert_str_eq(letters(&s), "abdefg");
    ck_assert_uint_eq(core_members_hash(s.core), sum_of("abdefg"));
}

TEST(a_handshake_is_no_member_until_it_says_who_it_is)
{
    struct hs_cmd meet = {
        .type = HS_CMD_MEET, .meet.ip = "127.0.0.5", .meet.port = 7000, .meet.cport = 17001};
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(1));
    ck_assert_int_eq(solo_command(&s, meet), HS_CMD_OK);
    ck_assert_uint_eq(s.core->nodes_n, 2);
    ck_assert_str_eq(letters(&s), "a");
    ck_assert_uint_eq(core_members_hash(s.core), sum_of("a"));
    solo_ping(&s, solo_connect(&s, 1), HS_MSG_PONG, &h, NULL);
    ck_assert_str_eq(letters(&s), "ab");
    ck_assert_uint_eq(core_members_hash(s.core), sum_of("ab"));
}

TEST(after_reset_hard_a_core_knows_itself_alone_by_its_new_id)
{
    struct hs_cmd reset = {.type = HS_CMD_RESET, .reset.hard = true, .reset.id = solo_id(25)};

    memcpy(reset.reset.shard_id, reset.reset.id.hex, HS_ID_LEN);
    solo_start(&s, solo_topo(NODES));
    ck_assert_int_eq(solo_command(&s, reset), HS_CMD_OK);
    ck_assert_str_eq(letters(&s), "z");
    ck_assert_uint_eq(core_members_hash(s.core), sum_of("z"));
}

TEST(a_member_with_another_id_has_another_place)
{
    struct hs_node_id id = solo_id(10);

    solo_start(&s, solo_topo(NODES));
    core_node_rename(s.core, 1, (const uint8_t *)id.hex);
    hs_core_check(s.core);
    ck_assert_str_eq(letters(&s), "acdefk");
    ck_assert_uint_eq(core_members_hash(s.core), sum_of("acdefk"));
}

/* The invariants are walked after each: the last who came are told of first. */
TEST(who_is_forgotten_is_no_news_any_more)
{
    s.opts.nodes_max = 40;
    solo_start(&s, solo_voters(s.opts.nodes_max));
    for (uint16_t i = (uint16_t)(s.opts.nodes_max - 1); i > 0; i--) {
        struct hs_cmd forget = {.type = HS_CMD_FORGET, .id = s.core->hot[i].id};
        ck_assert_int_eq(solo_command(&s, forget), HS_CMD_OK);
    }
    ck_assert_uint_eq(s.core->members.n, 1);
}

FIXTURE(.setup = setup, .teardown = teardown);
