/* check_topo_builder.c - two topologies take turns, and each is filled in the cheapest possible
 * way.
 *
 * The test plays the core, and notes which of its functions has filled a topology.
 */
/* test: group=compute jobs=quick,asan */
#include "counted_heap.h"
#include "topo_builder_int.h"

#include <stdio.h>

enum { MEMBERS = 12, VERSIONS = 3, SPARE_BYTES = 16384 };
enum filling { WHOLE, AGAIN, PLACED, PATCHED };

static struct {
    uint32_t members_n, need[3]; /* nodes, open slots and bytes of strings */
    uint32_t padding_n;          /* bytes of strings that the next filling adds */
    uint32_t links_lost_n, asks_n;
    uint64_t version;
    bool is_fleet, refuses_patch, is_changed[MEMBERS];
    char services[MEMBERS][32];
    enum filling filling;
} core;

static struct hs_fetcher *fetcher;
static struct hs_topo_builder *builder;
static struct hs_topo *seen, *spare;
static struct hs_definitions *versions[VERSIONS]; /* the instance has the port 1000 + index */
static struct hs_now clocks;

void hs_core_topo_need(const struct hs_core *c, uint32_t *nodes, uint32_t *open, uint32_t *strings)
{
    (void)c;
    *nodes = core.need[0] > core.members_n ? core.need[0] : core.members_n;
    *open = core.need[1];
    *strings = core.need[2];
}

bool hs_core_has_places(const struct hs_core *c)
{
    (void)c;
    return core.is_fleet;
}

uint64_t hs_core_version(const struct hs_core *c)
{
    (void)c;
    return core.version;
}

static void copy_members(struct hs_topo *t, enum filling filling)
{
    uint32_t was_n = t->nodes_n;
    t->is_patch = filling == PATCHED;
    t->strings_n = (t->is_patch ? t->strings_n : 0) + core.padding_n;
    t->changed_n = core.padding_n = 0;
    for (uint32_t i = 0; i < MEMBERS; i++) {
        bool was = i < was_n, is = i < core.members_n;
        if (t->is_patch && was == is && (!is || !core.is_changed[i]))
            continue;
        if (t->is_patch)
            t->changed[t->changed_n++] = (uint16_t)i;
        if (is)
            t->nodes[i] = (struct hs_topo_node){.id = {{(char)('a' + i)}},
                                                .nodename = "",
                                                .services = hs_topo_string(t, core.services[i])};
        core.is_changed[i] = false;
    }
    t->nodes_n = core.members_n;
    t->version = core.version;
    t->has_services = t->has_list = true;
    core.filling = filling;
}

void hs_core_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    (void)c, (void)now;
    copy_members(t, WHOLE);
}

void hs_core_topology_again(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    (void)c, (void)now, (void)t;
    core.filling = AGAIN;
}

void hs_core_topology_placed(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                             struct hs_topo *t)
{
    (void)c, (void)now, (void)v;
    copy_members(t, PLACED);
}

bool hs_core_topology_patch(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                            struct hs_topo *t)
{
    (void)c, (void)now, (void)v;
    if (core.refuses_patch || core.members_n > t->nodes_max)
        return false;
    copy_members(t, PATCHED);
    return true;
}

uint32_t hs_core_links_lost(const struct hs_core *c)
{
    (void)c;
    return core.links_lost_n;
}

bool hs_core_has_member(struct hs_core *c, const struct hs_node_id *id)
{
    (void)c, (void)id;
    return true;
}

const struct hs_node_id *hs_core_node_id(const struct hs_core *c, hs_ix node)
{
    static const struct hs_node_id id = {"a"};
    (void)c, (void)node;
    return &id;
}

static bool may_step(void *ctx)
{
    (void)ctx;
    return true;
}

static void step(void *ctx, const struct hs_event *ev)
{
    (void)ctx;
    core.asks_n += ev->cmd->type == HS_CMD_DEFINITIONS_ASK;
}

static void set_up(void)
{
    static struct hs_field_buffer b;
    memset(&core, 0, sizeof(core));
    core.members_n = 4;
    core.need[2] = 400;
    clocks.mono.ms = 1000000;
    seen = spare = NULL;
    fetcher = hs_fetcher_create(&(struct hs_fetcher_conf){.may_step = may_step, .step = step});
    ck_assert_ptr_nonnull(fetcher);
    builder = hs_topo_builder_create(NULL, fetcher);
    ck_assert_ptr_nonnull(builder);
    for (uint32_t k = 0; k < VERSIONS; k++) {
        hs_fields_clear(&b);
        hs_fields_put(&b, "service=web%cid=web%cport=%u", 0, 0, 1000 + k);
        ck_assert_ptr_nonnull(versions[k] = hs_definitions_create(hs_fields_of(&b)));
    }
}

static void tear_down(void)
{
    hs_topo_destroy(seen);
    hs_topo_destroy(spare);
    hs_topo_builder_destroy(builder);
    hs_fetcher_destroy(fetcher);
    for (uint32_t k = 0; k < VERSIONS; k++)
        hs_definitions_drop(versions[k]);
    ck_heap_is_empty();
}

static bool fill_spare(void)
{
    static const struct hs_topo_builder_settings settings = {.lone_ip = "10.0.0.1",
                                                             .has_names = true};
    return hs_topo_builder_fill(builder, clocks, &settings, seen, &spare);
}

static enum filling publish(void)
{
    struct hs_topo *old = seen;
    ck_assert(fill_spare());
    ck_assert_uint_eq(spare->base_serial, old != NULL ? old->serial : 0);
    ck_assert_uint_gt(spare->serial, spare->base_serial);
    seen = spare;
    spare = old;
    return core.filling;
}

/* Below VERSIONS, the member has a summary. Above, it has a plain list. At VERSIONS, nothing. */
static void change(uint32_t member, uint32_t version)
{
    char text[HS_SERVICES_SIZE] = "";
    if (version < VERSIONS)
        hs_services_put_summary(text,
                                &(struct hs_services_summary){.hash = versions[version]->hash});
    else if (version > VERSIONS)
        snprintf(text, sizeof(text), "web %u 0\n", 1000 + version);
    memcpy(core.services[member], text, sizeof(core.services[member]));
    core.is_changed[member] = true;
    core.version++;
}

TEST(a_cluster_topology_is_only_refreshed_while_the_core_is_unchanged)
{
    ck_assert_int_eq(publish(), WHOLE);
    ck_assert_str_eq(seen->lone_ip, "10.0.0.1");
    ck_assert_int_eq(publish(), WHOLE);
    ck_assert_int_eq(publish(), AGAIN);
    core.version++;
    ck_assert_int_eq(publish(), WHOLE);
}

TEST(a_fleet_topology_is_patched_only_from_the_last_filled_topology)
{
    core.is_fleet = true;
    ck_assert_int_eq(publish(), PLACED);
    const struct hs_catalog *first = seen->catalog;
    ck_assert_int_eq(publish(), PATCHED);
    heap.fails_in = 1;
    ck_assert_int_eq(publish(), PATCHED);
    ck_assert(!heap_has_failed() && seen->catalog == first);
    ck_assert(fill_spare()); /* which readers never get */
    ck_assert_int_eq(publish(), PLACED);
    core.refuses_patch = true;
    ck_assert_int_eq(publish(), PLACED);
}

TEST(patches_end_once_their_texts_exceed_the_spare_bytes)
{
    core.is_fleet = true;
    core.padding_n = 400;
    publish();
    ck_assert_uint_eq(seen->strings_max, (400 + SPARE_BYTES + HS_TOPO_NODE_TEXTS_MAX) * 5 / 4);
    core.padding_n = 100 + SPARE_BYTES;
    publish();
    core.padding_n = 1;
    ck_assert_int_eq(publish(), PATCHED);
    ck_assert_int_eq(publish(), PLACED);
}

TEST(a_topology_has_a_quarter_of_headroom_and_grows_when_that_is_used_up, .loops = 3)
{
    static const uint32_t sizes[][2] = {{400, 500}, {500, 500}, {501, 626}, {16000, 16384}};
    for (size_t i = 0; i < (_i < 2 ? 4 : 3); i++) {
        core.need[_i] = sizes[i][0];
        core.version++;
        ck_assert(fill_spare());
        const uint32_t room[] = {spare->nodes_max, spare->open_max, spare->strings_max};
        ck_assert_uint_eq(room[_i], sizes[i][1]);
    }
}

static void ck_catalog_has(const uint32_t chosen[MEMBERS])
{
    const struct hs_catalog_service *web = hs_catalog_find(seen, "web");
    uint32_t expected_n = 0;
    for (uint32_t i = 0; i < seen->nodes_max; i++) {
        bool is_there = i < core.members_n;
        expected_n += is_there && chosen[i] != VERSIONS;
        ck_assert((hs_topo_listing(seen, i) != NULL) == (is_there && chosen[i] < VERSIONS));
    }
    ck_assert_uint_eq(web != NULL ? web->instances.n : 0, expected_n);
    for (uint32_t i = 0; web != NULL && i < expected_n; i++)
        ck_assert_uint_eq(web->instances.v[i].port, 1000 + chosen[web->instances.v[i].node]);
    ck_assert_uint_eq(seen->catalog->names.n, core.members_n);
}

/* Before every seventh topology, an attempt may fail at some allocation. */
TEST(every_topology_lists_the_instances_that_the_core_has, .loops = 3)
{
    uint32_t chosen[MEMBERS];
    struct hs_prng prng;
    hs_prng_seed(&prng, (uint64_t)_i);
    core.is_fleet = _i > 0;
    for (uint32_t k = 0; k < VERSIONS; k++) /* which stores them */
        hs_fetcher_announce(fetcher, clocks.mono, &(struct hs_offer){.definitions = versions[k]});
    for (uint32_t i = 0; i < MEMBERS; i++)
        chosen[i] = VERSIONS;
    for (uint32_t round = 0; round < 300; round++) {
        uint32_t member = hs_prng_below(&prng, MEMBERS);
        change(member, chosen[member] = hs_prng_below(&prng, VERSIONS + 3));
        if (round % 5 == 4)
            core.members_n = 1 + hs_prng_below(&prng, MEMBERS);
        if (round % 7 == 6) {
            heap.fails_in = 1 + hs_prng_below(&prng, 12);
            bool ok = fill_spare();
            ck_assert(ok == !heap_has_failed() && ok == (spare != NULL));
        }
        publish();
        ck_catalog_has(chosen);
    }
}

TEST(the_builder_is_due_at_its_earliest_deadline)
{
    int64_t start_ms = clocks.mono.ms;
    ck_assert_int_eq(hs_fetcher_due_ms(fetcher), INT64_MAX);
    change(1, 0);
    publish();
    ck_assert(!seen->has_list);
    ck_assert(hs_fetcher_advance(fetcher, clocks.mono));
    ck_assert_int_eq(hs_fetcher_due_ms(fetcher), start_ms + 250); /* the next request */
    ck_assert(!hs_fetcher_advance(fetcher, (hs_mono){start_ms + 400}));
    ck_assert_int_eq(hs_fetcher_due_ms(fetcher), start_ms + 500); /* the review of the backlog */
    ck_assert(hs_fetcher_advance(fetcher, (hs_mono){start_ms + 2000}));
    ck_assert_int_eq(hs_fetcher_due_ms(fetcher), start_ms + 2250);
}

TEST(each_lost_link_repeats_a_request_once)
{
    change(1, 0);
    publish();
    for (uint32_t i = 0; i < 6; i++) {
        core.links_lost_n = i / 2;
        hs_fetcher_advance(fetcher, clocks.mono);
        ck_assert_uint_eq(core.asks_n, 1 + core.links_lost_n);
    }
}

FIXTURE(.setup = set_up, .teardown = tear_down, .timeout_s = 60);
