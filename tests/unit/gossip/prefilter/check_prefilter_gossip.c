/* Which entries of a gossip section the parsing stage leaves to the owner. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/base.h"
#include "hearsay/prefilter.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

enum { NODES = 2000, SEED = 99, GENERATION = 5, NOW_S = 1700000000, DAY_S = 86400 };

static struct hs_prefilter_table *table;
static uint8_t frame[HS_HDR_LEN + NODES * HS_GOSSIP_LEN];
static struct hs_view view;
static struct hs_parsed parsed;

static struct hs_node_id id_of(uint32_t i)
{
    char text[HS_ID_LEN + 1];
    struct hs_node_id id;

    snprintf(text, sizeof(text), "%040u", i);
    memcpy(id.hex, text, HS_ID_LEN);
    return id;
}

static void publish(uint32_t nodes_n, uint32_t pong_s)
{
    free(table);
    table = malloc(hs_prefilter_table_size(nodes_n));
    ck_assert_ptr_nonnull(table);
    hs_prefilter_table_init(table,
                            &(struct hs_prefilter_table_opts){nodes_n, GENERATION, NOW_S, SEED});
    for (uint32_t i = 0; i < nodes_n; i++)
        hs_prefilter_table_add(table, hs_prefilter_id_hash(SEED, (const uint8_t *)id_of(i).hex),
                               pong_s);
    view = (struct hs_view){.frame = frame};
}

static void teardown(void)
{
    free(table);
    table = NULL;
}

static void append(uint32_t node, uint16_t flags, uint32_t pong_s)
{
    hs_wire_put_gossip(
        frame + HS_HDR_LEN + (size_t)view.gossip_n++ * HS_GOSSIP_LEN,
        &(struct hs_gossip){.id = id_of(node), .pong_received = pong_s, .ip = "", .flags = flags});
}

/* Parses the section. Returns the number of marked entries. */
static uint32_t parse(bool marked[NODES])
{
    uint32_t n = 0, end = 0;

    hs_prefilter_gossip(table, &view, &parsed);
    for (struct hs_entries e = {0}; hs_prefilter_next(&parsed, &e); n += e.n) {
        ck_assert(e.n > 0 && e.from >= end && e.from + e.n <= parsed.suspects_from);
        end = e.from + e.n;
        for (uint32_t i = e.from; marked != NULL && i < end; i++)
            marked[i] = true;
    }
    return n;
}

static const struct {
    uint32_t known_s, node, pong_s;
    uint16_t flags;
    bool marked;
} entries[] = {
    {NOW_S - 5, 0, NOW_S - 5, HS_NODE_MASTER, false},
    {NOW_S - 5, 0, NOW_S - 4, HS_NODE_MASTER, true},
    {NOW_S - 5, 0, 0, HS_NODE_SLAVE | HS_NODE_NOFAILOVER, false},
    {NOW_S - 5, 1, 0, HS_NODE_MASTER, true}, /* unknown */
    {NOW_S - 5, 0, 0, HS_NODE_PFAIL, true},
    {NOW_S - 5, 0, 0, HS_NODE_FAIL, true},
    {NOW_S - 5, 0, 0, HS_NODE_OVERDUE, true},
    {0, 0, 0, HS_NODE_MASTER, false},
    {0, 0, 1, HS_NODE_MASTER, true},
    {NOW_S - DAY_S, 0, NOW_S - DAY_S + 1, HS_NODE_MASTER, true}, /* beyond the exact range */
    {NOW_S + DAY_S, 0, NOW_S + DAY_S + 1, HS_NODE_MASTER, true},
    {NOW_S + DAY_S, 0, NOW_S, HS_NODE_MASTER, false},
    {NOW_S + DAY_S, 0, NOW_S + 1, HS_NODE_MASTER, true},
    {NOW_S - 65533, 0, NOW_S - 65533, HS_NODE_MASTER, false}, /* the oldest exact time */
    {NOW_S - 65534, 0, NOW_S - 65534, HS_NODE_MASTER, true},
};

TEST(an_entry_is_marked_unless_it_is_known_healthy_and_no_newer, .loops = ROWS(entries))
{
    publish(1, entries[_i].known_s);
    append(entries[_i].node, entries[_i].flags, entries[_i].pong_s);
    append(0, HS_NODE_MASTER, 0);
    ck_assert_uint_eq(parse(NULL), entries[_i].marked);
    ck_assert_uint_eq(parsed.generation, GENERATION);
}

static const uint32_t lengths[] = {1, 63, 64, 65, 383, 384, 385, 768, NODES};

TEST(no_differing_entry_is_lost_in_a_section_of_any_length, .loops = ROWS(lengths))
{
    uint32_t n = lengths[_i], share = n / HS_PREFILTER_MARKS + 1;
    struct hs_prng prng;

    hs_prng_seed(&prng, n);
    for (uint32_t one_in = 1; one_in < 1000; one_in *= 3) {
        bool newer[NODES], marked[NODES] = {false};
        uint32_t newer_n = 0;
        publish(NODES, NOW_S - 1);
        for (uint32_t i = 0; i < n; i++) {
            newer[i] = hs_prng_below(&prng, one_in) == 0;
            newer_n += newer[i];
            append(hs_prng_below(&prng, NODES), HS_NODE_MASTER, NOW_S - !newer[i]);
        }
        ck_assert_uint_le(parse(marked), newer_n * share);
        for (uint32_t i = 0; i < n; i++)
            ck_assert(marked[i] || !newer[i]);
    }
}

static uint64_t hash_of_suspects(uint32_t a, uint32_t b)
{
    publish(4, NOW_S);
    append(0, HS_NODE_MASTER, NOW_S);
    append(a, HS_NODE_MASTER | HS_NODE_PFAIL, 0);
    append(b, HS_NODE_SLAVE | HS_NODE_PFAIL, 0);
    ck_assert_uint_eq(parse(NULL), 0);
    ck_assert_uint_eq(parsed.suspects_from, 1);
    return parsed.suspects_hash;
}

TEST(the_suspects_at_the_end_are_hashed_in_any_order)
{
    ck_assert_uint_eq(hash_of_suspects(1, 2), hash_of_suspects(2, 1));
    ck_assert_uint_ne(hash_of_suspects(1, 2), hash_of_suspects(1, 3));
}

TEST(without_a_table_the_result_has_no_generation)
{
    publish(1, NOW_S);
    append(0, HS_NODE_MASTER, NOW_S);
    hs_prefilter_gossip(NULL, &view, &parsed);
    ck_assert_uint_eq(parsed.generation, 0);
    ck_assert_uint_eq(parsed.per_mark, 1);
}

TEST(a_section_may_have_no_entry_or_only_suspects)
{
    publish(1, NOW_S);
    ck_assert_uint_eq(parse(NULL), 0);
    ck_assert_uint_eq(parsed.generation, 0);
    view.frame += HS_GOSSIP_LEN; /* the bytes before the section look like a suspect too */
    append(0, HS_NODE_PFAIL, 0);
    append(0, HS_NODE_PFAIL, 0);
    view.gossip_n = 1;
    ck_assert_uint_eq(parse(NULL), 0);
    ck_assert(parsed.generation == GENERATION && parsed.suspects_from == 0);
    ck_assert_uint_eq(parsed.suspects_hash,
                      hs_prefilter_id_hash(SEED, (const uint8_t *)id_of(0).hex));
}

TEST(each_entry_of_a_short_section_has_its_own_mark)
{
    publish(1, NOW_S - 1);
    for (uint32_t i = 0; i < 383; i++)
        append(0, HS_NODE_MASTER, 0);
    for (uint32_t i = 0; i < 383; i++) {
        uint8_t *pong = frame + HS_HDR_LEN + i * HS_GOSSIP_LEN + HS_G_PONG_RECEIVED;
        struct hs_entries e = {0};
        hs_put32(pong, NOW_S);
        hs_prefilter_gossip(table, &view, &parsed);
        ck_assert(hs_prefilter_next(&parsed, &e) && e.from == i && e.n == 1);
        ck_assert(!hs_prefilter_next(&parsed, &e));
        hs_put32(pong, 0);
    }
}

TEST(a_result_for_all_entries_has_one_run)
{
    for (uint16_t n = 0; n <= 400; n++) {
        struct hs_entries e = {0};
        parsed = hs_prefilter_all(n);
        ck_assert(parsed.per_mark == (n > 0 ? n : 1) && parsed.marks[0] == (n > 0));
        ck_assert_int_eq(hs_prefilter_next(&parsed, &e), n > 0);
        ck_assert(e.from == 0 && e.n == n && !hs_prefilter_next(&parsed, &e));
    }
}

TEST(a_table_has_a_power_of_two_of_at_least_three_slots_for_each_node)
{
    static const uint32_t sizes[][2] = {{0, 1}, {1, 4}, {5, 16}, {6, 32}, {16384, 65536}};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++)
        ck_assert_uint_eq(hs_prefilter_table_size(sizes[i][0]), 24 + 8 * sizes[i][1]);
}

TEST(a_reused_table_forgets_its_nodes_and_works_near_the_epoch)
{
    publish(2, NOW_S);
    hs_prefilter_table_init(table, &(struct hs_prefilter_table_opts){2, GENERATION, 100, SEED});
    hs_prefilter_table_add(table, hs_prefilter_id_hash(SEED, (const uint8_t *)id_of(0).hex), 1);
    append(0, HS_NODE_MASTER, 1);
    ck_assert_uint_eq(parse(NULL), 0);
    append(1, HS_NODE_MASTER, 0);
    ck_assert_uint_eq(parse(NULL), 1);
}

FIXTURE(.teardown = teardown);
