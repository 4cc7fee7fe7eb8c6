/* What our messages say, and on which connection: epochs, flags, extensions, votes. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

#include <stdio.h>

enum { VOTER = 1, OTHER = 2, REPLICA = 3, NODES = 4 };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* Everybody is where their connections come from. */
static struct hs_topo *topo(void)
{
    struct hs_topo *t = solo_topo(NODES);

    for (uint32_t i = 1; i < NODES; i++)
        memcpy(t->nodes[i].ip, "127.0.0.9", 10);
    return t;
}

/* A master with a slot beside two others with one; 3 is a replica of 1. */
static void start(void)
{
    struct hs_topo *boot = topo();

    for (uint16_t i = 0; i < REPLICA; i++)
        boot->owner[i] = i;
    boot->nodes[REPLICA].flags = HS_NODE_SLAVE;
    boot->nodes[REPLICA].master = VOTER;
    solo_start(&s, boot);
}

/* The PONG to a PING of VOTER with these extensions and flags beside a master's. */
static struct hs_view pong_to(const char *hostname, bool shard, uint16_t flags)
{
    struct hs_hdr h = solo_hdr(VOTER);
    uint32_t len = HS_HDR_LEN;
    uint16_t n = 0;
    struct hs_view v;

    h.flags |= flags;
    h.mflags = HS_MFLAG_EXT_DATA;
    hs_wire_build_hdr(s.frame, &h);
    if (hostname != NULL) {
        len += hs_wire_put_ext_string(s.frame + len, HS_EXT_HOSTNAME, hostname);
        n++;
    }
    if (shard) {
        len += hs_wire_put_ext_shardid(s.frame + len, solo_id(VOTER).hex);
        n++;
    }
    hs_wire_finish(s.frame, HS_MSG_PING, 0, n, len);
    ck_assert_int_eq(hs_wire_check(s.frame, len, &v), HS_WIRE_OK);
    solo_step(&s,
              &(struct hs_event){.type = HS_EV_RECV, .recv.link = solo_accept(&s), .recv.msg = &v});
    return solo_msg(&s, HS_MSG_PONG, 0);
}

/* The text of that extension in a message; "" if there is none. */
static const char *text_of(const struct hs_view *v, enum hs_ext_type type)
{
    static char text[HS_HOSTNAME_MAX + 1];
    uint32_t off = v->ext_off;
    struct hs_ext ext;

    text[0] = '\0';
    while (hs_wire_ext_next(v, &off, &ext))
        if (ext.type == type)
            snprintf(text, sizeof(text), "%s", (const char *)ext.data);
    return text;
}

TEST(an_epoch_that_was_heard_is_told_on)
{
    struct hs_hdr h = solo_hdr(VOTER);

    start();
    h.current_epoch = 9;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
    ck_assert_uint_eq(hs_get64(v.frame + HS_OFF_CURRENT_EPOCH), 9);
}

TEST(a_request_for_votes_is_for_its_epoch_though_more_waits_for_the_disk)
{
    struct hs_topo *boot = topo();

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = VOTER;
    boot->nodes[VOTER].flags |= HS_NODE_FAIL;
    boot->owner[1] = VOTER;
    boot->owner[2] = OTHER;
    s.conf.node_timeout_ms = 15000; /* the connection outlives it */
    solo_start(&s, boot);
    solo_connect(&s, OTHER);
    for (int i = 0; i < 80 && s.core->election.phase < ELECTION_SAVING; i++)
        solo_tick(&s, TICK_MS);
    uint64_t epoch = s.core->election.epoch, seq = s.core->election.save_seq;
    core_want_sync(s.core);
    solo_tick(&s, 1);
    ck_assert_uint_gt(s.core->saves.sync_seq, seq);
    solo_step(&s, &(struct hs_event){.type = HS_EV_SAVED, .saved_seq = seq});
    struct hs_view v = solo_msg(&s, HS_MSG_AUTH_REQUEST, 0);
    ck_assert_uint_eq(hs_get64(v.frame + HS_OFF_CURRENT_EPOCH), epoch);
}

TEST(a_vote_goes_on_our_own_connection_if_there_is_one)
{
    struct hs_hdr h = solo_hdr(REPLICA);
    struct hs_node_id master = solo_id(VOTER);

    start();
    struct hs_link ours = solo_connect(&s, REPLICA);
    core_node_flags(s.core, VOTER, HS_NODE_FAIL, 0);
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &master;
    h.current_epoch = 9;
    solo_plain(&s, solo_accept(&s), HS_MSG_AUTH_REQUEST, &h);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_ACK), 1);
    ck_assert_uint_eq(s.acts.v[s.acts.n - 1].send.link.ix, ours.ix);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_AUTH_ACK, 0).frame[HS_OFF_MFLAGS], 0);
}

/* As stock servers: the mark of a master that a spare replica may move to. */
TEST(our_header_shows_that_we_have_a_replica)
{
    struct hs_hdr h = solo_hdr(REPLICA);
    struct hs_node_id us = solo_id(0);

    start();
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &us;
    struct hs_link l = solo_accept(&s);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    solo_saved(&s);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    struct hs_view v = solo_msg(&s, HS_MSG_PONG, 0);
    ck_assert_uint_ne(hs_get16(v.frame + HS_OFF_FLAGS) & HS_NODE_MIGRATE_TO, 0);
}

TEST(an_update_and_a_request_to_pause_have_no_flags_of_a_ping)
{
    struct hs_hdr h = solo_hdr(VOTER);
    uint8_t slots[HS_SLOTS_BYTES] = {4}; /* slot 2, with an older epoch than its owner's */

    start();
    core_node_epoch(s.core, OTHER, 9);
    solo_connect(&s, VOTER);
    h.slots = slots;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_UPDATE, 0).frame[HS_OFF_MFLAGS], 0);
    s.core->out = &s.acts;
    core_send_mfstart(s.core, VOTER);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_MFSTART, 0).frame[HS_OFF_MFLAGS], 0);
}

TEST(a_peer_that_knows_host_names_alone_is_told_ours_alone)
{
    memcpy(s.conf.hostname, "a.example", 10);
    memcpy(s.conf.nodename, "a-name", 7);
    start();
    struct hs_view v = pong_to("b.example", false, 0);
    ck_assert_uint_eq(v.ext_n, 1);
    ck_assert_str_eq(text_of(&v, HS_EXT_HOSTNAME), "a.example");
}

TEST(who_reads_light_headers_is_told_the_addresses_for_clients)
{
    memcpy(s.conf.client_ipv4, "192.0.2.7", 10);
    memcpy(s.conf.client_ipv6, "2001:db8::7", 12);
    start();
    struct hs_view v = pong_to(NULL, true, HS_NODE_LIGHT);
    ck_assert_str_eq(text_of(&v, HS_EXT_CLIENT_IPV4), "192.0.2.7");
    ck_assert_str_eq(text_of(&v, HS_EXT_CLIENT_IPV6), "2001:db8::7");
}

TEST(an_announcement_is_to_each_in_the_form_it_reads)
{
    memcpy(s.conf.client_ipv4, "192.0.2.7", 10);
    start();
    solo_connect(&s, VOTER);
    struct hs_link other = solo_connect(&s, OTHER);
    pong_to(NULL, true, HS_NODE_LIGHT); /* VOTER is a Valkey now */
    edit_cold(s.core, OTHER)->ext_level = EXT_FULL;
    s.acts.n = s.acts.bytes_n = 0;
    s.core->out = &s.acts;
    core_pong_all(s.core, false, false);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 2);
    for (uint32_t i = 0, k = 0; i < s.acts.n; i++) {
        if (s.acts.v[i].type == HS_ACT_SEND) {
            struct hs_view v = solo_msg(&s, HS_MSG_PONG, k++);
            const char *address = s.acts.v[i].send.link.ix == other.ix ? "" : "192.0.2.7";
            ck_assert_str_eq(text_of(&v, HS_EXT_CLIENT_IPV4), address);
        }
    }
}

/* For how many seconds others are to forget OTHER; 0 if they are not told of it. */
static uint64_t told_seconds(void)
{
    struct hs_view v = pong_to(NULL, true, 0);
    uint32_t off = v.ext_off;
    struct hs_ext ext;

    while (hs_wire_ext_next(&v, &off, &ext)) {
        if (ext.type == HS_EXT_FORGOTTEN_NODE) {
            ck_assert_mem_eq(ext.data, solo_id(OTHER).hex, HS_ID_LEN);
            return hs_get64(ext.data + HS_ID_LEN);
        }
    }
    return 0;
}

/* Not for longer: else two nodes that tell each other in turn keep a ban alive for ever, as
 * long as a third one, an older server, goes on telling of the node. */
TEST(a_forgotten_node_is_told_of_with_the_seconds_that_are_left)
{
    struct hs_cmd forget = {.type = HS_CMD_FORGET, .id = solo_id(OTHER)};

    start();
    ck_assert_int_eq(solo_command(&s, forget), HS_CMD_OK);
    ck_assert_uint_eq(told_seconds(), s.conf.blacklist_ttl_s);
    solo_tick(&s, 100);
    ck_assert_uint_eq(told_seconds(), s.conf.blacklist_ttl_s - 1);
    solo_tick(&s, ((int64_t)s.conf.blacklist_ttl_s - 1) * 1000);
    ck_assert_uint_eq(told_seconds(), 0);
}

TEST(a_sharded_message_goes_to_fellow_replicas_without_shard_ids)
{
    const struct hs_publish p = {.channel = (const uint8_t *)"c",
                                 .message = (const uint8_t *)"m",
                                 .channel_len = 1,
                                 .message_len = 1};
    struct hs_cmd cmd = {
        .type = HS_CMD_PUBLISH, .publish.v = &p, .publish.n = 1, .publish.sharded = true};
    struct hs_topo *boot = topo();

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[REPLICA].flags = HS_NODE_SLAVE;
    boot->nodes[0].master = boot->nodes[REPLICA].master = VOTER;
    for (uint32_t i = 1; i < NODES; i++)
        memset(boot->nodes[i].shard_id, 0, sizeof(boot->nodes[i].shard_id));
    solo_start(&s, boot);
    struct hs_link fellow = solo_connect(&s, REPLICA);
    solo_connect(&s, OTHER);
    solo_command(&s, cmd);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PUBLISHSHARD), 1);
    for (uint32_t i = 0; i < s.acts.n; i++)
        if (s.acts.v[i].type == HS_ACT_SEND)
            ck_assert_uint_eq(s.acts.v[i].send.link.ix, fellow.ix);
}

/* Thousands get them at the same moment: whom we suspect can wait for the next PING. */
TEST(news_are_about_ourselves_for_every_kind_of_peer)
{
    static const enum ext_level LEVELS[PING_KINDS] = {EXT_FULL, EXT_FULL, EXT_HOSTNAME_ONLY};

    solo_start(&s, solo_topo(PING_KINDS + 2));
    for (uint16_t i = 1; i <= PING_KINDS; i++) {
        solo_connect(&s, i);
        edit_cold(s.core, i)->ext_level = (uint8_t)LEVELS[i - 1];
    }
    core_node_flags(s.core, 1, HS_NODE_LIGHT, 0);
    core_node_flags(s.core, PING_KINDS + 1, HS_NODE_PFAIL, 0);
    struct hs_cmd follow = {.type = HS_CMD_REPLICATE, .id = s.core->hot[1].id};
    ck_assert_int_eq(solo_command(&s, follow), HS_CMD_OK);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), PING_KINDS);
    for (uint32_t k = 0; k < PING_KINDS; k++) {
        struct hs_view v = solo_msg(&s, HS_MSG_PONG, k);
        ck_assert_uint_eq(v.gossip_n, 0);
        ck_assert_mem_eq(v.frame + HS_OFF_SLAVEOF, &s.core->hot[1].id, HS_ID_LEN);
    }
}

TEST(a_replicas_header_has_the_slots_its_master_owns_now)
{
    struct hs_hdr h = solo_hdr(1);
    uint8_t slots[HS_SLOTS_BYTES] = {0x12}; /* slots 1 and 4 */

    solo_start(&s, solo_replica());
    struct hs_link l = solo_accept(&s);
    h.slots = slots;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    solo_saved(&s);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).frame[HS_OFF_SLOTS], 0x12);
}

TEST(our_header_has_the_slots_we_were_given)
{
    struct hs_slot_range r = {3, 3};
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(2));
    solo_command(&s,
                 (struct hs_cmd){.type = HS_CMD_ADDSLOTS, .slots.ranges = &r, .slots.ranges_n = 1});
    solo_saved(&s);
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).frame[HS_OFF_SLOTS], 8);
}

TEST(a_replica_announces_the_newest_epoch_of_its_master)
{
    struct hs_topo *boot = solo_topo(3);
    struct hs_hdr h = solo_hdr(1);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = 1;
    solo_start(&s, boot);
    struct hs_link l = solo_accept(&s);
    h.current_epoch = h.config_epoch = 5;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(hs_get64(solo_msg(&s, HS_MSG_PONG, 0).frame + HS_OFF_CONFIG_EPOCH), 5);
}

TEST(one_that_suspects_everybody_fits_into_the_bytes_of_a_step)
{
    enum { N = 32 };
    struct hs_topo *boot = solo_topo(N);

    boot->owner[0] = 0; /* without slots it would keep that to itself */
    solo_start(&s, boot);
    for (uint16_t i = 1; i < N; i++)
        core_node_flags(s.core, i, HS_NODE_PFAIL, 0);
    ck_assert_uint_le(hs_core_bytes_need(s.core), hs_core_bytes_max(&s.opts));
    s.acts.bytes_max = hs_core_bytes_need(s.core);
    solo_connect(&s, 1);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PING), 1);
    struct hs_hdr stranger = solo_hdr(1);
    memset(stranger.sender.hex, '0', HS_ID_LEN);
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &stranger, NULL);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).gossip_n, N - 1); /* all are named to it */
}

FIXTURE(.setup = setup, .teardown = teardown);
