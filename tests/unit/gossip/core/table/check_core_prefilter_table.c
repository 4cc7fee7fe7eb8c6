/* The parsing stage beside the core: tables of any age change nothing but the owner's work. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "split_step.h"

enum { NODES = 14, SENDERS = 9, IDS = NODES + 2, ENTRIES = 8, TABLES = 3, SPAN_MS = 100 };

static struct solo s;
static struct hs_prng prng;
static struct hs_prefilter_table *tables[TABLES];
static struct hs_link links[NODES];
static uint32_t suspects[NODES]; /* of each sender, a bit per node */
static uint32_t section_n;       /* entries in s.frame */

static uint32_t below(uint32_t n)
{
    return hs_prng_below(&prng, n);
}

static uint64_t unchanged(void)
{
    return s.core->counters[COUNT_gossip_unchanged];
}

static uint32_t now_s(void)
{
    return (uint32_t)(s.now.wall.ms / 1000);
}

static void pass(int64_t ms)
{
    s.now.mono.ms += ms;
    s.now.wall.ms += ms;
}

/* Every node owns the slot of its number. The senders are connected in both directions. */
static void setup(void)
{
    struct hs_topo *boot = solo_topo(NODES);

    memset(suspects, 0, sizeof(suspects)); /* the mutation tests run all cases in one process */
    solo_init(&s);
    s.opts.nodes_max = IDS;
    s.opts.links_max = 2 * NODES;
    s.conf.node_timeout_ms = 3200;
    for (uint16_t i = 0; i < NODES; i++) {
        boot->owner[i] = i;
        boot->nodes[i].config_epoch = i + 1U;
        memcpy(boot->nodes[i].ip, "127.0.0.9", 10);
    }
    solo_start(&s, boot);
    for (uint16_t i = 1; i <= SENDERS; i++) {
        solo_connect(&s, i);
        links[i] = solo_accept(&s);
    }
}

static void teardown(void)
{
    for (int i = 0; i < TABLES; i++) {
        free(tables[i]);
        tables[i] = NULL;
    }
    solo_fini(&s);
}

static void entry(uint32_t about, uint16_t flags, uint32_t pong_s)
{
    hs_wire_put_gossip(s.frame + HS_HDR_LEN + section_n++ * HS_GOSSIP_LEN,
                       &(struct hs_gossip){.id = solo_id(about),
                                           .pong_received = pong_s,
                                           .ip = "127.0.0.9",
                                           .port = 7000,
                                           .cport = (uint16_t)(17000 + about),
                                           .flags = flags});
}

/* Appends the sender's suspects to the entries, and delivers the frame. */
static void arrive(uint32_t from, uint16_t type, struct hs_link l,
                   const struct hs_prefilter_table *t)
{
    uint8_t slots[HS_SLOTS_BYTES] = {0};
    struct hs_hdr h = solo_hdr(from);
    struct hs_view v;

    for (uint32_t i = 0; i < IDS; i++)
        if ((suspects[from] >> i & 1) != 0)
            entry(i, HS_NODE_MASTER | HS_NODE_PFAIL, 0);
    hs_slot_set(slots, from);
    h.slots = slots;
    h.config_epoch = from + 1;
    uint32_t len = HS_HDR_LEN + section_n * HS_GOSSIP_LEN;
    hs_wire_build_hdr(s.frame, &h);
    hs_wire_finish(s.frame, type, (uint16_t)section_n, 0, len);
    section_n = 0;
    ck_assert_int_eq(hs_wire_check(s.frame, len, &v), HS_WIRE_OK);
    split_step(s.core, &s.opts, t,
               (struct hs_event){.type = HS_EV_RECV, .recv.link = l, .recv.msg = &v}, s.now,
               &s.acts);
}

/* Returns how many entries of the PING the core did not read. */
static uint64_t ping(uint32_t from)
{
    uint64_t before = unchanged();

    arrive(from, HS_MSG_PING, links[from], tables[0]);
    return unchanged() - before;
}

static void pong(uint32_t from)
{
    if (cold_of(s.core, from)->link_state == LINK_UP)
        arrive(from, HS_MSG_PONG, cold_of(s.core, from)->outbound, tables[0]);
}

TEST(only_a_newer_pong_reaches_the_owner)
{
    pong(2);
    pong(3);
    split_publish(s.core, &tables[0]);
    pass(1000);
    entry(2, HS_NODE_MASTER, now_s() - 1);
    entry(3, HS_NODE_MASTER, now_s());
    ck_assert_uint_eq(ping(1), 1);
    ck_assert_uint_eq(s.core->cache.summaries[s.core->hot[3].cache_pos].pong_s, now_s());
}

TEST(a_table_from_before_a_report_does_not_hide_its_withdrawal)
{
    split_publish(s.core, &tables[0]);
    entry(2, HS_NODE_MASTER | HS_NODE_PFAIL, 0);
    ping(1);
    ck_assert_uint_eq(core_report_peek(s.core, 2), 1);
    entry(2, HS_NODE_MASTER, 0);
    ck_assert_uint_eq(ping(1), 0);
    ck_assert_uint_eq(core_report_peek(s.core, 2), 0);
}

TEST(the_same_suspects_are_applied_once_per_span)
{
    suspects[1] = 1U << 2 | 1U << 3;
    ping(1);
    split_publish(s.core, &tables[0]);
    pass(SPAN_MS - s.now.mono.ms % SPAN_MS);
    ck_assert_uint_eq(ping(1), 0);
    pass(SPAN_MS - 1);
    ck_assert_uint_eq(ping(1), 2);
    pass(1);
    ck_assert_uint_eq(ping(1), 0);
    ck_assert_uint_eq(ping(1), 2);
    suspects[1] = 1U << 2;
    ck_assert_uint_eq(ping(1), 0);
}

TEST(a_table_from_before_a_removal_does_not_hide_the_node)
{
    split_publish(s.core, &tables[0]);
    s.conf.blacklist_ttl_s = 0;
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = solo_id(2)});
    pass(1);
    entry(2, HS_NODE_MASTER, 0);
    ping(1);
    ck_assert_uint_ne(core_index_find(s.core, solo_id(2).hex), NIL16);
}

/* The last node takes the sender's slot, so the number of voters stays the same. */
TEST(the_same_suspects_withdraw_the_reports_of_a_former_voter)
{
    struct hs_slot_range last = {NODES - 1, NODES - 1};

    solo_command(
        &s, (struct hs_cmd){.type = HS_CMD_DELSLOTS, .slots.ranges = &last, .slots.ranges_n = 1});
    suspects[1] = 1U << 2;
    ping(1);
    split_publish(s.core, &tables[0]);
    ping(1);
    ck_assert_uint_eq(ping(1), 1);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_SETSLOT_NODE,
                                     .setslot.slot = 1,
                                     .setslot.id = solo_id(NODES - 1)});
    ping(1);
    ck_assert_uint_eq(core_report_peek(s.core, 2), 0);
}

TEST(the_same_suspects_complete_a_quorum_as_soon_as_a_stall_is_over)
{
    pass(SPAN_MS - s.now.mono.ms % SPAN_MS);
    s.core->pause.pfail_after = s.now.mono.ms + SPAN_MS / 2;
    core_node_flags(s.core, NODES - 1, HS_NODE_PFAIL, 0);
    split_publish(s.core, &tables[0]);
    for (uint32_t from = 1; from <= SENDERS; from++) {
        suspects[from] = 1U << (NODES - 1);
        ping(from);
    }
    ck_assert_uint_eq(ping(SENDERS), 1);
    ck_assert(!has_flag(s.core, NODES - 1, HS_NODE_FAIL));
    pass(SPAN_MS / 2);
    ping(SENDERS);
    ck_assert(has_flag(s.core, NODES - 1, HS_NODE_FAIL));
}

TEST(a_table_is_due_after_2048_avoidable_entries_within_a_second, .loops = 2)
{
    static const struct {
        int64_t pause_ms;
        bool due;
    } cases[] = {{7, true}, {9, false}};

    pass(1000);
    for (int sections = 0; sections < 128; sections++) {
        ck_assert(!hs_core_table_due(s.core));
        for (int i = 0; i < IDS; i++)
            entry(2, HS_NODE_MASTER, 0);
        ping(1);
        pass(cases[_i].pause_ms);
    }
    ck_assert_int_eq(hs_core_table_due(s.core), cases[_i].due);
    split_publish(s.core, &tables[0]);
    ck_assert(!hs_core_table_due(s.core));
}

/* ---- random histories ---- */

static void random_ping(void)
{
    static const uint16_t odd[] = {HS_NODE_SLAVE, HS_NODE_MASTER | HS_NODE_FAIL, HS_NODE_OVERDUE,
                                   HS_NODE_MASTER | HS_NODE_PFAIL, HS_NODE_NOADDR};
    uint32_t from = 1 + below(SENDERS);

    for (uint32_t n = below(ENTRIES); n > 0; n--) {
        uint32_t about = below(IDS);
        if ((suspects[from] >> about & 1) == 0 || below(30) == 0)
            entry(about, below(300) == 0 ? odd[below(5)] : HS_NODE_MASTER, now_s() + 1 - below(4));
    }
    if (section_n > 0 && below(200) == 0)
        s.frame[HS_HDR_LEN + HS_G_ID] = '!';
    arrive(from, HS_MSG_PING, links[from], tables[below(TABLES)]);
}

static void random_command(void)
{
    uint16_t slot = (uint16_t)(below(2) == 0 ? 0 : below(NODES));
    struct hs_slot_range range = {slot, slot};
    static const enum hs_cmd_type types[] = {HS_CMD_ADDSLOTS, HS_CMD_DELSLOTS, HS_CMD_DELSLOTS,
                                             HS_CMD_FORGET, HS_CMD_CONF};

    s.conf.node_timeout_ms = below(4) == 0 ? 1600 : 3200;
    s.conf.blacklist_ttl_s = below(2);
    struct hs_cmd cmd = {.type = types[below(5)]};
    struct hs_node_id id = solo_id(SENDERS + 1 + below(IDS - SENDERS - 1));

    if (cmd.type == HS_CMD_FORGET)
        cmd.id = id;
    else if (cmd.type == HS_CMD_CONF)
        cmd.conf = &s.conf;
    else
        cmd.slots = (struct hs_cmd_slots){.ranges = &range, .ranges_n = 1};
    solo_command(&s, cmd);
    solo_saved(&s);
}

/* Senders answer and stay connected. The other nodes refuse connections. */
static void tick(void)
{
    solo_tick(&s, 0);
    for (uint16_t ix = 1; ix < s.core->nodes_hi; ix++) {
        struct hs_dial dial = {ix, s.core->details[ix].dial_gen};
        bool dialing = is_used(s.core, ix) && cold_of(s.core, ix)->link_state == LINK_CONNECTING;
        if (dialing && ix <= SENDERS) {
            s.links_n = 2U * ix - 2; /* the place of its first connection */
            solo_connected(&s, dial);
        } else if (dialing && below(4) == 0) {
            solo_step(&s, &(struct hs_event){.type = HS_EV_DIAL_FAILED, .dial_failed.dial = dial});
        } else if (ix <= SENDERS && s.core->hot[ix].ping_sent != 0 && below(2) == 0) {
            pong(ix);
        }
    }
}

static void random_event(void)
{
    uint32_t r = below(1000);

    if (r < 800) {
        random_ping();
    } else if (r < 870) {
        split_publish(s.core, &tables[below(TABLES)]);
    } else if (r < 970) {
        pass(below(200) == 0 ? 1700 : below(8) == 0 ? 450 : below(30));
        tick();
    } else if (r < 990) {
        uint32_t about = below(4) == 0 ? below(IDS) : SENDERS + 1 + below(IDS - SENDERS - 1);
        suspects[1 + below(SENDERS)] ^= 1U << about;
    } else if (r < 998) {
        random_command();
    } else {
        s.now.wall.ms += (int64_t)below(6000) - 3000;
    }
    if (r % 16 == 0)
        hs_core_check(s.core);
}

static int seeds_n(void)
{
    const char *seeds = getenv("HS_SEEDS");
    return seeds != NULL ? (int)strtol(seeds, NULL, 10) : 8;
}

TEST(a_table_of_any_age_gives_the_result_of_reading_everything, .loops = seeds_n())
{
    enum { EVENTS = 6000 };

    hs_prng_seed(&prng, (uint64_t)_i);
    for (int i = 0; i < EVENTS; i++)
        random_event();
    uint64_t entries = s.core->counters[COUNT_gossip_entries];
    ck_assert_uint_gt(unchanged(), entries / 20);
    ck_assert_uint_lt(unchanged(), entries - entries / 20);
}

FIXTURE(.setup = setup, .teardown = teardown);
