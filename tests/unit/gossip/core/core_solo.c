/* core_solo.c - see core_solo.h. */
#include "core_solo.h"

#include <stdio.h>

void solo_init(struct solo *s)
{
    *s = (struct solo){.opts = {.nodes_max = 32, .links_max = 64, .connects_max = 16, .seed = 7},
                       .conf = {.node_timeout_ms = 1000,
                                .blacklist_ttl_s = 60,
                                .migration_barrier = 1,
                                .replica_validity_factor = 0, /* nobody here has data */
                                .require_full_coverage = true,
                                .allow_replica_migration = true,
                                .port = 7000,
                                .cport = 17000},
                       .now = {.mono = {1000000}, .wall = {INT64_C(1700000000000)}}};
}

struct hs_node_id solo_id(uint32_t i)
{
    struct hs_node_id id;

    memset(id.hex, (int)('a' + i % 26), HS_ID_LEN);
    if (i >= 26)
        id.hex[HS_ID_LEN - 1] = (char)('0' + i / 26);
    return id;
}

struct hs_topo *solo_topo(uint32_t n)
{
    struct hs_topo *t = hs_topo_create(n, 0, 0);

    ck_assert_ptr_nonnull(t);
    t->nodes_n = n;
    for (uint32_t i = 0; i < n; i++) {
        struct hs_topo_node *x = &t->nodes[i];
        *x = (struct hs_topo_node){.id = solo_id(i),
                                   .ip = "127.0.0.1",
                                   .port = 7000,
                                   .cport = (uint16_t)(17000 + i),
                                   .flags = HS_NODE_MASTER,
                                   .master = HS_TOPO_NONE,
                                   .hostname = "",
                                   .nodename = "",
                                   .client_ipv4 = "",
                                   .zone = "",
                                   .client_ipv6 = ""};
        memcpy(x->shard_id, x->id.hex, HS_ID_LEN);
    }
    t->nodes[0].flags |= HS_NODE_MYSELF;
    for (uint32_t i = 0; i < HS_SLOTS; i++)
        t->owner[i] = HS_TOPO_NONE;
    return t;
}

struct hs_topo *solo_voters(uint32_t n)
{
    struct hs_topo *t = solo_topo(n);

    for (uint16_t i = 0; i < n; i++) {
        char text[HS_ID_LEN + 1];
        snprintf(text, sizeof(text), "%040u", i);
        memcpy(t->nodes[i].id.hex, text, HS_ID_LEN);
        t->owner[i] = i;
    }
    return t;
}

struct hs_topo *solo_shards(uint16_t master)
{
    struct hs_topo *t = solo_topo(4);

    for (uint16_t i = 1; i < t->nodes_n; i++)
        memcpy(t->nodes[i].ip, "127.0.0.9", 10);
    t->nodes[3].flags = HS_NODE_SLAVE;
    t->nodes[3].master = master;
    t->owner[1] = 1;
    t->owner[2] = 2;
    return t;
}

struct hs_topo *solo_replica(void)
{
    struct hs_topo *t = solo_topo(3);

    t->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    t->nodes[0].master = 1;
    t->owner[1] = 1;
    t->owner[2] = 2;
    return t;
}

void solo_create(struct solo *s, struct hs_topo *boot)
{
    void *mem = hs_reserve(hs_core_size(&s->opts));

    ck_assert_ptr_nonnull(mem);
    s->acts.max = hs_core_actions_max(&s->opts);
    s->acts.v = calloc(s->acts.max, sizeof(s->acts.v[0]));
    s->acts.bytes = malloc(hs_core_bytes_max(&s->opts));
    s->acts.bytes_max = hs_core_bytes_max(&s->opts);
    s->core = hs_core_init(mem, &s->opts, &s->conf, boot, s->now);
    hs_core_check(s->core);
    hs_topo_destroy(boot);
}

void solo_start(struct solo *s, struct hs_topo *boot)
{
    solo_create(s, boot);
    solo_tick(s, 0);
    solo_saved(s);
}

void solo_fini(struct solo *s)
{
    hs_free(s->core);
    free(s->acts.v);
    free(s->acts.bytes);
}

void solo_step(struct solo *s, const struct hs_event *ev)
{
    hs_core_step(s->core, ev, s->now, &s->acts);
    if (!s->skips_checks)
        hs_core_check(s->core);
    if (s->after_step != NULL)
        s->after_step();
}

void solo_tick(struct solo *s, int64_t later_ms)
{
    s->now.mono.ms += later_ms;
    s->now.wall.ms += later_ms;
    solo_step(s, &(struct hs_event){.type = HS_EV_TICK});
}

void solo_ticks(struct solo *s, int n)
{
    for (int i = 0; i < n; i++)
        solo_tick(s, TICK_MS);
}

void solo_saved(struct solo *s)
{
    solo_step(s, &(struct hs_event){.type = HS_EV_SAVED, .saved_seq = s->core->saves.seq});
}

enum hs_cmd_err solo_command(struct solo *s, struct hs_cmd cmd)
{
    cmd.token = 1;
    solo_step(s, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
    if (cmd.type == HS_CMD_SETSLOT_IMPORTING && solo_count(s, HS_ACT_REPLY) == 0)
        solo_saved(s);
    for (uint32_t i = 0; i < s->acts.n; i++)
        if (s->acts.v[i].type == HS_ACT_REPLY)
            return (enum hs_cmd_err)s->acts.v[i].reply.err;
    ck_abort_msg("no reply");
}

static struct hs_link link_up(struct solo *s, const struct hs_link_up *up)
{
    struct hs_link l = {s->links_n++, 1};

    ck_assert_uint_lt(l.ix, s->opts.links_max);
    solo_step(s, &(struct hs_event){.type = HS_EV_LINK_UP, .link_up.link = l, .link_up.up = up});
    return l;
}

struct hs_link solo_accept(struct solo *s)
{
    return link_up(s, &(struct hs_link_up){.peer_ip = "127.0.0.9", .local_ip = "127.0.0.1"});
}

struct hs_dial solo_dial(const struct solo *s)
{
    for (uint32_t i = 0; i < s->acts.n; i++)
        if (s->acts.v[i].type == HS_ACT_CONNECT)
            return s->acts.v[i].connect.dial;
    ck_abort_msg("no connection asked for");
}

struct hs_topo *solo_view(struct solo *s)
{
    uint32_t nodes, open, strings;

    hs_core_topo_need(s->core, &nodes, &open, &strings);
    struct hs_topo *t = hs_topo_create(nodes, open, strings);
    ck_assert_ptr_nonnull(t);
    hs_core_topology(s->core, s->now, t);
    return t;
}

struct hs_link solo_connected(struct solo *s, struct hs_dial d)
{
    return link_up(
        s, &(struct hs_link_up){
               .outbound = true, .dial = d, .peer_ip = "127.0.0.8", .local_ip = "127.0.0.1"});
}

struct hs_link solo_connect(struct solo *s, uint16_t ix)
{
    for (int i = 0; i < 40 && cold_of(s->core, ix)->link_state != LINK_CONNECTING; i++)
        solo_tick(s, TICK_MS);
    ck_assert_int_eq(cold_of(s->core, ix)->link_state, LINK_CONNECTING);
    return solo_connected(s, (struct hs_dial){ix, s->core->details[ix].dial_gen});
}

struct hs_hdr solo_hdr(uint32_t i)
{
    return (struct hs_hdr){.sender = solo_id(i),
                           .myip = "",
                           .port = 7000,
                           .cport = (uint16_t)(17000 + i),
                           .flags = HS_NODE_MYSELF | HS_NODE_MASTER};
}

void solo_header(struct solo *s, uint32_t from)
{
    struct hs_hdr h = solo_hdr(from);

    hs_wire_build_hdr(s->frame, &h);
}

void solo_frame(struct solo *s, struct hs_link l, uint32_t len)
{
    struct hs_view v;

    ck_assert_int_eq(hs_wire_check(s->frame, len, &v), HS_WIRE_OK);
    solo_step(s, &(struct hs_event){.type = HS_EV_RECV, .recv.link = l, .recv.msg = &v});
}

void solo_section(struct solo *s, struct hs_link l, const struct hs_hdr *h,
                  const struct hs_gossip *entries, uint16_t n)
{
    hs_wire_build_hdr(s->frame, h);
    for (uint16_t i = 0; i < n; i++)
        hs_wire_put_gossip(s->frame + HS_HDR_LEN + i * HS_GOSSIP_LEN, &entries[i]);
    hs_wire_finish(s->frame, HS_MSG_PING, n, 0, HS_HDR_LEN + n * (uint32_t)HS_GOSSIP_LEN);
    solo_frame(s, l, HS_HDR_LEN + n * (uint32_t)HS_GOSSIP_LEN);
}

void solo_ping(struct solo *s, struct hs_link l, uint16_t type, const struct hs_hdr *h,
               const struct hs_gossip *g)
{
    uint32_t len = HS_HDR_LEN + (g == NULL ? 0 : HS_GOSSIP_LEN);

    hs_wire_build_hdr(s->frame, h);
    if (g != NULL)
        hs_wire_put_gossip(s->frame + HS_HDR_LEN, g);
    hs_wire_finish(s->frame, type, g == NULL ? 0 : 1, 0, len);
    solo_frame(s, l, len);
}

void solo_plain(struct solo *s, struct hs_link l, uint16_t type, const struct hs_hdr *h)
{
    hs_wire_build_hdr(s->frame, h);
    solo_frame(s, l, hs_wire_build_plain(s->frame, type));
}

void solo_complete_marks(uint8_t *header)
{
    if (hs_wire_marks(header).is_hearsay)
        header[HS_OFF_READS_FOLDED] = header[HS_OFF_READS_ASKS] = 1;
}

uint8_t *solo_digest(struct solo *s, const struct hs_hdr *h, const struct hs_gossip *g)
{
    uint32_t len = HS_HDR_LEN + (g == NULL ? 0 : HS_GOSSIP_LEN);
    uint16_t n = (uint16_t)s->core->members.n;
    uint8_t *entries;

    hs_wire_build_hdr(s->frame, h);
    hs_put64(s->frame + HS_OFF_MEMBERS, s->core->members.hash);
    solo_complete_marks(s->frame);
    if (g != NULL)
        hs_wire_put_gossip(s->frame + HS_HDR_LEN, g);
    entries = hs_wire_put_ext_digest(s->frame + len, (uint32_t)(s->now.wall.ms / 1000), n);
    memset(entries, 0xff, n * (size_t)HS_DIGEST_ENTRY_LEN);
    hs_wire_finish(s->frame, HS_MSG_PING, g == NULL ? 0 : 1, 1, len + hs_wire_ext_digest_len(n));
    return entries;
}

void solo_digest_arrives(struct solo *s, struct hs_link l)
{
    solo_frame(s, l, hs_get32(s->frame + HS_OFF_TOTLEN));
}

struct hs_link solo_members(struct solo *s)
{
    struct hs_topo *boot = solo_topo(4);
    struct hs_hdr h = solo_hdr(1);

    for (uint16_t i = 0; i < 3; i++) {
        boot->owner[i] = i;
        boot->nodes[i].config_epoch = i;
    }
    boot->nodes[3].flags = HS_NODE_SLAVE;
    boot->nodes[3].master = 2;
    memcpy(boot->nodes[3].shard_id, boot->nodes[2].shard_id, HS_ID_LEN);
    solo_start(s, boot);
    struct hs_link l = solo_accept(s);
    h.myip = "127.0.0.1";
    h.config_epoch = h.current_epoch = 1;
    solo_ping(s, l, HS_MSG_PING, &h, NULL);
    return l;
}

uint32_t solo_count(const struct solo *s, enum hs_action_type type)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < s->acts.n; i++)
        n += s->acts.v[i].type == type;
    return n;
}

/* NULL if there are fewer. */
static const struct hs_action *message(const struct solo *s, uint16_t msg_type, uint32_t k)
{
    for (uint32_t i = 0; i < s->acts.n; i++) {
        const struct hs_action *a = &s->acts.v[i];
        if (a->type == HS_ACT_SEND &&
            hs_get16(s->acts.bytes + a->send.off + HS_OFF_TYPE) == msg_type && k-- == 0)
            return a;
    }
    return NULL;
}

uint32_t solo_sent(const struct solo *s, uint16_t msg_type)
{
    uint32_t n = 0;

    while (message(s, msg_type, n) != NULL)
        n++;
    return n;
}

struct hs_view solo_msg(const struct solo *s, uint16_t msg_type, uint32_t k)
{
    const struct hs_action *a = message(s, msg_type, k);
    struct hs_view v;

    ck_assert_ptr_nonnull(a);
    ck_assert_int_eq(hs_wire_check(s->acts.bytes + a->send.off, a->send.len, &v), HS_WIRE_OK);
    return v;
}

uint32_t solo_pings_to(const struct solo *s, uint16_t ix)
{
    uint32_t n = 0;

    for (uint32_t k = 0; k < s->acts.n; k++) {
        const struct hs_action *a = &s->acts.v[k];
        n += a->type == HS_ACT_SEND && a->send.link.ix == cold_of(s->core, ix)->outbound.ix &&
             hs_get16(s->acts.bytes + a->send.off + HS_OFF_TYPE) == HS_MSG_PING;
    }
    return n;
}
