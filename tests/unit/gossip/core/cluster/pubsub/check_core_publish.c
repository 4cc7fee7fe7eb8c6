/* Whom a message of pub/sub goes to, in which form, and what DEBUG drops. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_world.h"
#include "hs_test.h"

static struct world w;
static uint32_t full_n[WORLD_MAX], light_n[WORLD_MAX], sharded_n[WORLD_MAX];

static void count(struct world *world, int from, int to, const struct hs_view *v)
{
    struct hs_publish p;
    (void)world;
    if (v->type != HS_MSG_PUBLISH && v->type != HS_MSG_PUBLISHSHARD)
        return;
    ck_assert_int_eq(from, 0);
    hs_wire_publish(v, &p);
    ck_assert_mem_eq(p.channel, "news", 4);
    ck_assert_mem_eq(p.message, "hello", 5);
    *((v->marks & HS_VIEW_LIGHT) != 0 ? &light_n[to] : &full_n[to]) += 1;
    sharded_n[to] += v->type == HS_MSG_PUBLISHSHARD;
}

static uint32_t lengths[WORLD_MAX][4], lengths_n[WORLD_MAX];

static void note_length(struct world *world, int from, int to, const struct hs_view *v)
{
    struct hs_publish p;
    (void)world, (void)from;
    ck_assert_uint_eq(v->type, HS_MSG_PUBLISH);
    ck_assert_int_eq((v->marks & HS_VIEW_LIGHT) != 0, to == 2);
    hs_wire_publish(v, &p);
    ck_assert_uint_lt(lengths_n[to], 4);
    lengths[to][lengths_n[to]++] = p.message_len;
}

/* 0 and 1 are masters, 2 is a replica of 0. */
static void setup(void)
{
    for (int i = 0; i < WORLD_MAX; i++)
        full_n[i] = light_n[i] = sharded_n[i] = 0; /* tests may share a process */
    world_init(&w, 2000);
    for (int i = 0; i < 3; i++)
        world_add(&w);
    world_meet(&w, 0, 1);
    world_meet(&w, 0, 2);
    world_slots(&w, 0, 0, 8191);
    world_slots(&w, 1, 8192, 16383);
    world_run(&w, 5000);
    struct hs_cmd cmd = {.type = HS_CMD_REPLICATE, .id = w.node[0].core->hot[SELF].id};
    world_command(&w, 2, cmd);
    world_run(&w, 5000);
    ck_assert(world_agrees(&w));
    w.tap = count;
}

static void teardown(void)
{
    world_fini(&w);
}

static void publish_at_once(bool sharded)
{
    static const struct hs_publish p = {.channel = (const uint8_t *)"news",
                                        .message = (const uint8_t *)"hello",
                                        .channel_len = 4,
                                        .message_len = 5};
    struct hs_cmd cmd = {
        .type = HS_CMD_PUBLISH, .publish.v = &p, .publish.n = 1, .publish.sharded = sharded};
    world_command(&w, 0, cmd);
}

static int64_t publish(bool sharded)
{
    publish_at_once(sharded);
    int64_t n = w.node[0].number;
    world_run(&w, 100);
    return n;
}

TEST(everybody_hears_a_publish_without_a_header_if_it_can)
{
    ck_assert_int_eq(publish(false), 2);
    ck_assert_uint_eq(light_n[1], 1);
    ck_assert_uint_eq(light_n[2], 1);
    ck_assert_uint_eq(full_n[1] + full_n[2], 0);
}

TEST(a_peer_that_never_showed_it_takes_light_messages_gets_a_header)
{
    core_node_flags(w.node[0].core, world_find(&w, 0, 1), 0, HS_NODE_LIGHT);
    ck_assert_int_eq(publish(false), 2);
    ck_assert_uint_eq(full_n[1], 1);
    ck_assert_uint_eq(light_n[2], 1);
}

/* Until then it would close a connection on which nobody was named. */
TEST(a_peer_that_has_not_connected_to_us_yet_gets_a_header)
{
    struct hs_core *c = w.node[0].core;
    uint16_t ix = world_find(&w, 0, 1);
    edit_cold(c, ix)->light_ok = false;
    edit_cold(c, ix)->has_inbound = false; /* as long as it has not met us */
    c->out = &w.acts;
    c->out->n = c->out->bytes_n = 0;
    core_ping(c, ix, HS_MSG_PING);
    ck_assert(!cold_of(c, ix)->light_ok);
    publish(false);
    ck_assert_uint_eq(full_n[1], 1);
    ck_assert_uint_eq(light_n[1], 0);
    edit_cold(c, ix)->has_inbound = true;
    c->out = &w.acts;
    c->out->n = c->out->bytes_n = 0;
    core_ping(c, ix, HS_MSG_PING);
    publish(false);
    ck_assert_uint_eq(full_n[1], 1);
    ck_assert_uint_eq(light_n[1], 1);
}

/* Or else it might be minutes until the next PING: gossip can do without them. */
TEST(a_publish_makes_itself_known_to_one_peer_and_is_light_from_then_on)
{
    struct hs_core *c = w.node[0].core;
    uint16_t one = world_find(&w, 0, 1), two = world_find(&w, 0, 2);
    edit_cold(c, one)->light_ok = edit_cold(c, two)->light_ok = false;
    uint64_t pings = c->sent[HS_MSG_PING];
    publish_at_once(false);
    ck_assert_uint_eq(c->sent[HS_MSG_PING] - pings, 1);
    ck_assert_uint_eq(cold_of(c, one)->light_ok + cold_of(c, two)->light_ok, 1);
    publish_at_once(false);
    ck_assert_uint_eq(c->sent[HS_MSG_PING] - pings, 2);
    publish_at_once(false);
    ck_assert_uint_eq(c->sent[HS_MSG_PING] - pings, 2);
    world_run(&w, 100);
    ck_assert_uint_eq(light_n[1] + light_n[2], 1 + 2 + 2);
    ck_assert_uint_eq(full_n[1] + full_n[2], 1);
}

/* Each peer gets them in one action, in order, in the form it takes. */
TEST(several_at_once_come_one_after_the_other_in_both_forms)
{
    static const uint8_t text[] = "abc";
    static const struct hs_publish all[] = {
        {.channel = text, .message = text, .channel_len = 1, .message_len = 1},
        {.channel = text, .message = text, .channel_len = 1, .message_len = 3},
        {.channel = text, .message = text, .channel_len = 1, .message_len = 0}};
    struct hs_core *c = w.node[0].core;
    struct hs_cmd cmd = {.type = HS_CMD_PUBLISH, .publish.v = all, .publish.n = 3};
    uint64_t sent = c->sent[HS_MSG_PUBLISH];
    core_node_flags(c, world_find(&w, 0, 1), 0, HS_NODE_LIGHT);
    w.tap = note_length;
    world_command(&w, 0, cmd);
    ck_assert_int_eq(w.node[0].number, 2);
    ck_assert_uint_eq(c->sent[HS_MSG_PUBLISH] - sent, 2 * 3);
    for (int to = 1; to < 3; to++) {
        ck_assert_uint_eq(lengths_n[to], 3);
        for (uint32_t i = 0; i < 3; i++)
            ck_assert_uint_eq(lengths[to][i], all[i].message_len);
    }
}

TEST(a_sharded_publish_stays_in_its_shard)
{
    ck_assert_int_eq(publish(true), 1);
    ck_assert_uint_eq(sharded_n[2], 1);
    ck_assert_uint_eq(light_n[1] + full_n[1], 0);
}

TEST(what_the_filter_drops_is_counted_and_nothing_else_is_dropped)
{
    struct hs_core *c = w.node[1].core;
    world_command(&w, 1,
                  (struct hs_cmd){.type = HS_CMD_DROP_FILTER, .dropped_type = HS_MSG_PUBLISH});
    publish(false);
    ck_assert_uint_eq(c->counters[COUNT_filtered], 1);
    world_command(&w, 1, (struct hs_cmd){.type = HS_CMD_DROP_FILTER, .dropped_type = -1});
    publish(false);
    ck_assert_uint_eq(c->counters[COUNT_filtered], 1);
    ck_assert(world_agrees(&w));
}

TEST(killed_links_are_dialed_again)
{
    struct hs_core *c = w.node[0].core;
    uint16_t ix = world_find(&w, 0, 1);
    struct hs_link to = cold_of(c, ix)->outbound, from = cold_of(c, ix)->inbound;
    struct hs_cmd cmd = {
        .type = HS_CMD_KILL_LINK, .kill_link.to = true, .kill_link.id = c->hot[ix].id};
    world_command(&w, 0, cmd);
    world_run(&w, 1000);
    ck_assert(cold_of(c, ix)->outbound.ix != to.ix || cold_of(c, ix)->outbound.gen != to.gen);
    ck_assert(cold_of(c, ix)->inbound.ix == from.ix && cold_of(c, ix)->inbound.gen == from.gen);
    cmd.kill_link.id.hex[0] = 'x';
    world_command(&w, 0, cmd);
    ck_assert_int_eq(w.node[0].err, HS_CMD_ERR_UNKNOWN_NODE);
}

FIXTURE(.setup = setup, .teardown = teardown);
