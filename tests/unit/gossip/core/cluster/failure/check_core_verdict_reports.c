/* Whom a voter tells of its suspicions at once, in clusters whose members hear of
 * each other in digests: the next three voters behind the part
 * of the order that the suspect is in. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { NODES = 9, MANY = 900 };

static struct solo s;

/* Everybody is a voter, connected and well; ids are in the order of places. */
static void start(uint32_t n, uint32_t digest_nodes)
{
    struct hs_topo *boot = solo_voters(n);

    solo_init(&s);
    s.opts = (struct hs_core_opts){
        .nodes_max = n, .links_max = 2 * n, .connects_max = 20 * n, .seed = 7};
    s.conf.digest_nodes = digest_nodes;
    s.conf.require_full_coverage = false; /* a cluster that is down has a tick of its own */
    solo_start(&s, boot);
    for (uint16_t i = 1; i < n; i++) {
        struct hs_hdr h = solo_hdr(0);
        uint8_t slots[HS_SLOTS_BYTES] = {0};
        h.sender = s.core->hot[i].id;
        h.cport = (uint16_t)(17000 + i);
        h.slots = slots;
        hs_slot_set(slots, i);
        solo_ping(&s, solo_connect(&s, i), HS_MSG_PONG, &h, NULL);
    }
}

static void teardown(void)
{
    solo_fini(&s);
}

/* The others go on answering somebody, and nobody is asked by chance. */
static void keep_well(void)
{
    s.core->tick.random_ping_at = s.now.mono.ms + 1000;
    for (uint16_t i = 1; i < s.core->nodes_n; i++)
        if (s.core->hot[i].ping_sent == 0)
            s.core->hot[i].pong_received = s.now.mono.ms;
}

/* The core has asked it, and its answer does not come. */
static void fall_silent(uint16_t ix)
{
    s.core->out = &s.acts;
    if (s.core->hot[ix].ping_sent == 0)
        core_ping(s.core, ix, HS_MSG_PING);
}

/* The places of those that get a PING within a tenth of a second after it is suspected. */
static const char *told_of(uint16_t suspect)
{
    static char text[NODES + 1];
    int64_t suspected_at = 0;

    memset(text, '.', NODES);
    s.core->out = &s.acts;
    while (!s.core->state.ok) {
        keep_well();
        solo_tick(&s, TICK_MS);
    }
    fall_silent(suspect);
    for (int i = 0; i < 100; i++) {
        keep_well();
        int64_t next = hs_core_next_tick(s.core).ms;
        if (suspected_at != 0 && next > suspected_at + TICK_MS)
            break;
        solo_tick(&s, next > s.now.mono.ms ? next - s.now.mono.ms : 0);
        for (uint16_t k = 1; k < NODES; k++)
            text[k] = solo_pings_to(&s, k) > 0 ? (char)('0' + k) : text[k];
        if (suspected_at == 0 && has_flag(s.core, suspect, HS_NODE_PFAIL))
            suspected_at = s.now.mono.ms;
    }
    ck_assert_int_ne(suspected_at, 0);
    return text;
}

static const struct {
    uint32_t digest_nodes;
    uint16_t suspect, ill; /* the latter is suspected already */
    const char *told;
} cases[] = {
    {1, 2, 0, "...345..."}, {1, 2, 4, "...3.56.."},         {1, 7, 0, ".12.....8"},
    {1, 8, 0, ".123....."}, {NODES + 1, 2, 0, "........."},
};

TEST(the_next_three_voters_behind_a_suspect_are_told_at_once, .loops = ROWS(cases))
{
    start(NODES, cases[_i].digest_nodes);
    if (cases[_i].ill != 0) {
        s.core->out = &s.acts;
        core_node_flags(s.core, cases[_i].ill, HS_NODE_PFAIL, 0);
    }
    ck_assert_str_eq(told_of(cases[_i].suspect), cases[_i].told);
}

/* Accused in that PING. */
static uint32_t accused_in(const struct hs_view *v)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < v->gossip_n; i++)
        n += (hs_get16(hs_view_gossip(v, i) + HS_G_FLAGS) & HS_NODE_PFAIL) != 0;
    return n;
}

/* Every second node of the first 400 dies. */
TEST(hundreds_that_die_together_have_few_judges_who_are_told_of_all_at_once)
{
    enum { SUSPECTS = 200, PARTS_HIT = 8, JUDGES_EACH = 3 };
    uint32_t told = 0;

    start(MANY, 1);
    keep_well();
    solo_tick(&s, TICK_MS);
    s.core->out = &s.acts;
    s.acts.n = s.acts.bytes_n = 0;
    for (uint16_t i = 1; i <= SUSPECTS; i++) { /* all are waited for */
        s.core->hot[2 * i].ping_sent = s.now.mono.ms - s.conf.node_timeout_ms;
        core_reschedule(s.core, (uint16_t)(2 * i));
    }
    for (uint16_t i = 1; i <= SUSPECTS; i++)
        core_mark_pfail(s.core, (uint16_t)(2 * i));
    for (int64_t until = s.now.mono.ms + 2 * TICK_MS; s.now.mono.ms < until;) {
        keep_well();
        int64_t next = hs_core_next_tick(s.core).ms;
        solo_tick(&s, next > s.now.mono.ms ? next - s.now.mono.ms : 0);
        uint32_t n = solo_sent(&s, HS_MSG_PING);
        told += n;
        for (uint32_t k = 0; k < n; k++) {
            struct hs_view v = solo_msg(&s, HS_MSG_PING, k);
            ck_assert_uint_eq(accused_in(&v), SUSPECTS);
        }
    }
    ck_assert_uint_eq(told, PARTS_HIT * JUDGES_EACH);
    ck_assert_uint_eq(s.core->counters[COUNT_judges_late], 0);
}

/* Node 1 is the only known voter, and accuses node 2. Only gossip has named the masters 2 and 3. */
TEST(a_partial_slot_map_gives_no_verdict_until_the_unknown_masters_cannot_outvote_it)
{
    uint8_t slots[2][HS_SLOTS_BYTES] = {{1}, {2}};
    struct hs_hdr first = solo_hdr(1), second = solo_hdr(3);
    struct hs_gossip report = {.id = solo_id(2), .ip = "", .flags = HS_NODE_MASTER | HS_NODE_PFAIL};

    solo_init(&s);
    solo_start(&s, solo_topo(4));
    first.slots = slots[0];
    second.slots = slots[1];
    struct hs_link link = solo_accept(&s);
    solo_ping(&s, link, HS_MSG_PING, &first, NULL);
    s.core->out = &s.acts;
    s.core->hot[2].ping_sent = s.now.mono.ms;
    core_mark_pfail(s.core, 2);
    solo_ping(&s, link, HS_MSG_PING, &first, &report);
    ck_assert_uint_eq(s.core->state.size, 1);
    ck_assert_uint_eq(core_report_count(s.core, 2), 1);
    ck_assert(!has_flag(s.core, 2, HS_NODE_FAIL));
    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &second, &report);
    ck_assert(has_flag(s.core, 2, HS_NODE_FAIL));
}

FIXTURE(.teardown = teardown);
