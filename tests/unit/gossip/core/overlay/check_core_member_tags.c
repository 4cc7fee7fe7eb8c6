/* check_core_member_tags.c - tags are fetched once per change, and only over our own connection. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"

static struct solo s;
static struct hs_link to, from;

/* A heartbeat of node 1, with a tags extension unless `tags` is NULL. */
static void heartbeat(struct hs_link l, uint16_t type, uint32_t stamp, const char *tags)
{
    struct hs_hdr h = solo_hdr(1);
    uint32_t len = HS_HDR_LEN;

    hs_wire_build_hdr(s.frame, &h);
    hs_put16(s.frame + HS_OFF_FLAGS, h.flags | HS_NODE_LIGHT);
    hs_put32(s.frame + HS_OFF_TAGS_STAMP, stamp);
    s.frame[HS_OFF_READS_FOLDED] = 1;
    len += hs_wire_put_ext_shardid(s.frame + len, h.sender.hex);
    if (tags != NULL)
        len += hs_wire_put_ext_tags(s.frame + len, tags, (uint32_t)strlen(tags) + 1);
    hs_wire_finish(s.frame, type, 0, tags == NULL ? 1 : 2, len);
    solo_frame(&s, l, len);
}

static bool asked(void)
{
    return solo_sent(&s, HS_MSG_PING) == 1 &&
           (hs_get32(solo_msg(&s, HS_MSG_PING, 0).frame + HS_OFF_TAGS_STAMP) & HS_STAMP_ASKS) != 0;
}

static void setup(void)
{
    solo_init(&s);
    solo_start(&s, solo_topo(2));
    to = solo_connect(&s, 1);
    from = solo_accept(&s);
    heartbeat(to, HS_MSG_PONG, 0, NULL);
}

static void teardown(void)
{
    solo_fini(&s);
}

TEST(a_new_stamp_is_asked_about_once)
{
    heartbeat(from, HS_MSG_PONG, 7, NULL);
    ck_assert(asked());
    heartbeat(from, HS_MSG_PONG, 7, NULL);
    ck_assert(!asked());
    heartbeat(from, HS_MSG_PONG, 8, NULL);
    ck_assert(asked());
    heartbeat(to, HS_MSG_PONG, 8, "a=1\n");
    ck_assert_str_eq(core_tags_of(s.core, 1), "a=1\n");
    heartbeat(to, HS_MSG_PONG, 8, NULL);
    ck_assert(!asked());
    ck_assert_str_eq(core_tags_of(s.core, 1), "a=1\n");
}

TEST(only_our_own_connection_changes_the_tags)
{
    heartbeat(to, HS_MSG_PONG, 8, "a=1\n");
    heartbeat(from, HS_MSG_PONG, 7, "a=old\n");
    heartbeat(from, HS_MSG_PING, 0, NULL);
    ck_assert_str_eq(core_tags_of(s.core, 1), "a=1\n");
    heartbeat(to, HS_MSG_PONG, 0, NULL);
    ck_assert_str_eq(core_tags_of(s.core, 1), "");
}

TEST(malformed_tags_are_counted_and_not_asked_for_again)
{
    heartbeat(to, HS_MSG_PONG, 7, "a=1\n");
    heartbeat(to, HS_MSG_PONG, 8, "a=\033[2J\n");
    ck_assert_str_eq(core_tags_of(s.core, 1), "");
    ck_assert_uint_eq(s.core->counters[COUNT_tags_refused], 1);
    heartbeat(from, HS_MSG_PONG, 8, NULL);
    ck_assert(!asked());
}

TEST(a_heartbeat_grows_only_when_the_tags_are_asked_for)
{
    heartbeat(from, HS_MSG_PING, 0, NULL);
    uint32_t plain_len = solo_msg(&s, HS_MSG_PONG, 0).len;
    solo_step(&s, &(struct hs_event){.type = HS_EV_COMMAND,
                                     .cmd = &(struct hs_cmd){
                                         .type = HS_CMD_TAGS_SET, .token = 1, .tags = "a=1\n"}});
    ck_assert_uint_eq(solo_count(&s, HS_ACT_REPLY), 0);
    solo_saved(&s);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_REPLY), 1);
    ck_assert_uint_ne(hs_get32(solo_msg(&s, HS_MSG_PONG, 0).frame + HS_OFF_TAGS_STAMP), 0);
    heartbeat(from, HS_MSG_PING, 0, NULL);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).len, plain_len);
    heartbeat(from, HS_MSG_PING, HS_STAMP_ASKS, NULL);
    ck_assert_str_eq((const char *)solo_msg(&s, HS_MSG_PONG, 0).frame + plain_len + HS_X_DATA,
                     "a=1\n");
}

FIXTURE(.setup = setup, .teardown = teardown);
