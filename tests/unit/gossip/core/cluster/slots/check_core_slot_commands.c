/* A master that may have been replaced takes no new epoch by finishing an import; all else that
 * mends a cluster without a majority is allowed. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { SOURCE = 1, OTHER = 2, REPLICA = 3, SECOND = 4, SLOT = 1, FREE_SLOT = 9 };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
    s.conf.node_timeout_ms = 10000; /* nobody here answers a PING */
}

static void teardown(void)
{
    solo_fini(&s);
}

static enum hs_cmd_err setslot(enum hs_cmd_type type, uint16_t slot, uint16_t ix)
{
    return solo_command(
        &s, (struct hs_cmd){.type = type, .setslot.slot = slot, .setslot.id = solo_id(ix)});
}

/* It is answered at once if it is refused, else when the slot is on disk. */
static enum hs_cmd_err finish_import(void)
{
    struct hs_cmd cmd = {
        .type = HS_CMD_SETSLOT_NODE, .token = 1, .setslot = {.slot = SLOT, .id = solo_id(SELF)}};

    solo_step(&s, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
    if (solo_count(&s, HS_ACT_REPLY) == 0)
        solo_saved(&s);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_REPLY), 1);
    uint32_t i = 0;
    while (s.acts.v[i].type != HS_ACT_REPLY)
        i++;
    return (enum hs_cmd_err)s.acts.v[i].reply.err;
}

/* Three masters have a slot each. Ours has so many replicas, is connected to them, and imports
 * SLOT. */
static void start(uint32_t replicas)
{
    struct hs_topo *boot = solo_topo(REPLICA + replicas);

    for (uint16_t i = SELF; i <= OTHER; i++)
        boot->owner[i] = i;
    for (uint32_t i = REPLICA; i < boot->nodes_n; i++) {
        boot->nodes[i].flags = HS_NODE_SLAVE;
        boot->nodes[i].master = SELF;
    }
    boot->current_epoch = boot->nodes[OTHER].config_epoch = 7;
    solo_start(&s, boot);
    for (uint32_t i = 0; i < replicas; i++)
        solo_connect(&s, (uint16_t)(REPLICA + i));
    ck_assert_int_eq(setslot(HS_CMD_SETSLOT_IMPORTING, SLOT, SOURCE), HS_CMD_OK);
}

/* These, a bit each, do not answer; all others do. */
static void silence(uint32_t nodes)
{
    for (uint16_t i = SOURCE; i < s.core->nodes_hi; i++) {
        core_node_flags(s.core, i, (nodes >> i & 1) != 0 ? HS_NODE_PFAIL : 0, HS_NODE_PFAIL);
        core_reschedule(s.core, i);
    }
}

enum { MASTERS = 1 << SOURCE | 1 << OTHER, REPLICAS = 1 << REPLICA | 1 << SECOND };

static const struct {
    uint32_t silent;
    enum hs_cmd_err err;
} cases[] = {
    {MASTERS | REPLICAS, HS_CMD_ERR_CUT_OFF},
    {MASTERS | 1 << SECOND, HS_CMD_ERR_CUT_OFF}, /* the majority may have elected that one */
    {MASTERS, HS_CMD_OK},
    {1 << OTHER | REPLICAS, HS_CMD_OK},
};

TEST(a_master_without_a_majority_and_a_replica_finishes_no_import, .loops = ROWS(cases))
{
    bool done = cases[_i].err == HS_CMD_OK;

    start(2);
    silence(cases[_i].silent);
    ck_assert_int_eq(finish_import(), cases[_i].err);
    ck_assert_uint_eq(s.core->slots.owner[SLOT], done ? SELF : SOURCE);
    ck_assert_uint_eq(s.core->slots.importing_n, done ? 0 : 1);
    ck_assert_uint_eq(s.core->current_epoch, done ? 8 : 7);
}

TEST(a_replica_without_a_connection_may_have_been_elected_too)
{
    start(1);
    silence(MASTERS);
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN,
                                     .link_down = cold_of(s.core, REPLICA)->outbound});
    ck_assert_int_eq(finish_import(), HS_CMD_ERR_CUT_OFF);
}

/* As cluster_state does, it waits for the majority's news. */
TEST(back_in_the_majority_it_waits_for_the_news)
{
    enum { REJOIN_MS = 5000 };

    start(1);
    solo_ticks(&s, 2000 / TICK_MS); /* a master says nothing of the state before */
    silence(MASTERS | 1 << REPLICA);
    solo_tick(&s, TICK_MS);
    silence(1 << REPLICA);
    solo_ticks(&s, REJOIN_MS / TICK_MS - 1);
    ck_assert_int_eq(finish_import(), HS_CMD_ERR_CUT_OFF);
    solo_tick(&s, TICK_MS);
    ck_assert_int_eq(finish_import(), HS_CMD_OK);
}

/* The order waited with the news of a successor, and is read first. */
TEST(who_stood_still_for_a_node_timeout_hears_the_others_first, .loops = 3)
{
    static const struct {
        uint32_t replicas;
        int64_t pause_ms;
        enum hs_cmd_err err;
    } stood[] = {{1, 9000, HS_CMD_OK}, {0, 11000, HS_CMD_OK}, {1, 11000, HS_CMD_ERR_CUT_OFF}};

    start(stood[_i].replicas);
    s.now.mono.ms += stood[_i].pause_ms;
    ck_assert_int_eq(finish_import(), stood[_i].err);
    solo_ticks(&s, 5000 / TICK_MS);
    if (stood[_i].err != HS_CMD_OK)
        ck_assert_int_eq(finish_import(), HS_CMD_OK);
}

TEST(without_replicas_nobody_can_have_replaced_it)
{
    start(0);
    silence(MASTERS);
    ck_assert_int_eq(finish_import(), HS_CMD_OK);
}

TEST(a_replica_that_is_gone_for_good_is_forgotten_first)
{
    start(1);
    silence(MASTERS | 1 << REPLICA);
    ck_assert_int_eq(finish_import(), HS_CMD_ERR_CUT_OFF);
    ck_assert_int_eq(
        solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = solo_id(REPLICA)}),
        HS_CMD_OK);
    ck_assert_int_eq(finish_import(), HS_CMD_OK);
}

/* What redis-cli --cluster fix sends to the masters that are left. */
TEST(slots_that_are_not_imported_are_taken_without_a_majority)
{
    struct hs_slot_range lost = {OTHER, OTHER};
    struct hs_cmd orders[] = {
        {.type = HS_CMD_DELSLOTS, .slots.ranges = &lost, .slots.ranges_n = 1},
        {.type = HS_CMD_ADDSLOTS, .slots.ranges = &lost, .slots.ranges_n = 1},
        {.type = HS_CMD_SETSLOT_NODE, .setslot.slot = FREE_SLOT, .setslot.id = solo_id(SELF)},
        {.type = HS_CMD_SETSLOT_STABLE, .setslot.slot = SLOT},
        {.type = HS_CMD_SETSLOT_NODE, .setslot.slot = SLOT, .setslot.id = solo_id(SELF)},
        {.type = HS_CMD_BUMPEPOCH},
    };

    start(1);
    silence(MASTERS | 1 << REPLICA);
    for (uint32_t i = 0; i < sizeof(orders) / sizeof(orders[0]); i++)
        ck_assert_int_eq(solo_command(&s, orders[i]), HS_CMD_OK);
    ck_assert_uint_eq(cold_of(s.core, SELF)->slots_n, 4);
}

TEST(an_import_is_confirmed_only_when_its_mark_is_saved)
{
    struct hs_cmd cmd = {.type = HS_CMD_SETSLOT_IMPORTING,
                         .token = 1,
                         .setslot = {.slot = OTHER, .id = solo_id(OTHER)}};

    start(0);
    solo_step(&s, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
    ck_assert_uint_eq(solo_count(&s, HS_ACT_REPLY), 0);
    ck_assert_uint_eq(s.core->saves.sync_seq, s.core->saves.seq); /* the store must not delay it */
    solo_saved(&s);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_REPLY), 1);
}

FIXTURE(.setup = setup, .teardown = teardown);
