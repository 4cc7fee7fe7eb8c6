/* fuzz_core_tree.c - the input is a script of what three neighbours send to one sparse core.
 *
 * Each instruction has eight bytes. The neighbours need not follow the protocol. The core must
 * keep its invariants, send only valid frames, and deliver a stream's messages in order.
 */
#include "overlay/tree/tree.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { NEIGHBOURS = 3, NODES = 1 + NEIGHBOURS, INSTRUCTION = 8, INSTRUCTIONS_MAX = 128 };

static const struct hs_core_opts opts = {
    .nodes_max = NODES + 1, .links_max = 16, .connects_max = 4, .mesh_nodes = 2};
static const uint8_t payload[300 * 1000];
static uint8_t frame[HS_FRAME_FLOOR];
static struct hs_core *core;
static struct hs_actions acts;
static struct hs_now now;
static struct hs_link links[NEIGHBOURS];

static struct hs_node_id id_of(uint32_t i)
{
    struct hs_node_id id;

    memset(id.hex, (int)('a' + i), HS_ID_LEN);
    return id;
}

static void step(const struct hs_event *ev)
{
    struct hs_view v;

    hs_core_step(core, ev, now, &acts);
    hs_core_check(core);
    for (const struct hs_action *a = acts.v; a < acts.v + acts.n; a++) {
        const uint8_t *bytes = a->type == HS_ACT_RELAY ? hs_core_runs(core) : acts.bytes;
        if (a->type == HS_ACT_RELAY || (a->type == HS_ACT_SEND && a->send.control))
            HS_ASSERT(hs_wire_check(bytes + a->send.off, a->send.len, &v) == HS_WIRE_OK);
    }
}

static void receive(uint32_t k, uint32_t len)
{
    struct hs_view v;

    if (hs_wire_check(frame, len, &v) == HS_WIRE_OK)
        step(&(struct hs_event){.type = HS_EV_RECV, .recv.link = links[k], .recv.msg = &v});
}

static void put_header(uint32_t k)
{
    hs_wire_build_hdr(frame, &(struct hs_hdr){.sender = id_of(k + 1),
                                              .myip = "",
                                              .port = 7000,
                                              .cport = 17000,
                                              .flags = HS_NODE_MYSELF | HS_NODE_MASTER});
    frame[HS_OFF_MESH] = HS_MESH_SPARSE;
    frame[HS_OFF_ABILITIES] = HS_ABLE_STREAMS;
    frame[HS_OFF_READS_FOLDED] = frame[HS_OFF_READS_ASKS] = 1;
}

static void reconnect(uint32_t k)
{
    const struct hs_link_up up = {.peer_ip = "127.0.0.1", .local_ip = "127.0.0.1"};

    step(&(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = links[k]});
    links[k].gen++;
    step(&(struct hs_event){.type = HS_EV_LINK_UP, .link_up.link = links[k], .link_up.up = &up});
    put_header(k);
    receive(k, hs_wire_build_plain(frame, HS_MSG_PING));
    if (links[k].gen % 4 == 3)
        return; /* a direct member, until it chooses us */
    hs_wire_finish_mesh(frame, &(struct hs_mesh_hdr){.flags = HS_MESH_NEIGHBOUR}, HS_MESH_HDR_LEN);
    receive(k, HS_MESH_HDR_LEN);
}

/* There are more keys than the table holds. The first is the core's own. */
static uint64_t key_of(uint8_t byte)
{
    uint64_t key = hs_wire_id_hash(0, id_of(byte % 16U).hex);

    return byte < 0xc0 ? key : ~key;
}

static uint64_t number_of(uint8_t byte)
{
    return byte < 0xf0 ? byte % 16U : HS_TREE_NUMBER_MAX - 1 - byte % 16U;
}

static void send_announcement(uint32_t k, const uint8_t *in)
{
    struct hs_announcement a = {.key = key_of(in[1]),
                                .incarnation = number_of(in[2]),
                                .next = number_of(in[3]),
                                .held_n = in[4] % 16U,
                                .flags = in[5],
                                .idle_ms = in[4] * 20000U,
                                .age_ms = in[6] * 100U,
                                .lows = {in[7] % 16U, in[7] / 16U, UINT64_MAX, in[6]},
                                .path = (uint32_t)in[6] << (in[7] % 32U),
                                .has_path = (in[4] & 0x80) != 0};
    uint32_t path_flags = a.has_path ? HS_TREE_PATHS : 0;
    uint32_t len = HS_TREE_HDR_LEN + hs_wire_put_announcement(frame + HS_TREE_HDR_LEN, &a);

    hs_wire_finish_tree(frame, in[7] * 8192U,
                        (uint8_t)((in[5] >= 0xf0) | path_flags |
                                  (in[4] / 16U & (HS_TREE_WANTED | HS_TREE_RECEIVING))),
                        len);
    receive(k, len);
}

static void send_run(uint32_t k, const uint8_t *in)
{
    const struct hs_publish one = {payload, payload, 0, in[5] < 0x80 ? 8 : sizeof(payload)};
    const struct hs_publish messages[] = {one, one, one};
    const struct hs_run run = {.key = key_of(in[1]),
                               .incarnation = number_of(in[2]),
                               .first = number_of(in[3]),
                               .messages_n = (uint16_t)(1 + in[4] % 3),
                               .stable = in[7] % 16U,
                               .is_marked = in[6] % 2 == 1};
    const struct stream *s = tree_stream_find(core->mesh.tree, run.key);
    uint64_t before = s == NULL ? 0 : s->next;

    acts.n = 0;
    receive(k, hs_wire_build_run(frame, &run, messages));
    if (acts.n > 0 && acts.v[0].type == HS_ACT_DELIVER)
        HS_ASSERT(acts.v[0].deliver.skipped_n < run.messages_n &&
                  run.first + (uint64_t)acts.v[0].deliver.skipped_n >= before);
}

static void send_direct(uint32_t k, const uint8_t *in)
{
    put_header(k);
    hs_put64(frame + HS_OFF_PUBLISH_INCARNATION, number_of(in[2]));
    hs_put64(frame + HS_OFF_PUBLISH_END, number_of(in[3]));
    receive(k, hs_wire_build_publish(frame, HS_MSG_PUBLISH,
                                     &(struct hs_publish){payload, payload, 1, 1}, false));
}

static void execute(const uint8_t *in)
{
    const struct hs_publish message = {payload, payload, 0, in[1] * 100U};
    const struct hs_cmd publish = {.type = HS_CMD_PUBLISH, .publish.v = &message, .publish.n = 1};
    uint32_t k = in[0] / 8U % NEIGHBOURS, kind = in[0] % 8U;

    if (kind < 2) {
        send_announcement(k, in);
    } else if (kind < 4) {
        send_run(k, in);
    } else if (kind == 4) {
        send_direct(k, in);
    } else if (kind == 5) {
        reconnect(k);
    } else if (kind == 6 && in[2] >= 0x80) {
        const struct hs_cmd cmds[] = {{.type = HS_CMD_PUBLISH_WAITS, .waiting_bytes = in[4] << 12},
                                      {.type = HS_CMD_BACKLOG, .has_backlog = in[3] % 2},
                                      {.type = HS_CMD_FLUSH}};
        step(&(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmds[in[2] % 3]});
    } else if (kind == 6 && hs_core_may_publish(core, 0)) {
        step(&(struct hs_event){.type = HS_EV_COMMAND, .cmd = &publish});
    } else {
        now.mono.ms += (int64_t)in[1] * in[2];
        step(&(struct hs_event){.type = HS_EV_TICK});
    }
}

static void *start(void)
{
    const struct hs_core_conf conf = {.node_timeout_ms = 15000, .port = 7000, .cport = 17000};
    size_t size = (hs_core_size(&opts) + 63) & ~(size_t)63;
    void *mem = aligned_alloc(64, size);
    struct hs_topo *boot = hs_topo_create(NODES, 0, 0);

    HS_ASSERT(mem != NULL && boot != NULL);
    memset(mem, 0, size);
    boot->nodes_n = NODES;
    for (uint32_t i = 0; i < NODES; i++)
        boot->nodes[i] = (struct hs_topo_node){.id = id_of(i),
                                               .ip = "127.0.0.1",
                                               .port = 7000,
                                               .cport = 17000,
                                               .flags = HS_NODE_MASTER,
                                               .master = HS_TOPO_NONE};
    boot->nodes[0].flags |= HS_NODE_MYSELF;
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        boot->owner[slot] = HS_TOPO_NONE;
    now = (struct hs_now){.mono = {1000000}, .wall = {4}}; /* scripts can name this incarnation */
    core = hs_core_init(mem, &opts, &conf, boot, now);
    hs_topo_destroy(boot);
    return mem;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (acts.v == NULL) {
        acts.max = hs_core_actions_max(&opts);
        acts.bytes_max = hs_core_bytes_max(&opts) + sizeof(payload);
        acts.v = calloc(acts.max, sizeof(*acts.v));
        acts.bytes = malloc(acts.bytes_max);
        HS_ASSERT(acts.v != NULL && acts.bytes != NULL);
    }
    void *mem = start();

    for (uint32_t k = 0; k < NEIGHBOURS; k++) {
        links[k] = (struct hs_link){.ix = k};
        reconnect(k);
    }
    HS_ASSERT(core->mesh.tree->open == peer_bit(NEIGHBOURS) - 1);
    for (size_t i = 0; i < size / INSTRUCTION && i < INSTRUCTIONS_MAX; i++)
        execute(data + i * INSTRUCTION);
    free(mem);
    return 0;
}
