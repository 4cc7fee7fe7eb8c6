/* No checkpoint makes a member break its invariants, at the start or in its first seconds. */
#include "hearsay/topo_builder.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { SAVED_AT, GRACE_MS, CLUSTER_NAME }; /* the first numbers of the first entry */
enum { TICKS = 40 };

static const struct hs_core_opts opts = {
    .nodes_max = 12, .links_max = 24, .connects_max = 8, .mesh_nodes = HS_MESH_NODES};
static struct hs_actions acts;
static struct hs_now now;

static bool may_step(void *core)
{
    return core != NULL;
}

static void step(void *core, const struct hs_event *ev)
{
    hs_core_step(core, ev, now, &acts);
    hs_core_check(core);
}

/* Starts the process for which the checkpoint was written. */
static struct hs_core *start(const struct hs_checkpoint_entry *self)
{
    struct hs_core_conf conf = {.node_timeout_ms = 3000,
                                .reap_after_ms = 3600000,
                                .keep_ms = 300000,
                                .hold_down_ms = 30000,
                                .cluster_name = (uint32_t)self->numbers[CLUSTER_NAME],
                                .watch_only = true,
                                .has_seeds = true,
                                .port = 7000,
                                .cport = 17000};
    struct hs_topo *boot = hs_topo_create(1, 0, 1);

    HS_ASSERT(boot != NULL);
    boot->nodes_n = 1;
    boot->nodes[0] = (struct hs_topo_node){
        .id = self->id, .flags = HS_NODE_MYSELF | HS_NODE_MASTER, .master = HS_TOPO_NONE};
    now = (struct hs_now){.mono = {self->numbers[SAVED_AT] + 500}, .wall = {1800000000000}};
    struct hs_core *core = hs_core_init(hs_reserve(hs_core_size(&opts)), &opts, &conf, boot, now);

    hs_topo_destroy(boot);
    return core;
}

static void run(struct hs_core *core, struct hs_fetcher *fetcher, struct hs_topo_builder *builder)
{
    struct hs_topo_builder_settings settings = {"", .has_names = true};
    struct hs_topo *topos[2] = {NULL};

    for (int i = 0; i < TICKS; i++) {
        HS_ASSERT(hs_topo_builder_fill(builder, now, &settings, topos[1 - i % 2], &topos[i % 2]));
        step(core, &(struct hs_event){.type = HS_EV_TICK});
        hs_fetcher_advance(fetcher, now.mono);
        now.mono.ms += 100;
        now.wall.ms += 100;
    }
    hs_topo_destroy(topos[0]);
    hs_topo_destroy(topos[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct hs_checkpoint_reader all = {data, size}, first = all;
    struct hs_checkpoint_entry self;

    if (!hs_wire_checkpoint_next(&first, &self) || self.numbers[SAVED_AT] <= 0 ||
        (uint32_t)self.numbers[CLUSTER_NAME] == 0)
        return 0;
    if (acts.v == NULL) {
        acts.max = hs_core_actions_max(&opts);
        acts.v = hs_alloc(acts.max * sizeof(acts.v[0]));
        acts.bytes_max = hs_core_bytes_max(&opts);
        acts.bytes = hs_alloc(acts.bytes_max);
    }
    struct hs_core *core = start(&self);
    struct hs_fetcher *fetcher =
        hs_fetcher_create(&(struct hs_fetcher_conf){core, may_step, step, core});
    struct hs_topo_builder *builder = hs_topo_builder_create(core, fetcher);

    if (hs_topo_builder_restore(builder, now.mono, all, &acts))
        run(core, fetcher, builder);
    hs_topo_builder_destroy(builder);
    hs_fetcher_destroy(fetcher);
    hs_free(core);
    return 0;
}
