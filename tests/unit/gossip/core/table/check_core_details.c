/* check_core_details.c - what a fleet member stores about the members that it has no link with. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_world.h"

enum { N = WORLD_MAX, TIMEOUT_MS = 3000, REAP_MS = 20000 };

static struct world w;

static void set_up(void)
{
    world_init(&w, TIMEOUT_MS);
    w.mesh_nodes = HS_MESH_NODES;
    w.conf.reap_after_ms = REAP_MS;
    w.conf.cluster_name = 1;
    w.conf.watch_only = w.conf.has_key = true;
    w.conf.restart_timeout_ms = 1000;
    for (int i = 0; i < N; i++) {
        world_add(&w);
        world_command(&w, i, (struct hs_cmd){.type = HS_CMD_KEYS, .keys = {{100 + (uint32_t)i}}});
    }
    for (int i = 1; i < N; i++)
        world_meet(&w, i, i - 1);
    world_run(&w, 10000);
}

static void tear_down(void)
{
    world_fini(&w);
}

static uint16_t index_of(int about)
{
    return core_index_find(w.node[0].core, w.node[about].core->hot[SELF].id.hex);
}

/* A node that has never had a link with node 0. */
static int distant_node(void)
{
    for (int i = 1; i < N; i++)
        if (last_data_received(w.node[0].core, index_of(i)) == 0)
            return i;
    ck_abort_msg("node 0 has had a link with every node");
    return 0;
}

static bool is_shared(uint16_t ix)
{
    const struct details *d = &w.node[0].core->details[ix];

    return d->cold == SHARED_PLACE && d->past == SHARED_PLACE;
}

TEST(a_distant_member_has_no_details_and_is_shown_whole)
{
    static const uint8_t zeros[HS_GOSSIP_LEN];
    const struct hs_core *c = w.node[0].core;
    int distant = distant_node();
    uint16_t ix = index_of(distant);
    const struct hs_topo *t = w.node[0].seen;
    const struct hs_topo_node *n = &t->nodes[hs_topo_find(t, &c->hot[ix].id)];

    ck_assert(is_shared(ix));
    ck_assert_mem_eq(c->shards[ix].hex, zeros, HS_ID_LEN);
    ck_assert_mem_eq(cache_of(c, ix), zeros, HS_GOSSIP_LEN);
    ck_assert_mem_eq(n->shard_id, w.node[distant].core->shards[SELF].hex, HS_ID_LEN);
    ck_assert_int_eq(n->keys.v[0], 100 + distant);
    ck_assert_int_eq(n->cport, 17000 + distant);
}

TEST(a_failed_member_has_details_until_it_is_reaped)
{
    const struct hs_core *c = w.node[0].core;
    int distant = distant_node();
    uint16_t ix = index_of(distant);

    world_kill(&w, distant);
    world_run(&w, TIMEOUT_MS);
    ck_assert(has_flag(c, ix, HS_NODE_FAIL));
    ck_assert_int_ne(past_of(c, ix)->fail_at, 0);
    ck_assert_int_eq(c->pasts[SHARED_PLACE].fail_at, 0);
    world_run(&w, REAP_MS);
    ck_assert(!is_used(c, ix));
    ck_assert(is_shared(ix));
}

TEST(a_place_that_is_used_again_has_nothing_of_its_last_node)
{
    struct hs_core *c = w.node[0].core;
    uint16_t ix = index_of(distant_node());

    edit_cold(c, ix)->repl_offset = 7;
    edit_past(c, ix)->voted_epoch = 7;
    struct details had = c->details[ix];

    core_details_share(c, ix);
    ck_assert_int_eq(cold_of(c, ix)->repl_offset, 7);
    ck_assert_uint_eq(past_of(c, ix)->voted_epoch, 7);
    core_details_remove(c, ix);
    ck_assert_int_eq(edit_cold(c, ix)->repl_offset, 0);
    ck_assert_uint_eq(edit_past(c, ix)->voted_epoch, 0);
    ck_assert_mem_eq(&c->details[ix], &had, offsetof(struct details, dial_gen));
    core_details_share(c, ix);
    ck_assert(is_shared(ix));
}

FIXTURE(.setup = set_up, .teardown = tear_down, .timeout_s = 60);
