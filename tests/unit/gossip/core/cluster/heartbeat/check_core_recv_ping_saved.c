/* What we take from messages about their senders and others: addresses, roles,
 * masters, names. It is saved, and nothing else changes with it. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { MASTER = 1, OTHER = 2, REPLICA = 3, NODES = 4 };

static struct solo s;
static struct hs_link from; /* REPLICA's connection */

/* 3 is a replica of 1; 2 never told its shard. */
static void setup(void)
{
    struct hs_topo *boot;

    solo_init(&s);
    boot = solo_topo(NODES);
    boot->nodes[REPLICA].flags = HS_NODE_SLAVE;
    boot->nodes[REPLICA].master = MASTER;
    memcpy(boot->nodes[REPLICA].ip, "127.0.0.9", 10);
    memset(boot->nodes[OTHER].shard_id, 0, sizeof(boot->nodes[OTHER].shard_id));
    solo_start(&s, boot);
    from = solo_accept(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* A PING of REPLICA, which follows `master` or is one itself. */
static void ping_following(const struct hs_node_id *master)
{
    struct hs_hdr h = solo_hdr(REPLICA);

    if (master != NULL) {
        h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
        h.slaveof = master;
    }
    solo_ping(&s, from, HS_MSG_PING, &h, NULL);
}

TEST(a_replica_that_changes_its_master_is_saved)
{
    struct hs_node_id master = solo_id(MASTER), other = solo_id(OTHER);

    ping_following(&master);
    solo_saved(&s);
    ping_following(&master);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 0);
    ping_following(&other);
    ck_assert_uint_eq(cold_of(s.core, REPLICA)->master, OTHER);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
}

TEST(a_replica_of_nobody_we_know_becomes_a_plain_master)
{
    struct hs_node_id stranger = solo_id(20);

    core_node_set_master(s.core, REPLICA, NIL16);
    ping_following(&stranger);
    ck_assert_uint_eq(s.core->hot[REPLICA].flags & HS_NODE_SLAVE, HS_NODE_SLAVE);
    solo_saved(&s);
    ping_following(NULL);
    ck_assert_uint_eq(s.core->hot[REPLICA].flags, HS_NODE_MASTER);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
}

TEST(a_replica_keeps_its_master_while_it_names_one_we_do_not_know)
{
    struct hs_node_id stranger = solo_id(20);

    ping_following(&stranger);
    ck_assert_uint_eq(cold_of(s.core, REPLICA)->master, MASTER);
}

/* It tells its master's. */
TEST(the_epoch_in_a_replicas_header_is_not_its_own)
{
    struct hs_hdr h = solo_hdr(REPLICA);
    struct hs_node_id master = solo_id(MASTER);

    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &master;
    h.config_epoch = h.current_epoch = 9;
    solo_ping(&s, from, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(cold_of(s.core, REPLICA)->config_epoch, 0);
    ck_assert_uint_eq(s.core->current_epoch, 9);
}

TEST(who_no_longer_reads_light_headers_is_sent_none)
{
    struct hs_hdr h = solo_hdr(MASTER);
    struct hs_link l = solo_accept(&s);

    h.flags |= HS_NODE_LIGHT;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert(has_flag(s.core, MASTER, HS_NODE_LIGHT));
    h.flags = HS_NODE_MYSELF | HS_NODE_MASTER;
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert(!has_flag(s.core, MASTER, HS_NODE_LIGHT));
}

TEST(an_address_its_header_tells_is_saved)
{
    struct hs_hdr h = solo_hdr(REPLICA);
    struct hs_node_id master = solo_id(MASTER);

    ping_following(&master);
    solo_saved(&s);
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &master;
    h.port = 7100;
    solo_ping(&s, from, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(hs_get16(cache_of(s.core, REPLICA) + HS_G_PORT), 7100);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
}

TEST(an_address_of_a_node_we_cannot_reach_changes_nothing_but_that)
{
    struct hs_hdr h = solo_hdr(MASTER);
    struct hs_link to = solo_connect(&s, REPLICA), by = solo_accept(&s);
    struct hs_gossip g = {.id = solo_id(REPLICA),
                          .ip = "10.0.0.5",
                          .port = 7000,
                          .cport = 17000,
                          .flags = HS_NODE_SLAVE};

    solo_ping(&s, by, HS_MSG_PING, &h, NULL);
    solo_saved(&s);
    core_node_flags(s.core, REPLICA, HS_NODE_FAIL, 0);
    uint16_t flags = s.core->hot[REPLICA].flags;
    solo_ping(&s, by, HS_MSG_PING, &h, &g);
    ck_assert_str_eq((char *)cache_of(s.core, REPLICA) + HS_G_IP, "10.0.0.5");
    ck_assert_uint_eq(s.core->hot[REPLICA].flags, flags);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_CLOSE), 1);
    for (uint32_t i = 0; i < s.acts.n; i++)
        if (s.acts.v[i].type == HS_ACT_CLOSE)
            ck_assert_uint_eq(s.acts.v[i].close.ix, to.ix);
}

/* A PING of MASTER that tells its host name. */
static void ping_named(const char *hostname)
{
    struct hs_hdr h = solo_hdr(MASTER);
    uint32_t len = HS_HDR_LEN;
    struct hs_view v;

    h.mflags = HS_MFLAG_EXT_DATA;
    hs_wire_build_hdr(s.frame, &h);
    len += hs_wire_put_ext_string(s.frame + len, HS_EXT_HOSTNAME, hostname);
    hs_wire_finish(s.frame, HS_MSG_PING, 0, 1, len);
    ck_assert_int_eq(hs_wire_check(s.frame, len, &v), HS_WIRE_OK);
    solo_step(&s,
              &(struct hs_event){.type = HS_EV_RECV, .recv.link = solo_accept(&s), .recv.msg = &v});
}

/* The host names in the next view, one after the other. */
static void shows_hostname(const char *expected)
{
    struct hs_topo *t = solo_view(&s);
    char all[HS_HOSTNAME_MAX + 1] = "";

    for (uint32_t i = 0; i < t->nodes_n; i++)
        strncat(all, t->nodes[i].hostname, sizeof(all) - strlen(all) - 1);
    ck_assert_str_eq(all, expected);
    hs_topo_destroy(t);
}

TEST(a_host_name_of_one_letter_is_shown)
{
    ping_named("x");
    shows_hostname("x");
}

TEST(a_host_name_that_is_new_is_saved)
{
    ping_named("x.example");
    solo_saved(&s);
    ping_named("x.example");
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 0);
    ping_named("y.example");
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
}

/* Since when decides how long it stays so after it answers. */
TEST(a_node_told_as_failed_has_failed_now)
{
    struct hs_gossip g = {.id = solo_id(9),
                          .ip = "10.0.0.5",
                          .port = 7000,
                          .cport = 17000,
                          .flags = HS_NODE_MASTER | HS_NODE_FAIL};
    struct hs_hdr h = solo_hdr(MASTER);

    struct hs_link l = solo_accept(&s);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    solo_saved(&s);
    solo_ping(&s, l, HS_MSG_PING, &h, &g);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SAVE), 1);
    uint16_t ix = core_index_find(s.core, solo_id(9).hex);
    ck_assert(has_flag(s.core, ix, HS_NODE_FAIL));
    ck_assert_int_eq(past_of(s.core, ix)->fail_at, s.now.mono.ms);
}

TEST(a_place_that_is_used_again_has_no_name_of_the_last_one)
{
    struct hs_gossip g = {
        .id = solo_id(9), .ip = "10.0.0.5", .port = 7000, .cport = 17000, .flags = HS_NODE_MASTER};
    struct hs_hdr h = solo_hdr(REPLICA);
    struct hs_cmd forget = {.type = HS_CMD_FORGET, .id = solo_id(MASTER)};

    ping_named("x.example");
    ck_assert_int_eq(solo_command(&s, forget), HS_CMD_OK);
    shows_hostname("");
    solo_ping(&s, from, HS_MSG_PING, &h, &g);
    uint16_t ix = core_index_find(s.core, solo_id(9).hex);
    ck_assert_uint_eq(ix, MASTER); /* its place */
    ck_assert_str_eq(s.core->names[ix].hostname, "");
}

TEST(who_follows_takes_the_shard_of_its_master)
{
    struct hs_cmd follow = {.type = HS_CMD_REPLICATE, .id = solo_id(MASTER)};

    ck_assert_int_eq(solo_command(&s, follow), HS_CMD_OK);
    ck_assert_mem_eq(s.core->shards[SELF].hex, s.core->shards[MASTER].hex, HS_ID_LEN);
}

TEST(who_follows_one_that_never_told_its_shard_keeps_its_own)
{
    struct hs_cmd follow = {.type = HS_CMD_REPLICATE, .id = solo_id(OTHER)};

    ck_assert_int_eq(solo_command(&s, follow), HS_CMD_OK);
    ck_assert_mem_eq(s.core->shards[SELF].hex, solo_id(SELF).hex, HS_ID_LEN);
}

/* MASTER had slot 5 and tells, under that epoch, that it follows one of its shard. */
static void demote_master(uint16_t to, uint64_t epoch)
{
    struct hs_hdr h = solo_hdr(MASTER);
    struct hs_node_id id = solo_id(to);

    s.core->out = &s.acts;
    core_slot_set(s.core, 5, MASTER);
    core_set_shard(s.core, to, s.core->shards[MASTER].hex);
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &id;
    h.config_epoch = h.current_epoch = epoch;
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert(has_flag(s.core, MASTER, HS_NODE_SLAVE));
    ck_assert_uint_eq(s.core->slots.owner[5], to);
}

TEST(a_master_takes_over_from_who_follows_it_and_keeps_its_later_epoch)
{
    ping_following(NULL);
    core_node_epoch(s.core, REPLICA, 8);
    demote_master(REPLICA, 6);
    ck_assert_uint_eq(cold_of(s.core, REPLICA)->config_epoch, 8);
}

TEST(we_have_the_slots_of_who_follows_us_and_no_epoch_that_we_did_not_take)
{
    demote_master(SELF, 6);
    ck_assert_uint_eq(cold_of(s.core, SELF)->config_epoch, 0);
}

TEST(who_follows_imports_no_more)
{
    struct hs_cmd follow = {.type = HS_CMD_REPLICATE, .id = solo_id(MASTER)};

    s.core->out = &s.acts;
    core_set_importing(s.core, 5, OTHER);
    ck_assert_int_eq(solo_command(&s, follow), HS_CMD_OK);
    ck_assert_uint_eq(s.core->slots.importing_n, 0);
    ck_assert_uint_eq(s.core->slots.importing[5], 0);
}

TEST(a_fresh_node_takes_the_first_epoch_and_keeps_it)
{
    struct hs_cmd bump = {.type = HS_CMD_BUMPEPOCH};

    ck_assert_int_eq(solo_command(&s, bump), HS_CMD_OK);
    ck_assert_uint_eq(cold_of(s.core, SELF)->config_epoch, 1);
    ck_assert_int_eq(solo_command(&s, bump), HS_CMD_ERR_STILL);
    ck_assert_uint_eq(cold_of(s.core, SELF)->config_epoch, 1);
}

FIXTURE(.setup = setup, .teardown = teardown);
