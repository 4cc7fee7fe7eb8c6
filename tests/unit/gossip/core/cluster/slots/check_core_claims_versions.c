/* What peers of one version do and those of another do not: extensions that go
 * away, open slots whose other end fails over, claims about masters unknown here.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { SOURCE = 1, HEIR = 2, OTHER = 3, SLOT = 5 };

static struct solo s;
static struct hs_link l[4];

/* We own slot 1; node 1 owns SLOT and has the replica 2 in its shard; node 3
 * owns slot 3. All of them have told their shards, and we are connected. */
static void setup(void)
{
    struct hs_topo *boot = solo_topo(4);

    boot->owner[1] = 0;
    boot->owner[SLOT] = SOURCE;
    boot->owner[3] = OTHER;
    boot->nodes[SOURCE].config_epoch = 4;
    boot->nodes[OTHER].config_epoch = 2;
    boot->nodes[HEIR].flags = HS_NODE_SLAVE;
    boot->nodes[HEIR].master = SOURCE;
    memcpy(boot->nodes[HEIR].shard_id, boot->nodes[SOURCE].shard_id, HS_ID_LEN);
    solo_init(&s);
    s.conf.require_full_coverage = false;
    solo_start(&s, boot);
    for (uint32_t i = 1; i < 4; i++)
        l[i] = solo_accept(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* A PING in which node i claims that slot, or none, under that epoch. */
static void claims(uint32_t i, int slot, uint64_t epoch)
{
    struct hs_hdr h = solo_hdr(i);
    uint8_t slots[HS_SLOTS_BYTES] = {0};

    if (slot >= 0)
        hs_slot_set(slots, (uint32_t)slot);
    h.slots = slots;
    h.myip = "127.0.0.1";
    h.config_epoch = h.current_epoch = epoch;
    h.flags |= HS_NODE_LIGHT;
    solo_ping(&s, l[i], HS_MSG_PING, &h, NULL);
}

static void open_slot(enum hs_cmd_type type, uint16_t slot, uint32_t id)
{
    struct hs_cmd cmd = {.type = type, .setslot.slot = slot, .setslot.id = solo_id(id)};

    ck_assert_int_eq(solo_command(&s, cmd), HS_CMD_OK);
}

static void forget_shard(uint16_t ix)
{
    edit_cold(s.core, ix)->name_bits = (uint8_t)(cold_of(s.core, ix)->name_bits & ~NAME_SHARD);
}

/* ---- open slots ---- */

TEST(an_import_goes_on_from_the_successor_of_its_source)
{
    open_slot(HS_CMD_SETSLOT_IMPORTING, SLOT, SOURCE);
    claims(HEIR, SLOT, 9);
    ck_assert_uint_eq(s.core->slots.owner[SLOT], HEIR);
    ck_assert_uint_eq(s.core->slots.importing[SLOT], HEIR + 1);
}

TEST(an_import_is_over_when_another_shard_takes_the_slot)
{
    open_slot(HS_CMD_SETSLOT_IMPORTING, SLOT, SOURCE);
    claims(OTHER, SLOT, 9);
    ck_assert_uint_eq(s.core->slots.owner[SLOT], OTHER);
    ck_assert_uint_eq(s.core->slots.importing_n, 0);
}

TEST(an_imported_slot_of_unknown_shards_stays_where_setslot_left_it)
{
    for (uint16_t unknown = SOURCE; unknown <= HEIR; unknown++) {
        teardown();
        setup();
        open_slot(HS_CMD_SETSLOT_IMPORTING, SLOT, SOURCE);
        forget_shard(unknown);
        claims(HEIR, SLOT, 9);
        ck_assert_uint_eq(s.core->slots.owner[SLOT], SOURCE);
        ck_assert_uint_eq(s.core->slots.importing[SLOT], SOURCE + 1);
    }
}

TEST(a_slot_migrates_on_to_the_successor_of_its_target)
{
    open_slot(HS_CMD_SETSLOT_MIGRATING, 1, SOURCE);
    claims(OTHER, 3, 9); /* of another shard: no */
    ck_assert_uint_eq(s.core->slots.migrating[1], SOURCE + 1);
    claims(HEIR, SLOT, 9);
    ck_assert_uint_eq(s.core->slots.migrating[1], HEIR + 1);
    claims(SOURCE, SLOT, 4); /* the old one comes back with its old claim */
    ck_assert_uint_eq(s.core->slots.migrating[1], HEIR + 1);
    ck_assert_uint_eq(s.core->slots.owner[1], SELF);
}

TEST(a_target_without_slots_has_a_successor_too)
{
    open_slot(HS_CMD_SETSLOT_MIGRATING, 1, SOURCE);
    claims(SOURCE, -1, 4);
    claims(HEIR, -1, 9);
    ck_assert_uint_eq(s.core->slots.migrating[1], HEIR + 1);
}

TEST(open_slots_follow_a_failover_that_the_old_master_tells_of)
{
    struct hs_hdr h = solo_hdr(SOURCE);
    struct hs_node_id heir = solo_id(HEIR);

    open_slot(HS_CMD_SETSLOT_IMPORTING, SLOT, SOURCE);
    open_slot(HS_CMD_SETSLOT_MIGRATING, 1, SOURCE);
    h.slaveof = &heir;
    h.config_epoch = h.current_epoch = 9;
    solo_ping(&s, l[SOURCE], HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.core->slots.owner[SLOT], HEIR);
    ck_assert_uint_eq(s.core->slots.importing[SLOT], HEIR + 1);
    ck_assert_uint_eq(s.core->slots.migrating[1], HEIR + 1);
}

TEST(what_an_old_master_had_given_up_is_not_its_successors)
{
    struct hs_hdr h = solo_hdr(SOURCE);
    struct hs_node_id heir = solo_id(HEIR);

    claims(SOURCE, -1, 4);
    h.slaveof = &heir;
    h.config_epoch = h.current_epoch = 9;
    solo_ping(&s, l[SOURCE], HS_MSG_PING, &h, NULL);
    claims(OTHER, SLOT, 5); /* it had got the slot before the failover */
    ck_assert_uint_eq(s.core->slots.owner[SLOT], OTHER);
}

TEST(what_a_valkey_source_gives_up_is_taken_by_the_one_that_imports_it)
{
    claims(SOURCE, SLOT, 4);
    open_slot(HS_CMD_SETSLOT_IMPORTING, SLOT, SOURCE);
    claims(SOURCE, -1, 4);
    ck_assert_uint_eq(s.core->slots.owner[SLOT], SELF);
    ck_assert_uint_eq(s.core->slots.importing_n, 0);
    ck_assert_uint_gt(cold_of(s.core, SELF)->config_epoch, 4);
    solo_saved(&s);
    ck_assert_uint_eq(s.core->announcement.seq, 0);
}

TEST(what_another_source_gives_up_waits_for_setslot)
{
    struct hs_hdr h = solo_hdr(SOURCE);

    open_slot(HS_CMD_SETSLOT_IMPORTING, SLOT, SOURCE);
    h.config_epoch = h.current_epoch = 4;
    solo_ping(&s, l[SOURCE], HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(s.core->slots.owner[SLOT], SOURCE);
    ck_assert_uint_eq(s.core->slots.importing[SLOT], SOURCE + 1);
}

/* ---- masters without slots ---- */

/* We become a replica of node 1, or stay the master of the shard. */
TEST(an_empty_shard_follows_its_new_master)
{
    struct hs_slot_range one = {1, 1};

    solo_command(
        &s, (struct hs_cmd){.type = HS_CMD_DELSLOTS, .slots.ranges = &one, .slots.ranges_n = 1});
    core_set_shard(s.core, HEIR, s.core->shards[SELF].hex);
    claims(HEIR, -1, 9);
    ck_assert_uint_eq(cold_of(s.core, SELF)->master, HEIR);
}

TEST(a_shard_with_slots_or_newer_epoch_or_another_one_does_not_follow)
{
    for (int what = 0; what < 3; what++) {
        struct hs_slot_range one = {1, 1};
        teardown();
        setup();
        if (what != 0) {
            solo_command(&s, (struct hs_cmd){.type = HS_CMD_DELSLOTS,
                                             .slots.ranges = &one,
                                             .slots.ranges_n = 1});
        }
        if (what != 1)
            core_set_shard(s.core, HEIR, s.core->shards[SELF].hex);
        if (what == 2) {
            s.core->current_epoch = 9;
            edit_cold(s.core, SELF)->config_epoch = 9;
        }
        claims(HEIR, -1, what == 2 ? 8 : 9);
        ck_assert_uint_eq(cold_of(s.core, SELF)->master, NIL16);
    }
}

/* ---- claims ---- */

TEST(a_replica_of_an_unknown_master_is_told_of_no_owner)
{
    struct hs_hdr h = solo_hdr(HEIR);
    struct hs_node_id nobody = solo_id(9);
    uint8_t slots[HS_SLOTS_BYTES] = {1U << SLOT};

    solo_connect(&s, HEIR);
    h.slots = slots;
    h.slaveof = &nobody;
    h.myip = "127.0.0.1";
    solo_ping(&s, l[HEIR], HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 1);
    /* Its master is not 1 any more as far as we are told; 1 is still not its affair. */
    core_node_set_master(s.core, HEIR, NIL16);
    solo_ping(&s, l[HEIR], HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_UPDATE), 0);
}

/* ---- extensions ---- */

static void shows(struct hs_link on, uint32_t i, uint16_t type, bool extensions)
{
    struct hs_hdr h = solo_hdr(i);

    h.myip = "127.0.0.1";
    h.mflags = extensions ? HS_MFLAG_EXT_DATA : 0;
    solo_ping(&s, on, type, &h, NULL);
}

TEST(a_peer_that_returns_as_an_older_version_gets_no_extensions)
{
    struct hs_link ours = solo_connect(&s, OTHER);

    shows(l[OTHER], OTHER, HS_MSG_PING, true);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).ext_n, 1);
    /* An answer on our own connection may be older than its last start. */
    s.core->hot[OTHER].ping_sent = 0;
    shows(ours, OTHER, HS_MSG_PONG, false);
    ck_assert_int_eq(cold_of(s.core, OTHER)->ext_level, EXT_FULL);
    solo_tick(&s, 600);
    for (int i = 0; i < 20 && solo_sent(&s, HS_MSG_PING) == 0; i++)
        solo_tick(&s, TICK_MS / 10); /* others are connected to first */
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PING, 0).ext_n, 1);

    struct hs_link again = solo_accept(&s);
    int64_t since = s.core->hot[OTHER].ping_sent;
    ck_assert_int_ne(since, 0);
    s.now.mono.ms += 100;
    shows(again, OTHER, HS_MSG_PING, false);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).ext_n, 0);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PING, 0).ext_n, 0); /* instead of the lost one */
    ck_assert_int_eq(s.core->hot[OTHER].ping_sent, since);
    shows(again, OTHER, HS_MSG_PING, true);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).ext_n, 1);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PING), 0);
}

/* The PING of the last step to node OTHER; false if there was none. */
static bool pinged(struct hs_link to, struct hs_view *v)
{
    for (uint32_t i = 0; i < s.acts.n; i++) {
        const struct hs_action *a = &s.acts.v[i];
        if (a->type == HS_ACT_SEND && a->send.link.ix == to.ix &&
            hs_get16(s.acts.bytes + a->send.off + HS_OFF_TYPE) == HS_MSG_PING) {
            ck_assert_int_eq(hs_wire_check(s.acts.bytes + a->send.off, a->send.len, v), HS_WIRE_OK);
            return true;
        }
    }
    return false;
}

/* Connected to a peer that shows no extensions, with a host name to tell; our first PING
 * is answered, and what goes out then is in *v. */
static struct hs_link tell_hostname(struct hs_view *v)
{
    struct hs_hdr h = solo_hdr(OTHER);

    teardown();
    memcpy(s.conf.hostname, "a.example", 10);
    solo_start(&s, solo_topo(4));
    struct hs_link to = solo_connect(&s, OTHER);
    ck_assert(pinged(to, v));
    ck_assert_uint_eq(v->ext_n, 0);
    solo_ping(&s, to, HS_MSG_PONG, &h, NULL);
    ck_assert(pinged(to, v));
    return to;
}

TEST(who_answers_a_ping_with_our_host_name_is_told_it_from_then_on)
{
    struct hs_hdr h = solo_hdr(OTHER);
    struct hs_view v;
    struct hs_link to = tell_hostname(&v);

    h.myip = "127.0.0.1"; /* where it is known to be */
    ck_assert_uint_eq(v.ext_n, 1);
    ck_assert_int_eq(s.core->hot[OTHER].ping_sent, 0); /* nobody waits for it */
    solo_ping(&s, to, HS_MSG_PONG, &h, NULL);
    ck_assert(!pinged(to, &v));
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).ext_n, 1);
    s.core->out = &s.acts;
    s.acts.n = s.acts.bytes_n = 0;
    core_ping(s.core, OTHER, HS_MSG_PING);
    ck_assert(pinged(to, &v));
    ck_assert_uint_eq(v.ext_n, 1);
}

/* A 6.2 drops it. Two PINGs under way have two answers, which are none to the other. */
TEST(who_does_not_answer_it_gets_no_other_and_is_not_suspected)
{
    struct hs_hdr h = solo_hdr(OTHER);
    struct hs_view v;
    struct hs_link to = tell_hostname(&v);

    h.myip = "127.0.0.1"; /* where it is known to be */
    for (int i = 0; i < 20; i++) {
        s.core->out = &s.acts;
        for (int k = 0; k < 2; k++) {
            s.acts.n = s.acts.bytes_n = 0;
            core_ping(s.core, OTHER, HS_MSG_PING);
            ck_assert(pinged(to, &v));
            ck_assert_uint_eq(v.ext_n, 0);
        }
        for (int k = 0; k < 2; k++) {
            solo_ping(&s, to, HS_MSG_PONG, &h, NULL);
            ck_assert(!pinged(to, &v));
        }
        s.now.mono.ms += s.conf.node_timeout_ms / 4;
        s.now.wall.ms += s.conf.node_timeout_ms / 4;
    }
    ck_assert(!has_flag(s.core, OTHER, HS_NODE_PFAIL));
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).ext_n, 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
