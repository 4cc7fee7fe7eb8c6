/* The gossip cache in the order of ids, and how sections are looked up along it. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_world.h"
#include "hs_test.h"

enum { PEERS = 400, ALL = PEERS + 100 };

static struct world w;
static struct hs_core *c;
static uint8_t section[ALL * HS_GOSSIP_LEN];

/* Four share their first 8 digits each, which decide nothing between them then. */
static void id_of(uint32_t n, struct hs_node_id *id)
{
    uint32_t family = (n / 4 + 1) * 2654435761U, own = (n + 1) * 2246822519U;

    for (uint32_t i = 0; i < HS_ID_LEN; i++) {
        uint32_t from = i < 8 ? family : own * (i / 8);
        id->hex[i] = "0123456789abcdef"[from >> (4 * (i % 8)) & 15];
    }
}

static uint16_t find(uint32_t n)
{
    struct hs_node_id id;

    id_of(n, &id);
    return core_index_find(c, id.hex);
}

static uint16_t add_connected(uint32_t n)
{
    struct hs_node_id id;

    id_of(n, &id);
    uint16_t ix = core_node_add(c, &id, HS_NODE_MASTER);
    ck_assert_uint_ne(ix, NIL16);
    core_node_address(c, ix, "10.0.0.1", 7000, 0, 17000);
    edit_cold(c, ix)->link_state = LINK_UP;
    c->hot[ix].pong_received = 1000 + 1000 * (int64_t)n;
    core_cache_sync(c, ix);
    core_cache_move(c, ix);
    w.acts.n = 0;
    c->notes_n = 0;
    return ix;
}

static void remove_connected(uint32_t n)
{
    uint16_t ix = find(n);

    edit_cold(c, ix)->link_state = LINK_NONE; /* there is no link behind it */
    core_node_remove(c, ix);
    w.acts.n = 0;
    c->notes_n = 0;
}

static void setup(void)
{
    world_init(&w, 2000);
    w.nodes_max = ALL;
    world_add(&w);
    c = w.node[0].core;
    c->out = &w.acts;
    for (uint32_t n = 0; n < PEERS; n++)
        add_connected(n);
}

static void teardown(void)
{
    world_fini(&w);
}

static const uint8_t *id_at(uint32_t pos)
{
    return c->cache.entries + (size_t)pos * HS_GOSSIP_LEN + HS_G_ID;
}

static bool is_in_order(void)
{
    for (uint32_t pos = 1; pos < c->cache.healthy_n; pos++)
        if (memcmp(id_at(pos - 1), id_at(pos), HS_ID_LEN) >= 0)
            return false;
    return true;
}

static void send_a_section(void)
{
    core_cache_section(c, section, ALL, NIL16, GOSSIP_FULL);
}

/* Peer n is where its id leads to, with its entry and its last PONG. */
static void check_peer(uint32_t n)
{
    struct hs_node_id id;
    uint16_t ix = find(n);

    id_of(n, &id);
    ck_assert_uint_ne(ix, NIL16);
    uint32_t pos = c->hot[ix].cache_pos;
    ck_assert_mem_eq(c->hot[ix].id.hex, id.hex, HS_ID_LEN);
    ck_assert_mem_eq(id_at(pos), id.hex, HS_ID_LEN);
    ck_assert_uint_eq(c->cache.nodes[pos], ix);
    ck_assert_int_eq(pong_at(c, ix), 1000 + 1000 * (int64_t)n);
}

TEST(after_many_changes_the_next_section_finds_the_cache_in_order)
{
    ck_assert(!is_in_order());
    send_a_section();
    ck_assert(is_in_order());
    ck_assert_uint_eq(c->cache.healthy_n, PEERS);
}

TEST(after_few_changes_the_cache_is_in_order_a_second_later)
{
    send_a_section();
    remove_connected(7);
    add_connected(PEERS);
    ck_assert(!is_in_order());
    c->now.mono.ms += 999;
    send_a_section();
    ck_assert(!is_in_order()); /* sorting is not paid for each of them */
    c->now.mono.ms += 1;
    send_a_section();
    ck_assert(is_in_order());
}

TEST(nobody_is_lost_however_the_cache_changes)
{
    bool present[ALL - 1], suspected[ALL - 1] = {false};

    for (uint32_t n = 0; n < ALL - 1; n++)
        present[n] = n < PEERS;
    for (int round = 0; round < 3000; round++) {
        uint32_t n = hs_prng_below(&c->prng, ALL - 1);
        if (!present[n]) {
            add_connected(n);
            present[n] = true;
        } else if (round % 3 == 0) {
            remove_connected(n);
            present[n] = suspected[n] = false;
        } else {
            suspected[n] = !suspected[n];
            core_node_flags(c, find(n), suspected[n] ? HS_NODE_PFAIL : 0,
                            suspected[n] ? 0 : HS_NODE_PFAIL);
        }
        c->now.mono.ms += 100;
        if (round % 5 == 0)
            send_a_section();
        for (uint32_t k = (uint32_t)round % 50; k < ALL - 1; k += 50)
            if (present[k])
                check_peer(k);
            else
                ck_assert_uint_eq(find(k), NIL16);
    }
    c->now.mono.ms += 1000;
    send_a_section();
    ck_assert(is_in_order());
}

/* ---- sections that are read ---- */

enum entry_order { OURS, WRAPPING, RANDOM, NEARLY_OURS, BACKWARDS, ORDERS };

static uint32_t place(enum entry_order order, uint32_t i)
{
    switch (order) {
    case OURS:
        return i;
    case WRAPPING:
        return (i + PEERS - 13) % PEERS;
    case NEARLY_OURS:
        return i % 17 == 0 ? hs_prng_below(&c->prng, PEERS) : i;
    case BACKWARDS:
        return PEERS - 1 - i;
    default:
        return hs_prng_below(&c->prng, PEERS);
    }
}

/* One of so many is about somebody we do not know; 0 for none. */
static void look_up(enum entry_order order, uint32_t n, uint32_t strangers)
{
    uint16_t expected[PEERS], found[PEERS];

    for (uint32_t i = 0; i < n; i++) {
        uint8_t *id = section + (size_t)i * HS_GOSSIP_LEN + HS_G_ID;
        expected[i] = (uint16_t)place(order, i);
        memcpy(id, id_at(expected[i]), HS_ID_LEN);
        if (strangers != 0 && i % strangers == strangers - 1) {
            id[HS_ID_LEN - 1] ^= 64; /* no digit: nobody's */
            expected[i] = NIL16;
        }
    }
    core_index_find_all(c, section, n, found);
    for (uint32_t i = 0; i < n; i++)
        ck_assert_uint_eq(found[i], expected[i]);
}

TEST(a_section_is_looked_up_right_in_whatever_order_it_comes, .loops = ORDERS)
{
    static const uint32_t lens[] = {1, 2, 3, 7, 8, 9, 15, 16, 17, 40, PEERS};
    static const uint32_t strangers[] = {0, 1, 2, 9, 30};

    send_a_section();
    for (uint32_t k = 0; k < sizeof(lens) / sizeof(lens[0]); k++)
        for (uint32_t m = 0; m < sizeof(strangers) / sizeof(strangers[0]); m++)
            look_up((enum entry_order)_i, lens[k], strangers[m]);
}

FIXTURE(.setup = setup, .teardown = teardown);
