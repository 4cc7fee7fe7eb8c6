/* fuzz_core_fleet.c - the input is a script for a fleet of real cores and their network.
 *
 * Each instruction has four bytes. It delivers, drops or damages a frame, lets time pass, or
 * restarts a member. Every core must keep its invariants, and send only valid frames on open links.
 */
#include "hearsay/core.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum {
    HOSTS = 5,
    LINKS = 24,
    QUEUE_MAX = 256,
    INSTRUCTION = 4,
    INSTRUCTIONS_MAX = 64,
    PORT = 17000
};

struct end {
    bool is_up;
    uint32_t gen, peer;
    struct hs_link far;
};

struct host {
    struct hs_core *core;
    struct end ends[LINKS];
    bool is_deaf;
};

struct packet {
    uint32_t to, len;
    struct hs_event event;
    struct hs_link_up up;
    uint8_t *bytes;
};

static const struct hs_core_opts opts = {
    .nodes_max = 12, .links_max = LINKS, .connects_max = 8, .mesh_nodes = HS_MESH_NODES};
static struct host hosts[HOSTS];
static struct packet queue[QUEUE_MAX];
static uint32_t queue_n, starts_n;
static struct hs_actions acts;
static struct hs_now now;

/* A full queue loses the packet. */
static void post(struct packet p)
{
    if (queue_n < QUEUE_MAX)
        queue[queue_n++] = p;
    else
        free(p.bytes);
}

static struct end *end_of(uint32_t i, struct hs_link l)
{
    struct end *e = &hosts[i].ends[l.ix];

    return e->is_up && e->gen == l.gen ? e : NULL;
}

static void close_end(uint32_t i, struct hs_link l)
{
    struct end *e = end_of(i, l);

    if (e == NULL)
        return;
    e->is_up = false;
    post((struct packet){.to = e->peer, .event = {.type = HS_EV_LINK_DOWN, .link_down = e->far}});
}

static uint32_t free_end(uint32_t i, uint32_t except)
{
    uint32_t k = 0;

    while (k < LINKS && (hosts[i].ends[k].is_up || k == except))
        k++;
    return k;
}

static void dial(uint32_t i, const struct hs_action *a)
{
    uint32_t j = (uint32_t)a->connect.port - PORT, mine = free_end(i, LINKS);
    uint32_t theirs = j < HOSTS ? free_end(j, i == j ? mine : LINKS) : LINKS;

    if (mine == LINKS || theirs == LINKS || hosts[j].is_deaf || queue_n + 2 > QUEUE_MAX) {
        post((struct packet){
            .to = i,
            .event = {.type = HS_EV_DIAL_FAILED,
                      .dial_failed.dial = a->connect.dial,
                      .dial_failed.outcome = j >= HOSTS ? HS_DIAL_REFUSED : HS_DIAL_ERROR}});
        return;
    }
    struct hs_link here = {mine, hosts[i].ends[mine].gen + 1};
    struct hs_link there = {theirs, hosts[j].ends[theirs].gen + 1};

    hosts[i].ends[mine] = (struct end){true, here.gen, j, there};
    hosts[j].ends[theirs] = (struct end){true, there.gen, i, here};
    post((struct packet){.to = j,
                         .event = {.type = HS_EV_LINK_UP, .link_up.link = there},
                         .up = {.peer_ip = "10.0.0.1", .local_ip = "10.0.0.1"}});
    post((struct packet){.to = i,
                         .event = {.type = HS_EV_LINK_UP, .link_up.link = here},
                         .up = {.outbound = true,
                                .dial = a->connect.dial,
                                .peer_ip = "10.0.0.1",
                                .local_ip = "10.0.0.1"}});
}

static void transmit(uint32_t i, const struct hs_action *a)
{
    const struct end *e = end_of(i, a->send.link);
    struct hs_view v;

    HS_ASSERT(e != NULL);
    HS_ASSERT(hs_wire_check(acts.bytes + a->send.off, a->send.len, &v) == HS_WIRE_OK);
    if (hosts[e->peer].is_deaf)
        return;
    post((struct packet){.to = e->peer,
                         .len = a->send.len,
                         .event = {.type = HS_EV_RECV, .recv.link = e->far},
                         .bytes =
                             memcpy(malloc(a->send.len), acts.bytes + a->send.off, a->send.len)});
}

static void step(uint32_t i, const struct hs_event *ev)
{
    hs_core_step(hosts[i].core, ev, now, &acts);
    for (const struct hs_action *a = acts.v; a < acts.v + acts.n; a++)
        if (a->type == HS_ACT_CONNECT)
            dial(i, a);
        else if (a->type == HS_ACT_CLOSE)
            close_end(i, a->close);
        else if (a->type == HS_ACT_SEND && a->send.control)
            transmit(i, a);
}

/* Removes the oldest packet from the queue, and delivers it unless its link is closed. */
static void deliver(void)
{
    struct packet p = queue[0];
    struct hs_view v;

    memmove(queue, queue + 1, --queue_n * sizeof(queue[0]));
    if (p.event.type == HS_EV_LINK_UP)
        p.event.link_up.up = &p.up;
    if (p.bytes != NULL)
        p.event.recv.msg = &v;
    struct end *e = p.event.type == HS_EV_DIAL_FAILED ? NULL : end_of(p.to, p.event.link_down);
    bool is_due = e != NULL || p.event.type == HS_EV_DIAL_FAILED;

    if (e != NULL && p.event.type == HS_EV_LINK_DOWN)
        e->is_up = false;
    uint32_t len = 0;
    if (p.bytes != NULL)
        is_due = is_due && hs_wire_frame_len(p.bytes, p.len, p.len, &len) == HS_WIRE_OK &&
                 len == p.len && hs_wire_check(p.bytes, len, &v) == HS_WIRE_OK;
    if (is_due)
        step(p.to, &p.event);
    free(p.bytes);
}

static void command(uint32_t i, struct hs_cmd cmd)
{
    cmd.token = 1;
    step(i, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
}

/* Two hosts may get the same ID, like clones. */
static void start(uint32_t i, uint32_t id)
{
    static const struct hs_seed seeds[] = {{.ip = "10.0.0.1", .port = 7000, .cport = PORT},
                                           {.ip = "10.0.0.1", .port = 7000, .cport = PORT + 1}};
    struct hs_core_conf conf = {.reap_after_ms = 20000,
                                .cluster_name = 1,
                                .watch_only = true,
                                .has_seeds = true,
                                .node_timeout_ms = 1500,
                                .restart_timeout_ms = 500,
                                .hold_down_ms = 5000,
                                .keep_ms = 10000,
                                .blacklist_ttl_s = 5,
                                .port = 7000,
                                .cport = (uint16_t)(PORT + i)};
    struct hs_core_opts own = opts;
    struct hs_topo *boot = hs_topo_create(1, 0, 1);
    size_t size = (hs_core_size(&opts) + 63) & ~(size_t)63;

    for (uint32_t k = 0; k < LINKS; k++)
        close_end(i, (struct hs_link){k, hosts[i].ends[k].gen});
    for (struct packet *p = queue; p < queue + queue_n; p++)
        if (p->to == i) /* meant for the earlier process */
            p->event = (struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = {0, UINT32_MAX}};
    boot->nodes_n = 1;
    memset(boot->nodes[0].id.hex, (int)('a' + id), HS_ID_LEN);
    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_MASTER;
    boot->nodes[0].master = HS_TOPO_NONE;
    own.seed = ++starts_n;
    free(hosts[i].core);
    hosts[i].core = hs_core_init(memset(aligned_alloc(64, size), 0, size), &own, &conf, boot, now);
    hs_topo_destroy(boot);
    command(i,
            (struct hs_cmd){
                .type = HS_CMD_SEEDS, .seeds.v = seeds, .seeds.n = 2, .seeds.are_resolved = true});
}

static void elapse(uint32_t ms)
{
    now.mono.ms += ms;
    now.wall.ms += ms;
    for (uint32_t i = 0; i < HOSTS; i++)
        for (int k = 0; k < 8 && hs_core_next_tick(hosts[i].core).ms <= now.mono.ms; k++)
            step(i, &(struct hs_event){.type = HS_EV_TICK});
}

static void run_network(uint32_t ticks_n)
{
    for (; ticks_n > 0; ticks_n--) {
        elapse(100);
        for (int k = 0; k < 4 * QUEUE_MAX && queue_n > 0; k++)
            deliver();
    }
}

/* Most of a hello is the slot bitmap, so the position counts from the frame's end. */
static void damage(const uint8_t *in)
{
    struct packet *p = &queue[(in[0] / 8U) % queue_n];

    if (p->bytes != NULL)
        p->bytes[p->len - 1 - (in[1] + 256U * (in[2] % 4U)) % p->len] ^= in[3];
}

static void operate(uint32_t i, const uint8_t *in)
{
    static const enum hs_cmd_type types[] = {HS_CMD_LEAVE,  HS_CMD_MEET,  HS_CMD_FORGET,
                                             HS_CMD_RESET,  HS_CMD_DRAIN, HS_CMD_SERVICES,
                                             HS_CMD_ADDRESS};
    static const struct hs_offer offers[] = {{.services = "web 80 2\n"},
                                             {.services = "web 80 0\n"}};
    struct hs_cmd cmd = {.type = types[in[2] % (sizeof(types) / sizeof(types[0]))]};
    char *ip = cmd.type == HS_CMD_MEET ? cmd.meet.ip : cmd.address.ip;

    if (cmd.type == HS_CMD_MEET) {
        cmd.meet =
            (struct hs_cmd_meet){.port = 7000, .cport = (uint16_t)(PORT + in[3] % (HOSTS + 1))};
    } else if (cmd.type == HS_CMD_ADDRESS) {
        cmd.address =
            (struct hs_cmd_address){.source = in[3] < 224 ? HS_ADDRESS_ROUTED : HS_ADDRESS_NONE,
                                    .is_proposal = in[3] % 2 != 0};
    } else if (cmd.type == HS_CMD_RESET) {
        cmd.reset.hard = in[3] % 2 != 0;
        memset(cmd.reset.id.hex, 'm' + in[3] % HOSTS, HS_ID_LEN);
        memset(cmd.reset.shard_id, 'q', HS_ID_LEN);
    } else if (cmd.type == HS_CMD_FORGET) {
        memset(cmd.id.hex, 'a' + in[3] % HOSTS, HS_ID_LEN);
    } else if (cmd.type == HS_CMD_SERVICES) {
        cmd.offer = &offers[in[3] % 2];
    } else if (cmd.type == HS_CMD_LEAVE) {
        cmd.is_stopping = in[3] % 2 != 0;
    } else {
        cmd.is_drained = in[3] % 2 != 0;
    }
    if (cmd.type == HS_CMD_MEET || cmd.type == HS_CMD_ADDRESS)
        snprintf(ip, HS_IP_LEN, "10.0.0.%u", 1U + in[3] % 3U);
    command(i, cmd);
}

static void execute(const uint8_t *in)
{
    uint32_t i = in[1] % HOSTS, kind = in[0] % 8U;

    if (kind == 0)
        run_network(1U + in[1] % 32U);
    else if (kind == 1)
        elapse(in[1] < 240 ? 10U * in[1] : 30000);
    else if (kind == 2)
        for (uint32_t k = 0; k <= in[1] % 16U && queue_n > 0; k++)
            deliver();
    else if (kind == 3 && queue_n > 0)
        damage(in);
    else if (kind == 4)
        hosts[i].is_deaf = in[2] % 2 != 0;
    else if (kind == 5)
        start(i, in[2] < 128 ? i : in[2] % 10U);
    else if (kind == 6)
        operate(i, in);
    else if (kind == 7 && hosts[i].ends[in[2] % LINKS].is_up)
        post((struct packet){
            .to = i,
            .event = {.type = HS_EV_LINK_DOWN,
                      .link_down = {in[2] % LINKS, hosts[i].ends[in[2] % LINKS].gen}}});
}

static void check_view(const struct hs_core *core)
{
    uint32_t nodes, open, strings;

    hs_core_topo_need(core, &nodes, &open, &strings);
    struct hs_topo *t = hs_topo_create(nodes + HS_CONTACTS_MAX, open, strings);

    hs_core_topology(core, now, t);
    hs_core_saved_topology(core, now, t);
    hs_topo_destroy(t);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    now = (struct hs_now){.mono = {1000000}, .wall = {INT64_C(1700000000000)}};
    acts.max = hs_core_actions_max(&opts);
    acts.bytes_max = hs_core_bytes_max(&opts);
    acts.v = malloc(acts.max * sizeof(acts.v[0]));
    acts.bytes = malloc(acts.bytes_max);
    starts_n = 0;
    for (uint32_t i = 0; i < HOSTS; i++)
        start(i, i);
    for (size_t k = 0; k < size / INSTRUCTION && k < INSTRUCTIONS_MAX; k++) {
        execute(data + k * INSTRUCTION);
        for (uint32_t i = 0; i < HOSTS; i++)
            hs_core_check(hosts[i].core);
    }
    for (uint32_t i = 0; i < HOSTS; i++) {
        check_view(hosts[i].core);
        free(hosts[i].core);
        hosts[i] = (struct host){0};
    }
    while (queue_n > 0)
        free(queue[--queue_n].bytes);
    free(acts.v);
    free(acts.bytes);
    return 0;
}
